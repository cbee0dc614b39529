#include "src/distributed/cluster/node/node_keys.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "src/distributed/cluster/store/stored_keys.h"
#include "util/check.h"

namespace lissom::cluster {

void NodeKeys::Adopt(const Map& map, size_t workers) {
  const auto has_one_copy = [](const PartitionMap& partition) {
    return partition.replicas().size() == 1 &&
           partition.replicas()[0].server != 0;
  };
  const bool is_only_server = map.CountServers() == 1;
  const bool is_alone =
      is_only_server && workers == 1 &&
      std::all_of(map.partitions.begin(), map.partitions.end(), has_one_copy);
  is_only_server_.store(is_only_server);
  alone_in_.store(is_alone ? map.version : 0);
}

KeyAccess::Mode NodeKeys::mode() const {
  return {.is_only_server = is_only_server_.load(),
          .alone = alone_in_.load() != 0 && controller_.ready()};
}

void NodeKeys::CallAll(std::vector<TaggedCall> calls,
                       const std::shared_ptr<ResultSink>& sink) {
  if (controller_.ready()) return workers_.CallAll(std::move(calls), sink);
  std::vector<TaggedResult> results;
  results.reserve(calls.size());
  for (const TaggedCall& call : calls) {
    results.push_back({.tag = call.tag, .reply = controller_.NotReadyError()});
  }
  sink->Take(std::move(results));
}

// No other server counts for a key before this one has adopted a later map. So
// the value is the present one if the map is the same after the read.
bool NodeKeys::ReadAtOnce(Database database, std::string_view key,
                          const KeyState::Context& context,
                          absl::FunctionRef<void(KeyState&)> read) {
  const uint64_t version = alone_in_.load();
  if (version == 0 || !controller_.ready() || key.size() > kMaxKeyBytes)
    return false;
  ReadOptions options;
  options.read_tier = ReadTier::kCacheOnly;
  PinnedValue bytes;
  const absl::Status status =
      db_.Get(options, RecordKey(key, database), &bytes);
  std::optional<KeyState> state =
      StateOf(database, key, status, bytes.view(), context);
  if (!state.has_value() || alone_in_.load() != version) return false;
  read(*state);
  return true;
}

void NodeKeys::ReadEachAtOnce(Database database,
                              std::span<const std::string_view> keys,
                              const KeyState::Context& context,
                              absl::FunctionRef<bool(KeyState&)> read) {
  LISSOM_DCHECK(keys.size() <= kMaxKeysAtOnce);
  const uint64_t version = alone_in_.load();
  if (version == 0 || !controller_.ready()) return;
  std::array<std::string, kMaxKeysAtOnce> stored_keys;
  std::array<std::string_view, kMaxKeysAtOnce> views;
  size_t count = 0;
  for (; count < keys.size() && keys[count].size() <= kMaxKeyBytes; ++count) {
    stored_keys[count] = RecordKey(keys[count], database);
    views[count] = stored_keys[count];
  }
  ReadOptions options;
  options.read_tier = ReadTier::kCacheOnly;
  std::array<PinnedValue, kMaxKeysAtOnce> bytes;
  std::array<absl::Status, kMaxKeysAtOnce> statuses;
  db_.MultiGet(options, std::span(views).first(count),
               std::span(bytes).first(count), std::span(statuses).first(count));
  if (alone_in_.load() != version) return;
  for (size_t i = 0; i < count; ++i) {
    std::optional<KeyState> state =
        StateOf(database, keys[i], statuses[i], bytes[i].view(),
                {.now_ms = context.now_ms, .seed = context.seed + (i << 32)});
    if (!state.has_value() || !read(*state)) return;
  }
}

std::optional<KeyState> NodeKeys::StateOf(Database database,
                                          std::string_view key,
                                          const absl::Status& status,
                                          std::string_view bytes,
                                          const KeyState::Context& context) {
  if (absl::IsNotFound(status)) return KeyState({}, context);
  if (!status.ok()) return std::nullopt;
  // A command on a large value would hold up all clients of this thread.
  if (bytes.size() >= LargeKeys::kMinBytes) {
    large_keys_.Note(database, key, bytes.size());
    return std::nullopt;
  }
  const absl::StatusOr<StrongRecordView> record = ViewStrongRecord(bytes);
  if (!record.ok()) return std::nullopt;
  KeyState state(*record, context);
  if (state.changed()) return std::nullopt;  // It has expired.
  return state;
}

}  // namespace lissom::cluster
