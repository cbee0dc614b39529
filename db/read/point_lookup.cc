#include "db/read/point_lookup.h"

#include <array>
#include <optional>
#include <utility>

#include "db/data_files/blob_set.h"
#include "db/history/visibility.h"
#include "util/check.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

absl::Status NotFound() {
  return absl::Status(absl::StatusCode::kNotFound, "");
}

// Returns the result of a lookup whose newest entry is not a put. Not inline,
// so that reads of values do not become slower.
[[gnu::noinline]] absl::Status TakeOther(PointResult entry,
                                         LookupResult* result) {
  if (Expires(entry.kind)) {
    if (entry.sequence == 0 || ExpiryOf(entry.value) == 0) {
      return MalformedExpiryError();
    }
    result->expires = true;
  } else if (IsApart(entry.kind)) {
    BlobReference reference;
    if (entry.sequence == 0 || !reference.Decode(entry.value)) {
      return MalformedBlobReferenceError();
    }
    result->apart = true;
    result->expires = reference.expiry != 0;
  }
  if (NeedsOlder(entry.kind) || Expires(entry.kind) || IsApart(entry.kind)) {
    // Sequences begin at 1. As operand_sequence, 0 would say that there is no
    // operand.
    if (entry.sequence == 0) {
      return absl::DataLossError(
          "a table has a merge operand with sequence number 0");
    }
    result->value = entry.value;
    result->owner = entry.owner;
    result->pin = std::move(entry.pin);
    result->operand_sequence = entry.sequence;
  }
  return NotFound();
}

// Turns the entry that a table has for the key into the result of the lookup.
absl::Status Take(PointResult& entry, LookupResult* result) {
  if (!ShowsValue(entry.kind)) return TakeOther(std::move(entry), result);
  result->value = entry.value;
  result->owner = entry.owner;
  result->pin = std::move(entry.pin);
  return absl::OkStatus();
}

void CountMiss(const PointResult& entry, LookupResult* result) {
  ++(entry.ruled_out ? result->ruled_out : result->in_vain);
}

// The same as Take, for the entry of a memtable.
[[gnu::always_inline]] inline absl::Status TakeFrom(
    const Memtable& memtable, const Memtable::Entry& entry,
    LookupResult* result) {
  result->found_in = LookupResult::kMemtables;
  if (!ShowsValue(entry.kind)) {
    return TakeOther({.kind = entry.kind,
                      .sequence = entry.sequence,
                      .value = entry.value,
                      .owner = &memtable},
                     result);
  }
  result->value = entry.value;
  result->owner = &memtable;
  return absl::OkStatus();
}

// What a lookup does about the range deletes of tables. kIgnored does the same
// as kNone. It has its own code, so that kNone is inlined in one place only.
enum class Ranges { kNone, kApplied, kIgnored };

// The tables that may contain a key, newest first. Open tables are searched
// together, inside the epoch. A file is opened or read only if the tables
// before it have no answer, and outside the epoch.
template <Ranges kRanges>
class Candidates {
 public:
  Candidates(ReadView& view, const LookupKey& key,
             const TableReadOptions& options, LookupResult* result)
      : view_(view), key_(key), options_(options), result_(result) {}

  // Adds the next table, which is in `level`. Returns true if there is an
  // answer, which TakeStatus then returns. An error is an answer, too.
  bool Add(const TableFile& table, int level) {
    // Ask may leave the epoch, so a reader must be borrowed after it.
    if (count_ == readers_.size() && Ask()) return true;
    const TableReader* reader = table.Borrow();
    SequenceNumber removed_by = 0;
    if constexpr (kRangeDeletes) {
      if (reader != nullptr && reader->range_deletes().is_divided()) {
        if (Ask())
          return true;  // That is cheaper than a search of their block.
        reader = table.Borrow();
      }
      if (reader != nullptr && !reader->range_deletes().NewestIfCached(
                                   key_, options_, &removed_by)) {
        reader = nullptr;
      }
    }
    if (reader == nullptr) {
      if (Ask() || Read(table, level, std::nullopt)) return true;
    } else {
      if constexpr (kRangeDeletes) removed_by_ = removed_by;
      readers_[count_] = reader;
      tables_[count_] = &table;
      levels_[count_] = static_cast<uint8_t>(level);
      ++count_;
    }
    if constexpr (kRangeDeletes) {
      if (removed_by_ > 0) {
        // The key does not exist, unless a table up to this one has a newer
        // entry. Older tables do not matter.
        if (!Ask()) {
          result_->found_in = level;
          status_ = NotFound();
        }
        return true;
      }
    }
    return false;
  }

