// Model knows how a database must answer, and why. It has the changes of each
// key in each column family, oldest first, and finds an answer by reading them.
//
// Writes are numbered. A reader sees the changes up to one write, its sequence:
// now(), or what now() was when the snapshot or the iterator was made. Changes
// that were added since the last EndWrite belong to the next write.
//
// What expires when the time passes, and what a compaction filter does, are
// writes for the model. So a reader at an earlier sequence does not see them.
//
// Power cuts: the model knows the hash of the state after each write since the
// last one that is surely durable. A cut must leave one of these states. Writes
// without the log have states of their own, and so they have keys of their own,
// which begin with kUnlogged. Only the last write before a cut may change other
// keys without the log.
//
// Thread-compatible.
#ifndef LISSOM_TESTS_ENGINE_MODEL_H_
#define LISSOM_TESTS_ENGINE_MODEL_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "lissom/comparator.h"
#include "tests/engine/crossings.h"
#include "tests/support/history.h"

namespace lissom::model {

// What a merge does: append the operand after a comma, or keep the larger one.
enum class Merging : uint8_t { kNone, kAppend, kMax };

struct FamilyKind {
  const char* name;
  Merging merging;
};
inline constexpr std::array<FamilyKind, 3> kFamilies = {
    {{"default", Merging::kAppend},
     {"largest", Merging::kMax},
     {"plain", Merging::kNone}}};
inline constexpr size_t kPlain = 2;  // It has no operator, so it can expire.
static_assert(kFamilies[kPlain].merging == Merging::kNone);

inline constexpr std::string_view kUnlogged = "~unlogged~";
enum class Log : uint8_t { kOn, kOff };
inline Log LogOf(std::string_view key) {
  return key.starts_with(kUnlogged) ? Log::kOff : Log::kOn;
}

// For each family, the sum of the hashes of its entries.
using State = std::array<uint64_t, kFamilies.size()>;

enum class Kind : uint8_t { kPut, kDelete, kMerge, kRangeDelete, kExpiry };
struct Change {
  Kind kind;
  uint64_t write;     // The number of its write.
  std::string value;  // Of a put, or the operand of a merge.
  absl::Time expires_at;
  // Only for a put: the bytes of the key that a scan must return.
  std::optional<std::string> spelling = std::nullopt;
};
using Versions = std::vector<Change>;

struct Key {
  Versions versions = {};
  uint64_t hash = 0;  // Of the present entry; 0: there is none.
};

struct KeyOrder {
  using is_transparent = void;
  bool is_reverse = false;
  // If it is set, it decides alone. Different bytes may then be the same key.
  std::shared_ptr<const Comparator> custom = nullptr;
  bool operator()(std::string_view a, std::string_view b) const {
    if (custom != nullptr) return custom->Compare(a, b) < 0;
    return is_reverse ? b < a : a < b;
  }
  bool AreEqual(std::string_view a, std::string_view b) const {
    return custom != nullptr ? custom->Compare(a, b) == 0 : a == b;
  }
};
using Keys = std::map<std::string, Key, KeyOrder>;
using FormerKeys = std::set<std::string, std::less<>>;

struct Family {
  Keys keys;
  FormerKeys former;  // Those of the dropped family that had this name.
  uint64_t created = 0;
  uint64_t compacted = 0;  // Changes up to this write are in merged tables.
  Merging merging = Merging::kNone;
  // The writes after which a flush has put large values into blob files.
  std::vector<uint64_t> blob_flushes = {};
  // The writes that went to packed tables, and whether these had blob files.
  std::map<uint64_t, bool> packed_writes = {};
  uint64_t copied = 0;  // Changes up to this write have met a copying job.
};

// Values of this size are large.
inline constexpr size_t kLargeValueBytes = 64;
// The min_blob_size of a family with packed values, if it has one.
inline constexpr size_t kPackedBlobBytes = 4096;

struct Answer {
  std::optional<std::string> value = std::nullopt;
  Facts why = 0;
  absl::Time expires_at = absl::InfiniteFuture();
  // The key as the newest change has spelled it, if that change is a put.
  std::optional<std::string> spelling = std::nullopt;
};

class Model {
 public:
  // --- Column families, by their place in kFamilies

