// History is the reference that a database is compared with: a std::map, the
// batches that made it, and a hash of the state after each of them. After a
// crash the recovered state must be the state after some batch: Find says
// which.
//
// Thread-compatible.
#ifndef LISSOM_TESTS_SUPPORT_HISTORY_H_
#define LISSOM_TESTS_SUPPORT_HISTORY_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lissom/db.h"
#include "tests/support/operations/junk_filter.h"
#include "util/hash.h"

namespace lissom {

class History {
 public:
  // The state is a set of entries; its hash the sum of theirs, so that a change
  // costs as much as the change.
  static uint64_t EntryHash(std::string_view key, std::string_view value) {
    return Hash64(value, Hash64(key) | 1);
  }

  void Put(std::string_view key, std::string_view value) {
    Delete(key);
    hash_ += EntryHash(key, value);
    map_.emplace(key, value);
  }
  // As MergeOperator::StringAppend(',') does it.
  void Merge(std::string_view key, std::string_view operand) {
    const auto it = map_.find(key);
    const std::string before = it == map_.end() ? "" : it->second + ",";
    Put(key, before + std::string(operand));
  }
  void Delete(std::string_view key) {
    const auto it = map_.find(key);
    if (it == map_.end()) return;
    hash_ -= EntryHash(it->first, it->second);
    map_.erase(it);
  }
  // Deletes the keys from `begin` on and before `end`, in the order of bytes.
  void DeleteRange(std::string_view begin, std::string_view end) {
    for (auto it = map_.lower_bound(begin); it != map_.end() && it->first < end;
         it = map_.lower_bound(begin)) {
      Delete(it->first);
    }
  }
  // Ends a batch; returns its number, from 1.
  size_t EndBatch() {
    hashes_.push_back(hash_);
    return hashes_.size() - 1;
  }

  size_t batches() const { return hashes_.size() - 1; }
  const std::map<std::string, std::string, std::less<>>& map() const {
    return map_;
  }

  // The last n in [least, most] such that the state after n batches has this
  // hash.
  std::optional<size_t> Find(uint64_t hash, size_t least, size_t most) const {
    for (size_t n = most + 1; n-- > least;) {
      if (hashes_[n] == hash) return n;
    }
    return std::nullopt;
  }

  // The hash of what a database holds now; an error if it cannot be read. Keys
  // of column family "name" count as "name/key", those of the default one as
  // they are. Those that JunkFilter removes do not count.
  static absl::StatusOr<uint64_t> HashOf(DB& db) {
    uint64_t hash = 0;
    absl::Status status =
        VisitAll(db, [&](std::string_view key, std::string_view value) {
          hash += EntryHash(key, value);
        });
    if (!status.ok()) return status;
    return hash;
  }
  // A history with one batch, which puts what the database holds now.
  static absl::StatusOr<History> Of(DB& db) {
    History found;
    absl::Status status =
        VisitAll(db, [&](std::string_view key, std::string_view value) {
          found.Put(key, value);
        });
    if (!status.ok()) return status;
    found.EndBatch();
    return found;
  }

 private:
  template <typename Visit>
  static absl::Status VisitAll(DB& db, Visit visit) {
    for (const std::string& name : db.ColumnFamilyNames()) {
      const absl::StatusOr<ColumnFamily> family = db.GetColumnFamily(name);
      if (!family.ok()) return family.status();
      const std::string prefix = family->id() == 0 ? "" : name + "/";
      const std::unique_ptr<Iterator> it = db.NewIterator({}, *family);
      for (it->SeekToFirst(); it->Valid(); it->Next()) {
        if (it->key().starts_with(kJunk)) continue;
        visit(prefix + std::string(it->key()), it->value());
      }
      if (!it->status().ok()) return it->status();
    }
    return absl::OkStatus();
  }

  std::map<std::string, std::string, std::less<>> map_;
  uint64_t hash_ = 0;
  std::vector<uint64_t> hashes_ = {0};  // [n]: after n batches.
};

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_HISTORY_H_
