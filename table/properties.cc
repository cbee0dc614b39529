#include "table/properties.h"

#include <type_traits>

#include "table/format/field_values.h"
#include "table/format/table_ends.h"
#include "table/packed/value_dictionary.h"
#include "util/coding.h"

namespace lissom {
namespace {

// The tags that need more than the type of their member to be read.
constexpr uint64_t kFilterTag = 3;
constexpr uint64_t kRangeDeletesTag = 29;
constexpr uint64_t kPrefixExtractorTag = 32;  // Its kind precedes its length.
constexpr uint64_t kPackedValuesTag = 43;

constexpr uint64_t kFixedLengthExtractor = 1;

// Calls visit(tag, member, is_written) for each property, in the order of the
// tags. A reader must know all odd tags in the file.
void ForEachProperty(auto& p, auto visit) {
  visit(1, p.comparator, true);
  visit(kFilterTag, p.filter, true);
  visit(4, p.has_heads, true);
  visit(6, p.entries, true);
  visit(8, p.tombstones, true);
  visit(10, p.raw_key_bytes, true);
  visit(12, p.raw_value_bytes, true);
  visit(14, p.data_blocks, true);
  visit(16, p.data_bytes, true);
  visit(18, p.smallest, true);
  visit(20, p.largest, true);
  visit(22, p.smallest_sequence, true);
  visit(24, p.largest_sequence, true);
  visit(26, p.codec, true);
  visit(27, p.dictionary, p.dictionary.has_value() && !p.may_have_frames());
  visit(28, p.family, p.family != 0);
  visit(kRangeDeletesTag, p.range_deletes, p.range_deletes.has_value());
  visit(30, p.family_name, p.family != 0);
  visit(kPrefixExtractorTag, p.prefix_length, p.prefix_length != 0);
  visit(34, p.replaces, !p.replaces.empty());
  visit(36, p.external, p.external);
  visit(37, p.blob_files, !p.blob_files.empty());
  visit(38, p.is_bottommost, p.is_bottommost);
  visit(39, p.dictionary, p.dictionary.has_value() && p.may_have_frames());
  visit(40, p.second_half, p.second_half != 0);
  visit(41, p.has_long_keys, p.has_long_keys);
  visit(kPackedValuesTag, p.value_dictionaries, p.codec == Codec::kPacked);
  visit(44, p.has_write_times, p.has_write_times);
  visit(45, p.has_fixed_steps, p.has_fixed_steps);
  visit(51, p.step.before, !p.step.before.empty());
  visit(52, p.step.unreached, !p.step.unreached.empty());
  visit(53, p.step.after, !p.step.after.empty());
}

void PutValue(std::string* to, const auto& value) { fields::Append(to, value); }

void PutValue(std::string* to, Codec codec) {
  fields::Append(to, static_cast<uint64_t>(codec));
}

// The 1 lets a reader that does not know the filter ignore it.
void PutValue(std::string* to, FilterId filter) {
  to->append({static_cast<char>(filter), 1});
}

void PutValue(std::string* to, const std::optional<BlockHandle>& block) {
  if (block) fields::AppendAll(to, block->offset, block->stored_size);
}

void PutValue(std::string* to, const ReplacedTable& table) {
  fields::AppendAll(to, table.number, table.id);
}

void PutValue(std::string* to, const PartialTable& table) {
  fields::AppendAll(to, table.number, table.steps, table.entries);
}

void PutValue(std::string* to, const DictionaryCopies& copies) {
  fields::AppendAll(to, copies.spare.offset, copies.in_tail.offset,
                    copies.in_tail.stored_size);
}

void PutValue(std::string* to, const std::vector<BlobUse>& uses) {
  AppendBlobUses(uses, to);
}

template <typename T>
void PutValue(std::string* to, const std::vector<T>& list) {
  for (const T& value : list) PutValue(to, value);
}

// Each GetValue reads a whole field, and returns false if it is malformed.
template <typename T>
bool GetValue(std::string_view field, T* value) {
  if constexpr (std::is_enum_v<T> || std::is_same_v<T, bool>) {
    uint64_t number = 0;
    if (!fields::Decode(field, &number)) return false;
    *value = static_cast<T>(number);
    return true;
  } else {
    return fields::Decode(field, value);
  }
}

bool GetValue(std::string_view field, std::optional<BlockHandle>* handle,
              uint64_t max_size = kMaxBlockSize) {
  uint64_t offset = 0;
  uint32_t size = 0;
  if (!fields::Decode(field, &offset, &size) || size > max_size) return false;
  *handle = {.offset = offset, .stored_size = size, .raw_size = size};
  return true;
}

bool GetValue(std::string_view field, std::vector<BlobUse>* uses) {
  return DecodeBlobUses(field, uses);
}

bool GetElement(Decoder& in, uint64_t* n) { return in.ReadVarint64(n); }

bool GetElement(Decoder& in, ReplacedTable* table) {
  return fields::ReadAll(in, &table->number, &table->id);
}

bool GetElement(Decoder& in, PartialTable* table) {
  return fields::ReadAll(in, &table->number, &table->steps, &table->entries);
}

bool GetElement(Decoder& in, DictionaryCopies* copies) {
  uint64_t spare = 0, in_tail = 0;
  uint32_t size = 0;
  if (!fields::ReadAll(in, &spare, &in_tail, &size)) return false;
  *copies = {.spare = {spare, size, size}, .in_tail = {in_tail, size, size}};
  return size <= kMaxFrameBytes;
}

template <typename T>
bool GetValue(std::string_view field, std::vector<T>* list,
              size_t max_count = SIZE_MAX) {
  for (Decoder in(field); !in.empty();) {
    if (list->size() == max_count || !GetElement(in, &list->emplace_back()))
      return false;
  }
  return true;
}

bool GetExtractor(std::string_view bytes, uint64_t* length) {
  Decoder in(bytes);
  uint64_t kind;
  return in.ReadVarint64(&kind) &&
         (kind != kFixedLengthExtractor || fields::Decode(in.rest(), length));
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
  if (tag == kRangeDeletesTag)
    return GetValue(field, &to->range_deletes, kMaxRangeDeletesSize);
  if (tag == kPrefixExtractorTag)
    return GetExtractor(field, &to->prefix_length);
  if (tag == kPackedValuesTag) {
    return to->codec == Codec::kPacked &&
           GetValue(field, &to->value_dictionaries, kMaxValueDictionaries);
  }
  std::optional<bool> is_valid;
  // Inlined, so that each of the other properties costs only a comparison.
  const auto get = [&](uint64_t its_tag, auto& member, bool)
                       __attribute__((always_inline)) {
                         if (its_tag == tag)
                           is_valid = GetValue(field, &member);
                       };
  ForEachProperty(*to, get);
  return is_valid;
}

}  // namespace

void TableProperties::AppendTo(std::string* to) const {
  std::string field;
  ForEachProperty(*this, [&](uint64_t tag, const auto& value, bool is_written) {
    if (!is_written) return;
    field.clear();
    if (tag == kPrefixExtractorTag) PutValue(&field, kFixedLengthExtractor);
    PutValue(&field, value);
    AppendVarint64(to, tag);
    AppendLengthPrefixed(to, field);
  });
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
    if (tag == kFilterTag) {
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
