// Power cuts. A scripted workload runs on the memory file system; then, after
// every single operation of it, images of what a power cut there could have
// left are drawn, opened, and compared with the history of writes.
//
// What must hold of every image (docs/internals/engine.md):
//   it opens (P7), holds the state after exactly n batches (P3, P4), n not
//   below the last write that was acknowledged as durable (P1), and, if nothing
//   at all was lost (kill -9), not below the last acknowledged one (P2).
// Writes with the WAL off have keys and a history of their own: of them, all
// are there that a Flush or Close came after.
//
// The keys are in several column families, which share one history: the first
// character of a key says which. The family "temp" is created and dropped
// again. The values of "two" expire, and the others have a compaction filter.
// Large values are in blob files, as long as the options say so. Those of "one"
// are automatic, so its flushes may adopt their WAL.
// Batches are written in all ways of write_ways.h, and the database is copied
// in all ways of copy_ways.h. Now and then a snapshot is held, options change,
// or a follower, a feed or a prefix is read.
#include <algorithm>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/repair.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/engine/option_sets.h"
#include "tests/support/expect_ok.h"
#include "tests/support/history.h"
#include "tests/support/interrupted_compactions.h"
#include "tests/support/operations/copy_ways.h"
#include "tests/support/operations/feed_read.h"
#include "tests/support/operations/junk_filter.h"
#include "tests/support/operations/new_options.h"
#include "tests/support/operations/operation_counts.h"
#include "tests/support/operations/prefix_read.h"
#include "tests/support/operations/wall_clock.h"
#include "tests/support/operations/write_ways.h"
#include "tests/support/raising_small_jobs.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/small_blob_limits.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::crash_test {
namespace {

OperationCounts counts;

// Images are opened at the time at which the script has ended.
const std::shared_ptr<WallClock>& Wall() {
  static const auto clock = std::make_shared<WallClock>();
  return clock;
}

ColumnFamilyOptions FamilyOptions(std::string_view name) {
  ColumnFamilyOptions options;
  if (name == "two") {
    options.expire_after = absl::Hours(1000);
  } else {
    options.merge_operator = MergeOperator::StringAppend(',');
    // The family "one" is not listed, so it must share the default's filter.
    static const auto filter = std::make_shared<JunkFilter>(counts);
    options.compaction_filter_factory = filter;
  }
  options.prefix_extractor = PrefixExtractor::FixedLength(2);
  if (name != "one") options.min_blob_size = 250;
  return options;
}

Options SmallOptions(std::shared_ptr<FileSystem> files, uint64_t seed) {
  Options options;
  static_cast<ColumnFamilyOptions&>(options) = FamilyOptions("default");
  options.create_if_missing = true;
  options.clock = Wall();
  options.keep_wal_bytes = uint64_t{16} << 10;
  options.file_system = std::move(files);
  options.executor = std::make_shared<SimulatedExecutor>(seed);
  options.info_log = std::make_shared<NullLogger>();
  options.random_seed = seed | 1;
  // Without it, each of the many opens would ask the system for its limits.
  options.memory_budget = size_t{1} << 30;
  options.write_buffer_size = size_t{64} << 10;
  options.max_write_buffer_number = 3;
  options.block_cache_size = size_t{1} << 20;
  options.block_size = 1024;
  options.target_file_size_base = size_t{32} << 10;
  options.max_bytes_for_level_base = uint64_t{128} << 10;
  options.level0_file_num_compaction_trigger = 2;
  ColumnFamilyOptions& two = options.column_families["two"];
  two = static_cast<const ColumnFamilyOptions&>(options);
  two.block_cache_size.reset();
  two.merge_operator = nullptr;
  two.expire_after = FamilyOptions("two").expire_after;
  return options;
}

// Those of the next open. Its result must not depend on the sizes, so some
// images are opened with others than they were written with.
Options OptionsForImage(std::shared_ptr<FileSystem> files, uint64_t seed) {
  Options options = SmallOptions(std::move(files), seed);
  if (seed % 4 != 0) return options;
  Random random(seed);
  SetSizes(OptionSet::kDrawn, random, &options);
  return options;
}

constexpr char kCopy[] = "/copy";  // Where copies are made.

// Keys of writes with the WAL off begin with this.
constexpr std::string_view kUnlogged = "~";

// An entry of the history while the family "temp" exists.
constexpr std::string_view kTempExists = "+temp";

std::string_view FamilyName(std::string_view key) {
  if (key.starts_with(kUnlogged)) key.remove_prefix(kUnlogged.size());
  if (key.starts_with('1')) return "one";
  if (key.starts_with('2')) return "two";
  return key.starts_with('t') ? "temp" : "default";
}

// What a database holds now or at a snapshot, of the logged keys and of the
// others.
struct Hashes {
  uint64_t logged = 0;
  uint64_t unlogged = 0;
};
absl::StatusOr<Hashes> HashesOf(DB& db, const Snapshot* snapshot = nullptr) {
  Hashes hashes;
  for (const std::string& name : db.ColumnFamilyNames()) {
    if (name == "temp") hashes.logged += History::EntryHash(kTempExists, "");
    const auto it =
        db.NewIterator({.snapshot = snapshot}, *db.GetColumnFamily(name));
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      if (it->key().starts_with(kJunk)) continue;
      EXPECT_EQ(FamilyName(it->key()), name);
      (it->key().starts_with(kUnlogged) ? hashes.unlogged : hashes.logged) +=
          History::EntryHash(it->key(), it->value());
    }
    if (!it->status().ok()) return it->status();
  }
  return hashes;
}

