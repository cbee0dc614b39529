// Makes random calls of RocksDB's C++ API, and prints every answer. It is built
// with RocksDB's headers and with ours, and cpp_compare_test.sh compares the
// two outputs. It needs only C++17.
//
//   cpp_random_calls DIRECTORY SEED CALLS
//
// No answer may depend on when flushes and compactions run.
#include "tests/src/rocksdb/cpp_random_calls.h"

#include <rocksdb/cache.h>
#include <rocksdb/compaction_filter.h>
#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/merge_operator.h>
#include <rocksdb/slice_transform.h>
#include <rocksdb/table.h>
#include <rocksdb/utilities/checkpoint.h>
#include <rocksdb/utilities/db_ttl.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <deque>
#include <iostream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace random_calls {
namespace {

// --- Callbacks

// Returns one of its inputs without a copy.
class Greatest final : public rdb::MergeOperator {
 public:
  const char* Name() const override { return "Greatest"; }
  bool FullMergeV2(const MergeOperationInput& input,
                   MergeOperationOutput* output) const override {
    Slice& best = output->existing_operand;
    best = input.existing_value ? *input.existing_value : Slice();
    for (const Slice& operand : input.operand_list) {
      if (operand.compare(best) > 0) best = operand;
    }
    return true;
  }
};

// Has the oldest form of the interface, and tells a missing value from "".
class Join final : public rdb::MergeOperator {
 public:
  const char* Name() const override { return "Join"; }
  bool FullMerge(const Slice& key, const Slice* existing,
                 const std::deque<std::string>& operands, std::string* result,
                 rdb::Logger*) const override {
    *result = existing ? existing->ToString() : key.ToString() + "=";
    for (const std::string& operand : operands) *result += "," + operand;
    return true;
  }
  bool PartialMerge(const Slice&, const Slice& older, const Slice& newer,
                    std::string* result, rdb::Logger*) const override {
    *result = older.ToString() + "," + newer.ToString();
    return true;
  }
};

class FirstByte final : public rdb::SliceTransform {
 public:
  const char* Name() const override { return "FirstByte"; }
  Slice Transform(const Slice& key) const override { return {key.data(), 1}; }
  bool InDomain(const Slice& key) const override { return !key.empty(); }
};

// Running it twice does the same as running it once.
class Censor final : public rdb::CompactionFilter {
 public:
  const char* Name() const override { return "Censor"; }
  bool Filter(int, const Slice&, const Slice& value, std::string* changed,
              bool* is_changed) const override {
    *is_changed = value.starts_with("b");
    if (*is_changed) *changed = "censored " + value.ToString();
    return value.starts_with("a");
  }
};

class CensorFactory final : public rdb::CompactionFilterFactory {
 public:
  const char* Name() const override { return "CensorFactory"; }
  std::unique_ptr<rdb::CompactionFilter> CreateCompactionFilter(
      const rdb::CompactionFilter::Context& context) override {
    return context.is_manual_compaction ? std::make_unique<Censor>() : nullptr;
  }
};

class CountingLogger final : public rdb::Logger {
 public:
  using Logger::Logv;
  void Logv(const char* format, va_list arguments) override {
    char line[80];
    if (std::vsnprintf(line, sizeof(line), format, arguments) > 0) ++lines;
  }
  std::atomic<int> lines{0};
};

class PrintingHandler final : public rdb::WriteBatch::Handler {
 public:
  explicit PrintingHandler(size_t records) : records_(records) {}
  // The other kinds of changes keep the default for other families.
  Status PutCF(uint32_t id, const Slice& key, const Slice& value) override {
    Print(" put", id, key, value);
    return Status::OK();
  }
  void Merge(const Slice& key, const Slice& value) override {
    Print(" merge", key, value);
  }
  void Delete(const Slice& key) override { Print(" delete", key); }
  void LogData(const Slice& data) override { Print(" log", data); }
  bool Continue() override { return records_-- > 0; }

