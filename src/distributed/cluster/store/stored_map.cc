#include "src/distributed/cluster/store/stored_map.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/map/map_bytes.h"
#include "util/coding.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::cluster {
namespace {

constexpr char kDirectoryKey[] = "sdirectory";
constexpr char kMapKey[] = "smap";
constexpr char kVoteKey[] = "svote";
constexpr char kFailureKey[] = "sfailure";
constexpr char kLastOwnMapKey[] = "slastmap";

// nullopt: there is no such key.
absl::StatusOr<std::optional<std::string>> Read(DB& db, const char* key) {
  std::string value;
  absl::Status status = db.Get(ReadOptions(), key, &value);
  if (absl::IsNotFound(status)) return std::nullopt;
  if (!status.ok()) return status;
  return std::optional<std::string>(std::move(value));
}

// Release 0.2.0 reads the directory's number first. If that is no varint, it
// prints the bytes and ends without a change. So they say what is wrong.
constexpr std::string_view kLevelMark = "written by a later version of lissom ";

std::string EncodeDirectory(uint64_t directory, FeatureLevel accepted) {
  std::string bytes;
  if (accepted != kFirstLevel) {
    bytes = kLevelMark;
    AppendVarint64(&bytes, accepted);
  }
  AppendVarint64(&bytes, directory);
  return bytes;
}

absl::Status DecodeDirectory(std::string_view bytes, StoredPlace* place) {
  const bool is_marked = bytes.starts_with(kLevelMark);
  Decoder decoder(bytes.substr(is_marked ? kLevelMark.size() : 0));
  if (is_marked && decoder.ReadVarint32(&place->accepted) &&
      place->accepted > kMaxLevel) {
    return absl::UnimplementedError(absl::StrCat(
        "this directory was written by a later version of lissom: it has "
        "feature level ",
        place->accepted, ", and this version knows the levels up to ",
        kMaxLevel));
  }
  if (!decoder.ReadVarint64(&place->directory) || place->directory == 0 ||
      place->accepted < kFirstLevel ||
      EncodeDirectory(place->directory, place->accepted) != bytes) {
    return absl::DataLossError(
        absl::StrCat("not the number of a directory: ", Escape(bytes)));
  }
  return absl::OkStatus();
}

std::string EncodeFailure(const absl::Status& failure) {
  std::string bytes;
  AppendVarint64(&bytes, static_cast<uint64_t>(failure.code()));
  return bytes.append(ToStd(failure.message()));
}

absl::Status DecodeFailure(std::string_view bytes) {
  Decoder decoder(bytes);
  uint64_t code = 0;
  if (!decoder.ReadVarint64(&code) ||
      code != static_cast<uint64_t>(absl::StatusCode::kCancelled)) {
    code = static_cast<uint64_t>(absl::StatusCode::kDataLoss);
  }
  return absl::Status(static_cast<absl::StatusCode>(code),
                      ToAbsl(decoder.rest()));
}

// See ReadLastOwnMap. `batch` is about to store `next`.
absl::Status NoteLastOwnMap(DB& db, const Map& next, WriteBatch* batch) {
  StoredPlace stored;
  LISSOM_ASSIGN_OR_RETURN(const auto directory, Read(db, kDirectoryKey));
  if (!directory.has_value() || !DecodeDirectory(*directory, &stored).ok() ||
      !IsGone(next, stored.directory)) {
    return absl::OkStatus();
  }
  LISSOM_ASSIGN_OR_RETURN(stored, ReadPlace(db));
  if (stored.map != nullptr && !IsGone(*stored.map, stored.directory)) {
    std::string version;
    AppendVarint64(&version, stored.map->version);
    batch->Put(kLastOwnMapKey, version);
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<StoredPlace> ReadPlace(DB& db) {
  StoredPlace place;
  LISSOM_ASSIGN_OR_RETURN(const auto directory, Read(db, kDirectoryKey));
  if (directory.has_value()) {
    LISSOM_RETURN_IF_ERROR(DecodeDirectory(*directory, &place));
  }
  LISSOM_ASSIGN_OR_RETURN(const auto map, Read(db, kMapKey));
  if (map.has_value()) {
    LISSOM_ASSIGN_OR_RETURN(Map decoded, DecodeMap(*map));
    place.map = std::make_shared<const Map>(std::move(decoded));
  }
  LISSOM_ASSIGN_OR_RETURN(place.vote, Read(db, kVoteKey));
  LISSOM_ASSIGN_OR_RETURN(const auto failure, Read(db, kFailureKey));
  if (failure.has_value()) place.failure = DecodeFailure(*failure);
  return place;
}

absl::Status StorePlace(DB& db, const StoredPlace& place) {
  WriteBatch batch;
  if (place.directory != 0) {
    batch.Put(kDirectoryKey, EncodeDirectory(place.directory, place.accepted));
  }
  if (place.map != nullptr) {
    // An unreadable table must not keep a server from storing maps. Without the
    // note, a hand-over only trusts no sweep.
    NoteLastOwnMap(db, *place.map, &batch).IgnoreError();
    batch.Put(kMapKey, EncodeMap(*place.map));
  }
  if (place.vote.has_value()) batch.Put(kVoteKey, *place.vote);
  if (!place.failure.ok()) batch.Put(kFailureKey, EncodeFailure(place.failure));
  return db.Write({.sync = true, .frees_space = true}, batch);
}

absl::Status ForgetFailure(DB& db) {
  return db.Delete({.sync = true}, kFailureKey);
}

ServerNumber FindDirectory(const Map& map, uint64_t directory) {
  const auto found = std::find_if(
      map.servers.begin(), map.servers.end(),
      [&](const Server& server) { return server.directory == directory; });
  return found == map.servers.end() ? 0 : found->number;
}

bool IsGone(const Map& map, uint64_t directory) {
  const ServerNumber server = FindDirectory(map, directory);
  return server != 0 && map.Find(server) == nullptr;
}

absl::StatusOr<uint64_t> ReadLastOwnMap(DB& db) {
  LISSOM_ASSIGN_OR_RETURN(const auto bytes, Read(db, kLastOwnMapKey));
  uint64_t version = 0;
  return bytes.has_value() && Decoder(*bytes).ReadVarint64(&version) ? version
                                                                     : 0;
}

}  // namespace lissom::cluster
