// Column families through the public API: what each call returns, and which
// moment snapshots, iterators and checkpoints show.
// column_families_sharing_test has crashes, logs and memory. engine/model_test
// and engine/crash_test use several families, too.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/event_listener.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/engine/column_families_world.h"
#include "tests/support/expect_ok.h"
#include "tests/support/simulated_executor.h"

namespace lissom::column_families_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

// --- What the calls return ---------------------------------------------------

TEST_F(ColumnFamiliesTest, EachHasItsOwnKeys) {
  const ColumnFamily users = Create("users");
  const ColumnFamily posts = Create("posts");
  EXPECT_THAT(db_->ColumnFamilyNames(),
              ElementsAre("default", "users", "posts"));
  EXPECT_EQ(users.name(), "users");
  EXPECT_NE(users.id(), posts.id());
  EXPECT_EQ(db_->DefaultColumnFamily().id(), 0u);
  Put(users, "a", "1");
  Put(posts, "a", "2");
  Put(posts, "b", "3");
  ASSERT_OK(db_->Put({}, "a", "4"));
  ASSERT_OK(db_->Delete({}, posts, "b"));
  for (const bool reopened : {false, true}) {
    SCOPED_TRACE(reopened);
    if (reopened) Reopen();
    const auto again = db_->GetColumnFamily("users");
    ASSERT_OK(again);
    EXPECT_EQ(Get(*again, "a"), "1");
    EXPECT_EQ(GetByName(*db_, "posts", "a"), "2");
    EXPECT_EQ(GetByName(*db_, "posts", "b"), "none");
    EXPECT_EQ(Get(db_->DefaultColumnFamily(), "a"), "4");
    EXPECT_EQ(db_->Get("a").value_or("error"), "4");
    EXPECT_THAT(Keys(*again), ElementsAre("a"));
    ASSERT_OK(db_->Flush());
  }
  const auto names = DB::ListColumnFamilies(MakeOptions(files_), "/db");
  ASSERT_OK(names);
  EXPECT_THAT(*names, ElementsAre("default", "users", "posts"));
}

TEST_F(ColumnFamiliesTest, EveryReadKnowsTheFamily) {
  const ColumnFamily users = Create("users");
  ASSERT_OK(db_->SetOptions(users, {{"compression", "none"}}));
  const std::string large(300 << 10, 'x');  // It is not copied into a batch.
  Put(users, "a", "1");
  Put(users, "b", large);
  ASSERT_OK(db_->Put({}, "a", "default"));
  EXPECT_EQ(Get(users, "b"), large);
  EXPECT_EQ(db_->Get(users, "a").value_or("error"), "1");
  PinnedValue pinned;
  ASSERT_OK(db_->Get({}, users, "b", &pinned));
  EXPECT_EQ(pinned.view(), large);

  const std::vector<std::string_view> keys = {"a", "b", "c"};
  std::vector<PinnedValue> values(3);
  std::vector<absl::Status> statuses(3);
  db_->MultiGet({}, users, keys, values, statuses);
  EXPECT_EQ(values[0].view(), "1");
  EXPECT_EQ(values[1].view(), large);
  EXPECT_TRUE(IsNotFound(statuses[2])) << statuses[2];

  Put(db_->DefaultColumnFamily(), "b", "0");
  const std::vector<ColumnFamily> families = {users, db_->DefaultColumnFamily(),
                                              users};
  const std::vector<std::string_view> mixed = {"a", "b", "c"};
  db_->MultiGet({}, families, mixed, values, statuses);
  EXPECT_EQ(values[0].view(), "1");
  EXPECT_EQ(values[1].view(), "0");
  EXPECT_TRUE(IsNotFound(statuses[2])) << statuses[2];
  db_->MultiGet({}, std::span(families).first(2), mixed, values, statuses);
  for (const absl::Status& status : statuses) {
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
  }
  ASSERT_OK(db_->Delete({}, "b"));

  ASSERT_OK(db_->Flush({}, users));
  const KeyRange all = {.begin = "", .end = "z"};
  EXPECT_GT(db_->ApproximateSizes(users, {&all, 1})->front(),
            large.size() / 100);
  EXPECT_EQ(db_->ApproximateSizes({&all, 1})->front(), 0u);
  EXPECT_EQ(db_->GetMetrics(users)->tables, 1u);
  EXPECT_EQ(db_->GetMetrics(db_->DefaultColumnFamily())->tables, 0u);
  EXPECT_EQ(db_->GetMetrics().tables, 1u);
  EXPECT_EQ(
      db_->GetIntProperty(users, "lissom.num-files-at-level0").value_or(9), 1u);
  EXPECT_THAT(db_->GetProperty(users, "lissom.sstables").value_or(""),
              HasSubstr("a"));
  ASSERT_OK(db_->CompactRange({}, users, {}, {}));
  EXPECT_EQ(Get(users, "b"), large);
  EXPECT_OK(db_->VerifyChecksums());
}

