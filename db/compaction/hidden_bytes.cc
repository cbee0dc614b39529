#include "db/compaction/hidden_bytes.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "db/compaction/dead_tables.h"
#include "table/table_iterator.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

constexpr size_t kSamplesPerTable = 32;
constexpr size_t kMaxSamples = 256;

// Returns a separator that has about this share of the table's bytes before it.
absl::StatusOr<std::string> SeparatorAt(const TableIndex& index, double share) {
  const auto choose = [&share](const IndexBlock& block) {
    share *= block.count();
    const uint32_t i =
        std::min(static_cast<uint32_t>(share), block.count() - 1);
    share -= i;
    return i;
  };
  const uint32_t p = choose(*index.top);
  if (index.top->count() >= kSamplesPerTable) {
    return std::string(index.top->separator(p).user_key);
  }
  Ref<const IndexBlock> partition;
  LISSOM_RETURN_IF_ERROR(index.Partition(p, kCompactionReads, &partition));
  return std::string(partition->separator(choose(*partition)).user_key);
}

// Finds the range deletes of a table over keys.
class PiecesOfTable {
 public:
  explicit PiecesOfTable(const TableFile& table)
      : pin_(table.Pin(kCompactionReads).value_or(TablePin())) {}

  // The result is valid until the next call. After an error it has no range
  // delete and no limits.
  RangeDeletePiece At(std::string_view key) {
    if (pin_.get() == nullptr || pin_->range_deletes().blocks() == 0) return {};
    const TableRangeDeletes& all = pin_->range_deletes();
    const size_t index = all.BlockFor(key);
    if (!block_ || index != index_) {
      index_ = index;
      block_ = all.Fetch(index, kCompactionReads).value_or(nullptr);
      if (!block_) return {};
    }
    RangeDeletePiece piece = block_->set.PieceAt(key, kMaxSequence);
    if (!piece.end.has_value()) piece.end = all.KeysOf(index).end;
    return piece;
  }

 private:
  const TablePin pin_;
  Ref<const RangeDeleteBlock> block_;
  size_t index_ = 0;  // Of block_.
};

// Estimates what one set of range deletes hides in the tables of a version.
class HiddenSample {
 public:
  using PieceAt = absl::FunctionRef<RangeDeletePiece(std::string_view key)>;

  // `owner` is the table with the range deletes. Null: they are newer than all
  // tables.
  HiddenSample(const Version& version, const TableFile* owner, PieceAt piece_at)
      : version_(version), owner_(owner), piece_at_(piece_at) {
    const VersionCovers covers(version);
    bool is_older = owner == nullptr;
    for (int n = 0; n < Version::kLevels; ++n) {
      for (const auto& table : version.level(n)) {
        is_older = is_older || table.get() == owner;
        if (!is_older || !Touches(table->meta()) ||
            covers.Over(table->meta()) != nullptr) {
          continue;
        }
        touched_.push_back(table.get());
        bytes_ += SizeOf(touched_.size() - 1);
      }
    }
  }

  uint64_t Bytes(const std::function<bool()>& cancelled) const {
    const size_t samples =
        std::min(kSamplesPerTable * touched_.size(), kMaxSamples);
    if (samples == 0) return 0;
    const double distance = bytes_ / static_cast<double>(samples);
    double hidden = 0;
    size_t table = 0;
    double before = 0;  // The bytes of the tables before it.
    for (size_t i = 0; i < samples && !cancelled(); ++i) {
      // With equal distances, all samples could miss ranges that are evenly
      // spaced, too.
      constexpr double kGoldenRatio = 1.6180339887;
      const auto number = static_cast<double>(i);
      const double at =
          distance * (number + std::fmod((number + 1) * kGoldenRatio, 1));
      while (table + 1 < touched_.size() && at >= before + SizeOf(table)) {
        before += SizeOf(table++);
      }
      if (IsHidden(table, (at - before) / SizeOf(table)).value_or(false)) {
        hidden += distance;
      }
    }
    return static_cast<uint64_t>(hidden);
  }

 private:
  double SizeOf(size_t table) const {
    const TableMetadata& meta = touched_[table]->meta();
    return static_cast<double>(meta.size + meta.blob_bytes);
  }

  bool Touches(const TableMetadata& table) const {
    const RangeDeletePiece piece = piece_at_(table.smallest.user_key);
    return piece.newest != 0 ||
           (piece.end.has_value() &&
            !table.EndsBefore(version_.order(), *piece.end));
  }

