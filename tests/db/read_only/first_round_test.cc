// The state that StateFollower::Open reads from a directory.
// tests/engine/read_only_test.cc lets a writer work between its steps.
#include <algorithm>
#include <cerrno>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "db/read_only/state_follower.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/status.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/db/version/table_looks.h"
#include "tests/support/expect_ok.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"

namespace lissom::first_round_test {
namespace {

absl::StatusOr<Ref<FollowerState>> FirstState(const ReadOnlyDeps& deps) {
  const auto follower = StateFollower::Open(deps);
  if (!follower.ok()) return follower.status();
  return (*follower)->Show();
}

class FirstRoundTest : public testing::Test {
 protected:
  // Four tables of level 0, and a log.
  FirstRoundTest() {
    Options options;
    options.create_if_missing = true;
    options.file_system = files_;
    options.executor = std::make_shared<SimulatedExecutor>(1);
    options.info_log = std::make_shared<NullLogger>();
    options.level0_file_num_compaction_trigger = 10;
    writer_ = *DB::Open(options, "/db");
    for (int i = 0; i < 4; ++i) {
      Put("key" + std::to_string(i));
      EXPECT_OK(writer_->Flush());
    }
    files_->ResetCounters();
  }

  void Put(const std::string& key) {
    EXPECT_OK(writer_->Put({}, key, std::string(5000, 'v')));
  }

  ReadOnlyDeps Deps() const {
    return {.file_system = files_,
            .directory = "/db",
            .order = KeyOrder(BytewiseComparator()),
            .cache = std::make_shared<BlockCache>(0),
            .order_of = [](const VersionEdit::Family&) {
              return KeyOrder(BytewiseComparator());
            }};
  }

  void RemoveTables() {
    const std::vector<std::string> names = *files_->ListDirectory("/db");
    for (const std::string& name : names) {
      if (name.find(".sst") != std::string::npos) {
        ASSERT_OK(files_->RemoveFile("/db/" + name, {}));
      }
    }
  }

  const std::shared_ptr<FaultInjectionFileSystem> files_ =
      std::make_shared<FaultInjectionFileSystem>(
          std::make_shared<MemoryFileSystem>());
  std::unique_ptr<DB> writer_;
};

TEST_F(FirstRoundTest, OpensAsManyTablesAsItMay) {
  ReadOnlyDeps deps = Deps();
  for (const size_t limit : {0u, 3u, 100u}) {
    files_->ResetCounters();
    deps.open_tables = limit;
    const auto state = FirstState(deps);
    ASSERT_OK(state);
    EXPECT_EQ((*state)->TreeOf(0)->version->TableCount(), 4u);
    EXPECT_EQ(files_->count(FileOp::kOpen, IoContext::Kind::kTable),
              std::min<size_t>(limit, 4));
  }
}

TEST_F(FirstRoundTest, ATableThatIsGoneBeforeItIsOpenIsUnavailable) {
  ReadOnlyDeps deps = Deps();
  deps.open_tables = 1;
  const auto state = FirstState(deps);
  ASSERT_OK(state);
  RemoveTables();
  const auto& tables = (*state)->TreeOf(0)->version->level(0);
  EXPECT_OK(tables[0]->Pin());
  for (int i = 1; i < 4; ++i) {
    const absl::Status status = tables[static_cast<size_t>(i)]->Pin().status();
    EXPECT_TRUE(absl::IsUnavailable(status)) << status;
  }
}

TEST_F(FirstRoundTest, WithoutDescriptorsItOpensWhatItCan) {
  files_->Arm({.op = FileOp::kOpen,
               .kind = IoContext::Kind::kTable,
               .skip = 2,
               .sticky = true,
               .error_number = EMFILE});
  const auto state = FirstState(Deps());
  files_->DisarmAll();
  ASSERT_OK(state);
  RemoveTables();
  EXPECT_OK((*state)->TreeOf(0)->version->level(0)[1]->Pin());
  EXPECT_EQ((*state)->TreeOf(0)->version->level(0)[3]->Pin().status().code(),
            absl::StatusCode::kUnavailable);
}

TEST_F(FirstRoundTest, AMissingTableIsDamageIfNobodyIsAtWork) {
  RemoveTables();
  for (const size_t limit : {0u, 100u}) {
    ReadOnlyDeps deps = Deps();
    deps.open_tables = limit;
    const auto state = FirstState(deps);
    EXPECT_TRUE(absl::IsDataLoss(state.status())) << state.status();
    EXPECT_EQ(DetailOf(state.status())->kind, ErrorKind::kMissingFile);
  }
}

#ifdef LISSOM_CHECKS
TEST_F(FirstRoundTest, FindsTheTablesOfAllFamiliesAtOnce) {
  constexpr int kFamilies = 20;
  for (int i = 0; i < kFamilies; ++i) {
    const auto family = writer_->CreateColumnFamily({}, std::to_string(i));
    ASSERT_OK(family);
    ASSERT_OK(writer_->Put({}, *family, "key", "v"));
  }
  ASSERT_OK(writer_->Flush());
  size_t tables = 0;
  const uint64_t looks = CountTableLooks([&] {
    const auto state = FirstState(Deps());
    ASSERT_OK(state);
    for (const auto& family : *(*state)->trees) {
      tables += family->version->TableCount();
    }
  });
  EXPECT_EQ(tables, size_t{4 + kFamilies});
  EXPECT_GE(looks, tables);
  EXPECT_LE(looks, 3 * tables);
}
#endif  // LISSOM_CHECKS

TEST_F(FirstRoundTest, LogsGoIntoMemtablesOfTheGivenSize) {
  for (int i = 0; i < 1000; ++i) Put("log" + std::to_string(i));
  ReadOnlyDeps deps = Deps();
  deps.memtable_bytes = 1'000'000;
  const auto state = FirstState(deps);
  ASSERT_OK(state);
  EXPECT_GE((*state)->TreeOf(0)->memtables.size(), 4u);
  EXPECT_LE((*state)->TreeOf(0)->memtables.size(), 8u);
  // Newest first.
  EXPECT_EQ((*state)->TreeOf(0)->memtables.front()->largest_sequence(), 1004u);
  EXPECT_EQ((*state)->last_sequence, 1004u);
}

TEST_F(FirstRoundTest, SkipsANewLogThatLacksItsPermissions) {
  const auto log = files_->Create("/db/000099.log", {});
  ASSERT_OK(log);
  files_->Arm({.op = FileOp::kOpen,
               .path_contains = "000099.log",
               .sticky = true,
               .error_number = EACCES});
  EXPECT_OK(FirstState(Deps()));
  const std::string_view bytes[] = {"x"};
  ASSERT_OK((*log)->Append(bytes, {}));
  EXPECT_TRUE(absl::IsPermissionDenied(FirstState(Deps()).status()));
}

}  // namespace
}  // namespace lissom::first_round_test
