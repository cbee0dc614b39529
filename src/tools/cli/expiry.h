// What the verbs need for values that expire, and the verb "reset-clock".
#ifndef LISSOM_SRC_TOOLS_CLI_EXPIRY_H_
#define LISSOM_SRC_TOOLS_CLI_EXPIRY_H_

#include <memory>
#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/db.h"
#include "src/tools/cli/verb.h"

namespace lissom::tools {

void AddResetClock(Cli& cli);

// ExpiryReader finds the times of the values that a verb reads. That costs a
// lookup for each, unless the database has never used expiry.
// Thread-compatible.
class ExpiryReader {
 public:
  // `db` is from OpenToRead, and outlives this object.
  ExpiryReader(const Cli& cli, DB& db);

  // Read the values with it, so that none expires before its time is looked up.
  const Snapshot* snapshot() const { return snapshot_.get(); }
  // Nullopt: the value does not expire.
  absl::StatusOr<std::optional<absl::Time>> Of(const ColumnFamily& family,
                                               std::string_view key) const;

 private:
  DB& db_;
  const std::unique_ptr<const Snapshot> snapshot_;
  bool may_expire_ = true;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_CLI_EXPIRY_H_
