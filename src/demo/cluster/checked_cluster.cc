#include "src/demo/cluster/checked_cluster.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "src/demo/cluster/wait_until.h"
#include "src/distributed/net/sockets/numeric_address.h"
#include "src/tools/terminal.h"
#include "util/status_macros.h"

namespace lissom::tools {

void CheckedCluster::AddKeys(std::vector<KnownKey> keys,
                             uint64_t acknowledged) {
  std::move(keys.begin(), keys.end(), std::back_inserter(keys_));
  acknowledged_ += acknowledged;
}

void CheckedCluster::AddKeys(std::vector<VersionedKey> keys,
                             uint64_t acknowledged) {
  std::move(keys.begin(), keys.end(), std::back_inserter(versioned_keys_));
  acknowledged_ += acknowledged;
}

CheckedWriters CheckedCluster::StartWriters(const std::string& name) const {
  return CheckedWriters(name, servers_.addresses(), kWriters);
}

void CheckedCluster::ReportWrites(const std::string& label,
                                  CheckedWriters& writers) {
  const CheckedWriters::Tally tally = writers.TakeTally();
  acknowledged_ += tally.acknowledged;
  longest_pause_ = std::max(longest_pause_, tally.longest_pause);
  PrintFact(label, absl::StrFormat(
                       "%s writes, longest pause %d ms; failed: %s with "
                       "nothing written, %s unknown",
                       WithCommas(tally.acknowledged),
                       absl::ToInt64Milliseconds(tally.longest_pause),
                       WithCommas(tally.refused), WithCommas(tally.unknown)));
}

absl::Status CheckedCluster::EndWriters(CheckedWriters& writers) {
  std::vector<KnownKey> keys = writers.Stop();
  LISSOM_RETURN_IF_ERROR(ReadEverywhere(keys));
  AddKeys(std::move(keys), writers.TakeTally().acknowledged);
  return absl::OkStatus();
}

absl::Status CheckedCluster::ReadOnceAt(
    const std::vector<NumericAddress>& addresses) {
  Progress progress("read all back", keys_.size());
  const size_t part = keys_.size() / addresses.size() + 1;
  for (size_t i = 0; i < addresses.size(); ++i) {
    const size_t begin = std::min(i * part, keys_.size());
    const size_t count = std::min(part, keys_.size() - begin);
    LISSOM_RETURN_IF_ERROR(Compare(
        addresses[i], std::span(keys_).subspan(begin, count), progress));
  }
  progress.Finish("values through one server each, all right");
  return AwaitVersions(addresses, versioned_keys_);
}

absl::Status CheckedCluster::ReadEverywhere(std::span<KnownKey> keys) {
  const std::vector<NumericAddress> addresses = servers_.addresses();
  Progress progress("read at every server", keys.size() * addresses.size());
  for (const NumericAddress& address : addresses) {
    LISSOM_RETURN_IF_ERROR(Compare(address, keys, progress));
  }
  progress.Finish(absl::StrCat("values of the ", WithCommas(keys.size()),
                               " newest keys, all right"));
  return absl::OkStatus();
}

absl::StatusOr<StoredCopies> CheckedCluster::CompareCopies() const {
  return tools::CompareCopies(servers_.directories(), kCopies);
}

absl::StatusOr<StoredCopies> CheckedCluster::AwaitEqualCopies(
    const std::string& label) const {
  StoredCopies copies;
  const auto describe = [&copies] {
    return absl::StrCat(WithCommas(copies.unequal), " of ",
                        WithCommas(copies.keys), " keys do not have ", kCopies,
                        " equal copies");
  };
  Progress progress(label, 0);
  progress.SetText(describe);
  const absl::Status status = WaitUntil(
      "all copies are equal", absl::Minutes(2), [&]() -> absl::StatusOr<bool> {
        LISSOM_ASSIGN_OR_RETURN(copies, CompareCopies());
        progress.MoveTo(0);
        return copies.unequal == 0;
      });
  if (status.ok()) return copies;
  return absl::Status(status.code(),
                      absl::StrCat(status.message(), "; ", describe()));
}

}  // namespace lissom::tools