// Runs the workload and remembers what was promised when.
class Script {
 public:
  explicit Script(uint64_t seed)
      : seed_(seed),
        random_(seed),
        files_(std::make_shared<MemoryFileSystem>()) {}

  // Goes on until the files have seen `least_operations`, too, but for at most
  // a quarter more writes.
  void Run(size_t writes, size_t least_operations) {
    Open();
    const size_t copy_every = writes / kCopyWays;
    for (size_t i = 0; i < copy_every * kCopyWays; ++i) {
      if (i % copy_every == copy_every / 2) {
        LargeValuesStep();
        CopyStep(static_cast<CopyWay>(i / copy_every));
        ReadStep();
        OptionsStep();
        WriteBatchStep(WriteWay::kIngestion, /*sync=*/false);
      }
      Step();
      if (testing::Test::HasFatalFailure()) return;
    }
    for (size_t i = 0;
         i < writes / 4 && files_->operation_count() < least_operations; ++i) {
      ASSERT_NO_FATAL_FAILURE(Step());
    }
    snapshot_.reset();
    ASSERT_OK(db_->Close());
    NoteFlushed();
    db_.reset();
  }

  // When a copy was made, in numbers of operations.
  struct Copy {
    CopyWay way = CopyWay::kCheckpoint;
    size_t batches = 0;  // It has the state after so many.
    size_t begun = 0;
    size_t damaged = SIZE_MAX;  // From here on a repair must give the state.
    size_t whole = 0;           // It is durable, and its removal begins.
  };
  // The last one that was begun. Null: there is none.
  const Copy* CopyAt(size_t operations) const {
    const Copy* last = nullptr;
    for (const Copy& copy : copies_) {
      if (copy.begun <= operations) last = &copy;
    }
    return last;
  }

  const MemoryFileSystem& files() const { return *files_; }
  const History& history() const { return history_; }
  const History& unlogged() const { return unlogged_; }

  // Bounds of what may be found after a crash at `operations`.
  size_t LeastDurable(size_t operations) const {
    return At(durable_, operations);
  }
  size_t LeastAcknowledged(size_t operations) const {
    return At(acknowledged_, operations);
  }
  size_t MostStarted(size_t operations) const {
    return At(started_, operations);
  }
  size_t LeastUnlogged(size_t operations) const {
    return At(flushed_unlogged_, operations);
  }
  size_t MostUnlogged(size_t operations) const {
    return At(started_unlogged_, operations);
  }

