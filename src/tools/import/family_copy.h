// FamilyCopy writes the entries of one column family to the new database. It
// keeps their number and a hash, so that they can be compared with what the
// database has in the end. After the first entries it has tables ingested.
//
// Thread-compatible.
#ifndef LISSOM_SRC_TOOLS_IMPORT_FAMILY_COPY_H_
#define LISSOM_SRC_TOOLS_IMPORT_FAMILY_COPY_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/db.h"
#include "src/tools/load_run.h"

namespace lissom::tools {

// The number and the hash of entries in a certain order.
struct EntryDigest {
  void Add(std::string_view key, std::string_view value);
  bool operator==(const EntryDigest&) const = default;

  uint64_t count = 0;
  uint64_t hash = 0;
};

// Reads a whole family. `step` is called for each entry, and may end that.
absl::StatusOr<EntryDigest> DigestOf(DB& db, const ColumnFamily& family,
                                     const std::function<absl::Status()>& step);

class FamilyCopy {
 public:
  // `db` is in `directory`.
  FamilyCopy(DB& db, std::string directory, ColumnFamily family)
      : db_(db),
        family_(std::move(family)),
        may_ingest_(LoadRun::Suits(db, family_)),
        run_(db, std::move(directory)) {}

  // kFailedPrecondition: the entry is too large for lissom.
  absl::Status Add(std::string_view key, std::string_view value,
                   absl::Time expires = absl::InfiniteFuture());

  // Writes the rest. The entries are durable after the database was closed.
  absl::Status Finish();

  const EntryDigest& digest() const { return digest_; }

 private:
  absl::Status WriteOut();

  DB& db_;
  const ColumnFamily family_;
  bool may_ingest_;
  WriteBatch batch_;
  uint64_t written_bytes_ = 0;  // Of all batches.
  LoadRun run_;
  EntryDigest digest_;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_IMPORT_FAMILY_COPY_H_
