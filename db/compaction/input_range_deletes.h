// InputRangeDeletes reads the range deletes of a plan's tables while one part
// of the plan is merged. It holds one block of each table of level 0 and of
// each deeper level, however many range deletes there are.
//
// There are two streams, because the merge decides about entries before it
// writes them, and may drop any number of entries in between.
// Threads: thread-compatible.
#ifndef LISSOM_DB_COMPACTION_INPUT_RANGE_DELETES_H_
#define LISSOM_DB_COMPACTION_INPUT_RANGE_DELETES_H_

#include <memory>
#include <optional>
#include <span>
#include <string_view>

#include "absl/status/status.h"
#include "db/compaction/compaction.h"
#include "table/format/internal_key.h"
#include "table/range_delete/range_delete_stream.h"

namespace lissom {

class InputRangeDeletes {
 public:
  // The part has the keys from `begin` on and before `end`; nullopt: there is
  // no limit. All arguments outlive the object.
  InputRangeDeletes(const CompactionPlan& plan,
                    std::span<const SequenceNumber> snapshots,
                    std::optional<std::string_view> begin,
                    std::optional<std::string_view> end);

  // All range deletes, which decide about the entries, and those that the new
  // tables get. Null: the tables of the plan have none.
  RangeDeleteStream* all() { return all_.get(); }
  RangeDeleteStream* kept() { return kept_.get(); }
  // After an error the new tables are wrong.
  absl::Status status() const;

 private:
  std::unique_ptr<RangeDeleteStream> all_;
  std::unique_ptr<RangeDeleteStream> kept_;
};

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_INPUT_RANGE_DELETES_H_
