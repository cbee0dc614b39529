// RepairJob is what the steps of one repair share: the state that the database
// will have, the places of old and new tables, and the damaged key ranges.
// Threads: thread-compatible.
#ifndef LISSOM_DB_REPAIR_REPAIR_JOB_H_
#define LISSOM_DB_REPAIR_REPAIR_JOB_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/data_files/file_origin.h"
#include "db/data_files/table_file.h"
#include "db/output/table_output.h"
#include "db/version/manifest.h"
#include "db/version/version_builder.h"
#include "lissom/options.h"
#include "lissom/repair.h"
#include "util/random.h"

namespace lissom {

// A table whose content the repaired database gets.
struct SavedTable {
  enum class From : uint8_t {
    kTable,
    kLogs,      // Other tables may have some of its changes, too.
    kIngested,  // Its sequence is not known.
  };

  TableMetadata meta;
  int level = 0;
  From from = From::kTable;
  bool is_new = false;    // This repair has written it.
  uint64_t original = 0;  // The number of the table that it was saved from.
  bool is_bottommost =
      false;  // As in its properties, if the levels are unknown.
  // Compactions have replaced its entries up to this user key, but `meta` does
  // not say so.
  std::optional<std::string> compacted_through = std::nullopt;
};

struct UserKeyLess {
  bool operator()(std::string_view a, std::string_view b) const {
    return order.CompareUser(a, b) < 0;
  }
  KeyOrder order;
};

class RepairJob {
 public:
  // `options` are filled in, and outlive the job.
  RepairJob(const Options& options, std::string directory);

  const Options& options() const { return options_; }
  FileSystem& files() const { return *options_.file_system; }
  const std::string& directory() const { return directory_; }

  // Begins again from `state`. Returns the errors of OrderOf.
  absl::Status SetState(ManifestState state);
  ManifestState& state() { return state_; }
  const FamilySources& sources() const { return sources_; }
  // Without a merge operator: a repair leaves operands as they are. Without
  // min_blob_size: it writes only tables.
  ColumnFamilyOptions OptionsOf(uint32_t family) const;
  // Returns the merge operator of a family, or null. If neither the program nor
  // OPTIONS knows the family, it is only a guess: the default family's.
  const MergeOperator* OperatorOf(const std::string& family) const;
  bool GuessesOperatorOf(const std::string& family) const {
    return !family.empty() && !options_.column_families.contains(family);
  }

  // New tables are written to this directory. Requires: the state is final,
  // except for its tables and counters.
  void WriteTo(const std::string& directory);
  const std::shared_ptr<const TableSource>& SourceOf(
      const SavedTable& table) const {
    return (table.is_new ? new_sources_ : sources_).at(table.meta.family);
  }
  OutputDeps OutputsOf(uint32_t family);
  FileId NewFileId() { return NewIdFor(state_.database_id, ids_.NextFileId()); }

  // Reports the keys between the ends of a table. `family` is as in HurtRange.
  void Hurt(HurtRange::Kind kind, std::string family,
            const TableMetadata& table, std::string reason);
  void Hurt(HurtRange range) { hurt_.push_back(std::move(range)); }
  std::string NameOf(uint32_t family) const;
  std::vector<HurtRange>& hurt() { return hurt_; }

  // The newest lost value of each key, in families that may have merge
  // operands.
  using LostValues = std::map<std::string, SequenceNumber, UserKeyLess>;
  void NoteLostValue(uint32_t family, const InternalKeyView& key);
  const std::map<uint32_t, LostValues>& lost_values() const {
    return lost_values_;
  }

 private:
  // Returns the order whose comparator has this name: that of the options for
  // the family, or a built-in one. kInvalidArgument (kComparator): neither has
  // it.
  absl::StatusOr<KeyOrder> OrderOf(const std::string& family,
                                   const std::string& comparator) const;

  const Options& options_;
  const std::string directory_;
  ManifestState state_;
  FamilySources sources_;
  FamilySources new_sources_;
  Random ids_;
  std::vector<HurtRange> hurt_;
  std::map<uint32_t, LostValues> lost_values_;
};

}  // namespace lissom

#endif  // LISSOM_DB_REPAIR_REPAIR_JOB_H_
