// kill -9 of a real process under load, again and again, on real files: every
// acknowledged write is there afterwards (P2), batches are whole (P4), also in
// two column families, with range deletes, merges, expiry and blob files, and
// in all ways of write_ways.h and copy_ways.h.
//
// The child writes with four threads and reports each acknowledged batch
// through a pipe; the parent kills it after a random number of reports. Until
// then it follows the database, and afterwards it reads the feed.
#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <map>
#include <memory>
#include <new>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "tests/support/expect_ok.h"
#include "tests/support/operations/copy_ways.h"
#include "tests/support/operations/feed_read.h"
#include "tests/support/operations/junk_filter.h"
#include "tests/support/operations/new_options.h"
#include "tests/support/operations/operation_counts.h"
#include "tests/support/operations/prefix_read.h"
#include "tests/support/operations/write_ways.h"
#include "tests/support/small_blob_limits.h"
#include "tests/support/test_env.h"
#include "util/coding.h"
#include "util/os/system/process.h"
#include "util/random.h"

namespace lissom::kill_test {
namespace {

constexpr int kThreads = 4;
constexpr int kKeysPerBatch = 3;

// Of all processes.
OperationCounts& Counts() {
  static auto* const counts =
      new (mmap(nullptr, sizeof(OperationCounts), PROT_READ | PROT_WRITE,
                MAP_SHARED | MAP_ANONYMOUS, -1, 0)) OperationCounts;
  return *counts;
}

// All values are large, and each WAL has only puts to one column family. So
// flushes adopt these WALs.
bool adopts_wals = false;

Options KillOptions() {
  Options options;
  options.create_if_missing = true;
  options.write_buffer_size = size_t{128} << 10;
  options.target_file_size_base = size_t{128} << 10;
  options.max_bytes_for_level_base = uint64_t{512} << 10;
  options.level0_file_num_compaction_trigger = 2;
  options.keep_wal_bytes = uint64_t{256} << 10;
  options.prefix_extractor = PrefixExtractor::FixedLength(3);
  // The child may change this in one family.
  options.min_blob_size = adopts_wals ? Options::kAutoBlobSize : 200;
  options.compaction_filter_factory = std::make_shared<JunkFilter>(Counts());
  options.column_families["other"] =
      static_cast<const ColumnFamilyOptions&>(options);
  options.merge_operator = MergeOperator::StringAppend(',');
  return options;
}

// The last key of a batch is in another column family, which has expiry.
ColumnFamily FamilyOf(DB& db, int part) {
  return adopts_wals || part < kKeysPerBatch - 1 ? db.DefaultColumnFamily()
                                                 : *db.GetColumnFamily("other");
}

// Batch `n` of a thread writes one value to all its keys of slot n % 64.
std::string KeyOf(int thread, uint64_t n, int part) {
  return "t" + std::to_string(thread) + "/" + std::to_string(n % 64) + "/" +
         std::to_string(part);
}

// "<n>:" and padding, so that memtables fill.
std::string ValueOf(uint64_t n) {
  return std::to_string(n) + ":" + std::string(adopts_wals ? 1000 : 200, 'v');
}

struct Report {
  uint32_t thread;  // kThreads: the copy is done.
  uint64_t batch;
};

void ExitUnlessOk(const absl::Status& status) {
  if (status.ok()) return;
  std::fprintf(stderr, "child: %s\n", status.ToString().c_str());
  _exit(2);
}

void WriteUntilKilled(const Target& target, int pipe, int thread,
                      uint64_t first) {
  Random random(first);
  for (uint64_t n = first;; ++n) {
    const WriteWay way = DrawWriteWay(random, /*ingest_one_in=*/500);
    WriteBatch batch;
    for (int part = 0; part < kKeysPerBatch; ++part) {
      const ColumnFamily family = FamilyOf(target.db, part);
      const std::string key = KeyOf(thread, n, part);
      const bool is_plain = adopts_wals || n % 4 != 0;
      if (!is_plain) batch.DeleteRange(family, key, key + "~");
      if (is_plain || way == WriteWay::kIngestion) {
        batch.Put(family, key, ValueOf(n));
      } else if (family.id() == 0) {  // The same as a put.
        batch.Merge(family, key, ValueOf(n));
      } else {
        batch.PutWithExpiry(family, key, ValueOf(n),
                            absl::Now() + absl::Hours(100));
        batch.PutWithExpiry(family, key + "/expired", "",
                            absl::FromUnixSeconds(1));
        batch.Put(kJunk + key, "for the filter");
        target.counts.Add(OperationKind::kPutWithExpiry);
      }
    }
    ExitUnlessOk(WriteBy(way, target, {.sync = n % 32 == 0}, batch));
    const Report report{static_cast<uint32_t>(thread), n};
    // Smaller than PIPE_BUF: one piece.
    if (write(pipe, &report, sizeof report) != sizeof report) _exit(4);
  }
}

[[noreturn]] void RunChild(const std::string& path, int pipe,
                           const std::vector<uint64_t>& first, CopyWay way,
                           bool map_wal) {
  Options options = KillOptions();
  options.map_wal = map_wal;
  absl::StatusOr<std::unique_ptr<DB>> db = DB::Open(options, path);
  ExitUnlessOk(db.status());
  if (!(*db)->GetColumnFamily("other").ok()) {
    ExitUnlessOk(
        (*db)
            ->CreateColumnFamily(options.column_families.at("other"), "other")
            .status());
  }
  std::vector<std::thread> threads;
  threads.reserve(kThreads);
  for (int t = 0; t < kThreads; ++t) {
    threads.emplace_back([&, t] {
      WriteUntilKilled({**db, options, path + std::to_string(t), Counts()},
                       pipe, t, first[static_cast<size_t>(t)]);
    });
  }
  const Target target{**db, options, "", Counts()};
  Random random(first[0]);
  if (!adopts_wals) {
    ExitUnlessOk(
        SetRandomOptions(target, FamilyOf(**db, 0), random, random.OneIn(4)));
  }
  ExitUnlessOk(CheckPrefixRead(target, FamilyOf(**db, 0), "t1/"));
  ExitUnlessOk(CopyBy(way, target, path + ".copy"));
  const Report report{kThreads, 0};
  if (write(pipe, &report, sizeof report) != sizeof report) _exit(4);
  for (std::thread& thread : threads) thread.join();
  _exit(0);
}

class KillTest : public testing::Test {
 protected:
  KillTest() {
    std::string name = testing::TempDir() + "/lissom_kill_XXXXXX";
    root_ = mkdtemp(name.data());
  }
  ~KillTest() override { std::filesystem::remove_all(root_); }

