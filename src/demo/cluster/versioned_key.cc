#include "src/demo/cluster/versioned_key.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "src/demo/cluster/redis_client.h"
#include "src/demo/cluster/wait_until.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

using Database = RedisClient::Database;

absl::Status Read(const NumericAddress& server, std::span<VersionedKey> keys) {
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RedisClient> client,
                          RedisClient::Connect(server, Database::kEventual));
  client->AskAll(
      keys.size(),
      [&](size_t i) {
        return RedisClient::Command{"LISSOM", "GET", keys[i].name};
      },
      [&](size_t i, const auto& reply) {
        keys[i].TakeRead(reply.ok() ? reply->value_or("") : "");
      });
  return absl::OkStatus();
}

std::string Describe(const VersionedKey& key) {
  return absl::StrCat("'", key.name, "' has the versions [",
                      absl::StrJoin(key.found, ", "), "], and should have [",
                      absl::StrJoin(key.versions, ", "), "]");
}

absl::Status AwaitVersionsAt(const NumericAddress& server,
                             std::span<VersionedKey> keys) {
  auto wrong = keys.end();
  absl::Status status = WaitUntil(
      "all versions are there", absl::Seconds(30),
      [&]() -> absl::StatusOr<bool> {
        LISSOM_RETURN_IF_ERROR(Read(server, keys));
        wrong = std::find_if_not(keys.begin(), keys.end(),
                                 [](const auto& key) { return key.IsRight(); });
        return wrong == keys.end();
      });
  if (!absl::IsDeadlineExceeded(status) || wrong == keys.end()) return status;
  return absl::DataLossError(
      absl::StrCat("through ", server.ToString(), " ", Describe(*wrong)));
}

}  // namespace

void VersionedKey::TakeWrite(std::string value, const absl::Status& status) {
  if (status.ok()) versions.push_back(std::move(value));
}

// The lines of `reply` are "context", the context, "versions", and the values.
void VersionedKey::TakeRead(const std::string& reply) {
  const std::vector<std::string> lines =
      absl::StrSplit(reply, '\n', absl::SkipEmpty());
  found.clear();
  if (lines.size() < 3) return;
  context = lines[1];
  found.assign(lines.begin() + 3, lines.end());
}

void VersionedKey::TakeReplacement(std::string value) {
  replaced = std::exchange(found, {});
  versions = {std::move(value)};
}

bool VersionedKey::IsRight() const {
  const auto is_found = [this](const std::string& version) {
    return std::find(found.begin(), found.end(), version) != found.end();
  };
  return std::all_of(versions.begin(), versions.end(), is_found) &&
         std::none_of(replaced.begin(), replaced.end(), is_found);
}

bool HasSiblings(const VersionedKey& key) { return key.found.size() > 1; }

absl::Status AwaitVersions(std::span<const NumericAddress> servers,
                           std::span<VersionedKey> keys) {
  for (const NumericAddress& server : servers) {
    LISSOM_RETURN_IF_ERROR(AwaitVersionsAt(server, keys));
  }
  return absl::OkStatus();
}

absl::Status ReplaceVersions(const NumericAddress& server,
                             std::span<VersionedKey> keys) {
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RedisClient> client,
                          RedisClient::Connect(server, Database::kEventual));
  const auto replacement = [&](size_t i) {
    return absl::StrCat("made of ", absl::StrJoin(keys[i].found, " and "));
  };
  absl::Status failure;
  client->AskAll(
      keys.size(),
      [&](size_t i) {
        return RedisClient::Command{"LISSOM",       "SET",     keys[i].name,
                                    replacement(i), "CONTEXT", keys[i].context};
      },
      [&](size_t i, const auto& reply) {
        if (!reply.ok()) return failure.Update(reply.status());
        keys[i].TakeReplacement(replacement(i));
      });
  return failure;
}

}  // namespace lissom::tools