  // Searches the tables that were added since the last search. Returns the same
  // as Add.
  bool Ask() {
    if (count_ == 0) return false;
    PointResult entry;
    TablesAsked asked;
    absl::Status status = TableReader::GetFirst(
        std::span(readers_).first(count_), key_, &entry, &asked);
    const size_t count = std::exchange(count_, 0);
    result_->ruled_out += static_cast<uint32_t>(asked.answered) - asked.in_vain;
    if (asked.in_vain != 0) result_->in_vain += asked.in_vain;
    if (asked.answered == count) return false;
    if (asked.needs_read) return ReadAndContinue(asked, count);
    Answer(levels_[asked.answered], std::move(status), entry);
    return true;
  }

  absl::Status TakeStatus() { return std::move(status_); }

 private:
  static constexpr bool kRangeDeletes = kRanges == Ranges::kApplied;

  [[gnu::always_inline]] void Answer(int level, absl::Status&& status,
                                     PointResult& entry) {
    result_->found_in = level;
    if constexpr (kRangeDeletes) {
      if (entry.sequence < removed_by_) entry.kind = EntryKind::kDelete;
    }
    status_ = status.ok() ? Take(entry, result_) : std::move(status);
  }

  // Reads the table at which GetFirst has stopped, and then searches the rest
  // of the `count` tables. Returns the same as Add.
  [[gnu::noinline]] bool ReadAndContinue(const TablesAsked& asked,
                                         size_t count) {
    size_t n = asked.answered;
    if (Read(*tables_[n], levels_[n], asked.block)) return true;
    // The other readers were borrowed in the epoch that has just ended.
    while (++n < count) {
      readers_[count_] = tables_[n]->Borrow();
      if (readers_[count_] == nullptr) break;
      tables_[count_] = tables_[n];
      levels_[count_++] = levels_[n];
    }
    // Ask does not change the elements from `n` on.
    if (Ask()) return true;
    for (; n < count; ++n) {
      if (Read(*tables_[n], levels_[n], std::nullopt)) return true;
    }
    return false;
  }

  // Searches one table outside the epoch, and opens it if necessary. `block` is
  // the data block that must be read, if that is known. Returns the same as
  // Add. Requires: no other table is waiting for the search.
  [[gnu::noinline]] bool Read(const TableFile& table, int level,
                              const std::optional<BlockHandle>& block) {
    LISSOM_DCHECK(count_ == 0);
    PointResult entry;
    entry.pin = result_->pin;  // See LookupOlder.
    entry.holds_block = true;
    absl::StatusOr<bool> found =
        view_.OutsideEpoch([&]() -> absl::StatusOr<bool> {
          LISSOM_ASSIGN_OR_RETURN(const TablePin pin, table.Pin(options_));
          if (block.has_value())
            return pin->GetFromBlock(*block, key_, options_, &entry);
          if constexpr (kRangeDeletes) {
            SequenceNumber removed_by = 0;
            LISSOM_RETURN_IF_ERROR(
                pin->range_deletes().Newest(key_, options_, &removed_by));
            if (removed_by > 0) removed_by_ = removed_by;
          }
          return pin->Get(key_, options_, &entry);
        });
    if (found.ok() && !*found) {
      CountMiss(entry, result_);
      return false;
    }
    Answer(level, std::move(found).status(), entry);
    return true;
  }

  ReadView& view_;
  const LookupKey& key_;
  const TableReadOptions& options_;
  LookupResult* const result_;
  std::array<const TableReader*, TableReader::kMaxTables> readers_;
  std::array<const TableFile*, TableReader::kMaxTables> tables_;
  std::array<uint8_t, TableReader::kMaxTables> levels_;
  size_t count_ = 0;
  SequenceNumber removed_by_ = 0;  // A range delete over the key; 0: none yet.
  absl::Status status_;
};

using Requests = TableReader::Requests;

