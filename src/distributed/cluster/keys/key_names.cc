#include "src/distributed/cluster/keys/key_names.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <tuple>

#include "src/distributed/cluster/calls/eventual_rules.h"
#include "src/distributed/cluster/calls/listing.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

// The count in the stamp that an owner lists for a damaged record.
constexpr uint64_t kCountOfDamagedName = UINT64_MAX;

absl::Status AddName(std::string_view stored_key, std::string_view bytes,
                     Epoch epoch, Listed* listed) {
  const Database database = DatabaseOfRecord(stored_key);
  std::string key(KeyOfRecord(stored_key));
  if (!IsStrong(database)) {
    LISSOM_ASSIGN_OR_RETURN(StoredVersions copy, DecodeVersions(bytes));
    for (Version& version : copy.record.versions) {
      if (version.value.has_value()) version.value.emplace();
    }
    listed->records.push_back(
        {.key = std::move(key), .record = std::move(copy.record)});
    return absl::OkStatus();
  }
  const absl::StatusOr<StrongRecordView> view = ViewStrongRecord(bytes);
  StrongRecord record = {.stamp = {.ballot = {.epoch = epoch, .server = 1},
                                   .count = kCountOfDamagedName}};
  if (view.ok()) {
    record = {
        .stamp = view->stamp, .expiry_ms = view->expiry_ms, .type = view->type};
    if (view->value.has_value()) record.value.emplace();
  }
  listed->stamps.push_back({.key = std::move(key),
                            .record = std::move(record),
                            .database = database});
  return absl::OkStatus();
}

// What one owner has listed for a key.
struct NameOfOwner {
  HashSlot slot = 0;
  std::string_view key = {};
  ServerNumber owner = 0;
  const StrongRecord* strong = nullptr;  // One of the two is null.
  const VersionedRecord* versions = nullptr;
};
using NamesOfKey = std::span<const NameOfOwner>;

std::optional<ListedKey> JudgeVersions(NamesOfKey names, uint64_t now_ms,
                                       const UnconfirmedTimes& unconfirmed) {
  VersionedRecord merged;
  for (const NameOfOwner& name : names) {
    if (name.versions != nullptr) Merge(&merged, *name.versions);
  }
  Call read;
  read.time_ms = now_ms;
  const bool exists =
      now_ms != 0 ? ReplyToGet(read, merged, /*hash_seed=*/0, unconfirmed)
                        .value.has_value()
                  : std::any_of(merged.versions.begin(), merged.versions.end(),
                                [](const Version& each) {
                                  return each.value.has_value();
                                });
  if (!exists) return std::nullopt;
  return ListedKey{.key = std::string(names.front().key)};
}

// Whether a majority has listed `stamp`. An owner without a record has zeros.
bool IsStampOfMajority(const Stamp& stamp, NamesOfKey names,
                       const PartitionMap& partition,
                       const ServerSet& answered) {
  ServerSet agreeing;
  for (const ServerNumber owner : answered.all()) {
    Stamp own;
    for (const NameOfOwner& name : names) {
      if (name.owner == owner) own = name.strong->stamp;
    }
    if (own == stamp) agreeing.Insert(owner);
  }
  return MajorityCounts(partition, agreeing);
}

// A key whose record is damaged counts as present, unless others know better.
std::optional<ListedKey> JudgeStrong(NamesOfKey names, uint64_t now_ms,
                                     const UnconfirmedTimes& unconfirmed,
                                     const PartitionMap& partition,
                                     const ServerSet& answered) {
  const auto is_present = [&](const NameOfOwner& name) {
    const StrongRecord& record = *name.strong;
    return record.stamp.count == kCountOfDamagedName ||
           (record.value.has_value() &&
            (!HasExpired(record.expiry_ms, now_ms) ||
             unconfirmed.Contain(record.expiry_ms)));
  };
  const auto listed = [](const NameOfOwner& name, bool is_unsure) {
    return ListedKey{.key = std::string(name.key),
                     .type = name.strong->type,
                     .is_unsure = is_unsure};
  };
  const auto by_stamp = [](const NameOfOwner& a, const NameOfOwner& b) {
    return a.strong->stamp < b.strong->stamp;
  };
  const auto [lowest, highest] =
      std::minmax_element(names.begin(), names.end(), by_stamp);
  const bool all_have_it = names.size() == answered.size();
  const bool all_agree = all_have_it && !by_stamp(*lowest, *highest);
  for (const NameOfOwner& name : names) {
    if (all_agree ||
        IsStampOfMajority(name.strong->stamp, names, partition, answered)) {
      if (!is_present(name)) return std::nullopt;
      return listed(name, /*is_unsure=*/false);
    }
  }
  if (IsStampOfMajority(Stamp(), names, partition, answered)) {
    return std::nullopt;
  }
  return listed(
      *highest,
      !all_have_it || !std::all_of(names.begin(), names.end(), is_present));
}

}  // namespace

