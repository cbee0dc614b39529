// Memory of blocks: what is handed out is nobody else's, what is freed is used
// again by whoever comes, and little is held that holds nothing.
#include "util/memory/block_memory.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "tests/support/in_child.h"
#include "tests/support/latch.h"
#include "tests/support/mapping_limit.h"
#include "tests/support/test_env.h"
#include "tests/support/this_system.h"
#include "util/random.h"
#include "util/threads/sync_point.h"

namespace lissom::block_memory_test {
namespace {

constexpr size_t kLargeBytes = BlockMemory::kMaxBytes + 1;

// False under AddressSanitizer.
bool IsActive() { return BlockMemory::TakenBy(1000) != 1000; }

struct Object {
  char* at;
  size_t size;
  char fill;
};

void Fill(const Object& object) {
  std::memset(object.at, object.fill, object.size);
}

bool Holds(const Object& object) {
  for (size_t i = 0; i < object.size; ++i) {
    if (object.at[i] != object.fill) return false;
  }
  return true;
}

// Does the thread with this name wait for something?
bool ThreadSleeps(const std::string& name) {
  for (const auto& task :
       std::filesystem::directory_iterator("/proc/self/task")) {
    std::ifstream file(task.path() / "stat");
    std::string stat;
    std::getline(file, stat);  // "4711 (name) S ..."
    if (stat.find("(" + name + ") S") != std::string::npos) return true;
  }
  return false;
}

class BlockMemoryTest : public testing::Test {
 protected:
  void SetUp() override {
    if (!IsActive()) GTEST_SKIP() << "the sanitizer watches malloc instead";
  }

  Object Allocate(size_t size, char fill) {
    const Object object{static_cast<char*>(memory_->Allocate(size)), size,
                        fill};
    if (object.at != nullptr) Fill(object);
    return object;
  }