  // All three are durable at once, with all writes to the log before them.
  void Create(size_t family, bool is_reverse) {
    Create(family, KeyOrder{.is_reverse = is_reverse},
           kFamilies[family].merging);
  }
  void Create(size_t family, const KeyOrder& order, Merging merging) {
    BeginNextWrite();
    families_[family] =
        std::make_shared<Family>(Family{.keys = Keys(order),
                                        .former = std::move(former_[family]),
                                        .created = now(),
                                        .merging = merging});
    NoteDurable(Log::kOn);
  }
  void Drop(size_t family) {
    BeginNextWrite();
    former_[family].clear();
    for (const auto& [name, key] : families_[family]->keys) {
      if (key.hash != 0) former_[family].insert(name);
    }
    families_[family] = nullptr;
    for (History& history : histories_) {
      history.present[family] = 0;
      for (State& state : history.possible) state[family] = 0;
    }
    NoteDurable(Log::kOn);
  }
  bool Exists(size_t family) const { return families_[family] != nullptr; }
  // Requires for these two: the family exists.
  std::shared_ptr<const Family> family(size_t family) const {
    return families_[family];
  }
  KeyOrder order(size_t family) const {
    return families_[family]->keys.key_comp();
  }

  // --- Writes

  void Add(size_t family, const std::string& key, Kind kind,
           std::string value = {},
           absl::Time expires_at = absl::InfiniteFuture()) {
    auto& entry = *families_[family]->keys.try_emplace(key).first;
    Add(family, entry, kind, std::move(value), expires_at);
    if (kind == Kind::kPut) entry.second.versions.back().spelling = key;
    if (expires_at <= time_) Add(family, entry, Kind::kExpiry, {});
  }
  // Requires: `end` does not come before `begin`.
  void DeleteRange(size_t family, std::string_view begin,
                   std::string_view end) {
    Keys& keys = families_[family]->keys;
    const auto last = keys.lower_bound(end);
    for (auto it = keys.lower_bound(begin); it != last; ++it) {
      if (it->second.hash != 0) Add(family, *it, Kind::kRangeDelete, {});
    }
  }
  // `origin` is a fact of all its changes.
  void EndWrite(Facts origin = 0) {
    BeginNextWrite();
    origins_.back() = origin;
    if (changed_.size() > 1) origins_.back() |= kWideBatch;
    changed_.clear();
    for (History& history : histories_) {
      if (history.possible.back() != history.present) {
        history.possible.push_back(history.present);
      }
    }
  }
  uint64_t now() const { return origins_.size() - 1; }

  // Requires: no power cut can undo a change of the keys that expire.
  void PassTime(absl::Time until) {
    time_ = until;
    for (size_t family = 0; family < kFamilies.size(); ++family) {
      if (!Exists(family)) continue;
      for (auto& entry : families_[family]->keys) {
        if (entry.second.versions.back().expires_at > until) continue;
        Add(family, entry, Kind::kExpiry, {});
      }
    }
    EndWrite();
    NoteDurable(Log::kOn);
  }

  // Another model with one family, which has its values of `sequence`.
  Model CopyOf(size_t family, uint64_t sequence) const {
    Model copy;
    const Family& its = *families_[family];
    copy.Create(family, order(family), its.merging);
    Keys& keys = copy.families_[family]->keys;
    for (const auto& [name, key] : its.keys) {
      const Seen seen = SeenAt(key.versions, sequence);
      std::optional<std::string> value = Fold(its.merging, seen);
      if (!value.has_value()) continue;
      auto& entry = *keys.try_emplace(keys.end(), name);
      copy.Add(family, entry, Kind::kPut, *std::move(value));
      entry.second.versions.back().spelling = std::prev(seen.end)->spelling;
    }
    copy.EndWrite();
    copy.time_ = time_;
    return copy;
  }

  // There are no more reads at moments before this one.
  void KeepFrom(uint64_t sequence) { oldest_ = sequence; }
  void NoteOpen() { opened_ = now(); }
  void NoteCompacted(size_t family) { families_[family]->compacted = now(); }
  void NoteBlobFlush(size_t family) {
    families_[family]->blob_flushes.push_back(now());
  }
  // The last write went to a packed table.
  void NotePacked(size_t family, bool has_blobs) {
    families_[family]->packed_writes[now()] = has_blobs;
  }
  void NoteCopied(size_t family) { families_[family]->copied = now(); }

  // --- Answers

  Answer Get(size_t family, const std::string& key, uint64_t sequence) const {
    const Family& its = *families_[family];
    const auto it = its.keys.find(key);
    if (it != its.keys.end()) return Look(its, *it, sequence);
    Answer answer{.why = kAbsent};
    if (its.former.contains(key)) answer.why |= kFormer;
    return answer;
  }
  Answer Look(const Family& family, const Keys::value_type& key,
              uint64_t sequence) const {
    const Versions& versions = key.second.versions;
    const Seen seen = SeenAt(versions, sequence);
    Answer answer{.value = Fold(family.merging, seen),
                  .why = FactsOf(versions, seen) |
                         HiddenFacts(family, versions, seen, sequence)};
    if (!answer.value.has_value()) answer.why |= kAbsent;
    if (seen.begin != seen.end) {
      answer.expires_at = seen.begin->expires_at;
      answer.spelling = std::prev(seen.end)->spelling;
    }
    if (answer.expires_at != absl::InfiniteFuture()) answer.why |= kExpiring;
    if (seen.end != versions.begin() &&
        std::prev(seen.end)->write <= family.compacted) {
      answer.why |= kRewritten;
    }
    if (IsApart(family, versions, seen)) answer.why |= kApart;
    answer.why |= PackedFacts(family, versions, seen);
    if (LogOf(key.first) == Log::kOff) answer.why |= kWithoutLog;
    if (family.merging != kFamilies[0].merging) answer.why |= kOtherOperator;
    if (family.former.contains(key.first)) answer.why |= kFormer;
    return answer;
  }

