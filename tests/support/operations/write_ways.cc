#include "tests/support/operations/write_ways.h"

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "lissom/indexed_batch.h"
#include "lissom/sst_file.h"
#include "lissom/transaction.h"
#include "tests/support/operations/batch_changes.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

using ChangeList = std::vector<BatchChange>;
using FamiliesById = std::map<uint32_t, ColumnFamily>;

FamiliesById FamiliesIn(const DB& db) {
  FamiliesById families;
  for (const std::string& name : db.ColumnFamilyNames()) {
    const absl::StatusOr<ColumnFamily> family = db.GetColumnFamily(name);
    if (family.ok()) families[family->id()] = *family;
  }
  return families;
}

// Judges a read of the key whose last change is `last`.
absl::Status CheckOwnChange(const BatchChange& last, const absl::Status& read,
                            const std::string& value) {
  using Kind = BatchChange::Kind;
  if (!read.ok() && !IsNotFound(read)) return read;
  const bool is_right = last.kind == Kind::kPut
                            ? read.ok() && value == last.value
                        : last.kind == Kind::kMerge    ? read.ok()
                        : last.kind == Kind::kExpiring ? true
                                                       : !read.ok();
  if (is_right) return absl::OkStatus();
  return WrongAnswer("a read does not show the change of " + last.key);
}

absl::Status WriteIndexed(DB& db, const WriteOptions& options,
                          const WriteBatch& batch, const ChangeList& changes) {
  IndexedBatch indexed;
  indexed.Append(batch);
  if (!changes.empty()) {
    const BatchChange& last = changes.back();
    std::string value;
    const absl::Status read =
        indexed.Get(db, {}, FamiliesIn(db)[last.family], last.key, &value);
    LISSOM_RETURN_IF_ERROR(CheckOwnChange(last, read, value));
  }
  return db.Write(options, indexed);
}

absl::Status CommitChanges(DB& db, TransactionOptions::Concurrency concurrency,
                           const WriteOptions& options,
                           const ChangeList& changes) {
  FamiliesById families = FamiliesIn(db);
  const std::unique_ptr<Transaction> transaction = db.BeginTransaction(
      {.concurrency = concurrency, .track_reads = changes.size() % 2 == 0});
  for (const BatchChange& change : changes) {
    LISSOM_RETURN_IF_ERROR(change.AddTo(*transaction, families[change.family]));
  }
  if (!changes.empty()) {
    const BatchChange& last = changes.back();
    std::string value;
    const absl::Status read =
        transaction->GetForUpdate({}, families[last.family], last.key, &value);
    LISSOM_RETURN_IF_ERROR(CheckOwnChange(last, read, value));
  }
  return transaction->Commit(options);
}

// The changes of one family, as a file has them.
struct FileContent {
  struct Order {
    const Comparator* comparator;
    bool operator()(const std::string& a, const std::string& b) const {
      return comparator->Compare(a, b) < 0;
    }
  };
  FileContent(const Comparator& order, uint32_t family,
              const ChangeList& changes)
      : entries(Order{&order}) {
    for (const BatchChange& change : changes) {
      if (change.family != family) continue;
      if (change.kind != BatchChange::Kind::kRangeDelete) {
        entries[change.key] = &change;
        continue;
      }
      entries.erase(entries.lower_bound(change.key),
                    entries.lower_bound(change.value));
      ranges.push_back({change.key, change.value});
    }
  }

  std::map<std::string, const BatchChange*, Order> entries;
  std::vector<KeyRange> ranges;
};

absl::Status WriteFile(const Options& options, const std::string& path,
                       const FileContent& content) {
  LISSOM_ASSIGN_OR_RETURN(const FileInfo old,
                          FilesOf(options)->GetFileInfo(path));
  if (old.type != FileInfo::Type::kAbsent) {  // An error or a kill has left it.
    LISSOM_RETURN_IF_ERROR(FilesOf(options)->RemoveFile(path, {}));
  }
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<SstFileWriter> writer,
                          SstFileWriter::Create(options, path));
  for (const auto& entry : content.entries) {
    // The comparator may consider keys with different bytes equal.
    const BatchChange* const change = entry.second;
    const std::string& key = change->key;
    LISSOM_RETURN_IF_ERROR(change->kind == BatchChange::Kind::kPut
                               ? writer->Put(key, change->value)
                               : writer->Delete(key));
  }
  for (const KeyRange& range : content.ranges) {
    LISSOM_RETURN_IF_ERROR(writer->DeleteRange(range.begin, range.end));
  }
  return writer->Finish();
}

// The number of changes decides whether the files are moved, and whether the
// range deletes are in them or in IngestOptions::replace.
absl::Status IngestChanges(const Target& target, const ChangeList& changes) {
  IngestOptions ingest{.move_files = changes.size() % 2 == 0};
  std::vector<std::pair<ColumnFamily, std::string>> files;
  for (const auto& [id, family] : FamiliesIn(target.db)) {
    const std::string name(family.name());
    const auto own = target.options.column_families.find(name);
    Options options = target.options;
    if (own != target.options.column_families.end()) {
      options.comparator = own->second.comparator;
      options.prefix_extractor = own->second.prefix_extractor;
    }
    FileContent content(*options.comparator, id, changes);
    if (changes.size() % 3 == 0) {
      for (const KeyRange& range : std::exchange(content.ranges, {})) {
        ingest.replace.emplace_back(family, range);
      }
    }
    if (content.entries.empty() && content.ranges.empty()) continue;
    files.emplace_back(family, target.scratch + "." + name + ".table");
    LISSOM_RETURN_IF_ERROR(WriteFile(options, files.back().second, content));
  }
  absl::Status status = target.db.IngestExternalFiles(ingest, files);
  for (const auto& [family, path] : files) {
    FilesOf(target.options)->RemoveFile(path, {}).IgnoreError();
  }
  return status;
}

}  // namespace

WriteWay DrawWriteWay(Random& random, uint64_t ingest_one_in) {
  if (random.OneIn(ingest_one_in)) return WriteWay::kIngestion;
  const uint64_t way = random.Uniform(12);
  return way <= 3 ? static_cast<WriteWay>(way) : WriteWay::kBatch;
}

absl::Status WriteBy(WriteWay way, const Target& target,
                     const WriteOptions& options, const WriteBatch& batch) {
  using Concurrency = TransactionOptions::Concurrency;
  const auto count = [&](OperationKind operation, const absl::Status& status) {
    if (status.ok()) target.counts.Add(operation);
    return status;
  };
  DB& db = target.db;
  switch (way) {
    case WriteWay::kIndexedBatch:
      return count(OperationKind::kIndexedBatch,
                   WriteIndexed(db, options, batch, ChangesOf(batch)));
    case WriteWay::kOptimistic:
      return count(OperationKind::kOptimisticCommit,
                   CommitChanges(db, Concurrency::kOptimistic, options,
                                 ChangesOf(batch)));
    case WriteWay::kLocks:
      return count(
          OperationKind::kLockingCommit,
          CommitChanges(db, Concurrency::kLocks, options, ChangesOf(batch)));
    case WriteWay::kIngestion:
      return count(OperationKind::kIngestion,
                   IngestChanges(target, ChangesOf(batch)));
    case WriteWay::kBatch:
      break;
  }
  return count(OperationKind::kBatch, db.Write(options, batch));
}

}  // namespace lissom
