// Version says which tables are in which level at one moment. It is immutable.
// Readers keep it alive with a shared_ptr. The file of a table exists as long
// as a Version has the table, and so do the blob files that it refers to.
//
//   level 0: newest table first (by largest sequence, then number); tables may
//     overlap
//   level 1 and below: sorted by key, no overlap, and no user key is in two
//     tables of one level. So the versions of a key and the range deletes over
//     it are in the same table
#ifndef LISSOM_DB_VERSION_VERSION_H_
#define LISSOM_DB_VERSION_VERSION_H_

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "db/data_files/blob_set.h"
#include "db/data_files/table_file.h"
#include "db/version/level_summary.h"
#include "util/search.h"

namespace lissom {

// The keys from `begin` to `end`, which belongs to them unless `end_exclusive`
// is set.
struct KeySpan {
  std::string_view begin;
  std::string_view end;
  bool end_exclusive = false;
};
// Returns the keys between the ends of the table. Lives as long as the table.
KeySpan SpanOf(const TableMetadata& table);
// Extends the span until it contains those of the table.
void Extend(const KeyOrder& order, const TableMetadata& table, KeySpan* span);

class Version {
 public:
  static constexpr int kLevels = 7;
  using Level = std::vector<std::shared_ptr<const TableFile>>;
  using Tables = std::span<const std::shared_ptr<const TableFile>>;

  // `blobs` has the files that the tables refer to.
  Version(KeyOrder order, std::array<Level, kLevels> levels,
          BlobSet blobs = {});
  // It shares with `base`, which may be null, what it can of their common
  // levels.
  using Summaries = std::array<std::shared_ptr<const LevelSummary>, kLevels>;
  Version(const Version* base, KeyOrder order, Summaries levels, BlobSet blobs);

  const Summaries& summaries() const { return levels_; }
  const LevelSummary& summary(int n) const {
    return *levels_[static_cast<size_t>(n)];
  }
  const Level& level(int n) const { return summary(n).tables; }
  uint64_t LevelBytes(int n) const { return summary(n).bytes; }
  // The sum of TableMetadata::weight, by which a level becomes due.
  uint64_t LevelWeight(int n) const { return summary(n).weight; }
  // The bytes, with blobs, of the tables below level 0 that no deeper table
  // overlaps. The first call computes them.
  uint64_t BottommostBytes() const;
  const BlobSet& blobs() const { return blobs_; }
  size_t TableCount() const;
  uint64_t TableBytes() const;  // On disk, so with their compacted_bytes.
  const KeyOrder& order() const { return order_; }

  // The tables of a level that have range deletes, in the order of the level.
  Tables range_delete_tables(int n) const {
    return summary(n).with_range_deletes;
  }
  bool has_range_deletes() const { return has_range_deletes_; }

  // A user key that is searched in several levels. If all tables of the version
  // begin and end with the same prefix, and the key has it, too, `head` is the
  // head of the rest (KeyOrder::Head). It decides most comparisons, without a
  // look at the keys of the tables.
  struct Target {
    std::string_view user_key;
    uint64_t head = 0;
    bool has_head = false;
  };
  Target TargetOf(std::string_view user_key) const;

  // Returns the index of the first table that does not end before the key, or
  // the number of tables if there is none. Requires: `level` > 0. Allocates no
  // memory.
  size_t FindTable(int level, const Target& target) const;
  size_t FindTable(int level, std::string_view user_key) const {
    return FindTable(level, TargetOf(user_key));
  }
  // Returns the only table of a level that may contain the key, or null.
  // Requires: `level` > 0.
  const TableFile* TableFor(int level, const Target& target) const;
  // Bit n is set if level n has tables.
  uint32_t used_levels() const { return used_levels_; }
  // Is the key between the ends of table `i` of the level?
  bool Covers(int level, size_t i, const Target& target) const {
    return BeginsBy(level, i, target) && !EndsBefore(level, i, target);
  }

  // Returns the tables that may have a key in [begin, end); nullopt means no
  // limit. Requires: `level` > 0. Allocates no memory.
  Tables TablesIn(int level, const std::optional<std::string>& begin,
                  const std::optional<std::string>& end) const;

  // Returns the tables of a level that overlap [begin, end], in the order of
  // the level. Both ends are user keys, and nullopt means no limit. With
  // `end_exclusive`, `end` does not belong to the range.
  // In level 0 the range is extended by each table found, until no other table
  // overlaps it. Otherwise a compaction could leave an older version of a key
  // above a newer one.
  Level Overlapping(int level, std::optional<std::string_view> begin,
                    std::optional<std::string_view> end,
                    bool end_exclusive = false) const;
  Level Overlapping(int level, const KeySpan& span) const;

  // Does any table of `level` or of a deeper level overlap the span?
  bool OverlapsBelow(int level, const KeySpan& span) const;

  // Checks the order of the tables, their overlap, their ranges and their
  // sequences. kInternal: the message says what is wrong. This is cheap enough
  // to run at every install, in release builds too. It trusts the levels that
  // it shares with `checked`.
  absl::Status CheckInvariants(const Version* checked = nullptr) const;

 private:
  // The heads of the first and the last key of each table of a level.
  struct Heads {
    std::vector<uint64_t> smallest;
    std::vector<uint64_t> largest;
  };

  void MakeHeads(const Version* base);
  const TableFile* TableByKeys(int level, const Target& target) const;
  // Is the smallest key of the table at or before the target?
  bool BeginsBy(int level, size_t i, const Target& target) const;
  // Is the largest key of the table before the target?
  bool EndsBefore(int level, size_t i, const Target& target) const;

  const KeyOrder order_;
  const Summaries levels_;
  bool has_range_deletes_ = false;
  bool has_heads_ = false;  // There are tables, and the order has heads.
  std::string prefix_;      // Of the ends of all tables.
  uint32_t used_levels_ = 0;
  // With has_heads_, of each level.
  std::array<std::shared_ptr<const Heads>, kLevels> heads_;
  // UINT64_MAX: not computed yet. Relaxed: all threads compute the same.
  mutable std::atomic<uint64_t> bottommost_bytes_{UINT64_MAX};
  const BlobSet blobs_;
};

// Each Get calls these two, so they are inline.
inline Version::Target Version::TargetOf(std::string_view user_key) const {
  if (!has_heads_ || !HasPrefix(user_key, prefix_)) {
    return {.user_key = user_key};
  }
  std::string_view suffix = user_key;
  suffix.remove_prefix(prefix_.size());
  return {.user_key = user_key, .head = order_.Head(suffix), .has_head = true};
}

inline const TableFile* Version::TableFor(int level,
                                          const Target& target) const {
  if (target.has_head) {
    const Heads& heads = *heads_[static_cast<size_t>(level)];
    const size_t count = heads.largest.size();
    const size_t i = CountLess(heads.largest.data(), count, target.head);
    if (i == count || target.head < heads.smallest[i]) return nullptr;
    if (target.head != heads.smallest[i] && target.head != heads.largest[i]) {
      return this->level(level)[i].get();
    }
  }
  return TableByKeys(level, target);
}

}  // namespace lissom

#endif  // LISSOM_DB_VERSION_VERSION_H_
