#include "tests/src/distributed/cluster/sim/value_clients.h"

#include <initializer_list>
#include <iterator>
#include <memory>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/distributed/types/request.h"

namespace lissom::cluster {
namespace {

constexpr size_t kBurstCalls = 3;

std::string RequestOf(ValueType type, const ValueCall& call) {
  const std::string number = absl::StrCat(call.argument);
  const std::string ttl = absl::StrCat(call.ttl_ms);
  const std::string_view field = call.argument % 2 == 0 ? "a" : "b";
  std::string request = commands::NewRequest(resp::Protocol::kResp2);
  const auto of = [&](std::initializer_list<std::string_view> words) {
    commands::AppendCommand({words.begin(), words.size()}, &request);
    return request;
  };
  switch (call.kind) {
    case ValueCall::Kind::kRead:
    case ValueCall::Kind::kFetch:
      break;
    case ValueCall::Kind::kDelete:
      return of({"DEL", "k"});
    case ValueCall::Kind::kExpire:
      return of({"PEXPIRE", "k", ttl});
    case ValueCall::Kind::kSet:
      return of({"SET", "k", number, "PX", ttl});
    case ValueCall::Kind::kLock:
      return of({"SET", "k", number, "NX", "PX", ttl});
    case ValueCall::Kind::kIncrement:
      return of({"INCR", "k"});
    case ValueCall::Kind::kPush:
      return of({"RPUSH", "k", number});
    case ValueCall::Kind::kPop:
      return of({"LPOP", "k"});
    case ValueCall::Kind::kAddToField:
      return of({"HINCRBY", "k", field, number});
    case ValueCall::Kind::kDeleteField:
      return of({"HDEL", "k", field});
  }
  if (type == ValueType::kList) return of({"LRANGE", "k", "0", "-1"});
  if (type == ValueType::kHash) return of({"HMGET", "k", "a", "b"});
  return of({"GET", "k"});
}

// The others are requests.
bool IsPlainSet(const ValueCall& call) {
  return call.kind == ValueCall::Kind::kSet && call.ttl_ms == 0;
}

}  // namespace

bool ValueClients::Submit(ServerNumber number, const Done& done) {
  if (calls_ahead_ > 0) {
    --calls_ahead_;
    return false;
  }
  Key& key = DrawKey();
  const size_t count = cluster_.world().random.OneIn(4) ? kBurstCalls : 1;
  calls_ahead_ = count - 1;
  const auto open = std::make_shared<size_t>(count);
  for (size_t i = 0; i < count; ++i) {
    const ValueCall call = DrawCall(key);
    cluster_.Submit(
        number, CallOf(key, call),
        [this, &key, call, open, done](const absl::StatusOr<Reply>& reply) {
          NoteEnd(key, call, reply);
          done(reply.status(), --*open == 0);
        });
  }
  return true;
}

// Two partitions, as in Simulation. Each name is used in two databases. The
// search for an order grows exponentially with unsettled calls.
ValueClients::Key& ValueClients::DrawKey() {
  constexpr size_t kMaxUnsettled = 5;
  constexpr ValueType kTypes[] = {ValueType::kString, ValueType::kList,
                                  ValueType::kHash, ValueType::kString};
  const uint64_t index = cluster_.world().random.Uniform(std::size(kTypes));
  Key*& key = present_[index];
  if (key != nullptr && key->unsettled <= kMaxUnsettled &&
      key->calls + kBurstCalls < ValueHistory::kMaxCalls) {
    return *key;
  }
  keys_.push_back({.name = key != nullptr ? key->name + "'"
                           : index < 2    ? "{a}v"
                                          : "{k}v",
                   .database = index % 2 == 0 ? Database::kStrong : Database{9},
                   .type = kTypes[index],
                   .history = ValueHistory(kTypes[index],
                                           SimulatedServer::kMaxClockErrorMs)});
  key = &keys_.back();
  return *key;
}

ValueCall ValueClients::DrawCall(Key& key) {
  using Kind = ValueCall::Kind;
  Random& random = cluster_.world().random;
  constexpr Kind kOfAll[] = {Kind::kRead,  Kind::kRead,   Kind::kRead,
                             Kind::kFetch, Kind::kDelete, Kind::kExpire};
  constexpr Kind kOfStrings[] = {Kind::kSet, Kind::kLock, Kind::kIncrement};
  ValueCall call;
  if (!random.OneIn(3)) {
    call.kind = kOfAll[random.Uniform(std::size(kOfAll))];
  } else if (key.type == ValueType::kList) {
    call.kind = random.OneIn(3) ? Kind::kPop : Kind::kPush;
  } else if (key.type == ValueType::kHash) {
    call.kind = random.OneIn(3) ? Kind::kDeleteField : Kind::kAddToField;
  } else {
    call.kind = kOfStrings[random.Uniform(std::size(kOfStrings))];
  }
  if (call.kind == Kind::kExpire || call.kind == Kind::kLock ||
      (call.kind == Kind::kSet && random.OneIn(2))) {
    call.ttl_ms = int64_t{25} << random.Uniform(7);
  }
  call.fetch = key.calls;
  if (call.kind != Kind::kFetch && key.fetched.has_value() && random.OneIn(4)) {
    const ValueCall& fetch = key.fetched->call;
    call.condition = key.type == ValueType::kString && random.OneIn(2)
                         ? Call::Condition::kIfSame
                         : Call::Condition::kIfUntouched;
    call.fetch = fetch.fetch;
    call.fetched = fetch.answer[0];
    call.had_expiry = fetch.had_expiry;
  }
  NoteBegin(key, &call);
  call.argument = 1000 * call.begin + (random.OneIn(2) ? 1 : 0);
  return call;
}

Call ValueClients::CallOf(const Key& key, const ValueCall& recorded) {
  Call call = {.kind = Call::Kind::kWrite,
               .condition = recorded.condition,
               .key = key.name,
               .value = "",
               .database = key.database};
  const bool has_token = recorded.condition != Call::Condition::kNone;
  if (has_token && key.fetched.has_value()) call.expected = key.fetched->token;
  if (recorded.kind == ValueCall::Kind::kFetch) {
    call.kind = Call::Kind::kFetch;
    call.watches = true;
    call.reserves = cluster_.world().random.OneIn(8);
  } else if (IsPlainSet(recorded)) {
    call.kind = Call::Kind::kSet;
    call.value = absl::StrCat(recorded.argument);
  } else {
    if (recorded.kind == ValueCall::Kind::kRead && !has_token) {
      call.kind = Call::Kind::kRead;
    }
    call.value = RequestOf(key.type, recorded);
  }
  return call;
}

void ValueClients::NoteBegin(Key& key, ValueCall* call) {
  call->begin = ++last_timestamp_;
  call->begin_ms = absl::ToInt64Milliseconds(cluster_.world().now());
  ++key.calls;
  ++key.unsettled;
}

void ValueClients::NoteEnd(Key& key, ValueCall call,
                           const absl::StatusOr<Reply>& reply) {
  const bool is_fetch = call.kind == ValueCall::Kind::kFetch;
  if (absl::IsUnknown(reply.status()) && !is_fetch &&
      call.kind != ValueCall::Kind::kRead) {
    return key.history.Add(std::move(call));
  }
  --key.unsettled;
  if (!reply.ok()) return;
  call.end = ++last_timestamp_;
  call.end_ms = absl::ToInt64Milliseconds(cluster_.world().now());
  const std::optional<std::string>& value = reply->value;
  if (is_fetch) {
    call.answer = {!value.has_value() ? 0
                   : key.type == ValueType::kString
                       ? int64_t{std::stoll(*value)}
                       : 1};
    call.had_expiry = reply->expiry_ms.has_value();
    key.fetched = Fetched{.call = call, .token = reply->context};
  } else if (IsPlainSet(call)) {
    call.was_met = reply->number == 1;
    call.answer = {reply->number};
  } else {
    call.was_met = value.has_value();
    call.answer = NumbersOf(value.value_or(""));
  }
  key.history.Add(std::move(call));
}

// OK is 1, and nil is 0.
std::vector<int64_t> ValueClients::NumbersOf(const std::string& resp) {
  std::vector<int64_t> numbers;
  for (size_t at = 0; at < resp.size(); at = resp.find('\n', at) + 1) {
    const char first = resp[at];
    if (first == '-') {
      cluster_.world().Fail("a request has failed: " + resp);
    } else if (first == '+') {
      numbers.push_back(1);
    } else if (first == '$' || first == '*') {
      if (resp[at + 1] == '-') numbers.push_back(0);
    } else {
      numbers.push_back(std::stoll(resp.substr(first == ':' ? at + 1 : at)));
    }
  }
  return numbers;
}

std::string ValueClients::ReadAll() {
  ServerNumber number = 0;
  for (Key& key : keys_) {
    number = cluster_.NextUp(number);
    ValueCall call;
    NoteBegin(key, &call);
    const absl::StatusOr<Reply> reply =
        cluster_.CallAndWait(number, CallOf(key, call));
    NoteEnd(key, call, reply);
    if (reply.ok()) continue;
    return absl::StrCat("after all faults have ended, server ", number,
                        " does not answer for ", key.name);
  }
  return "";
}

std::string ValueClients::FindError() const {
  for (const Key& key : keys_) {
    if (key.history.IsLinearizable()) continue;
    return absl::StrCat("no order explains what clients saw of ", key.name,
                        " in database ", static_cast<int>(key.database), ":\n",
                        key.history.ToString());
  }
  return "";
}

}  // namespace lissom::cluster
