#include "table/packed/value_dictionary.h"

#include <optional>
#include <utility>

#include "util/coding.h"
#include "util/hash.h"

namespace lissom {
namespace {

// Release 0.6.0 has phrases in this place.
constexpr std::string_view kOriginMagic = "\xfforigin\xfe";

std::vector<ClosedKeyRange> OriginsIn(std::string_view history) {
  Decoder in(history);
  std::string_view front;
  if (!in.ReadBytes(sizeof(uint64_t) + kOriginMagic.size(), &front) ||
      !front.ends_with(kOriginMagic) || !in.ReadLengthPrefixed(&front)) {
    return {};
  }
  std::vector<ClosedKeyRange> origins;
  std::string_view first;
  std::string_view last;
  for (Decoder keys(front);
       keys.ReadLengthPrefixed(&first) && keys.ReadLengthPrefixed(&last);) {
    origins.push_back({std::string(first), std::string(last)});
  }
  return origins;
}

}  // namespace

std::string ValueDictionary::HistoryHeader(
    uint64_t training_time, std::span<const ClosedKeyRange> origins) {
  std::string keys;
  for (const ClosedKeyRange& origin : origins) {
    AppendLengthPrefixed(&keys, origin.first);
    AppendLengthPrefixed(&keys, origin.last);
  }
  std::string header;
  AppendFixed64(&header, training_time);
  header += kOriginMagic;
  AppendLengthPrefixed(&header, keys);
  return header;
}

ValueDictionary::ValueDictionary(std::string_view bytes,
                                 const FrameDictionary& decoded,
                                 std::shared_ptr<BlockCache> cache,
                                 DictionaryBytes total)
    : id_(static_cast<uint32_t>(Hash64(bytes))),
      training_time_(decoded.history.size() < sizeof(uint64_t)
                         ? 0
                         : DecodeFixed64(decoded.history.data())),
      origins_(OriginsIn(decoded.history)),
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
