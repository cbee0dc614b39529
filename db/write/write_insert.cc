// The part of WritePath that inserts a group into the memtables.
#include <algorithm>
#include <utility>

#include "db/batch/batch_format.h"
#include "db/write/queued_writer.h"
#include "db/write/write_path.h"
#include "util/check.h"
#include "util/error.h"
#include "util/spin.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// From this size on, the leader wakes up the other writers of its group, so
// that they insert their batches themselves. It would need about 100
// microseconds to insert so much, and a thread wakes up in 5 to 50.
constexpr size_t kMuchToInsert = size_t{32} << 10;

// Can the batch be inserted while other threads insert?
bool IsShareable(const WriteRequest& request) {
  return request.drops == 0 && request.large_value.empty() &&
         (request.features & kRangeDeletes) == 0;
}

}  // namespace

// Decides how the group is inserted. The writers that are awake can help with
// little cost. After a sync they sleep, and for a few entries it is faster to
// let them sleep.
WritePath::Sharing WritePath::SharingOf(const Writer& first,
                                        const Writer& last) {
  if (&first == &last || SpinTries() == 0) return Sharing::kNone;
  bool synced = false;
  size_t bytes = 0;
  for (const Writer* writer = &first;; writer = writer->next) {
    if (!IsShareable(writer->request)) return Sharing::kNone;
    synced = synced || writer->request.sync;
    if (writer != &first) bytes += writer->request.bytes();
    if (writer == &last) break;
  }
  if (bytes >= kMuchToInsert) return Sharing::kWithAll;
  return synced ? Sharing::kNone : Sharing::kWithAwake;
}

absl::Status WritePath::InsertGroup(Writer& first, Writer& last,
                                    SequenceNumber sequence) {
  const Sharing sharing = SharingOf(first, last);
  if (sharing != Sharing::kNone) {
    return InsertTogether(first, last, sequence, sharing);
  }
  for (Writer* writer = &first;; writer = writer->next) {
    LISSOM_RETURN_IF_ERROR(InsertRequest(writer->request, sequence + 1));
    sequence += writer->request.count;
    if (writer == &last) break;
  }
  LISSOM_DCHECK(sequence == last_sequence_);
  return absl::OkStatus();
}

// Offers each batch to its writer, and inserts those that no writer has begun
// to insert. Returns when all of them are finished, because only then the group
// may become visible, or fail.
absl::Status WritePath::InsertTogether(Writer& first, Writer& last,
                                       SequenceNumber sequence,
                                       Sharing sharing) {
  const SequenceNumber before = sequence;
  for (Writer* writer = &first;; writer = writer->next) {
    const WriteRequest& request = writer->request;
    writer->insert.Offer(request.batch, sequence + 1, *memtable_);
    sequence += request.count;
    if (writer == &last) break;
  }
  LISSOM_DCHECK(sequence == last_sequence_);
  if (sharing == Sharing::kWithAll) WakeInserters(first, last);
  for (Writer* writer = &first;; writer = writer->next) {
    RunInsert(*writer);
    if (writer == &last) break;
  }
  for (Writer* writer = &first;; writer = writer->next) {
    AwaitInsert(first, *writer);
    if (writer == &last) break;
  }
  for (Writer* writer = &first;; writer = writer->next) {
    const absl::Status& status = writer->insert.status();
    if (!status.ok()) return CopyForThread(status);
    if (writer == &last) break;
  }
  if (sequence > before) memtable_->NoteInserted(sequence - before, sequence);
  return absl::OkStatus();
}

void WritePath::WakeInserters(Writer& first, Writer& last) {
  MutexLock lock(mu_);
  for (Writer* writer = &first; writer != &last;) {
    writer = writer->next;
    writer->must_insert = true;
  }
  cv_.SignalAll();
}

// Inserts the batch of `writer`, unless another thread has begun to.
void WritePath::RunInsert(Writer& writer) {
  if (!writer.insert.Run()) return;
  MutexLock lock(mu_);
  cv_.SignalAll();
}

