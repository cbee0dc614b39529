// CommandStats counts the commands of clients, their errors and their times,
// for INFO and for the metrics.
//
// Threads: only the thread that serves the clients may count. All threads may
// read. Counting takes no lock, unless the reply is an error.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_COMMAND_STATS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_COMMAND_STATS_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"
#include "util/threads/mutex.h"

namespace lissom::server {

struct CommandInfo;

class CommandStats {
 public:
  // The upper bounds of the histogram of times. A last bucket has the rest.
  static constexpr uint64_t kBucketMicros[] = {
      100,    250,    500,     1'000,   2'500,   5'000,     10'000,
      25'000, 50'000, 100'000, 250'000, 500'000, 1'000'000, 2'500'000};
  static constexpr size_t kBuckets = std::size(kBucketMicros) + 1;
  // Scripts choose their errors. Once there are so many kinds, their new ones
  // count as ERR. The few kinds of the server itself are always added.
  static constexpr size_t kMaxErrorKinds = 128;

  struct Row {
    std::string_view command = {};  // CommandInfo::name.
    uint64_t calls = 0;             // It was run, and has its answer.
    uint64_t failed = 0;            // Those whose answer is an error.
    uint64_t micros = 0;            // From reading them to their answers.
    uint64_t rejected = 0;          // It was refused before it ran.
  };
  struct Totals {
    std::vector<Row> rows = {};  // Of the commands that were used, by name.
    // By the first word of the error: "TRYAGAIN". An error that does not begin
    // with a short code counts as "ERR".
    std::map<std::string, uint64_t> errors = {};
    // The times of the commands on keys.
    std::array<uint64_t, kBuckets> buckets = {};
    uint64_t bucket_micros = 0;  // Their sum.
    uint64_t clients = 0;        // That are connected.
  };

  CommandStats();

  // `command` is a row of AllCommands(), and `reply` is in Redis's protocol.
  void CountCall(const CommandInfo& command, std::string_view reply,
                 absl::Duration time);
  // `command` is null if the client has named none that exists.
  void CountRejection(const CommandInfo* command, std::string_view reply);
  void SetClients(size_t clients) {
    clients_.store(clients, std::memory_order_relaxed);
  }

  Totals Read() const;

 private:
  // The counters order no other memory, so all accesses are relaxed.
  using Counter = std::atomic<uint64_t>;
  struct Counters {
    Counter calls{0};
    Counter failed{0};
    Counter micros{0};
    Counter rejected{0};
  };

  // It has one writer, so it needs no atomic addition.
  static void Add(Counter& counter, uint64_t amount) {
    counter.store(counter.load(std::memory_order_relaxed) + amount,
                  std::memory_order_relaxed);
  }
  Counters& CountersOf(const CommandInfo& command);
  // Returns whether `reply` is an error.
  bool CountError(const CommandInfo* command, std::string_view reply);

  std::vector<Counters> commands_;  // As in AllCommands().
  std::array<Counter, kBuckets> buckets_ = {};
  Counter bucket_micros_{0};
  Counter clients_{0};
  mutable Mutex mu_;
  std::map<std::string, uint64_t> errors_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_COMMAND_STATS_H_
