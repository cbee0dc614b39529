// TransactionPlan sorts the commands of a MULTI by key, and puts their replies
// back into order. Each key gets one *batch*, which is atomic.
//
//   SET a 1     batch of a: SET a 1, MGET a     +OK
//   PING                                        +PONG
//   MGET a b    batch of b: MGET b              [1, nil]
//
// A batch is one request for the key's leader, unless it *computes*: then it
// has a script, or a command that needs the values of several keys, and runs at
// this server through commands::UpdateCall. If no batch computes, the plan
// works as KeyCalls.
//
// Threads: thread-compatible. But Compute may run beside calls for other
// batches.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_TRANSACTION_PLAN_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_TRANSACTION_PLAN_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "src/distributed/cluster/record/strong_record.h"
#include "src/distributed/server/commands/script_call.h"
#include "src/distributed/server/context/key_calls.h"
#include "src/distributed/types/command.h"

namespace lissom::server {

class TransactionPlan final : public KeyCalls {
 public:
  struct Batch {
    std::optional<std::string> key = std::nullopt;    // nullopt: only scripts.
    std::optional<std::string> watch = std::nullopt;  // The token.
    bool computes = false;
    bool writes = false;
    std::vector<size_t> steps = {};
    absl::Status status = {};  // kAborted: the watched key has changed.
  };

  TransactionPlan(cluster::Database database, resp::Protocol protocol)
      : database_(database), protocol_(protocol) {}

  // Requires: it is called first.
  void Watch(std::string_view key, std::string token);
  // These add a command. Requires: if it names different keys, it can be split
  // or only reads.
  void AddCommand(const commands::Command& command,
                  std::vector<std::string> arguments);
  void AddScript(std::unique_ptr<ScriptCall> script);
  void AddReply(std::string reply);

  cluster::Database database() const { return database_; }
  resp::Protocol protocol() const { return protocol_; }
  const Batch& batch(size_t index) const { return batches_[index]; }
  bool computes() const;

  size_t size() const override { return batches_.size(); }  // It may be 0.
  // For a batch that does not compute.
  size_t CountValues(size_t index) const override;
  cluster::Call Make(size_t index) override;
  void Take(size_t index, CallResult result) override;
  // For one that does. `key` is null if the batch has none.
  absl::Status Compute(size_t index, commands::Key* key, Clock& clock);
  void End(size_t index, absl::Status status);

  void Write(resp::Writer& out) override;

 private:
  // What a command does to one key.
  struct Step {
    size_t batch = 0;
    const commands::Command* command = nullptr;
    std::vector<std::string_view> args = {};
    std::unique_ptr<ScriptCall> script = nullptr;
    // With neither a command nor a script, the step copies the value.
    cluster::StrongRecord value = {};
    commands::Key::Context context = {};
    std::string reply = {};

    size_t ResultBytes() const {
      return reply.size() + (value.value.has_value() ? value.value->size() : 0);
    }
  };
  // A command of the transaction.
  struct Entry {
    const commands::Command* command = nullptr;
    std::vector<std::string> arguments = {};
    size_t first_step = 0;
    size_t steps = 0;
    std::string reply = {};  // If it has no steps.
  };

  size_t BatchOf(std::string_view key);
  Step& AddStep(size_t batch);
  absl::Status RunStep(Step& step, commands::Key* key, absl::Duration deadline);
  void WriteEntry(const Entry& entry, resp::Writer& out);
  void WriteSplit(const Entry& entry, resp::Writer& out);
  void WriteFromValues(const Entry& entry, resp::Writer& out);

  const cluster::Database database_;
  const resp::Protocol protocol_;
  std::deque<Entry> entries_;  // Steps point into their arguments.
  std::deque<Step> steps_;
  std::vector<Batch> batches_;
  std::map<std::string, size_t, std::less<>> batch_of_key_;
  size_t result_bytes_ = 0;  // Of the batches that have ended.
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_TRANSACTION_PLAN_H_