  Ref<BlockMemory> memory_ = MakeRef<BlockMemory>();
};

TEST_F(BlockMemoryTest, EverySizeIsAlignedAndTakesLittleMoreThanAsked) {
  for (size_t size = 1; size <= BlockMemory::kMaxDenseBytes; size += 61) {
    const Object object = Allocate(size, 'x');
    ASSERT_NE(object.at, nullptr) << size;
    EXPECT_EQ(reinterpret_cast<uintptr_t>(object.at) % BlockMemory::kAlignment,
              0u);
    EXPECT_GE(BlockMemory::TakenBy(size), size);
    if (size > 16384) {
      EXPECT_LE(BlockMemory::TakenBy(size), size * 5 / 4 + 64) << size;
    } else if (size > 1024) {
      EXPECT_LE(BlockMemory::TakenBy(size), size * 9 / 8 + 128) << size;
    }
    BlockMemory::Free(object.at);
  }
}

// malloc would keep freed blocks of these sizes in the arena of each thread.
TEST_F(BlockMemoryTest, NoSizeIsLeftToMalloc) {
  for (size_t size = 60'000; size < 300'000; size += 997) {
    const Object object = Allocate(size, 'x');
    ASSERT_NE(object.at, nullptr) << size;
    const Object next = Allocate(size, 'y');
    EXPECT_TRUE(Holds(object)) << size;
    EXPECT_GE(BlockMemory::TakenBy(size), size);
    EXPECT_LE(BlockMemory::TakenBy(size), 2 * size + 64);
    BlockMemory::Free(object.at);
    BlockMemory::Free(next.at);
  }
  EXPECT_EQ(BlockMemory::TakenBy(BlockMemory::kMaxBytes + 1),
            BlockMemory::kMaxBytes + 1);
}

// Bytes of address space that the process has mapped.
size_t MappedByProcess() {
  std::ifstream pages("/proc/self/statm");
  size_t count = 0;
  pages >> count;
  return count * static_cast<size_t>(sysconf(_SC_PAGESIZE));
}

TEST_F(BlockMemoryTest, ALargeObjectGoesBackToTheSystemAtOnce) {
  if (!kIsLinux) GTEST_SKIP() << "needs /proc";
  const size_t before = MappedByProcess();
  for (size_t size = kLargeBytes; size < (size_t{100} << 20);
       size = size * 3 + 777) {
    const Object object = Allocate(size, 'l');
    ASSERT_NE(object.at, nullptr) << size;
    EXPECT_EQ(reinterpret_cast<uintptr_t>(object.at) % BlockMemory::kAlignment,
              0u);
    EXPECT_TRUE(Holds(object));
    EXPECT_GE(MappedByProcess(), before + size);
    BlockMemory::Free(object.at);
    EXPECT_LT(MappedByProcess(), before + size);
  }
  EXPECT_EQ(memory_->mapped_bytes(), 0u) << "slabs are counted, nothing else";
}

// The kernel limits the mappings of a process, and each may need one.
TEST_F(BlockMemoryTest, LargeObjectsAreLimited) {
  std::vector<void*> objects;
  while (void* const object = memory_->Allocate(kLargeBytes)) {
    objects.push_back(object);
    ASSERT_LE(objects.size(), BlockMemory::kMaxLargeObjects);
  }
  EXPECT_EQ(objects.size(), BlockMemory::kMaxLargeObjects);
  BlockMemory::Free(objects.back());
  objects.back() = memory_->Allocate(kLargeBytes);
  EXPECT_NE(objects.back(), nullptr);
  EXPECT_EQ(memory_->Allocate(kLargeBytes), nullptr);
  for (void* const object : objects) BlockMemory::Free(object);
}

TEST_F(BlockMemoryTest, ASlabIsFilledToItsEnd) {
  const size_t size = BlockMemory::TakenBy(4000);
  const size_t count = (BlockMemory::kSlabBytes - 64) / size;
  std::vector<Object> objects;
  objects.reserve(count);
  for (size_t i = 0; i < count; ++i) {
    objects.push_back(Allocate(size, static_cast<char>(i)));
  }
  EXPECT_EQ(memory_->mapped_bytes(), BlockMemory::kSlabBytes);
  objects.push_back(Allocate(size, 'y'));
  EXPECT_EQ(memory_->mapped_bytes(), 2 * BlockMemory::kSlabBytes);
  for (const Object& object : objects) {
    EXPECT_TRUE(Holds(object));
    BlockMemory::Free(object.at);
  }
}

TEST_F(BlockMemoryTest, AnObjectThatWasJustFreedIsTheNextOne) {
  std::vector<void*> objects(200);
  for (void*& object : objects) object = memory_->Allocate(4096);
  // The first slab is full, and the last one has room.
  void* const place = std::exchange(objects[0], nullptr);
  BlockMemory::Free(place);
  for (int i = 0; i < 3; ++i) {
    void* const again = memory_->Allocate(4096);
    EXPECT_EQ(again, place);
    BlockMemory::Free(again);
  }
  for (void* object : objects) {
    if (object != nullptr) BlockMemory::Free(object);
  }
}

TEST_F(BlockMemoryTest, AnEmptySlabServesAnyClass) {
  const Object small = Allocate(600, 'a');
  BlockMemory::Free(small.at);
  const Object large = Allocate(60'000, 'b');
  EXPECT_EQ(memory_->mapped_bytes(), BlockMemory::kSlabBytes);
  BlockMemory::Free(large.at);
}

TEST_F(BlockMemoryTest, ObjectsOutliveTheirOwner) {
  const Object object = Allocate(5000, 'z');
  memory_ = nullptr;
  EXPECT_TRUE(Holds(object));
  BlockMemory::Free(object.at);
}

// As a cache does it: random sizes come, random ones go.
TEST_F(BlockMemoryTest, ChurnLeavesFewHolesAndKeepsEveryByte) {
  Random random(TestSeed());
  constexpr size_t kMax = size_t{16} << 20;
  std::vector<Object> objects;
  size_t taken = 0;
  for (uint64_t i = 0; i < Scaled(100'000, 20'000); ++i) {
    const size_t size = 3000 + random.Uniform(6000);
    objects.push_back(Allocate(size, static_cast<char>(i)));
    ASSERT_NE(objects.back().at, nullptr);
    taken += BlockMemory::TakenBy(size);
    while (taken > kMax) {
      std::swap(objects[random.Uniform(objects.size())], objects.back());
      ASSERT_TRUE(Holds(objects.back()));
      taken -= BlockMemory::TakenBy(objects.back().size);
      BlockMemory::Free(objects.back().at);
      objects.pop_back();
    }
  }
  EXPECT_LT(memory_->mapped_bytes(), kMax * 13 / 10);
  for (const Object& object : objects) BlockMemory::Free(object.at);
  EXPECT_LE(memory_->mapped_bytes(), size_t{1} << 20);
}

// One thread frees what another took, all the time.
TEST_F(BlockMemoryTest, ThreadsShareOneMemory) {
  const uint64_t seed = TestSeed();
  std::vector<std::vector<Object>> passed(5);
  for (int round = 0; round < 4; ++round) {
    std::vector<std::thread> threads;
    threads.reserve(4);
    for (size_t t = 0; t < 4; ++t) {
      threads.emplace_back([&, t] {
        Random random(seed + t);
        for (const Object& object : passed[t]) {
          EXPECT_TRUE(Holds(object));
          BlockMemory::Free(object.at);
        }
        passed[t].clear();
        for (uint64_t i = 0; i < Scaled(3000, 300); ++i) {
          passed[t].push_back(
              Allocate(500 + random.Uniform(9000), static_cast<char>(i + t)));
        }
      });
    }
    for (std::thread& thread : threads) thread.join();
    std::rotate(passed.begin(), passed.begin() + 1, passed.begin() + 4);
  }
  for (const auto& objects : passed) {
    for (const Object& object : objects) BlockMemory::Free(object.at);
  }
  EXPECT_LE(memory_->mapped_bytes(), size_t{1} << 20);
}

TEST_F(BlockMemoryTest, KeepsAsManyEmptySlabsAsItMay) {
  constexpr size_t kSlab = BlockMemory::kSlabBytes;
  const auto fill_and_free = [this] {
    std::vector<Object> objects;
    while (objects.size() < 160) objects.push_back(Allocate(60'000, 'x'));
    for (const Object& object : objects) BlockMemory::Free(object.at);
  };
  memory_->KeepEmpty(20 * kSlab);
  fill_and_free();
  EXPECT_EQ(memory_->mapped_bytes(), 20 * kSlab);
  memory_->KeepEmpty(10 * kSlab);
  EXPECT_EQ(memory_->mapped_bytes(), 10 * kSlab);
  BlockMemory::Free(memory_->Allocate(kLargeBytes));
  EXPECT_LE(memory_->mapped_bytes(), 4 * kSlab) << "it cannot use slabs";
  fill_and_free();
  EXPECT_LE(memory_->mapped_bytes(), 4 * kSlab);
}

// Past a certain size slabs come from memory that was made ready.
TEST_F(BlockMemoryTest, ALargeMemoryKeepsEveryByteToo) {
  constexpr size_t kSize = 60'000;
  constexpr size_t kBytes = BlockMemory::kMinForHugePages * 5 / 4;
  memory_ = MakeRef<BlockMemory>(kBytes);
  std::vector<Object> objects;
  while (memory_->mapped_bytes() < kBytes) {
    objects.push_back(Allocate(kSize, static_cast<char>(objects.size())));
    ASSERT_NE(objects.back().at, nullptr);
  }
  for (const Object& object : objects) {
    ASSERT_TRUE(Holds(object));
    BlockMemory::Free(object.at);
  }
  EXPECT_LE(memory_->mapped_bytes(), kBytes / 32);
}

TEST_F(BlockMemoryTest, ArraysUseMallocIfNothingCanBeMapped) {
  if (!kCanLimitMappings) GTEST_SKIP() << "this build cannot use the limit";
  const auto use_arrays = [&] {
    using Array = std::vector<char, BlockAllocator<char>>;
    const Array model(60'000, 'x');
    LeaveAddressSpace(0);
    // Together they are larger than an arena, so slabs must be freed.
    for (int round = 0; round < 10; ++round) {
      std::vector<Array> arrays;
      arrays.reserve(200);
      while (arrays.size() < 200) {
        arrays.emplace_back(model, BlockAllocator<char>(memory_.get()));
      }
      for (const Array& array : arrays) {
        if (array != model) _exit(1);
      }
    }
  };
  // Unlike the main thread, a new one has an arena with reserved addresses.
  EXPECT_EQ(InChild([&] {
              std::thread(use_arrays).join();
              return 0;
            }),
            0);
}

// The memory is destroyed with its last object. In a child that must not wait
// for the thread that makes pages ready, because only the parent has it.
TEST_F(BlockMemoryTest, AForkedChildCanFreeTheLastObject) {
  if (!kIsLinux) GTEST_SKIP() << "needs /proc";
  memory_ = MakeRef<BlockMemory>(2 * BlockMemory::kMinForHugePages);
  std::vector<void*> objects;
  while (memory_->mapped_bytes() <= BlockMemory::kMinForHugePages) {
    objects.push_back(memory_->Allocate(60'000));
    ASSERT_NE(objects.back(), nullptr);
  }
  void* const last = objects.back();
  objects.pop_back();
  for (void* const object : objects) BlockMemory::Free(object);
  memory_ = nullptr;
  // Wait until the thread sleeps, as it does nearly always.
  while (!ThreadSleeps("lissom-pages")) std::this_thread::yield();
  const pid_t child = fork();
  if (child == 0) {
    alarm(60);
    BlockMemory::Free(last);
    _exit(0);
  }
  int status = -1;
  ASSERT_EQ(waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
  BlockMemory::Free(last);
}

TEST_F(BlockMemoryTest, ArraysLieThereIfTheySuit) {
  std::vector<uint64_t, BlockAllocator<uint64_t>> array(
      BlockAllocator<uint64_t>(memory_.get()));
  array.reserve(8);  // Too small.
  EXPECT_EQ(memory_->mapped_bytes(), 0u);
  array.reserve(1000);
  EXPECT_EQ(memory_->mapped_bytes(), BlockMemory::kSlabBytes);
  array.reserve(1'000'000);  // Too large: what it was is free again.
  for (uint64_t i = 0; i < 1'000'000; ++i) array.push_back(i);
  EXPECT_EQ(array[999'999], 999'999u);
  void* const next = memory_->Allocate(60'000);
  EXPECT_EQ(memory_->mapped_bytes(), BlockMemory::kSlabBytes);
  BlockMemory::Free(next);
}

TEST_F(BlockMemoryTest, AnArrayOutlivesItsMemory) {
  std::vector<uint64_t, BlockAllocator<uint64_t>> array(
      1000, 7, BlockAllocator<uint64_t>(memory_.get()));
  memory_ = nullptr;
  EXPECT_EQ(array.back(), 7u);
}

#ifdef LISSOM_CHECKS
TEST(BlockMemorySpares, SaveMostLocksAndLeaveNothingBehind) {
  if (!IsActive()) GTEST_SKIP() << "objects lie elsewhere";
  constexpr int kThreads = 3;
  constexpr int kObjects = 64;
  constexpr int kRounds = 100;
  const Ref<BlockMemory> memory = MakeRef<BlockMemory>(128 << 20);
  memory->BeginSpares();
  std::atomic<int> locks = 0;
  SyncPoints::Set("BlockMemory:ClassLocked", [&] { ++locks; });
  const auto work = [&](int mark) {
    std::vector<char*> objects(kObjects);
    for (int round = 0; round < kRounds; ++round) {
      for (char*& object : objects) {
        object =
            static_cast<char*>(std::memset(memory->Allocate(4200), mark, 4200));
      }
      for (char* object : objects) {
        EXPECT_TRUE(object[0] == mark && object[4199] == mark);
        BlockMemory::Free(object);
      }
    }
  };
  std::vector<std::jthread> threads(kThreads);
  for (int i = 0; i < kThreads; ++i) threads[i] = std::jthread(work, i);
  for (std::jthread& thread : threads) thread.join();
  SyncPoints::ClearAll();
  EXPECT_LT(locks, kThreads * kObjects * kRounds / 4);
  EXPECT_FALSE(memory->HasOneOwner());
  memory->FreeSpares();
  EXPECT_TRUE(memory->HasOneOwner());
  for (int i = 0; i < kThreads; ++i) threads[i] = std::jthread(work, i);
  memory->EndSpares();
  threads.clear();
  EXPECT_TRUE(memory->HasOneOwner());
}

// The thread that holds the lock does not exist in the child.
TEST_F(BlockMemoryTest, AForkedChildFreesWithoutWaitingForTheParentsThreads) {
  if (!IsActive()) GTEST_SKIP() << "objects lie elsewhere";
  std::vector<void*> objects(4);  // A full slab.
  for (void*& object : objects) {
    object = memory_->Allocate(BlockMemory::kMaxDenseBytes);
  }
  Latch locked(1), forked(1);
  SyncPoints::Set("BlockMemory:MapSlab", [&] {
    locked.count_down();
    forked.wait();
  });
  std::thread other([&] {
    objects.push_back(memory_->Allocate(BlockMemory::kMaxDenseBytes));
  });
  locked.wait();
  const pid_t child = ::fork();
  if (child == 0) {
    ::alarm(60);
    BlockMemory::Free(objects[0]);
    ::_exit(0);
  }
  forked.count_down();
  other.join();
  SyncPoints::ClearAll();
  int status = -1;
  EXPECT_EQ(::waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0) << "it was ended by the alarm";
  for (void* object : objects) BlockMemory::Free(object);
}
#endif

}  // namespace
}  // namespace lissom::block_memory_test