TEST_F(ColumnFamiliesTest, WrongCallsChangeNothing) {
  const ColumnFamily users = Create("users");
  const auto create = [&](std::string_view name,
                          const ColumnFamilyOptions& options = {}) {
    return db_->CreateColumnFamily(options, name).status();
  };
  EXPECT_TRUE(absl::IsAlreadyExists(create("users"))) << create("users");
  EXPECT_TRUE(absl::IsAlreadyExists(create("default")));
  EXPECT_TRUE(absl::IsInvalidArgument(create("")));
  EXPECT_TRUE(absl::IsInvalidArgument(create(std::string(1025, 'n'))));
  ColumnFamilyOptions wrong;
  wrong.block_size = 1;
  EXPECT_TRUE(absl::IsInvalidArgument(create("posts", wrong)));
  EXPECT_THAT(std::string(create("posts", wrong).message()),
              HasSubstr("column family posts: options: block_size"));
  wrong = {};
  wrong.block_cache_size = size_t{2} << 20;
  EXPECT_TRUE(absl::IsInvalidArgument(create("posts", wrong)));
  EXPECT_TRUE(
      absl::IsFailedPrecondition(db_->GetColumnFamily("posts").status()));
  EXPECT_TRUE(absl::IsInvalidArgument(
      db_->DropColumnFamily(db_->DefaultColumnFamily())));
  EXPECT_THAT(db_->ColumnFamilyNames(), ElementsAre("default", "users"));

  // Handles of no database, of another one, and of an earlier open.
  const auto other =
      DB::Open(MakeOptions(std::make_shared<MemoryFileSystem>()), "/db");
  ASSERT_OK(other);
  const absl::StatusOr<ColumnFamily> foreign =
      (*other)->CreateColumnFamily({}, "users");
  ASSERT_OK(foreign);
  Reopen();
  std::string value;
  for (const ColumnFamily& handle :
       {ColumnFamily(), *foreign, users, (*other)->DefaultColumnFamily()}) {
    SCOPED_TRACE(handle.name());
    WriteBatch batch;
    batch.Put("a", "1");
    batch.Put(handle, "a", "1");
    const std::unique_ptr<Iterator> it = db_->NewIterator({}, handle);
    for (const absl::Status& status :
         {db_->Put({}, handle, "a", "1"), db_->Delete({}, handle, "a"),
          db_->DeleteRange({}, handle, "a", "b"), db_->Write({}, batch),
          db_->Get({}, handle, "a", &value), db_->Flush({}, handle),
          db_->CompactRange({}, handle, {}, {}), db_->DropColumnFamily(handle),
          db_->GetMetrics(handle).status(), it->status()}) {
      EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
    }
  }
  EXPECT_TRUE(IsNotFound(db_->Get("a").status()));
  EXPECT_OK((*other)->Close());
}

