// A WritePath over a memory file system, with faults, a comparator that calls
// the test, and an executor that tells who waits.
#ifndef LISSOM_TESTS_DB_WRITE_WRITE_PATH_WORLD_H_
#define LISSOM_TESTS_DB_WRITE_WRITE_PATH_WORLD_H_

#include <atomic>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "db/filename.h"
#include "db/write/write_path.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/status.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "lissom/write_batch.h"
#include "tests/db/wal/log_test_util.h"
#include "tests/support/expect_ok.h"
#include "tests/support/lone_memtable.h"
#include "tests/support/manual_clock.h"

namespace lissom {

inline constexpr char kDirectory[] = "/db";
inline constexpr uint64_t kFirstLog = 7;
inline constexpr size_t kKiB = 1024;

// Waits as every executor does, and tells how many calls have begun to: a call
// that waits has its place in the queue.
class CountingExecutor final : public Executor {
 public:
  void Schedule(Priority, std::function<void()>) override {
    ADD_FAILURE() << "a write schedules nothing";
  }
  void Await(Wait& wait) override {
    waits_.fetch_add(1);
    Executor::Await(wait);
  }

  int waits() const { return waits_.load(); }
  void UntilWaits(int n) const {
    while (waits() < n) std::this_thread::yield();
  }

 private:
  std::atomic<int> waits_{0};
};

// Bytewise, and does what the test wants in the midst of an insert.
class HookedComparator final : public Comparator {
 public:
  int Compare(std::string_view a, std::string_view b) const override {
    if (hook) hook();
    return a.compare(b);
  }
  std::string_view Name() const override { return "test.Hooked"; }

  std::function<void()> hook;
};

inline WriteBatch Puts(const std::vector<std::string>& keys) {
  WriteBatch batch;
  for (const std::string& key : keys) batch.Put(key, "v");
  return batch;
}

// A put that makes exactly so many bytes of batch.
inline WriteBatch PutOf(const std::string& key, size_t bytes) {
  std::string value;
  WriteBatch batch;
  while (batch.ByteSize() < bytes) {
    value.resize(value.size() + (bytes > batch.ByteSize() + 16
                                     ? bytes - batch.ByteSize() - 16
                                     : 1));
    batch.Clear();
    batch.Put(key, value);
  }
  EXPECT_EQ(batch.ByteSize(), bytes);
  return batch;
}

inline LogHeader HeaderOf(uint64_t number, SequenceNumber base = 0) {
  return {.kind = LogKind::kWal,
          .number = number,
          .id = {.high = 77, .low = number},
          .base_sequence = base};
}

class WritePathTest : public ::testing::Test, protected WriteOwner {
 protected:
  using Call = std::function<absl::Status()>;

  WritePathTest() {
    EXPECT_OK(disk_->CreateDirectory(kDirectory));
    Start();
  }

  // A path of its own over the log `kFirstLog`, from scratch.
  void Start(SequenceNumber last = 0, size_t write_buffer_size = SIZE_MAX) {
    path_.reset();
    files_.DisarmAll();
    for (const std::string& file : disk_->Files()) {
      ASSERT_OK(disk_->RemoveFile(file, {}));
    }
    path_ = std::make_unique<WritePath>(
        WritePathDeps{.executor = *use_executor_,
                      .clock = clock_,
                      .owner = *this,
                      .metrics = metrics_,
                      .write_buffer_size = write_buffer_size,
                      .max_wal_bytes = max_wal_bytes_,
                      .features = features_},
        NewMemtable(kFirstLog), NewLog(kFirstLog, last), last);
    files_.ResetCounters();
    made_room_ = 0;
  }

  absl::Status MakeRoom(const WaitLimit& wait_limit,
                        const WriteRequest& request) override {
    ++made_room_;
    asked_to_seal_ =
        path_->memtables().IsFullFor(request) || path_->logs_are_full();
    last_wait_limit_ = wait_limit;
    return make_room_ ? make_room_() : absl::OkStatus();
  }
  void OnGrowth() override { on_growth_(); }
  FamilyMemtable BeginMemtable(uint32_t family) override {
    return begin_memtable_(family);
  }
  absl::Status NameFeatures(Features features,
                            std::span<const uint32_t> /*merged*/) override {
    return name_features_(features);
  }
  absl::Status UseManifest(const WaitLimit& /*wait_limit*/,
                           absl::FunctionRef<absl::Status()> use) override {
    return use();
  }
  void OnLatched(const absl::Status& /*cause*/) override {}

  Ref<Memtable> NewMemtable(uint64_t log_number) const {
    return NewLoneMemtable(KeyOrder(comparator_), log_number);
  }
  // A log as the path is given it: its header is durable.
  std::unique_ptr<LogWriter> NewLog(uint64_t number, SequenceNumber base) {
    auto log = LogWriter::Create(files_, WalFileName(kDirectory, number),
                                 HeaderOf(number, base), 64 * kKiB);
    EXPECT_OK(log);
    EXPECT_OK((*log)->Sync());
    return *std::move(log);
  }
  void SwitchTo(uint64_t number) {
    path_->SwitchTo(NewMemtable(number),
                    NewLog(number, path_->last_sequence()));
  }