// A hash slot holds all databases. A few records of another one are read, and
// more of them are skipped with a seek.
absl::StatusOr<Listed> ListNames(Store& store, Epoch epoch, const List& list) {
  constexpr size_t kMaxNameBytes = size_t{64} << 10;
  constexpr int kMaxPassed = 8;
  const size_t max_records =
      std::clamp<size_t>(list.max_records, 1, kMaxPageRecords);
  const std::string end = SlotPrefix(list.parts.back() + 1);
  std::string begin =
      std::max(list.from.value_or(""),
               PlaceOfKey(list.parts.front(), list.database, ""));
  Listed listed;
  absl::Status status;
  size_t read_bytes = 0;
  size_t name_bytes = 0;
  while (begin < end && !listed.next.has_value()) {
    if (read_bytes >= kPieceBytes) {
      listed.next = begin;
      break;
    }
    const std::string from = std::exchange(begin, end);
    int passed = 0;
    const auto take = [&](std::string_view stored_key, std::string_view bytes) {
      const Database database = DatabaseOfRecord(stored_key);
      if (database != list.database) {
        listed.has_other_databases = true;
        read_bytes += stored_key.size() + bytes.size();
        if (++passed < kMaxPassed && read_bytes < kPieceBytes) return true;
        const uint32_t slot = SlotOfRecord(stored_key).value_or(0);
        begin = PlaceOfKey(database < list.database ? slot : slot + 1,
                           list.database, "");
        return false;
      }
      if (listed.stamps.size() + listed.records.size() == max_records ||
          read_bytes >= kPieceBytes || name_bytes >= kMaxNameBytes) {
        listed.next = std::string(stored_key);
        return false;
      }
      passed = 0;
      read_bytes += stored_key.size() + bytes.size();
      name_bytes += stored_key.size();
      status = AddName(stored_key, bytes, epoch, &listed);
      return status.ok();
    };
    LISSOM_RETURN_IF_ERROR(store.VisitRecords(from, end, take));
    LISSOM_RETURN_IF_ERROR(status);
  }
  return listed;
}

void NameLists::Add(ServerNumber from, const Listed& listed) {
  if (answered_.Contains(from) || !Contains(servers(), from)) return;
  answered_.Insert(from);
  lists_.emplace_back(from, listed);
}

ServerNumber NameLists::FindSilent() const {
  for (const ServerNumber server : servers()) {
    if (!HasAnswerOf(server)) return server;
  }
  return 0;
}

ServerNumber NameLists::FindWithRecords() const {
  for (const auto& [server, list] : lists_) {
    if (!list.records.empty() || list.next.has_value()) return server;
  }
  return 0;
}

KeyPage NameLists::MakePage(uint64_t now_ms,
                            const UnconfirmedTimes& unconfirmed) const {
  KeyPage page;
  std::optional<std::string> next;
  std::vector<NameOfOwner> names;
  for (const auto& [owner, list] : lists_) {
    if (list.next.has_value() && (!next.has_value() || list.next < next)) {
      next = list.next;
    }
    if (list.has_other_databases) page.has_other_databases = true;
    for (const Write& each : list.stamps) {
      names.push_back({HashSlotOf(each.key), each.key, owner, &each.record});
    }
    for (const MergeRequest& each : list.records) {
      names.push_back(
          {HashSlotOf(each.key), each.key, owner, nullptr, &each.record});
    }
  }
  NameOfOwner end = {.slot = kHashSlotCount};
  if (next.has_value()) {
    end = {.slot = SlotOfRecord(*next).value_or(0), .key = KeyOfRecord(*next)};
    page.next = KeyPosition{.slot = end.slot, .key = std::string(end.key)};
  }
  const auto by_key = [](const NameOfOwner& a, const NameOfOwner& b) {
    return std::tie(a.slot, a.key) < std::tie(b.slot, b.key);
  };
  std::sort(names.begin(), names.end(), by_key);
  for (size_t first = 0; first < names.size() && by_key(names[first], end);) {
    size_t count = 0;
    bool is_strong = true;
    while (first + count < names.size() &&
           names[first + count].key == names[first].key) {
      if (names[first + count++].strong == nullptr) is_strong = false;
    }
    const NamesOfKey of_key = NamesOfKey(names).subspan(first, count);
    std::optional<ListedKey> key =
        is_strong
            ? JudgeStrong(of_key, now_ms, unconfirmed, *partition_, answered_)
            : JudgeVersions(of_key, now_ms, unconfirmed);
    if (key.has_value()) page.keys.push_back(*std::move(key));
    ++page.records;
    first += count;
  }
  return page;
}

}  // namespace lissom::cluster
