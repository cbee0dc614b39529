#include "benchmarks/bench/lissom_engine.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "lissom/backup.h"
#include "lissom/sst_file.h"
#include "lissom/transaction.h"
#include "util/hash.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::bench {
namespace {

// Which of the column families has the key?
size_t FamilyOf(std::string_view key, size_t families) {
  return families == 1 ? 0 : KeyHash(key) % families;
}

// Shows one column family after the other.
class LissomCursor final : public Cursor {
 public:
  explicit LissomCursor(std::vector<std::unique_ptr<Iterator>> families)
      : families_(std::move(families)), it_(families_.front().get()) {}

  absl::StatusOr<bool> Seek(std::string_view key) override {
    GoTo(FamilyOf(key, families_.size()));
    it_->Seek(key);
    if (it_->Valid()) return true;
    LISSOM_RETURN_IF_ERROR(it_->status());
    return false;
  }

  absl::Status SeekForPrev(std::string_view key) override {
    GoTo(FamilyOf(key, families_.size()));
    it_->SeekForPrev(key);
    return it_->Valid() ? absl::OkStatus() : it_->status();
  }

  absl::Status SeekToEnd(Direction direction) override {
    GoTo(0);
    direction == Direction::kForward ? it_->SeekToFirst() : it_->SeekToLast();
    return it_->Valid() ? absl::OkStatus() : it_->status();
  }

  std::string_view key() override { return it_->key(); }
  bool valid() override { return it_->Valid(); }
  std::string_view value() override { return it_->value(); }

  absl::StatusOr<Found> Walk(Direction direction, uint64_t steps) override {
    Found found;
    while (true) {
      for (; found.entries < steps && it_->Valid(); ++found.entries) {
        found.bytes += it_->key().size() + it_->value().size();
        direction == Direction::kForward ? it_->Next() : it_->Prev();
      }
      if (it_->Valid()) return found;
      LISSOM_RETURN_IF_ERROR(it_->status());
      if (family_ + 1 == families_.size()) return found;
      GoTo(family_ + 1);
      direction == Direction::kForward ? it_->SeekToFirst() : it_->SeekToLast();
    }
  }

 private:
  void GoTo(size_t family) {
    family_ = family;
    it_ = families_[family].get();
  }

  const std::vector<std::unique_ptr<Iterator>> families_;
  size_t family_ = 0;
  Iterator* it_;
};

using Families = std::vector<ColumnFamily>;

class LissomSession final : public Session {
 public:
  // `families` has the default one alone, or all that share the keys.
  LissomSession(DB& db, const Families& families,
                const LissomSettings& settings)
      : db_(db),
        all_families_(families),
        families_(families),
        disable_wal_(settings.disable_wal) {
    read_options_.verify_checksums = settings.verify_checksums;
  }

  absl::Status UseFamily(size_t index) override {
    families_ = std::span(all_families_).subspan(index, 1);
    return absl::OkStatus();
  }

  void Put(std::string_view key, std::string_view value) override {
    if (one_family()) return batch_.Put(key, value);
    batch_.Put(Family(key), key, value);
  }
  void Delete(std::string_view key) override {
    if (one_family()) return batch_.Delete(key);
    batch_.Delete(Family(key), key);
  }
  absl::Status DeleteRange(std::string_view begin,
                           std::string_view end) override {
    // Any family may have keys of the range.
    for (const ColumnFamily& family : families_) {
      batch_.DeleteRange(family, begin, end);
    }
    return absl::OkStatus();
  }
  absl::Status Merge(std::string_view key, std::string_view operand) override {
    if (one_family()) {
      batch_.Merge(key, operand);
    } else {
      batch_.Merge(Family(key), key, operand);
    }
    return absl::OkStatus();
  }

  absl::Status Commit(bool sync) override {
    absl::Status status =
        db_.Write({.sync = sync, .disable_wal = disable_wal_}, batch_);
    batch_.Clear();
    return status;
  }

