#include "src/distributed/cluster/wire/sweep_bytes.h"

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/map/hash_slot.h"
#include "src/distributed/cluster/wire/message_bytes.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

absl::StatusOr<SweepObstacle> DecodeObstacle(uint32_t number) {
  if (number <= static_cast<uint32_t>(SweepObstacle::kMapChanged)) {
    return static_cast<SweepObstacle>(number);
  }
  return absl::DataLossError(
      absl::StrCat("a sweep with the unknown obstacle ", number));
}

absl::Status CheckSweepListSize(int size) {
  if (static_cast<size_t>(size) <= kHashSlotCount) return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat("a message of a sweep with a list of ", size, " entries"));
}

}  // namespace

void EncodeSweep(const SweepQuestion& question, proto::Message* to) {
  proto::SweepQuestion* const body = to->mutable_sweep_question();
  for (const SweepQuestion::Record& record : question.records) {
    body->add_stored_keys(record.stored_key);
    body->add_hashes(record.hash);
  }
}

void EncodeSweep(const SweepAnswer& answer, proto::Message* to) {
  proto::SweepAnswer* const body = to->mutable_sweep_answer();
  body->set_obstacle(static_cast<uint32_t>(answer.obstacle));
  for (const bool agreed : answer.agreed) body->add_agreed(agreed);
  body->set_time_ms(answer.time_ms);
}

void EncodeSweep(const SweepPoll& poll, proto::Message* to) {
  proto::SweepPoll* const body = to->mutable_sweep_poll();
  body->set_epoch(poll.epoch);
  body->mutable_partitions()->Add(poll.partitions.begin(),
                                  poll.partitions.end());
}

void EncodeSweep(const SweepReport& report, proto::Message* to) {
  proto::SweepReport* const body = to->mutable_sweep_report();
  body->set_epoch(report.epoch);
  body->set_is_busy(report.is_busy);
  body->set_progress(report.progress);
  body->mutable_partitions()->Add(report.partitions.begin(),
                                  report.partitions.end());
  body->set_obstacle(static_cast<uint32_t>(report.obstacle));
  body->set_server(report.server);
  body->set_removed(report.removed);
}

absl::StatusOr<Body> DecodeSweep(const proto::SweepQuestion& from) {
  LISSOM_RETURN_IF_ERROR(CheckFields(from));
  LISSOM_RETURN_IF_ERROR(CheckSweepListSize(from.stored_keys_size()));
  if (from.stored_keys_size() != from.hashes_size()) {
    return absl::DataLossError(absl::StrCat(from.hashes_size(), " hashes of ",
                                            from.stored_keys_size(), " keys"));
  }
  SweepQuestion question;
  for (int i = 0; i < from.stored_keys_size(); ++i) {
    LISSOM_RETURN_IF_ERROR(CheckLimit("stored key", from.stored_keys(i).size(),
                                      kMaxStoredKeyBytes));
    question.records.push_back(
        {.stored_key = from.stored_keys(i), .hash = from.hashes(i)});
  }
  return question;
}

absl::StatusOr<Body> DecodeSweep(const proto::SweepAnswer& from) {
  LISSOM_RETURN_IF_ERROR(CheckFields(from));
  LISSOM_RETURN_IF_ERROR(CheckSweepListSize(from.agreed_size()));
  SweepAnswer answer = {.time_ms = from.time_ms()};
  LISSOM_ASSIGN_OR_RETURN(answer.obstacle, DecodeObstacle(from.obstacle()));
  answer.agreed.assign(from.agreed().begin(), from.agreed().end());
  return answer;
}

absl::StatusOr<Body> DecodeSweep(const proto::SweepPoll& from) {
  LISSOM_RETURN_IF_ERROR(CheckFields(from));
  LISSOM_RETURN_IF_ERROR(CheckSweepListSize(from.partitions_size()));
  SweepPoll poll = {.epoch = from.epoch()};
  poll.partitions.assign(from.partitions().begin(), from.partitions().end());
  return poll;
}

absl::StatusOr<Body> DecodeSweep(const proto::SweepReport& from) {
  LISSOM_RETURN_IF_ERROR(CheckFields(from));
  LISSOM_RETURN_IF_ERROR(CheckSweepListSize(from.partitions_size()));
  SweepReport report = {.epoch = from.epoch(),
                        .is_busy = from.is_busy(),
                        .progress = from.progress(),
                        .server = from.server(),
                        .removed = from.removed()};
  report.partitions.assign(from.partitions().begin(), from.partitions().end());
  LISSOM_ASSIGN_OR_RETURN(report.obstacle, DecodeObstacle(from.obstacle()));
  return report;
}

}  // namespace lissom::cluster
