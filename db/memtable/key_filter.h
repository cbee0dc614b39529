// KeyFilter is a Bloom filter of the user keys of a memtable. Most Gets are for
// keys that the memtable does not have. With the filter they read one word, and
// need not search the list.
//
// All bits of a key are in one word, so adding a key is a single store. With 12
// bits for each key, about one absent key in a hundred passes.
//
// The filter takes its memory only when Begin is called, so a memtable that
// stays small has none. Until then every key passes.
//
// Threads: Begin must not run at the same time as an Add. Everything else is
//   thread-safe. A key passes if its Add happened before the call.
// Owns: nothing. The words belong to the arena.
#ifndef LISSOM_DB_MEMTABLE_KEY_FILTER_H_
#define LISSOM_DB_MEMTABLE_KEY_FILTER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "db/memtable/entry_list.h"
#include "util/memory/arena.h"
#include "util/memory/prefetch.h"

namespace lissom {

class KeyFilter {
 public:
  // A filter for a memtable that is full at `memtable_bytes`. With 0, it is
  // never due, so every key passes.
  explicit KeyFilter(size_t memtable_bytes);

  // Should Begin be called, now that the memtable uses so many bytes?
  bool IsDue(size_t used_bytes) const { return used_bytes >= due_at_bytes_; }
  // Makes the filter of the keys that `list` has. If there is no memory for it,
  // every key goes on passing. Requires: IsDue.
  void Begin(const EntryList& list, Arena& arena);
  bool begun() const { return words() != nullptr; }

  // These require begun(). `hash` is the KeyHash of a user key. `shared`: other
  // threads may add keys at the same time.
  void Add(uint64_t hash, bool shared) {
    AddAfter(hash, shared, [] {});
  }
  void Prefetch(uint64_t hash) const { PrefetchLine(&words()[IndexOf(hash)]); }
  // Calls `first` while the word is fetched. If that throws, adds nothing.
  template <typename First>
  void AddAfter(uint64_t hash, bool shared, First first) {
    Word& word = words()[IndexOf(hash)];
    PrefetchLine(&word);
    first();
    AddTo(word, hash, shared);
  }

  bool MayContain(uint64_t hash) const {
    const Word* const all = words();
    if (all == nullptr) return true;
    const uint64_t bits = WithBits(0, hash);
    return (all[IndexOf(hash)].load(std::memory_order_relaxed) & bits) == bits;
  }

 private:
  // Relaxed: a reader gets its sequence first, with acquire, after all keys
  // were added that it may see.
  using Word = std::atomic<uint64_t>;

  Word* words() const { return words_.load(std::memory_order_acquire); }
  size_t IndexOf(uint64_t hash) const { return (hash >> 32) * count_ >> 32; }
  // Returns `word` with the four bits of a key set.
  static uint64_t WithBits(uint64_t word, uint64_t hash) {
    for (int i = 0; i < 4; ++i) {
      word |= uint64_t{1} << (hash >> 6 * i & 63);
      // No instruction. It makes g++ set each bit with one, instead of three.
      asm("" : "+r"(word));
    }
    return word;
  }
  static void AddTo(Word& word, uint64_t hash, bool shared) {
    const uint64_t before = word.load(std::memory_order_relaxed);
    const uint64_t after = WithBits(before, hash);
    // Readers of a key that is written again and again keep its cache line.
    if (after == before) return;
    if (shared) {
      word.fetch_or(after, std::memory_order_relaxed);
    } else {
      word.store(after, std::memory_order_relaxed);
    }
  }

  // Release in Begin, when the words have all keys of the list.
  std::atomic<Word*> words_{nullptr};
  const size_t count_;  // Of words.
  size_t due_at_bytes_;
};

}  // namespace lissom

#endif  // LISSOM_DB_MEMTABLE_KEY_FILTER_H_