  absl::StatusOr<Found> Get(std::string_view key) override {
    absl::Status status =
        one_family() ? db_.Get(read_options_, key, &value_)
                     : db_.Get(read_options_, Family(key), key, &value_);
    if (status.ok()) {
      return Found{.entries = 1, .bytes = key.size() + value_.view().size()};
    }
    if (IsNotFound(status)) return Found{};
    return status;
  }

  std::string_view value() override { return value_.view(); }

  absl::StatusOr<Found> MultiGet(
      std::span<const std::string_view> keys) override {
    values_.resize(keys.size());
    statuses_.resize(keys.size());
    if (one_family()) {
      db_.MultiGet(read_options_, keys, values_, statuses_);
      return Count(keys);
    }
    std::vector<ColumnFamily> families;
    for (const std::string_view key : keys) families.push_back(Family(key));
    db_.MultiGet(read_options_, families, keys, values_, statuses_);
    return Count(keys);
  }

  absl::StatusOr<std::unique_ptr<Cursor>> NewCursor() override {
    return CursorWith(read_options_);
  }

  absl::StatusOr<std::unique_ptr<Cursor>> NewPrefixCursor(
      std::string_view prefix) override {
    ReadOptions options = read_options_;
    options.prefix = prefix;
    return CursorWith(options);
  }

  absl::StatusOr<bool> Transact(Transactions kind,
                                std::span<const std::string> keys,
                                std::string_view value, bool sync) override {
    return RunTransaction(
        kind, keys, [value](size_t, std::string_view) { return value; },
        /*read_latest=*/false, sync);
  }

  absl::StatusOr<bool> Update(Transactions kind,
                              std::span<const std::string> keys,
                              ValueChange change) override {
    return RunTransaction(kind, keys, change, /*read_latest=*/true,
                          /*sync=*/false);
  }

 private:
  template <typename Change>
  absl::StatusOr<bool> RunTransaction(Transactions kind,
                                      std::span<const std::string> keys,
                                      Change change, bool read_latest,
                                      bool sync) {
    using Concurrency = TransactionOptions::Concurrency;
    const std::unique_ptr<Transaction> transaction = db_.BeginTransaction(
        {.concurrency = kind == Transactions::kLocks ? Concurrency::kLocks
                                                     : Concurrency::kOptimistic,
         .read_latest = read_latest});
    if (transaction == nullptr)
      return absl::ResourceExhaustedError("out of memory");
    absl::Status status = [&] {
      for (size_t i = 0; i < keys.size(); ++i) {
        const std::string& key = keys[i];
        const ColumnFamily& family = Family(key);
        absl::Status read =
            transaction->GetForUpdate(read_options_, family, key, &value_);
        if (!read.ok() && !IsNotFound(read)) return read;
        LISSOM_RETURN_IF_ERROR(transaction->Put(
            family, key,
            change(i, read.ok() ? value_.view() : std::string_view())));
      }
      return transaction->Commit({.sync = sync, .disable_wal = disable_wal_});
    }();
    if (status.ok()) return true;
    if (absl::IsAborted(status) || absl::IsDeadlineExceeded(status))
      return false;
    return status;
  }

  bool one_family() const { return all_families_.size() == 1; }
  const ColumnFamily& Family(std::string_view key) const {
    return families_[FamilyOf(key, families_.size())];
  }

  absl::StatusOr<std::unique_ptr<Cursor>> CursorWith(
      const ReadOptions& options) {
    std::vector<std::unique_ptr<Iterator>> iterators;
    if (one_family()) {
      iterators.push_back(db_.NewIterator(options));
    } else {
      LISSOM_ASSIGN_OR_RETURN(iterators, db_.NewIterators(options, families_));
    }
    return std::make_unique<LissomCursor>(std::move(iterators));
  }

  // What a MultiGet of these keys has found.
  absl::StatusOr<Found> Count(std::span<const std::string_view> keys) const {
    Found found;
    for (size_t i = 0; i < keys.size(); ++i) {
      if (statuses_[i].ok()) {
        ++found.entries;
        found.bytes += keys[i].size() + values_[i].view().size();
      } else if (!IsNotFound(statuses_[i])) {
        return statuses_[i];
      }
    }
    return found;
  }