  // Returns the put and the merges that make up the value at `sequence`, or
  // nothing if there is no value. The result is valid until the next change.
  std::span<const Change> SourcesOf(size_t family, const std::string& key,
                                    uint64_t sequence) const {
    const Keys& keys = families_[family]->keys;
    const auto it = keys.find(key);
    if (it == keys.end()) return {};
    const Seen seen = SeenAt(it->second.versions, sequence);
    return {seen.begin, seen.end};
  }

  // Of the keys that exist now, the `count`-th after `key`, or the last one.
  // `key` itself if there is none after it.
  std::string KeyAfter(size_t family, const std::string& key,
                       uint64_t count) const {
    const Keys& keys = families_[family]->keys;
    const std::string* last = &key;
    for (auto it = keys.upper_bound(key); it != keys.end() && count > 0; ++it) {
      if (it->second.hash == 0) continue;
      last = &it->first;
      --count;
    }
    return *last;
  }

  // --- Power cuts

  // All changes so far survive a power cut: those with the log, or the others.
  void NoteDurable(Log log) {
    History& history = histories_[static_cast<size_t>(log)];
    history.possible = {history.present};
  }
  const State& present(Log log) const {
    return histories_[static_cast<size_t>(log)].present;
  }
  // May a power cut leave these entries?
  bool IsPossible(Log log, const State& state) const {
    const auto& possible = histories_[static_cast<size_t>(log)].possible;
    return std::find(possible.begin(), possible.end(), state) != possible.end();
  }

 private:
  using Place = Versions::const_iterator;
  // The changes that a reader sees end at `end`. Its value begins at `begin`,
  // with a put or with the first merge. If both are equal, there is none.
  struct Seen {
    Place begin;
    Place end;
  };
  struct History {
    State present{};
    std::vector<State> possible = {State{}};
  };

  void BeginNextWrite() { origins_.push_back(0); }

  void Add(size_t family, Keys::value_type& entry, Kind kind, std::string value,
           absl::Time expires_at = absl::InfiniteFuture()) {
    constexpr size_t kTrimEvery = 16;
    auto& [name, key] = entry;
    key.versions.push_back({.kind = kind,
                            .write = now() + 1,
                            .value = std::move(value),
                            .expires_at = expires_at});
    const std::optional<std::string> present =
        Fold(families_[family]->merging, SeenAt(key.versions, now() + 1));
    const uint64_t hash =
        present.has_value() ? lissom::History::EntryHash(name, *present) : 0;
    histories_[static_cast<size_t>(LogOf(name))].present[family] +=
        hash - key.hash;
    key.hash = hash;
    changed_.insert(family);
    if (key.versions.size() % kTrimEvery == 0) Trim(key.versions);
  }

  // Removes versions that no read needs, except for a few that explain answers.
  void Trim(Versions& versions) const {
    constexpr ptrdiff_t kKept = 4;
    const ptrdiff_t unread =
        SeenAt(versions, oldest_).begin - versions.cbegin();
    if (unread > kKept) {
      versions.erase(versions.begin(), versions.begin() + (unread - kKept));
    }
  }

  static Seen SeenAt(const Versions& versions, uint64_t sequence) {
    const Place end = std::partition_point(
        versions.begin(), versions.end(),
        [sequence](const Change& change) { return change.write <= sequence; });
    Place begin = end;
    while (begin != versions.begin() &&
           std::prev(begin)->kind == Kind::kMerge) {
      --begin;
    }
    if (begin != versions.begin() && std::prev(begin)->kind == Kind::kPut) {
      --begin;
    }
    return {.begin = begin, .end = end};
  }

  static std::optional<std::string> Fold(Merging merging, const Seen& seen) {
    if (seen.begin == seen.end) return std::nullopt;
    std::string value = seen.begin->value;
    for (Place merge = seen.begin + 1; merge != seen.end; ++merge) {
      if (merging == Merging::kAppend) {
        value.append(",").append(merge->value);
      } else {
        value = std::max(value, merge->value);
      }
    }
    return value;
  }