  // Starts a child, reads `reports` acknowledgements, kills it, reads the rest.
  // Without `await_copy` the kill often comes in the midst of the copy.
  void KillOneChild(uint64_t reports, CopyWay way, bool await_copy) {
    int ends[2];
    ASSERT_EQ(sys::Pipe(ends), 0);
    std::vector<uint64_t> first;
    first.reserve(acknowledged_.size());
    for (const uint64_t acknowledged : acknowledged_)
      first.push_back(acknowledged + 1);
    Counts();  // Before the fork.
    map_wal_ = !map_wal_;
    const pid_t child = fork();
    if (child == 0) {
      close(ends[0]);
      RunChild(root_ + "/db", ends[1], first, way, map_wal_);
    }
    close(ends[1]);
    Report report;
    uint64_t seen = 0;
    std::unique_ptr<DB> follower;
    while (read(ends[0], &report, sizeof report) == sizeof report) {
      if (report.thread == kThreads) {
        await_copy = false;
        continue;
      }
      acknowledged_[report.thread] = report.batch;
      if (++seen % 1000 == 1) Follow(follower, report);
      if (seen >= reports && !await_copy) kill(child, SIGKILL);
    }
    close(ends[0]);
    int status = 0;
    waitpid(child, &status, 0);
    ASSERT_TRUE(WIFSIGNALED(status))
        << "the child ended by itself: " << WEXITSTATUS(status);
    total_ += seen;
  }

  // The follower shows the batch that was reported, and all of it.
  void Follow(std::unique_ptr<DB>& follower, const Report& report) {
    absl::Status status;
    if (follower == nullptr) {
      auto opened = DB::OpenReadOnly(KillOptions(), root_ + "/db");
      status = opened.status();
      if (opened.ok()) follower = *std::move(opened);
    }
    if (status.ok()) status = follower->CatchUp();
    if (absl::IsUnavailable(status)) return;  // The child was faster.
    ASSERT_EQ(status, absl::OkStatus());
    Counts().Add(OperationKind::kCatchUp);
    EXPECT_GE(BatchIn(*follower, static_cast<int>(report.thread), report.batch),
              report.batch);
  }