  DB& db_;
  const Families& all_families_;
  std::span<const ColumnFamily> families_;  // Those that share the keys now.
  const bool disable_wal_;
  ReadOptions read_options_;
  WriteBatch batch_;
  PinnedValue value_;
  std::vector<PinnedValue> values_;
  std::vector<absl::Status> statuses_;
};

// The names are RocksDB's tickers' with another prefix, where it has the same.
Counters CountersOf(const Metrics& m) {
  Counters counters = {
      {"lissom.block.cache.hit", m.block_cache_hits},
      {"lissom.block.cache.miss", m.block_cache_misses},
      {"lissom.block.cache.evictions", m.block_cache_evictions},
      {"lissom.bloom.filter.useful", m.filter_useful},
      {"lissom.bloom.filter.false.positive", m.filter_false_positives},
      {"lissom.memtable.hit", m.memtable_hits},
      {"lissom.number.keys.read", m.gets},
      {"lissom.number.keys.written", m.keys_written},
      {"lissom.number.multiget.get", m.multigets},
      {"lissom.number.multiget.keys.read", m.multiget_keys},
      {"lissom.number.keys.found", m.keys_found},
      {"lissom.number.keys.not.found", m.keys_not_found},
      {"lissom.number.iterators", m.iterators_created},
      {"lissom.number.db.seek", m.seeks},
      {"lissom.number.db.next", m.nexts},
      {"lissom.bytes.written", m.bytes_written},
      {"lissom.wal.writes", m.wal_writes},
      {"lissom.wal.bytes", m.wal_bytes},
      {"lissom.wal.synced", m.wal_syncs},
      {"lissom.flushes", m.flushes},
      {"lissom.flush.write.bytes", m.flush_bytes},
      {"lissom.compactions", m.compactions},
      {"lissom.compact.read.bytes", m.compaction_read_bytes},
      {"lissom.compact.write.bytes", m.compaction_written_bytes},
      {"lissom.blob.write.bytes", m.blob_bytes_written},
      {"lissom.blob.read.bytes", m.blob_bytes_read},
  };
  for (size_t cause = 0; cause < kStallCauses; ++cause) {
    const std::string_view name = StallCauseName(StallCause(cause));
    counters.emplace_back(absl::StrCat("lissom.stall.micros.", ToAbsl(name)),
                          m.stalls[cause].micros);
  }
  return counters;
}

class LissomTableWriter final : public TableWriter {
 public:
  explicit LissomTableWriter(std::unique_ptr<SstFileWriter> writer)
      : writer_(std::move(writer)) {}
  absl::Status Put(std::string_view key, std::string_view value) override {
    return writer_->Put(key, value);
  }
  absl::Status Finish() override { return writer_->Finish(); }

 private:
  const std::unique_ptr<SstFileWriter> writer_;
};

class LissomEngine final : public Engine {
 public:
  LissomEngine(std::unique_ptr<DB> db, Families families,
               LissomSettings settings)
      : settings_(std::move(settings)),
        db_(std::move(db)),
        families_(std::move(families)) {}

  std::string_view name() const override { return "lissom"; }
  std::unique_ptr<Session> NewSession() override {
    return std::make_unique<LissomSession>(*db_, families_, settings_);
  }