 private:
  struct Progress {
    size_t operations;
    size_t batches;
  };

  static size_t At(const std::vector<Progress>& timeline, size_t operations) {
    const auto it = std::upper_bound(
        timeline.begin(), timeline.end(), operations,
        [](size_t value, const Progress& p) { return value < p.operations; });
    return it == timeline.begin() ? 0 : std::prev(it)->batches;
  }

  void Open() {
    options_ = SmallOptions(files_, seed_ += 2);
    absl::StatusOr<std::unique_ptr<DB>> db = DB::Open(options_, "/db");
    ASSERT_OK(db);
    db_ = *std::move(db);
    for (const char* name : {"one", "two"}) {
      if (db_->GetColumnFamily(name).ok()) continue;
      ASSERT_OK(db_->CreateColumnFamily(FamilyOptions(name), name));
    }
  }

  Target target() { return {*db_, options_, "/scratch", counts}; }

  ColumnFamily FamilyOf(std::string_view key) {
    return *db_->GetColumnFamily(FamilyName(key));
  }

  void Note(std::vector<Progress>& timeline) {
    timeline.push_back({files_->operation_count(), history_.batches()});
  }
  void NoteUnlogged(std::vector<Progress>& timeline) {
    timeline.push_back({files_->operation_count(), unlogged_.batches()});
  }
  void NoteDurable() { Note(durable_); }
  // A Flush or Close came after everything.
  void NoteFlushed() {
    NoteDurable();
    NoteUnlogged(flushed_unlogged_);
  }

  std::string Key() {
    const uint64_t n = random_.Uniform(600);
    constexpr const char* kStarts[] = {"user", "k", "1", "2"};
    return kStarts[n % 4] + std::to_string(n * n % 997);
  }
  std::string Value() {
    std::string value(
        random_.OneIn(40) ? random_.Uniform(9000) : random_.Uniform(300),
        static_cast<char>('a' + random_.Uniform(26)));
    value += std::to_string(history_.batches());
    return value;
  }

  void Step() {
    const uint64_t kind = random_.Uniform(1000);
    if (kind < 4) {
      ASSERT_OK(db_->Flush());
      NoteFlushed();
    } else if (kind < 10) {
      ASSERT_OK(db_->SyncWal());
      NoteDurable();
    } else if (kind < 16) {
      // What is in the other families may still be lost.
      ASSERT_OK(db_->Flush({}, FamilyOf(Key())));
    } else if (kind < 20) {
      TempStep();
    } else if (kind < 22) {
      ASSERT_OK(db_->WaitForIdle());
    } else if (kind < 25) {
      // Reopened: closed cleanly, or left to the destructor, which closes too.
      snapshot_.reset();
      if (random_.OneIn(2)) {
        ASSERT_OK(db_->Close());
      }
      db_.reset();
      NoteFlushed();
      Open();
    } else if (kind < 35) {
      SnapshotStep();
    } else if (kind < 45) {
      ReadStep();
    } else if (kind < 47) {
      OptionsStep();
    } else if (kind < 140) {
      UnloggedStep();
    } else {
      const WriteWay way = DrawWriteWay(random_, /*ingest_one_in=*/150);
      WriteBatchStep(way, /*sync=*/random_.OneIn(12));
    }
  }

  // Unless `only_put`, it may merge the value, or let it expire with the write.
  void AddValue(const std::string& key, bool only_put, WriteBatch& batch,
                History& history) {
    const std::string value = Value();
    if (only_put || !random_.OneIn(4)) {
      batch.Put(FamilyOf(key), key, value);
      history.Put(key, value);
    } else if (FamilyName(key) == "two") {
      batch.PutWithExpiry(FamilyOf(key), key, value,
                          Wall()->Now() + absl::Seconds(1));
      history.Delete(key);
      counts.Add(OperationKind::kPutWithExpiry);
    } else {
      batch.Merge(FamilyOf(key), key, value);
      history.Merge(key, value);
    }
  }

