#include "table/properties.h"

#include "table/format/table_ends.h"
#include "table/packed/value_dictionary.h"
#include "util/coding.h"

namespace lissom {
namespace {

// A reader must know all odd tags in the file.
enum Tag : uint64_t {
  kComparator = 1,
  // Filter id, then 1 if a reader that does not know it may ignore the filter.
  kFilter = 3,
  kHasHeads = 4,
  kEntries = 6,
  kTombstones = 8,
  kRawKeyBytes = 10,
  kRawValueBytes = 12,
  kDataBlocks = 14,
  kDataBytes = 16,
  kSmallest = 18,
  kLargest = 20,
  kSmallestSequence = 22,
  kLargestSequence = 24,
  kCodec = 26,
  kDictionary = 27,  // Offset and size, both varints.
  kFamily = 28,
  kRangeDeletes = 29,  // As kDictionary.
  kFamilyName = 30,
  kPrefixExtractor = 32,  // Its kind and its length, both varints.
  kReplaces = 34,         // For each table a varint number, and its id.
  kExternal = 36,
  kBlobFiles = 37,
  kIsBottommost = 38,
  kFrameDictionary = 39,  // As kDictionary.
  kSecondHalf = 40,
  kHasLongKeys = 41,
  kPackedValues = 43,  // For each dictionary two offsets and its size.
  kHasWriteTimes = 44,
  kPartialBefore = 51,  // For each table three varints.
  kUnreached = 52,      // For each table a varint.
  kPartialAfter = 53,   // As kPartialBefore.
};

constexpr uint64_t kFixedLengthExtractor = 1;

void PutBytes(std::string* to, uint64_t tag, std::string_view bytes) {
  AppendVarint64(to, tag);
  AppendLengthPrefixed(to, bytes);
}

void PutNumber(std::string* to, uint64_t tag, uint64_t number) {
  AppendVarint64(to, tag);
  AppendVarint64(to, VarintLength(number));
  AppendVarint64(to, number);
}

void PutKey(std::string* to, uint64_t tag, const InternalKey& key) {
  AppendVarint64(to, tag);
  AppendVarint64(to, key.user_key.size() + sizeof key.trailer);
  to->append(key.user_key);
  AppendFixed64(to, key.trailer);
}

void PutHandle(std::string* to, uint64_t tag,
               const std::optional<BlockHandle>& handle) {
  if (!handle.has_value()) return;
  std::string place;
  AppendVarint64(&place, handle->offset);
  AppendVarint64(&place, handle->stored_size);
  PutBytes(to, tag, place);
}

void PutExtractor(std::string* to, uint64_t length) {
  if (length == 0) return;
  std::string field;
  AppendVarint64(&field, kFixedLengthExtractor);
  AppendVarint64(&field, length);
  PutBytes(to, kPrefixExtractor, field);
}

void PutReplaced(std::string* to, const std::vector<ReplacedTable>& tables) {
  if (tables.empty()) return;
  std::string field;
  for (const ReplacedTable& table : tables) {
    AppendVarint64(&field, table.number);
    AppendFixed64(&field, table.id.high);
    AppendFixed64(&field, table.id.low);
  }
  PutBytes(to, kReplaces, field);
}

void PutPartial(std::string* to, uint64_t tag,
                const std::vector<PartialTable>& tables) {
  std::string field;
  for (const PartialTable& table : tables) {
    for (const uint64_t number : {table.number, table.steps, table.entries})
      AppendVarint64(&field, number);
  }
  if (!field.empty()) PutBytes(to, tag, field);
}

void PutStepNotes(std::string* to, const StepNotes& notes) {
  PutPartial(to, kPartialBefore, notes.before);
  std::string field;
  for (const uint64_t number : notes.unreached) AppendVarint64(&field, number);
  if (!field.empty()) PutBytes(to, kUnreached, field);
  PutPartial(to, kPartialAfter, notes.after);
}

bool GetPartial(std::string_view bytes, std::vector<PartialTable>* tables) {
  for (Decoder in(bytes); !in.empty();) {
    PartialTable& table = tables->emplace_back();
    if (!in.ReadVarint64(&table.number) || !in.ReadVarint64(&table.steps) ||
        !in.ReadVarint64(&table.entries)) {
      return false;
    }
  }
  return true;
}

bool GetNumbers(std::string_view bytes, std::vector<uint64_t>* numbers) {
  for (Decoder in(bytes); !in.empty();) {
    if (!in.ReadVarint64(&numbers->emplace_back())) return false;
  }
  return true;
}

void PutDictionaries(std::string* to,
                     const std::vector<DictionaryCopies>& dictionaries) {
  std::string field;
  for (const DictionaryCopies& copies : dictionaries) {
    AppendVarint64(&field, copies.spare.offset);
    AppendVarint64(&field, copies.in_tail.offset);
    AppendVarint64(&field, copies.in_tail.stored_size);
  }
  PutBytes(to, kPackedValues, field);
}

bool GetDictionaries(std::string_view bytes,
                     std::vector<DictionaryCopies>* dictionaries) {
  for (Decoder in(bytes); !in.empty();) {
    uint64_t spare, in_tail;
    uint32_t size;
    if (dictionaries->size() == kMaxValueDictionaries ||
        !in.ReadVarint64(&spare) || !in.ReadVarint64(&in_tail) ||
        !in.ReadVarint32(&size) || size > kMaxFrameBytes) {
      return false;
    }
    dictionaries->push_back(
        {.spare = {spare, size, size}, .in_tail = {in_tail, size, size}});
  }
  return true;
}

bool GetNumber(std::string_view bytes, uint64_t* number) {
  Decoder in(bytes);
  return in.ReadVarint64(number) && in.empty();
}

bool GetFlag(std::string_view bytes, bool* flag) {
  uint64_t number = 0;
  if (!GetNumber(bytes, &number)) return false;
  *flag = number != 0;
  return true;
}

bool GetKey(std::string_view bytes, InternalKey* key) {
  if (bytes.size() < sizeof key->trailer) return false;
  const size_t size = bytes.size() - sizeof key->trailer;
  key->user_key.assign(bytes.substr(0, size));
  key->trailer = DecodeFixed64(bytes.data() + size);
  return true;
}

bool GetHandle(std::string_view bytes, uint64_t max_size,
               std::optional<BlockHandle>* handle) {
  Decoder in(bytes);
  uint64_t offset, size;
  if (!in.ReadVarint64(&offset) || !in.ReadVarint64(&size) || !in.empty() ||
      size > max_size) {
    return false;
  }
  const auto stored = static_cast<uint32_t>(size);
  *handle = {.offset = offset, .stored_size = stored, .raw_size = stored};
  return true;
}

bool GetExtractor(std::string_view bytes, uint64_t* length) {
  Decoder in(bytes);
  uint64_t kind;
  return in.ReadVarint64(&kind) &&
         (kind != kFixedLengthExtractor || GetNumber(in.rest(), length));
}

bool GetReplaced(std::string_view bytes, std::vector<ReplacedTable>* tables) {
  for (Decoder in(bytes); !in.empty();) {
    ReplacedTable& table = tables->emplace_back();
    if (!in.ReadVarint64(&table.number) || !in.ReadFixed64(&table.id.high) ||
        !in.ReadFixed64(&table.id.low)) {
      return false;
    }
  }
  return true;
}

Flaw GetFilter(std::string_view bytes, FilterId* filter) {
  if (bytes.size() != 2) return {.what = "malformed property"};
  const auto id = static_cast<FilterId>(bytes[0]);
  const bool known = id == FilterId::kNone || id == FilterId::kBlockedBloom;
  if (!known && bytes[1] != 1) {
    return {.what = "filter of an unknown kind", .newer = true};
  }
  *filter = known ? id : FilterId::kNone;
  return {};
}

// Reads any property but the filter. False: it is malformed. nullopt: the tag
// is unknown.
std::optional<bool> GetProperty(uint64_t tag, std::string_view field,
                                TableProperties* to) {
  switch (tag) {
    case kComparator:
      to->comparator.assign(field);
      return true;
    case kHasHeads:
      return GetFlag(field, &to->has_heads);
    case kEntries:
      return GetNumber(field, &to->entries);
    case kTombstones:
      return GetNumber(field, &to->tombstones);
    case kRawKeyBytes:
      return GetNumber(field, &to->raw_key_bytes);
    case kRawValueBytes:
      return GetNumber(field, &to->raw_value_bytes);
    case kDataBlocks:
      return GetNumber(field, &to->data_blocks);
    case kDataBytes:
      return GetNumber(field, &to->data_bytes);
    case kSmallest:
      return GetKey(field, &to->smallest);
    case kLargest:
      return GetKey(field, &to->largest);
    case kSmallestSequence:
      return GetNumber(field, &to->smallest_sequence);
    case kLargestSequence:
      return GetNumber(field, &to->largest_sequence);
    case kCodec: {
      uint64_t number = 0;
      if (!GetNumber(field, &number)) return false;
      to->codec = static_cast<Codec>(number);
      return true;
    }
    case kDictionary:
    case kFrameDictionary:
      return GetHandle(field, kMaxBlockSize, &to->dictionary);
    case kFamily:
      return GetNumber(field, &to->family);
    case kFamilyName:
      to->family_name.assign(field);
      return true;
    case kRangeDeletes:
      return GetHandle(field, kMaxRangeDeletesSize, &to->range_deletes);
    case kPrefixExtractor:
      return GetExtractor(field, &to->prefix_length);
    case kReplaces:
      return GetReplaced(field, &to->replaces);
    case kExternal:
      return GetFlag(field, &to->external);
    case kBlobFiles:
      return DecodeBlobUses(field, &to->blob_files);
    case kIsBottommost:
      return GetFlag(field, &to->is_bottommost);
    case kSecondHalf:
      return GetNumber(field, &to->second_half);
    case kHasLongKeys:
      return GetFlag(field, &to->has_long_keys);
    case kPackedValues:
      return to->codec == Codec::kPacked &&
             GetDictionaries(field, &to->value_dictionaries);
    case kHasWriteTimes:
      return GetFlag(field, &to->has_write_times);
    case kPartialBefore:
      return GetPartial(field, &to->step.before);
    case kUnreached:
      return GetNumbers(field, &to->step.unreached);
    case kPartialAfter:
      return GetPartial(field, &to->step.after);
    default:
      return std::nullopt;
  }
}

}  // namespace

void TableProperties::AppendTo(std::string* to) const {
  PutBytes(to, kComparator, comparator);
  const char filter_field[] = {static_cast<char>(filter), 1};
  PutBytes(to, kFilter, {filter_field, sizeof filter_field});
  PutNumber(to, kHasHeads, has_heads ? 1 : 0);
  PutNumber(to, kEntries, entries);
  PutNumber(to, kTombstones, tombstones);
  PutNumber(to, kRawKeyBytes, raw_key_bytes);
  PutNumber(to, kRawValueBytes, raw_value_bytes);
  PutNumber(to, kDataBlocks, data_blocks);
  PutNumber(to, kDataBytes, data_bytes);
  PutKey(to, kSmallest, smallest);
  PutKey(to, kLargest, largest);
  PutNumber(to, kSmallestSequence, smallest_sequence);
  PutNumber(to, kLargestSequence, largest_sequence);
  PutNumber(to, kCodec, static_cast<uint64_t>(codec));
  if (!may_have_frames()) PutHandle(to, kDictionary, dictionary);
  if (family != 0) PutNumber(to, kFamily, family);
  PutHandle(to, kRangeDeletes, range_deletes);
  if (family != 0) PutBytes(to, kFamilyName, family_name);
  PutExtractor(to, prefix_length);
  PutReplaced(to, replaces);
  if (external) PutNumber(to, kExternal, 1);
  if (!blob_files.empty()) {
    std::string uses;
    AppendBlobUses(blob_files, &uses);
    PutBytes(to, kBlobFiles, uses);
  }
  if (is_bottommost) PutNumber(to, kIsBottommost, 1);
  if (may_have_frames()) PutHandle(to, kFrameDictionary, dictionary);
  if (second_half != 0) PutNumber(to, kSecondHalf, second_half);
  if (has_long_keys) PutNumber(to, kHasLongKeys, 1);
  if (codec == Codec::kPacked) PutDictionaries(to, value_dictionaries);
  if (has_write_times) PutNumber(to, kHasWriteTimes, 1);
  PutStepNotes(to, step);
}

std::optional<BlockHandle> TableProperties::SpareDictionary() const {
  std::optional<BlockHandle> spare;
  if (may_have_frames()) spare = dictionary;
  if (spare.has_value()) spare->offset = 0;
  return spare;
}

std::vector<BlockHandle> TableProperties::SpareDictionaries() const {
  std::vector<BlockHandle> blocks;
  if (const auto spare = SpareDictionary()) blocks.push_back(*spare);
  for (const auto& copies : value_dictionaries) blocks.push_back(copies.spare);
  return blocks;
}

std::vector<BlockHandle> TableProperties::TailDictionaries() const {
  std::vector<BlockHandle> blocks;
  if (dictionary.has_value()) blocks.push_back(*dictionary);
  for (const auto& copies : value_dictionaries)
    blocks.push_back(copies.in_tail);
  return blocks;
}

void TableProperties::ShiftSequences(uint64_t shift) {
  smallest_sequence += shift;
  largest_sequence += shift;
  ShiftEnd(shift, &smallest);
  ShiftEnd(shift, &largest);
}

Flaw TableProperties::Decode(std::string_view bytes) {
  const Flaw malformed = {.what = "malformed property"};
  Decoder in(bytes);
  uint64_t last = 0;
  while (!in.empty()) {
    uint64_t tag;
    std::string_view field;
    if (!in.ReadVarint64(&tag) || !in.ReadLengthPrefixed(&field)) {
      return malformed;
    }
    if (tag <= last) return {.what = "properties out of order"};
    last = tag;
    if (tag == kFilter) {
      if (Flaw flaw = GetFilter(field, &filter)) return flaw;
      continue;
    }
    const std::optional<bool> is_valid = GetProperty(tag, field, this);
    if (!is_valid.has_value() && tag % 2 == 1) {
      return {.what = "unknown required property", .newer = true};
    }
    if (!is_valid.value_or(true)) return malformed;
  }
  return {};
}

}  // namespace lissom
