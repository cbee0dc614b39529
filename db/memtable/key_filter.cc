#include "db/memtable/key_filter.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <new>

#include "util/hash.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

constexpr size_t kNever = std::numeric_limits<size_t>::max();

// With keys of 16 bytes and values of 100, this gives a key 12 bits.
constexpr size_t kMemtableBytesPerByte = 128;
// A writer waits while Begin clears the words and adds the first keys.
constexpr size_t kMaxBytes = size_t{4} << 20;

}  // namespace

KeyFilter::KeyFilter(size_t memtable_bytes)
    : count_(std::min(memtable_bytes / kMemtableBytesPerByte, kMaxBytes) /
             sizeof(Word)),
      // So the filter is never more than a third of a memtable.
      due_at_bytes_(count_ == 0 ? kNever : 2 * count_ * sizeof(Word)) {}

void KeyFilter::Begin(const EntryList& list, Arena& arena) {
  due_at_bytes_ = kNever;
  Word* all = nullptr;
  try {
    LISSOM_SYNC_POINT("KeyFilter:Allocate");
    all = reinterpret_cast<Word*>(
        arena.Resolve(arena.Allocate(count_ * sizeof(Word))));
  } catch (const std::bad_alloc&) {
    return;  // The memtable works without a filter.
  }
  std::uninitialized_value_construct_n(all, count_);
  EntryList::Cursor cursor(list);
  for (cursor.SeekToFirst(); cursor.entry() != nullptr; cursor.Next()) {
    LISSOM_SYNC_POINT("KeyFilter:AddOldKey");
    const uint64_t hash = KeyHash(cursor.entry()->user_key());
    AddTo(all[IndexOf(hash)], hash, /*shared=*/false);
  }
  words_.store(all, std::memory_order_release);
}

}  // namespace lissom
