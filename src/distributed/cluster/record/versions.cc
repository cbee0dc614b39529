#include "src/distributed/cluster/record/versions.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <tuple>

#include "src/distributed/cluster/record/record_bytes.h"
#include "util/coding.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

void AppendVersion(std::string* to, const Version& version) {
  AppendEvent(to, version.event);
  AppendVarint64(to, version.time_ms);
  AppendFlags(to, version.value.has_value(), version.expiry_ms);
  if (version.value.has_value()) AppendLengthPrefixed(to, *version.value);
}

bool ReadVersion(Decoder* decoder, Version* version) {
  bool has_value = false;
  if (!ReadEvent(decoder, &version->event) ||
      !ReadNumber(decoder, &version->time_ms) ||
      !ReadFlags(decoder, &has_value, &version->expiry_ms)) {
    return false;
  }
  if (!has_value) return true;
  uint64_t size = 0;
  std::string_view value;
  if (!ReadNumber(decoder, &size) || !decoder->ReadBytes(size, &value)) {
    return false;
  }
  version->value = std::string(value);
  return true;
}

bool ReadRecord(Decoder* decoder, VersionedRecord* record) {
  uint64_t count = 0;  // It may be corrupt, so no memory is reserved for it.
  if (!record->clock.ReadFrom(decoder) || !ReadNumber(decoder, &count)) {
    return false;
  }
  EventId last;  // Below all events.
  for (; count > 0; --count) {
    Version& version = record->versions.emplace_back();
    if (!ReadVersion(decoder, &version) || version.event <= last ||
        !record->clock.Covers(version.event)) {
      return false;
    }
    last = version.event;
  }
  return true;
}

}  // namespace

const Version* VersionedRecord::Find(const EventId& event) const {
  const auto it =
      std::lower_bound(versions.begin(), versions.end(), event,
                       [](const Version& version, const EventId& wanted) {
                         return version.event < wanted;
                       });
  return it != versions.end() && it->event == event ? &*it : nullptr;
}

std::vector<const Version*> NewestFirst(const VersionedRecord& record,
                                        uint64_t now_ms,
                                        const UnconfirmedTimes& unconfirmed) {
  std::vector<const Version*> versions;
  for (const Version& version : record.versions) {
    if (version.expiry_ms.value_or(now_ms + 1) > now_ms ||
        unconfirmed.Contain(version.expiry_ms)) {
      versions.push_back(&version);
    }
  }
  std::sort(
      versions.begin(), versions.end(), [](const Version* a, const Version* b) {
        return std::tie(a->time_ms, a->event) > std::tie(b->time_ms, b->event);
      });
  return versions;
}

void Merge(VersionedRecord* into, const VersionedRecord& other) {
  std::vector<Version>& versions = into->versions;
  std::erase_if(versions, [&other](const Version& version) {
    return other.clock.Covers(version.event) &&
           other.Find(version.event) == nullptr;
  });
  // By rule V1 an event stands for one version. If a restored disk breaks the
  // rule, all copies still agree on one of the two.
  for (Version& version : versions) {
    const Version* const same = other.Find(version.event);
    if (same != nullptr && *same > version) version = *same;
  }
  const auto ours = static_cast<std::ptrdiff_t>(versions.size());
  std::copy_if(other.versions.begin(), other.versions.end(),
               std::back_inserter(versions), [into](const Version& version) {
                 return !into->clock.Covers(version.event);
               });
  std::inplace_merge(versions.begin(), versions.begin() + ours, versions.end());
  into->clock.Join(other.clock);
}

void Receive(StoredVersions* copy, const VersionedRecord& sent, uint32_t self) {
  const std::optional<EventId> last = copy->record.clock.LastEventOf(self);
  Merge(&copy->record, sent);
  // The sender knew more of this server's own events than the server did.
  if (copy->record.clock.LastEventOf(self) != last) copy->may_continue = false;
}

std::string EncodeVersions(const StoredVersions& copy) {
  std::string bytes(1, copy.may_continue ? '\1' : '\0');
  bytes.push_back(static_cast<char>(RecordKind::kVersions));
  copy.record.clock.AppendTo(&bytes);
  AppendVarint64(&bytes, copy.record.versions.size());
  for (const Version& version : copy.record.versions) {
    AppendVersion(&bytes, version);
  }
  return bytes;
}

absl::StatusOr<StoredVersions> DecodeVersions(std::string_view bytes) {
  Decoder decoder(bytes);
  LISSOM_ASSIGN_OR_RETURN(
      const uint8_t local,
      ReadHead(&decoder, RecordKind::kVersions, /*max_local=*/1));
  StoredVersions copy;
  copy.may_continue = local != 0;
  if (!ReadRecord(&decoder, &copy.record) || !decoder.empty()) {
    return Damaged("record", bytes);
  }
  return copy;
}

}  // namespace lissom::cluster
