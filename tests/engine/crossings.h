// A crossing is a case in which several features meet: for example a merge
// above a range delete that a snapshot does not see. model_test counts how
// often it has compared an answer of each kind, and fails if one is missing.
//
// Facts say why an answer is as it is, and who has asked. An answer counts for
// each crossing all of whose facts it has. To test another crossing, add a line
// to kCrossings, and a fact if there is none for it yet.
#ifndef LISSOM_TESTS_ENGINE_CROSSINGS_H_
#define LISSOM_TESTS_ENGINE_CROSSINGS_H_

#include <cinttypes>
#include <cstdint>
#include <cstdio>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace lissom::model {

using Facts = uint64_t;  // A set of Fact.

enum Fact : Facts {
  // The changes of the key that the reader sees.
  kAbsent = 1 << 0,             // They leave no value.
  kRangeDeleted = 1 << 1,       // The newest is a range delete.
  kMerged = 1 << 2,             // The newest is a merge.
  kFolded = 1 << 3,             // The value comes from several changes,
  kFoldedInBatch = 1 << 4,      // two of them of the same batch,
  kFoldedAcrossOpen = 1 << 5,   // or some before and some after a reopen.
  kAboveRange = 1 << 6,         // The value began after a range delete,
  kAboveRangeInBatch = 1 << 7,  // which was in the same batch.
  kOlderRange = 1 << 8,         // A range delete is below the newest change.
  kWideBatch = 1 << 9,    // The newest is of a batch over several families.
  kWithoutLog = 1 << 10,  // All were written without the log.
  kReopened = 1 << 11,    // The database was reopened after all of them.

  // The changes that came after the snapshot or the iterator.
  kHidesRange = 1 << 12,      // A range delete has removed the value since.
  kHidesMerge = 1 << 13,      // The next one is a merge into the value.
  kHidesWideBatch = 1 << 14,  // The next one is of such a batch.
  kCompacted = 1 << 15,       // A compaction came after all changes of the key.

  // The column family of the key.
  kOtherOperator = 1 << 16,    // Its merge operator is not that of the default.
  kFormer = 1 << 17,           // A dropped one of the same name had the key.
  kOlderThanFamily = 1 << 18,  // The snapshot is older than the family.
  kInOtherFamily = 1 << 19,    // Another family has the key, too.

  // The reader.
  kByIterator = 1 << 20,
  kOverFamilies = 1 << 21,   // It reads several families at one moment.
  kDroppedFamily = 1 << 22,  // The family was dropped after it began.
  kInCheckpoint = 1 << 23,
  kReadOnly = 1 << 24,
  kBesideSnapshot = 1 << 25,  // The database has snapshots of older states.

  // Calls that are refused as a whole.
  kMergeRefused = 1 << 26,
  kDroppedRefused = 1 << 27,

  // A batch without the log over several families, after a power cut.
  kUndone = 1 << 28,
  kKept = 1 << 29,  // One of the families was flushed before.

  // More about the newest change that the reader sees.
  kExpiring = Facts{1} << 30,       // It is a put that will expire.
  kExpired = Facts{1} << 31,        // It is a put that has expired.
  kIngested = Facts{1} << 32,       // It came with an ingestion.
  kCommitted = Facts{1} << 33,      // It came with a transaction.
  kOwnChange = Facts{1} << 34,      // It is in the reader's own batch.
  kFiltered = Facts{1} << 35,       // A filter has removed or changed it.
  kRewritten = Facts{1} << 36,      // A compaction came after it.
  kOlderValue = Facts{1} << 37,     // It has removed a put above another one.
  kAboveIngested = Facts{1} << 38,  // It merges into an ingested value.

  // More about the change that came next.
  kHidesExpiry = Facts{1} << 39,
  kHidesIngestion = Facts{1} << 40,

  // More about the reader.
  kByPrefix = Facts{1} << 41,
  kInTransaction = Facts{1} << 42,
  kByFilter = Facts{1} << 43,  // A compaction with a filter has met the key.
  kByFollower = Facts{1} << 44,
  kByFeed = Facts{1} << 45,
  kRestored = Facts{1} << 46,  // From a backup.
  kRepaired = Facts{1} << 47,
  kWithoutManifest = Facts{1} << 48,  // The repair had only the tables.
  kWithoutOperator = Facts{1} << 49,
  kClockBack = Facts{1} << 50,  // Its clock is before the expiry again.
  kPaused = Facts{1} << 51,     // SetOptions has paused the compactions.