  void Verify() {
    // A reader does not skip the reserved sequence numbers.
    absl::StatusOr<std::unique_ptr<DB>> db =
        DB::OpenReadOnly(KillOptions(), root_ + "/db");
    ASSERT_OK(db);
    const uint64_t written = (*db)->LatestSequence();
    db = DB::Open(KillOptions(), root_ + "/db");
    ASSERT_OK(db);
    for (int t = 0; t < kThreads; ++t) {
      const uint64_t last = acknowledged_[static_cast<size_t>(t)];
      for (uint64_t n = last >= 63 ? last - 63 : 1; n <= last; ++n) {
        const uint64_t found = BatchIn(**db, t, n);
        ASSERT_GE(found, n) << "lost: " << KeyOf(t, n, 0);
        // The one in flight may be there too: the next child must not reuse it.
        acknowledged_[static_cast<size_t>(t)] =
            std::max(acknowledged_[static_cast<size_t>(t)], found);
      }
    }
    const Options options = KillOptions();
    const uint64_t last = (*db)->LatestSequence();
    const absl::Status fed =
        CheckFeed({**db, options, "", Counts()},
                  written - std::min<uint64_t>(written - 1, 200), last);
    EXPECT_TRUE(fed.ok() || absl::IsUnavailable(fed)) << fed;
    ASSERT_OK((*db)->Close());
  }

  // What is left of a copy has whole batches, or refuses to open.
  void VerifyCopy(CopyWay way, bool is_whole) {
    const std::string path = root_ + "/db.copy";
    const auto copy = DB::OpenReadOnly(KillOptions(), path);
    EXPECT_TRUE(copy.ok() || !is_whole) << copy.status();
    EXPECT_EQ(VerifyBackups(KillOptions(), path), absl::OkStatus());
    for (int t = 0; t < kThreads && copy.ok(); ++t) {
      for (uint64_t slot = 0; slot < 64; ++slot) BatchIn(**copy, t, slot);
    }
    ASSERT_EQ(RemoveCopy(way, KillOptions(), path), absl::OkStatus());
  }

  // The batch that has written the keys of a slot, all of them. 0: none has.
  static uint64_t BatchIn(DB& db, int thread, uint64_t n) {
    std::set<std::string> values;
    for (int part = 0; part < kKeysPerBatch; ++part) {
      values.insert(
          db.Get(FamilyOf(db, part), KeyOf(thread, n, part)).value_or("none"));
    }
    EXPECT_EQ(values.size(), 1u) << "half a batch: " << KeyOf(thread, n, 0);
    const std::string expired =
        KeyOf(thread, n, kKeysPerBatch - 1) + "/expired";
    EXPECT_EQ(db.Get(FamilyOf(db, kKeysPerBatch - 1), expired).status().code(),
              absl::StatusCode::kNotFound);
    if (values.contains("none")) return 0;
    const uint64_t batch = std::strtoull(values.begin()->c_str(), nullptr, 10);
    EXPECT_EQ(*values.begin(), ValueOf(batch));
    return batch;
  }

  std::string root_;
  std::vector<uint64_t> acknowledged_ = std::vector<uint64_t>(kThreads, 0);
  uint64_t total_ = 0;
  bool map_wal_ = false;  // Of the last child.
};

TEST_F(KillTest, AcknowledgedWritesSurviveKill9) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(testing::Message() << "LISSOM_SEED=" << seed);
  Random random(seed);
  const uint64_t rounds = Scaled(44, kCopyWays);
  for (uint64_t round = 0; round < rounds; ++round) {
    SCOPED_TRACE(testing::Message() << "round " << round);
    const auto way = static_cast<CopyWay>(round % kCopyWays);
    const bool await_copy = round < kCopyWays;
    KillOneChild(1 + random.Uniform(4000), way, await_copy);
    ASSERT_FALSE(HasFailure());
    Verify();
    VerifyCopy(way, await_copy);
    ASSERT_FALSE(HasFailure());
  }
  std::printf("%llu rounds, %llu acknowledged batches, 0 lost\n%s",
              static_cast<unsigned long long>(rounds),
              static_cast<unsigned long long>(total_),
              Counts().ToString().c_str());
}

TEST_F(KillTest, AdoptedAndMergedBlobFilesSurviveKill9) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(testing::Message() << "LISSOM_SEED=" << seed);
  Random random(seed);
  auto* const blobs =
      new (mmap(nullptr, sizeof(SmallBlobLimits), PROT_READ | PROT_WRITE,
                MAP_SHARED | MAP_ANONYMOUS, -1, 0)) SmallBlobLimits;
  adopts_wals = true;
  const uint64_t rounds = Scaled(8, kCopyWays);
  for (uint64_t round = 0; round < rounds && !HasFailure(); ++round) {
    SCOPED_TRACE(testing::Message() << "round " << round);
    const auto way = static_cast<CopyWay>(round % kCopyWays);
    const bool await_copy = round < kCopyWays;
    KillOneChild(300 + random.Uniform(1000), way, await_copy);
    if (!HasFailure()) Verify();
    if (!HasFailure()) VerifyCopy(way, await_copy);
  }
  adopts_wals = false;
  blobs->ExpectAdoptionsAndMerges();
  std::destroy_at(blobs);
  munmap(blobs, sizeof(SmallBlobLimits));
}

}  // namespace
}  // namespace lissom::kill_test
