// ReadOnlyDb is a database that was opened read-only. It shows the state at the
// moment when it was opened, or of the last CatchUp. Another process may go on
// writing to the database.
//
// It does not lock the directory, writes nothing to it and has no background
// work, so forked children can use it, too. If the writer removes a table, the
// table stays readable if it is open here. If there were too many tables to
// open this one, its reads return kUnavailable until the next CatchUp. The same
// is true for blob files.
//
// It leaves out a column family whose comparator the options lack. There is no
// handle for such a family, and calls that need all families fail.
//
// Threads: thread-safe. CatchUp publishes a new FollowerState in one step. All
// other calls use one such state, and never wait for a CatchUp.
#ifndef LISSOM_DB_READ_ONLY_READ_ONLY_DB_H_
#define LISSOM_DB_READ_ONLY_READ_ONLY_DB_H_

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/core/db_core.h"
#include "db/metrics/metrics_recorder.h"
#include "db/options/given_options.h"
#include "db/options/saved_options.h"
#include "db/read/reader.h"
#include "db/read/snapshot_list.h"
#include "db/read_only/follower_state.h"
#include "db/read_only/state_follower.h"
#include "lissom/options.h"
#include "util/threads/mutex.h"
#include "util/threads/published.h"

namespace lissom {

// DB::OpenReadOnly without the facade.
absl::StatusOr<std::unique_ptr<DB>> OpenReadOnlyDb(const Options& options,
                                                   const std::string& path);

// DB::ListColumnFamilies.
absl::StatusOr<std::vector<std::string>> ListFamilies(const Options& options,
                                                      const std::string& path);

class ReadOnlyDb final : public DbCore {
 public:
  // Requires: `options.info_log` is set.
  ReadOnlyDb(const Options& given, const Options& options,
             std::unique_ptr<StateFollower> follower);
  ~ReadOnlyDb() override;

  absl::Status Close() override;
  absl::Status CatchUp() override;
  absl::Status VerifyChecksums() override;
  absl::Status Freeze(
      const std::vector<uint32_t>& families,
      absl::FunctionRef<absl::Status(const FrozenDb&)> use) override;
  absl::StatusOr<Options> GetOptions() override;
  absl::StatusOr<ColumnFamilyOptions> GetOptions(
      const ColumnFamily& family) override;
  absl::StatusOr<std::vector<LiveTable>> GetLiveTables(
      const Family* only) override;
  Measured Measure(const Family* family, bool with_counters) override;
  std::string DatabaseId() override;
  std::vector<std::shared_ptr<Family>> OtherFamilies() override;
  std::shared_ptr<Family> FindFamily(std::string_view name) override;
  std::map<std::string, absl::Status> UnreadableFamilies() override;

  const std::shared_ptr<FileSystem>& file_system() const override {
    return options_.file_system;
  }

 private:
  Ref<const FollowerState> State() const;
  std::unique_ptr<Reader> NewReader(const ReadOnlyTree& tree,
                                    const ColumnFamilyOptions& options);
  // Reads the settings into `saved` when they are first needed.
  ColumnFamilyOptions OptionsOfNewFamily(
      const ReadOnlyTree& tree, const ManifestState& manifest,
      std::optional<SavedOptions>& saved) const;
  absl::Status CheckMergeOperators(const FollowerState& before,
                                   Ref<FollowerState>& next)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(catch_up_mu_);
  // `before` is null for the first state.
  std::shared_ptr<const ShownFamilies> FamiliesOf(const FollowerState& next,
                                                  const FollowerState* before);
  void Show(const Ref<FollowerState>& next);
  absl::Status VerifyFiles();

  const GivenOptions given_;
  const Options options_;
  // The user has given no file system, and Close has yet to close the files.
  std::atomic<bool> has_machine_files_;
  const std::shared_ptr<const TableSource> source_;  // Of the default family.
  MetricsRecorder metrics_;
  // For LatestSequence. Stored with release after its state was published.
  std::atomic<SequenceNumber> visible_{0};
  const std::shared_ptr<SnapshotList> snapshots_;
  Published<ShownState> shown_;  // A FollowerState.
  // Close and CatchUp both change it, so one of them sees what the other did
  // before: Close sees new families, or CatchUp closes them.
  std::atomic<int> closing_{0};
  Mutex catch_up_mu_;  // Held during I/O. Only CatchUp takes it.
  const std::unique_ptr<StateFollower> follower_
      ABSL_PT_GUARDED_BY(catch_up_mu_);
};

}  // namespace lissom

#endif  // LISSOM_DB_READ_ONLY_READ_ONLY_DB_H_
