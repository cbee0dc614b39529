#include "db/version/version.h"

#include <algorithm>
#include <bit>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "table/format/table_ends.h"
#include "util/check.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {
namespace {

using TablePtr = std::shared_ptr<const TableFile>;

[[gnu::cold]] std::string Describe(const TableMetadata& table) {
  return absl::StrCat(table.number, "[", Escape(table.smallest.user_key), "..",
                      Escape(table.largest.user_key), "]");
}

[[gnu::cold]] absl::Status Broken(int level, const TableMetadata& table,
                                  absl::string_view what) {
  return absl::InternalError(
      absl::StrCat("level ", level, ", table ", Describe(table), ": ", what));
}

// Does the table overlap the keys from `begin` to `end`, according to its ends?
bool Overlaps(const KeyOrder& order, const TableMetadata& table,
              std::optional<std::string_view> begin,
              std::optional<std::string_view> end, bool end_exclusive) {
  if (begin.has_value() && table.EndsBefore(order, *begin)) return false;
  if (!end.has_value()) return true;
  const int c = order.CompareUser(table.smallest.user_key, *end);
  return end_exclusive ? c < 0 : c <= 0;
}

// Does the table have keys after `end`?
bool EndsAfter(const KeyOrder& order, const TableMetadata& table,
               std::string_view end, bool end_exclusive) {
  const int c = order.CompareUser(table.largest.user_key, end);
  return c > 0 || (c == 0 && end_exclusive && !table.largest_exclusive);
}

// Checks what must be true of each single table.
[[gnu::cold]] absl::Status CheckTable(const KeyOrder& order, int level,
                                      const TableMetadata& table) {
  if (order.Compare(table.smallest.view(), table.largest.view()) > 0) {
    return Broken(level, table, "its smallest key comes after its largest");
  }
  const auto within = [&table](const InternalKey& end) {
    const SequenceNumber sequence = end.view().sequence();
    return end.trailer == kRangeEnd || (sequence >= table.smallest_sequence &&
                                        sequence <= table.largest_sequence);
  };
  if (table.largest_sequence > kMaxSequence || !within(table.smallest) ||
      !within(table.largest)) {
    return Broken(
        level, table,
        absl::StrCat("its key bounds lie outside its sequence numbers ",
                     table.smallest_sequence, " to ", table.largest_sequence));
  }
  return absl::OkStatus();
}

bool IsNewer(const TableMetadata& a, const TableMetadata& b) {
  return std::pair(a.largest_sequence, a.number) >
         std::pair(b.largest_sequence, b.number);
}

// If two tables of level 0 share keys, all entries of one must be newer than
// those of the other, because a read takes the first version that it finds.
//
// This goes through the ends of all tables in key order. `open` has the tables
// whose range includes the current key. Their sequences do not overlap, so a
// new table is compared with only one of them.
[[gnu::cold]] absl::Status CheckLevel0Sequences(const KeyOrder& order,
                                                const Version::Level& tables) {
  // A table, and whether this is its largest key.
  using Pair = std::pair<const TableMetadata*, bool>;
  std::vector<Pair> ends;
  ends.reserve(2 * tables.size());
  for (const TablePtr& table : tables) {
    ends.emplace_back(&table->meta(), false);
    ends.emplace_back(&table->meta(), true);
  }
  const auto key = [](const Pair& end) -> std::string_view {
    return end.second ? end.first->largest.user_key
                      : end.first->smallest.user_key;
  };
  // Of the ends at one key, an exclusive one comes first: its table shares no
  // key with those that begin there.
  const auto place = [](const Pair& end) {
    return !end.second ? 1 : end.first->largest_exclusive ? 0 : 2;
  };
  std::sort(ends.begin(), ends.end(), [&](const Pair& a, const Pair& b) {
    const int by_key = order.CompareUser(key(a), key(b));
    return by_key != 0 ? by_key < 0 : place(a) < place(b);
  });
  std::map<SequenceNumber, const TableMetadata*> open;  // By largest sequence.
  for (const auto& [table, is_end] : ends) {
    if (is_end) {
      open.erase(table->largest_sequence);
      continue;
    }
    // The oldest open table that is not completely older than this one.
    const auto next = open.lower_bound(table->smallest_sequence);
    if (next != open.end() &&
        next->second->smallest_sequence <= table->largest_sequence) {
      return Broken(0, *table,
                    absl::StrCat("shares keys and sequence numbers with table ",
                                 Describe(*next->second)));
    }
    open.emplace(table->largest_sequence, table);
  }
  return absl::OkStatus();
}

// Looks for the tables of level `n` in all levels.
[[gnu::cold]] absl::Status CheckNumbers(const Version& version, int n) {
  for (int other = 0; other < Version::kLevels; ++other) {
    std::span<const uint64_t> few = version.summary(n).numbers;
    std::span<const uint64_t> many = version.summary(other).numbers;
    if (few.size() > many.size()) std::swap(few, many);
    const auto twice = other == n
                           ? std::ranges::adjacent_find(few)
                           : std::ranges::find_if(few, [many](uint64_t number) {
                               return std::ranges::binary_search(many, number);
                             });
    if (twice == few.end()) continue;
    return absl::InternalError(
        absl::StrCat("table ", *twice, " appears in two places"));
  }
  return absl::OkStatus();
}

Version::Summaries SummariesOf(
    std::array<Version::Level, Version::kLevels> levels) {
  Version::Summaries summaries;
  for (size_t n = 0; n < levels.size(); ++n)
    summaries[n] = LevelSummary::Of(std::move(levels[n]));
  return summaries;
}

}  // namespace