  static bool IsRangeDelete(const Change& change) {
    return change.kind == Kind::kRangeDelete;
  }
  static bool IsPut(const Change& change) { return change.kind == Kind::kPut; }
  Facts OriginOf(const Change& change) const {
    return change.write <= now() ? origins_[change.write] : 0;
  }

  Facts FactsOf(const Versions& versions, const Seen& seen) const {
    if (seen.end == versions.begin()) return 0;
    const Change& newest = *std::prev(seen.end);
    Facts facts = 0;
    if (IsRangeDelete(newest)) facts |= kRangeDeleted;
    if (newest.kind == Kind::kMerge) facts |= kMerged;
    if (newest.kind == Kind::kExpiry) facts |= kExpired;
    facts |= OriginOf(newest);
    if (seen.begin == seen.end &&
        std::count_if(versions.begin(), seen.end, IsPut) > 1) {
      facts |= kOlderValue;
    }
    if (newest.write <= opened_) facts |= kReopened;
    if (std::any_of(versions.begin(), std::prev(seen.end), IsRangeDelete)) {
      facts |= kOlderRange;
    }
    if (seen.end - seen.begin > 1) {
      facts |= kFolded;
      if ((OriginOf(*seen.begin) & kIngested) != 0) facts |= kAboveIngested;
      if (std::prev(seen.end, 2)->write == newest.write) {
        facts |= kFoldedInBatch;
      }
      if (seen.begin->write <= opened_ && newest.write > opened_) {
        facts |= kFoldedAcrossOpen;
      }
    }
    if (seen.begin != seen.end && seen.begin != versions.begin() &&
        IsRangeDelete(*std::prev(seen.begin))) {
      facts |= kAboveRange;
      if (std::prev(seen.begin)->write == seen.begin->write) {
        facts |= kAboveRangeInBatch;
      }
    }
    return facts;
  }

  // Has the last put of `seen` come into a blob file before the next change?
  bool IsApart(const Family& family, const Versions& versions,
               const Seen& seen) const {
    const auto put = std::find_if(std::make_reverse_iterator(seen.end),
                                  versions.rend(), IsPut);
    if (put == versions.rend() || put->value.size() < kLargeValueBytes) {
      return false;
    }
    if ((OriginOf(*put) & kIngested) != 0 && put->write > family.compacted) {
      return false;
    }
    const auto flush = std::lower_bound(family.blob_flushes.begin(),
                                        family.blob_flushes.end(), put->write);
    return flush != family.blob_flushes.end() &&
           (put.base() == versions.end() || *flush < put.base()->write);
  }

  static Facts PackedFacts(const Family& family, const Versions& versions,
                           const Seen& seen) {
    if (family.packed_writes.empty()) return 0;
    const auto put = std::find_if(std::make_reverse_iterator(seen.end),
                                  versions.rend(), IsPut);
    if (put == versions.rend() || put->write <= family.compacted) return 0;
    const auto packed = family.packed_writes.find(put->write);
    if (packed == family.packed_writes.end()) return 0;
    Facts facts = kPacked;
    if (put->write <= family.copied) facts |= kCopied;
    if (packed->second && put->value.size() >= kPackedBlobBytes)
      facts |= kApart;
    return facts;
  }

  Facts HiddenFacts(const Family& family, const Versions& versions,
                    const Seen& seen, uint64_t sequence) const {
    if (seen.end == versions.end()) return 0;
    Facts facts = 0;
    if ((OriginOf(*seen.end) & kWideBatch) != 0) facts |= kHidesWideBatch;
    if ((OriginOf(*seen.end) & kIngested) != 0) facts |= kHidesIngestion;
    if (family.created > sequence) facts |= kOlderThanFamily;
    if (versions.back().write <= family.compacted) facts |= kCompacted;
    if (seen.begin == seen.end) return facts;
    if (seen.end->kind == Kind::kMerge) facts |= kHidesMerge;
    if (seen.end->kind == Kind::kExpiry) facts |= kHidesExpiry;
    if (std::any_of(seen.end, versions.end(), IsRangeDelete)) {
      facts |= kHidesRange;
    }
    return facts;
  }

  std::array<std::shared_ptr<Family>, kFamilies.size()> families_;
  std::array<FormerKeys, kFamilies.size()> former_;
  std::array<History, 2> histories_;  // By Log.
  std::vector<Facts> origins_ = {0};  // By the number of a write.
  std::set<size_t> changed_;  // The families that the next write changes.
  uint64_t oldest_ = 0;
  uint64_t opened_ = 0;
  absl::Time time_ = absl::InfinitePast();
};

}  // namespace lissom::model

#endif  // LISSOM_TESTS_ENGINE_MODEL_H_
