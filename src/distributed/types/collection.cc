#include "src/distributed/types/collection.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include "src/distributed/types/replies.h"
#include "util/coding.h"
#include "util/threads/sync_point.h"

namespace lissom::commands {
namespace {

constexpr char kCollectionFormat = 1;
constexpr size_t kCollectionHeaderBytes = 5;  // The format and the count.
constexpr size_t kMinEntryBytes = 2;
constexpr int kMaxLengthBits = 35;

// Reads a length and so many bytes, and moves `*at` behind them.
inline bool ReadEntryPart(std::string_view bytes, size_t* at,
                          std::string_view* part) {
  uint64_t length = 0;
  for (int shift = 0;; shift += 7) {
    if (*at >= bytes.size() || shift == kMaxLengthBits) return false;
    const uint64_t byte = static_cast<uint8_t>(bytes[(*at)++]);
    length |= (byte & 0x7f) << shift;
    if (byte < 0x80) break;
  }
  if (length > bytes.size() - *at) return false;
  *part = {bytes.data() + *at, length};
  *at += length;
  return true;
}

}  // namespace

double Entry::score() const {
  const auto score = std::bit_cast<double>(BigEndianHead(value));
  return std::isnan(score) ? 0 : score;
}

bool IsBeforeInSet(std::string_view a, std::string_view b) {
  LISSOM_SYNC_POINT("Collection:Step");  // Tests count them.
  const bool is_negative = a.starts_with('-');
  if (is_negative != b.starts_with('-')) return is_negative;
  if (is_negative) a.swap(b);
  return a.size() != b.size() ? a.size() < b.size() : a < b;
}

Collection::Walk::Walk(Collection& collection, Ranks ranks, Direction direction)
    : collection_(collection),
      is_forward_(direction == Direction::kForward),
      reaches_far_end_(is_forward_
                           ? ranks.first + ranks.count == collection.size()
                           : ranks.first == 0),
      left_(ranks.count) {
  if (left_ == 0) return;
  entry_.begin = entry_.end =
      collection.OffsetOf(ranks.first + (is_forward_ ? 0 : ranks.count));
  Read();
}

void Collection::Walk::Read() {
  entry_ = is_forward_ ? collection_.After(entry_.end)
                       : collection_.Before(entry_.begin);
  if (left_ > 1 || !reaches_far_end_) return;
  // Bytes are left over if the count is too low.
  if (is_forward_ ? entry_.end < collection_.entries_.size()
                  : entry_.begin > 0) {
    collection_.damaged_ = true;
  }
}

bool Collection::Open() {
  if (!CheckType(key_, type_, out_)) return false;
  is_open_ = true;
  if (!key_.exists()) return true;
  const std::string_view bytes = key_.bytes();
  if (bytes.size() > kCollectionHeaderBytes && bytes[0] == kCollectionFormat) {
    entries_ = bytes.substr(kCollectionHeaderBytes);
    size_ = DecodeFixed32(bytes.data() + 1);
    if (size_ > 0 && size_ <= entries_.size() / kMinEntryBytes) return true;
  }
  out_.Error(kDamagedValue);
  return false;
}

std::optional<Entry> Collection::Find(std::string_view name) {
  for (const Entry& entry : Entries()) {
    if (entry.name == name) return entry;
  }
  return std::nullopt;
}

Entry Collection::After(size_t offset) {
  LISSOM_SYNC_POINT("Collection:Step");
  Entry entry = {.begin = offset};
  size_t at = offset;
  if (!ReadEntryPart(entries_, &at, &entry.name) ||
      (has_values() && !ReadEntryPart(entries_, &at, &entry.value))) {
    return Fail(offset);
  }
  entry.end = at + VarintLength(at - offset);
  return entry.end <= entries_.size() ? entry : Fail(offset);
}

Entry Collection::Before(size_t offset) {
  size_t at = offset;
  uint64_t length = 0;
  for (int shift = 0;; shift += 7) {
    if (at == 0 || shift == kMaxLengthBits) return Fail(offset);
    const uint64_t byte = static_cast<uint8_t>(entries_[--at]);
    length |= (byte & 0x7f) << shift;
    if (byte < 0x80) break;
  }
  if (length > at) return Fail(offset);
  const Entry entry = After(at - length);
  return entry.end == offset ? entry : Fail(offset);
}

size_t Collection::OffsetOf(size_t index) {
  size_t offset = 0;
  if (index <= size_ / 2) {
    for (size_t i = 0; i < index; ++i) offset = After(offset).end;
  } else {
    offset = entries_.size();
    for (size_t i = size_; i > index; --i) offset = Before(offset).begin;
  }
  return offset;
}

Entry Collection::Fail(size_t offset) {
  damaged_ = true;
  return {.begin = offset, .end = offset};
}

void Editor::Insert(size_t offset, std::string_view name,
                    std::string_view value) {
  const size_t start = inserted_.size();
  AppendLengthPrefixed(&inserted_, name);
  if (collection_.has_values()) AppendLengthPrefixed(&inserted_, value);
  char length[kMaxVarint64Bytes];
  char* const end = EncodeVarint64(length, inserted_.size() - start);
  std::reverse(length, end);
  inserted_.append(length, static_cast<size_t>(end - length));
  Cut(offset, offset, 0).inserted += inserted_.size() - start;
  ++size_;
}

void Editor::Insert(size_t offset, const ScoredName& member) {
  char bytes[sizeof(double)] = {};
  size_t size = 0;
  // Like Redis's small sorted sets, it stores -0 as 0.
  uint64_t bits = member.score == 0 ? 0 : std::bit_cast<uint64_t>(member.score);
  for (; bits != 0; bits <<= 8) bytes[size++] = static_cast<char>(bits >> 56);
  Insert(offset, member.name, {bytes, size});
}

void Editor::Remove(Ranks ranks) {
  if (ranks.count == 0) return;
  Cut(collection_.OffsetOf(ranks.first),
      collection_.OffsetOf(ranks.first + ranks.count), ranks.count);
}

Editor::Splice& Editor::Cut(size_t begin, size_t end, size_t count) {
  const size_t last_end = splices_.empty() ? 0 : splices_.back().end;
  // Walks from the two ends can cross if the count is wrong.
  if (begin < last_end || end < begin) collection_.damaged_ = true;
  if (splices_.empty() || begin != last_end) splices_.push_back({begin});
  splices_.back().end = end;
  removed_bytes_ += end - begin;
  size_ -= count;
  return splices_.back();
}

bool Editor::Commit() {
  if (collection_.damaged_) return false;
  Key& key = collection_.key_;
  if (size_ == 0) {
    key.Delete();
    return true;
  }
  if (splices_.empty()) return true;
  const size_t bytes =
      kCollectionHeaderBytes + end() - removed_bytes_ + inserted_.size();
  if (!inserted_.empty() && !CheckValueSize(bytes, collection_.out_)) {
    return false;
  }
  if (!collection_.is_open_) {
    key.Overwrite(collection_.type_, Build(bytes));
  } else if (collection_.empty() || splices_.size() > 1) {
    key.Update(collection_.type_, Build(bytes));
  } else {
    std::string& value = key.Edit(collection_.type_);
    value.replace(kCollectionHeaderBytes + splices_[0].begin, removed_bytes_,
                  inserted_);
    EncodeFixed32(&value[1], static_cast<uint32_t>(size_));
  }
  return true;
}

std::string Editor::Build(size_t bytes) const {
  std::string value;
  value.reserve(bytes);
  value.push_back(kCollectionFormat);
  AppendFixed32(&value, static_cast<uint32_t>(size_));
  size_t kept = 0;
  size_t inserted = 0;
  for (const Splice& splice : splices_) {
    value.append(collection_.entries_.substr(kept, splice.begin - kept));
    value.append(inserted_, inserted, splice.inserted);
    kept = splice.end;
    inserted += splice.inserted;
  }
  value.append(collection_.entries_.substr(kept));
  return value;
}

// It sorts, because a client could choose names whose hashes collide.
Lookup::Lookup(Arguments args, size_t step) {
  slots_.reserve(args.size() / step + 1);
  for (size_t i = 0; i < args.size(); i += step) {
    slots_.push_back({.name = args[i], .first = i, .last = i});
  }
  std::sort(slots_.begin(), slots_.end(), [](const Slot& a, const Slot& b) {
    return IsBeforeInSet(a.name, b.name);
  });
  size_t distinct = 0;
  for (const Slot& slot : slots_) {
    if (distinct == 0 || slots_[distinct - 1].name != slot.name) {
      slots_[distinct++] = slot;
      continue;
    }
    Slot& same = slots_[distinct - 1];
    same.first = std::min(same.first, slot.first);
    same.last = std::max(same.last, slot.last);
  }
  slots_.resize(distinct);
}

std::vector<const Lookup::Slot*> Lookup::Search(Collection& collection) {
  std::vector<const Slot*> found;
  for (const Entry& entry : collection.Entries()) {
    const size_t index = slots_.size() == 1 ? 0 : IndexOf(entry.name);
    if (index == slots_.size()) continue;
    Slot& slot = slots_[index];
    if (slot.name != entry.name || slot.entry.has_value()) continue;
    slot.entry = entry;
    found.push_back(&slot);
    if (found.size() == slots_.size()) break;
  }
  return found;
}

size_t Lookup::IndexOf(std::string_view name) const {
  const auto it = std::partition_point(
      slots_.begin(), slots_.end(),
      [name](const Slot& slot) { return IsBeforeInSet(slot.name, name); });
  return static_cast<size_t>(it - slots_.begin());
}

void RunOnCollection(ValueType type, CollectionFunction function, Key& key,
                     Arguments args, Writer& out) {
  const size_t start = out.size();
  Collection collection(type, key, out);
  function(collection, args, out);
  if (!collection.damaged()) return;
  out.Truncate(start);
  out.Error(kDamagedValue);
}

}  // namespace lissom::commands