  // A transaction and a write that came after its snapshot.
  kConflict = Facts{1} << 52,
  kNoConflict = Facts{1} << 53,
  kWithLocks = Facts{1} << 54,
  kOptimistic = Facts{1} << 55,
  kOnlyRead = Facts{1} << 56,  // It has read the key, and not changed it.

  kExpiryRefused = Facts{1} << 57,

  // The last put that the reader sees, or passes, went to a blob file.
  kApart = Facts{1} << 58,
  kUnprepared = Facts{1} << 59,  // The iterator loads values on demand.

  // That put went to a table with packed values, and no CompactRange came
  // since.
  kPacked = Facts{1} << 60,
  kCopied = Facts{1} << 61,  // A compaction that copies values came since.
  kDiskFull =
      Facts{1} << 62,  // A compaction has just failed for lack of space.
};

struct Crossing {
  const char* name;
  Facts facts;
};

inline constexpr Crossing kCrossings[] = {
    // Column families.
    {"a range delete removes a key of one family only",
     kRangeDeleted | kInOtherFamily},
    {"a family has another merge operator", kFolded | kOtherOperator},
    {"a merge into a family without operator refuses the batch", kMergeRefused},
    {"a snapshot older than a family sees it empty", kOlderThanFamily},
    {"a batch over families, in a read of several families",
     kWideBatch | kOverFamilies},
    {"a batch over families, hidden from a snapshot", kHidesWideBatch},
    {"a batch over families, in a checkpoint", kWideBatch | kInCheckpoint},
    {"a batch over families, read-only", kWideBatch | kReadOnly},
    {"a batch over families, after a reopen", kWideBatch | kReopened},
    {"a batch over families without log is undone whole", kUndone},
    {"a flush of one family keeps a batch without log whole", kKept},
    // Column families that were dropped and created again.
    {"a family made again lacks a key of the former", kFormer | kAbsent},
    {"a merge in a family made again finds no old value", kFormer | kMerged},
    {"a family made again, in a checkpoint", kFormer | kInCheckpoint},
    {"a family made again, read-only", kFormer | kReadOnly},
    {"a family made again, after a reopen", kFormer | kReopened},
    {"a snapshot of the former family sees the new one empty",
     kFormer | kOlderThanFamily},
    {"an iterator outlives its family", kDroppedFamily},
    {"a batch for a dropped family is refused whole", kDroppedRefused},
    // Range deletes.
    {"a range delete above another", kRangeDeleted | kOlderRange},
    {"a merge above a range delete", kMerged | kAboveRange},
    {"a value above a range delete of its batch", kAboveRangeInBatch},
    {"a range delete that a snapshot does not see, compacted",
     kHidesRange | kCompacted},
    {"a snapshot between two range deletes", kAboveRange | kHidesRange},
    {"a snapshot between a merge and a range delete", kMerged | kHidesRange},
    {"a range delete without log", kRangeDeleted | kWithoutLog},
    {"a range delete without log is undone", kRangeDeleted | kUndone},
    {"an iterator passes a range delete", kRangeDeleted | kByIterator},
    {"an iterator at a snapshot does not see a range delete",
     kHidesRange | kByIterator},
    {"a range delete, in a checkpoint", kRangeDeleted | kInCheckpoint},
    {"a range delete, read-only", kRangeDeleted | kReadOnly},
    {"a range delete, after a reopen", kRangeDeleted | kReopened},
    // Merges.
    {"merges of one batch", kMerged | kFoldedInBatch},
    {"a snapshot between merges, compacted", kHidesMerge | kCompacted},
    {"a merge without log", kMerged | kWithoutLog},
    {"a merge without log is undone", kMerged | kUndone},
    {"an iterator folds merges", kFolded | kByIterator},
    {"merges, in a checkpoint", kFolded | kInCheckpoint},
    {"merges, read-only", kFolded | kReadOnly},
    {"merges before and after a reopen", kFoldedAcrossOpen},
    // Others.
    {"writes without log, in a checkpoint", kWithoutLog | kInCheckpoint},
    {"writes without log, read-only after a flush", kWithoutLog | kReadOnly},
    {"writes without log, after a reopen", kWithoutLog | kReopened},
    {"a checkpoint beside snapshots", kInCheckpoint | kBesideSnapshot},
    {"a checkpoint opened read-only", kInCheckpoint | kReadOnly},
    // Expiry.
    {"a put with expiry above a range delete", kExpiring | kAboveRange},
    {"an expired put above a range delete", kExpired | kOlderRange},
    {"an expired put hides an older one, compacted",
     kExpired | kOlderValue | kRewritten},
    {"a snapshot older than an expiry, compacted", kHidesExpiry | kCompacted},
    {"an expired put without log", kExpired | kWithoutLog},
    {"an expired put, after a reopen", kExpired | kReopened},
    {"an expired put, with the clock set back", kExpired | kClockBack},
    {"a put with expiry, in a checkpoint", kExpiring | kInCheckpoint},
    {"expiry in a family with an operator refuses the batch", kExpiryRefused},
    // Indexed batches and transactions.
    {"a reader's own range delete", kOwnChange | kRangeDeleted},
    {"a reader's own merge into a stored value", kOwnChange | kFolded},
    {"a reader's own put with expiry", kOwnChange | kExpiring},
    {"an indexed batch above a snapshot", kOwnChange | kBesideSnapshot},
    {"a transaction reads its own merge", kInTransaction | kMerged},
    {"a transaction over families", kCommitted | kWideBatch},
    {"a transaction without log", kCommitted | kWithoutLog},
    {"a transaction, in a checkpoint", kCommitted | kInCheckpoint},
    {"a commit for a dropped family is refused whole",
     kInTransaction | kDroppedRefused},
    {"a conflict with locks", kConflict | kWithLocks},
    {"a conflict without locks", kConflict | kOptimistic},
    {"a conflict of a range delete", kConflict | kRangeDeleted},
    {"a conflict with a range delete", kConflict | kHidesRange},
    {"a conflict of a merge", kConflict | kMerged},
    {"a conflict with an ingestion", kConflict | kHidesIngestion},
    {"a conflict with a write that was compacted", kConflict | kCompacted},
    {"a conflict of a tracked read", kConflict | kOnlyRead},
    {"an expiry is no conflict", kNoConflict | kHidesExpiry},
    {"a removal by a filter is no conflict", kNoConflict | kFiltered},
    // Ingestion.
    {"files for several families, after a reopen",
     kIngested | kWideBatch | kReopened},
    {"an ingested range delete", kIngested | kRangeDeleted},
    {"an ingested range delete spares the file's own entry",
     kIngested | kAboveRangeInBatch},
    {"a merge into an ingested value", kAboveIngested},
    {"a merge into an ingested value, compacted", kAboveIngested | kRewritten},
    {"an ingestion, hidden from a snapshot", kHidesIngestion | kByIterator},
    {"an ingestion, in a checkpoint", kIngested | kInCheckpoint},
    // Compaction filters.
    {"a filter's removal hides older values",
     kFiltered | kAbsent | kOlderValue},
    {"a filter's result, after a reopen", kFiltered | kReopened},
    {"a filter's result, in a checkpoint", kFiltered | kInCheckpoint},
    {"a filter spares what a snapshot sees", kByFilter | kBesideSnapshot},
    {"a filter is asked about folded merges", kByFilter | kFolded},
    // Prefix reads.
    {"a prefix read of a reader's own changes", kByPrefix | kOwnChange},
    // Followers.
    {"a follower sees a family made again", kByFollower | kFormer},
    {"a follower without the merge operator", kByFollower | kWithoutOperator},
    {"a follower with its clock set back", kByFollower | kExpired | kClockBack},
    {"a follower's iterator does not catch up", kByFollower | kHidesRange},
    // Values in blob files.
    {"a range delete above a blob", kApart | kRangeDeleted},
    {"a merge into a blob", kApart | kFolded},
    {"an iterator merges into a blob", kApart | kFolded | kByIterator},
    {"a blob that only a snapshot sees, compacted", kApart | kCompacted},
    {"a blob without log, after a reopen", kApart | kWithoutLog | kReopened},
    {"a blob that will expire", kApart | kExpiring},
    {"a blob that has expired", kApart | kExpired},
    {"a large ingested value, compacted", kApart | kIngested},
    {"a blob of a transaction", kApart | kCommitted},
    {"a blob, in a read of several families", kApart | kOverFamilies},
    {"a blob, loaded on demand", kApart | kUnprepared},
    {"a blob of a dropped family", kApart | kDroppedFamily},
    {"a blob, in a checkpoint", kApart | kInCheckpoint},
    {"a blob, read-only", kApart | kReadOnly},
    {"a blob, in a follower", kApart | kByFollower},
    {"a blob, in a restored backup", kApart | kRestored},
    {"a blob, in a repaired database", kApart | kRepaired},
    {"a blob, after a repair without manifest", kApart | kWithoutManifest},
    {"a compaction filter meets a blob", kApart | kByFilter},
};

