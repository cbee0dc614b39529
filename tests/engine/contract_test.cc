// Single sentences of the public headers, each with the case that tempted the
// engine to break it. What takes a family of cases has a file of its own.
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/event_listener.h"
#include "lissom/indexed_batch.h"
#include "lissom/testing/memory_file_system.h"
#include "lissom/transaction.h"
#include "tests/support/expect_ok.h"
#include "tests/support/hooked_executor.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/check.h"

namespace lissom::contract_test {
namespace {

using absl::StatusCode;

class Contract : public testing::Test {
 protected:
  Options Common() {
    Options options;
    options.create_if_missing = true;
    options.file_system = files_;
    options.info_log = std::make_shared<NullLogger>();
    options.write_buffer_size = size_t{64} << 10;
    return options;
  }
  std::unique_ptr<DB> Open(const Options& options,
                           const std::string& path = "/db") {
    auto db = DB::Open(options, path);
    EXPECT_OK(db);
    return db.ok() ? *std::move(db) : nullptr;
  }

  const std::shared_ptr<MemoryFileSystem> files_ =
      std::make_shared<MemoryFileSystem>(
          MemoryFileSystem::Options{.record_operations = false});
};

// --- db.h, optional_key.h ---------------------------------------------------

TEST_F(Contract, ANullValueOnlyChecksWhetherTheKeyExists) {
  const auto db = Open(Common());
  const ColumnFamily family = db->DefaultColumnFamily();
  ASSERT_OK(db->Put({}, "stored", "v"));
  EXPECT_OK(db->Get({}, "stored", nullptr));
  EXPECT_TRUE(absl::IsNotFound(db->Get({}, family, "absent", nullptr)));
  const auto transaction = db->BeginTransaction();
  ASSERT_OK(transaction->Put("own", "v"));
  IndexedBatch batch;
  batch.Put("own", "v");
  for (const char* const key : {"stored", "own"}) {
    EXPECT_OK(transaction->Get({}, key, nullptr));
    EXPECT_OK(transaction->GetForUpdate({}, family, key, nullptr));
    EXPECT_OK(batch.Get(*db, {}, key, nullptr));
  }
  EXPECT_TRUE(
      absl::IsNotFound(transaction->Get({}, family, "absent", nullptr)));
  EXPECT_OK(transaction->GetForUpdate({}, "absent", nullptr));
  EXPECT_TRUE(absl::IsNotFound(batch.Get(*db, {}, family, "absent", nullptr)));
}

TEST_F(Contract, ANullPointerIsNoBound) {
  const auto db = Open(Common());
  ASSERT_OK(db->Put({}, "a", "v"));
  const char* const none = nullptr;
  ReadOptions options = {.iterate_lower_bound = std::string_view("b"),
                         .iterate_upper_bound = "c"};
  EXPECT_NE(options.iterate_lower_bound, options.iterate_upper_bound);
  options.iterate_lower_bound = none;
  options.iterate_upper_bound = nullptr;
  options.prefix = nullptr;
  EXPECT_EQ(options.iterate_lower_bound, options.iterate_upper_bound);
  EXPECT_EQ(options.prefix, std::optional<std::string>());
  EXPECT_EQ(std::optional<std::string>(), options.prefix);
  const auto it = db->NewIterator(options);
  it->SeekToFirst();
  EXPECT_TRUE(it->Valid());
}

// --- iterator.h, snapshot.h -------------------------------------------------

TEST_F(Contract, AnIteratorAtASnapshotStaysThereWhenItIsRefreshed) {
  const auto db = Open(Common());
  ASSERT_OK(db->Put({}, "a", "old"));
  auto snapshot = db->GetSnapshot();
  ReadOptions options;
  options.snapshot = snapshot.get();
  const auto it = db->NewIterator(options);
  snapshot.reset();
  ASSERT_OK(db->Put({}, "a", "new"));
  ASSERT_OK(db->CompactRange({}, std::nullopt, std::nullopt));
  EXPECT_OK(it->Refresh());
  EXPECT_FALSE(it->Valid());
  it->SeekToFirst();
  ASSERT_TRUE(it->Valid());
  EXPECT_EQ(it->value(), "old");
}

TEST_F(Contract, AnUnreadErrorOfNewIteratorIsReported) {
  const auto db = Open(Common());
  const auto other = Open(Common(), "/other");
  const auto snapshot = other->GetSnapshot();
  ReadOptions options;
  options.snapshot = snapshot.get();
  const auto scan = [&] {
    const auto it = db->NewIterator(options);
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
    }
  };
#ifdef LISSOM_CHECKS
  EXPECT_DEATH(scan(), "iterator error was never read");
#else
  scan();
  EXPECT_EQ(db->GetMetrics().unread_iterator_errors, 1u);
#endif
}

// --- db.h -------------------------------------------------------------------

TEST_F(Contract, ANullBoundOfCompactRangeLeavesThatSideOpen) {
  const auto db = Open(Common());
  const ColumnFamily family = *db->CreateColumnFamily({}, "other");
  const std::string key = "m";
  const char* const none = nullptr;
  const std::function<absl::Status()> calls[] = {
      [&] { return db->CompactRange({}, nullptr, nullptr); },
      [&] { return db->CompactRange({}, none, none); },
      [&] { return db->CompactRange({}, "a", nullptr); },
      [&] { return db->CompactRange({}, key, nullptr); },
      [&] { return db->CompactRange({}, nullptr, std::string("z")); },
      [&] { return db->CompactRange({}, nullptr, std::string_view(key)); },
      [&] { return db->CompactRange({}, std::nullopt, nullptr); },
      [&] { return db->CompactRange({}, {}, nullptr); },
      [&] { return db->CompactRange({}, nullptr, {}); },
      [&] { return db->CompactRange({}, {}, {}); },
      [&] { return db->CompactRange({}, {"a"}, key.c_str()); },
      [&] { return db->CompactRange({}, "a", std::optional(key)); }};
  for (const auto& call : calls) {
    ASSERT_OK(db->Put({}, key, "value"));
    ASSERT_OK(db->Flush());
    ASSERT_OK(db->Delete({}, key));
    ASSERT_OK(call());
    EXPECT_EQ(db->GetMetrics().tables, 0u) << &call - calls;
  }
  ASSERT_OK(db->Put({}, family, key, "value"));
  ASSERT_OK(db->Flush());
  ASSERT_OK(db->Delete({}, family, key));
  ASSERT_OK(db->CompactRange({}, family, nullptr, "b"));
  ASSERT_OK(db->CompactRange({}, family, "x", nullptr));
  EXPECT_NE(db->GetMetrics().tables, 0u);
  ASSERT_OK(db->CompactRange({}, family, nullptr, nullptr));
  EXPECT_EQ(db->GetMetrics().tables, 0u);
}

TEST_F(Contract, WhatAVisitorThrowsIsAnError) {
  const auto db = Open(Common());
  ASSERT_OK(db->Put({}, "a", "1"));
  const absl::Status status =
      ForEach(*db, {}, [](std::string_view, std::string_view) -> bool {
        throw std::runtime_error("boom");
      });
  EXPECT_EQ(status.code(), StatusCode::kInternal) << status;
}

TEST_F(Contract, AKeyMayBeAViewIntoTheValueThatTheAnswerReplaces) {
  const auto db = Open(Common());
  const auto key = [](char c) { return std::string(300, c); };
  for (char c = 'a'; c < 'z'; ++c) {
    ASSERT_OK(db->Put({}, key(c), key(static_cast<char>(c + 1))));
  }
  PinnedValue value;
  ASSERT_OK(db->Get({}, key('a'), &value));
  for (char c = 'b'; c < 'z'; ++c) {
    ASSERT_OK(db->Get({}, value.view(), &value)) << c;
    ASSERT_EQ(value.view(), key(static_cast<char>(c + 1)));
  }
  EXPECT_TRUE(IsNotFound(db->Get({}, value.view(), &value)));
  EXPECT_EQ(value.view(), "");
}

TEST_F(Contract, FlushesWithoutWaitingKeepToTheLimitOfMemtables) {
  Options options = Common();
  options.executor = std::make_shared<SimulatedExecutor>(TestSeed());
  const auto db = Open(options);
  for (int i = 0; i < 20; ++i) {
    ASSERT_OK(db->Put({}, absl::StrCat(i), "value"));
    ASSERT_OK(db->Flush({.wait = false}));
    EXPECT_LE(db->GetMetrics().memtables, 4u);
  }
}

TEST_F(Contract, ReadOnlyLooksAtNoOptionOfCreation) {
  Open(Common()).reset();
  Options options = Common();
  options.create_if_missing = false;
  options.error_if_exists = true;
  EXPECT_OK(DB::OpenReadOnly(options, "/db"));
}

// --- event_listener.h -------------------------------------------------------

// Writes to another database whenever a flush begins.
class WritesElsewhere final : public EventListener {
 public:
  void OnFlushBegin(const FlushEvent&) override {
    if (to != nullptr) {
      EXPECT_OK(to->Put({}, "from the listener", "something else"));
    }
  }
  DB* to = nullptr;
};

// A write that waits runs tasks meanwhile, if the executor has it so; they may
// write, too.
TEST_F(Contract, AWriteWithinAWriteKeepsBoth) {
  const auto listener = std::make_shared<WritesElsewhere>();
  Options options = Common();
  options.executor = std::make_shared<SimulatedExecutor>(TestSeed());
  const auto other = Open(options, "/other");
  options.listeners = {listener};
  options.max_write_buffer_number = 2;
  const auto db = Open(options);
  listener->to = other.get();
  for (int i = 0; i < 2000; ++i) {
    ASSERT_OK(db->Put({}, absl::StrCat("key", i), std::string(200, 'v')));
  }
  EXPECT_OK(other->Get("from the listener"));
  listener->to = nullptr;
  int count = 0;
  EXPECT_OK(ForEach(*db, {}, [&](std::string_view key, std::string_view value) {
    EXPECT_TRUE(key.starts_with("key")) << key;
    EXPECT_EQ(value, std::string(200, 'v'));
    ++count;
    return true;
  }));
  EXPECT_EQ(count, 2000);
}

// Calls a function once, after a flush.
class CallsBack final : public EventListener {
 public:
  void OnFlushCompleted(const FlushEvent&) override {
    if (call) std::exchange(call, nullptr)();
  }
  std::function<void()> call;
};

// The next call that waits runs all tasks in its thread.
class TasksInAWait : public Contract {
 protected:
  TasksInAWait() {
    Options options = Common();
    options.executor = hooked_;
    options.listeners = {listener_};
    db_ = Open(options);
  }
  void RunAll() {
    while (simulated_->RunOne()) {
    }
  }
  void RunAllInTheNextWait() {
    hooked_->OnNextWait([this](Wait& wait) {
      wait.Unlock();
      RunAll();
      wait.Lock();
    });
  }

