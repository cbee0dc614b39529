// VersionBuilder applies edits to the Version of one column family, which gives
// its next Version.
//
//   VersionBuilder builder(source, base); Apply(changes)...; Finish()
//
// The new Version shares the unchanged levels and tables with the base. A table
// that only moves to another level keeps its TableFile, so its reader remains
// open.
//
// An edit may have tables of thousands of families. ChangesByFamily divides
// them among the families, so that each builder sees only its own.
// Threads: thread-compatible.
#ifndef LISSOM_DB_VERSION_VERSION_BUILDER_H_
#define LISSOM_DB_VERSION_VERSION_BUILDER_H_

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/version/manifest.h"
#include "db/version/version.h"
#include "db/version/version_edit.h"

namespace lissom {

// The TableSources and the Versions of column families, by id. The default
// family has 0.
using FamilySources = std::map<uint32_t, std::shared_ptr<const TableSource>>;
using FamilyVersions = std::map<uint32_t, std::shared_ptr<const Version>>;

// The tables that an edit removes from one column family and adds to it. The
// pointers are valid as long as the edit exists.
struct TableChanges {
  std::vector<const VersionEdit::RemovedTable*> removed = {};
  std::vector<const VersionEdit::NewTable*> added = {};
  // A partial table may come back with fewer steps, or with other ones. Only a
  // follower sees that, if it has read an edit that never became durable.
  bool may_undo_steps = false;
  const BlobDeletions* blob_deletions = nullptr;  // Of all families, or null.
  const RemainsByFile* blob_remains = nullptr;    // Of all families, or null.
};
using FamilyChanges = std::map<uint32_t, TableChanges>;

// Returns the changes of each family that one of the tables belongs to. Cost:
// one look at each table, however many families there are.
FamilyChanges ChangesByFamily(
    std::span<const VersionEdit::RemovedTable> removed,
    std::span<const VersionEdit::NewTable> added);

class VersionBuilder {
 public:
  // `source` says which family this is. `base` is null for an empty tree, and
  // outlives the builder.
  VersionBuilder(std::shared_ptr<const TableSource> source,
                 const Version* base);

  // Applies the removals, then the additions. kInternal: a removed table is not
  // where the edit says, or the edit changes the metadata of a moved table.
  // After an error the builder must not be used any more.
  absl::Status Apply(const TableChanges& changes);

  // Returns the new Version. Call this once. kInternal: it breaks an invariant.
  absl::StatusOr<std::shared_ptr<const Version>> Finish();

 private:
  Version::Level& MutableLevel(size_t n);
  absl::Status ApplyToBlobs(
      const std::map<uint64_t, std::shared_ptr<const TableFile>>& removed,
      const TableChanges& changes);

  const std::shared_ptr<const TableSource> source_;
  const Version* const base_;
  // nullopt: the level of the base.
  std::array<std::optional<Version::Level>, Version::kLevels> levels_;
  BlobSet blobs_;
};

// Replaces the Version of each family in `changes` by the next one. A family
// that is not in `versions` yet had no tables. kInternal: an error of the
// builder, or a family has no source. Then some Versions may be replaced.
absl::Status ApplyToEach(const FamilySources& sources,
                         const FamilyChanges& changes,
                         FamilyVersions* versions);

// Returns the Versions of all families in `sources`, which are those of the
// manifest. kDataLoss, with the name of the manifest: its tables break an
// invariant.
absl::StatusOr<FamilyVersions> VersionsOf(const ManifestState& manifest,
                                          const FamilySources& sources);

// Returns the state without the manifest's own number.
ManifestState StateOf(const ManifestNumbers& numbers,
                      const FamilyVersions& trees);

}  // namespace lissom

#endif  // LISSOM_DB_VERSION_VERSION_BUILDER_H_
