// FakeCluster answers calls from maps in memory. It can keep calls waiting.
//
// Its strong database has the rules of the cluster (cluster::Apply). In its
// eventual one a context names the versions that it covers: "v1v3".
//
// Threads: thread-safe.
#ifndef LISSOM_TESTS_SRC_SERVER_FAKE_CLUSTER_H_
#define LISSOM_TESTS_SRC_SERVER_FAKE_CLUSTER_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "src/cluster/calls/command.h"
#include "src/cluster/wire/message.h"
#include "util/mutex.h"

namespace lissom::server {

class FakeCluster {
 public:
  using Done = std::function<void(absl::StatusOr<cluster::Reply>)>;

  // As cluster::Node::Call. Answers at once, in this thread, unless calls wait.
  void Call(cluster::Command command, absl::Duration /*timeout*/, Done done) {
    {
      MutexLock lock(mu_);
      ++calls_;
      if (holds_) {
        waiting_.push_back({std::move(command), std::move(done)});
        changed_.SignalAll();
        return;
      }
    }
    done(Apply(command));
  }

  // From now on calls wait until AnswerWaiting.
  void Hold() {
    MutexLock lock(mu_);
    holds_ = true;
  }
  // False: after 20 seconds there are still fewer calls that wait.
  bool AwaitWaiting(size_t count) {
    const absl::Time deadline = absl::Now() + absl::Seconds(20);
    MutexLock lock(mu_);
    while (waiting_.size() < count && absl::Now() < deadline) {
      changed_.WaitFor(mu_, absl::Seconds(1));
    }
    return waiting_.size() >= count;
  }
  // Answers them in this thread, the last one first.
  void AnswerWaiting() {
    std::vector<WaitingCall> waiting;
    {
      MutexLock lock(mu_);
      waiting.swap(waiting_);
    }
    for (; !waiting.empty(); waiting.pop_back()) {
      waiting.back().done(Apply(waiting.back().command));
    }
  }

  size_t calls() {
    MutexLock lock(mu_);
    return calls_;
  }

  absl::StatusOr<cluster::Reply> Apply(const cluster::Command& command) {
    MutexLock lock(mu_);
    if (command.database == cluster::Database::kStrong) {
      return ApplyToValue(command);
    }
    Versions& versions = versions_[command.key];
    return command.kind == cluster::Command::Kind::kGet
               ? Read(versions, command.all_versions)
               : Replace(&versions, command);
  }

 private:
  struct WaitingCall {
    cluster::Command command;
    Done done;
  };
  using Versions = std::map<int, std::string>;  // By number: the newest last.

  absl::StatusOr<cluster::Reply> ApplyToValue(const cluster::Command& command)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const auto found = values_.find(command.key);
    cluster::Outcome outcome = cluster::Apply(
        command,
        found == values_.end() ? std::nullopt : std::optional(found->second));
    if (outcome.writes && outcome.value.has_value()) {
      values_[command.key] = *outcome.value;
    } else if (outcome.writes) {
      values_.erase(command.key);
    }
    return outcome.reply;
  }

  static cluster::Reply Read(const Versions& versions, bool all) {
    cluster::Reply reply;
    if (!versions.empty()) reply.value = versions.rbegin()->second;
    if (!all) return reply;
    for (const auto& [number, value] : versions) {
      reply.values.insert(reply.values.begin(), value);
      absl::StrAppend(&reply.context, "v", number);
    }
    return reply;
  }

  // Replaces what the context of `command` covers, or all without a context.
  absl::StatusOr<cluster::Reply> Replace(Versions* versions,
                                         const cluster::Command& command)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const bool sets = command.kind == cluster::Command::Kind::kSet;
    const bool existed = !versions->empty();
    const std::string seen = command.context.value_or("");
    for (const absl::string_view number :
         absl::StrSplit(seen, 'v', absl::SkipEmpty())) {
      int version = 0;
      if (!absl::SimpleAtoi(number, &version)) {
        return absl::InvalidArgumentError("this context is damaged");
      }
      versions->erase(version);
    }
    if (!command.context.has_value()) versions->clear();
    const int own = ++last_version_;
    if (sets) versions->emplace(own, command.value);
    return cluster::Reply{.number = sets || existed ? 1 : 0,
                          .context = absl::StrCat(seen, "v", own)};
  }

  Mutex mu_;
  CondVar changed_;
  std::map<std::string, std::string> values_ ABSL_GUARDED_BY(mu_);
  std::map<std::string, Versions> versions_ ABSL_GUARDED_BY(mu_);
  int last_version_ ABSL_GUARDED_BY(mu_) = 0;
  std::vector<WaitingCall> waiting_ ABSL_GUARDED_BY(mu_);
  size_t calls_ ABSL_GUARDED_BY(mu_) = 0;
  bool holds_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace lissom::server

#endif  // LISSOM_TESTS_SRC_SERVER_FAKE_CLUSTER_H_