  const std::shared_ptr<SimulatedExecutor> simulated_ =
      std::make_shared<SimulatedExecutor>(TestSeed());
  const std::shared_ptr<HookedExecutor> hooked_ =
      std::make_shared<HookedExecutor>(simulated_);
  const std::shared_ptr<CallsBack> listener_ = std::make_shared<CallsBack>();
  absl::Status status_ = absl::UnknownError("the listener was not called");
  std::unique_ptr<DB> db_;
};

// The thread leads the queue of writers. A write of the listener would wait for
// it forever.
TEST_F(TasksInAWait, AListenerMayWrite) {
  for (int i = 0; i < 3; ++i) {  // As many memtables as may wait for a flush.
    ASSERT_OK(db_->Put({}, "a", absl::StrCat(i)));
    ASSERT_OK(db_->Flush({.wait = false}));
  }
  ASSERT_OK(db_->Put({}, "a", "last"));
  listener_->call = [this] { status_ = db_->Put({}, "b", "written"); };
  RunAllInTheNextWait();
  EXPECT_OK(db_->Flush({.wait = false}));
  EXPECT_OK(status_);
  EXPECT_EQ(db_->Get("b").value_or("?"), "written");
}

// The thread waits in Close for a job. Another Close would wait for that one.
TEST_F(TasksInAWait, AListenerMayClose) {
  ASSERT_OK(db_->Put({}, "a", "1"));
  ASSERT_OK(db_->Flush());  // Its events are queued now.
  ASSERT_OK(db_->Put({}, "a", "2"));
  ASSERT_OK(db_->Flush({.wait = false}));
  listener_->call = [this] { status_ = db_->Close(); };
  RunAllInTheNextWait();
  EXPECT_OK(db_->Close());
  EXPECT_OK(status_);
}

}  // namespace
}  // namespace lissom::contract_test
