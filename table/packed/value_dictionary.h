// ValueDictionary is a dictionary of frames with which single values are
// compressed. Many tables carry the same one. They get it from a
// DictionaryPool, so it is in memory only once, and its address identifies it.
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

#include "table/frames/frame_decoder.h"
#include "table/frames/frame_format.h"
#include "util/memory/block_cache.h"
#include "util/threads/mutex.h"

namespace lissom {

// Of a table, and so of a block.
inline constexpr size_t kMaxValueDictionaries = 6;

// The memory of many dictionaries.
using DictionaryBytes = std::shared_ptr<std::atomic<uint64_t>>;

class ValueDictionary : public std::enable_shared_from_this<ValueDictionary> {
 public:
  // Its memory is taken from `cache` and counts in `total`. Both may be null.
  ValueDictionary(std::string_view bytes, const FrameDictionary& decoded,
                  std::shared_ptr<BlockCache> cache, DictionaryBytes total);
  ~ValueDictionary();

  const std::string& bytes() const { return bytes_; }  // As in a table.
  // A hash of the bytes. Blocks name their dictionaries by it.
  uint32_t id() const { return id_; }
  // In seconds since 1970, from the start of its history. 0: it was not noted.
  uint64_t training_time() const { return training_time_; }
  const FrameDecoder& decoder() const { return decoder_; }

 private:
  const uint32_t id_;
  const uint64_t training_time_;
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