 private:
  size_t records_;
};

const ShortestFirst kShortestFirst;

rdb::ColumnFamilyOptions OptionsOf(const std::string& name) {
  rdb::ColumnFamilyOptions options;
  options.write_buffer_size = 256 << 10;
  options.compression = rdb::kNoCompression;
  if (name == "default") {
    options.merge_operator = std::make_shared<Append>();
  } else if (name == "shortest") {
    options.comparator = &kShortestFirst;
    options.merge_operator = std::make_shared<Greatest>();
  } else if (name == "reverse") {
    options.comparator = rdb::ReverseBytewiseComparator();
    options.merge_operator = std::make_shared<Join>();
  } else if (name == "fixed") {
    Require("options", rdb::GetColumnFamilyOptionsFromString(
                           rdb::ConfigOptions(), options,
                           "prefix_extractor=fixed:1;merge_operator=max;"
                           "block_based_table_factory={block_cache=2M;"
                           "filter_policy=bloomfilter:10:false}",
                           &options));
  } else {
    options.prefix_extractor = std::make_shared<FirstByte>();
    options.merge_operator = std::make_shared<Append>();
  }
  return options;
}

// --- The calls

class Session : Dice {
 public:
  Session(std::string directory, uint64_t seed)
      : Dice(seed), path_(std::move(directory) + "/db") {
    options_.create_if_missing = true;
    options_.create_missing_column_families = true;
    options_.info_log = logger_;
    options_.IncreaseParallelism(2);
    Open();
  }
  Session(const Session&) = delete;
  ~Session() { Close(); }

  void Step() {
    const size_t kind = Below(1000);
    if (kind < 380) return Write();
    if (kind < 480) return WriteBatch();
    if (kind < 680) return Get();
    if (kind < 760) return MultiGet();
    if (kind < 880) return Scan();
    if (kind < 910) return ChangeSnapshots();
    if (kind < 975) return UseValues();
    if (kind < 990) return FlushOrCompact();
    if (kind < 993) return ReplaceFamily();
    if (kind < 995) return CopyAndRead();
    if (kind < 998) return Filter();
    Close();
    Open();
  }

 private:
  Family* AnyFamily() { return families_[Below(families_.size())]; }
  // The first key is less than the second one in the order of the family.
  std::pair<std::string, std::string> Range(const Family* family) {
    for (;;) {
      std::pair<std::string, std::string> range = {Key(), Key()};
      if (family->GetComparator()->Compare(range.first, range.second) < 0) {
        return range;
      }
    }
  }
  rdb::ReadOptions Reading() {
    rdb::ReadOptions options;
    options.verify_checksums = !OneIn(4);
    options.fill_cache = !OneIn(4);
    if (!snapshots_.empty() && OneIn(3)) {
      options.snapshot = snapshots_[Below(snapshots_.size())];
    }
    return options;
  }
  rdb::WriteOptions Writing() {
    rdb::WriteOptions options;
    options.sync = OneIn(100);
    options.disableWAL = options.sync && OneIn(2);  // That is an error.
    options.ignore_missing_column_families = OneIn(2);
    return options;
  }

  std::vector<rdb::ColumnFamilyDescriptor> Descriptors() const {
    std::vector<rdb::ColumnFamilyDescriptor> all;
    for (const char* name :
         {"default", "shortest", "reverse", "fixed", "own"}) {
      all.emplace_back(name, OptionsOf(name));
    }
    return all;
  }
  void Open() {
    Require("open",
            rdb::DB::Open(options_, path_, Descriptors(), &families_, &db_));
    std::vector<std::string> names;
    Print("list", rdb::DB::ListColumnFamilies(options_, path_, &names));
    std::sort(names.begin(), names.end());
    for (const std::string& name : names) Print(" family", name);
    rdb::DB* other = nullptr;
    std::vector<Family*> handles;
    Print("open twice",
          rdb::DB::Open(options_, path_, Descriptors(), &handles, &other));
    Print("opened", other == nullptr, db_->GetName() == path_,
          logger_->lines > 0);
  }
  void Close() {
    CheckPinned();
    for (Family* const family : families_) {
      Print("destroy", db_->DestroyColumnFamilyHandle(family));
    }
    if (!snapshots_.empty()) Print("close early", db_->Close());
    for (const rdb::Snapshot* its : snapshots_) db_->ReleaseSnapshot(its);
    snapshots_.clear();
    if (OneIn(2)) rdb::CancelAllBackgroundWork(db_, true);
    if (OneIn(2)) Print("close", db_->Close());
    delete db_;
  }