KeySpan SpanOf(const TableMetadata& table) {
  return {.begin = table.smallest.user_key,
          .end = table.largest.user_key,
          .end_exclusive = table.largest_exclusive};
}

void Extend(const KeyOrder& order, const TableMetadata& table, KeySpan* span) {
  if (order.CompareUser(table.smallest.user_key, span->begin) < 0) {
    span->begin = table.smallest.user_key;
  }
  if (EndsAfter(order, table, span->end, span->end_exclusive)) {
    span->end = table.largest.user_key;
    span->end_exclusive = table.largest_exclusive;
  }
}

Version::Version(KeyOrder order, std::array<Level, kLevels> levels,
                 BlobSet blobs)
    : Version(nullptr, std::move(order), SummariesOf(std::move(levels)),
              std::move(blobs)) {}

Version::Version(const Version* base, KeyOrder order, Summaries levels,
                 BlobSet blobs)
    : order_(std::move(order)),
      levels_(std::move(levels)),
      blobs_(std::move(blobs)) {
  for (int n = 0; n < kLevels; ++n) {
    if (!level(n).empty()) used_levels_ |= uint32_t{1} << n;
    if (!range_delete_tables(n).empty()) has_range_deletes_ = true;
  }
  has_heads_ = order_.has_heads() && used_levels_ != 0;
  if (has_heads_) MakeHeads(base);
  if (base != nullptr && std::equal(levels_.begin() + 1, levels_.end(),
                                    base->levels_.begin() + 1)) {
    bottommost_bytes_ = base->bottommost_bytes_.load(std::memory_order_relaxed);
  }
}

