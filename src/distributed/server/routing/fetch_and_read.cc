#include "src/distributed/server/routing/fetch_and_read.h"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "src/distributed/server/context/key_calls.h"
#include "src/distributed/server/routing/plain_calls.h"
#include "src/distributed/types/replies.h"
#include "util/guarded.h"

namespace lissom::server {
namespace {

// Fetches the values in rounds, so that it notices in time when they are too
// large. All but the callbacks of its calls runs in one task at a time.
class FetchedRead : public std::enable_shared_from_this<FetchedRead> {
 public:
  FetchedRead(const commands::Command& command,
              std::vector<std::string> arguments, const ServerFacts& server,
              const Session& session)
      : command_(command),
        arguments_(std::move(arguments)),
        get_(NewCall(cluster::Call::Kind::kGet, server, session)),
        protocol_(session.protocol),
        clock_(server.clock),
        call_(server.call),
        compute_(server.compute) {}

  void Begin(absl::Duration timeout, TakeReply take) {
    timeout_ = timeout;
    take_ = std::move(take);
    ContinueSoon();
  }

 private:
  static constexpr size_t kCallsInRound = 16;

  void ContinueSoon() {
    compute_([self = shared_from_this()] {
      const absl::Status status = Guarded([&] { return self->Continue(); });
      if (status.ok()) return;
      std::string reply;
      resp::Writer(&reply).Error(CallErrorText(status));
      self->take_({std::move(reply), status});
    });
  }

  absl::Status Continue() {
    if (views_.empty()) ListKeys();
    for (const CallResult& result : round_) {
      if (!result.ok()) return result.status();
      bytes_ += sizeof(cluster::Reply) +
                (result->value.has_value() ? result->value->size() : 0);
    }
    if (bytes_ > kMaxFetchedBytes) {
      return absl::FailedPreconditionError(
          "the values of these keys have more than 128 MiB together");
    }
    for (CallResult& result : round_) values_.push_back(*std::move(result));
    values_.size() < distinct_.size() ? FetchRound() : ReadValues();
    return absl::OkStatus();
  }

  void ListKeys() {
    views_.assign(arguments_.begin(), arguments_.end());
    const commands::Keys keys = commands::KeysOf(command_, views_);
    distinct_.assign(keys.begin(), keys.end());
    std::sort(distinct_.begin(), distinct_.end());
    distinct_.erase(std::unique(distinct_.begin(), distinct_.end()),
                    distinct_.end());
  }

  void FetchRound() {
    const size_t first = values_.size();
    const size_t count = std::min(kCallsInRound, distinct_.size() - first);
    round_.clear();
    round_.resize(count);
    open_.store(count);
    for (size_t i = 0; i < count; ++i) {
      cluster::Call get = get_;
      get.key = distinct_[first + i];
      call_(std::move(get), timeout_,
            [self = shared_from_this(), i](CallResult result) {
              self->round_[i] = std::move(result);
              if (--self->open_ == 0) self->ContinueSoon();
            });
    }
  }

  void ReadValues() {
    const auto now_ms =
        static_cast<uint64_t>(absl::ToUnixMillis(clock_->Now()));
    std::vector<commands::Key> states;
    states.reserve(values_.size());
    for (const cluster::Reply& value : values_) {
      states.push_back(KeyOfReply(value, now_ms));
    }
    std::vector<commands::Key*> keys;
    for (const std::string_view key : commands::KeysOf(command_, views_)) {
      const auto at = std::lower_bound(distinct_.begin(), distinct_.end(), key);
      keys.push_back(&states[static_cast<size_t>(at - distinct_.begin())]);
    }
    std::string reply;
    resp::Writer out(&reply, protocol_);
    command_.read_keys(keys, views_, out);
    if (reply.size() > commands::kMaxCommandReplyBytes) {
      out.Truncate(0);
      reply.shrink_to_fit();
      out.Error(commands::kReplyTooLarge);
    }
    take_({std::move(reply)});
  }

  const commands::Command& command_;
  const std::vector<std::string> arguments_;
  const cluster::Call get_;
  const resp::Protocol protocol_;
  const std::shared_ptr<Clock> clock_;
  const decltype(ServerFacts::call) call_;
  const decltype(ServerFacts::compute) compute_;
  absl::Duration timeout_;
  TakeReply take_;

  std::vector<std::string_view> views_;     // Of arguments_.
  std::vector<std::string_view> distinct_;  // The keys, sorted.
  std::vector<cluster::Reply> values_;      // Of the first of these.
  size_t bytes_ = 0;
  std::vector<CallResult> round_;
  // The calls of the round that have no result. It orders the writes of round_
  // before the next task.
  std::atomic<size_t> open_{0};
};

}  // namespace

LateReply FetchAndRead(const commands::Command& command,
                       std::vector<std::string> arguments,
                       const ServerFacts& server, const Session& session) {
  return [read = std::make_shared<FetchedRead>(command, std::move(arguments),
                                               server, session)](
             absl::Duration timeout, const TakeReply& take) {
    read->Begin(timeout, take);
  };
}

}  // namespace lissom::server