  void Write() {
    const rdb::WriteOptions options = Writing();
    Family* const family = AnyFamily();
    const bool is_plain = family == families_[0];
    const std::string key = Key();
    const std::string value = Value();
    const size_t kind = Below(40);
    if (kind < 20) {
      Print("put", is_plain ? db_->Put(options, key, value)
                            : db_->Put(options, family, key, value));
    } else if (kind < 32) {
      Print("merge", is_plain ? db_->Merge(options, key, value)
                              : db_->Merge(options, family, key, value));
    } else if (kind < 39) {
      Print("delete", is_plain ? db_->Delete(options, key)
                               : db_->Delete(options, family, key));
    } else {
      const auto [begin, end] = Range(family);
      Print("delete range", db_->DeleteRange(options, family, begin, end));
    }
  }

  void AddTo(rdb::WriteBatch& batch) {
    Family* const family = OneIn(2) ? families_[0] : AnyFamily();
    const std::string key = Key();
    const std::string value = Value();
    const Slice parts[] = {key, value};
    const auto [begin, end] = Range(family);
    switch (Below(12)) {
      case 0:
        return Print(" add", batch.Put(key, value));
      case 1:
        return Print(" add", batch.Put(family, rdb::SliceParts(parts, 1),
                                       rdb::SliceParts(parts, 2)));
      case 2:
      case 3:
        return Print(" add", batch.Merge(family, key, value));
      case 4:
        return Print(" add", batch.Delete(family, key));
      case 5:
        if (OneIn(4)) Print(" add", batch.DeleteRange(family, begin, end));
        return;
      case 6:
        return Print(" add", batch.PutLogData(value));
      case 7:
        return batch.SetSavePoint();
      case 8:
        return Print(" back", OneIn(2) ? batch.RollbackToSavePoint()
                                       : batch.PopSavePoint());
      default:
        return Print(" add", batch.Put(family, key, value));
    }
  }
  void WriteBatch() {
    rdb::WriteBatch batch;
    for (size_t count = Below(8); count > 0; --count) {
      AddTo(batch);
      if (OneIn(8)) batch = rdb::WriteBatch(batch);
    }
    Print("batch", batch.Count(), batch.GetDataSize(), batch.Data(),
          batch.HasPut(), batch.HasMerge(), batch.HasDelete(),
          batch.HasDeleteRange());
    PrintingHandler handler(OneIn(4) ? 2 : 100);
    const Status walked = batch.Iterate(&handler);
    if (!walked.IsCorruption()) Print("iterate", walked);
    rdb::WriteBatch copy(batch.Data());
    const rdb::WriteOptions options = Writing();
    Print("write", db_->Write(options, OneIn(2) ? &batch : &copy));
    batch.Clear();
    Print("cleared", batch.Count(), batch.Data());
  }

  void Get() {
    const rdb::ReadOptions options = Reading();
    Family* const family = AnyFamily();
    const std::string key = Key();
    std::string value;
    const Status status = family == families_[0]
                              ? db_->Get(options, key, &value)
                              : db_->Get(options, family, key, &value);
    Print("get", key, status, value);
    std::string known;
    bool is_known = false;
    const bool may_exist =
        db_->KeyMayExist(options, family, key, &known, &is_known);
    Print("may exist", may_exist || status.IsNotFound(),
          !may_exist || !is_known || known == value);
    // A pinned value must survive later writes, compactions and moves.
    rdb::PinnableSlice pinned;
    Print("pinned", db_->Get(options, family, key, &pinned));
    Print("same", pinned == value);
    if (status.ok()) pinned_.emplace_back(std::move(pinned), value);
    if (pinned_.size() > 50) CheckPinned();
  }
  void CheckPinned() {
    for (const auto& [pinned, value] : pinned_) Print("still", pinned == value);
    pinned_.clear();
  }

  void MultiGet() {
    const rdb::ReadOptions options = Reading();
    std::vector<std::string> texts(1 + Below(6));
    std::vector<Family*> families;
    for (std::string& text : texts) {
      text = Key();
      families.push_back(AnyFamily());
    }
    const std::vector<Slice> keys(texts.begin(), texts.end());
    std::vector<std::string> values;
    std::vector<Status> statuses =
        OneIn(2) ? db_->MultiGet(options, keys, &values)
                 : db_->MultiGet(options, families, keys, &values);
    for (size_t i = 0; i < keys.size(); ++i)
      Print("many", statuses[i], values[i]);
    std::vector<rdb::PinnableSlice> pinned(keys.size());
    if (OneIn(2)) {
      db_->MultiGet(options, families[0], keys.size(), keys.data(),
                    pinned.data(), statuses.data());
    } else {
      db_->MultiGet(options, keys.size(), families.data(), keys.data(),
                    pinned.data(), statuses.data());
    }
    for (size_t i = 0; i < keys.size(); ++i) {
      Print("batched", statuses[i],
            statuses[i].ok() ? pinned[i].ToString() : "");
    }
  }

