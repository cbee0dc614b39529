// KnownDictionaries are those among which a flush or a compaction chooses. They
// last from one table to the next, because a table can have only a few, and so
// a compaction can copy values only if most of them have the same ones.
//
// It also says when a new dictionary should be tried. That is soon if values
// shrink more or less than usual, but ever later while it happens in vain.
//
// Threads: thread-safe.
#ifndef LISSOM_TABLE_PACKED_KNOWN_DICTIONARIES_H_
#define LISSOM_TABLE_PACKED_KNOWN_DICTIONARIES_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "table/format/internal_key.h"
#include "table/packed/value_dictionary.h"
#include "util/threads/mutex.h"

namespace lissom {

class KnownDictionaries {
 public:
  struct Known {
    SharedDictionary dictionary;
    double usual_share = 0;  // What is left of its values. 0: not known.
  };

  std::shared_ptr<KnownDictionaries> Copy() const;

  // The one that was last added or used comes first.
  std::vector<Known> List() const;
  bool Has(const ValueDictionary& dictionary) const;
  // Makes it the first, and may forget the last.
  void Use(Known known);

  // Counts `bytes` of new values. `unlike`: no dictionary seems to suit them.
  bool IsTimeToTrain(uint64_t bytes, bool unlike);
  void NoteTraining(bool in_vain);

 private:
  struct State {
    std::vector<Known> list;
    uint64_t bytes_since_training = 0;
    uint64_t pause_bytes = 0;
  };

  mutable Mutex mu_;  // Taken before the locks of the cache.
  State state_ ABSL_GUARDED_BY(mu_);
};

// A value for the choice or the training of a dictionary.
struct ValueSample {
  std::string_view value;
  std::string_view key;              // The user key, without key_prefix.
  std::string_view key_prefix = {};  // What the keys of a block share.
};

// How a TableBuilder packs values.
struct Packing {
  // Null: it uses no dictionaries, and packs only the values for zstd.
  std::shared_ptr<KnownDictionaries> known = nullptr;
  // For new dictionaries. Null: none is trained.
  std::shared_ptr<DictionaryPool> pool = nullptr;
  std::shared_ptr<BlockCache> cache = nullptr;
  // The table must not be larger than those that its values come from. So
  // values that had frames keep them, and small savings count too.
  bool saves_space = false;
  // Both in seconds. 0: dictionaries of any age may be used.
  uint64_t now = 0;
  uint64_t max_age = 0;
  KeyOrder order{BytewiseComparator()};

  // Only flushes set the next two. They keep the origins of a dictionary in
  // proportion to the keys that use it, and thereby the cost of erasing it.
  //
  // The keys of the table. The next routine training replaces a dictionary
  // whose origins lie outside them.
  std::optional<ClosedKeyRange> keys = std::nullopt;
  // Returns values from all over the table, with whole keys and in any order.
  // They have at most twice the given bytes. Any thread may call it.
  std::function<std::vector<ValueSample>(size_t)> sample_table = nullptr;

  // A time far in the future comes from a wrong clock, and counts as old.
  bool IsTooOld(const ValueDictionary& dictionary) const {
    const uint64_t time = dictionary.training_time();
    return max_age != 0 && (time < now ? now - time : time - now) >= max_age;
  }
  bool IsFromOtherKeys(const ValueDictionary& dictionary) const {
    const std::vector<ClosedKeyRange>& origins = dictionary.origins();
    return keys.has_value() &&
           (origins.empty() ||
            order.CompareUser(origins.back().last, keys->first) < 0 ||
            order.CompareUser(keys->last, origins.front().first) < 0);
  }
};

}  // namespace lissom

#endif  // LISSOM_TABLE_PACKED_KNOWN_DICTIONARIES_H_
