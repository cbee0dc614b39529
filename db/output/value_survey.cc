#include "db/output/value_survey.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "table/block/block_dictionary.h"
#include "util/excess.h"
#include "util/memory/compression.h"
#include "util/memory/memory_limit.h"

namespace lissom {
namespace {

// Fewer bytes are not worth a file of their own.
constexpr uint64_t kMinSeparatedBytes = uint64_t{256} << 10;

// The large values of a memtable that no newer entry has replaced.
struct LargeValues {
  uint64_t count = 0;
  uint64_t bytes = 0;
  uint64_t logged_bytes = 0;  // Of those that FlushInput::wal has.
  std::string
      sample;  // Pieces from evenly spread places, each with its neighbours.
};

LargeValues SurveyValues(const KeyOrder& order, const Memtable& memtable,
                         const LoggedValues* wal, size_t block_size) {
  constexpr uint64_t kPieces = 64;
  constexpr size_t kMaxPieceBytes = 8 << 10;
  const size_t run_bytes = std::min(block_size, 4 * kMaxPieceBytes);
  size_t room = 0;  // For further neighbours of the last piece.
  const uint64_t stride =
      std::max<uint64_t>(memtable.memory_bytes() / kPieces, 1);
  LargeValues values;
  std::optional<std::string_view> last_key;  // In the memtable.
  const std::unique_ptr<InternalIterator> it = memtable.NewBorrowingIterator();
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    const InternalKeyView key = it->key();
    const std::string_view value = it->value();
    const auto before = std::exchange(last_key, key.user_key);
    if (key.kind() != EntryKind::kPut || value.size() < kMinAutomaticValue ||
        (before.has_value() && order.CompareUser(*before, key.user_key) == 0)) {
      continue;
    }
    // A table also gains from what the values of one block have in common.
    const bool is_neighbour = room > 0 && value.size() <= run_bytes;
    room = is_neighbour ? Excess(room, value.size()) : 0;
    if (is_neighbour) values.sample += value;
    for (uint64_t at = (stride - values.bytes % stride) % stride;
         !is_neighbour && at < value.size(); at += stride) {
      const size_t size =
          std::min<uint64_t>({value.size(), kMaxPieceBytes, stride});
      // Pieces that overlap would look compressible.
      values.sample += value.substr(at / size * size, size);
      room = Excess(run_bytes, value.size());
    }
    ++values.count;
    values.bytes += value.size();
    if (wal != nullptr && wal->OffsetOf(key.sequence()) != 0)
      values.logged_bytes += value.size();
  }
  return values;
}

// The pieces are compressed together, which finds what values have in common.
bool Compresses(std::string_view sample, const ColumnFamilyOptions& options) {
  const Compression last = CompressionOf(options, Version::kLevels - 1);
  // A user who has chosen a compression wants small files. Otherwise the limit
  // is lower than that of tables. Records like YCSB's lie between the two, and
  // are fastest uncompressed in a table (docs/internals/profiles.md).
  const LeastSaving saving = last.enabled() && !last.automatic()
                                 ? LeastSaving::kEighth
                                 : LeastSaving::kQuarter;
  std::string compressed;
  return !Compress(/*level=*/1, sample, &compressed) ||
         IsWorthStoring(sample.size(), compressed.size(), saving);
}

// Scans and compactions read the values of an adopted WAL in no order. That is
// only cheap if the values are large, or if the kernel can cache these files.
// So only the beginning of a large load is adopted. Sorting the rest from the
// memtable takes far less time than merging it from the disk later.
bool IsCheapToRead(const LargeValues& values, const FlushInput& input) {
  constexpr uint64_t kLargeRead = 32 << 10;
  static const uint64_t memory = ProcessMemoryLimit(*FileSystem::Posix());
  const uint64_t file_bytes = std::max<uint64_t>(
      input.wal->log.size, input.options.target_file_size_base);
  uint64_t adopted = 0;
  for (const BlobSet::Entry& entry : input.version->blobs().files()) {
    if (entry.file->info().is_adopted()) adopted += entry.file->info().size;
  }
  return values.bytes >= values.count * kLargeRead ||
         (adopted < memory / 2 && adopted / MaxBlobDepth() < file_bytes);
}

}  // namespace

ValuePlace PlaceOfLargeValues(const OutputDeps& deps, const FlushInput& input) {
  if (input.options.min_blob_size != Options::kAutoBlobSize) {
    return input.options.min_blob_size == 0 ? ValuePlace::kTable
                                            : ValuePlace::kRequestedFile;
  }
  if (!input.may_separate || !Separates(input.options))
    return ValuePlace::kTable;
  if (blob_limits_are_small)
    return input.wal != nullptr ? ValuePlace::kWal : ValuePlace::kAutomaticFile;
  const Memtable& memtable = *input.memtables.front();
  const uint64_t bytes = memtable.memory_bytes();
  if (bytes < std::max(kMinSeparatedBytes,
                       memtable.entries() * kMinAverageOfSeparated)) {
    return ValuePlace::kTable;
  }
  const LargeValues values = SurveyValues(deps.source.order, memtable,
                                          input.wal, input.options.block_size);
  if (values.bytes < std::max(kMinSeparatedBytes, bytes / 2) ||
      Compresses(values.sample, input.options)) {
    return ValuePlace::kTable;
  }
  // After three failures, the file system probably cannot adopt any WAL.
  const bool has_links =
      deps.source.failed_adoptions->load(std::memory_order_relaxed) < 3;
  // All other bytes of the WAL are garbage from the start.
  const bool adopts = input.wal != nullptr && !deps.direct_io && has_links &&
                      input.wal->log.size <= LoggedValues::kMaxLogBytes &&
                      values.logged_bytes >= input.wal->log.size / 10 * 9 &&
                      IsCheapToRead(values, input);
  return adopts ? ValuePlace::kWal : ValuePlace::kAutomaticFile;
}

}  // namespace lissom
