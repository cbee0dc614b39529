// TableBuilder writes sorted entries to one table file (table/FORMAT.md).
//
// Call Create, then Add for each entry, then Finish. The entries must be in
// strictly increasing internal-key order. An entry that is out of order is
// refused, and nothing more is written: a table with a wrong order would give
// wrong answers as long as it exists.
// Threads: thread-compatible.
#ifndef LISSOM_TABLE_TABLE_BUILDER_H_
#define LISSOM_TABLE_TABLE_BUILDER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/compression.h"
#include "lissom/file_system.h"
#include "lissom/filter_policy.h"
#include "lissom/prefix_extractor.h"
#include "table/format/entry_counts.h"
#include "table/format/internal_key.h"
#include "table/format/table_ends.h"
#include "table/internal_iterator.h"
#include "table/packed/known_dictionaries.h"
#include "table/properties.h"
#include "table/range_delete/range_deletes.h"
#include "table/spare_thread.h"
#include "util/file_id.h"

namespace lissom {

class CacheFiller;

// Is told how many blocks of a table have failed the check of their frames
// (block_compressor.h). `message` is a line for the log.
using OnFrameCheckFailure =
    std::function<void(uint64_t blocks, std::string_view message)>;

struct TableBuilderOptions {
  KeyOrder order;
  FileId id;                 // Part of every checksum of the file.
  size_t block_size = 4096;  // Target of a data block, uncompressed.
  // If dictionary_bytes is set, the builder keeps the first blocks in memory
  // until there are enough of them to make a dictionary
  // (DictionarySampleBytes).
  Compression compression = Compression::None();
  FilterPolicy filter_policy = FilterPolicy::Bloom(10);
  IoContext io = {.kind = IoContext::Kind::kTable};
  // The limit for the smallest end of the table (table_ends.h). The first Add
  // reads it, and so does Finish if there are range deletes.
  std::optional<EndLimit> smallest_limit = std::nullopt;
  // For the properties.
  uint32_t family = 0;
  std::string family_name = {};
  // Gets the blocks, too. May be null. It must outlive the builder.
  CacheFiller* filler = nullptr;
  PrefixExtractor prefix_extractor = PrefixExtractor::None();
  // For the properties, too.
  std::vector<ReplacedTable> replaces = {};
  bool external = false;
  bool is_bottommost = false;
  SequenceNumber second_half = 0;
  // Finish calls it once, if any block has failed. May be null.
  OnFrameCheckFailure on_frame_check_failure = nullptr;
  SpareThread spare_thread = {};  // It may compress some of the blocks.
  // Only with Compression::Auto. nullopt: no value is packed.
  std::optional<Packing> packing = std::nullopt;
};

// Describes a finished table. Its entry in the manifest is made from this.
struct TableSummary {
  uint64_t file_size = 0;
  // How many bytes at the end of the file are needed to open the table.
  uint64_t tail_size = 0;
  uint64_t range_deletes = 0;
  uint64_t range_delete_bytes = 0;  // Of their blocks before the tail.
  TableProperties properties = {};
  EntryCounts counts = {};
};

class TableBuilder {
 public:
  // Returns a builder that writes to `file` and owns it. The file must be new
  // and empty. Errors call it `path`.
  static std::unique_ptr<TableBuilder> Create(
      TableBuilderOptions options, std::string path,
      std::unique_ptr<WritableFile> file);
  virtual ~TableBuilder() = default;  // Without Finish the file is incomplete.

  // Appends an entry. kInternal: the entry is out of order, or tables cannot
  // contain its kind. kInvalidArgument: the entry is too large. I/O errors are
  // returned, too. After an error every later call returns the same error.
  virtual absl::Status Add(const InternalKeyView& key,
                           std::string_view value) = 0;

  // Can it take this value of another table as it is? Ask once for each.
  virtual bool TakesCompressed(const CompressedValue& value) = 0;
  // Like Add, for a put whose value comes from a verified block.
  // Requires: TakesCompressed.
  virtual absl::Status AddCompressed(const InternalKeyView& key,
                                     const CompressedValue& value) = 0;

  // Adds range deletes to the table. Call it at most once, before Finish.
  virtual void SetRangeDeletes(RangeDeletes range_deletes) = 0;
  // Names the files of its blob references. Call it before Finish.
  virtual void SetBlobFiles(std::span<const BlobUse> uses) = 0;
  // Sets TableProperties::has_write_times. Call it before Finish.
  virtual void SetHasWriteTimes() = 0;
  // Sets TableProperties::step. Call it before Finish.
  virtual void SetStepNotes(const StepNotes& notes) = 0;

  // Writes the rest, syncs and closes the file. The caller must sync the
  // directory. `largest_limit` is the limit for the largest end (table_ends.h).
  // Requires: at least one entry was added.
  virtual absl::StatusOr<TableSummary> Finish(
      const std::optional<EndLimit>& largest_limit) = 0;
  absl::StatusOr<TableSummary> Finish() { return Finish(std::nullopt); }

  // The approximate size of the file if it were finished now. Blocks that wait
  // for a dictionary of zstd count with their uncompressed size.
  virtual uint64_t EstimatedFileSize() const = 0;
  virtual uint64_t entries() const = 0;
};

}  // namespace lissom

#endif  // LISSOM_TABLE_TABLE_BUILDER_H_