  // The options and the targets are gone before the iterator is.
  std::unique_ptr<rdb::Iterator> NewIterator(Family* family, const Slice* upper,
                                             bool pins, bool stays_in_prefix) {
    rdb::ReadOptions options = Reading();
    options.iterate_upper_bound = upper;
    options.pin_data = pins;
    options.prefix_same_as_start = stays_in_prefix;
    options.total_order_seek = !stays_in_prefix;
    return std::unique_ptr<rdb::Iterator>(db_->NewIterator(options, family));
  }
  void Scan() {
    Family* const family = AnyFamily();
    const bool stays_in_prefix = family->GetID() > 2 && OneIn(2);
    const bool is_bounded = !stays_in_prefix && OneIn(3);
    auto bound = std::make_unique<std::string>(Key());
    Slice upper = *bound;
    const auto it = NewIterator(family, is_bounded ? &upper : nullptr, OneIn(4),
                                stays_in_prefix);
    if (is_bounded && OneIn(2)) {
      bound = std::make_unique<std::string>(Key());  // It frees the old bytes.
      upper = *bound;
    }
    const size_t start = stays_in_prefix ? 0 : Below(4);
    if (start == 0) it->Seek(Key());
    if (start == 1) it->SeekForPrev(Key());
    if (start == 2) it->SeekToFirst();
    if (start == 3) it->SeekToLast();
    for (size_t steps = Below(12); steps > 0 && it->Valid(); --steps) {
      const Slice key = it->key();
      const Slice value = it->value();
      if (OneIn(4)) Write();  // It changes neither the slices nor the scan.
      Print(" at", key, value);
      !stays_in_prefix&& OneIn(3) ? it->Prev() : it->Next();
    }
    Print("scan", it->Valid(), it->status());
  }

  void ChangeSnapshots() {
    if (snapshots_.size() < 3 && OneIn(2)) {
      snapshots_.push_back(db_->GetSnapshot());
      Print("snapshot", snapshots_.back()->GetSequenceNumber() ==
                            db_->GetLatestSequenceNumber());
    } else if (!snapshots_.empty()) {
      db_->ReleaseSnapshot(snapshots_.back());
      snapshots_.pop_back();
    }
    uint64_t count = 0;
    std::string text;
    const bool has_count =
        db_->GetIntProperty(rdb::DB::Properties::kNumSnapshots, &count);
    Print("snapshots", has_count, count);
    Print("properties", db_->GetProperty("no such", &text),
          db_->GetProperty(AnyFamily(), "rocksdb.stats", &text),
          db_->GetAggregatedIntProperty("rocksdb.estimate-num-keys", &count),
          db_->GetAggregatedIntProperty("rocksdb.stats", &count));
  }

  void UseValues() {
    const std::string a = Value();
    const std::string b = Key();
    Slice slice = a;
    const int order = slice.compare(b);
    const bool is_less = order < 0;
    Print("slice", is_less, order == 0, slice.starts_with(b),
          slice.ends_with(b), slice.difference_offset(b), slice != b);
    std::string decoded;
    const bool is_hex = Slice(slice.ToString(/*hex=*/true)).DecodeHex(&decoded);
    Print("hex", is_hex, decoded);
    Print("no hex", Slice("0g").DecodeHex(&decoded));
    slice.remove_prefix(Below(slice.size() + 1));
    slice.remove_suffix(Below(slice.size() + 1));
    Print("cut", slice, slice.empty());
    const Status all[] = {Status::OK(),
                          Status::NotFound(),
                          Status::NotFound("a", "b"),
                          Status::Corruption("a"),
                          Status::NotSupported("a"),
                          Status::InvalidArgument("a"),
                          Status::IOError("a", "b"),
                          Status::NoSpace(),
                          Status::NoSpace("a"),
                          Status::PathNotFound("a", "b"),
                          Status::Incomplete(Status::kManualCompactionPaused),
                          Status::Busy(),
                          Status::TimedOut(Status::kLockTimeout),
                          Status::Aborted("a"),
                          Status::MemoryLimit(),
                          Status::TryAgain("a"),
                          Status::Expired("a"),
                          Status::ShutdownInProgress(),
                          Status::MergeInProgress("a"),
                          Status::ColumnFamilyDropped()};
    const Status& status = all[Below(std::size(all))];
    std::cout << status.ToString() << "\n";
    Print("status", status, status.subcode(), status == all[1],
          status.IsIOError(), status.IsNoSpace(), status.IsPathNotFound(),
          status.getState() == nullptr);
  }

