// ValueDictionary is a dictionary of frames with which single values are
// compressed. Many tables carry the same one. They get it from a
// DictionaryPool, so it is in memory only once, and its address identifies it.
//
// A dictionary contains phrases of values, and outlives these values. Its
// *origins* are key ranges that tell when it must be erased: each phrase has an
// origin, and was in a value at or before that origin's first key, and in a
// value at or after its last key. Deleting a range of keys can therefore remove
// all values that had a phrase only if that range contains an origin.
//
// Threads: both are thread-safe, and a dictionary is immutable.
#ifndef LISSOM_TABLE_PACKED_VALUE_DICTIONARY_H_
#define LISSOM_TABLE_PACKED_VALUE_DICTIONARY_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "table/frames/frame_decoder.h"
#include "table/frames/frame_format.h"
#include "util/memory/block_cache.h"
#include "util/threads/mutex.h"

namespace lissom {

// Of a table, and so of a block.
inline constexpr size_t kMaxValueDictionaries = 6;

// Among large values, one of this size is still worth compressing.
inline constexpr size_t kMinPackedValueBytes = 48;

// The memory of many dictionaries.
using DictionaryBytes = std::shared_ptr<std::atomic<uint64_t>>;

// The user keys from `first` to `last`, both included.
struct ClosedKeyRange {
  std::string first;
  std::string last;
};

class ValueDictionary : public std::enable_shared_from_this<ValueDictionary> {
 public:
  // Returns what the history of a new dictionary has before its phrases.
  static std::string HistoryHeader(uint64_t training_time,
                                   std::span<const ClosedKeyRange> origins);

  // Its memory is taken from `cache` and counts in `total`. Both may be null.
  ValueDictionary(std::string_view bytes, const FrameDictionary& decoded,
                  std::shared_ptr<BlockCache> cache, DictionaryBytes total);
  ~ValueDictionary();

  const std::string& bytes() const { return bytes_; }  // As in a table.
  // A hash of the bytes. Blocks name their dictionaries by it.
  uint32_t id() const { return id_; }
  // In seconds since 1970, from the start of its history. 0: it was not noted.
  uint64_t training_time() const { return training_time_; }
  // In ascending order. Empty: release 0.6.0 has trained the dictionary.
  const std::vector<ClosedKeyRange>& origins() const { return origins_; }
  const FrameDecoder& decoder() const { return decoder_; }
  FrameEncoding encoding() const { return decoder_.encoding(); }

 private:
  const uint32_t id_;
  const uint64_t training_time_;
  const std::vector<ClosedKeyRange> origins_;
  const std::string bytes_;
  const CacheReservation memory_;
  const DictionaryBytes total_;
  const FrameDecoder decoder_;
};

using SharedDictionary = std::shared_ptr<const ValueDictionary>;
using ValueDictionaries = std::span<const SharedDictionary>;

class DictionaryPool {
 public:
  DictionaryPool() = default;
  explicit DictionaryPool(DictionaryBytes total) : total_(std::move(total)) {}

  // Returns the dictionary with these bytes, which may outlive the pool. A new
  // one takes its memory from `cache`. Null: the bytes are no dictionary.
  SharedDictionary Share(std::string_view bytes,
                         const std::shared_ptr<BlockCache>& cache);

 private:
  const DictionaryBytes total_ = nullptr;
  Mutex mu_;  // Taken before the locks of the cache.
  std::map<uint64_t, std::weak_ptr<const ValueDictionary>> by_hash_
      ABSL_GUARDED_BY(mu_);
  size_t size_of_next_sweep_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace lissom

#endif  // LISSOM_TABLE_PACKED_VALUE_DICTIONARY_H_
