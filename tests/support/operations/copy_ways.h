// CopyBy makes a second database in one of several ways. Each of them has what
// a checkpoint would have, and makes the writes of the source durable.
#ifndef LISSOM_TESTS_SUPPORT_OPERATIONS_COPY_WAYS_H_
#define LISSOM_TESTS_SUPPORT_OPERATIONS_COPY_WAYS_H_

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/status.h"
#include "tests/support/operations/target.h"

namespace lissom {

enum class CopyWay : uint8_t {
  kCheckpoint,
  // A backup is added to the directory `path`.backups, verified and restored.
  // Only the two newest stay there.
  kBackup,
  // A checkpoint loses CURRENT, and is repaired.
  kRepair,
  // A checkpoint loses its manifest, too. Beside its tables lie those that they
  // have replaced. It is compacted before, because without the manifest the
  // place of ingested tables is not known.
  kRepairFromTables,
};
inline constexpr uint64_t kCopyWays = 4;

// `before_repair` may be null. It is called when the damage is durable.
absl::Status CopyBy(CopyWay way, const Target& target, const std::string& path,
                    const std::function<void()>& before_repair = nullptr);

// Removes whatever CopyBy has left in `path`, also after an error or a kill.
absl::Status RemoveCopy(CopyWay way, const Options& options,
                        const std::string& path);

// Verifies all backups that CopyBy has made for `path`. There may be none.
absl::Status VerifyBackups(const Options& options, const std::string& path);

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_OPERATIONS_COPY_WAYS_H_