// Each of these readers must also meet each of these changes.
inline constexpr Crossing kReaders[] = {
    {"a prefix read", kByPrefix},
    {"a compaction filter", kByFilter},
    {"a follower", kByFollower},
    {"a feed", kByFeed},
    {"a restored backup", kRestored},
    {"a repaired database", kRepaired},
    {"a repair without manifest", kWithoutManifest},
    {"a read while compactions are paused", kPaused}};
inline constexpr Crossing kChanges[] = {{"a batch over families", kWideBatch},
                                        {"a range delete", kRangeDeleted},
                                        {"a merge", kMerged},
                                        {"a write without log", kWithoutLog},
                                        {"an expired put", kExpired},
                                        {"a transaction", kCommitted},
                                        {"an ingestion", kIngested}};

// Each history with packed values must have these.
inline constexpr Crossing kPackedCrossings[] = {
    {"a copy that only a snapshot sees", kCopied | kHidesRange},
    {"a snapshot between a copy and a merge", kCopied | kHidesMerge},
    {"a merge into a packed value, compacted", kCopied | kFolded},
    {"a range delete above a packed value", kCopied | kRangeDeleted},
    {"a filter in a compaction that copies", kPacked | kByFilter | kCopied},
    {"a copy that will expire", kCopied | kExpiring},
    {"a packed value that has expired", kCopied | kExpired},
    {"a snapshot older than the expiry of a copy", kCopied | kHidesExpiry},
    {"a blob between copies", kCopied | kApart},
    {"an ingestion above a copy", kCopied | kHidesIngestion},
    {"a copy, in a follower", kCopied | kByFollower},
    {"a packed value, read-only", kPacked | kReadOnly},
    {"a packed value, after a reopen", kPacked | kReopened},
    {"a packed value, in a checkpoint", kPacked | kInCheckpoint},
    {"a packed value, in a restored backup", kPacked | kRestored},
    {"a packed value, in a repaired database", kPacked | kRepaired},
    {"a packed value, after a repair without manifest",
     kPacked | kWithoutManifest},
    {"a packed value, on a full disk", kPacked | kDiskFull}};