  void Write(WriteWay way, const WriteOptions& options,
             const WriteBatch& batch) {
    ASSERT_EQ(WriteBy(way, target(), options, batch), absl::OkStatus());
    Wall()->Move(absl::Seconds(1));
  }

  // The second flush adopts its WAL. Most of these values are replaced by the
  // next call, so compactions merge the others into new files.
  void LargeValuesStep() {
    const ColumnFamily one = FamilyOf("1");
    ASSERT_OK(db_->SetOptions(one, {{"min_blob_size", "auto"}}));
    ASSERT_OK(db_->Flush());
    NoteFlushed();
    WriteBatch batch;
    for (const std::string& key :
         {std::string("1first"), std::string("1second"),
          "1large" + std::to_string(history_.batches())}) {
      const std::string value = std::string(1000, 'v') + Value();
      batch.Put(one, key, value);
      history_.Put(key, value);
    }
    history_.EndBatch();
    Note(started_);
    Write(WriteWay::kBatch, {}, batch);
    Note(acknowledged_);
    ASSERT_OK(db_->Flush());
    NoteFlushed();
  }

  void OptionsStep() {
    const ColumnFamily family = FamilyOf(Key());
    ASSERT_EQ(SetRandomOptions(target(), family, random_, random_.OneIn(4)),
              absl::OkStatus());
  }

  // A prefix, the feed, and a follower that lives through all reopens.
  void ReadStep() {
    const std::string key = Key();
    ASSERT_EQ(CheckPrefixRead(target(), FamilyOf(key), key.substr(0, 2)),
              absl::OkStatus());
    const uint64_t before = db_->LatestSequence();
    WriteBatchStep(WriteWay::kBatch, /*sync=*/false);
    ASSERT_EQ(CheckFeed(target(), before + 1, db_->LatestSequence()),
              absl::OkStatus());
    if (follower_ == nullptr) {
      follower_ = DB::OpenReadOnly(options_, "/db").value();
    }
    ASSERT_EQ(follower_->CatchUp(), absl::OkStatus());
    counts.Add(OperationKind::kCatchUp);
    const absl::StatusOr<Hashes> hashes = HashesOf(*follower_);
    ASSERT_OK(hashes);
    EXPECT_TRUE(
        history_.Find(hashes->logged, history_.batches(), history_.batches()));
    EXPECT_TRUE(unlogged_.Find(hashes->unlogged, LeastUnlogged(SIZE_MAX),
                               unlogged_.batches()));
  }

  // The database, or a copy of it, must hold the state after these batches.
  void ExpectState(DB& db, const Snapshot* snapshot, size_t logged,
                   size_t unlogged) {
    const absl::StatusOr<Hashes> hashes = HashesOf(db, snapshot);
    ASSERT_OK(hashes);
    EXPECT_TRUE(history_.Find(hashes->logged, logged, logged).has_value());
    EXPECT_TRUE(
        unlogged_.Find(hashes->unlogged, unlogged, unlogged).has_value());
  }

  // Takes a snapshot, or compares and releases it.
  void SnapshotStep() {
    if (snapshot_ == nullptr) {
      snapshot_ = db_->GetSnapshot();
      at_snapshot_ = {history_.batches(), unlogged_.batches()};
      return;
    }
    ExpectState(*db_, snapshot_.get(), at_snapshot_.first, at_snapshot_.second);
    snapshot_.reset();
  }

  void CopyStep(CopyWay way) {
    Copy made{.way = way,
              .batches = history_.batches(),
              .begun = files_->operation_count()};
    const absl::Status status = CopyBy(way, target(), kCopy, [&] {
      made.damaged = files_->operation_count();
    });
    ASSERT_OK(status);
    made.whole = files_->operation_count();
    copies_.push_back(made);
    NoteFlushed();
    const Options options = SmallOptions(files_, seed_ += 2);
    const auto copy = DB::OpenReadOnly(options, kCopy);
    ASSERT_OK(copy);
    ExpectState(**copy, nullptr, history_.batches(), unlogged_.batches());
    ASSERT_EQ(RemoveCopy(way, options, kCopy), absl::OkStatus());
  }