TEST_F(ColumnFamiliesTest, ADroppedFamilyIsGoneAndItsNameMayReturn) {
  const ColumnFamily old = Create("users");
  Put(old, "a", "1");
  WriteBatch batch;
  batch.Put("b", "1");
  batch.Put(old, "b", "1");
  const std::string bytes(batch.data());
  ASSERT_OK(db_->DropColumnFamily(old));
  const ColumnFamily users = Create("users");
  EXPECT_NE(users.id(), old.id());
  EXPECT_EQ(Get(users, "a"), "none");

  std::string value;
  const std::unique_ptr<Iterator> it = db_->NewIterator({}, old);
  for (const absl::Status& status :
       {db_->Put({}, old, "a", "1"), db_->DeleteRange({}, old, "a", "b"),
        db_->Write({}, batch), db_->Write({}, *WriteBatch::FromData(bytes)),
        db_->Get({}, old, "a", &value), db_->Flush({}, old),
        db_->CompactRange({}, old, {}, {}), db_->DropColumnFamily(old),
        db_->GetMetrics(old).status(), it->status()}) {
    EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
  }
  EXPECT_TRUE(absl::IsFailedPrecondition(db_->DeleteRange({}, old, "a", "a")));
  EXPECT_TRUE(IsNotFound(db_->Get("b").status())) << "a batch is refused whole";

  // The id is not used again after a reopen either.
  ASSERT_OK(db_->DropColumnFamily(users));
  const uint32_t last = users.id();
  Reopen();
  EXPECT_THAT(db_->ColumnFamilyNames(), ElementsAre("default"));
  EXPECT_GT(Create("users").id(), last);
}

TEST_F(ColumnFamiliesTest, EachHasItsOwnOrder) {
  ColumnFamilyOptions reverse;
  reverse.comparator = ReverseBytewiseComparator();
  const auto users = db_->CreateColumnFamily(reverse, "users");
  ASSERT_OK(users);
  for (const char* key : {"a", "b", "c"}) Put(*users, key, "1");
  EXPECT_THAT(Keys(*users), ElementsAre("c", "b", "a"));
  ASSERT_OK(db_->Close());

  saved_options_ = {{"users", {}}};
  const absl::Status refused = DB::Open(MakeOptions(files_), "/db").status();
  EXPECT_TRUE(absl::IsInvalidArgument(refused)) << refused;
  EXPECT_THAT(std::string(refused.message()), HasSubstr("column family users"));
  saved_options_ = {{"users", reverse}, {"nobody", {}}};
  Open();
  EXPECT_THAT(Keys(*db_->GetColumnFamily("users")), ElementsAre("c", "b", "a"));

  saved_options_ = {{"default", {}}};
  EXPECT_TRUE(absl::IsInvalidArgument(MakeOptions(files_).Validate()));
}

TEST_F(ColumnFamiliesTest, EachHasItsOwnMergeOperator) {
  ColumnFamilyOptions appending;
  appending.merge_operator = MergeOperator::StringAppend(',');
  const auto lists = db_->CreateColumnFamily(appending, "lists");
  ASSERT_OK(lists);
  const ColumnFamily plain = Create("plain");
  WriteBatch batch;
  batch.Merge(*lists, "a", "1");
  batch.Merge(plain, "a", "1");
  const absl::Status refused = db_->Write({}, batch);
  EXPECT_TRUE(absl::IsInvalidArgument(refused)) << refused;
  EXPECT_EQ(Get(*lists, "a"), "none");

  Put(plain, "a", "needs the first log");
  ASSERT_OK(db_->Merge({}, *lists, "a", "1"));
  ASSERT_OK(db_->Flush({}, *lists));
  ASSERT_OK(db_->Merge({}, *lists, "a", "2"));
  EXPECT_EQ(Get(*lists, "a"), "1,2");
  ASSERT_OK(db_->Close());
  db_.reset();
  saved_options_["lists"] = {};
  const absl::Status without = DB::Open(MakeOptions(files_), "/db").status();
  EXPECT_TRUE(absl::IsInvalidArgument(without)) << without;
  EXPECT_THAT(std::string(without.message()), HasSubstr("lists"));
  saved_options_["lists"] = appending;
  Open();
  EXPECT_EQ(GetByName(*db_, "lists", "a"), "1,2") << "each operand counts once";
}

