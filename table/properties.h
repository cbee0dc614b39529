// TableProperties describes a table. It is stored as tagged fields in the last
// block before the footer (table/FORMAT.md lists the tags).
//
// A field is a varint tag, a varint length and its bytes. A reader that does
// not know an odd tag refuses the table. It skips an even tag that it does not
// know. Tags are in increasing order, each at most once. They are never reused.
#ifndef LISSOM_TABLE_PROPERTIES_H_
#define LISSOM_TABLE_PROPERTIES_H_

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "table/block/bloom_filter.h"
#include "table/format/blob_reference.h"
#include "table/format/format.h"
#include "table/format/internal_key.h"
#include "util/file_id.h"

namespace lissom {

// An input of the compaction that wrote a table. The id alone would not say
// which table it is, because one file can be ingested twice.
struct ReplacedTable {
  uint64_t number = 0;
  FileId id = {};
  friend bool operator==(const ReplacedTable&, const ReplacedTable&) = default;
};

// A table of which compactions have replaced only the first entries. It is not
// described by a key, because that key may have to be erased later.
struct PartialTable {
  uint64_t number = 0;
  uint64_t steps = 0;    // How many steps have ended inside the table.
  uint64_t entries = 0;  // So many entries at the end of its file are left.
  friend auto operator<=>(const PartialTable&, const PartialTable&) = default;
};

// Tells a repair which of the tables in `replaces` may have stayed, because
// the compaction ran in steps.
struct StepNotes {
  // The numbers of those that begin after this table.
  std::vector<uint64_t> unreached = {};
  // All partial tables of the column family when the step began.
  std::vector<PartialTable> before = {};
  // Only in the last table of a step: the tables inside which it has ended.
  std::vector<PartialTable> after = {};
};

// The two copies of a dictionary of packed values.
struct DictionaryCopies {
  BlockHandle spare;  // Before the first data block that uses it.
  BlockHandle in_tail = {};
};

struct TableProperties {
  std::string comparator;
  bool has_heads = false;
  uint64_t entries = 0;
  uint64_t tombstones = 0;
  uint64_t raw_key_bytes = 0;
  uint64_t raw_value_bytes = 0;
  uint64_t data_blocks = 0;
  uint64_t data_bytes = 0;  // Where the data blocks end.
  InternalKey smallest;     // The ends: see table_ends.h.
  InternalKey largest;
  SequenceNumber smallest_sequence = kMaxSequence;
  SequenceNumber largest_sequence = 0;
  Codec codec = Codec::kNone;  // Single blocks may have another one.
  FilterId filter = FilterId::kNone;
  // Set if blocks were compressed with a dictionary.
  std::optional<BlockHandle> dictionary = std::nullopt;
  std::optional<BlockHandle> range_deletes = std::nullopt;  // Set if any exist.
  // The column family. The default one has the id 0, and no name here.
  uint64_t family = 0;
  std::string family_name = {};
  // The filters also have the prefixes of this length. 0: they have none, or
  // those of an unknown extractor.
  uint64_t prefix_length = 0;
  // For repairs. TableReader does not keep them.
  std::vector<ReplacedTable> replaces = {};
  StepNotes step = {};
  bool external = false;  // Written by SstFileWriter.
  // For repairs: no table that counts has older versions of its keys. Set only
  // if sequences were raised.
  bool is_bottommost = false;
  // For repairs. Not 0: the table has only the range deletes of a flush, and
  // this is the sequence of an entry in the flush's second table.
  SequenceNumber second_half = 0;
  // A key, or a bound of a range delete, has more than kMaxShortKeyBytes.
  bool has_long_keys = false;
  std::vector<BlobUse> blob_files = {};  // Those that its references name.
  std::vector<DictionaryCopies> value_dictionaries = {};  // Only with kPacked.
  // Each value of this external file ends with a write time
  // (db/ingest/external_file.h).
  bool has_write_times = false;
  // One of its dictionaries has FrameEncoding::kFixed. An older release would
  // take that dictionary for corruption, so this makes it reject the table.
  bool has_fixed_steps = false;

  void AppendTo(std::string* to) const;
  // If the file says that an unknown filter may be ignored, `filter` is kNone.
  Flaw Decode(std::string_view bytes);
  // Is `dictionary`, if there is one, for frames and not for zstd?
  bool may_have_frames() const {
    return codec == Codec::kFrames || codec == Codec::kPacked;
  }
  // A table with frames begins with a copy of its dictionary. That of a
  // dictionary for zstd is no block: see block/spare_dictionary.h.
  std::optional<BlockHandle> SpareDictionary() const;
  // The blocks with dictionaries of any kind, in the order of the file: those
  // before and between the data blocks, and those in the tail.
  std::vector<BlockHandle> SpareDictionaries() const;
  std::vector<BlockHandle> TailDictionaries() const;
  // Adds `shift` to all sequences, modulo 2^64.
  void ShiftSequences(uint64_t shift);
};

}  // namespace lissom

#endif  // LISSOM_TABLE_PROPERTIES_H_
