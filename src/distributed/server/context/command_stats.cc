#include "src/distributed/server/context/command_stats.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "src/distributed/server/context/command_info.h"

namespace lissom::server {
namespace {

constexpr size_t kMaxErrorKindBytes = 32;
constexpr std::string_view kPlainErrorKind = "ERR";

// Returns the first word of `error` if it is a code such as WRONGTYPE, which
// can stand in INFO as part of a name. As in Redis, a blank must follow it.
std::string_view KindOfError(std::string_view error) {
  const size_t end = error.substr(0, kMaxErrorKindBytes + 1).find(' ');
  if (end == 0 || end == std::string_view::npos) return kPlainErrorKind;
  const std::string_view word = error.substr(0, end);
  const bool is_code = std::all_of(word.begin(), word.end(), [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_' ||
           c == '-';
  });
  return is_code ? word : kPlainErrorKind;
}

}  // namespace

// The errors of the cluster are there from the start, so that a monitor sees
// the first one as an increase.
CommandStats::CommandStats()
    : commands_(AllCommands().size()),
      errors_({{"ERR", 0}, {"TRYAGAIN", 0}, {"UNKNOWN", 0}}) {}

CommandStats::Counters& CommandStats::CountersOf(const CommandInfo& command) {
  return commands_[static_cast<size_t>(&command - AllCommands().data())];
}

void CommandStats::CountCall(const CommandInfo& command, std::string_view reply,
                             absl::Duration time) {
  const auto micros = static_cast<uint64_t>(
      std::max<int64_t>(absl::ToInt64Microseconds(time), 0));
  Counters& counters = CountersOf(command);
  Add(counters.calls, 1);
  Add(counters.micros, micros);
  if (CountError(&command, reply)) Add(counters.failed, 1);
  if (command.first_key == 0) return;
  size_t bucket = 0;
  while (bucket + 1 < kBuckets && micros > kBucketMicros[bucket]) ++bucket;
  Add(buckets_[bucket], 1);
  Add(bucket_micros_, micros);
}

void CommandStats::CountRejection(const CommandInfo* command,
                                  std::string_view reply) {
  if (command != nullptr) Add(CountersOf(*command).rejected, 1);
  CountError(command, reply);
}

bool CommandStats::CountError(const CommandInfo* command,
                              std::string_view reply) {
  if (!reply.starts_with('-')) return false;
  std::string kind(KindOfError(reply.substr(1)));
  const bool is_of_script = command != nullptr && command->group == "scripting";
  MutexLock lock(mu_);
  if (is_of_script && errors_.size() >= kMaxErrorKinds &&
      !errors_.contains(kind)) {
    kind = kPlainErrorKind;
  }
  ++errors_[kind];
  return true;
}

CommandStats::Totals CommandStats::Read() const {
  constexpr auto kRelaxed = std::memory_order_relaxed;
  Totals totals;
  for (size_t i = 0; i < commands_.size(); ++i) {
    const Row row = {.command = AllCommands()[i].name,
                     .calls = commands_[i].calls.load(kRelaxed),
                     .failed = commands_[i].failed.load(kRelaxed),
                     .micros = commands_[i].micros.load(kRelaxed),
                     .rejected = commands_[i].rejected.load(kRelaxed)};
    if (row.calls + row.rejected != 0) totals.rows.push_back(row);
  }
  for (size_t i = 0; i < kBuckets; ++i) {
    totals.buckets[i] = buckets_[i].load(kRelaxed);
  }
  totals.bucket_micros = bucket_micros_.load(kRelaxed);
  totals.clients = clients_.load(kRelaxed);
  MutexLock lock(mu_);
  totals.errors = errors_;
  return totals;
}

}  // namespace lissom::server
