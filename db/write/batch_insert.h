// BatchInsert inserts one batch of a group into the memtable, while others
// insert the other batches of the group.
//
//   none --Offer--> offered --Run--> running ------------> finished
//                                       \--> awaited --/
//
// The leader of the group offers each batch. Then the writer of the batch and
// the leader both call Run, and the first one inserts it. So the writers that
// are awake work at the same time, and the leader never waits for one that
// still sleeps.
//
// Threads: Offer, BeginWait and status are for the leader.
#ifndef LISSOM_DB_WRITE_BATCH_INSERT_H_
#define LISSOM_DB_WRITE_BATCH_INSERT_H_

#include <atomic>
#include <cstdint>

#include "absl/status/status.h"
#include "db/batch/batch_format.h"
#include "db/memtable/memtable.h"
#include "db/write/write_request.h"
#include "table/format/internal_key.h"
#include "util/guarded.h"

namespace lissom {

class BatchInsert {
 public:
  // `request` and `memtable` must outlive the insert. The first change gets the
  // sequence `first`.
  void Offer(const WriteRequest& request, SequenceNumber first,
             Memtable& memtable) {
    request_ = &request;
    first_ = first;
    memtable_ = &memtable;
    state_.store(State::kOffered, std::memory_order_release);
  }
  bool is_offered() const {
    return state_.load(std::memory_order_relaxed) == State::kOffered;
  }

  // Inserts the batch, unless another thread has begun to. True: the leader
  // sleeps until this insert is finished, so it must be woken up.
  bool Run() {
    if (!Move(State::kOffered, State::kRunning)) return false;
    status_ = Guarded([this] { return Insert(); });
    return state_.exchange(State::kFinished, std::memory_order_acq_rel) ==
           State::kAwaited;
  }

  bool is_finished() const {
    return state_.load(std::memory_order_acquire) == State::kFinished;
  }
  // The leader will sleep until the insert is finished. False: it is finished
  // already. Requires: Run was called.
  bool BeginWait() { return Move(State::kRunning, State::kAwaited); }
  // Requires: is_finished().
  const absl::Status& status() const { return status_; }

 private:
  enum class State : uint8_t { kNone, kOffered, kRunning, kAwaited, kFinished };

  absl::Status Insert() const {
    if (request_->large_value.empty()) {
      return InsertBatchShared(request_->batch, first_, *memtable_);
    }
    Memtable::Inserter(*memtable_, 0)
        .Add(first_, EntryKind::kPut, KeyBeforeValue(request_->batch).key,
             request_->large_value);
    return absl::OkStatus();
  }
  bool Move(State from, State to) {
    return state_.compare_exchange_strong(from, to, std::memory_order_acquire);
  }

  // Release in Offer, acquire in Run: the members below. Release at the end of
  // Run, acquire in is_finished and BeginWait: the entries and the status.
  std::atomic<State> state_{State::kNone};
  SequenceNumber first_ = 0;
  const WriteRequest* request_ = nullptr;
  Memtable* memtable_ = nullptr;
  absl::Status status_;
};

}  // namespace lissom

#endif  // LISSOM_DB_WRITE_BATCH_INSERT_H_