  // Creates the family "temp", or drops it with its keys.
  void TempStep() {
    if (snapshot_ != nullptr) SnapshotStep();  // It knows other families.
    const absl::StatusOr<ColumnFamily> temp = db_->GetColumnFamily("temp");
    if (temp.ok()) {
      std::vector<std::string> keys;
      for (const auto& [key, value] : history_.map()) {
        if (FamilyName(key) == "temp") keys.push_back(key);
      }
      for (const std::string& key : keys) history_.Delete(key);
      history_.Delete(kTempExists);
    } else {
      history_.Put(kTempExists, "");
    }
    history_.EndBatch();
    Note(started_);
    const absl::Status status =
        temp.ok()
            ? db_->DropColumnFamily(*temp)
            : db_->CreateColumnFamily(FamilyOptions("temp"), "temp").status();
    ASSERT_OK(status);
    Note(acknowledged_);
    NoteDurable();
  }

  void UnloggedStep() {
    WriteBatch batch;
    for (uint64_t i = 1 + random_.Uniform(3); i > 0; --i) {
      const std::string key = std::string(kUnlogged) + Key();
      AddValue(key, /*only_put=*/false, batch, unlogged_);
    }
    unlogged_.EndBatch();
    NoteUnlogged(started_unlogged_);
    Write(WriteWay::kBatch, {.disable_wal = true}, batch);
  }

  void WriteBatchStep(WriteWay way, bool sync) {
    const bool ingest = way == WriteWay::kIngestion;
    WriteBatch batch;
    const uint64_t changes =
        ingest || random_.OneIn(4) ? 1 + random_.Uniform(12) : 1;
    for (uint64_t i = 0; i < changes; ++i) {
      std::string key = Key();
      if (random_.OneIn(8) && db_->GetColumnFamily("temp").ok()) {
        key.insert(0, "t");
      }
      if (random_.OneIn(ingest ? 8 : 40)) {
        // Mostly a few keys, and sometimes all that follow with the same first
        // character. All of them are in one family.
        const std::string end =
            random_.OneIn(10) ? std::string(1, static_cast<char>(key[0] + 1))
                              : key + "~";
        batch.DeleteRange(FamilyOf(key), key, end);
        history_.DeleteRange(key, end);
      } else if (random_.OneIn(5)) {
        batch.Delete(FamilyOf(key), key);
        history_.Delete(key);
      } else {
        AddValue(key, ingest, batch, history_);
      }
    }
    if (random_.OneIn(50)) batch.PutLogData("a note");
    if (random_.OneIn(20)) batch.Put(kJunk + Key(), "for the filter");
    history_.EndBatch();
    Note(started_);
    Write(way, {.sync = sync}, batch);
    Note(acknowledged_);
    if (sync || ingest) NoteDurable();
  }

  uint64_t seed_;
  Random random_;
  std::shared_ptr<MemoryFileSystem> files_;
  Options options_;  // Of db_.
  std::unique_ptr<DB> db_;
  std::unique_ptr<DB> follower_;
  std::vector<Copy> copies_;
  std::unique_ptr<const Snapshot> snapshot_;    // Null: there is none.
  std::pair<size_t, size_t> at_snapshot_ = {};  // Batches, logged and not.
  History history_;
  History unlogged_;
  std::vector<Progress> started_;
  std::vector<Progress> acknowledged_;
  std::vector<Progress> durable_;
  std::vector<Progress> started_unlogged_;
  std::vector<Progress> flushed_unlogged_;
};

class CrashTest : public testing::Test {
 protected:
  // How many batches a state may come after.
  struct Bounds {
    size_t least, most;
    size_t least_unlogged, most_unlogged;
  };
  // Exactly so many.
  struct Found {
    size_t logged, unlogged;
    Bounds bounds() const { return {logged, logged, unlogged, unlogged}; }
  };