TEST_F(ColumnFamiliesTest, AMergeThatIsRefusedNamesNoOperator) {
  ColumnFamilyOptions appending;
  appending.merge_operator = MergeOperator::StringAppend(',');
  const auto refused = db_->CreateColumnFamily(appending, "refused");
  ASSERT_OK(refused);
  const auto merged = db_->CreateColumnFamily(appending, "merged");
  ASSERT_OK(merged);
  WriteBatch batch;
  batch.Merge(*refused, "a", "1");
  batch.Merge("a", "1");  // The default family has no operator.
  const absl::Status status = db_->Write({}, batch);
  EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
  ASSERT_OK(db_->Merge({}, *merged, "a", "1"));
  saved_options_["merged"] = appending;
  Reopen();  // Without an operator for the other family.
  ASSERT_NE(db_, nullptr);
  EXPECT_EQ(GetByName(*db_, "merged", "a"), "1");
}

TEST_F(ColumnFamiliesTest, ARangeDeleteIsOfOneFamilyAndInItsOrder) {
  ColumnFamilyOptions reverse;
  reverse.comparator = ReverseBytewiseComparator();
  saved_options_ = {{"users", reverse}};
  const auto users = db_->CreateColumnFamily(reverse, "users");
  ASSERT_OK(users);
  const ColumnFamily posts = Create("posts");
  for (const ColumnFamily& family :
       {db_->DefaultColumnFamily(), *users, posts}) {
    for (const char* key : {"a", "b", "c"}) Put(family, key, "1");
  }
  ASSERT_OK(db_->Flush());

  WriteBatch wrong;
  wrong.Put(posts, "d", "1");
  wrong.DeleteRange(*users, "a", "c");
  EXPECT_TRUE(absl::IsInvalidArgument(db_->Write({}, wrong)));
  ASSERT_OK(db_->DeleteRange({}, *users, "c", "a"));
  WriteBatch batch;
  batch.DeleteRange(posts, "a", "c");
  batch.Put(posts, "b", "2");
  ASSERT_OK(db_->Write({}, batch));
  const auto check = [this] {
    EXPECT_THAT(Keys(*db_->GetColumnFamily("users")), ElementsAre("a"));
    EXPECT_THAT(Keys(*db_->GetColumnFamily("posts")), ElementsAre("b", "c"));
    EXPECT_THAT(Keys(db_->DefaultColumnFamily()), ElementsAre("a", "b", "c"));
  };
  check();
  Reopen();  // From the log.
  check();
  for (const std::string& name : db_->ColumnFamilyNames()) {
    const ColumnFamily family = *db_->GetColumnFamily(name);
    ASSERT_OK(db_->CompactRange({}, family, {}, {}));
  }
  check();
  EXPECT_OK(db_->VerifyChecksums());
}

