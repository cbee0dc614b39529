#include "src/demo/cluster/network_cuts.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/demo/cluster/bulk_writes.h"
#include "src/demo/cluster/known_key.h"
#include "src/demo/cluster/redis_client.h"
#include "src/demo/cluster/versioned_key.h"
#include "src/distributed/net/sockets/numeric_address.h"
#include "src/tools/child_process.h"
#include "src/tools/terminal.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

constexpr size_t kLeft = 2;  // Servers on the left side of the cut.
constexpr size_t kKeys = 200;

// The servers that clients ask on each side.
constexpr size_t kLeftServer = 1;
constexpr size_t kRightServer = 5;

// --- The strong database -----------------------------------------------------

void PrintAnswer(const KnownKey& key, size_t server,
                 const absl::Status& answer) {
  PrintFact(absl::StrCat("  SET ", key.name, " at server ", server),
            answer.ok() ? "OK" : std::string(answer.message()));
}

// Shows the answers to the writes of one key that only `writer` could write.
void PrintRefusal(const std::vector<KnownKey>& keys, size_t writer,
                  const Answers& written, size_t refuser,
                  const Answers& refused) {
  for (size_t i = 0; i < keys.size(); ++i) {
    if (!written[i].ok() || !absl::IsUnavailable(refused[i])) continue;
    PrintAnswer(keys[i], writer, written[i]);
    return PrintAnswer(keys[i], refuser, refused[i]);
  }
}

// The outcome is unknown if a server that was cut off still leads the key's
// partition: it has stored the write locally, but no other server answers.
void PrintAnswers(const std::vector<KnownKey>& keys, const CutAnswers& answers,
                  uint64_t by_both) {
  const auto& [left, right] = answers;
  PrintRefusal(keys, kLeftServer, left, kRightServer, right);
  PrintRefusal(keys, kRightServer, right, kLeftServer, left);
  PrintFact("who can write",
            absl::StrCat("the left side ", Count(left, absl::StatusCode::kOk),
                         " of ", keys.size(), " keys, the right side ",
                         Count(right, absl::StatusCode::kOk), ", both sides ",
                         by_both));
  PrintFact("what the others are told",
            absl::StrCat("nothing was written: ",
                         Count(left, absl::StatusCode::kUnavailable) +
                             Count(right, absl::StatusCode::kUnavailable),
                         " times; it may have been written: ",
                         Count(left, absl::StatusCode::kUnknown) +
                             Count(right, absl::StatusCode::kUnknown),
                         " times"));
}

absl::StatusOr<std::vector<KnownKey>> TakeStrong(
    const std::vector<std::string>& names, const CutAnswers& answers) {
  std::vector<KnownKey> keys;
  uint64_t by_both = 0;
  for (size_t i = 0; i < names.size(); ++i) {
    keys.push_back({.name = names[i]});
    keys.back().TakeWrite("left", answers.left[i]);
    keys.back().TakeWrite("right", answers.right[i]);
    by_both += answers.left[i].ok() && answers.right[i].ok() ? 1 : 0;
  }
  PrintAnswers(keys, answers, by_both);
  if (by_both == 0) return keys;
  return absl::DataLossError(
      absl::StrCat("both sides of the cut wrote ", by_both, " keys"));
}

// --- The eventual database ---------------------------------------------------

// A write fails if a server forwards it to the other side before it has noticed
// the cut. Clients can retry it, because SET is idempotent.
absl::Status RepeatFailed(const NumericAddress& server,
                          const std::vector<std::string>& names,
                          const std::string& value, Answers& answers) {
  const auto failed = [](const absl::Status& answer) { return !answer.ok(); };
  const auto first = std::find_if(answers.begin(), answers.end(), failed);
  if (first == answers.end()) return absl::OkStatus();
  PrintFact(absl::StrCat("  repeat on the ", value),
            absl::StrCat(std::count_if(first, answers.end(), failed),
                         " writes after: ", first->message()));
  LISSOM_ASSIGN_OR_RETURN(
      const std::unique_ptr<RedisClient> client,
      RedisClient::Connect(server, RedisClient::Database::kEventual));
  for (size_t i = 0; i < names.size(); ++i) {
    if (answers[i].ok()) continue;
    answers[i] = client->Ask({"SET", names[i], value}).status();
  }
  return absl::OkStatus();
}

std::vector<VersionedKey> TakeEventual(const std::vector<std::string>& names,
                                       const CutAnswers& answers) {
  std::vector<VersionedKey> keys;
  for (size_t i = 0; i < names.size(); ++i) {
    keys.push_back({.name = names[i]});
    keys.back().TakeWrite("left", answers.left[i]);
    keys.back().TakeWrite("right", answers.right[i]);
  }
  PrintFact(
      "who can write",
      absl::StrCat("the left side ", Count(answers.left, absl::StatusCode::kOk),
                   " of ", names.size(), " keys, the right side ",
                   Count(answers.right, absl::StatusCode::kOk)));
  return keys;
}

