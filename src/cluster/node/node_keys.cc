#include "src/cluster/node/node_keys.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "src/cluster/store/stored_keys.h"

namespace lissom::cluster {

bool HasOneServer(const Map& map) {
  return std::count_if(map.servers.begin(), map.servers.end(),
                       [](const Server& server) {
                         return server.state != Server::State::kGone;
                       }) == 1;
}

void NodeKeys::Adopt(const Map& map, size_t workers) {
  const auto has_one_copy = [](const PartitionMap& partition) {
    return partition.replicas().size() == 1 &&
           partition.replicas()[0].server != 0;
  };
  const bool is_only_server = HasOneServer(map);
  const bool is_alone =
      is_only_server && workers == 1 &&
      std::all_of(map.partitions.begin(), map.partitions.end(), has_one_copy);
  has_second_level_.store(map.level >= kSecondLevel);
  is_only_server_.store(is_only_server);
  alone_in_.store(is_alone ? map.version : 0);
}

KeyAccess::Mode NodeKeys::mode() const {
  return {.has_second_level = has_second_level_.load(),
          .is_only_server = is_only_server_.load(),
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
  absl::StatusOr<StrongRecordView> record = StrongRecordView();
  if (status.ok()) {
    // A command on a large value would hold up all clients of this thread.
    if (bytes.view().size() >= LargeKeys::kMinBytes) {
      large_keys_.Note(database, key, bytes.view().size());
      return false;
    }
    record = ViewStrongRecord(bytes.view());
  } else if (!absl::IsNotFound(status)) {
    return false;
  }
  if (!record.ok() || alone_in_.load() != version) return false;
  KeyState state(*record, context);
  if (state.changed()) return false;  // It has expired.
  read(state);
  return true;
}

}  // namespace lissom::cluster
