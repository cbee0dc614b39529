// ValuePacker makes packed blocks of drafts (packed_block.h). It compresses the
// values that are not compressed yet: with a dictionary if they fit into a
// frame, and otherwise with zstd. Merge operands stay as they are, because each
// compaction reads them.
//
// Each value is decompressed and compared at once. A mistake would otherwise be
// copied from table to table, always with a right checksum.
//
// Threads: thread-compatible.
#ifndef LISSOM_TABLE_PACKED_VALUE_PACKER_H_
#define LISSOM_TABLE_PACKED_VALUE_PACKER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "table/block/block_dictionary.h"
#include "table/packed/dictionary_chooser.h"
#include "table/packed/known_dictionaries.h"
#include "table/packed/packed_block.h"
#include "table/packed/table_dictionaries.h"

namespace lissom {

class ValuePacker {
 public:
  ValuePacker(Packing packing, int zstd_level,
              std::shared_ptr<TableDictionaries> of_table =
                  std::make_shared<TableDictionaries>())
      : packing_(std::move(packing)),
        zstd_level_(zstd_level),
        of_table_(std::move(of_table)) {}
  ValuePacker(const ValuePacker&) = delete;
  ValuePacker& operator=(const ValuePacker&) = delete;

  // Returns one for the same table, for another thread.
  std::unique_ptr<ValuePacker> Twin() const;

  // May a draft have this value? Not if its dictionary is rare, or the table
  // has too many. Call it once for each value.
  bool TakesCopy(const CompressedValue& value) {
    return value.dictionary == nullptr || of_table_->Has(*value.dictionary) ||
           TakesDictionaryOf(value);
  }
  // Those that drafts and results may use.
  ValueDictionaries dictionaries() const { return of_table_->all(); }

  // Says that the table is large enough for dictionaries, and shows its first
  // drafts. Until then no result uses one.
  void UseDictionaries(std::span<const std::string_view> drafts);
  bool saves_space() const { return packing_.saves_space; }
  // For all that the table compresses itself. A smaller saving than 33% is not
  // worth the time that each read needs to decode it, unless space is short or
  // the data has fixed steps.
  LeastSaving least_saving(bool has_fixed_steps = false) const {
    return saves_space() || has_fixed_steps ? LeastSaving::kEighth
                                            : LeastSaving::kThird;
  }

  enum class Content : uint8_t {
    kUnsuited,    // Its entries are small, or mostly keys or operands.
    kLargeValue,  // One entry, which is for zstd.
    kCopies,      // Nothing is left to compress with a dictionary.
    kNewValues,
  };
  // Makes `draft` the current one. It must live as long as it is that.
  Content Take(std::string_view draft);
  // The next three are for the current draft, unless that is kUnsuited. Learn
  // gets each draft once, even if it will not be packed.
  void Learn() {
    if (!for_dictionary_.empty()) chooser_.Next(for_dictionary_);
  }
  // False: it does not shrink enough, or a value has failed its check.
  bool Pack(std::string* out);
  // With a dictionary of its values. Null: they have none.
  FrameEncoder* EncoderForDraft();

  uint64_t check_failures() const { return check_failures_; }  // Blocks.

 private:
  bool TakesDictionaryOf(const CompressedValue& value);
  // Returns its compressed form, or none if it does not shrink.
  CompressedValue Compress(std::string_view value);
  bool UnpacksTo(const CompressedValue& compressed, std::string_view value);
  void FinishBlock(std::string* out);

  const Packing packing_;
  const int zstd_level_;
  const std::shared_ptr<TableDictionaries> of_table_;
  DictionaryChooser chooser_{packing_, *of_table_};
  bool uses_dictionaries_ = false;
  // The bytes of the values that were not copied, by their dictionary's id.
  std::vector<std::pair<uint32_t, size_t>> refused_;
  uint64_t check_failures_ = 0;

  // The current draft.
  std::string_view draft_;
  PackedBlock block_;
  struct Entry {
    std::string_view value;  // To be compressed. Empty: there is none.
    ExpiryTime expiry = 0;
    std::string_view rest;  // What the key block gets.
  };
  std::vector<Entry> entries_;
  bool has_only_copies_ = false;
  std::vector<ValueSample> for_dictionary_;

  PackedBlockBuilder builder_;
  std::string compressed_;  // Scratch.
  std::string scratch_;     // It only grows, so it is filled only once.
};

}  // namespace lissom

#endif  // LISSOM_TABLE_PACKED_VALUE_PACKER_H_