// Shows the versions of a key as a person would look at them.
absl::Status ShowVersions(const NumericAddress& server,
                          const std::string& name) {
  std::vector<std::string> command = {
      "redis-cli", "-h", server.host, "-p",  absl::StrCat(server.port),
      "-n",        "1",  "LISSOM",    "GET", name};
  PrintFact("look at one of them", absl::StrJoin(command, " "));
  command.insert(command.begin() + 1, "--no-raw");  // As on a terminal.
  LISSOM_ASSIGN_OR_RETURN(ChildProcess client,
                          ChildProcess::Start({.command = command}));
  if (client.Await() == 0) return absl::OkStatus();
  return absl::InternalError("redis-cli failed");
}

absl::Status FindSiblings(const std::vector<NumericAddress>& servers,
                          std::vector<VersionedKey>& keys) {
  Progress progress("heal the network", 0);
  LISSOM_RETURN_IF_ERROR(AwaitVersions(servers, keys));
  const auto first = std::find_if(keys.begin(), keys.end(), HasSiblings);
  if (first == keys.end()) {
    return absl::UnavailableError("no key was written by both sides");
  }
  PrintFact("heal the network",
            absl::StrCat("after ", HumanSeconds(progress.seconds()),
                         " every server shows both versions (siblings) of ",
                         std::count_if(first, keys.end(), HasSiblings),
                         " keys; versions missing: 0"));
  return ShowVersions(servers.front(), first->name);
}

absl::Status Reconcile(const std::vector<NumericAddress>& servers,
                       std::vector<VersionedKey>& keys) {
  LISSOM_RETURN_IF_ERROR(ReplaceVersions(servers.front(), keys));
  LISSOM_RETURN_IF_ERROR(AwaitVersions(servers, keys));
  PrintFact("reconcile them",
            absl::StrCat("LISSOM SET with their context; siblings left: ",
                         std::count_if(keys.begin(), keys.end(), HasSiblings),
                         ", at every server"));
  return absl::OkStatus();
}

uint64_t CountAcknowledged(const CutAnswers& answers) {
  return Count(answers.left, absl::StatusCode::kOk) +
         Count(answers.right, absl::StatusCode::kOk);
}

}  // namespace

absl::Status CutTheNetwork(CheckedCluster& cluster) {
  const std::vector<std::string> names = NumberedNames("cut:", kKeys);
  LISSOM_RETURN_IF_ERROR(cluster.servers().Cut(kLeft));
  PrintFact("cut the network", "servers 1 and 2 | servers 3, 4 and 5");
  const CutAnswers answers = SetOnBothSides(
      cluster.servers().addresses(), names, RedisClient::Database::kStrong);
  LISSOM_ASSIGN_OR_RETURN(std::vector<KnownKey> keys,
                          TakeStrong(names, answers));
  LISSOM_RETURN_IF_ERROR(cluster.servers().Heal(kLeft));
  PrintFact("heal the network", "all servers are linked again");
  LISSOM_RETURN_IF_ERROR(cluster.ReadEverywhere(keys));
  cluster.AddKeys(std::move(keys), CountAcknowledged(answers));
  return absl::OkStatus();
}

absl::Status WriteOnBothSides(CheckedCluster& cluster) {
  const std::vector<NumericAddress> servers = cluster.servers().addresses();
  const std::vector<std::string> names = NumberedNames("both:", kKeys);
  LISSOM_RETURN_IF_ERROR(cluster.servers().Cut(kLeft));
  PrintFact("cut the network again",
            "both sides write the same keys of the eventual database");
  CutAnswers answers =
      SetOnBothSides(servers, names, RedisClient::Database::kEventual);
  LISSOM_RETURN_IF_ERROR(
      RepeatFailed(servers.front(), names, "left", answers.left));
  LISSOM_RETURN_IF_ERROR(
      RepeatFailed(servers.back(), names, "right", answers.right));
  std::vector<VersionedKey> keys = TakeEventual(names, answers);
  LISSOM_RETURN_IF_ERROR(cluster.servers().Heal(kLeft));
  LISSOM_RETURN_IF_ERROR(FindSiblings(servers, keys));
  LISSOM_RETURN_IF_ERROR(Reconcile(servers, keys));
  cluster.AddKeys(std::move(keys), CountAcknowledged(answers));
  return absl::OkStatus();
}

}  // namespace lissom::tools