class CrossingCounts {
 public:
  // An answer with these facts was compared with the model.
  void Note(Facts facts) { ++answers_[facts]; }

  void Print() const {
    for (const auto& [name, count] : Counts()) {
      std::printf("%9" PRIu64 "  %s\n", count, name.c_str());
    }
  }

  // The names of the crossings without an answer.
  std::vector<std::string> Missing() const {
    std::vector<std::string> names;
    for (const auto& [name, count] : Counts()) {
      if (count == 0) names.push_back(name);
    }
    return names;
  }
  std::vector<std::string> MissingPacked() const {
    std::vector<std::string> names;
    for (const Crossing& crossing : kPackedCrossings) {
      if (CountOf(crossing.facts) == 0) names.emplace_back(crossing.name);
    }
    return names;
  }

 private:
  std::vector<std::pair<std::string, uint64_t>> Counts() const {
    std::vector<std::pair<std::string, uint64_t>> counts;
    for (const Crossing& crossing : kCrossings) {
      counts.emplace_back(crossing.name, CountOf(crossing.facts));
    }
    for (const Crossing& reader : kReaders) {
      for (const Crossing& change : kChanges) {
        counts.emplace_back(std::string(reader.name) + " meets " + change.name,
                            CountOf(reader.facts | change.facts));
      }
    }
    return counts;
  }

  uint64_t CountOf(Facts wanted) const {
    uint64_t sum = 0;
    for (const auto& [facts, count] : answers_) {
      if ((facts & wanted) == wanted) sum += count;
    }
    return sum;
  }

  std::unordered_map<Facts, uint64_t> answers_;
};

}  // namespace lissom::model

#endif  // LISSOM_TESTS_ENGINE_CROSSINGS_H_