// Returns those of the `open` requests that `memtable` has answered.
Requests AskMemtable(const Memtable& memtable,
                     std::span<LookupRequest> requests, Requests open) {
  static_assert(TableReader::kMaxRequests <= Memtable::kMaxKeys);
  std::array<const LookupKey*, Memtable::kMaxKeys> keys;
  std::array<uint8_t, Memtable::kMaxKeys> asked;
  size_t count = 0;
  ForEachRequest(open, [&](size_t i) {
    asked[count] = static_cast<uint8_t>(i);
    keys[count++] = &requests[i].key;
  });
  std::array<Memtable::Entry, Memtable::kMaxKeys> entries;
  Requests answered = 0;
  ForEachRequest(
      memtable.MultiGet(std::span(keys).first(count), entries.data()),
      [&](size_t n) {
        LookupRequest& request = requests[asked[n]];
        request.status = TakeFrom(memtable, entries[n], &request.result);
        answered |= Requests{1} << asked[n];
      });
  return answered;
}

// The same without a look at the range deletes of the memtable.
[[gnu::noinline]] Requests AskEntriesOf(const Memtable& memtable,
                                        std::span<LookupRequest> requests,
                                        Requests open) {
  Requests answered = 0;
  ForEachRequest(open, [&](size_t i) {
    Memtable::Entry entry;
    if (!memtable.GetWithoutRangeDeletes(requests[i].key, &entry)) return;
    requests[i].status = TakeFrom(memtable, entry, &requests[i].result);
    answered |= Requests{1} << i;
  });
  return answered;
}

// Searches of tables that are done together, at most one for each request.
class TableQuestions {
 public:
  TableQuestions(ReadView& view, std::span<LookupRequest> batch,
                 const TableReadOptions& options, bool ignore_range_deletes)
      : view_(view),
        batch_(batch),
        options_(options),
        has_range_deletes_((*view).version().has_range_deletes() &&
                           !ignore_range_deletes) {}

  // Adds a search of `table` for request `i`.
  void Add(const TableFile& table, size_t i) {
    asked_[count_] = static_cast<uint8_t>(i);
    tables_[count_] = &table;
    reads_[count_].table = table.Borrow();
    reads_[count_].key = &batch_[i].key;
    all_open_ = all_open_ && reads_[count_].table != nullptr;
    ++count_;
  }

  // Does the searches that were added, which are all in tables of `level`.
  // Returns the requests that have an answer now; an error is an answer, too.
  Requests Ask(int level) {
    if (count_ == 0) return 0;
    const Searches missing =
        all_open_ ? TableReader::MultiGetCached(reads()) : All();
    if (missing != 0 || (has_range_deletes_ && !ApplyCachedRangeDeletes())) {
      ReadFiles(missing);
    }
    Requests answered = 0;
    for (size_t n = 0; n < count_; ++n) {
      PointRequest& read = reads_[n];
      LookupRequest& request = batch_[asked_[n]];
      if (!read.status.ok() || read.found) {
        answered |= Requests{1} << asked_[n];
        request.result.found_in = level;
        request.status = read.status.ok() ? Take(read.result, &request.result)
                                          : std::move(read.status);
      } else {
        CountMiss(read.result, &request.result);
      }
      read = {};
    }
    count_ = 0;
    all_open_ = true;
    return answered;
  }

 private:
  static constexpr size_t kMax = TableReader::kMaxRequests;
  using Searches = TableReader::Requests;  // Bit n stands for reads_[n].
  using Pins = std::array<TablePin, kMax>;

  std::span<PointRequest> reads() { return std::span(reads_).first(count_); }
  Searches All() const {
    return static_cast<Searches>((uint64_t{1} << count_) - 1);
  }

  // A range delete that is newer than the entry found is the answer.
  static void ApplyRangeDelete(SequenceNumber newest, PointRequest& read) {
    if (newest <= (read.found ? read.result.sequence : 0)) return;
    read.found = true;
    read.result = {.kind = EntryKind::kDelete, .sequence = newest, .value = {}};
  }

  // Returns false if a block of range deletes is not in the cache.
  [[gnu::noinline]] bool ApplyCachedRangeDeletes() {
    for (PointRequest& read : reads()) {
      if (!read.status.ok()) continue;
      SequenceNumber newest = 0;
      if (!read.table->range_deletes().NewestIfCached(*read.key, options_,
                                                      &newest)) {
        return false;
      }
      ApplyRangeDelete(newest, read);
    }
    return true;
  }