  void FlushOrCompact() {
    Family* const family = AnyFamily();
    Print("flush", db_->Flush(rdb::FlushOptions(), family));
    const auto [first, last] = Range(family);
    const Slice begin = first;
    const Slice end = last;
    const bool is_open = OneIn(2);
    if (OneIn(2)) {
      Print("compact", db_->CompactRange(rdb::CompactRangeOptions(), family,
                                         is_open ? nullptr : &begin, &end));
    }
    if (OneIn(4)) Print("sync", db_->SyncWAL());
  }

  void ReplaceFamily() {
    CheckPinned();
    Family*& family = families_[3 + Below(2)];
    const std::string name = family->GetName();
    Family* twin = nullptr;
    Print("create twice",
          db_->CreateColumnFamily(OptionsOf(name), name, &twin));
    Print("drop", db_->DropColumnFamily(family));
    // Without this option RocksDB would reject all later writes too.
    rdb::WriteOptions lenient;
    lenient.ignore_missing_column_families = true;
    Print("put into dropped", db_->Put(lenient, family, "a", "b"));
    delete family;
    Require("create", db_->CreateColumnFamily(OptionsOf(name), name, &family));
    Print("created", family->GetName(), family->GetID());
    Print("drop default", db_->DropColumnFamily(db_->DefaultColumnFamily()));
  }

  void CopyAndRead() {
    const std::string path = path_ + ".copy";
    rdb::Checkpoint* checkpoint = nullptr;
    Require("checkpoint", rdb::Checkpoint::Create(db_, &checkpoint));
    Print("checkpoint", checkpoint->CreateCheckpoint(path));
    Print("checkpoint twice", checkpoint->CreateCheckpoint(path));
    delete checkpoint;
    const rdb::Options options(options_, OptionsOf("default"));
    rdb::DB* copy = nullptr;
    Print("open without families", rdb::DB::Open(options, path, &copy));
    std::vector<Family*> handles;
    Require("read only", rdb::DB::OpenForReadOnly(options_, path, Descriptors(),
                                                  &handles, &copy));
    Print("put read only", copy->Put(rdb::WriteOptions(), "a", "b"));
    PrintAll(*copy, AnyOf(handles));
    for (Family* const handle : handles) delete handle;
    delete copy;
    Print("destroy copy", rdb::DestroyDB(path, options));
    Print("open missing", rdb::DB::Open(rdb::Options(), path, &copy));
    Print("destroy again", rdb::DestroyDB(path, options));
  }
  Family* AnyOf(const std::vector<Family*>& all) {
    return all[Below(all.size())];
  }

  // Uses a database of its own, where only one forced compaction filters.
  void Filter() {
    const std::string path = path_ + ".filtered";
    const Censor censor;
    rdb::Options options;
    options.create_if_missing = true;
    options.disable_auto_compactions = true;
    if (OneIn(2)) {
      options.compaction_filter = &censor;
    } else {
      options.compaction_filter_factory = std::make_shared<CensorFactory>();
    }
    rdb::DBWithTTL* with_ttl = nullptr;
    rdb::DB* db = nullptr;
    Require("open filtered",
            OneIn(2) ? rdb::DBWithTTL::Open(options, path, &with_ttl, 1 << 20)
                     : rdb::DB::Open(options, path, &db));
    if (with_ttl != nullptr) db = with_ttl;
    for (int i = 0; i < 20; ++i) {
      const std::string key = Key();
      Require("put", db->Put(rdb::WriteOptions(), key, Value()));
    }
    if (with_ttl == nullptr) {
      Print("merge without operator", db->Merge(rdb::WriteOptions(), "a", "b"));
      PrintUpdates(*db, 1 + Below(24));
    }
    rdb::CompactRangeOptions forced;
    forced.bottommost_level_compaction = rdb::BottommostLevelCompaction::kForce;
    Print("filter", db->CompactRange(forced, nullptr, nullptr));
    PrintAll(*db, db->DefaultColumnFamily());
    CompactFiles(*db);
    delete db;
    Print("destroy filtered", rdb::DestroyDB(path, options));
  }
  static void PrintUpdates(rdb::DB& db, rdb::SequenceNumber first) {
    std::unique_ptr<rdb::TransactionLogIterator> updates;
    Print("updates", db.GetLatestSequenceNumber(),
          db.GetUpdatesSince(first, &updates));
    for (; updates != nullptr && updates->Valid(); updates->Next()) {
      const rdb::BatchResult batch = updates->GetBatch();
      Print(" update", batch.sequence, batch.writeBatchPtr->Data());
    }
  }
  static void CompactFiles(rdb::DB& db) {
    rdb::ColumnFamilyMetaData family;
    db.GetColumnFamilyMetaData(&family);
    Print("metadata", family.name, family.levels.size(), family.file_count);
    for (const rdb::LevelMetaData& level : family.levels) {
      if (level.files.empty()) continue;
      Print("compact files", db.CompactFiles(rdb::CompactionOptions(),
                                             {level.files[0].name}, 6));
    }
    Print("compact no file",
          db.CompactFiles(rdb::CompactionOptions(), {"/999999.sst"}, 6));
  }

