#include "tests/support/operations/feed_read.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "util/status_macros.h"

namespace lissom {

absl::Status CheckFeed(const Target& target, uint64_t first, uint64_t last,
                       std::vector<Update>* updates) {
  if (first == 0) return absl::OkStatus();  // Nothing was written.
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<UpdateIterator> feed,
                          target.db.GetUpdatesSince(first));
  for (uint64_t next = first; next <= last;) {
    Update update;
    LISSOM_ASSIGN_OR_RETURN(const bool has_update, feed->Next(&update));
    if (!has_update) return absl::UnavailableError("the feed ends too early");
    const bool is_batch = update.kind == Update::Kind::kBatch;
    // Only the first update may begin before the sequence that is wanted.
    const bool follows = next == first ? update.first_sequence <= next
                                       : update.first_sequence == next;
    if (!follows || update.next_sequence <= next ||
        update.batch.Count() !=
            (is_batch ? update.next_sequence - update.first_sequence : 0)) {
      return WrongAnswer(absl::StrCat("the feed has ", update.first_sequence,
                                      " to ", update.next_sequence,
                                      " instead of ", next));
    }
    next = update.next_sequence;
    if (is_batch) target.counts.Add(OperationKind::kFeed);
    if (updates != nullptr) updates->push_back(std::move(update));
  }
  return absl::OkStatus();
}

}  // namespace lissom
