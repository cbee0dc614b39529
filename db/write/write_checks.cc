// The part of WritePath that lets writes with checks share the sync of a group.
#include <cstddef>
#include <utility>

#include "db/write/group_changes.h"
#include "db/write/queued_writer.h"
#include "db/write/write_path.h"
#include "util/guarded.h"

namespace lissom {

WritePath::Writer& WritePath::ExtendGroup(Writer& leader, Writer& last,
                                          size_t room) {
  Writer* end = &last;
  for (; end->next != nullptr && !end->next->exclusive; end = end->next) {
    const WriteRequest& request = end->next->request;
    if ((request.features & unnamed_features_ & ~kHasCheck) != 0 ||
        request.memtable_bytes() > room) {
      break;
    }
    room -= request.memtable_bytes();
    end->next->taken = true;
  }
  if (end == &last) return last;
  leader.stay.Begin(this);  // A check may wait for a table.
  {
    MutexUnlock unlock(mu_);
    CheckGroup(leader, *end);
  }
  return MoveFailedBehind(last, *end);
}

// The writers up to `end` are taken, so their links do not change meanwhile.
void WritePath::CheckGroup(Writer& leader, Writer& end) {
  GroupChanges earlier;
  for (Writer* writer = &leader; writer != &end;) {
    if (!writer->failed_check) earlier.Add(writer->request.batch);
    writer = writer->next;
    const WriteCheck* const check = writer->request.check;
    writer->failed_check =
        check != nullptr && !Guarded([&] { return (*check)(&earlier); }).ok();
  }
}

// Such a writer gets no error yet, because the write in its way may still fail.
// It also could not see that write if it began again at once.
WritePath::Writer& WritePath::MoveFailedBehind(Writer& last, Writer& end) {
  Writer* const rest = end.next;
  Writer* last_passed = &last;
  Writer* first_failed = nullptr;
  Writer* last_failed = nullptr;
  for (Writer* writer = last.next; writer != rest; writer = writer->next) {
    if (std::exchange(writer->failed_check, false)) {
      writer->taken = false;
      (last_failed == nullptr ? first_failed : last_failed->next) = writer;
      last_failed = writer;
    } else {
      last_passed->next = writer;
      last_passed = writer;
    }
  }
  if (last_failed == nullptr) return end;
  last_passed->next = first_failed;
  last_failed->next = rest;
  if (rest == nullptr) back_ = last_failed;
  cv_.SignalAll();  // Their patience may have ended.
  return *last_passed;
}

}  // namespace lissom
