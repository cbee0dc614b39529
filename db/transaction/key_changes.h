// KeyChanges is what a batch does to one key: it may replace the value of the
// database by a put or a delete, and may then add merge operands. The rule is
// that of db/history/visibility.h, with the database as the oldest version.
//
// Thread-compatible. It refers to the bytes of the batch or of its index.
#ifndef LISSOM_DB_TRANSACTION_KEY_CHANGES_H_
#define LISSOM_DB_TRANSACTION_KEY_CHANGES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/transaction/change_set.h"
#include "lissom/merge_operator.h"
#include "table/format/internal_key.h"

namespace lissom {

class KeyChanges {
 public:
  using Value = std::optional<std::string_view>;  // nullopt: no such key.

  // Finds the changes in the bytes of a valid batch, by looking at all of them.
  // This and the next one replace what was found before.
  absl::Status Scan(std::string_view batch, uint32_t family,
                    const KeyOrder& order, std::string_view key);
  // Takes them from a ChangeSet. `newest` is the result of its Find, and
  // `deleted` says that the value of the database is hidden.
  void Collect(const IndexedChange* newest, bool deleted);

  bool empty() const { return !replaces_ && operands_.empty(); }
  bool needs_stored() const { return !replaces_; }

  // Returns the value for a reader at `time`. `stored` is that of the database
  // if needs_stored(). The result may point into *folded. Errors: those of
  // FoldOntoValue, and kInvalidArgument if a needed operator is null.
  absl::StatusOr<Value> Apply(std::string_view key, Value stored,
                              const MergeOperator* merge_operator,
                              ExpiryTime time, std::string* folded) const;

 private:
  void Clear();
  void Replace(EntryKind kind, std::string_view value);

  bool replaces_ = false;
  Value base_;
  ExpiryTime expiry_ = kNeverExpires;       // Of base_.
  std::vector<std::string_view> operands_;  // Oldest first.
};

}  // namespace lissom

#endif  // LISSOM_DB_TRANSACTION_KEY_CHANGES_H_