  absl::StatusOr<bool> IsHidden(size_t table, double share) const {
    LISSOM_ASSIGN_OR_RETURN(const TablePin pin,
                            touched_[table]->Pin(kCompactionReads));
    LISSOM_ASSIGN_OR_RETURN(const std::string key,
                            SeparatorAt(pin->index(), share));
    if (piece_at_(key).newest == 0) return false;
    if (touched_[table] == owner_) {
      // A table has entries under its own range deletes that a snapshot needed,
      // and others that are newer than these.
      const std::unique_ptr<InternalIterator> it =
          pin->NewIterator(kCompactionReads);
      it->Seek({key, kBeforeAllVersions});
      return it->Valid() &&
             piece_at_(it->key().user_key).newest > it->key().sequence();
    }
    // Does an older range delete hide the key, too?
    for (size_t i = 0; i < table; ++i) {
      const TableMetadata& meta = touched_[i]->meta();
      if (touched_[i] == owner_ || meta.range_deletes == 0 ||
          version_.order().CompareUser(key, meta.smallest.user_key) < 0 ||
          meta.EndsBefore(version_.order(), key)) {
        continue;
      }
      if (PiecesOfTable(*touched_[i]).At(key).newest != 0) return false;
    }
    return true;
  }

  const Version& version_;
  const TableFile* const owner_;
  const PieceAt piece_at_;
  std::vector<const TableFile*> touched_;  // The newest first.
  double bytes_ = 0;                       // Of these.
};

uint64_t HiddenInMemtable(const Memtable& memtable, SequenceNumber sequence) {
  constexpr uint64_t kEntriesPerSample = 17;
  uint64_t bytes = 0;
  uint64_t entries = 0;
  const std::unique_ptr<InternalIterator> it = memtable.NewIterator();
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    if (++entries % kEntriesPerSample != 0) continue;
    const InternalKeyView key = it->key();
    if (memtable.range_deletes().Newest(key.user_key, sequence) >
        key.sequence()) {
      bytes += kEntriesPerSample * (key.user_key.size() + it->value().size());
    }
  }
  return bytes;
}

// Returns the size of the key's value if the newest version of the key that is
// older than `owner` is in a blob file, and otherwise 0.
absl::StatusOr<uint64_t> BlobBytesBelow(const Version& version, int level,
                                        const TableFile& owner,
                                        std::string_view key) {
  const Version::Target target = version.TargetOf(key);
  std::vector<const TableFile*> older;
  for (size_t i = 0; level == 0 && i < version.level(0).size(); ++i) {
    if (version.Covers(0, i, target))
      older.push_back(version.level(0)[i].get());
    if (version.level(0)[i].get() == &owner) older.clear();
  }
  for (int n = level + 1; n < Version::kLevels; ++n) {
    if (const TableFile* table = version.TableFor(n, target))
      older.push_back(table);
  }
  for (const TableFile* table : older) {
    LISSOM_ASSIGN_OR_RETURN(const TablePin pin, table->Pin(kCompactionReads));
    PointResult entry;
    LISSOM_ASSIGN_OR_RETURN(
        const bool found,
        pin->Get(LookupKey(key, kMaxSequence), kCompactionReads, &entry));
    if (!found) continue;
    BlobReference reference;
    return IsApart(entry.kind) && reference.Decode(entry.value)
               ? reference.record_bytes()
               : 0;
  }
  return 0;
}

uint64_t HiddenByTombstones(const CompactionPlan& plan, const TableFile& table,
                            const std::function<bool()>& cancelled) {
  if (table.meta().tombstones == 0 || !MeasuresTombstones(*plan.version))
    return 0;
  const absl::StatusOr<TablePin> pin = table.Pin(kCompactionReads);
  if (!pin.ok()) return 0;
  const uint64_t stride = (table.meta().tombstones - 1) / kSamplesPerTable + 1;
  uint64_t seen = 0;
  uint64_t bytes = 0;
  const std::unique_ptr<InternalIterator> it =
      (*pin)->NewIterator(kCompactionReads);
  for (it->SeekToFirst(); it->Valid() && !cancelled(); it->Next()) {
    if (it->key().kind() != EntryKind::kDelete || seen++ % stride != 0)
      continue;
    bytes += stride * BlobBytesBelow(*plan.version, plan.start_level, table,
                                     it->key().user_key)
                          .value_or(0);
  }
  return bytes;
}

}  // namespace

void MeasureInputs(const CompactionPlan& plan,
                   const std::function<bool()>& cancelled) {
  for (const auto& table : plan.inputs) {
    // This stays after an error, so that the table is not tried again and
    // again.
    table->set_hidden_bytes(0);
    PiecesOfTable pieces(*table);
    const auto piece_at = [&](std::string_view key) { return pieces.At(key); };
    uint64_t bytes = HiddenByTombstones(plan, *table, cancelled);
    if (table->meta().range_deletes > 0)
      bytes +=
          HiddenSample(*plan.version, table.get(), piece_at).Bytes(cancelled);
    if (cancelled()) {
      table->set_hidden_bytes(TableFile::kNotMeasured);
      return;
    }
    table->set_hidden_bytes(bytes);
  }
}

uint64_t HiddenBytes(const Memtable& memtable, SequenceNumber sequence,
                     const Version& version,
                     const std::function<bool()>& cancelled) {
  if (memtable.range_deletes().empty()) return 0;
  const auto piece_at = [&](std::string_view key) {
    return memtable.range_deletes().PieceAt(key, sequence);
  };
  return HiddenSample(version, /*owner=*/nullptr, piece_at).Bytes(cancelled) +
         HiddenInMemtable(memtable, sequence);
}

}  // namespace lissom
