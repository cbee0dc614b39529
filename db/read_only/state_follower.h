// StateFollower reads the state of a read-only database, and advances it while
// another process writes to the database. It takes no lock and writes nothing.
// DB::OpenReadOnly and DB::CatchUp run the same round:
//
//   new edits --> new Versions, tables opened, flushed changes dropped
//     --> new records of the WALs --> memtables --> families still the same?
//
// The first round starts from an empty state. It reads the WALs with recovery's
// ReplayLogs, so it makes the same checks for corruption. Later rounds continue
// where the previous one stopped in the manifest and in the WALs. The follower
// keeps neither open between rounds.
//
// After an error or an exception it is between two states, and the next Advance
// continues. Only after a successful one may its state be shown.
// Threads: thread-compatible.
#ifndef LISSOM_DB_READ_ONLY_STATE_FOLLOWER_H_
#define LISSOM_DB_READ_ONLY_STATE_FOLLOWER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/open/log_replay.h"
#include "db/open/replay_memtables.h"
#include "db/read/fold_cache.h"
#include "db/read_only/followed_memtables.h"
#include "db/read_only/follower_state.h"
#include "db/read_only/manifest_news.h"
#include "db/wal/log_reader.h"

namespace lissom {

struct ReadOnlyDeps {
  std::shared_ptr<FileSystem> file_system;
  std::string directory;
  KeyOrder order;  // Of the default column family.
  std::shared_ptr<BlockCache> cache;
  std::shared_ptr<const FamilyCaches> family_caches = nullptr;
  size_t memtable_bytes = size_t{64} << 20;
  OpenTableLimits limits = {};
  // This many tables, but at most three quarters of what `limits` allow, are
  // opened at once and stay open, those of the upper levels first, and blob
  // files last. An open file stays readable when the writer removes it.
  size_t open_tables = 4096;
  // For the other families. An error only makes that family unreadable.
  OrderOfFamily order_of = nullptr;
  size_t threads = 1;  // How many threads Open may use to open the tables.
  // Open applies it only while no writer has the database open.
  WalRecoveryMode recovery_mode = WalRecoveryMode::kPointInTime;
};

class StateFollower {
 public:
  using Cancelled = absl::FunctionRef<bool()>;

  // Returns a follower that has read all that the writer has acknowledged
  // before the call, except writes with `disable_wal` that are not in tables.
  // kInvalidArgument: there is no database, or its default family has another
  // comparator. The other errors are those of Advance and ReplayLogs.
  static absl::StatusOr<std::unique_ptr<StateFollower>> Open(
      const ReadOnlyDeps& deps);

  // Reads what the writer has acknowledged since. Ends with kCancelled if
  // `cancelled` returns true. The other errors are those of ReadManifestNews
  // and RetryBesideWriter.
  absl::Status Advance(Cancelled cancelled);

  const std::shared_ptr<const TableSource>& default_source() const {
    return source_;
  }

  // Returns the present state, without its `families`.
  Ref<FollowerState> Show();

  // Stops following a family other than the default one, for good.
  void LeaveOut(UnreadableFamily unreadable);

 private:
  struct Tree {
    ReadOnlyTree tables = {};  // Without memtables.
    FollowedMemtables memtables = {};
    std::shared_ptr<const ShownTree> shown = nullptr;  // Null: out of date.
    // The results of merges. New tables may change what is under an operand, by
    // a filter or by writes without the log. So Adopt does not carry it over.
    std::shared_ptr<FoldCache> folds = nullptr;
  };
  using Trees = std::map<uint32_t, Tree>;  // By id.

  explicit StateFollower(const ReadOnlyDeps& deps);

  absl::Status RunRound(Cancelled cancelled);
  absl::StatusOr<std::shared_ptr<const ManifestState>> RereadManifest() const;

  absl::Status Adopt(ManifestNews news, size_t threads);
  // An error means that the family is not to be followed.
  absl::StatusOr<KeyOrder> OrderOf(const VersionEdit::Family& family) const;
  absl::Status Prepare(const ManifestNews& news,
                       const VersionEdit::Family& family, const KeyOrder& order,
                       TableChanges changes, Trees* changed) const;
  absl::Status BuildVersion(const ManifestNews& news, TableChanges changes,
                            ReadOnlyTree& tree) const;

  absl::Status ReplayAllLogs();
  absl::StatusOr<std::vector<std::unique_ptr<LogReader>>> OpenLogs();
  absl::Status ReadNewRecords(Cancelled cancelled);
  // False: the records after it must not be read yet.
  absl::StatusOr<bool> ReadLog(LogReader& tail, Cancelled cancelled);
  absl::Status AddBatch(std::string_view batch, SequenceNumber first,
                        uint64_t log, uint32_t last_family);

  const ReadOnlyDeps deps_;
  const std::shared_ptr<BesideWriterFiles> files_;
  const std::shared_ptr<const TableSource> source_;  // Of the default family.
  const TableKeeper keeper_;
  std::shared_ptr<const ManifestState> manifest_ =
      std::make_shared<const ManifestState>();
  Trees trees_;
  std::vector<UnreadableFamily> unreadable_;  // The families without a tree.
  std::shared_ptr<const ShownTrees> shown_;   // Null: out of date.
  LogPosition position_;  // Its number is 0 before the first record.
  std::map<uint64_t, uint64_t> log_bytes_;  // By number.
  // The first round has accepted a torn tail, and no edit has come since.
  bool is_torn_ = false;
  SequenceNumber logged_ = 0;  // The last sequence before position_.
  // The manifest's last sequence when the families last changed. No record has
  // the sequence of such a change.
  SequenceNumber families_sequence_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_DB_READ_ONLY_STATE_FOLLOWER_H_
