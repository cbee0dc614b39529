// LoadTarget is where `load` puts its records: it collects a batch, and writes
// it to the column families of the database.
//
// Nothing is opened or created before Open is called, so a batch can be
// collected for a database that does not exist yet.
//
// Thread-compatible.
#ifndef LISSOM_SRC_TOOLS_CLI_LOAD_TARGET_H_
#define LISSOM_SRC_TOOLS_CLI_LOAD_TARGET_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "lissom/db.h"
#include "src/tools/cli/command.h"
#include "src/tools/cli/record.h"
#include "src/tools/cli/replacements.h"

namespace lissom::tools {

class LoadTarget {
 public:
  // With `create`, the database and the families are created if need be.
  LoadTarget(Cli& cli, bool create) : cli_(cli), create_(create) {}

  // Adds an entry to the batch, or notes a family that the record announces. A
  // record without a family goes to the family of the command line.
  absl::Status Add(const Record& record);
  const WriteBatch& batch() const { return batch_; }
  bool has_families() const { return !families_.empty(); }

  // Opens the database, unless it is open, and the families that Add has seen.
  absl::Status Open();
  // Writes the batch and begins a new one. Requires: Open came after the last
  // Add.
  absl::Status Write();
  absl::Status Close();  // Requires: Open has succeeded.

  // Returns the total over all batches that were written.
  const Replacements& replacements() const { return replacements_; }

 private:
  struct Family {
    ColumnFamily handle;
    std::optional<ReplacementCounter> counter;  // None: it is not open yet.
    std::vector<std::string> keys;              // Those in the batch.
  };
  class Router;

  Cli& cli_;
  const bool create_;
  std::unique_ptr<DB> db_;
  std::map<std::string, Family> families_;
  std::vector<std::string> unopened_;  // In the order in which they appeared.
  WriteBatch batch_;             // Without families, which may not exist yet.
  std::vector<Family*> owners_;  // The family of each of its entries.
  Replacements replacements_;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_CLI_LOAD_TARGET_H_