  absl::Status Write(const WriteBatch& batch, bool sync = false) {
    return Write(RequestOf(batch, sync));
  }
  absl::Status Write(const WriteRequest& request) {
    absl::Status status = path_->Write(request);
    if (request.TakeSentBack()) ++sent_back_;
    return status;
  }
  static WriteRequest RequestOf(const WriteBatch& batch, bool sync = false) {
    return {.batch = batch.data(),
            .count = static_cast<uint32_t>(batch.Count()),
            .sync = sync};
  }
  Call Writing(WriteBatch batch, bool sync = false) {
    return
        [this, batch = std::move(batch), sync] { return Write(batch, sync); };
  }
  static WaitLimit Unwilling() { return {.no_slowdown = true}; }
  WaitLimit Until(absl::Duration from_now) {
    return {.deadline = clock_.Monotonic() + from_now};
  }
  Call WritingWith(WriteBatch batch, WaitLimit wait_limit) {
    return [this, batch = std::move(batch), wait_limit] {
      WriteRequest request = RequestOf(batch);
      request.wait_limit = wait_limit;
      return Write(request);
    };
  }
  absl::Status WriteUnlogged(const WriteBatch& batch) {
    WriteRequest request = RequestOf(batch);
    request.disable_wal = true;
    return Write(request);
  }
  absl::Status SyncLogs() {
    return path_->RunExclusive([this] { return path_->SyncLogs(); });
  }

  // The calls, each from a thread of its own, queued in this order behind a
  // leader that goes when all are there.
  std::vector<absl::Status> Queued(const std::vector<Call>& calls) {
    std::vector<absl::Status> statuses(calls.size());
    std::vector<std::thread> threads;
    EXPECT_OK(path_->RunExclusive([&] {
      for (size_t i = 0; i < calls.size(); ++i) {
        const int waits = executor_.waits();
        threads.emplace_back([&, i] { statuses[i] = calls[i](); });
        executor_.UntilWaits(waits + 1);
      }
      return absl::OkStatus();
    }));
    for (std::thread& thread : threads) thread.join();
    return statuses;
  }

  uint64_t appends() const {
    return files_.count(FileOp::kAppend, IoContext::Kind::kWal);
  }
  uint64_t syncs() const {
    return files_.count(FileOp::kSync, IoContext::Kind::kWal);
  }
  SequenceNumber visible() const {
    return path_->visible().load(std::memory_order_acquire);
  }

  ReadResult ReadLog(uint64_t number) const {
    return ReadBytes(*disk_->GetBytes(WalFileName(kDirectory, number)),
                     HeaderOf(number));
  }
  // How far the first log is durable, as another record there says it.
  SyncMark MarkOfNextRecord() {
    EXPECT_OK(Write(Puts({"mark"})));
    return ReadLog(kFirstLog).mark.value_or(SyncMark());
  }
  std::vector<uint64_t> OrdinalsIn(uint64_t number) const {
    std::vector<uint64_t> ordinals;
    for (const TestRecord& r : ReadLog(number).records) {
      ordinals.push_back(r.ordinal);
    }
    return ordinals;
  }
  // The files synced from operation `begin` of the disk on, in order.
  std::vector<std::string> SyncsSince(size_t begin) const {
    return PathsSince(begin, MemoryOperation::Kind::kSync);
  }
  std::vector<std::string> PathsSince(size_t begin,
                                      MemoryOperation::Kind kind) const {
    std::vector<std::string> paths;
    for (size_t i = begin; i < disk_->operation_count(); ++i) {
      const MemoryOperation operation = disk_->operation(i);
      if (operation.kind == kind) paths.push_back(operation.path);
    }
    return paths;
  }

  // Later calls are refused with `cause`, and no file is touched.
  void ExpectLatched(const absl::Status& cause) {
    const size_t operations = disk_->operation_count();
    const SequenceNumber given_out = path_->last_sequence();
    const SequenceNumber seen = visible();
    for (const absl::Status& status :
         {Write(Puts({"late"})), Write(Puts({"late"}), true),
          path_->latched()}) {
      EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition);
      EXPECT_THAT(std::string(status.message()),
                  ::testing::HasSubstr(std::string(cause.message())));
      ASSERT_TRUE(DetailOf(status).has_value());
      EXPECT_EQ(DetailOf(status)->severity, Severity::kWrites);
      EXPECT_EQ(DetailOf(status)->file,
                DetailOf(cause).value_or(ErrorDetail()).file);
    }
    EXPECT_EQ(disk_->operation_count(), operations);
    EXPECT_EQ(files_.uses_after_failed_sync(), 0u);
    EXPECT_EQ(path_->last_sequence(), given_out);
    EXPECT_EQ(visible(), seen);
  }

  const std::shared_ptr<MemoryFileSystem> disk_ =
      std::make_shared<MemoryFileSystem>();
  FaultInjectionFileSystem files_{disk_};
  CountingExecutor executor_;
  ManualClock clock_;
  Executor* use_executor_ = &executor_;  // From the next Start on.
  const std::shared_ptr<HookedComparator> comparator_ =
      std::make_shared<HookedComparator>();
  std::function<absl::Status()> make_room_;
  int made_room_ = 0;
  std::atomic<int> sent_back_{0};  // Writes that were sent back.
  bool asked_to_seal_ = false;
  WaitLimit last_wait_limit_;
  uint64_t max_wal_bytes_ = 0;
  std::function<void()> on_growth_ = [] {};
  Features features_ = 0;  // Those that the manifest names, from Start on.
  std::function<absl::Status(Features)> name_features_;
  std::function<FamilyMemtable(uint32_t)> begin_memtable_;
  MetricsRecorder metrics_{StatisticsLevel::kOff, clock_};
  std::unique_ptr<WritePath> path_;
};

}  // namespace lissom

#endif  // LISSOM_TESTS_DB_WRITE_WRITE_PATH_WORLD_H_