  // Opens the image and returns after how many batches it stands.
  std::optional<Found> Recover(const std::shared_ptr<MemoryFileSystem>& image,
                               uint64_t seed, const Bounds& bounds) {
    absl::StatusOr<std::unique_ptr<DB>> db =
        DB::Open(OptionsForImage(image, seed), "/db");
    EXPECT_OK(db);
    if (!db.ok()) return std::nullopt;
    const absl::StatusOr<Hashes> hashes = HashesOf(**db);
    EXPECT_OK(hashes);
    if (!hashes.ok()) return std::nullopt;
    const std::optional<size_t> logged =
        script_->history().Find(hashes->logged, bounds.least, bounds.most);
    EXPECT_TRUE(logged.has_value())
        << "the state is that after none of the batches " << bounds.least
        << " to " << bounds.most;
    const std::optional<size_t> unlogged = script_->unlogged().Find(
        hashes->unlogged, bounds.least_unlogged, bounds.most_unlogged);
    EXPECT_TRUE(unlogged.has_value())
        << "with the WAL off, the state is that after none of the batches "
        << bounds.least_unlogged << " to " << bounds.most_unlogged;
    std::optional<Found> found;
    if (logged.has_value() && unlogged.has_value()) {
      found = Found{*logged, *unlogged};
    }
    // It goes on working.
    if (found.has_value() && seed % 16 == 0) {
      EXPECT_OK((*db)->Put({.sync = true}, "after the crash", "x"));
      EXPECT_EQ((*db)->Get("after the crash").value_or("gone"), "x");
    }
    EXPECT_OK((*db)->Close());
    return found;
  }

  void CheckImage(const CrashReplayer& replayer, const CrashPolicy& policy,
                  uint64_t seed) {
    const size_t at = replayer.position();
    SCOPED_TRACE(testing::Message()
                 << "crash after operation " << at << ", " << ToString(policy));
    const Bounds bounds{.least = policy.kind == CrashPolicy::Kind::kEverything
                                     ? script_->LeastAcknowledged(at)
                                     : script_->LeastDurable(at),
                        .most = script_->MostStarted(at),
                        .least_unlogged = script_->LeastUnlogged(at),
                        .most_unlogged = script_->MostUnlogged(at)};
    // Until the creation was durable there may be no database at all.
    const std::shared_ptr<MemoryFileSystem> image = replayer.Image(policy);
    if (HasPartialTables(*image, "/db")) ++partial_images_;
    const std::optional<Found> found = Recover(image, seed, bounds);
    CheckCopy(image, at, seed);
    ++images_;
    if (found.has_value() && images_ % nested_every_ == 0) {
      CheckCrashesInRecovery(replayer, policy, seed, *found);
    }
  }

  // What is left of a copy has the state that was copied. It may refuse to open
  // before it is whole, and while it is removed. A repair can be repeated.
  void CheckCopy(const std::shared_ptr<MemoryFileSystem>& image, size_t at,
                 uint64_t seed) {
    const Script::Copy* const made = script_->CopyAt(at);
    if (made == nullptr) return;
    const Options options = OptionsForImage(image, seed);
    if (made->way == CopyWay::kBackup && at <= made->whole) {
      EXPECT_EQ(VerifyBackups(options, kCopy), absl::OkStatus());
    }
    const bool must_open =
        at == made->whole || (at >= made->damaged && at < made->whole);
    if (must_open && at != made->whole) {
      ASSERT_EQ(DB::Repair(options, kCopy).status(), absl::OkStatus());
    }
    if (!must_open &&
        image->GetFileInfo(kCopy)->type == FileInfo::Type::kAbsent)
      return;
    const auto copy = DB::OpenReadOnly(options, kCopy);
    ASSERT_TRUE(copy.ok() || !must_open) << copy.status();
    if (!copy.ok()) return;
    const absl::StatusOr<Hashes> hashes = HashesOf(**copy);
    ASSERT_OK(hashes);
    EXPECT_TRUE(
        script_->history().Find(hashes->logged, made->batches, made->batches))
        << "the copy has another state";
    ++copies_;
  }

