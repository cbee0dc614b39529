// Cursor moves over the keys of a model's family as an iterator must.
//
// It stays at its sequence while the model changes, also if the family is
// dropped. The model must outlive it.
// Thread-compatible.
#ifndef LISSOM_TESTS_ENGINE_MODEL_CURSOR_H_
#define LISSOM_TESTS_ENGINE_MODEL_CURSOR_H_

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"
#include "lissom/options.h"
#include "tests/engine/crossings.h"
#include "tests/engine/model.h"

namespace lissom::model {

class Cursor {
 public:
  // With the bounds and the prefix of `options`.
  Cursor(const Model& model, size_t family, uint64_t sequence,
         const ReadOptions& options = {})
      : model_(model),
        family_index_(family),
        family_(model.family(family)),
        order_(family_->keys.key_comp()),
        sequence_(sequence),
        lower_(options.iterate_lower_bound),
        upper_(options.iterate_upper_bound),
        prefix_(options.prefix.value_or("")) {
    if (lower_.has_value() && upper_.has_value() && !Before(*lower_, *upper_)) {
      upper_ = lower_;  // No key is within the bounds.
    }
  }

  bool Valid() const { return answer_.value.has_value(); }
  size_t family() const { return family_index_; }
  const std::string& key() const {
    return answer_.spelling.has_value() ? *answer_.spelling : at_->first;
  }
  // Returns whether an iterator may show these bytes as its key. After a merge,
  // it may show any spelling that the comparator considers equal.
  bool IsAt(std::string_view shown) const {
    return answer_.spelling.has_value() ? shown == key()
                                        : order_.AreEqual(shown, key());
  }
  const std::string& value() const { return *answer_.value; }
  absl::Time expires_at() const { return answer_.expires_at; }
  // The facts of each key that the last move has come to or has passed.
  const std::vector<Facts>& passed() const { return passed_; }

  void SeekToFirst() { Forward(First()); }
  void SeekToLast() { Backward(Last()); }
  void Seek(std::string_view target) {
    if (lower_.has_value() && Before(target, *lower_)) return Forward(First());
    Forward(IsBelowUpper(target) ? family_->keys.lower_bound(target) : Last());
  }
  void SeekForPrev(std::string_view target) {
    if (lower_.has_value() && Before(target, *lower_)) return Backward(First());
    Backward(IsBelowUpper(target) ? family_->keys.upper_bound(target) : Last());
  }
  void Next() { Forward(std::next(at_)); }
  void Prev() { Backward(at_); }

 private:
  using Place = Keys::const_iterator;

  bool Before(std::string_view a, std::string_view b) const {
    return order_(a, b);
  }
  bool IsBelowUpper(std::string_view key) const {
    return !upper_.has_value() || Before(key, *upper_);
  }
  Place First() const {
    return lower_.has_value() ? family_->keys.lower_bound(*lower_)
                              : family_->keys.begin();
  }
  Place Last() const {
    return upper_.has_value() ? family_->keys.lower_bound(*upper_)
                              : family_->keys.end();
  }

  // To the first key with a value from `place` on.
  void Forward(Place place) {
    Begin();
    for (const Place last = Last(); place != last; ++place) {
      if (Look(place)) return;
    }
  }
  // To the last key with a value before `place`.
  void Backward(Place place) {
    Begin();
    for (const Place first = First(); place != first;) {
      if (Look(--place)) return;
    }
  }
  void Begin() {
    passed_.clear();
    answer_ = {};
  }
  bool Look(Place place) {
    if (!place->first.starts_with(prefix_)) return false;
    at_ = place;
    answer_ = model_.Look(*family_, *place, sequence_);
    passed_.push_back(answer_.why);
    return Valid();
  }

  const Model& model_;
  const size_t family_index_;
  const std::shared_ptr<const Family> family_;
  const KeyOrder order_;
  const uint64_t sequence_;
  std::optional<std::string> lower_;
  std::optional<std::string> upper_;
  const std::string prefix_;
  Place at_;
  Answer answer_;
  std::vector<Facts> passed_;
};

}  // namespace lissom::model

#endif  // LISSOM_TESTS_ENGINE_MODEL_CURSOR_H_