  // Finishes the `missing` searches, and applies the range deletes to all
  // searches, outside the epoch.
  [[gnu::noinline]] void ReadFiles(Searches missing) {
    for (LookupRequest& request : batch_) request.result.Pin();
    for (size_t n = 0; n < count_; ++n) {
      PointResult& entry = reads_[n].result;
      entry.pin = reads_[n].found ? Ref<const RefCounted>(entry.owner)
                                  : batch_[asked_[n]].result.pin;
      entry.holds_block = true;
    }
    view_.OutsideEpoch([&] {
      Pins pins;
      const Searches pinned =
          PinTables(has_range_deletes_ ? All() : missing, pins);
      TableReader::MultiGet(reads(), options_, missing & pinned);
      for (PointRequest& read : reads()) {
        if (!has_range_deletes_ || !read.status.ok()) continue;
        SequenceNumber newest = 0;
        read.status =
            read.table->range_deletes().Newest(*read.key, options_, &newest);
        ApplyRangeDelete(newest, read);
      }
      return 0;
    });
  }

  // Pins each table of the searches once, and opens it if necessary. Returns
  // the searches for which that has succeeded. The others get the error.
  Searches PinTables(Searches searches, Pins& pins) {
    Searches pinned = 0;
    while (searches != 0) {
      const auto first = static_cast<size_t>(__builtin_ctz(searches));
      absl::StatusOr<TablePin> pin = tables_[first]->Pin(options_);
      if (pin.ok()) pins[first] = std::move(*pin);
      ForEachRequest(searches, [&](size_t n) {
        if (tables_[n] != tables_[first]) return;
        searches &= ~(Searches{1} << n);
        reads_[n].table = pins[first].get();
        if (pin.ok()) {
          pinned |= Searches{1} << n;
        } else {
          reads_[n].status = pin.status();
        }
      });
    }
    return pinned;
  }

  ReadView& view_;
  const std::span<LookupRequest> batch_;
  const TableReadOptions& options_;
  const bool has_range_deletes_;
  std::array<PointRequest, kMax> reads_;
  std::array<const TableFile*, kMax> tables_;
  std::array<uint8_t, kMax> asked_;
  size_t count_ = 0;
  bool all_open_ = true;
};

// Has the lookup that `key` continues passed this table of level 0? The table
// with its operand does not count, because it may have older versions, too.
bool HasPassed(const LookupKey& key, const LookupResult& result,
               const TableFile& table) {
  return result.found_in > 0 ||
         table.meta().smallest_sequence > key.sequence + 1;
}

template <Ranges kRanges>
[[gnu::always_inline]] inline absl::Status LookupInTables(
    ReadView& read_view, const LookupKey& key, const TableReadOptions& options,
    LookupResult* result) {
  const Version& version = (*read_view).version();
  const Version::Target target = version.TargetOf(key.user_key);
  Candidates<kRanges> candidates(read_view, key, options, result);
  const Version::Level& newest = version.level(0);
  size_t i = 0;
  uint32_t levels = ~1u;
  if (kRanges != Ranges::kNone && result->found_in >= 0) [[unlikely]] {
    while (i < newest.size() && HasPassed(key, *result, *newest[i])) ++i;
    levels &= ~0u << result->found_in;
  }
  for (; i < newest.size(); ++i) {
    if (version.Covers(0, i, target) && candidates.Add(*newest[i], 0)) {
      return candidates.TakeStatus();
    }
  }
  for (uint32_t left = version.used_levels() & levels; left != 0;
       left &= left - 1) {
    const int level = __builtin_ctz(left);
    const TableFile* const table = version.TableFor(level, target);
    if (table != nullptr && candidates.Add(*table, level)) {
      return candidates.TakeStatus();
    }
  }
  return candidates.Ask() ? candidates.TakeStatus() : NotFound();
}

[[gnu::noinline]] absl::Status LookupWithRangeDeletes(
    ReadView& view, const LookupKey& key, const TableReadOptions& options,
    LookupResult* result) {
  return LookupInTables<Ranges::kApplied>(view, key, options, result);
}

[[gnu::noinline]] absl::Status LookupWithoutRangeDeletes(
    ReadView& view, const LookupKey& key, const TableReadOptions& options,
    LookupResult* result) {
  return LookupInTables<Ranges::kIgnored>(view, key, options, result);
}

}  // namespace

absl::Status PointLookup(ReadView& read_view, const LookupKey& key,
                         const TableReadOptions& options,
                         LookupResult* result) {
  const View& view = *read_view;
  for (const Ref<const Memtable>& memtable : view.memtables()) {
    Memtable::Entry entry;
    if (memtable->Get(key, &entry)) return TakeFrom(*memtable, entry, result);
  }
  if (view.version().has_range_deletes()) [[unlikely]] {
    return LookupWithRangeDeletes(read_view, key, options, result);
  }
  return LookupInTables<Ranges::kNone>(read_view, key, options, result);
}