TEST_F(ColumnFamiliesTest, ARangeDeleteFreesTheTablesOfItsFamily) {
  Options options = MakeOptions(std::make_shared<MemoryFileSystem>());
  const auto executor = std::make_shared<SimulatedExecutor>(seed_);
  options.executor = executor;
  options.compression = {Compression::None()};
  const auto db = DB::Open(options, "/db");
  ASSERT_OK(db);
  const auto users = (*db)->CreateColumnFamily(options, "users");
  ASSERT_OK(users);
  const ColumnFamily others = (*db)->DefaultColumnFamily();
  const std::string value(1000, 'v');
  for (const ColumnFamily& family : {*users, others}) {
    for (int i = 0; i < 300; ++i) {
      ASSERT_OK((*db)->Put({}, family, std::to_string(i), value));
    }
    ASSERT_OK((*db)->CompactRange({}, family, {}, {}));
  }
  const auto run_tasks = [&executor] {
    while (executor->RunOne()) {
    }
  };
  run_tasks();
  ASSERT_GT((*db)->GetMetrics(*users)->table_bytes, 300'000u);
  ASSERT_OK((*db)->DeleteRange({}, *users, "0", "a"));
  run_tasks();
  EXPECT_LT((*db)->GetMetrics(*users)->table_bytes, 10'000u);
  EXPECT_GT((*db)->GetMetrics(others)->table_bytes, 300'000u);
  EXPECT_OK((*db)->Close());
}

// Notes which families events are about.
class FamiliesOfEvents final : public EventListener {
 public:
  void OnFlushCompleted(const FlushEvent& event) override {
    seen.insert("flush " + event.family);
  }
  void OnCompactionCompleted(const CompactionEvent& event) override {
    seen.insert("compaction " + event.family);
  }
  void OnTableCreated(const TableEvent& event) override {
    seen.insert("table " + event.family);
  }
  std::set<std::string> seen;
};

TEST_F(ColumnFamiliesTest, EventsNameTheirFamily) {
  const auto events = std::make_shared<FamiliesOfEvents>();
  Options options = MakeOptions(std::make_shared<MemoryFileSystem>());
  options.listeners = {events};
  const auto db = DB::Open(options, "/db");
  ASSERT_OK(db);
  const auto users = (*db)->CreateColumnFamily({}, "users");
  ASSERT_OK(users);
  ASSERT_OK((*db)->Put({}, "a", "1"));
  ASSERT_OK((*db)->Put({}, *users, "a", "1"));
  ASSERT_OK((*db)->Flush());
  ASSERT_OK((*db)->CompactRange({}, *users, {}, {}));
  ASSERT_OK((*db)->Close());  // Now all were delivered.
  EXPECT_THAT(events->seen,
              ElementsAre("compaction users", "flush default", "flush users",
                          "table default", "table users"));
}

// --- Moments -----------------------------------------------------------------

TEST_F(ColumnFamiliesTest, ASnapshotIsOfAllFamilies) {
  const ColumnFamily users = Create("users");
  Put(users, "a", "1");
  const std::unique_ptr<const Snapshot> snapshot = db_->GetSnapshot();
  Put(users, "a", "2");
  const ColumnFamily posts = Create("posts");
  Put(posts, "a", "2");
  ASSERT_OK(db_->Flush());
  ASSERT_OK(db_->CompactRange({}, users, {}, {}));
  EXPECT_EQ(Get(*db_, users, "a", snapshot.get()), "1");
  EXPECT_EQ(Get(*db_, posts, "a", snapshot.get()), "none")
      << "the family did not exist";
}

TEST_F(ColumnFamiliesTest, IteratorsOverSeveralFamiliesShowOneMoment) {
  Put(Create("users"), "a", "1");
  Put(Create("posts"), "a", "1");
  ASSERT_OK(db_->Flush());
  Reopen();  // So that the first iterator opens a table.
  const std::vector<ColumnFamily> families = {*db_->GetColumnFamily("users"),
                                              *db_->GetColumnFamily("posts")};
  files_->on_open = [&] {
    WriteBatch batch;
    for (const ColumnFamily& family : families) batch.Put(family, "a", "2");
    EXPECT_OK(db_->Write({}, batch));
  };
  auto iterators = db_->NewIterators({}, families);
  ASSERT_OK(iterators);
  ASSERT_EQ(files_->on_open, nullptr) << "the batch came in between";
  for (const std::unique_ptr<Iterator>& it : *iterators) {
    it->SeekToFirst();
    ASSERT_TRUE(it->Valid()) << it->status();
    EXPECT_EQ(it->value(), "1");
  }
  EXPECT_EQ(Get(families[1], "a"), "2");
}

TEST_F(ColumnFamiliesTest, AnIteratorOutlivesItsFamily) {
  const ColumnFamily users = Create("users");
  Put(users, "a", "1");
  ASSERT_OK(db_->Flush());
  Put(users, "b", "2");
  std::unique_ptr<Iterator> it = db_->NewIterator({}, users);
  ASSERT_OK(db_->DropColumnFamily(users));
  it->SeekToFirst();
  ASSERT_TRUE(it->Valid()) << it->status();
  it->Next();
  ASSERT_TRUE(it->Valid()) << it->status();
  EXPECT_EQ(it->value(), "2");
  EXPECT_GT(db_->GetMetrics().obsolete_bytes, 0u);
  EXPECT_TRUE(absl::IsFailedPrecondition(it->Refresh()));
  it.reset();
  ASSERT_OK(db_->WaitForIdle());
  EXPECT_EQ(db_->GetMetrics().obsolete_bytes, 0u);

  // After Close it ends, as all iterators do.
  const ColumnFamily posts = Create("posts");
  Put(posts, "a", "1");
  it = db_->NewIterator({}, posts);
  ASSERT_OK(db_->DropColumnFamily(posts));
  ASSERT_OK(db_->Close());
  it->SeekToFirst();
  EXPECT_TRUE(absl::IsCancelled(it->status())) << it->status();
}

TEST_F(ColumnFamiliesTest, AHandleOutlivesItsDatabase) {
  const ColumnFamily users = Create("users");
  const ColumnFamily posts = Create("posts");
  ASSERT_OK(db_->DropColumnFamily(posts));
  db_.reset();
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): it is tested.
  const ColumnFamily copy = users;
  EXPECT_EQ(copy.name(), "users");
  EXPECT_EQ(copy, users);
  EXPECT_EQ(posts.name(), "posts");
}

// --- Read-only ---------------------------------------------------------------

TEST_F(ColumnFamiliesTest, ACheckpointHasAllOrSomeOfThem) {
  const ColumnFamily one = Create("one");
  const ColumnFamily two = Create("two");
  WriteBatch batch;
  batch.Put("key", "0");
  batch.Put(one, "key", "1");
  batch.Put(two, "key", "2");
  ASSERT_OK(db_->Write({}, batch));
  ASSERT_OK(db_->Flush({}, one));  // Its tables are ahead of the others.
  Put(one, "later", "3");
  const auto sequence = db_->CreateCheckpoint({}, "/all");
  ASSERT_OK(sequence);
  EXPECT_EQ(*sequence, db_->LatestSequence());
  ASSERT_OK(db_->CreateCheckpoint({.families = {two}}, "/some"));
  const auto all = DB::Open(MakeOptions(files_), "/all");
  ASSERT_OK(all);
  EXPECT_EQ((*all)->Get("key").value_or("none"), "0");
  EXPECT_EQ(GetByName(**all, "one", "key"), "1");
  EXPECT_EQ(GetByName(**all, "one", "later"), "3");
  EXPECT_EQ(GetByName(**all, "two", "key"), "2");
  const auto some = DB::Open(MakeOptions(files_), "/some");
  ASSERT_OK(some);
  EXPECT_THAT((*some)->ColumnFamilyNames(), ElementsAre("default", "two"));
  EXPECT_TRUE(IsNotFound((*some)->Get("key").status()));
  EXPECT_EQ(GetByName(**some, "two", "key"), "2");
  // The id of a family that it does not have is not given to a new one.
  const auto next = (*some)->CreateColumnFamily({}, "three");
  ASSERT_OK(next);
  EXPECT_GT(next->id(), two.id());
  ASSERT_OK(db_->DropColumnFamily(one));
  const absl::Status dropped =
      db_->CreateCheckpoint({.families = {one}}, "/none").status();
  EXPECT_TRUE(absl::IsFailedPrecondition(dropped)) << dropped;
}

TEST_F(ColumnFamiliesTest, AReadOnlyDatabaseHasThem) {
  const ColumnFamily users = Create("users");
  Put(users, "a", "1");
  ASSERT_OK(db_->Flush());
  Put(users, "b", "2");
  const auto reader = DB::OpenReadOnly(MakeOptions(files_), "/db");
  ASSERT_OK(reader);
  const auto family = (*reader)->GetColumnFamily("users");
  ASSERT_OK(family);
  EXPECT_EQ(Get(**reader, *family, "a"), "1");
  EXPECT_EQ(Get(**reader, *family, "b"), "2");
  EXPECT_EQ((*reader)->GetMetrics(*family)->tables, 1u);
  EXPECT_THAT((*reader)->ColumnFamilyNames(), ElementsAre("default", "users"));
  for (const absl::Status& status :
       {(*reader)->CreateColumnFamily({}, "posts").status(),
        (*reader)->DropColumnFamily(*family),
        (*reader)->Put({}, *family, "a", "2")}) {
    EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
  }
  EXPECT_OK((*reader)->VerifyChecksums());
}

}  // namespace
}  // namespace lissom::column_families_test