[[gnu::cold]] void Version::MakeHeads(const Version* base) {
  std::string_view prefix = summary(std::countr_zero(used_levels_)).prefix;
  for (const auto& level : levels_) {
    if (!level->tables.empty())
      prefix = prefix.substr(0, SharedPrefix(prefix, level->prefix));
  }
  prefix_ = prefix;
  const auto head = [this](const InternalKey& end) {
    return order_.Head(std::string_view(end.user_key).substr(prefix_.size()));
  };
  const bool may_share =
      base != nullptr && base->has_heads_ && base->prefix_ == prefix_;
  for (size_t n = 0; n < levels_.size(); ++n) {
    if (may_share && base->levels_[n] == levels_[n]) {
      heads_[n] = base->heads_[n];
    } else if (n > 0 && levels_[n] == levels_[n - 1]) {  // Both are empty.
      heads_[n] = heads_[n - 1];
    } else {
      Heads heads;
      heads.smallest.reserve(levels_[n]->tables.size());
      heads.largest.reserve(levels_[n]->tables.size());
      for (const TablePtr& table : levels_[n]->tables) {
        heads.smallest.push_back(head(table->meta().smallest));
        heads.largest.push_back(head(table->meta().largest));
      }
      heads_[n] = std::make_shared<const Heads>(std::move(heads));
    }
  }
}

size_t Version::TableCount() const {
  size_t count = 0;
  for (const auto& level : levels_) count += level->tables.size();
  return count;
}

uint64_t Version::TableBytes() const {
  uint64_t bytes = 0;
  for (const auto& level : levels_)
    bytes += level->bytes + level->compacted_bytes;
  return bytes;
}

[[gnu::cold]] uint64_t Version::BottommostBytes() const {
  uint64_t bytes = bottommost_bytes_.load(std::memory_order_relaxed);
  if (bytes != UINT64_MAX) return bytes;
  bytes = levels_.back()->bytes + levels_.back()->blob_bytes;
  for (int n = 1; n + 1 < kLevels; ++n) {
    for (const TablePtr& table : level(n)) {
      const TableMetadata& meta = table->meta();
      if (!OverlapsBelow(n + 1, SpanOf(meta)))
        bytes += meta.size + meta.blob_bytes;
    }
  }
  bottommost_bytes_.store(bytes, std::memory_order_relaxed);
  return bytes;
}

bool Version::BeginsBy(int level, size_t i, const Target& target) const {
  if (target.has_head) {
    const uint64_t head = heads_[static_cast<size_t>(level)]->smallest[i];
    if (head != target.head) return head < target.head;
  }
  return order_.CompareUser(this->level(level)[i]->meta().smallest.user_key,
                            target.user_key) <= 0;
}

bool Version::EndsBefore(int level, size_t i, const Target& target) const {
  if (target.has_head) {
    const uint64_t head = heads_[static_cast<size_t>(level)]->largest[i];
    if (head != target.head) return head < target.head;
  }
  return order_.CompareUser(this->level(level)[i]->meta().largest.user_key,
                            target.user_key) < 0;
}

size_t Version::FindTable(int level, const Target& target) const {
  LISSOM_DCHECK(level > 0 && level < kLevels);
  const Level& tables = this->level(level);
  size_t first = 0;
  size_t end = tables.size();
  if (target.has_head) {
    const std::vector<uint64_t>& heads =
        heads_[static_cast<size_t>(level)]->largest;
    first = CountLess(heads.data(), end, target.head);
    if (first == end || heads[first] != target.head) return first;
  }
  while (first < end) {
    const size_t middle = first + (end - first) / 2;
    if (EndsBefore(level, middle, target)) {
      first = middle + 1;
    } else {
      end = middle;
    }
  }
  // If the largest key of that table is exclusive, it may be the first key of
  // the next one.
  if (has_range_deletes_ && first < tables.size() &&
      tables[first]->meta().EndsBefore(order_, target.user_key)) {
    ++first;
  }
  return first;
}

const TableFile* Version::TableByKeys(int level, const Target& target) const {
  const Level& tables = this->level(level);
  const size_t i = FindTable(level, target);
  return i < tables.size() && BeginsBy(level, i, target) ? tables[i].get()
                                                         : nullptr;
}