  const std::string path_;
  const std::shared_ptr<CountingLogger> logger_ =
      std::make_shared<CountingLogger>();
  rdb::DBOptions options_;
  rdb::DB* db_ = nullptr;
  std::vector<Family*> families_;
  std::vector<const rdb::Snapshot*> snapshots_;
  std::vector<std::pair<rdb::PinnableSlice, std::string>> pinned_;
};

// Both libraries must agree on the numbers of enums, and on what presets and
// strings do.
void PrintOptions() {
  rdb::Options options;
  options.OptimizeLevelStyleCompaction(64 << 20);
  options.IncreaseParallelism(5);
  Print("presets", options.write_buffer_size, options.max_bytes_for_level_base,
        options.compression_per_level.size(), options.max_background_jobs);
  const Status status = rdb::GetOptionsFromString(
      options,
      "max_open_files=77;compression=kZSTD;compaction_pri=kRoundRobin;use_"
      "fsync=true;"
      "wal_recovery_mode=kAbsoluteConsistency;delayed_write_rate=3M;max_bytes_"
      "for_level_multiplier=2.5;"
      "enable_blob_garbage_collection=true;compression_opts={level=5;zstd_max_"
      "train_bytes=9};"
      "write_buffer_size=64M;compression_per_level=kNoCompression:"
      "kLZ4Compression;wal_dir=4M;"
      "block_based_table_factory={block_size=8K;block_cache=3M;index_type="
      "kTwoLevelIndexSearch}",
      &options);
  const auto* const table =
      options.table_factory->GetOptions<rdb::BlockBasedTableOptions>();
  Print(
      "parsed", status, options.max_open_files, options.compression,
      options.compaction_pri, options.use_fsync,
      static_cast<uint64_t>(options.wal_recovery_mode),
      options.delayed_write_rate, options.max_bytes_for_level_multiplier == 2.5,
      options.enable_blob_garbage_collection, options.compression_opts.level,
      options.compression_opts.zstd_max_train_bytes, options.write_buffer_size,
      options.max_bytes_for_level_base, options.compression_per_level.back(),
      options.wal_dir, table->block_size, table->block_cache->GetCapacity(),
      table->index_type);
  for (const char* wrong : {"no_such=1", "ttl=soon", "ttl={"}) {
    rdb::Options result;
    Print("wrong", rdb::GetOptionsFromString(options, wrong, &result));
  }
  options.OptimizeForSmallDb();
  Print("small", options.write_buffer_size, options.max_open_files,
        options.target_file_size_base);
  options.PrepareForBulkLoad();
  Print("bulk", options.disable_auto_compactions,
        options.target_file_size_base);
}

}  // namespace
}  // namespace random_calls

int main(int argc, char** argv) {
  if (argc != 4) {
    std::cerr << "usage: cpp_random_calls DIRECTORY SEED CALLS\n";
    return 2;
  }
  const uint64_t seed = std::strtoull(argv[2], nullptr, 10);
  const uint64_t calls = std::strtoull(argv[3], nullptr, 10);
  random_calls::PrintOptions();
  random_calls::UseTransactions(argv[1], seed, calls);
  random_calls::UseFilesAndObjects(argv[1], seed);
  random_calls::Session session(argv[1], seed);
  for (uint64_t i = 0; i < calls; ++i) session.Step();
  return 0;
}
