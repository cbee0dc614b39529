#include "src/distributed/server/commands/transaction_plan.h"

#include <algorithm>
#include <utility>

#include "src/distributed/net/resp/integer.h"
#include "src/distributed/server/routing/key_routes.h"
#include "src/distributed/server/scripts/lua_limits.h"
#include "src/distributed/types/replies.h"
#include "src/distributed/types/request.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

// The text between the type and the end of the first line.
std::string_view FirstLineOf(std::string_view reply) {
  return reply.substr(1, reply.find('\r') - 1);
}

// The elements of an array.
std::string_view AfterFirstLine(std::string_view reply) {
  return reply.substr(reply.find('\n') + 1);
}

// For CallFailures, which knows only the statuses of calls.
absl::Status AsFailureOfCall(std::string_view error) {
  return absl::FailedPreconditionError(
      ToAbsl(error.substr(error.find(' ') + 1)));
}

}  // namespace

// --- Planning ----------------------------------------------------------------

void TransactionPlan::Watch(std::string_view key, std::string token) {
  const size_t index = BatchOf(key);
  batches_[index].watch = std::move(token);
}

void TransactionPlan::AddCommand(const commands::Command& command,
                                 std::vector<std::string> arguments) {
  Entry& entry = entries_.emplace_back(Entry{.command = &command,
                                             .arguments = std::move(arguments),
                                             .first_step = steps_.size()});
  const std::vector<std::string_view> args(entry.arguments.begin(),
                                           entry.arguments.end());
  commands::Keys keys = commands::KeysOf(command, args);
  if (keys.empty()) {
    commands::Key absent({}, {});
    resp::Writer out(&entry.reply, protocol_);
    return commands::Run(command, absent, args, out);  // It writes the error.
  }
  if (std::equal(keys.begin() + 1, keys.end(), keys.begin())) keys.resize(1);
  const int width = command.keys.step;
  auto part = args.begin() + command.keys.first;
  for (const std::string_view key : keys) {
    Step& step = AddStep(BatchOf(key));
    Batch& batch = batches_[step.batch];
    batch.writes = batch.writes || !command.only_reads();
    if (keys.size() == 1) {
      step.command = &command;
      step.args = args;
    } else if (command.split == commands::Split::kNever) {
      batch.computes = true;
    } else {
      step.command = &command;
      step.args = {args[0]};
      step.args.insert(step.args.end(), part, part + width);
      part += width;
    }
  }
}

// A script without keys joins the first batch, even if that gets its key later.
void TransactionPlan::AddScript(std::unique_ptr<ScriptCall> script) {
  entries_.push_back({.first_step = steps_.size()});
  const std::optional<std::string> key = script->FirstKey();
  if (!key.has_value() && batches_.empty()) batches_.emplace_back();
  Step& step = AddStep(key.has_value() ? BatchOf(*key) : 0);
  Batch& batch = batches_[step.batch];
  batch.computes = true;
  batch.writes = batch.writes || script->may_write();
  step.script = std::move(script);
}

void TransactionPlan::AddReply(std::string reply) {
  entries_.push_back({.reply = std::move(reply)});
}

size_t TransactionPlan::BatchOf(std::string_view key) {
  const auto known = batch_of_key_.find(key);
  if (known != batch_of_key_.end()) return known->second;
  if (batches_.empty() || batches_.back().key.has_value())
    batches_.emplace_back();
  batches_.back().key.emplace(key);
  return batch_of_key_[std::string(key)] = batches_.size() - 1;
}

TransactionPlan::Step& TransactionPlan::AddStep(size_t batch) {
  ++entries_.back().steps;
  batches_[batch].steps.push_back(steps_.size());
  return steps_.emplace_back(Step{.batch = batch});
}

bool TransactionPlan::computes() const {
  return std::any_of(batches_.begin(), batches_.end(),
                     [](const Batch& batch) { return batch.computes; });
}

// --- Running -----------------------------------------------------------------

size_t TransactionPlan::CountValues(size_t index) const {
  constexpr size_t kManyValues = 1000;
  constexpr size_t kSmallRepliesInValue = 32;
  size_t values = 0;
  size_t small_replies = 0;
  for (const size_t number : batches_[index].steps) {
    const Step& step = steps_[number];
    const CommandInfo* const info = FindCommand(step.command->name);
    if (info != nullptr && !MayReturnValues(*info, step.args)) {
      ++small_replies;
    } else {
      values += MayRepeatValues(*step.command, step.args) ? kManyValues : 1;
    }
  }
  return values + small_replies / kSmallRepliesInValue;
}

cluster::Call TransactionPlan::Make(size_t index) {
  const Batch& batch = batches_[index];
  cluster::Call call;
  call.kind = batch.writes || batch.watch.has_value()
                  ? cluster::Call::Kind::kWrite
                  : cluster::Call::Kind::kRead;
  call.database = database_;
  call.key = batch.key.value_or("");
  if (batch.watch.has_value()) {
    call.condition = cluster::Call::Condition::kIfUntouched;
    call.expected = *batch.watch;
  }
  call.value = commands::NewRequest(protocol_, /*is_transaction=*/true);
  for (const size_t step : batch.steps) {
    commands::AppendCommand(steps_[step].args, &call.value);
  }
  return call;
}

void TransactionPlan::Take(size_t index, CallResult result) {
  if (!result.ok()) return End(index, std::move(result).status());
  if (!result->value.has_value()) return End(index, absl::AbortedError(""));
  const std::string_view reply = *result->value;
  if (reply.starts_with('-')) return End(index, GivenUp(FirstLineOf(reply)));
  std::string_view rest = AfterFirstLine(reply);
  for (const size_t step : batches_[index].steps) {
    const size_t size = resp::FirstReplySize(rest);
    if (size == 0)
      return End(index, absl::UnknownError("the reply is incomplete"));
    steps_[step].reply = rest.substr(0, size);
    rest.remove_prefix(size);
  }
  End(index, absl::OkStatus());
}

