#include "src/distributed/server/routing/key_routes.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "src/distributed/cluster/calls/call_rules.h"
#include "src/distributed/net/resp/integer.h"
#include "src/distributed/server/routing/fetch_and_read.h"
#include "src/distributed/types/replies.h"
#include "src/distributed/types/request.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

// Runs a command as one part for each of its keys, or as a whole.
class SplitCalls final : public KeyCalls {
 public:
  // `key` is the index of the only key. 0: the command is split. With
  // `plain_ms`, which is the time, the calls are PlainCalls.
  SplitCalls(const commands::Command& command, std::vector<std::string> args,
             size_t key, const CallTarget& target,
             std::optional<uint64_t> plain_ms)
      : command_(command),
        args_(std::move(args)),
        key_(key),
        target_(target),
        plain_ms_(plain_ms),
        parts_(key != 0 ? 1 : (args_.size() - 1) / step()),
        size_(parts_) {
    if (parts_ > 1 && command.split == commands::Split::kArray) {
      elements_.resize(parts_);
    }
  }

  // All parts have the same form, so the first one stands for them.
  PlainCall PlanPlain(size_t index) const {
    return PlanPlainCall(command_, ArgumentsOf(index), target_, *plain_ms_);
  }

  size_t size() const override { return size_; }
  bool may_merge() const override { return !plain_ms_.has_value(); }

  cluster::Call Make(size_t index) override {
    made_ = index + 1;
    const std::string& key = args_[key_ != 0 ? key_ : 1 + index * step()];
    if (!plain_ms_.has_value()) {
      return RequestCall(command_, ArgumentsOf(index), key, target_);
    }
    PlainCall plain = PlanPlain(index);
    form_ = plain.form;
    plain.call.key = key;
    return std::move(plain.call);
  }

  void Take(size_t index, CallResult result) override {
    if (!result.ok()) return Fail(result.status());
    std::string reply;
    if (plain_ms_.has_value()) {
      resp::Writer out(&reply, target_.protocol);
      WritePlainReply(form_, *result, command_, ArgumentsOf(index), *plain_ms_,
                      out);
    } else {
      reply = std::move(result->value).value_or("");
    }
    if (parts_ > 1) return Combine(index, reply);
    whole_ = std::move(reply);
  }

  void Write(resp::Writer& out) override {
    if (!failures_.empty()) {
      return out.Error(failures_.ErrorText(parts_, command_.only_reads()));
    }
    if (parts_ == 1) return out.Raw(whole_);
    if (command_.split == commands::Split::kSum) return out.Integer(sum_);
    if (command_.split == commands::Split::kOk) return out.Ok();
    out.Array(parts_);
    for (std::string& element : elements_) out.Raw(std::exchange(element, {}));
  }

 private:
  size_t step() const { return static_cast<size_t>(command_.keys.step); }

  absl::InlinedVector<std::string_view, 8> ArgumentsOf(size_t index) const {
    absl::InlinedVector<std::string_view, 8> part = {args_[0]};
    const size_t first = key_ != 0 ? 1 : 1 + index * step();
    const size_t end = key_ != 0 ? args_.size() : first + step();
    for (size_t i = first; i < end; ++i) part.emplace_back(args_[i]);
    return part;
  }

  void Combine(size_t index, std::string_view reply) {
    const size_t line_end = reply.find('\r');
    if (line_end == std::string_view::npos || line_end == 0) {
      return Fail(absl::UnknownError("the reply is malformed"));
    }
    const std::string_view line = reply.substr(1, line_end - 1);
    if (reply[0] == '-') return FailWith(line);
    if (command_.split == commands::Split::kSum) {
      sum_ += resp::ParseInteger(line).value_or(0);
    } else if (command_.split == commands::Split::kArray) {
      bytes_ += reply.size();
      if (bytes_ > commands::kMaxCommandReplyBytes) {
        return FailWith(commands::kReplyTooLarge);
      }
      elements_[index] = reply.substr(std::min(line_end + 2, reply.size()));
    }
  }

  void FailWith(std::string_view error) {
    Fail(absl::FailedPreconditionError(
        absl::StripPrefix(ToAbsl(error), "ERR ")));
  }
  void Fail(absl::Status status) {
    failures_.Add(std::move(status));
    if (command_.only_reads()) size_ = made_;  // The answer is known.
  }

