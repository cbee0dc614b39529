// FakeCluster answers calls from maps in memory. It can keep calls waiting.
//
// Its strong databases run the real requests. In its eventual one a context
// names the versions that it covers: "v1v3".
//
// TestConnection is a client of such a cluster, without sockets or threads.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_SERVER_FAKE_CLUSTER_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_SERVER_FAKE_CLUSTER_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "src/distributed/cluster/calls/call_rules.h"
#include "src/distributed/cluster/threads/key_access.h"
#include "src/distributed/cluster/wire/message.h"
#include "src/distributed/server/clients/conversation.h"
#include "src/distributed/types/request.h"
#include "util/threads/mutex.h"

namespace lissom::server {

// Threads: thread-safe.
class FakeCluster final : public cluster::KeyAccess {
 public:
  using Done = std::function<void(CallResult)>;

  explicit FakeCluster(std::shared_ptr<Clock> clock = Clock::System())
      : clock_(std::move(clock)) {}

  // It begins as a cluster of several servers.
  void set_mode(Mode mode) {
    MutexLock lock(mu_);
    mode_ = mode;
  }
  Mode mode() const override {
    MutexLock lock(mu_);
    return mode_;
  }

  void CallAll(std::vector<cluster::TaggedCall> calls,
               const std::shared_ptr<cluster::ResultSink>& sink) override {
    for (cluster::TaggedCall& tagged : calls) {
      Submit(std::move(tagged.call), tagged.timeout,
             [sink, tag = tagged.tag](CallResult reply) {
               std::vector<cluster::TaggedResult> results;
               results.push_back({.tag = tag, .reply = std::move(reply)});
               sink->Take(std::move(results));
             });
    }
  }

  bool ReadAtOnce(cluster::Database database, std::string_view key,
                  const cluster::KeyState::Context& context,
                  absl::FunctionRef<void(cluster::KeyState&)> read) override {
    MutexLock lock(mu_);
    cluster::KeyState state(ViewOf(records_[{database, std::string(key)}]),
                            context);
    if (!mode_.alone || state.changed()) return false;
    read(state);
    return true;
  }

  void ReadEachAtOnce(
      cluster::Database database, std::span<const std::string_view> keys,
      const cluster::KeyState::Context& context,
      absl::FunctionRef<bool(cluster::KeyState&)> read) override {
    MutexLock lock(mu_);
    read_together_.push_back(keys.size());
    for (const std::string_view key : keys) {
      cluster::KeyState state(ViewOf(records_[{database, std::string(key)}]),
                              context);
      if (!mode_.alone || state.changed() || !read(state)) return;
    }
  }
  // How many keys each ReadEachAtOnce has had since the last call.
  std::vector<size_t> TakeReadTogether() {
    MutexLock lock(mu_);
    return std::exchange(read_together_, {});
  }

  // As cluster::Node::Submit. Answers at once, in this thread, unless calls
  // wait.
  void Submit(cluster::Call call, absl::Duration /*timeout*/, Done done) {
    {
      MutexLock lock(mu_);
      ++calls_;
      if (holds_) {
        waiting_.push_back({std::move(call), std::move(done)});
        changed_.SignalAll();
        return;
      }
    }
    done(Apply(call));
  }

  // From now on calls wait until AnswerWaiting, or no longer.
  void Hold(bool holds = true) {
    MutexLock lock(mu_);
    holds_ = holds;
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
      waiting.back().done(Apply(waiting.back().call));
    }
  }

  // The calls that wait, the oldest first.
  std::vector<cluster::Call> waiting() {
    MutexLock lock(mu_);
    std::vector<cluster::Call> calls;
    calls.reserve(waiting_.size());
    for (const WaitingCall& held : waiting_) calls.push_back(held.call);
    return calls;
  }
  // Answers one of them: with `result`, or else by running it.
  void AnswerOne(size_t index, std::optional<CallResult> result = {}) {
    WaitingCall held;
    {
      MutexLock lock(mu_);
      held = std::move(waiting_.at(index));
      waiting_.erase(waiting_.begin() + static_cast<std::ptrdiff_t>(index));
    }
    held.done(result.has_value() ? *std::move(result) : Apply(held.call));
  }

