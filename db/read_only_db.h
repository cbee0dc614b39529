// ReadOnlyDb is a database that was opened read-only. It shows the state at the
// moment when it was opened. Another process may go on writing to the database.
//
// It does not lock the directory, writes nothing to it and has no background
// work, so forked children can use it, too. Its View never changes. If the
// writer removes a table, the table stays readable if it is open here. If there
// were too many tables to open this one, its reads return kUnavailable from
// then on.
#ifndef LISSOM_DB_READ_ONLY_DB_H_
#define LISSOM_DB_READ_ONLY_DB_H_

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/db_core.h"
#include "db/metrics/metrics_recorder.h"
#include "db/read/reader.h"
#include "db/read/snapshot_list.h"
#include "db/recovery/read_only_state.h"
#include "lissom/options.h"

namespace lissom {

// DB::OpenReadOnly without the facade.
absl::StatusOr<std::shared_ptr<DbCore>> OpenReadOnlyDb(const Options& options,
                                                       const std::string& path);

// DB::ListColumnFamilies.
absl::StatusOr<std::vector<std::string>> ListFamilies(const Options& options,
                                                      const std::string& path);

class ReadOnlyDb final : public DbCore {
 public:
  // `options.info_log` is set.
  ReadOnlyDb(const Options& options, ReadOnlyState state);
  ~ReadOnlyDb() override;

  absl::Status Close() override;
  absl::Status VerifyChecksums() override;
  absl::StatusOr<uint64_t> CreateCheckpoint(const CheckpointOptions& options,
                                            const std::string& path) override;
  Metrics GetMetrics(const Family* family) override;
  absl::StatusOr<std::string> GetProperty(const Family* family,
                                          std::string_view name) override;
  absl::StatusOr<uint64_t> GetIntProperty(const Family* family,
                                          std::string_view name) override;
  std::vector<std::shared_ptr<Family>> OtherFamilies() override {
    return families_;
  }
  std::shared_ptr<Family> FindFamily(std::string_view name) override {
    const auto found = index_by_name_.find(name);
    return found == index_by_name_.end() ? nullptr : families_[found->second];
  }

  // These do nothing.
  absl::Status Resume() override;
  absl::Status WaitForIdle() override;

  // These return kFailedPrecondition.
  absl::Status Write(const WriteOptions& options,
                     const WriteBatch& batch) override;
  absl::Status Flush(const FlushOptions& options,
                     const ColumnFamily* family) override;
  absl::Status SyncWal() override;
  absl::StatusOr<ColumnFamily> CreateColumnFamily(
      const ColumnFamilyOptions& options, std::string_view name) override;
  absl::Status DropColumnFamily(const ColumnFamily& family) override;
  absl::Status CompactRange(const CompactRangeOptions& options,
                            const ColumnFamily& family,
                            std::optional<std::string_view> begin,
                            std::optional<std::string_view> end) override;

  Logger& log() override { return *log_; }

 private:
  absl::Status Refusal() const;
  ReaderDeps ReadsOf(const ReadOnlyTree& tree);
  // The trees that the metrics describe: that of `family`, or all.
  std::vector<const ReadOnlyTree*> TreesOf(const Family* family) const;
  absl::Status VerifyFiles();
  absl::StatusOr<ManifestState> ReadPresentManifest() const;

  const Options options_;
  MetricsRecorder metrics_;
  const ReadOnlyState state_;
  const std::shared_ptr<Logger> log_;
  const std::atomic<SequenceNumber> visible_;  // Never changes.
  const std::shared_ptr<SnapshotList> snapshots_;
  Reader own_reader_;                                 // reader_ points to it.
  std::vector<std::shared_ptr<Family>> families_;     // As in state_.
  std::map<std::string_view, size_t> index_by_name_;  // Into families_.
};

}  // namespace lissom

#endif  // LISSOM_DB_READ_ONLY_DB_H_
