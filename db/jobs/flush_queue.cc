#include "db/jobs/flush_queue.h"

#include <algorithm>
#include <utility>

namespace lissom {

void FlushQueue::NoteMemtable(uint32_t family) {
  with_memtables_.insert(family);
}

void FlushQueue::ForEachWithMemtables(
    absl::FunctionRef<void(Keyspace&)> visit) const {
  for (const uint32_t family : with_memtables_) {
    Keyspace* const keyspace = families_.KeyspaceOf(family);
    if (keyspace != nullptr) visit(*keyspace);
  }
}

void FlushQueue::NoteSeal(const Keyspaces& sealing, const LogBegin& next_log) {
  Seal seal = {.next_log = next_log, .families = {}};
  seal.families.reserve(sealing.size());
  for (const Keyspace* const keyspace : sealing) {
    seal.families.push_back(keyspace->family());
    seal.bytes += keyspace->active_bytes();
  }
  seals_.push_back(std::move(seal));
}

void FlushQueue::NoteLog(const LogBegin& log) { logs_.push_back(log); }

void FlushQueue::NoteFlushed(SequenceNumber sequence) {
  for (; !IsFlushedThrough(sequence); seals_.erase(seals_.begin())) {
    // A reused WAL is now needed only for the changes after this seal.
    const LogBegin& next_log = seals_.front().next_log;
    if (next_log.number == logs_.front().number) logs_.front() = next_log;
  }
  ++flushes_;
}

void FlushQueue::NoteRestart(const LogBegin& log) {
  NoteFlushed(kMaxSequence);
  logs_.assign(1, log);
}

size_t FlushQueue::sealed_bytes() const {
  size_t bytes = 0;
  for (const Seal& seal : seals_) bytes += seal.bytes;
  return bytes;
}

uint64_t FlushQueue::OldestLogAllowed() const {
  // The next log counts, too.
  return logs_.size() < kMaxLogs ? 0
                                 : logs_[logs_.size() + 1 - kMaxLogs].number;
}

FlushQueue::LogBegin FlushQueue::OldestLogNeeded(const LogBegin& next_log) {
  std::erase_if(with_memtables_, [this](uint32_t family) LISSOM_DB_LOCKED {
    const Keyspace* const keyspace = families_.KeyspaceOf(family);
    return keyspace == nullptr ||
           (!keyspace->active() && keyspace->sealed().empty());
  });
  uint64_t oldest = next_log.number;
  ForEachWithMemtables([&](const Keyspace& keyspace) LISSOM_DB_LOCKED {
    oldest = std::min(oldest, keyspace.OldestLogAfter(next_log.after));
  });
  while (logs_.size() > 1 && logs_[1].number <= oldest) {
    logs_.erase(logs_.begin());
  }
  return logs_.front();
}

}  // namespace lissom
