// KeyState is the value of one key while commands read and change it. It points
// into the record that it began with, and copies the value at the first edit.
//
// A value whose expiry has passed counts as deleted, which is a change: the
// caller must write the tombstone before it answers, or the key could return.
//
// A key may also begin as *unknown*, without a read. If the commands overwrite
// it before they look at it, they are a blind write. Otherwise they have seen
// an absent key and needs_value() is true: the caller discards the result and
// the replies, and runs the commands again on the real value.
//
// Threads: thread-compatible. It may be copied, to undo later changes.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_KEY_STATE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_KEY_STATE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "src/distributed/cluster/record/strong_record.h"

namespace lissom::cluster {

inline constexpr size_t kMaxValueBytes = size_t{16} << 20;
// Of a request for RunRequest, and of its reply.
inline constexpr size_t kMaxRequestBytes = size_t{40} << 20;
inline constexpr size_t kMaxReplyBytes = size_t{128} << 20;

// Whether a value with this expiry is gone at `now_ms`.
inline bool HasExpired(const std::optional<uint64_t>& expiry_ms,
                       uint64_t now_ms) {
  return expiry_ms.has_value() && *expiry_ms < now_ms;
}

// The times that have passed only if a clock is right which no majority has
// confirmed. Values with such an expiry stay.
struct UnconfirmedTimes {
  uint64_t from_ms = 0;
  uint64_t until_ms = 0;

  static UnconfirmedTimes Only(std::optional<uint64_t> ms) {
    return ms.has_value() ? UnconfirmedTimes{*ms, *ms + 1} : UnconfirmedTimes();
  }
  bool Contain(const std::optional<uint64_t>& ms) const {
    return ms.has_value() && from_ms <= *ms && *ms < until_ms;
  }
  bool operator==(const UnconfirmedTimes&) const = default;
};

class KeyState {
 public:
  // What commands know of the world.
  struct Context {
    uint64_t now_ms = 0;  // Since 1970.
    uint64_t seed = 0;    // For commands that choose at random.
    UnconfirmedTimes unconfirmed = {};
  };

  // The value of `record` outlives this object.
  KeyState(const StrongRecordView& record, const Context& context)
      : context_(context) {
    if (!record.value.has_value()) return;
    changed_ = HasExpired(record.expiry_ms, context.now_ms) &&
               !context.unconfirmed.Contain(record.expiry_ms);
    if (changed_) return;
    exists_ = true;
    type_ = record.type;
    borrowed_ = *record.value;
    expiry_ms_ = record.expiry_ms;
  }
  static KeyState Unknown(const Context& context) {
    KeyState key({}, context);
    key.is_unknown_ = true;
    return key;
  }

  const Context& context() const { return context_; }
  uint64_t now_ms() const { return context_.now_ms; }
  // Returns another seed for a random generator each time.
  uint64_t NextSeed() { return context_.seed++; }

  // These look at the value. An absent key is an empty string without expiry.
  // The bytes live until the next change.
  bool exists() { return Look().exists_; }
  ValueType type() { return Look().type_; }
  std::string_view bytes() {
    return Look().owns_ ? std::string_view(owned_) : borrowed_;
  }
  std::optional<uint64_t> expiry_ms() { return Look().expiry_ms_; }

  // These keep the expiry, and create the key if it is absent. The caller keeps
  // the value within kMaxValueBytes.
  std::string& Edit(ValueType type) {
    if (!Look().owns_) owned_.assign(borrowed_);
    return Own(type);
  }
  void Update(ValueType type, std::string bytes) {
    Look().Own(type) = std::move(bytes);
  }
  // An expiry that is not after now deletes the key. Requires: it exists.
  void SetExpiry(std::optional<uint64_t> expiry_ms) {
    if (expiry_ms.has_value() && *expiry_ms <= now_ms() &&
        !context_.unconfirmed.Contain(expiry_ms)) {
      return Delete();
    }
    expiry_ms_ = expiry_ms;
    changed_ = true;
  }

  // These do not look at the value, and remove the expiry.
  void Overwrite(ValueType type, std::string bytes) {
    is_unknown_ = false;
    expiry_ms_.reset();
    Own(type) = std::move(bytes);
  }
  void Delete() {
    changed_ = changed_ || exists_ || is_unknown_;
    is_unknown_ = exists_ = owns_ = false;
    type_ = ValueType::kString;
    borrowed_ = {};
    expiry_ms_.reset();
  }

  bool changed() const { return changed_; }
  bool needs_value() const { return needs_value_; }
  // The size of the value, without a look at it.
  size_t size() const { return owns_ ? owned_.size() : borrowed_.size(); }
  // Returns the present state as a record with a zero stamp.
  StrongRecord ToRecord() && {
    StrongRecord record = {.stamp = {}, .expiry_ms = expiry_ms_, .type = type_};
    if (exists_)
      record.value = owns_ ? std::move(owned_) : std::string(borrowed_);
    return record;
  }

 private:
  KeyState& Look() {
    needs_value_ = needs_value_ || is_unknown_;
    return *this;
  }
  std::string& Own(ValueType type) {
    exists_ = owns_ = changed_ = true;
    type_ = type;
    return owned_;
  }

  Context context_;
  bool exists_ = false;
  bool owns_ = false;  // The value is owned_, not borrowed_.
  bool changed_ = false;
  bool is_unknown_ = false;
  bool needs_value_ = false;
  ValueType type_ = ValueType::kString;
  std::string_view borrowed_;
  std::string owned_;
  std::optional<uint64_t> expiry_ms_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_KEY_STATE_H_
