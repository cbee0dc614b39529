#include "src/demo/cluster/known_key.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/demo/cluster/redis_client.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

std::string TextOf(const KnownKey::Value& value) {
  if (!value.has_value()) return "not there";
  return absl::StrCat("'", Escape(*value), "'");
}

std::string Describe(const KnownKey& key, const KnownKey::Value& value) {
  std::string text = absl::StrCat("'", Escape(key.name), "' is ", TextOf(value),
                                  ", and should be ");
  for (size_t i = 0; i < key.values.size(); ++i) {
    absl::StrAppend(&text, i == 0 ? "" : " or ", TextOf(key.values[i]));
  }
  return text;
}

}  // namespace

void KnownKey::TakeWrite(std::string value, const absl::Status& status) {
  if (status.ok()) {
    values.front() = std::move(value);
  } else if (absl::IsUnknown(status)) {
    values.emplace_back(std::move(value));
  }
}

bool KnownKey::TakeRead(const Value& value) {
  const auto found = std::find(values.begin(), values.end(), value);
  if (found == values.end()) return false;
  if (found == values.begin()) return true;
  values.front() = std::move(*found);  // That write has happened.
  values.erase(found);
  return true;
}

absl::Status Compare(const NumericAddress& server, std::span<KnownKey> keys,
                     Progress& progress) {
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RedisClient> client,
                          RedisClient::Connect(server));
  uint64_t wrong = 0;
  std::string first;
  absl::Status failure;
  const auto get = [&](size_t i) {
    return RedisClient::Command{"GET", keys[i].name};
  };
  client->AskAll(keys.size(), get, [&](size_t i, const auto& value) {
    progress.Add();
    if (!value.ok()) return failure.Update(value.status());
    if (keys[i].TakeRead(*value)) return;
    if (++wrong == 1) first = Describe(keys[i], *value);
  });
  if (!failure.ok()) {
    return absl::UnavailableError(absl::StrCat(
        "reading through ", server.ToString(), ": ", failure.message()));
  }
  if (wrong == 0) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(wrong, " of ", keys.size(),
                                          " keys are wrong through ",
                                          server.ToString(), ": ", first));
}

}  // namespace lissom::tools