  // The image again, and a crash at every operation of its recovery: the image
  // is durable as a whole, so the outcome must be the same.
  void CheckCrashesInRecovery(const CrashReplayer& replayer,
                              const CrashPolicy& policy, uint64_t seed,
                              const Found& expected) {
    const std::shared_ptr<MemoryFileSystem> image = replayer.Image(policy);
    {
      absl::StatusOr<std::unique_ptr<DB>> db =
          DB::Open(SmallOptions(image, seed), "/db");
      ASSERT_OK(db);
    }
    CrashReplayer nested(*image);
    for (size_t n = 0; n <= image->operation_count(); ++n) {
      nested.AdvanceTo(n);
      for (const CrashPolicy& second :
           {CrashPolicy::SyncedOnly(), CrashPolicy::Torn(seed + n)}) {
        SCOPED_TRACE(testing::Message()
                     << "and in its recovery after operation " << n << ", "
                     << ToString(second));
        Recover(nested.Image(second), seed + n, expected.bounds());
        ++nested_images_;
        if (HasFailure()) return;
      }
    }
  }

  void CheckAllImages(size_t random_images) {
    CrashReplayer replayer(script_->files());
    for (size_t n = 0; n <= script_->files().operation_count(); ++n) {
      const Script::Copy* const copy = script_->CopyAt(n);
      const bool has_whole_copy = copy != nullptr && copy->whole == n;
      if ((n + seed_) % ScaledStride() != 0 && !has_whole_copy) continue;
      replayer.AdvanceTo(n);
      CheckImage(replayer, CrashPolicy::SyncedOnly(), n);
      CheckImage(replayer, CrashPolicy::Everything(), n);
      for (size_t i = 0; i < random_images; ++i) {
        const uint64_t seed = seed_ + n * 100 + i;
        CheckImage(replayer, CrashPolicy::RandomSubset(seed), seed);
        CheckImage(replayer, CrashPolicy::Torn(seed), seed);
      }
      if (HasFailure()) break;
    }
    RecordProperty("images", static_cast<int>(images_));
    std::printf(
        "%zu operations, %zu images, %zu of them in recoveries, %zu with a "
        "whole copy, %zu with partial tables\n%s",
        script_->files().operation_count(), images_ + nested_images_,
        nested_images_, copies_, partial_images_, counts.ToString().c_str());
    EXPECT_GT(copies_, 0u);
    // A short script may have no compaction with several steps.
    if (InterruptedCompactions::kHasEffect && Scaled(100) >= 100) {
      EXPECT_GT(partial_images_, 0u);
    }
    EXPECT_GT(nested_images_, 0u);
  }

  const uint64_t seed_ = TestSeed();
  std::unique_ptr<Script> script_;
  size_t images_ = 0;
  size_t nested_images_ = 0;
  size_t copies_ = 0;
  size_t partial_images_ = 0;
  size_t nested_every_ = 201;  // Odd, so that the policies take turns.
};

TEST_F(CrashTest, EveryOperationLeavesAPrefixOfTheHistory) {
  const RaisingSmallJobs raising;
  const InterruptedCompactions interrupted;
  const SmallBlobLimits blobs;
  SCOPED_TRACE(testing::Message() << "LISSOM_SEED=" << seed_);
  script_ = std::make_unique<Script>(seed_);
  const uint64_t writes = Scaled(600, 200);
  std::printf("a script of %llu writes\n",
              static_cast<unsigned long long>(writes));
  const bool is_full = Scaled(100) >= 100;
  script_->Run(writes, /*least_operations=*/is_full ? 3000 : 0);
  ASSERT_FALSE(HasFatalFailure());
  if (is_full) {
    EXPECT_GE(script_->files().operation_count(), 3000u);
    EXPECT_EQ(counts.Missing(), "");
    blobs.ExpectAdoptionsAndMerges();
  }
  CheckAllImages(/*random_images=*/1);
}

}  // namespace
}  // namespace lissom::crash_test