  size_t calls() {
    MutexLock lock(mu_);
    return calls_;
  }

  CallResult Apply(const cluster::Call& call) {
    MutexLock lock(mu_);
    if (cluster::IsStrong(call.database)) return ApplyToRecord(call);
    Versions& versions = versions_[call.key];
    return call.kind == Kind::kGet ? Read(versions, call.all_versions)
                                   : Replace(&versions, call);
  }

 private:
  using Kind = cluster::Call::Kind;
  using Condition = cluster::Call::Condition;
  struct WaitingCall {
    cluster::Call call = {};
    Done done = nullptr;
  };
  using Versions = std::map<int, std::string>;  // By number: the newest last.

  // The stamp of a record counts its writes.
  CallResult ApplyToRecord(const cluster::Call& call)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    cluster::StrongRecord& record = records_[{call.database, call.key}];
    const auto now = static_cast<uint64_t>(absl::ToUnixMillis(clock_->Now()));
    if (cluster::HasExpired(record.expiry_ms, now)) Store({}, &record);
    const bool watches = call.condition == Condition::kIfUntouched;
    if (cluster::HasToken(call) && call.expected != TokenOf(record, watches)) {
      return cluster::Reply();
    }
    if (call.kind == Kind::kGet || call.kind == Kind::kFetch) {
      const bool fetches = call.kind == Kind::kFetch;
      return cluster::Reply{
          .value = record.value,
          .context = fetches ? TokenOf(record, call.watches) : "",
          .type = record.type,
          .expiry_ms = record.expiry_ms,
          .time_ms = fetches ? now : 0};
    }
    cluster::KeyState key(ViewOf(record), {.now_ms = now, .seed = ++seed_});
    CallResult reply = cluster::Apply(call, key, commands::RunRequest);
    if (key.changed()) Store(std::move(key).ToRecord(), &record);
    return reply;
  }

  static void Store(cluster::StrongRecord next, cluster::StrongRecord* record) {
    next.stamp.count = record->stamp.count + 1;
    *record = std::move(next);
  }

  static std::string TokenOf(const cluster::StrongRecord& record,
                             bool watches) {
    if (watches) return absl::StrCat("w", record.stamp.count);
    return absl::StrCat(
        record.value.has_value() ? "v" : "-", static_cast<int>(record.type),
        " ", record.expiry_ms.value_or(0), " ", record.value.value_or(""));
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
                                         const cluster::Call& call)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const bool sets = call.kind == cluster::Call::Kind::kSet;
    const bool existed = !versions->empty();
    const std::string seen = call.context.value_or("");
    for (const absl::string_view number :
         absl::StrSplit(seen, 'v', absl::SkipEmpty())) {
      int version = 0;
      if (!absl::SimpleAtoi(number, &version)) {
        return absl::InvalidArgumentError("this context is damaged");
      }
      versions->erase(version);
    }
    if (!call.context.has_value()) versions->clear();
    const int own = ++last_version_;
    if (sets) versions->emplace(own, call.value);
    return cluster::Reply{.number = sets || existed ? 1 : 0,
                          .context = absl::StrCat(seen, "v", own)};
  }

  const std::shared_ptr<Clock> clock_;
  mutable Mutex mu_;
  CondVar changed_;
  Mode mode_ ABSL_GUARDED_BY(mu_);
  std::map<std::pair<cluster::Database, std::string>, cluster::StrongRecord>
      records_ ABSL_GUARDED_BY(mu_);
  uint64_t seed_ ABSL_GUARDED_BY(mu_) = 0;
  std::map<std::string, Versions> versions_ ABSL_GUARDED_BY(mu_);
  int last_version_ ABSL_GUARDED_BY(mu_) = 0;
  std::vector<WaitingCall> waiting_ ABSL_GUARDED_BY(mu_);
  size_t calls_ ABSL_GUARDED_BY(mu_) = 0;
  std::vector<size_t> read_together_ ABSL_GUARDED_BY(mu_);
  bool holds_ ABSL_GUARDED_BY(mu_) = false;
};

// What a ClientPort has, but for the sockets. Threads: thread-compatible.
class FakeServer {
 public:
  // It sets `compute`, and `call` if that is null.
  explicit FakeServer(ServerFacts facts)
      : cluster_(facts.clock), commands_(Completed(std::move(facts))) {}

