#include "src/demo/cluster/checked_writers.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <stop_token>
#include <string>
#include <thread>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "lissom/clock.h"
#include "src/demo/cluster/redis_client.h"
#include "util/random.h"
#include "util/threads/mutex.h"

namespace lissom::tools {
namespace {

constexpr size_t kKeysPerWriter = 250;
constexpr size_t kCounters = 16;

struct Increments {
  uint64_t acknowledged = 0;
  uint64_t unknown = 0;
};
using Counters = std::array<Increments, kCounters>;

// `name` is the name of the CheckedWriters.
std::string CounterName(const std::string& name, size_t i) {
  return absl::StrCat(name, ":counter:", i);
}

KnownKey CounterKey(std::string name, const Increments& increments) {
  KnownKey key = {.name = std::move(name), .values = {}};
  for (uint64_t more = 0; more <= increments.unknown; ++more) {
    const uint64_t number = increments.acknowledged + more;
    key.values.push_back(number == 0 ? KnownKey::Value()
                                     : absl::StrCat(number));
  }
  return key;
}

}  // namespace

class CheckedWriters::Writer {
 public:
  Writer(const CheckedWriters& all, size_t number)
      : all_(all),
        name_(absl::StrCat(all.name_, ":writer", number)),
        random_(number),
        next_server_(number) {
    for (size_t i = 0; i < kKeysPerWriter; ++i) keys_.push_back(NewKey(i));
    thread_ = std::jthread([this](const std::stop_token& stop) { Run(stop); });
  }

  void RequestStop() { thread_.request_stop(); }

  // Waits for the thread to end, and adds the writer's keys and counters.
  void Finish(std::vector<KnownKey>* keys, Counters* counters) {
    thread_.join();
    std::move(used_keys_.begin(), used_keys_.end(), std::back_inserter(*keys));
    std::move(keys_.begin(), keys_.end(), std::back_inserter(*keys));
    for (size_t i = 0; i < kCounters; ++i) {
      (*counters)[i].acknowledged += counters_[i].acknowledged;
      (*counters)[i].unknown += counters_[i].unknown;
    }
  }

  // Adds to `sum` what has happened since the last call.
  void MoveTally(Tally* sum) {
    MutexLock lock(mu_);
    NotePause();  // A pause may still be going on.
    sum->acknowledged += tally_.acknowledged;
    sum->refused += tally_.refused;
    sum->unknown += tally_.unknown;
    sum->longest_pause = std::max(sum->longest_pause, tally_.longest_pause);
    tally_ = Tally();
  }

 private:
  void Run(const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      const bool counts = random_.OneIn(4);
      const size_t i = random_.Uniform(counts ? kCounters : kKeysPerWriter);
      while (!(counts ? Increment(i) : Set(i)) && !stop.stop_requested()) {
      }
    }
  }

  bool Set(size_t i) {
    std::string value = absl::StrCat(name_, " ", ++values_);
    const absl::Status status = Call({"SET", keys_[i].name, value});
    keys_[i].TakeWrite(std::move(value), status);
    if (absl::IsUnknown(status)) {
      used_keys_.push_back(std::exchange(keys_[i], NewKey(i)));
    }
    return status.ok();
  }

  bool Increment(size_t i) {
    const absl::Status status = Call({"INCR", CounterName(all_.name_, i)});
    if (status.ok()) ++counters_[i].acknowledged;
    if (absl::IsUnknown(status)) ++counters_[i].unknown;
    return status.ok();
  }

  // Keys with the same text in braces belong to the same partition.
  KnownKey NewKey(size_t i) {
    return {.name = absl::StrCat("{", name_, ":", i, "}:", ++names_)};
  }

  absl::Status Call(const RedisClient::Command& command) {
    constexpr uint64_t kCallsPerServer = 500;  // On average.
    if (client_ == nullptr) {
      const std::vector<NumericAddress>& servers = all_.servers_;
      auto client =
          RedisClient::Connect(servers[next_server_++ % servers.size()]);
      if (!client.ok()) return client.status();  // The next server may be up.
      client_ = *std::move(client);
    }
    absl::Status status = client_->Ask(command).status();
    Note(status);
    if (!status.ok() || random_.OneIn(kCallsPerServer)) client_.reset();
    return status;
  }

  void Note(const absl::Status& status) {
    MutexLock lock(mu_);
    if (status.ok()) {
      ++tally_.acknowledged;
      NotePause();
      last_success_ = clock_->Monotonic();
    } else {
      ++(absl::IsUnknown(status) ? tally_.unknown : tally_.refused);
    }
  }

  void NotePause() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    tally_.longest_pause =
        std::max(tally_.longest_pause, clock_->Monotonic() - last_success_);
  }

  const CheckedWriters& all_;
  const std::string name_;
  const std::shared_ptr<Clock> clock_ = Clock::System();

  Mutex mu_;
  Tally tally_ ABSL_GUARDED_BY(mu_);
  absl::Duration last_success_ ABSL_GUARDED_BY(mu_) = clock_->Monotonic();

  // Only the writer's thread uses these until it has ended.
  Random random_;
  size_t next_server_;
  std::unique_ptr<RedisClient> client_;
  uint64_t names_ = 0;
  uint64_t values_ = 0;
  std::vector<KnownKey> keys_;
  std::vector<KnownKey> used_keys_;  // Not written any more.
  Counters counters_;

  std::jthread thread_;  // Last: it uses all of the above.
};

CheckedWriters::CheckedWriters(std::string name,
                               std::vector<NumericAddress> servers,
                               size_t writers)
    : name_(std::move(name)), servers_(std::move(servers)) {
  for (size_t i = 0; i < writers; ++i) {
    writers_.push_back(std::make_unique<Writer>(*this, i));
  }
}

CheckedWriters::~CheckedWriters() = default;

CheckedWriters::Tally CheckedWriters::TakeTally() {
  Tally sum;
  for (const auto& writer : writers_) writer->MoveTally(&sum);
  return sum;
}

std::vector<KnownKey> CheckedWriters::Stop() {
  std::vector<KnownKey> keys;
  Counters counters;
  for (const auto& writer : writers_) writer->RequestStop();
  for (const auto& writer : writers_) writer->Finish(&keys, &counters);
  for (size_t i = 0; i < kCounters; ++i) {
    keys.push_back(CounterKey(CounterName(name_, i), counters[i]));
  }
  return keys;
}

}  // namespace lissom::tools
