#include "src/demo/cluster/server_failures.h"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "src/demo/cluster/bulk_writes.h"
#include "src/demo/cluster/checked_writers.h"
#include "src/demo/cluster/known_key.h"
#include "src/demo/cluster/redis_client.h"
#include "src/demo/cluster/stored_copies.h"
#include "src/demo/cluster/wait_until.h"
#include "src/tools/terminal.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

// Waits for `time` while the writers run, and shows their progress.
void Pass(const std::string& label, absl::Duration time) {
  Progress progress(label, 0);
  progress.SetText([] { return std::string("clients write"); });
  WaitUntil("", time, [&] {
    progress.MoveTo(0);
    return false;
  }).IgnoreError();  // The timeout is expected.
}

// Returns how many writes were acknowledged.
absl::StatusOr<uint64_t> WriteWithout(size_t away, size_t count,
                                      CheckedCluster& cluster) {
  const std::string value = absl::StrCat("server ", away, " was away");
  const std::vector<std::string> names = NumberedNames("missed:", count);
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RedisClient> client,
                          RedisClient::Connect(cluster.servers().address(1)));
  const Answers answers = SetAll(*client, names, value);
  std::vector<KnownKey> keys;
  for (size_t i = 0; i < names.size(); ++i) {
    keys.push_back({.name = names[i]});
    keys.back().TakeWrite(value, answers[i]);
  }
  const uint64_t written = Count(answers, absl::StatusCode::kOk);
  cluster.AddKeys(std::move(keys), written);
  return written;
}

}  // namespace

absl::Status KillEachServer(absl::Duration time, CheckedCluster& cluster) {
  const std::vector<size_t> numbers = cluster.servers().numbers();
  const absl::Duration part = time / (2 * numbers.size() + 1);
  CheckedWriters writers = cluster.StartWriters("kill");
  PrintFact("write without a pause",
            absl::StrCat(CheckedCluster::kWriters,
                         " clients set keys and increment counters"));
  Pass("all servers run", part);
  cluster.ReportWrites("all servers run", writers);
  for (const size_t number : numbers) {
    cluster.servers().Kill(number);
    Pass(absl::StrCat("server ", number, " is dead"), part);
    LISSOM_RETURN_IF_ERROR(cluster.servers().Start(number));
    Pass(absl::StrCat("server ", number, " is back"), part);
    cluster.ReportWrites(absl::StrCat("kill -9 of server ", number), writers);
  }
  LISSOM_RETURN_IF_ERROR(cluster.EndWriters(writers));
  return cluster.ReadOnce();
}

absl::Status SlowDownDisk(absl::Duration time, CheckedCluster& cluster) {
  constexpr size_t kSlow = 3;
  LISSOM_ASSIGN_OR_RETURN(
      const std::unique_ptr<RedisClient> client,
      RedisClient::Connect(cluster.servers().address(kSlow)));
  const auto has_alarm = [&client] {
    const RedisClient::Reply status = client->Ask({"LISSOM", "STATUS", "TEXT"});
    return status.ok() &&
           absl::StrContains(status->value_or(""),
                             absl::StrCat("disk of server ", kSlow));
  };
  CheckedWriters writers = cluster.StartWriters("slow");
  const auto count_writes = [&] {
    const uint64_t writes = writers.TakeTally().acknowledged;
    cluster.AddKeys(std::vector<KnownKey>(), writes);
    return writes;
  };
  Pass("all disks are fast", time);
  const uint64_t healthy = count_writes();

  const std::string label = absl::StrCat("server ", kSlow, " has a slow disk");
  {
    Progress progress(label, 0);
    LISSOM_RETURN_IF_ERROR(client->Ask({"DEBUG", "DISK", "1500"}).status());
    LISSOM_RETURN_IF_ERROR(
        WaitUntil("an alarm names the slow disk", absl::Minutes(1), has_alarm));
    PrintFact(label,
              absl::StrCat("each sync takes 1.5 s; the alarm comes after ",
                           HumanSeconds(progress.seconds())));
  }
  Pass(label, absl::Seconds(1));  // The writes that it had begun end.
  count_writes();
  Pass(label, time);
  PrintFact("others take its leads",
            absl::StrCat(WithCommas(count_writes()), " writes in ",
                         absl::FormatDuration(time), ", against ",
                         WithCommas(healthy), " before"));
  LISSOM_RETURN_IF_ERROR(client->Ask({"DEBUG", "DISK", "0"}).status());
  LISSOM_RETURN_IF_ERROR(cluster.EndWriters(writers));
  return WaitUntil("the alarm is over", absl::Minutes(1),
                   [&] { return !has_alarm(); });
}

absl::Status MissWrites(size_t keys, CheckedCluster& cluster) {
  constexpr size_t kAway = 2;
  cluster.servers().Kill(kAway);
  LISSOM_ASSIGN_OR_RETURN(const uint64_t written,
                          WriteWithout(kAway, keys, cluster));
  LISSOM_ASSIGN_OR_RETURN(const StoredCopies before, cluster.CompareCopies());
  PrintFact(absl::StrCat("server ", kAway, " is away"),
            absl::StrCat(WithCommas(written), " keys are written; now ",
                         WithCommas(before.unequal), " of all ",
                         WithCommas(before.keys), " keys lack a copy"));

  const std::string label = absl::StrCat("server ", kAway, " is back");
  Progress progress(label, 0);
  LISSOM_RETURN_IF_ERROR(cluster.servers().Start(kAway));
  LISSOM_ASSIGN_OR_RETURN(const StoredCopies after,
                          cluster.AwaitEqualCopies(label));
  PrintFact(label, absl::StrCat("after ", HumanSeconds(progress.seconds()),
                                " all ", WithCommas(after.keys), " keys have ",
                                CheckedCluster::kCopies,
                                " equal copies; no client has read them"));
  return absl::OkStatus();
}

}  // namespace lissom::tools