  absl::Status Flush() override { return db_->Flush(); }
  absl::Status Settle() override { return db_->WaitForIdle(); }
  absl::StatusOr<uint64_t> RunningJobs() override {
    LISSOM_ASSIGN_OR_RETURN(const uint64_t flushes,
                            db_->GetIntProperty("lissom.num-running-flushes"));
    LISSOM_ASSIGN_OR_RETURN(
        const uint64_t compactions,
        db_->GetIntProperty("lissom.num-running-compactions"));
    return flushes + compactions;
  }
  absl::Status CompactAll() override {
    for (const ColumnFamily& family : families_) {
      LISSOM_RETURN_IF_ERROR(db_->CompactRange({}, family, {}, {}));
    }
    return absl::OkStatus();
  }
  // lissom has no call for one level, so this lowers the level's trigger.
  absl::Status CompactLevel0() override {
    LISSOM_RETURN_IF_ERROR(SetLevel0Trigger(1));
    LISSOM_RETURN_IF_ERROR(db_->WaitForIdle());
    return SetLevel0Trigger(
        settings_.options.level0_file_num_compaction_trigger);
  }
  absl::StatusOr<std::string> Property(std::string_view name) override {
    return db_->GetProperty(absl::StrCat("lissom.", ToAbsl(name)));
  }
  Counters GetCounters() override { return CountersOf(db_->GetMetrics()); }
  uint64_t BytesWritten() override {
    const Metrics m = db_->GetMetrics();
    return m.wal_bytes + m.flush_bytes + m.compaction_written_bytes +
           m.blob_bytes_written;
  }
  absl::StatusOr<uint64_t> StallMicros() override {
    const Metrics m = db_->GetMetrics();
    uint64_t micros = 0;
    for (const StallMetrics& stall : m.stalls) micros += stall.micros;
    return micros;
  }
  absl::StatusOr<std::unique_ptr<TableWriter>> NewTableWriter(
      const std::string& path) override {
    LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<SstFileWriter> writer,
                            SstFileWriter::Create(settings_.options, path));
    return std::make_unique<LissomTableWriter>(std::move(writer));
  }
  absl::Status Ingest(const std::vector<std::string>& paths,
                      bool move) override {
    return db_->IngestExternalFiles({.move_files = move}, paths);
  }
  absl::Status Backup(const std::string& directory) override {
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<BackupEngine> backups,
                            BackupEngine::Open({}, directory));
    return backups->CreateBackup(*db_).status();
  }
  absl::Status Checkpoint(const std::string& path) override {
    return db_->CreateCheckpoint({}, path).status();
  }
  // Its status is not lost: Close returns it again.
  void Interrupt() override { db_->Close().IgnoreError(); }
  absl::Status Close() override { return db_->Close(); }

 private:
  absl::Status SetLevel0Trigger(int tables) {
    for (const ColumnFamily& family : families_) {
      LISSOM_RETURN_IF_ERROR(db_->SetOptions(
          family,
          {{"level0_file_num_compaction_trigger", absl::StrCat(tables)}}));
    }
    return absl::OkStatus();
  }

  const LissomSettings settings_;
  const std::unique_ptr<DB> db_;
  const Families families_;
};

class PutOperator final : public MergeOperator {
 public:
  bool FullMerge(const Input& input, std::string* result) const override {
    return PartialMerge(input.key, input.operands, result);
  }
  bool PartialMerge(std::string_view /*key*/,
                    std::span<const std::string_view> operands,
                    std::string* result) const override {
    *result = operands.back();
    return true;
  }
  std::string_view Name() const override { return "PutOperator"; }
};

// The names are those of db_bench.
std::string FamilyName(size_t number) {
  return absl::StrCat("column_family_name_",
                      absl::Dec(number, absl::kZeroPad6));
}

absl::StatusOr<ColumnFamily> FamilyNumber(DB& db, size_t number,
                                          const Options& options) {
  if (number == 0) return db.DefaultColumnFamily();
  const std::string name = FamilyName(number);
  absl::StatusOr<ColumnFamily> family = db.GetColumnFamily(name);
  return family.ok() ? std::move(family) : db.CreateColumnFamily(options, name);
}

}  // namespace

std::shared_ptr<const MergeOperator> NewPutOperator() {
  return std::make_shared<PutOperator>();
}

absl::StatusOr<std::unique_ptr<Engine>> OpenLissom(
    const LissomSettings& settings, const std::string& path) {
  // An existing family that is not listed would keep its saved options.
  Options options = settings.options;
  for (size_t i = 1; i < settings.column_families; ++i) {
    options.column_families[FamilyName(i)] =
        static_cast<const ColumnFamilyOptions&>(settings.options);
  }
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<DB> db, DB::Open(options, path));
  Families families;
  for (size_t i = 0; i < settings.column_families; ++i) {
    LISSOM_ASSIGN_OR_RETURN(families.emplace_back(),
                            FamilyNumber(*db, i, settings.options));
  }
  return std::make_unique<LissomEngine>(std::move(db), std::move(families),
                                        settings);
}

}  // namespace lissom::bench
