// ShownState is what a read-only database shows at one moment: the Views of all
// column families, and the sequence that belongs to them. DB::CatchUp replaces
// it in one step. A snapshot keeps it, because the compactions of the writer do
// not know of this snapshot. Immutable.
#ifndef LISSOM_DB_READ_SHOWN_STATE_H_
#define LISSOM_DB_READ_SHOWN_STATE_H_

#include "db/read/view.h"
#include "table/format/internal_key.h"
#include "util/threads/ref_counted.h"

namespace lissom {

class ShownState : public RefCounted {
 public:
  virtual SequenceNumber sequence() const = 0;
  // Null: the family does not exist in this state.
  virtual const View* ViewOf(const TableSource& family) const = 0;
};

}  // namespace lissom

#endif  // LISSOM_DB_READ_SHOWN_STATE_H_
