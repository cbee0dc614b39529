// The limits of control groups, read from files as the kernel shows them.
#include "util/memory/memory_limit.h"

#include <array>
#include <limits>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"

namespace lissom::memory_limit_test {
namespace {

constexpr uint64_t kNoLimit = std::numeric_limits<uint64_t>::max();

using Files = std::vector<std::pair<std::string, std::string>>;

void MakeParents(FileSystem& files, const std::string& path) {
  for (size_t at = path.find('/', 1); at != std::string::npos;
       at = path.find('/', at + 1)) {
    files.CreateDirectory(path.substr(0, at)).IgnoreError();  // Or it exists.
  }
}

// A machine that has these files and no others.
std::shared_ptr<MemoryFileSystem> Machine(const Files& files) {
  auto machine = std::make_shared<MemoryFileSystem>();
  for (const auto& [path, text] : files) {
    MakeParents(*machine, path);
    auto file = machine->Create(path, {});
    EXPECT_OK(file) << path;
    const std::array<std::string_view, 1> pieces = {text};
    EXPECT_OK((*file)->Append(pieces, {}));
  }
  return machine;
}

uint64_t LimitOf(const Files& files) {
  return ControlGroupMemoryLimit(*Machine(files));
}

TEST(MemoryLimit, KnowsTheSizeOfHugePages) {
  EXPECT_EQ(SystemHugePageBytes(*Machine({})), 0u);
  EXPECT_EQ(SystemHugePageBytes(
                *Machine({{"/sys/kernel/mm/transparent_hugepage/hpage_pmd_size",
                           "33554432\n"}})),
            32u << 20);
}

const std::string kVersion2 =
    "22 1 0:21 / /proc rw - proc proc rw\n"
    "30 24 0:26 / /sys/fs/cgroup rw,nosuid shared:9 - cgroup2 cgroup2 rw\n";
const std::string kVersion1 =
    "31 22 0:28 / /sys/fs/cgroup rw - tmpfs tmpfs rw,mode=755\n"
    "32 31 0:29 / /sys/fs/cgroup/cpu rw - cgroup cgroup rw,cpu\n"
    "35 31 0:32 / /sys/fs/cgroup/memory rw shared:1 master:2 - cgroup cgroup "
    "rw,memory\n";

TEST(MemoryLimit, IsThatOfAServiceUnderSystemd) {
  EXPECT_EQ(LimitOf({{"/proc/self/cgroup", "0::/system.slice/a.service\n"},
                     {"/proc/self/mountinfo", kVersion2},
                     {"/sys/fs/cgroup/system.slice/a.service/memory.max",
                      "536870912\n"}}),
            536870912U);
}

TEST(MemoryLimit, IsTheLeastFromTheGroupToTheRootOfTheMount) {
  const Files files = {
      {"/proc/self/cgroup", "0::/a/b/c\n"},
      {"/proc/self/mountinfo", kVersion2},
      {"/sys/fs/cgroup/a/b/c/memory.max", "max\n"},
      {"/sys/fs/cgroup/a/b/c/memory.high", "max\n"},
      {"/sys/fs/cgroup/a/b/memory.max", "3000\n"},
      {"/sys/fs/cgroup/a/memory.max", "2000\n"},
      {"/sys/fs/cgroup/a/other/memory.max", "5\n"},  // Is not above us.
  };
  EXPECT_EQ(LimitOf(files), 2000U);
  Files with_root = files;
  with_root.emplace_back("/sys/fs/cgroup/memory.max", "1000\n");
  EXPECT_EQ(LimitOf(with_root), 1000U);
}

TEST(MemoryLimit, IsAlsoWhereTheKernelBeginsToHoldTheGroupBack) {
  EXPECT_EQ(LimitOf({{"/proc/self/cgroup", "0::/a\n"},
                     {"/proc/self/mountinfo", kVersion2},
                     {"/sys/fs/cgroup/a/memory.max", "3000\n"},
                     {"/sys/fs/cgroup/a/memory.high", "2000\n"}}),
            2000U);
}

TEST(MemoryLimit, IsReadFromTheTopInAContainerWithItsOwnNamespace) {
  EXPECT_EQ(LimitOf({{"/proc/self/cgroup", "0::/\n"},
                     {"/proc/self/mountinfo", kVersion2},
                     {"/sys/fs/cgroup/memory.max", "777\n"}}),
            777U);
}

TEST(MemoryLimit, IsReadInVersion1) {
  const std::string groups =
      "4:memory,hugetlb:/batch/job\n1:cpu:/elsewhere\n0::/\n";
  const Files files = {
      {"/proc/self/cgroup", groups},
      {"/proc/self/mountinfo", kVersion1},
      {"/sys/fs/cgroup/memory/batch/job/memory.limit_in_bytes", "900\n"},
      {"/sys/fs/cgroup/memory/batch/memory.limit_in_bytes", "800\n"},
      {"/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n"}};
  EXPECT_EQ(LimitOf(files), 800U);
}

// As on Amazon ECS: the task has the limit, and its group is above the mount.
TEST(MemoryLimit, IsThatOfAParentThatTheContainerCannotSee) {
  const auto with_stat = [](const std::string& stat) {
    return LimitOf(
        {{"/proc/self/cgroup", "4:memory:/ecs/task/abc\n"},
         {"/proc/self/mountinfo",
          "35 31 0:32 /ecs/task/abc /sys/fs/cgroup/memory ro - cgroup cgroup "
          "rw,memory\n"},
         {"/sys/fs/cgroup/memory/memory.limit_in_bytes", "9000000000\n"},
         {"/sys/fs/cgroup/memory/memory.stat", stat}});
  };
  EXPECT_EQ(with_stat("cache 7\nrss 8\nhierarchical_memory_limit 536870912\n"
                      "hierarchical_memsw_limit 9\ntotal_cache 7\n"),
            536870912U);
  EXPECT_EQ(with_stat("cache 7\nrss 8\n"), 9000000000U);
  EXPECT_EQ(with_stat("hierarchical_memory_limit"), 9000000000U);
}

// Docker with version 1: the mount begins with the container's group, which
// /proc/self/cgroup names as the machine does.
TEST(MemoryLimit, IsThatOfAContainerWhoseMountBeginsWithItsGroup) {
  const auto mount = [](const std::string& root) {
    return "35 31 0:32 " + root +
           " /sys/fs/cgroup/memory ro - cgroup cgroup rw,memory\n";
  };
  const Files limit = {
      {"/sys/fs/cgroup/memory/memory.limit_in_bytes", "600\n"},
      {"/sys/fs/cgroup/memory/inner/memory.limit_in_bytes", "500\n"}};
  const auto in = [&](const std::string& group, const std::string& root) {
    Files files = limit;
    files.emplace_back("/proc/self/cgroup", "4:memory:" + group + "\n");
    files.emplace_back("/proc/self/mountinfo", mount(root));
    return LimitOf(files);
  };
  EXPECT_EQ(in("/docker/abc", "/docker/abc"), 600U);
  EXPECT_EQ(in("/docker/abc/inner", "/docker/abc"), 500U);
  EXPECT_EQ(in("/docker/abcinner", "/docker/abc"), 600U) << "another group";
  EXPECT_EQ(in("/../inner", "/"), 600U) << "outside of the namespace";
}

TEST(MemoryLimit, IsFoundBehindASpaceInThePath) {
  EXPECT_EQ(LimitOf({{"/proc/self/cgroup", "0::/a\n"},
                     {"/proc/self/mountinfo",
                      "30 24 0:26 / /my\\040groups rw - cgroup2 cgroup2 rw\n"},
                     {"/my groups/a/memory.max", "44"}}),
            44U);
}

TEST(MemoryLimit, IsNoneWhereNothingSetsOne) {
  EXPECT_EQ(LimitOf({}), kNoLimit);
  EXPECT_EQ(LimitOf({{"/proc/self/cgroup", "0::/a\n"},
                     {"/proc/self/mountinfo", kVersion2}}),
            kNoLimit);
  for (const std::string text : {"max\n", "", "12 apples", "\n"}) {
    EXPECT_EQ(LimitOf({{"/proc/self/cgroup", "0::/a\n"},
                       {"/proc/self/mountinfo", "junk\n\n - \n" + kVersion2},
                       {"/sys/fs/cgroup/a/memory.max", text}}),
              kNoLimit)
        << text;
  }
}

TEST(MemoryLimit, IsAtMostTheMachines) {
  const uint64_t machine = ProcessMemoryLimit(*Machine({}));
  EXPECT_LT(machine, kNoLimit);
  EXPECT_EQ(
      ProcessMemoryLimit(*Machine({{"/proc/self/cgroup", "0::/a\n"},
                                   {"/proc/self/mountinfo", kVersion2},
                                   {"/sys/fs/cgroup/a/memory.max", "4096\n"}})),
      4096U);
}

}  // namespace
}  // namespace lissom::memory_limit_test