  FakeCluster& cluster() { return cluster_; }
  Commands& commands() { return commands_; }
  Conversation::Deps& deps() { return deps_; }

  // Makes the calls, runs the tasks, and returns the results for `stream`.
  std::vector<cluster::TaggedResult> Work(uint64_t stream) {
    cluster_.CallAll(std::exchange(deps_.calls, {}), results_);
    for (; !tasks_.empty(); tasks_.pop_front()) tasks_.front()();
    return std::exchange(results_->by_stream[stream], {});
  }

 private:
  struct Results final : cluster::ResultSink {
    void Take(std::vector<cluster::TaggedResult> results) override {
      for (cluster::TaggedResult& result : results) {
        by_stream[result.tag.stream].push_back(std::move(result));
      }
    }
    std::map<uint64_t, std::vector<cluster::TaggedResult>> by_stream;
  };

  ServerFacts Completed(ServerFacts facts) {
    facts.compute = [this](std::function<void()> task) {
      tasks_.push_back(std::move(task));
    };
    if (facts.call != nullptr) return facts;
    facts.call = [this](cluster::Call call, absl::Duration timeout,
                        FakeCluster::Done done) {
      cluster_.Submit(std::move(call), timeout, std::move(done));
    };
    return facts;
  }

  FakeCluster cluster_;
  Commands commands_;
  const std::shared_ptr<Results> results_ = std::make_shared<Results>();
  std::deque<std::function<void()>> tasks_;
  Conversation::Deps deps_ = {
      .commands = commands_, .keys = cluster_, .sink = results_};
};

// Threads: thread-compatible, together with its server.
class TestConnection {
 public:
  explicit TestConnection(ServerFacts facts = {})
      : TestConnection(std::make_shared<FakeServer>(std::move(facts))) {}
  explicit TestConnection(std::shared_ptr<FakeServer> server)
      : server_(std::move(server)),
        session_(server_->commands().sessions().Open(
            "127.0.0.1:5", "127.0.0.1:7101",
            server_->commands().facts().clock->Monotonic())),
        conversation_(server_->deps(), session_) {}
  ~TestConnection() { server_->commands().sessions().Close(session_.id); }

  const std::shared_ptr<FakeServer>& server() const { return server_; }
  FakeCluster& cluster() { return server_->cluster(); }
  Session& session() { return session_; }
  Conversation& conversation() { return conversation_; }

  // These send one command, and return all replies that are ready then.
  std::string Ask(const std::vector<std::string>& arguments) {
    std::string bytes;
    resp::Writer writer(&bytes);
    writer.Array(arguments.size());
    for (const std::string& argument : arguments) writer.String(argument);
    Say(bytes);
    return Hear();
  }
  std::string AskLine(const std::string& line) {
    Say(line + "\r\n");
    return Hear();
  }

  // Does all that is possible without sending a reply, and lets the pipeline
  // end. Returns how many bytes have not been read yet.
  size_t Say(std::string_view bytes) {
    SayPart(bytes);
    while (unread_.empty() && conversation_.AwaitsRestOfPipeline(
                                  Conversation::MoreInput::kNotNow)) {
    }
    return unread_.size();
  }
  // Like Say, but more of the pipeline may follow.
  void SayPart(std::string_view bytes) {
    unread_ += bytes;
    for (bool has_moved = true; has_moved;) {
      std::string_view rest = unread_;
      conversation_.Read(&rest);
      has_moved = rest.size() < unread_.size();
      unread_.erase(0, unread_.size() - rest.size());
      for (cluster::TaggedResult& result : server_->Work(session_.id)) {
        conversation_.Finish(std::move(result));
        has_moved = true;
      }
    }
  }
  std::string Hear() {
    std::string heard;
    while (true) {
      Say("");
      const std::string piece = conversation_.TakeOutput();
      conversation_.Sent();
      if (piece.empty()) return heard;
      heard += piece;
    }
  }

 private:
  const std::shared_ptr<FakeServer> server_;
  Session& session_;
  Conversation conversation_;
  std::string unread_;
};

}  // namespace lissom::server

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_SERVER_FAKE_CLUSTER_H_