  const commands::Command& command_;
  const std::vector<std::string> args_;
  const size_t key_;
  const CallTarget target_;
  const std::optional<uint64_t> plain_ms_;
  const size_t parts_;
  size_t size_;
  size_t made_ = 0;
  PlainCall::Form form_ = PlainCall::Form::kRead;

  CallFailures failures_;
  std::string whole_;
  int64_t sum_ = 0;
  std::vector<std::string> elements_;
  size_t bytes_ = 0;  // Of these.
};

// Why no call can be made for these keys. Empty: calls can be made.
std::string RefusalOfKeys(const commands::Keys& keys) {
  for (const std::string_view key : keys) {
    if (key.size() <= cluster::kMaxKeyBytes) continue;
    return CallErrorText(
        cluster::CheckSize({.key = std::string(key), .value = {}}));
  }
  return "";
}

std::string SeveralKeysError(const CommandInfo& command) {
  return absl::StrCat(
      "ERR ", TypedName(command),
      " cannot write with several keys, because lissom is atomic for one key "
      "only. Send one command for each key, or keep the data under one key, "
      "for example in a hash");
}

// `key` is as for SplitCalls.
void AnswerBySplitCalls(Invocation& call, size_t key) {
  const CallTarget target = TargetOf(call.session);
  std::optional<uint64_t> plain_ms;
  if (!cluster::IsStrong(target.database)) plain_ms = WallMillis(call.server);
  auto calls = std::make_unique<SplitCalls>(
      *call.info.on_keys, std::move(call.arguments), key, target, plain_ms);
  if (plain_ms.has_value()) {
    const PlainCall first = calls->PlanPlain(0);
    if (first.form == PlainCall::Form::kError) {
      return call.reply.Raw(first.error);
    }
    if (first.form == PlainCall::Form::kImpossible) {
      return call.reply.Error(RefusalOfPlainCall(first, call.info));
    }
  }
  call.answer.calls = std::move(calls);
}

}  // namespace

void RouteKeyCommand(Invocation& call) {
  const commands::Command& command = *call.info.on_keys;
  const std::vector<std::string_view> args(call.arguments.begin(),
                                           call.arguments.end());
  const commands::Keys keys = commands::KeysOf(command, args);
  if (keys.empty()) {
    commands::Key absent({}, {.now_ms = WallMillis(call.server)});
    return commands::Run(command, absent, args, call.reply);
  }
  const std::string refusal = RefusalOfKeys(keys);
  if (!refusal.empty()) return call.reply.Error(refusal);
  if (command.split != commands::Split::kNever) {
    return AnswerBySplitCalls(call, 0);
  }
  if (std::all_of(keys.begin(), keys.end(),
                  [&](std::string_view key) { return key == keys[0]; })) {
    // The name is skipped, because a key may be equal to it.
    const auto key = std::find(args.begin() + 1, args.end(), keys[0]);
    return AnswerBySplitCalls(call, static_cast<size_t>(key - args.begin()));
  }
  if (command.read_keys == nullptr) {
    return call.reply.Error(SeveralKeysError(call.info));
  }
  call.answer.late = FetchAndRead(command, std::move(call.arguments),
                                  call.server, call.session);
}

cluster::Call RequestCall(const commands::Command& command,
                          commands::Arguments args, std::string_view key,
                          const CallTarget& target) {
  const bool only_reads = command.only_reads();
  cluster::Call call = {.kind = only_reads ? cluster::Call::Kind::kRead
                                           : cluster::Call::Kind::kWrite,
                        .key = std::string(key),
                        .value = commands::NewRequest(target.protocol),
                        .database = target.database,
                        .any_replica = only_reads && target.any_replica};
  commands::AppendCommand(args, &call.value);
  return call;
}

bool MayRepeatValues(const commands::Command& command,
                     commands::Arguments args) {
  constexpr size_t kManyArguments = 128;
  if (args.size() < 3) return false;
  if (command.Has(commands::kRepeatsByCount)) return args[2].starts_with('-');
  return args.size() > kManyArguments &&
         command.Has(commands::kRepeatsByArguments);
}

bool MayReturnValues(const CommandInfo& command, commands::Arguments args) {
  if (command.returns_values) return true;
  return args.size() > 3 && command.on_keys->Has(commands::kHasGetOption) &&
         std::any_of(args.begin() + 3, args.end(), [](std::string_view word) {
           return commands::IsWord(word, "get");
         });
}

}  // namespace lissom::server
