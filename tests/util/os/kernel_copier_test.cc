#include "util/os/kernel_copier.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include <array>
#include <cstddef>
#include <string>
#include <thread>
#include <vector>

#include "gtest/gtest.h"
#include "tests/support/in_child.h"
#include "tests/util/os/posix_world.h"
#include "util/os/posix_descriptor.h"

namespace lissom::kernel_copier_test {
namespace {

#ifdef LISSOM_PORTABLE
TEST(KernelCopierTest, CannotBeOpenedOnThePortablePath) {
  EXPECT_FALSE(KernelCopier().Open());
}
#else
// PosixWorld also checks that the shared descriptor is closed at the end.
class KernelCopierTest : public PosixWorld {
 protected:
  void SetUp() override {
    PosixWorld::SetUp();
    if (::access("/dev/shm", W_OK) != 0) GTEST_SKIP() << "needs /dev/shm";
  }
};

bool Copies(KernelCopier& copier, const std::string& bytes) {
  std::string to(bytes.size() + 2, '.');
  return copier.Copy(bytes, &to[1]) && to == "." + bytes + ".";
}

TEST_F(KernelCopierTest, CopiesExactlyTheBytes) {
  KernelCopier copier;
  ASSERT_TRUE(copier.Open());
  EXPECT_TRUE(Copies(copier, std::string(KernelCopier::kMaxBytes, 'x')));
  EXPECT_TRUE(Copies(copier, "a"));
}

TEST_F(KernelCopierTest, FailsWhereAStoreWouldRaiseSigbus) {
  Write("f", "0123456789");
  const Descriptor file(::open(Path("f").c_str(), O_RDWR | O_CLOEXEC));
  void* const page =
      ::mmap(nullptr, 10, PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0);
  ASSERT_NE(page, MAP_FAILED);
  KernelCopier copier;
  ASSERT_TRUE(copier.Open());
  EXPECT_TRUE(copier.Copy("ab", static_cast<char*>(page)));
  EXPECT_EQ(Contents("f"), "ab23456789");
  ASSERT_EQ(::ftruncate(file.get(), 0), 0);
  EXPECT_FALSE(copier.Copy("cd", static_cast<char*>(page)));
  ::munmap(page, 10);
}

TEST_F(KernelCopierTest, AllCopiersShareOneDescriptorAndALimit) {
  std::array<KernelCopier, KernelCopier::kSlots> copiers;
  for (KernelCopier& copier : copiers) ASSERT_TRUE(copier.Open());
  EXPECT_EQ(OpenDescriptors().size(), descriptors_.size() + 1);
  KernelCopier late;
  EXPECT_FALSE(late.Open());
  copiers[17].Close();
  ASSERT_TRUE(late.Open());
  EXPECT_TRUE(Copies(late, "late"));
  EXPECT_FALSE(copiers[17].Open());
}

// Copies many times, so that another user of the same slot would be noticed.
bool KeepsItsBytes(char byte) {
  KernelCopier copier;
  const std::string bytes(KernelCopier::kMaxBytes, byte);
  for (int i = 0; i < 2000; ++i) {
    if (i % 100 == 0) {
      copier.Close();
      if (!copier.Open()) return false;
    }
    if (!Copies(copier, bytes)) return false;
  }
  return true;
}

TEST_F(KernelCopierTest, ThreadsDoNotShareASlot) {
  std::vector<std::thread> threads;
  for (const char byte : {'a', 'b', 'c', 'd'}) {
    threads.emplace_back([byte] { EXPECT_TRUE(KeepsItsBytes(byte)); });
  }
  for (std::thread& thread : threads) thread.join();
}

// In the same file, the child would take the slot that its parent takes next.
TEST_F(KernelCopierTest, AForkedChildHasItsOwnFile) {
  KernelCopier copier;
  ASSERT_TRUE(copier.Open());
  const auto count_new_descriptors = [] {
    const size_t before = OpenDescriptors().size();
    KernelCopier own;
    if (!own.Open() || !Copies(own, "child")) return 100;
    return static_cast<int>(OpenDescriptors().size() - before);
  };
  EXPECT_EQ(InChild(count_new_descriptors), 1);
}

// What the process prints would be mixed with the records.
TEST_F(KernelCopierTest, NeverTakesTheDescriptorOfAStandardStream) {
  const auto without_output = [] {
    ::close(STDOUT_FILENO);
    KernelCopier copier;
    return copier.Open() && ::fcntl(STDOUT_FILENO, F_GETFD) < 0 ? 0 : 1;
  };
  EXPECT_EQ(InChild(without_output), 0);
}

TEST_F(KernelCopierTest, ALimitOfTheProcessOnlyMakesOpenFail) {
  for (const auto resource : {RLIMIT_FSIZE, RLIMIT_NOFILE}) {
    const auto under_limit = [resource] {
      const rlimit none = {.rlim_cur = 0, .rlim_max = 0};
      if (::setrlimit(resource, &none) != 0) return 2;
      return KernelCopier().Open() ? 1 : 0;
    };
    EXPECT_EQ(InChild(under_limit), 0);
  }
}
#endif

}  // namespace
}  // namespace lissom::kernel_copier_test
