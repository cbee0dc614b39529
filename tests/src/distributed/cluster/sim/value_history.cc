#include "tests/src/distributed/cluster/sim/value_history.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "util/check.h"

namespace lissom::cluster {
namespace {

using Numbers64 = std::vector<int64_t>;

// A key in the model. It is written apart from the server's own rules, so that
// a mistake there is noticed.
struct ModelKey {
  Numbers64 value = {};  // Empty: absent. A hash has two numbers.
  // The value expires between these times.
  int64_t earliest_ms = ValueCall::kNever;
  int64_t latest_ms = ValueCall::kNever;
  uint64_t untouched = 0;  // A bit for each fetch since the last change.

  bool has_expiry() const { return earliest_ms != ValueCall::kNever; }
  int64_t first() const { return value.empty() ? 0 : value.front(); }
};

// Depth-first over all orders; a set of done calls with a key is tried once.
class ValueSearch {
 public:
  ValueSearch(const std::vector<ValueCall>& calls, ValueType type,
              int64_t clock_difference_ms)
      : calls_(calls), type_(type), slack_ms_(clock_difference_ms + 2) {}

  bool Try(uint64_t done, const ModelKey& key) {
    const auto is_done = [done](size_t i) { return (done >> i & 1) != 0; };
    int64_t first_end = ValueCall::kNever;
    for (size_t i = 0; i < calls_.size(); ++i) {
      if (!is_done(i)) first_end = std::min(first_end, calls_[i].end);
    }
    if (first_end == ValueCall::kNever) return true;  // All others are unknown.
    Numbers64 state = key.value;
    state.insert(state.end(), {key.earliest_ms, key.latest_ms,
                               static_cast<int64_t>(key.untouched),
                               static_cast<int64_t>(done)});
    if (!tried_.insert(std::move(state)).second) return false;
    for (size_t i = 0; i < calls_.size() && calls_[i].begin < first_end; ++i) {
      const ValueCall& call = calls_[i];
      if (is_done(i)) continue;
      const uint64_t next = done | uint64_t{1} << i;
      if (call.begin_ms <= key.latest_ms && TryCall(next, call, key)) {
        return true;
      }
      if (key.has_expiry() && call.end_ms >= key.earliest_ms &&
          TryCall(next, call, ModelKey())) {
        return true;
      }
    }
    return false;
  }

 private:
  bool TryCall(uint64_t done, const ValueCall& call, ModelKey key) {
    bool may_run = true;
    bool may_fail = false;
    if (call.condition == Call::Condition::kIfUntouched) {
      may_run = (key.untouched >> call.fetch & 1) != 0;
      may_fail = true;
    } else if (call.condition == Call::Condition::kIfSame) {
      may_run =
          key.first() == call.fetched && key.has_expiry() == call.had_expiry;
      may_fail = !may_run || call.had_expiry;
    }
    if (!call.was_met) return may_fail && Try(done, key);
    if (!may_run) return false;
    const Numbers64 answer = Do(call, &key);
    return (call.end == ValueCall::kNever || answer == call.answer) &&
           Try(done, key);
  }

  Numbers64 Do(const ValueCall& call, ModelKey* key) const {
    using Kind = ValueCall::Kind;
    Numbers64 value = key->value;
    const int64_t exists = value.empty() ? 0 : 1;
    if (type_ != ValueType::kList) {
      value.resize(type_ == ValueType::kHash ? 2 : 1);
    }
    const auto field = static_cast<size_t>(call.argument & 1);
    int64_t answer = 1;
    switch (call.kind) {
      case Kind::kRead:
        return value;
      case Kind::kFetch:
        key->untouched |= uint64_t{1} << call.fetch;
        return {type_ == ValueType::kString ? value[0] : exists};
      case Kind::kDelete:
        if (exists == 0) return {0};
        value.clear();
        break;
      case Kind::kExpire:
        if (exists == 0) return {0};
        SetTimeToLive(call, key);
        break;
      case Kind::kLock:
      case Kind::kSet:
        if (call.kind == Kind::kLock && exists != 0) return {0};
        value[0] = call.argument;
        SetTimeToLive(call, key);
        break;
      case Kind::kIncrement:
        answer = ++value[0];
        break;
      case Kind::kPush:
        value.push_back(call.argument);
        answer = static_cast<int64_t>(value.size());
        break;
      case Kind::kPop:
        if (exists == 0) return {0};
        answer = value.front();
        value.erase(value.begin());
        break;
      case Kind::kAddToField:
        answer = value[field] += call.argument;
        break;
      case Kind::kDeleteField:
        if (std::exchange(value[field], 0) == 0) return {0};
        break;
    }
    key->untouched = 0;
    key->value = value;
    if (value == Numbers64(value.size(), 0)) *key = ModelKey();
    return {answer};
  }

  void SetTimeToLive(const ValueCall& call, ModelKey* key) const {
    key->earliest_ms = key->latest_ms = ValueCall::kNever;
    if (call.ttl_ms == 0) return;
    key->earliest_ms = call.begin_ms + call.ttl_ms - slack_ms_;
    key->latest_ms = call.end_ms + call.ttl_ms + slack_ms_;
  }

  const std::vector<ValueCall>& calls_;
  const ValueType type_;
  const int64_t slack_ms_;  // Times are rounded, too.
  std::set<Numbers64> tried_;
};

}  // namespace

void ValueHistory::Add(ValueCall call) {
  LISSOM_DCHECK(calls_.size() < kMaxCalls);
  auto place = calls_.end();
  while (place != calls_.begin() && (place - 1)->begin > call.begin) --place;
  calls_.insert(place, std::move(call));
}

bool ValueHistory::IsLinearizable() const {
  return ValueSearch(calls_, type_, clock_difference_ms_).Try(0, ModelKey());
}

std::string ValueHistory::ToString() const {
  constexpr const char* kNames[] = {"read", "fetch",   "DEL",  "PEXPIRE",
                                    "SET",  "SETNX",   "INCR", "RPUSH",
                                    "LPOP", "HINCRBY", "HDEL"};
  std::string text;
  for (const ValueCall& call : calls_) {
    absl::StrAppend(&text, call.begin, " (", call.begin_ms,
                    " ms): ", kNames[static_cast<size_t>(call.kind)], " ",
                    call.argument);
    if (call.ttl_ms != 0) absl::StrAppend(&text, " PX ", call.ttl_ms);
    if (call.condition == Call::Condition::kIfSame) {
      absl::StrAppend(&text, " if still ", call.fetched);
    } else if (call.condition != Call::Condition::kNone ||
               call.kind == ValueCall::Kind::kFetch) {
      absl::StrAppend(&text, " token ", call.fetch);
    }
    if (call.end == ValueCall::kNever) {
      text += " -> unknown\n";
      continue;
    }
    absl::StrAppend(&text, " -> ", call.end, " (", call.end_ms,
                    " ms):", call.was_met ? "" : " not met");
    for (const int64_t number : call.answer)
      absl::StrAppend(&text, " ", number);
    text += "\n";
  }
  return text;
}

}  // namespace lissom::cluster
