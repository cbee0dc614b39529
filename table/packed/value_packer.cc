#include "table/packed/value_packer.h"

#include <algorithm>

#include "table/block/single_entry.h"
#include "util/memory/compression.h"
#include "util/search.h"

namespace lissom {
namespace {

// Smaller entries gain much from their neighbours, and compactions spend their
// time on other work.
constexpr size_t kMinMeanEntryBytes = 192;

}  // namespace

[[gnu::cold]] std::unique_ptr<ValuePacker> ValuePacker::Twin() const {
  auto twin = std::make_unique<ValuePacker>(packing_, zstd_level_, of_table_);
  twin->uses_dictionaries_ = uses_dictionaries_;
  return twin;
}

bool ValuePacker::TakesDictionaryOf(const CompressedValue& value) {
  constexpr size_t kRareBytes = size_t{64} << 10;
  const ValueDictionary& dictionary = *value.dictionary;
  const size_t limit = packing_.saves_space ? kMaxValueDictionaries
                                            : TableDictionaries::kForCopies;
  if (packing_.known == nullptr || packing_.IsTooOld(dictionary) ||
      dictionaries().size() >= limit)
    return false;
  if (!packing_.known->Has(dictionary)) {
    auto seen = std::ranges::find(refused_, dictionary.id(),
                                  &std::pair<uint32_t, size_t>::first);
    if (seen == refused_.end())
      seen = refused_.emplace(seen, dictionary.id(), 0);
    seen->second += value.size;
    if (seen->second < kRareBytes) return false;
  }
  if (!of_table_->Add(dictionary, limit)) return false;
  packing_.known->Use({.dictionary = dictionary.shared_from_this()});
  return true;
}

[[gnu::cold]] void ValuePacker::UseDictionaries(
    std::span<const std::string_view> drafts) {
  uses_dictionaries_ = packing_.known != nullptr;
  std::vector<ValueSample> values;
  for (const std::string_view draft : drafts) {
    if (Take(draft) != Content::kNewValues) continue;
    values.insert(values.end(), for_dictionary_.begin(), for_dictionary_.end());
  }
  if (!values.empty()) chooser_.Begin(values);
}

[[gnu::cold]] FrameEncoder* ValuePacker::EncoderForDraft() {
  const ValueDictionary* dictionary = chooser_.dictionary();
  for (const CompressedValue& copy : block_.values()) {
    if (copy.dictionary != nullptr) dictionary = copy.dictionary;
  }
  return dictionary == nullptr
             ? nullptr
             : &chooser_.EncoderOf(dictionary->shared_from_this());
}

ValuePacker::Content ValuePacker::Take(std::string_view draft) {
  const bool has_copies = PackedBlock::HeadOf(draft).has_value();
  if (has_copies ? block_.Parse(draft, dictionaries()).what != nullptr
                 : draft.size() < kMinMeanEntryBytes *
                                      DecodeFixed32(
                                          &draft[DataBlockBytes::kCountAt]) ||
                       block_.ParsePlain(draft)) {
    return Content::kUnsuited;
  }
  draft_ = draft;
  const DataBlockBytes& keys = block_.keys();
  entries_.resize(keys.count());
  for_dictionary_.clear();
  size_t copied_bytes = 0;
  size_t new_bytes = 0;
  for (size_t i = 0; i < keys.count(); ++i) {
    Entry& entry = entries_[i] = {.value = {}, .rest = keys.entry(i)};
    const CompressedValue& copy = block_.values()[i];
    if (copy.dictionary != nullptr && !uses_dictionaries_)
      return Content::kUnsuited;
    copied_bytes += copy.size;
    if (entry.rest.size() < kMinPackedValueBytes) continue;
    auto [suffix, value] = keys.PartsOf(i);
    if (value.size() < kMinPackedValueBytes || value.size() >= kLargeEntryBytes)
      continue;
    if (keys.kind(i) == EntryKind::kPutWithExpiry) {
      entry.expiry = ExpiryOf(value);
      value = WithoutExpiry(value);
    } else if (keys.kind(i) != EntryKind::kPut) {
      continue;
    }
    if (value.size() <= kMaxFrameBytes) {
      if (!uses_dictionaries_) continue;
      for_dictionary_.push_back(
          {.value = value, .key = suffix, .key_prefix = keys.prefix()});
    }
    entry.value = value;
    new_bytes += value.size();
  }
  has_only_copies_ = new_bytes == 0;
  if (copied_bytes + new_bytes < block_.raw_size() / 4 * 3)
    return Content::kUnsuited;
  if (keys.count() == 1 && copied_bytes + new_bytes > kMaxFrameBytes)
    return Content::kLargeValue;
  if (packing_.saves_space && new_bytes > copied_bytes)
    return Content::kUnsuited;
  return for_dictionary_.empty() ? Content::kCopies : Content::kNewValues;
}

CompressedValue ValuePacker::Compress(std::string_view value) {
  CompressedValue result = {.size = value.size(), .bytes = value};
  if (value.size() > kMaxFrameBytes) {
    for (const int level : {zstd_level_, kEntropyCodingLevel}) {
      if (!lissom::Compress(level, value, &compressed_)) return {};
      result.bytes = compressed_;
      if (IsWorthStoring(value.size(), compressed_.size(), LeastSaving::kThird))
        break;
    }
  } else if (chooser_.dictionary() != nullptr) {
    result.dictionary = chooser_.dictionary();
    result.bytes = chooser_.encoder().Encode(value);
  }
  const bool has_fixed_steps =
      result.dictionary != nullptr &&
      result.dictionary->encoding() == FrameEncoding::kFixed;
  return IsWorthStoring(value.size(), result.bytes.size(),
                        least_saving(has_fixed_steps))
             ? result
             : CompressedValue();
}

bool ValuePacker::UnpacksTo(const CompressedValue& compressed,
                            std::string_view value) {
  const size_t room = compressed.raw_size() + FrameDecoder::kOutputSlack;
  if (scratch_.size() < room) scratch_.resize(room);
  return !Unpack(compressed, scratch_.data()) && scratch_.starts_with(value);
}

// The block needs to save only an eighth, so that values that were packed with
// that limit are still copied, and their tables do not grow.
bool ValuePacker::Pack(std::string* out) {
  if (has_only_copies_) {
    out->assign(draft_);
    return MayStore(block_.raw_size(), out->size(), LeastSaving::kEighth);
  }
  builder_.Clear();
  size_t raw_bytes = 0;  // Of the values for the dictionary.
  size_t stored_bytes = 0;
  for (size_t i = 0; i < entries_.size(); ++i) {
    Entry& entry = entries_[i];
    if (block_.values()[i].size != 0) builder_.Add(i, block_.values()[i]);
    if (entry.value.empty()) continue;
    CompressedValue compressed = Compress(entry.value);
    if (entry.value.size() <= kMaxFrameBytes) {
      raw_bytes += entry.value.size();
      stored_bytes +=
          (compressed.size != 0 ? compressed.bytes : entry.value).size();
    }
    if (compressed.size == 0) continue;
    if (!UnpacksTo(compressed, entry.value)) {
      ++check_failures_;
      return false;
    }
    compressed.expiry = entry.expiry;
    builder_.Add(i, compressed);
    entry.rest = {entry.rest.data(), entry.value.data()};
  }
  if (raw_bytes != 0) chooser_.NoteResult(raw_bytes, stored_bytes);
  if (builder_.empty()) return false;
  FinishBlock(out);
  return MayStore(block_.raw_size(), out->size(), LeastSaving::kEighth);
}

void ValuePacker::FinishBlock(std::string* out) {
  const DataBlockBytes& keys = block_.keys();
  size_t entry_bytes = 0;
  for (const Entry& entry : entries_) entry_bytes += entry.rest.size();
  const size_t size = keys.SizeWith(keys.all(), entry_bytes);
  if (scratch_.size() < size) scratch_.resize(size);
  keys.Rewrite(
      keys.all(), entry_bytes, scratch_.data(),
      [this](size_t i, char* to) { return CopyShort(entries_[i].rest, to); });
  builder_.Finish({scratch_.data(), size}, out);
}

}  // namespace lissom