[[gnu::noinline]] absl::Status PointLookupWithoutRangeDeletes(
    ReadView& view, const LookupKey& key, const TableReadOptions& options,
    LookupResult* result) {
  for (const Ref<const Memtable>& memtable : (*view).memtables()) {
    Memtable::Entry entry;
    if (memtable->GetWithoutRangeDeletes(key, &entry)) {
      return TakeFrom(*memtable, entry, result);
    }
  }
  return LookupWithoutRangeDeletes(view, key, options, result);
}

absl::Status LookupOlder(ReadView& view, const LookupKey& key,
                         const TableReadOptions& options, LookupResult* result,
                         bool ignore_range_deletes) {
  if (result->found_in < 0)
    return PointLookup(view, key, options, result, ignore_range_deletes);
  return (*view).version().has_range_deletes() && !ignore_range_deletes
             ? LookupWithRangeDeletes(view, key, options, result)
             : LookupWithoutRangeDeletes(view, key, options, result);
}

absl::Status TakeUnlessExpired(const ReadTime& time, LookupResult* result) {
  const SequenceNumber sequence = std::exchange(result->operand_sequence, 0);
  if (time.HasExpired(PendingExpiry(*result), sequence)) return NotFound();
  if (!result->apart) result->value = WithoutExpiry(result->value);
  return absl::OkStatus();
}

ExpiryTime ExpiryOfResult(const LookupResult& result) {
  if (!result.expires) return kNeverExpires;
  if (result.apart) return PendingExpiry(result);
  // The time still follows the value in the memory of its owner.
  return ExpiryOf({result.value.data(), result.value.size() + kExpiryBytes});
}

ExpiryTime PendingExpiry(const LookupResult& result) {
  return result.apart ? ReferenceOfResult(result).expiry
                      : ExpiryOf(result.value);
}

BlobReference ReferenceOfResult(const LookupResult& result) {
  BlobReference reference;
  reference.Decode(result.value);  // TakeOther has checked it.
  return reference;
}

void PointLookups(ReadView& read_view, std::span<LookupRequest> requests,
                  const TableReadOptions& options, bool ignore_range_deletes,
                  Requests older) {
  LISSOM_DCHECK(requests.size() <= TableReader::kMaxRequests);
  const View& view = *read_view;
  // Requests that have no answer yet.
  Requests open =
      older != 0 ? older
                 : static_cast<Requests>((uint64_t{1} << requests.size()) - 1);
  // Returns those of them that have not passed a table in an earlier lookup.
  const auto open_unless = [&](auto has_passed) {
    Requests left = open;
    ForEachRequest(older, [&](size_t i) {
      if (has_passed(requests[i])) left &= ~(Requests{1} << i);
    });
    return left;
  };
  for (const Ref<const Memtable>& memtable : view.memtables()) {
    if (memtable->empty()) continue;
    // A range delete that comes after this look is too new for the requests.
    open &= ignore_range_deletes && !memtable->range_deletes().empty()
                ? ~AskEntriesOf(*memtable, requests, open)
                : ~AskMemtable(*memtable, requests, open);
  }
  const Version& version = view.version();
  std::array<Version::Target, TableReader::kMaxRequests> targets;
  ForEachRequest(open, [&](size_t i) {
    targets[i] = version.TargetOf(requests[i].key.user_key);
  });
  TableQuestions questions(read_view, requests, options, ignore_range_deletes);
  const Version::Level& newest = version.level(0);
  for (size_t n = 0; n < newest.size() && open != 0; ++n) {
    const Requests asking = open_unless([&](const LookupRequest& request) {
      return HasPassed(request.key, request.result, *newest[n]);
    });
    ForEachRequest(asking, [&](size_t i) {
      if (version.Covers(0, n, targets[i])) questions.Add(*newest[n], i);
    });
    open &= ~questions.Ask(0);
  }
  // In a deeper level, at most one table may contain a key. So the searches of
  // all requests are done together.
  for (int level = 1; level < Version::kLevels && open != 0; ++level) {
    if (version.level(level).empty()) continue;
    const Requests asking = open_unless([&](const LookupRequest& request) {
      return request.result.found_in > level;
    });
    ForEachRequest(asking, [&](size_t i) {
      const TableFile* const table = version.TableFor(level, targets[i]);
      if (table != nullptr) questions.Add(*table, i);
    });
    open &= ~questions.Ask(level);
  }
  ForEachRequest(open, [&](size_t i) { requests[i].status = NotFound(); });
}

}  // namespace lissom
