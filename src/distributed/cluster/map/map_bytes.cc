#include "src/distributed/cluster/map/map_bytes.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "util/coding.h"
#include "util/strings.h"

namespace lissom::cluster {
namespace {

void AppendServer(std::string* bytes, const Server& server) {
  AppendLengthPrefixed(bytes, server.address);
  AppendVarint64(bytes, server.directory);
  AppendVarint64(bytes, static_cast<uint64_t>(server.state));
  AppendVarint64(bytes, server.weight);
  AppendLengthPrefixed(bytes, server.rack);
  AppendLengthPrefixed(bytes, server.data_center);
}

bool ReadText(Decoder* decoder, std::string* text) {
  std::string_view bytes;
  if (!decoder->ReadLengthPrefixed(&bytes)) return false;
  *text = bytes;
  return true;
}

bool ReadServer(Decoder* decoder, Server* server) {
  uint32_t state = 0;
  if (!ReadText(decoder, &server->address) ||
      !decoder->ReadVarint64(&server->directory) ||
      !decoder->ReadVarint32(&state) ||
      state > static_cast<uint32_t>(Server::State::kGone) ||
      !decoder->ReadVarint32(&server->weight) ||
      !ReadText(decoder, &server->rack) ||
      !ReadText(decoder, &server->data_center)) {
    return false;
  }
  server->state = static_cast<Server::State>(state);
  return true;
}

// Servers are numbered from 1 without a gap.
bool ReadServers(Decoder* decoder, Map* map) {
  uint32_t count = 0;
  if (!decoder->ReadVarint32(&count) || count > kMaxServerNumber) return false;
  for (ServerNumber number = 1; number <= count; ++number) {
    Server& server = map->servers.emplace_back();
    server.number = number;
    if (!ReadServer(decoder, &server)) return false;
  }
  return true;
}

void AppendNumbers(std::string* bytes, const std::vector<ServerNumber>& list) {
  AppendVarint64(bytes, list.size());
  for (const ServerNumber server : list) AppendVarint64(bytes, server);
}

bool ReadNumbers(Decoder* decoder, std::vector<ServerNumber>* list) {
  uint32_t count = 0;
  if (!decoder->ReadVarint32(&count) || count > kMaxServers) return false;
  list->resize(count);
  for (ServerNumber& server : *list) {
    if (!decoder->ReadVarint32(&server)) return false;
  }
  return true;
}

void AppendPartition(std::string* bytes, const PartitionMap& partition) {
  AppendVarint64(bytes, partition.epoch());
  AppendVarint64(bytes, partition.replicas().size());
  for (const Replica& replica : partition.replicas()) {
    AppendVarint64(bytes, replica.server);
    AppendVarint64(bytes, replica.next);
  }
  AppendNumbers(bytes, partition.learners());
}

bool ReadPartition(Decoder* decoder, PartitionMap* partition) {
  Epoch epoch = 0;
  uint32_t count = 0;
  if (!decoder->ReadVarint64(&epoch) || !decoder->ReadVarint32(&count) ||
      count > kMaxServers) {
    return false;
  }
  std::vector<Replica> replicas(count);
  for (Replica& replica : replicas) {
    if (!decoder->ReadVarint32(&replica.server) ||
        !decoder->ReadVarint32(&replica.next)) {
      return false;
    }
  }
  std::vector<ServerNumber> learners;
  if (!ReadNumbers(decoder, &learners)) return false;
  *partition = PartitionMap(epoch, std::move(replicas), std::move(learners));
  return true;
}

bool ReadPartitions(Decoder* decoder, Map* map) {
  uint32_t count = 0;
  if (!decoder->ReadVarint32(&count) || !std::has_single_bit(count) ||
      count > kHashSlotCount) {
    return false;
  }
  for (; count > 0; --count) {
    if (!ReadPartition(decoder, &map->partitions.emplace_back())) return false;
  }
  return true;
}

bool ReadMap(Decoder* decoder, Map* map) {
  uint32_t copies = 0;
  if (!decoder->ReadVarint64(&map->version) ||
      !decoder->ReadVarint64(&map->cluster) ||
      !decoder->ReadVarint32(&copies) || copies > kMaxServers) {
    return false;
  }
  map->copies = static_cast<int>(copies);
  map->level = kFirstLevel;  // Only that level is not stored.
  return ReadServers(decoder, map) && ReadNumbers(decoder, &map->voters) &&
         ReadPartitions(decoder, map) &&
         (decoder->empty() || decoder->ReadVarint32(&map->level));
}

// --- What follows from the second level on -----------------------------------

// A field is a tag and its value. They are in the order of their tags, and
// missing if they have nothing to say. A tag is never used again.
enum class Tag : uint8_t {
  kSpares = 1,
  kSwept = 2,
  kBackup = 3,
  kNoData = 4,
  kEventualDb = 5
};

void AppendTag(std::string* bytes, Tag tag) {
  AppendVarint64(bytes, static_cast<uint64_t>(tag));
}

void AppendFields(std::string* bytes, const Map& map) {
  if (std::any_of(map.servers.begin(), map.servers.end(),
                  [](const Server& each) { return each.spare_weight != 0; })) {
    AppendTag(bytes, Tag::kSpares);
    for (const Server& server : map.servers) {
      AppendVarint64(bytes, server.spare_weight);
    }
  }
  if (!map.swept.empty()) {
    AppendTag(bytes, Tag::kSwept);
    for (const Epoch epoch : map.swept) AppendVarint64(bytes, epoch);
  }
  if (!map.backup.empty()) {
    AppendTag(bytes, Tag::kBackup);
    AppendLengthPrefixed(bytes, map.backup);
    AppendVarint64(bytes, map.backup_id);
  }
  if (std::ranges::any_of(map.servers, &Server::never_had_data)) {
    AppendTag(bytes, Tag::kNoData);
    for (const Server& server : map.servers) {
      AppendVarint64(bytes, server.never_had_data ? 1 : 0);
    }
  }
  if (map.eventual_db != kNoEventualDb) {
    AppendTag(bytes, Tag::kEventualDb);
    AppendVarint64(bytes, static_cast<uint64_t>(map.eventual_db));
  }
}

bool ReadField(Decoder* decoder, Tag tag, Map* map) {
  switch (tag) {
    case Tag::kSpares:
      for (Server& server : map->servers) {
        if (!decoder->ReadVarint32(&server.spare_weight)) return false;
      }
      return true;
    case Tag::kSwept:
      map->swept.resize(map->partitions.size());
      for (Epoch& epoch : map->swept) {
        if (!decoder->ReadVarint64(&epoch)) return false;
      }
      return true;
    case Tag::kBackup:
      return ReadText(decoder, &map->backup) &&
             decoder->ReadVarint64(&map->backup_id);
    case Tag::kNoData:
      for (Server& server : map->servers) {
        uint32_t value = 0;
        if (!decoder->ReadVarint32(&value)) return false;
        server.never_had_data = value != 0;
      }
      return true;
    case Tag::kEventualDb: {
      uint32_t number = 0;
      if (!decoder->ReadVarint32(&number)) return false;
      map->eventual_db = static_cast<int>(number);
      return true;
    }
  }
  return false;
}

bool ReadFields(Decoder* decoder, Map* map) {
  while (!decoder->empty()) {
    uint32_t tag = 0;
    if (!decoder->ReadVarint32(&tag) || tag > UINT8_MAX ||
        !ReadField(decoder, static_cast<Tag>(tag), map)) {
      return false;
    }
  }
  return true;
}

}  // namespace

std::string EncodeMap(const Map& map) {
  std::string bytes;
  AppendVarint64(&bytes, map.version);
  AppendVarint64(&bytes, map.cluster);
  AppendVarint64(&bytes, static_cast<uint64_t>(map.copies));
  AppendVarint64(&bytes, map.servers.size());
  for (const Server& server : map.servers) AppendServer(&bytes, server);
  AppendNumbers(&bytes, map.voters);
  AppendVarint64(&bytes, map.partitions.size());
  for (const PartitionMap& partition : map.partitions) {
    AppendPartition(&bytes, partition);
  }
  if (map.level != kFirstLevel) {
    AppendVarint64(&bytes, map.level);
    AppendFields(&bytes, map);
  }
  return bytes;
}

absl::StatusOr<Map> DecodeMap(std::string_view bytes) {
  Decoder decoder(bytes);
  Map map;
  const bool has_level = ReadMap(&decoder, &map);
  if (has_level && map.level > kMaxLevel) {
    return absl::UnimplementedError(absl::StrCat(
        "the map was written by a later version of lissom: it has feature "
        "level ",
        map.level, ", and this version knows the levels up to ", kMaxLevel));
  }
  if (!has_level || !ReadFields(&decoder, &map) ||
      EncodeMap(map) != bytes) {  // A varint was longer than necessary.
    return absl::DataLossError(absl::StrCat("not a map: ", Escape(bytes)));
  }
  if (const absl::Status status = CheckMap(map); !status.ok()) {
    return absl::DataLossError(
        absl::StrCat("the stored map is impossible: ", status.message()));
  }
  return map;
}

}  // namespace lissom::cluster