Version::Tables Version::TablesIn(int level,
                                  const std::optional<std::string>& begin,
                                  const std::optional<std::string>& end) const {
  const Tables all(this->level(level));
  const size_t first = begin.has_value() ? FindTable(level, *begin) : 0;
  size_t last = all.size();
  if (end.has_value()) {
    const auto behind =
        std::partition_point(all.begin(), all.end(), [&](const auto& table) {
          return order_.CompareUser(table->meta().smallest.user_key, *end) < 0;
        });
    last = static_cast<size_t>(behind - all.begin());
  }
  return first < last ? all.subspan(first, last - first) : Tables();
}

[[gnu::cold]] Version::Level Version::Overlapping(int level,
                                                  const KeySpan& span) const {
  return Overlapping(level, span.begin, span.end, span.end_exclusive);
}

[[gnu::cold]] Version::Level Version::Overlapping(
    int level, std::optional<std::string_view> begin,
    std::optional<std::string_view> end, bool end_exclusive) const {
  const Level& tables = this->level(level);
  Level result;
  if (level > 0) {
    size_t i = begin.has_value() ? FindTable(level, *begin) : 0;
    for (; i < tables.size() &&
           Overlaps(order_, tables[i]->meta(), begin, end, end_exclusive);
         ++i) {
      result.push_back(tables[i]);
    }
    return result;
  }

  std::vector<bool> taken(tables.size(), false);
  for (bool grew = true; grew;) {
    grew = false;
    for (size_t i = 0; i < tables.size(); ++i) {
      const TableMetadata& table = tables[i]->meta();
      if (taken[i] || !Overlaps(order_, table, begin, end, end_exclusive)) {
        continue;
      }
      taken[i] = true;
      if (begin.has_value() &&
          order_.CompareUser(table.smallest.user_key, *begin) < 0) {
        begin = table.smallest.user_key;
        grew = true;
      }
      if (end.has_value() && EndsAfter(order_, table, *end, end_exclusive)) {
        end = table.largest.user_key;
        end_exclusive = table.largest_exclusive;
        grew = true;
      }
    }
  }
  for (size_t i = 0; i < tables.size(); ++i) {
    if (taken[i]) result.push_back(tables[i]);
  }
  return result;
}

[[gnu::cold]] bool Version::OverlapsBelow(int level,
                                          const KeySpan& span) const {
  const auto overlaps = [&](const TablePtr& table) {
    return Overlaps(order_, table->meta(), span.begin, span.end,
                    span.end_exclusive);
  };
  for (int n = level; n < kLevels; ++n) {
    const Level& tables = this->level(n);
    if (n == 0) {
      if (std::any_of(tables.begin(), tables.end(), overlaps)) return true;
      continue;
    }
    const size_t i = FindTable(n, span.begin);
    if (i < tables.size() && overlaps(tables[i])) return true;
  }
  return false;
}

[[gnu::cold]] absl::Status Version::CheckInvariants(
    const Version* checked) const {
  for (int n = 0; n < kLevels; ++n) {
    if (checked != nullptr && &checked->summary(n) == &summary(n)) continue;
    const Level& tables = level(n);
    for (size_t i = 0; i < tables.size(); ++i) {
      const TableMetadata& table = tables[i]->meta();
      LISSOM_RETURN_IF_ERROR(CheckTable(order_, n, table));
      if (i == 0) continue;
      const TableMetadata& previous = tables[i - 1]->meta();
      if (n == 0 && !IsNewer(previous, table)) {
        return Broken(n, table, "comes after an older table");
      }
      if (n > 0 && !previous.EndsBefore(order_, table.smallest.user_key)) {
        return Broken(n, table,
                      absl::StrCat("does not begin after the end of ",
                                   Describe(previous)));
      }
    }
    if (n == 0) LISSOM_RETURN_IF_ERROR(CheckLevel0Sequences(order_, tables));
    LISSOM_RETURN_IF_ERROR(CheckNumbers(*this, n));
  }
  return absl::OkStatus();
}

}  // namespace lissom
