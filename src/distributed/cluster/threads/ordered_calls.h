// OrderedCalls runs calls in the order of their streams, in the thread of the
// one worker of a server that is alone (TaggedCall::alone).
//
// Most of them need no message and no timer (Worker::RunAlone). The others are
// usual calls of the worker, which mostly end in the same step. If one does
// not, the later calls of its stream wait for it. Only that wait counts towards
// their timeouts, unless it is for disk space. Requests on one key that follow
// each other run together, with one read and one write.
//
// Invariant: a result leaves only after the turn that made it is committed.
// Threads: thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_ORDERED_CALLS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_ORDERED_CALLS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "absl/status/status.h"
#include "lissom/clock.h"
#include "src/distributed/cluster/store/store.h"
#include "src/distributed/cluster/threads/key_access.h"
#include "src/distributed/cluster/threads/result_groups.h"
#include "src/distributed/cluster/worker/worker.h"

namespace lissom::cluster {

class OrderedCalls {
 public:
  struct Batch {
    std::vector<TaggedCall> calls;
    std::shared_ptr<ResultSink> sink;
    Time arrived;
  };

  // `map` has the partitions of the cluster. Both outlive it.
  OrderedCalls(const Map& map, Clock& clock) : map_(map), clock_(clock) {}

  void Add(std::vector<Batch> batches);
  bool can_run() const { return !queue_.empty(); }
  bool idle() const { return queue_.empty() && blocked_.empty(); }
  // How long its puts may wait for disk space. Zero: it has had no calls.
  absl::Duration put_timeout() const { return put_timeout_; }

  // Call it after each Worker::Step, with its time and its output. Takes the
  // answers to its own calls from `output`, and runs further calls for a few
  // milliseconds. `store` is the worker's.
  void Run(Worker& worker, Store& store, Time now, Output* output);
  // The partition of each call that ran in this turn.
  std::span<const PartitionNumber> partitions() const { return partitions_; }
  // How many of them Worker::RunAlone has run.
  size_t alone_count() const { return alone_count_; }
  // The turn is committed.
  void Deliver() { results_.Deliver(); }
  // The worker has ended. Ends all calls: those that may have written with
  // `unknown`, and the others with `wrote_nothing`.
  void Fail(const absl::Status& wrote_nothing, const absl::Status& unknown);

 private:
  // A batch from its first call on that has not run.
  struct Rest {
    Batch batch;
    size_t next = 0;
    size_t read_ahead = 0;  // The end of the calls that ReadAhead has seen.
  };
  // A stream with a call that the worker has not answered yet.
  struct Blocked {
    uint64_t call_number = 0;
    CallTag tag;
    bool only_reads = false;
    std::shared_ptr<ResultSink> sink;
    Time since = {};  // Infinite: its wait does not count.
    std::vector<Batch> later = {};
  };

  static void ReadAhead(Store& store, Rest& rest);
  void RunCall(Worker& worker, Time now, const Batch& batch, TaggedCall& call,
               Output* output);
  // Runs the next requests of `rest` together. False: it has done nothing.
  bool RunTogether(Worker& worker, Time now, Rest& rest);
  // Whether the next call of its stream must not run, and comes back.
  bool HasEnoughReplies(const TaggedCall& call);
  void GiveBack(uint64_t stream);
  void TakeAnswers(Time now, Output* output);
  void AddResult(const std::shared_ptr<ResultSink>& sink, CallTag tag,
                 bool only_read, absl::StatusOr<Reply> reply);

  const Map& map_;
  Clock& clock_;
  std::deque<Rest> queue_;
  std::map<uint64_t, Blocked> blocked_;  // By stream.
  ResultGroups results_;
  std::vector<PartitionNumber> partitions_;
  size_t alone_count_ = 0;
  absl::Duration put_timeout_;
  // The stream of the last result, and the size of its latest replies.
  uint64_t last_stream_ = 0;
  size_t reply_bytes_ = 0;
  // The numbers of the other calls of clients never come so far.
  uint64_t last_call_number_ = uint64_t{1} << 63;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_ORDERED_CALLS_H_
