#include "src/tools/cli/expiry.h"

#include "db/version/feature.h"
#include "db/version/manifest.h"
#include "src/tools/report/report.h"
#include "util/status_macros.h"

namespace lissom::tools {

void AddResetClock(Cli& cli) {
  cli.AddVerb(
      {.name = "reset-clock",
       .what = "Base expiry on the current time again, after the clock was set "
               "too far ahead.",
       .footer = "Values that have expired too early come back, unless a "
                 "compaction has\nremoved them.",
       .makes_files = true},
      [&cli]() -> absl::Status {
        LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db,
                                cli.OpenToWrite({.reset_expiry_time = true}));
        return db->Close();
      });
}

ExpiryReader::ExpiryReader(const Cli& cli, DB& db)
    : db_(db), snapshot_(db.GetSnapshot()) {
  // This manifest is at least as new as the state of `db`.
  const absl::StatusOr<ManifestState> manifest =
      ReadManifestBesideWriter(*FileSystem::Posix(), cli.directory());
  if (manifest.ok()) may_expire_ = (manifest->features & kExpiry) != 0;
}

absl::StatusOr<std::optional<absl::Time>> ExpiryReader::Of(
    const ColumnFamily& family, std::string_view key) const {
  std::optional<absl::Time> time;
  if (!may_expire_) return time;
  LISSOM_ASSIGN_OR_RETURN(time,
                          db_.GetExpiry({.snapshot = snapshot()}, family, key));
  if (time == absl::InfiniteFuture()) time.reset();
  return time;
}

}  // namespace lissom::tools
