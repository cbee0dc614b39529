// StateFollower advances the state of a read-only database while another
// process writes to it (DB::CatchUp). One round of Advance is
//
//   new edits --> new Versions, tables opened, flushed changes dropped
//     --> new records of the logs --> memtables --> families still the same?
//
// If the writer was faster, another round continues from there. It remembers
// where it stands in the manifest and in the logs, and keeps neither open.
//
// After an error or an exception it is between two states, and the next Advance
// continues. Only after a successful one may its state be shown.
// Threads: thread-compatible.
#ifndef LISSOM_DB_READ_ONLY_STATE_FOLLOWER_H_
#define LISSOM_DB_READ_ONLY_STATE_FOLLOWER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/open/read_only_state.h"
#include "db/open/table_keeper.h"
#include "db/read/fold_cache.h"
#include "db/read_only/followed_memtables.h"
#include "db/read_only/follower_state.h"
#include "db/read_only/manifest_news.h"
#include "db/wal/log_reader.h"

namespace lissom {

class StateFollower {
 public:
  // `state` is what LoadReadOnlyState has returned for `deps`. If `cancelled`
  // returns true, Advance ends with kCancelled.
  StateFollower(ReadOnlyDeps deps, ReadOnlyState state,
                std::function<bool()> cancelled);

  // Reads all that the writer has acknowledged before the call. The errors are
  // those of LoadReadOnlyState, and ReplacedDatabaseError.
  absl::Status Advance();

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

  absl::Status RunRound();
  std::string Progress() const;

  absl::Status Adopt(ManifestNews news);
  // OK: the family is to be followed.
  absl::Status CheckReadable(const VersionEdit::Family& family) const;
  absl::Status Prepare(const ManifestNews& news,
                       const VersionEdit::Family& family, TableChanges changes,
                       Trees* changed) const;
  absl::Status BuildVersion(const ManifestNews& news, TableChanges changes,
                            ReadOnlyTree& tree) const;

  absl::StatusOr<std::vector<std::unique_ptr<LogReader>>> OpenLogs();
  absl::Status ReadLogs();
  // False: the records after it must not be read yet.
  absl::StatusOr<bool> ReadLog(LogReader& tail);
  absl::Status AddBatch(const LogRecord& record, uint64_t log);

  const ReadOnlyDeps deps_;
  const std::function<bool()> cancelled_;
  const std::shared_ptr<BesideWriterFiles> files_;
  const std::shared_ptr<TableKeeper> keeper_;
  std::shared_ptr<const ManifestState> manifest_;
  Trees trees_;
  std::vector<UnreadableFamily> unreadable_;  // The families without a tree.
  std::shared_ptr<const ShownTrees> shown_;   // Null: out of date.
  LogPosition position_;  // Its number is 0 before the first record.
  std::map<uint64_t, uint64_t> log_bytes_;  // By number.
  // The open has accepted a torn tail, and no edit has come since.
  bool is_torn_ = false;
  SequenceNumber logged_ = 0;  // The last sequence before position_.
  // The manifest's last sequence when the families last changed. No record has
  // the sequence of such a change.
  SequenceNumber families_sequence_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_DB_READ_ONLY_STATE_FOLLOWER_H_