// The commands of a batch together have the time of one script.
absl::Status TransactionPlan::Compute(size_t index, commands::Key* key,
                                      Clock& clock) {
  const absl::Duration deadline = clock.Monotonic() + scripts::kMaxScriptTime;
  size_t bytes = 0;
  for (const size_t number : batches_[index].steps) {
    if (clock.Monotonic() > deadline) {
      return GivenUp(
          "EXECABORT Transaction discarded because it has run for more than 1 "
          "s");
    }
    Step& step = steps_[number];
    LISSOM_RETURN_IF_ERROR(RunStep(step, key, deadline));
    bytes += step.ResultBytes();
    if (bytes > commands::kMaxCommandReplyBytes)
      return GivenUp(commands::kReplyTooLarge);
  }
  return absl::OkStatus();
}

absl::Status TransactionPlan::RunStep(Step& step, commands::Key* key,
                                      absl::Duration deadline) {
  if (step.script != nullptr) {
    const std::string name = batches_[step.batch].key.value_or("");
    return step.script->Run(name, key, deadline, &step.reply);
  }
  if (step.command == nullptr) {
    step.value = commands::Key(*key).ToRecord();
    step.context = key->context();
    return absl::OkStatus();
  }
  step.reply.clear();
  resp::Writer out(&step.reply, protocol_);
  commands::Run(*step.command, *key, step.args, out);
  return absl::OkStatus();
}

void TransactionPlan::End(size_t index, absl::Status status) {
  Batch& batch = batches_[index];
  size_t bytes = 0;
  for (const size_t number : batch.steps) bytes += steps_[number].ResultBytes();
  if (status.ok() && result_bytes_ + bytes > commands::kMaxCommandReplyBytes) {
    status = batch.writes
                 ? absl::UnknownError("the reply would be larger than 120 MiB")
                 : GivenUp(commands::kReplyTooLarge);
  }
  batch.status = std::move(status);
  if (batch.status.ok()) {
    result_bytes_ += bytes;
    return;
  }
  for (const size_t number : batch.steps) {
    std::string().swap(steps_[number].reply);
    steps_[number].value.value.reset();
  }
}

// --- The reply ---------------------------------------------------------------

void TransactionPlan::Write(resp::Writer& out) {
  if (batches_.size() == 1 && !batches_[0].status.ok()) {
    const Batch& batch = batches_[0];
    const bool has_changed =
        batch.watch.has_value() && absl::IsAborted(batch.status);
    return has_changed ? out.NullArray()
                       : out.Error(GivenUpOrCallError(batch.status));
  }
  out.Array(entries_.size());
  for (const Entry& entry : entries_) WriteEntry(entry, out);
}

void TransactionPlan::WriteEntry(const Entry& entry, resp::Writer& out) {
  if (entry.steps == 0) return out.Raw(entry.reply);
  if (entry.steps == 1) {
    const Step& step = steps_[entry.first_step];
    const absl::Status& status = batches_[step.batch].status;
    return status.ok() ? out.Raw(step.reply)
                       : out.Error(GivenUpOrCallError(status));
  }
  CallFailures failures;
  for (size_t i = 0; i < entry.steps; ++i) {
    const Step& step = steps_[entry.first_step + i];
    const absl::Status& status = batches_[step.batch].status;
    if (absl::IsOutOfRange(status)) {
      failures.Add(AsFailureOfCall(ToStd(status.message())));
    } else if (!status.ok()) {
      failures.Add(status);
    } else if (step.reply.starts_with('-')) {
      failures.Add(AsFailureOfCall(FirstLineOf(step.reply)));
    }
  }
  if (!failures.empty()) {
    return out.Error(
        failures.ErrorText(entry.steps, entry.command->only_reads()));
  }
  entry.command->split == commands::Split::kNever ? WriteFromValues(entry, out)
                                                  : WriteSplit(entry, out);
}

void TransactionPlan::WriteSplit(const Entry& entry, resp::Writer& out) {
  const commands::Split split = entry.command->split;
  if (split == commands::Split::kOk) return out.Ok();
  if (split == commands::Split::kArray) out.Array(entry.steps);
  int64_t sum = 0;
  for (size_t i = 0; i < entry.steps; ++i) {
    const std::string& reply = steps_[entry.first_step + i].reply;
    if (split == commands::Split::kArray) out.Raw(AfterFirstLine(reply));
    sum += resp::ParseInteger(FirstLineOf(reply)).value_or(0);
  }
  if (split == commands::Split::kSum) out.Integer(sum);
}

void TransactionPlan::WriteFromValues(const Entry& entry, resp::Writer& out) {
  std::vector<commands::Key> keys;
  std::vector<commands::Key*> pointers;
  keys.reserve(entry.steps);
  for (size_t i = 0; i < entry.steps; ++i) {
    const Step& step = steps_[entry.first_step + i];
    pointers.push_back(
        &keys.emplace_back(cluster::ViewOf(step.value), step.context));
  }
  const std::vector<std::string_view> args(entry.arguments.begin(),
                                           entry.arguments.end());
  const size_t before = out.size();
  entry.command->read_keys(pointers, args, out);
  if (out.size() <= commands::kMaxCommandReplyBytes) return;
  out.Truncate(before);
  out.Error(commands::kReplyTooLarge);
}

}  // namespace lissom::server
