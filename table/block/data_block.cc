#include "table/block/data_block.h"

#if defined(__SSE2__)
#include <emmintrin.h>
#elif defined(__AARCH64EL__) && defined(__ARM_NEON)
#include <arm_neon.h>
#endif

#include <algorithm>
#include <cstring>
#include <new>

#include "util/check.h"
#include "util/memory/prefetch.h"
#include "util/search.h"

namespace lissom {
namespace {

constexpr size_t kTagsAt = DataBlockLayout::kHeaderSize;
constexpr uint32_t kTagStep = 16;

// MatchTags compares the 16 tags at `tags` with `tag`, and returns 0 if none is
// equal. It reads 16 bytes. For any other result, FirstMatch returns the index
// of the first equal tag.
#if defined(__AARCH64EL__) && defined(__ARM_NEON)
// NEON cannot collect one bit of each byte. A narrowing shift collects four.
uint64_t MatchTags(const char* tags, uint8_t tag) {
  const uint8x16_t all = vld1q_u8(reinterpret_cast<const uint8_t*>(tags));
  const uint8x16_t equal = vceqq_u8(all, vdupq_n_u8(tag));
  const uint8x8_t nibbles = vshrn_n_u16(vreinterpretq_u16_u8(equal), 4);
  return vget_lane_u64(vreinterpret_u64_u8(nibbles), 0);
}

uint32_t FirstMatch(uint64_t match) {
  return static_cast<uint32_t>(__builtin_ctzll(match)) / 4;
}
#else
uint32_t MatchTags(const char* tags, uint8_t tag) {
#ifdef __SSE2__
  const __m128i all = _mm_loadu_si128(reinterpret_cast<const __m128i*>(tags));
  const __m128i want = _mm_set1_epi8(static_cast<char>(tag));
  return static_cast<uint32_t>(_mm_movemask_epi8(_mm_cmpeq_epi8(all, want)));
#else
  uint32_t match = 0;
  for (uint32_t i = 0; i < kTagStep; ++i) {
    match |= uint32_t{static_cast<uint8_t>(tags[i]) == tag} << i;
  }
  return match;
#endif
}

uint32_t FirstMatch(uint32_t match) {
  return static_cast<uint32_t>(__builtin_ctz(match));
}
#endif

// Is each of the `count` + 1 offsets of two bytes at least `min_step` larger
// than the one before? It has no early exit, so the compiler uses vectors.
bool OffsetsRise(const char* offsets, size_t count, uint16_t min_step) {
  uint16_t faults = 0;
  for (size_t i = 0; i < count; ++i) {
    const uint16_t begin = DecodeFixed16(offsets + 2 * i);
    const uint16_t end = DecodeFixed16(offsets + 2 * i + 2);
    faults |= end < begin ? 1 : 0;
    faults |= static_cast<uint16_t>(end - begin) < min_step ? 1 : 0;
  }
  return faults == 0;
}

}  // namespace

Ref<DataBlock> DataBlock::Allocate(size_t size, BlockMemory* memory) {
  static_assert(sizeof(DataBlock) <= kObjectSize);
  static_assert(BlockMemory::kAlignment == kCacheLine);
  const size_t bytes = kObjectSize + size + kSlack;
  void* place = memory != nullptr ? memory->Allocate(bytes) : nullptr;
  const bool pooled = place != nullptr;
  if (!pooled) {
    place = ::operator new (bytes, std::align_val_t{kCacheLine}, std::nothrow);
  }
  if (place == nullptr) return nullptr;
  std::memset(static_cast<char*>(place) + kObjectSize + size, 0, kSlack);
  return Ref<DataBlock>(::new (place) DataBlock(size, pooled));
}

void DataBlock::operator delete(DataBlock* block, std::destroying_delete_t) {
  const bool pooled = block->pooled_;
  block->~DataBlock();
  if (pooled) return BlockMemory::Free(block);
  ::operator delete (block, std::align_val_t{kCacheLine});
}

DataBlock::~DataBlock() { delete[] heads_.load(std::memory_order_relaxed); }

size_t DataBlock::charge() const {
  // A charge is constant, so it includes the heads before they are computed.
  return BlockMemory::TakenBy(kObjectSize + room_ + kSlack) +
         size_t{count_} * sizeof(uint32_t);
}

Flaw DataBlock::Parse(size_t size, uint64_t sequence_shift) {
  LISSOM_DCHECK(size <= room_);
  if (Flaw flaw = ParseHeader(size)) return flaw;
  trailer_base_ += sequence_shift << 8;
  if (Flaw flaw = CheckEntries(size - entries_at_)) return flaw;
  return CheckTrailers();
}

Flaw DataBlock::ParseHeader(size_t size) {
  if (size < kTagsAt || size > kMaxBlockSize) {
    return {.what = "data block has an invalid size"};
  }
  const uint8_t flags = static_cast<uint8_t>(bytes()[0]);
  if ((flags & ~DataBlockLayout::kKnownFlags) != 0 ||
      DecodeFixed16(bytes() + 2) != 0) {
    return {.what = "data block with unknown flags", .newer = true};
  }
  wide_offsets_ = (flags & DataBlockLayout::kWideOffsets) != 0;
  equal_suffixes_ = (flags & DataBlockLayout::kEqualSuffixes) != 0;
  trailer_shift_ = (flags & DataBlockLayout::kShiftedTrailers) != 0 ? 8 : 0;
  trailer_width_ = static_cast<uint8_t>(bytes()[1]);
  if (trailer_width_ > 8) return {.what = "bad trailer width"};
  const uint64_t count = DecodeFixed32(bytes() + 4);
  trailer_base_ = DecodeFixed64(bytes() + 8);
  prefix_size_ = DecodeFixed32(bytes() + 16);
  suffix_size_ = DecodeFixed32(bytes() + 20);
  if (count == 0) return {.what = "data block without entries"};

  // These are 64-bit sums of 32-bit fields, so they cannot overflow.
  const uint64_t offsets_at = kTagsAt + count;
  const uint64_t trailers_at =
      offsets_at + (count + 1) * (wide_offsets_ ? 4 : 2);
  const uint64_t prefix_at = trailers_at + count * trailer_width_;
  const uint64_t entries_at = prefix_at + prefix_size_;
  if (entries_at > size) return {.what = "data block shorter than its header"};
  offsets_at_ = static_cast<uint32_t>(offsets_at);
  trailers_at_ = static_cast<uint32_t>(trailers_at);
  prefix_at_ = static_cast<uint32_t>(prefix_at);
  entries_at_ = static_cast<uint32_t>(entries_at);
  count_ = static_cast<uint32_t>(count);
  return {};
}

// `size` is that of all entries.
Flaw DataBlock::CheckEntries(size_t size) const {
  if (offset(0) != 0 || offset(count_) != size) {
    return {.what = "data block entries do not fill it"};
  }
  if (equal_suffixes_ && !wide_offsets_ && suffix_size_ <= UINT16_MAX &&
      OffsetsRise(bytes() + offsets_at_, count_,
                  static_cast<uint16_t>(suffix_size_))) {
    return {};
  }
  for (uint32_t i = 0; i < count_; ++i) {
    const size_t begin = offset(i);
    const size_t end = offset(i + 1);
    if (begin > end || end > size) return {.what = "bad entry offset"};
    size_t suffix_size = suffix_size_;
    size_t room = end - begin;
    if (!equal_suffixes_) {
      Decoder in({bytes() + entries_at_ + begin, room});
      uint32_t stored;
      if (!in.ReadVarint32(&stored)) return {.what = "bad key length"};
      suffix_size = stored;
      room = in.rest().size();
    }
    if (suffix_size > room) return {.what = "key longer than its entry"};
  }
  return {};
}

Flaw DataBlock::CheckTrailers() const {
  constexpr uint64_t kMaxTrailer = PackTrailer(kMaxSequence, EntryKind{0xff});
  // One trailer stands for all if they have the same kind, and their width
  // allows no sequence that is too large.
  const bool alike =
      trailer_width_ == 0 ||
      (trailer_shift_ == 8 && trailer_width_ < 6 &&
       trailer_base_ <= kMaxTrailer - (uint64_t{256} << 8 * trailer_width_));
  const uint32_t distinct = alike ? 1 : count_;
  for (uint32_t i = 0; i < distinct; ++i) {
    const uint64_t t = trailer(i);
    if (t < trailer_base_ || t > kMaxTrailer)
      return {.what = "bad sequence number"};
    if (!IsStoredKind(TrailerKind(t))) {
      return {.what = "entry of an unknown kind", .newer = true};
    }
  }
  return {};
}

bool DataBlock::KeyIs(uint32_t i, std::string_view user_key) const {
  return HasPrefix(user_key, prefix()) &&
         SameBytes(user_key.substr(prefix_size_), entry(i).suffix);
}

// Returns the first entry from `from` on that has the tag of `hash`, or
// count().
uint32_t DataBlock::NextWithTag(uint32_t from, uint64_t hash) const {
  const uint8_t tag = DataBlockLayout::Tag(hash);
  for (uint32_t at = from; at < count_; at += kTagStep) {
    const auto match = MatchTags(bytes() + kTagsAt + at, tag);
    if (match == 0) continue;
    // A match behind the last tag is in the offsets or the slack.
    return std::min(at + FirstMatch(match), count_);
  }
  return count_;
}

uint32_t DataBlock::BeginFind(const LookupKey& key) const {
  const uint32_t i = NextWithTag(0, key.hash);
  if (i < count_) FetchEntry(i);
  return i;
}

uint32_t DataBlock::EndFind(uint32_t begun, const LookupKey& key) const {
  for (uint32_t i = begun; i < count_; i = NextWithTag(i + 1, key.hash)) {
    if (KeyIs(i, key.user_key)) return FindVisible(i, key);
  }
  return count_;
}

// `first` is the index of the newest version of the key in this block.
uint32_t DataBlock::FindVisible(uint32_t first, const LookupKey& key) const {
  const uint64_t seek = SeekTrailer(key.sequence);
  if (trailer(first) <= seek) return first;
  // The versions of a key are next to each other, newest first. Search for the
  // first entry that is old enough or has another key.
  uint32_t low = first + 1;
  uint32_t high = count_;
  while (low < high) {
    const uint32_t middle = low + (high - low) / 2;
    if (trailer(middle) <= seek || !KeyIs(middle, key.user_key)) {
      high = middle;
    } else {
      low = middle + 1;
    }
  }
  return low < count_ && KeyIs(low, key.user_key) ? low : count_;
}

bool DataBlock::FetchLargeEntries(uint32_t from, bool forward) const {
  if (offset(count_) < kLargeEntrySize * count_) return false;
  constexpr uint32_t kMax = 16;  // The scan may end soon.
  const uint32_t begin = forward ? from : from - std::min(from, kMax - 1);
  const uint32_t end = forward ? std::min(from + kMax, count_) : from + 1;
  for (uint32_t i = begin; i < end; ++i) {
    PrefetchLine(bytes() + entries_at_ + offset(i));
  }
  return true;
}

void DataBlock::FetchHeads() const {
  // Relaxed: the heads are not read.
  const uint32_t* const heads = heads_.load(std::memory_order_relaxed);
  if (heads == nullptr) return;
  // A block of 4 KiB rarely has more entries.
  constexpr uint32_t kMax = 64;
  constexpr uint32_t kInLine = kCacheLine / sizeof(uint32_t);
  for (uint32_t i = 0; i < std::min(count_, kMax); i += kInLine) {
    PrefetchLine(heads + i);
  }
}

const uint32_t* DataBlock::MakeHeads(const KeyOrder& order) const {
  if (forgoes_heads_ || !order.has_heads()) return nullptr;
  auto* made = new (std::nothrow) uint32_t[count_];
  if (made == nullptr) return nullptr;
  for (uint32_t i = 0; i < count_; ++i) {
    made[i] = static_cast<uint32_t>(order.Head(entry(i).suffix) >> 32);
  }
  const uint32_t* theirs = nullptr;
  // Acquire on failure: another thread stored its heads first. Use those.
  if (!heads_.compare_exchange_strong(theirs, made, std::memory_order_acq_rel,
                                      std::memory_order_acquire)) {
    delete[] made;
    return theirs;
  }
  return made;
}

}  // namespace lissom
