#include "tests/src/distributed/cluster/sim/history.h"

#include <algorithm>
#include <bitset>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "util/check.h"

namespace lissom::cluster {
namespace {

using Value = std::optional<int64_t>;

struct Effect {
  Value after;
  Value answer;
};

// What a call would do and answer. Written apart from the server's own rules,
// so that a mistake there is noticed.
Effect Do(const RecordedCall& call, Value value) {
  switch (call.kind) {
    case RecordedCall::Kind::kGet:
      return {value, value};
    case RecordedCall::Kind::kSet:
      return {call.argument, 1};
    case RecordedCall::Kind::kSetIfAbsent:
      if (value.has_value()) return {value, 0};
      return {call.argument, 1};
    case RecordedCall::Kind::kSetIfPresent:
      if (!value.has_value()) return {value, 0};
      return {call.argument, 1};
    case RecordedCall::Kind::kSetIfEqual:
      if (value != call.expected) return {value, 0};
      return {call.argument, 1};
    case RecordedCall::Kind::kDelete:
      return {std::nullopt, value.has_value() ? 1 : 0};
    case RecordedCall::Kind::kIncrement:
      return {value.value_or(0) + 1, value.value_or(0) + 1};
  }
  return {};
}

// Depth-first over all orders; a set of done calls with a value is tried once.
class Search {
 public:
  explicit Search(const std::vector<RecordedCall>& calls) : calls_(calls) {}

  bool Try(Value value) {
    uint64_t first_end = RecordedCall::kNoEnd;
    for (size_t i = 0; i < calls_.size(); ++i) {
      if (!done_[i]) first_end = std::min(first_end, calls_[i].end);
    }
    if (first_end == RecordedCall::kNoEnd)
      return true;  // Only unknown ones are left.
    if (!tried_.emplace(done_.to_string(), value).second) return false;
    for (size_t i = 0; i < calls_.size() && calls_[i].begin < first_end; ++i) {
      if (done_[i]) continue;
      const Effect effect = Do(calls_[i], value);
      if (calls_[i].end != RecordedCall::kNoEnd &&
          effect.answer != calls_[i].answer) {
        continue;
      }
      done_[i] = true;
      if (Try(effect.after)) return true;
      done_[i] = false;
    }
    return false;
  }

 private:
  const std::vector<RecordedCall>& calls_;  // By begin.
  std::bitset<History::kMaxCalls> done_;
  std::set<std::pair<std::string, Value>> tried_;
};

std::string Text(const Value& value) {
  return value.has_value() ? absl::StrCat(*value) : "nil";
}

std::string Text(const RecordedCall& call) {
  switch (call.kind) {
    case RecordedCall::Kind::kGet:
      return "GET";
    case RecordedCall::Kind::kSet:
      return absl::StrCat("SET ", call.argument);
    case RecordedCall::Kind::kSetIfAbsent:
      return absl::StrCat("SET ", call.argument, " NX");
    case RecordedCall::Kind::kSetIfPresent:
      return absl::StrCat("SET ", call.argument, " XX");
    case RecordedCall::Kind::kSetIfEqual:
      return absl::StrCat("SET ", call.argument, " IFEQ ", call.expected);
    case RecordedCall::Kind::kDelete:
      return "DEL";
    case RecordedCall::Kind::kIncrement:
      return "INCR";
  }
  return "?";
}

}  // namespace

void History::Add(const RecordedCall& call) {
  LISSOM_DCHECK(calls_.size() < kMaxCalls);
  const auto place =
      std::upper_bound(calls_.begin(), calls_.end(), call,
                       [](const RecordedCall& a, const RecordedCall& b) {
                         return a.begin < b.begin;
                       });
  calls_.insert(place, call);
}

size_t History::unknown() const {
  return static_cast<size_t>(
      std::count_if(calls_.begin(), calls_.end(), [](const RecordedCall& call) {
        return call.end == RecordedCall::kNoEnd;
      }));
}

bool History::IsLinearizable() const { return Search(calls_).Try({}); }

std::string History::ToString() const {
  std::string text;
  for (const RecordedCall& call : calls_) {
    const bool known = call.end != RecordedCall::kNoEnd;
    absl::StrAppend(&text, call.begin, " to ",
                    known ? absl::StrCat(call.end) : "?", ": ", Text(call),
                    " -> ", known ? Text(call.answer) : "unknown", "\n");
  }
  return text;
}

}  // namespace lissom::cluster
