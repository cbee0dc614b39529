#include "table/packed/value_dictionary.h"

#include <optional>
#include <utility>

#include "util/coding.h"
#include "util/hash.h"

namespace lissom {

ValueDictionary::ValueDictionary(std::string_view bytes,
                                 const FrameDictionary& decoded,
                                 std::shared_ptr<BlockCache> cache,
                                 DictionaryBytes total)
    : id_(static_cast<uint32_t>(Hash64(bytes))),
      training_time_(decoded.history.size() < sizeof(uint64_t)
                         ? 0
                         : DecodeFixed64(decoded.history.data())),
      bytes_(bytes),
      // If indexes are kept beside the cache, so is this.
      memory_(std::move(cache), sizeof(ValueDictionary) + bytes.size(),
              /*index_bytes=*/sizeof(ValueDictionary) + bytes.size()),
      total_(std::move(total)),
      decoder_(decoded) {
  if (total_ != nullptr) *total_ += memory_.bytes();
}

ValueDictionary::~ValueDictionary() {
  if (total_ != nullptr) *total_ -= memory_.bytes();
}

SharedDictionary DictionaryPool::Share(
    std::string_view bytes, const std::shared_ptr<BlockCache>& cache) {
  const uint64_t hash = Hash64(bytes);
  MutexLock lock(mu_);
  if (by_hash_.size() >= size_of_next_sweep_) {
    std::erase_if(by_hash_,
                  [](const auto& one) { return one.second.expired(); });
    size_of_next_sweep_ = 2 * by_hash_.size() + 1;
  }
  std::weak_ptr<const ValueDictionary>& known = by_hash_[hash];
  SharedDictionary dictionary = known.lock();
  if (dictionary != nullptr && dictionary->bytes() == bytes) return dictionary;
  const std::optional<FrameDictionary> decoded = FrameDictionary::Decode(bytes);
  if (!decoded.has_value()) return nullptr;
  // With make_shared, the weak pointer would keep the memory.
  known = dictionary =
      std::make_unique<ValueDictionary>(bytes, *decoded, cache, total_);
  return dictionary;
}

}  // namespace lissom