// The leader waits until the batch of `writer` is inserted.
void WritePath::AwaitInsert(Writer& leader, Writer& writer) {
  const auto is_finished = [&] { return writer.insert.is_finished(); };
  if (is_finished() || SpinUntil(is_finished)) return;
  leader.stay.Begin(this);
  MutexLock lock(mu_);
  if (writer.insert.BeginWait()) {
    Await(deps_.executor, mu_, cv_, is_finished);
  }
}

absl::Status WritePath::InsertAny(const WriteRequest& request,
                                  SequenceNumber first) {
  if (request.drops != 0) return InsertIntoFamilies(request, first);
  if (request.large_value.empty()) {
    return InsertBatch(request.batch, first, *memtable_);
  }
  InsertLargePut(request.batch, request.large_value, first,
                 [this](uint32_t) { return memtable_.get(); });
  return absl::OkStatus();
}

absl::Status WritePath::InsertIntoFamilies(const WriteRequest& request,
                                           SequenceNumber first) {
  changed_families_.clear();
  const auto memtable_of = [&](uint32_t family) -> Memtable* {
    if (family == 0) {
      memtable_has_unlogged_ = memtable_has_unlogged_ || request.disable_wal;
      return memtable_.get();
    }
    FamilyMemtable* const to = MemtableOfFamily(family);
    if (to == nullptr) return nullptr;
    if (std::exchange(to->last_batch, first) != first) {
      changed_families_.push_back(family);
    }
    to->has_unlogged = to->has_unlogged || request.disable_wal;
    return to->memtable.get();
  };
  if (request.large_value.empty()) {
    LISSOM_RETURN_IF_ERROR(InsertBatch(request.batch, first, memtable_of));
  } else {
    InsertLargePut(request.batch, request.large_value, first, memtable_of);
  }
  NoteFamilyGrowth();
  return absl::OkStatus();
}

// There may be thousands of families, so this looks only at those that the
// batch has changed.
void WritePath::NoteFamilyGrowth() {
  for (const uint32_t family : changed_families_) {
    FamilyMemtable& changed = *PlaceOf(family);
    const size_t before =
        std::exchange(changed.bytes, changed.memtable->memory_bytes());
    set_family_bytes(family_bytes() + changed.bytes - before);
    if (changed.bytes >= changed.next_growth) {
      changed.next_growth =
          GrowthAfter(changed.memtable->CountMemory(), kLeastFamilyStep);
    }
    if (changed.is_full()) NeedRoom();
  }
  if (family_bytes() < next_family_growth_) return;
  next_family_growth_ =
      family_bytes() + std::max(family_bytes() / 32, kLeastFamilyStep);
  deps_.on_family_growth();
}

// Returns where the memtable of the family is, or where it would be.
std::vector<FamilyMemtable>::iterator WritePath::PlaceOf(uint32_t family) {
  return std::lower_bound(family_memtables_.begin(), family_memtables_.end(),
                          family,
                          [](const FamilyMemtable& active, uint32_t wanted) {
                            return active.family < wanted;
                          });
}

// Null: there is no such family.
FamilyMemtable* WritePath::MemtableOfFamily(uint32_t family) {
  const auto found = PlaceOf(family);
  if (found != family_memtables_.end() && found->family == family) {
    return &*found;
  }
  // Reads see the new memtable at once. So nothing may throw after that.
  const size_t count = family_memtables_.size() + 1;
  if (count > family_memtables_.capacity()) {
    family_memtables_.reserve(2 * count);
  }
  changed_families_.reserve(family_memtables_.capacity());
  FamilyMemtable begun = deps_.begin_memtable(family);
  LISSOM_DCHECK(begun.memtable);
  if (!begun.memtable) return nullptr;
  begun.empty_bytes = begun.bytes = begun.memtable->memory_bytes();
  set_family_bytes(family_bytes() + begun.bytes);
  empty_family_bytes_ += begun.empty_bytes;
  return &*family_memtables_.insert(PlaceOf(family), std::move(begun));
}

void WritePath::ForgetMemtable(uint32_t family) {
  const auto found = PlaceOf(family);
  if (found == family_memtables_.end() || found->family != family) return;
  found->memtable->CountMemory();
  set_family_bytes(family_bytes() - found->bytes);
  empty_family_bytes_ -= found->empty_bytes;
  next_family_growth_ = 0;
  family_memtables_.erase(found);
}

}  // namespace lissom
