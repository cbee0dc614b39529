// LoadTarget is where `load` puts its records: it collects a batch, and writes
// it to the column families of the database.
//
// Nothing is opened or created before Open is called, so a batch can be
// collected for a database that does not exist yet.
//
// Once the input has proved large, whole batches are collected in a LoadRun,
// and stored together. The database always has the first batches, each one
// whole.
//
// Thread-compatible.
#ifndef LISSOM_SRC_TOOLS_CLI_LOAD_TARGET_H_
#define LISSOM_SRC_TOOLS_CLI_LOAD_TARGET_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "lissom/db.h"
#include "src/tools/cli/replacements.h"
#include "src/tools/cli/verb.h"
#include "src/tools/formats/record.h"
#include "src/tools/load_run.h"

namespace lissom::tools {

class LoadTarget {
 public:
  // With `create`, the database and the families are created if need be.
  // Without `may_ingest`, or with values that expire or go to blob files, each
  // batch is written at once.
  LoadTarget(Cli& cli, bool create, bool may_ingest, size_t memory_budget)
      : cli_(cli),
        create_(create),
        may_ingest_(may_ingest),
        memory_budget_(memory_budget) {}

  // Adds an entry to the batch, or notes a family that the record announces. A
  // record without a family goes to the family of the command line.
  absl::Status Add(const Record& record);
  const WriteBatch& batch() const { return batch_; }
  bool has_families() const { return !families_.empty(); }

  // Opens the database, unless it is open, and the families that Add has seen.
  absl::Status Open();
  // Writes the batch, or adds it to the run, and begins a new one. After an
  // error the batches that were not stored are lost. Requires: Open came after
  // the last Add.
  absl::Status Write();
  // Stores the batches of the run.
  absl::Status Settle();
  absl::Status Close();  // Requires: Open has succeeded, and Settle was called.

  // The number of records that the database has got.
  uint64_t stored() const { return stored_; }
  // Returns the total over these.
  const Replacements& replacements() const { return replacements_; }

 private:
  struct Family {
    ColumnFamily handle;
    std::optional<ReplacementCounter> counter;  // None: it is not open yet.
    std::vector<std::string> keys;              // Those in the batch.
  };
  class Router;

  absl::Status AddToRun();

  Cli& cli_;
  const bool create_;
  bool may_ingest_;
  const size_t memory_budget_;
  std::unique_ptr<DB> db_;
  std::map<std::string, Family> families_;
  std::vector<std::string> unopened_;  // In the order in which they appeared.
  WriteBatch batch_;             // Without families, which may not exist yet.
  std::vector<Family*> owners_;  // The family of each of its entries.
  Replacements replacements_;
  uint64_t stored_ = 0;
  uint64_t batch_bytes_ = 0;    // Of those that were written at once.
  std::optional<LoadRun> run_;  // None: the input is not known to be large.
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_CLI_LOAD_TARGET_H_
