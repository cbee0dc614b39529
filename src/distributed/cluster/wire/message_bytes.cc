#include "src/distributed/cluster/wire/message_bytes.h"

#include <limits>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/wire/call_bytes.h"
#include "src/distributed/cluster/wire/call_errors.h"
#include "src/distributed/cluster/wire/health_check_bytes.h"
#include "src/distributed/cluster/wire/sweep_bytes.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::cluster {
namespace {

// --- Encoding ----------------------------------------------------------------

void EncodeWrite(Write& write, proto::Write* to) {
  to->set_key(std::move(write.key));
  to->set_record(EncodeStrongRecord(write.record));
  EncodeDatabase(write.database, to);
}

void EncodeMergeRequest(MergeRequest& request, proto::MergeRequest* to) {
  to->set_key(std::move(request.key));
  to->set_record(EncodeVersions({.record = std::move(request.record)}));
}

void EncodeReport(const GossipedReport& from, proto::Report* to) {
  to->set_server(from.server);
  to->set_heartbeat(from.heartbeat);
  to->set_unstored(from.unstored);
  to->set_load_percent(from.report.load_percent);
  to->set_hottest_percent(from.report.hottest_percent);
  to->set_disk_percent(from.report.disk_percent);
  to->set_data_percent(from.report.data_percent);
  to->set_refuses_writes(from.report.refuses_writes);
  to->set_is_disk_full(from.report.is_disk_full);
  if (from.report.is_space_overdue) to->set_is_space_overdue(true);
  to->set_partitions_to_repair(from.report.partitions_to_repair);
  to->set_damaged_records(from.report.damaged_records);
  to->set_unreadable_slots(from.report.unreadable_slots);
  to->set_silent_servers(from.report.silent_servers);
  to->set_conflicts(from.report.conflicts);
}

// Puts each kind of body into its field.
struct BodyEncoder {
  proto::Message* to;

  void operator()(Promise& promise) const {
    to->mutable_promise()->set_ballot(EncodeBallot(promise.ballot));
  }
  void operator()(Write& write) const {
    EncodeWrite(write, to->mutable_write());
  }
  void operator()(Read& read) const {
    proto::Read* const body = to->mutable_read();
    body->set_key(std::move(read.key));
    body->set_ballot(EncodeBallot(read.ballot));
    EncodeDatabase(read.database, body);
  }
  void operator()(MergeRequest& request) const {
    EncodeMergeRequest(request, to->mutable_merge_request());
  }
  void operator()(Copy& copy) const {
    proto::Copy* const body = to->mutable_copy();
    body->set_ballot(EncodeBallot(copy.ballot));
    for (Write& record : copy.records) {
      EncodeWrite(record, body->add_records());
    }
  }
  void operator()(List& list) const {
    proto::List* const body = to->mutable_list();
    body->set_level(static_cast<proto::List::Level>(list.level));
    body->mutable_parts()->Add(list.parts.begin(), list.parts.end());
    if (list.from.has_value()) body->set_from(*std::move(list.from));
    body->set_highest(EncodeBallot(list.highest));
    body->set_instead_of(list.instead_of);
    if (list.level != List::Level::kNames) return;
    body->set_database(static_cast<uint32_t>(list.database));
    body->set_max_records(list.max_records);
  }
  void operator()(ClientCall& call) const {
    EncodeCall(call, to->mutable_client_call());
  }
  void operator()(Done&) const { to->mutable_done(); }
  void operator()(Found& found) const {
    proto::Found* const body = to->mutable_found();
    body->set_record(EncodeStrongRecord(found.record));
    body->set_promised(EncodeBallot(found.promised));
  }
  void operator()(Merged& merged) const {
    proto::Merged* const body = to->mutable_merged();
    if (!merged.other.has_value()) return;
    body->set_other(EncodeVersions({.record = *std::move(merged.other)}));
  }
  void operator()(Listed& listed) const {
    proto::Listed* const body = to->mutable_listed();
    body->set_known(listed.known);
    for (const PartHash& each : listed.hashes) {
      body->add_parts(each.part);
      body->add_hashes(each.hash);
    }
    for (Write& stamp : listed.stamps) EncodeWrite(stamp, body->add_stamps());
    for (ListedVersions& each : listed.versions) {
      proto::ListedVersions* const versions = body->add_versions();
      versions->set_key(std::move(each.key));
      versions->set_hash(each.hash);
      versions->set_size(each.size);
    }
    for (MergeRequest& record : listed.records) {
      EncodeMergeRequest(record, body->add_records());
    }
    if (listed.next.has_value()) body->set_next(*std::move(listed.next));
    if (listed.has_other_databases) body->set_has_other_databases(true);
  }
  void operator()(Refused& refused) const {
    to->mutable_refused()->set_promised(EncodeBallot(refused.promised));
  }
  void operator()(Finished& finished) const {
    to->mutable_finished()->set_ballot(EncodeBallot(finished.ballot));
    if (finished.count != 0) to->mutable_finished()->set_count(finished.count);
  }
  void operator()(Probe& probe) const {
    proto::Probe* const body = to->mutable_probe();
    body->set_about(probe.about);
    body->set_retires(probe.retires);
  }
  void operator()(Probed& probed) const {
    proto::Probed* const body = to->mutable_probed();
    body->set_about(probed.about);
    body->set_contact(static_cast<proto::Probed::Contact>(probed.contact));
    body->set_highest(EncodeBallot(probed.highest));
    body->set_retires(probed.retires);
  }
  void operator()(ClientAnswer& answer) const {
    proto::ClientAnswer* const body = to->mutable_client_answer();
    if (!answer.reply.ok()) {
      const absl::Status& error = answer.reply.status();
      body->mutable_error()->set_code(static_cast<int64_t>(ReasonOf(error))
                                          << 32 |
                                      static_cast<int>(error.code()));
      return body->mutable_error()->set_text(std::string(error.message()));
    }
    EncodeReply(*answer.reply, body->mutable_reply());
  }
  void operator()(SweepQuestion& body) const { EncodeSweep(body, to); }
  void operator()(SweepAnswer& body) const { EncodeSweep(body, to); }
  void operator()(SweepPoll& body) const { EncodeSweep(body, to); }
  void operator()(SweepReport& body) const { EncodeSweep(body, to); }
  void operator()(Heartbeats& heartbeats) const {
    EncodeHeartbeats(heartbeats, to->mutable_heartbeats());
    for (const GossipedReport& each : heartbeats.reports) {
      EncodeReport(each, to->mutable_heartbeats()->add_reports());
    }
  }
  void operator()(HealthCheck& check) const {
    EncodeHealthCheck(check, to->mutable_health_check());
  }
  void operator()(BackupMessage& message) const {
    proto::BackupMessage* const body = to->mutable_backup_message();
    body->set_id(message.id);
    body->set_step(static_cast<proto::BackupMessage::Step>(message.step));
    body->set_kind(static_cast<proto::BackupMessage::Kind>(message.kind));
    body->mutable_parts()->Add(message.parts.begin(), message.parts.end());
    body->set_error(std::move(message.error));
  }
  void operator()(MapMessage& message) const {
    proto::MapMessage* const body = to->mutable_map_message();
    body->set_kind(static_cast<proto::MapMessage::Kind>(message.kind));
    body->set_version(message.version);
    body->set_ballot(EncodeBallot(message.ballot));
    body->set_accepted(EncodeBallot(message.accepted));
    body->set_map(std::move(message.map));
  }
  void operator()(CaughtUp& caught_up) const {
    proto::CaughtUp* const body = to->mutable_caught_up();
    for (const CaughtUp::Copy& copy : caught_up.copies) {
      body->add_partitions(copy.partition);
      body->add_epochs(copy.epoch);
    }
    body->set_is_empty(caught_up.is_empty);
  }
};

// --- Decoding ----------------------------------------------------------------

absl::Status DecodeStoredKey(std::string* from, std::string* key) {
  *key = std::move(*from);
  return CheckLimit("stored key", key->size(), kMaxStoredKeyBytes);
}

absl::Status CheckValue(const std::optional<std::string>& value) {
  return CheckLimit("value", value.has_value() ? value->size() : 0,
                    kMaxValueBytes);
}

absl::Status CheckPartition(PartitionNumber partition) {
  if (partition <= std::numeric_limits<uint16_t>::max()) {
    return absl::OkStatus();
  }
  return absl::DataLossError(absl::StrCat("a message about partition ",
                                          partition, ", which cannot be"));
}

absl::StatusOr<StrongRecord> DecodeRecord(const std::string& from) {
  LISSOM_ASSIGN_OR_RETURN(StrongRecord record, DecodeStrongRecord(from));
  LISSOM_RETURN_IF_ERROR(CheckValue(record.value));
  return record;
}

absl::StatusOr<VersionedRecord> DecodeVersionedRecord(const std::string& from) {
  LISSOM_ASSIGN_OR_RETURN(StoredVersions copy, DecodeVersions(from));
  for (const Version& version : copy.record.versions) {
    LISSOM_RETURN_IF_ERROR(CheckValue(version.value));
  }
  return std::move(copy.record);
}

absl::StatusOr<Body> Decode(proto::Promise* from) {
  Promise promise;
  LISSOM_ASSIGN_OR_RETURN(promise.ballot, DecodeBallot(from->ballot()));
  return promise;
}

absl::Status DecodeEntry(proto::Write* from, Write* write) {
  LISSOM_RETURN_IF_ERROR(DecodeKey(from->mutable_key(), &write->key));
  LISSOM_ASSIGN_OR_RETURN(write->record, DecodeRecord(from->record()));
  return DecodeDatabase(from->database(), &write->database);
}

absl::Status DecodeEntry(proto::MergeRequest* from, MergeRequest* request) {
  LISSOM_RETURN_IF_ERROR(DecodeKey(from->mutable_key(), &request->key));
  LISSOM_ASSIGN_OR_RETURN(request->record,
                          DecodeVersionedRecord(from->record()));
  return absl::OkStatus();
}

template <typename Proto, typename Entry>
absl::Status DecodeEntries(google::protobuf::RepeatedPtrField<Proto>* from,
                           std::vector<Entry>* entries) {
  for (Proto& each : *from) {
    LISSOM_RETURN_IF_ERROR(CheckFields(each));
    LISSOM_RETURN_IF_ERROR(DecodeEntry(&each, &entries->emplace_back()));
  }
  return absl::OkStatus();
}

absl::StatusOr<Body> Decode(proto::Write* from) {
  Write write;
  LISSOM_RETURN_IF_ERROR(DecodeEntry(from, &write));
  return write;
}

absl::StatusOr<Body> Decode(proto::Copy* from) {
  Copy copy;
  LISSOM_ASSIGN_OR_RETURN(copy.ballot, DecodeBallot(from->ballot()));
  LISSOM_RETURN_IF_ERROR(DecodeEntries(from->mutable_records(), &copy.records));
  return copy;
}

absl::StatusOr<Body> Decode(proto::List* from) {
  List list;
  list.level = static_cast<List::Level>(from->level());
  list.parts.assign(from->parts().begin(), from->parts().end());
  if (from->has_from()) {
    LISSOM_RETURN_IF_ERROR(
        DecodeStoredKey(from->mutable_from(), &list.from.emplace()));
  }
  LISSOM_ASSIGN_OR_RETURN(list.highest, DecodeBallot(from->highest()));
  list.instead_of = from->instead_of();
  list.database = static_cast<Database>(from->database());
  if (from->database() != static_cast<uint32_t>(Database::kEventual)) {
    LISSOM_RETURN_IF_ERROR(DecodeDatabase(from->database(), &list.database));
  }
  list.max_records = from->max_records();
  return list;
}

absl::StatusOr<Body> Decode(proto::Read* from) {
  Read read;
  LISSOM_RETURN_IF_ERROR(DecodeKey(from->mutable_key(), &read.key));
  LISSOM_ASSIGN_OR_RETURN(read.ballot, DecodeBallot(from->ballot()));
  LISSOM_RETURN_IF_ERROR(DecodeDatabase(from->database(), &read.database));
  return read;
}

absl::StatusOr<Body> Decode(proto::MergeRequest* from) {
  MergeRequest request;
  LISSOM_RETURN_IF_ERROR(DecodeEntry(from, &request));
  return request;
}

absl::StatusOr<Body> Decode(proto::ClientCall* from) {
  return DecodeCall(from);
}

absl::StatusOr<Body> Decode(proto::Done*) { return Done(); }

absl::StatusOr<Body> Decode(proto::Found* from) {
  Found found;
  LISSOM_ASSIGN_OR_RETURN(found.record, DecodeRecord(from->record()));
  LISSOM_ASSIGN_OR_RETURN(found.promised, DecodeBallot(from->promised()));
  return found;
}

absl::StatusOr<Body> Decode(proto::Merged* from) {
  Merged merged;
  if (from->has_other()) {
    LISSOM_ASSIGN_OR_RETURN(merged.other, DecodeVersionedRecord(from->other()));
  }
  return merged;
}

absl::StatusOr<Body> Decode(proto::Listed* from) {
  if (from->parts_size() != from->hashes_size()) {
    return absl::DataLossError(absl::StrCat(from->hashes_size(), " hashes of ",
                                            from->parts_size(), " parts"));
  }
  Listed listed = {.known = from->known(),
                   .has_other_databases = from->has_other_databases()};
  for (int i = 0; i < from->parts_size(); ++i) {
    listed.hashes.push_back({.part = from->parts(i), .hash = from->hashes(i)});
  }
  LISSOM_RETURN_IF_ERROR(DecodeEntries(from->mutable_stamps(), &listed.stamps));
  for (proto::ListedVersions& each : *from->mutable_versions()) {
    LISSOM_RETURN_IF_ERROR(CheckFields(each));
    ListedVersions& versions = listed.versions.emplace_back();
    LISSOM_RETURN_IF_ERROR(DecodeKey(each.mutable_key(), &versions.key));
    versions.hash = each.hash();
    versions.size = each.size();
  }
  LISSOM_RETURN_IF_ERROR(
      DecodeEntries(from->mutable_records(), &listed.records));
  if (from->has_next()) {
    LISSOM_RETURN_IF_ERROR(
        DecodeStoredKey(from->mutable_next(), &listed.next.emplace()));
  }
  return listed;
}

absl::StatusOr<Body> Decode(proto::Refused* from) {
  Refused refused;
  LISSOM_ASSIGN_OR_RETURN(refused.promised, DecodeBallot(from->promised()));
  return refused;
}

absl::StatusOr<Body> Decode(proto::Finished* from) {
  Finished finished;
  LISSOM_ASSIGN_OR_RETURN(finished.ballot, DecodeBallot(from->ballot()));
  finished.count = from->count();
  return finished;
}

absl::StatusOr<Body> Decode(proto::Probe* from) {
  return Probe{.about = from->about(), .retires = from->retires()};
}

absl::StatusOr<Body> Decode(proto::Probed* from) {
  Probed probed = {.about = from->about(),
                   .contact = static_cast<Probed::Contact>(from->contact()),
                   .retires = from->retires()};
  LISSOM_ASSIGN_OR_RETURN(probed.highest, DecodeBallot(from->highest()));
  return probed;
}

absl::StatusOr<Body> Decode(proto::ClientAnswer* from) {
  if (from->has_error() && from->has_reply()) {
    return absl::DataLossError("an answer with both a reply and an error");
  }
  if (from->has_error()) {
    absl::Status error;
    LISSOM_RETURN_IF_ERROR(CheckFields(from->error()));
    const int64_t code = from->error().code();
    const std::string& text = from->error().text();
    LISSOM_RETURN_IF_ERROR(DecodeError(static_cast<int>(code), text, &error));
    const auto reason = static_cast<Reason>(code >> 32);
    return ClientAnswer{.reply = WithReason(reason, std::move(error))};
  }
  if (!from->has_reply()) {
    return absl::DataLossError("an answer without a reply or an error");
  }
  LISSOM_ASSIGN_OR_RETURN(Reply reply, DecodeReply(from->mutable_reply()));
  return ClientAnswer{.reply = std::move(reply)};
}

ServerReport DecodeReport(const proto::Report& from) {
  const auto percent = [](uint32_t number) {
    return static_cast<uint8_t>(number < 100 ? number : 100);
  };
  return {.is_known = true,
          .load_percent = percent(from.load_percent()),
          .hottest_percent = percent(from.hottest_percent()),
          .disk_percent = percent(from.disk_percent()),
          .data_percent = percent(from.data_percent()),
          .refuses_writes = from.refuses_writes(),
          .is_disk_full = from.is_disk_full(),
          .is_space_overdue = from.is_space_overdue(),
          .partitions_to_repair = from.partitions_to_repair(),
          .damaged_records = from.damaged_records(),
          .unreadable_slots = from.unreadable_slots(),
          .silent_servers = from.silent_servers(),
          .conflicts = from.conflicts()};
}

absl::StatusOr<Body> Decode(proto::Heartbeats* from) {
  Heartbeats heartbeats = DecodeHeartbeats(*from);
  for (const proto::Report& each : from->reports()) {
    LISSOM_RETURN_IF_ERROR(CheckFields(each));
    heartbeats.reports.push_back({.server = each.server(),
                                  .heartbeat = each.heartbeat(),
                                  .unstored = each.unstored(),
                                  .report = DecodeReport(each)});
  }
  return heartbeats;
}

absl::StatusOr<Body> Decode(proto::BackupMessage* from) {
  BackupMessage message;
  message.id = from->id();
  message.step = static_cast<BackupMessage::Step>(from->step());
  message.kind = static_cast<BackupMessage::Kind>(from->kind());
  message.parts.assign(from->parts().begin(), from->parts().end());
  message.error = std::move(*from->mutable_error());
  LISSOM_RETURN_IF_ERROR(
      CheckLimit("list of parts", message.parts.size(), kMaxServers));
  LISSOM_RETURN_IF_ERROR(
      CheckLimit("text", message.error.size(), kMaxKeyBytes));
  return message;
}

absl::StatusOr<Body> Decode(proto::MapMessage* from) {
  MapMessage message;
  message.kind = static_cast<MapMessage::Kind>(from->kind());
  message.version = from->version();
  LISSOM_ASSIGN_OR_RETURN(message.ballot, DecodeBallot(from->ballot()));
  LISSOM_ASSIGN_OR_RETURN(message.accepted, DecodeBallot(from->accepted()));
  message.map = std::move(*from->mutable_map());
  return message;
}

absl::StatusOr<Body> Decode(proto::CaughtUp* from) {
  if (from->partitions_size() != from->epochs_size()) {
    return absl::DataLossError(absl::StrCat(from->epochs_size(), " epochs of ",
                                            from->partitions_size(),
                                            " partitions"));
  }
  CaughtUp caught_up = {.copies = {}, .is_empty = from->is_empty()};
  for (int i = 0; i < from->partitions_size(); ++i) {
    LISSOM_RETURN_IF_ERROR(CheckPartition(from->partitions(i)));
    caught_up.copies.push_back(
        {.partition = from->partitions(i), .epoch = from->epochs(i)});
  }
  return caught_up;
}

template <typename Proto>
absl::StatusOr<Body> DecodeChecked(Proto* from) {
  LISSOM_RETURN_IF_ERROR(CheckFields(*from));
  return Decode(from);
}

absl::StatusOr<Body> DecodeBody(proto::Message* from) {
  if (from->has_promise()) return DecodeChecked(from->mutable_promise());
  if (from->has_write()) return DecodeChecked(from->mutable_write());
  if (from->has_read()) return DecodeChecked(from->mutable_read());
  if (from->has_merge_request())
    return DecodeChecked(from->mutable_merge_request());
  if (from->has_client_call())
    return DecodeChecked(from->mutable_client_call());
  if (from->has_done()) return DecodeChecked(from->mutable_done());
  if (from->has_found()) return DecodeChecked(from->mutable_found());
  if (from->has_merged()) return DecodeChecked(from->mutable_merged());
  if (from->has_refused()) return DecodeChecked(from->mutable_refused());
  if (from->has_finished()) return DecodeChecked(from->mutable_finished());
  if (from->has_probe()) return DecodeChecked(from->mutable_probe());
  if (from->has_probed()) return DecodeChecked(from->mutable_probed());
  if (from->has_client_answer())
    return DecodeChecked(from->mutable_client_answer());
  if (from->has_copy()) return DecodeChecked(from->mutable_copy());
  if (from->has_list()) return DecodeChecked(from->mutable_list());
  if (from->has_listed()) return DecodeChecked(from->mutable_listed());
  if (from->has_heartbeats()) return DecodeChecked(from->mutable_heartbeats());
  if (from->has_health_check()) return DecodeHealthCheck(from->health_check());
  if (from->has_backup_message())
    return DecodeChecked(from->mutable_backup_message());
  if (from->has_map_message())
    return DecodeChecked(from->mutable_map_message());
  if (from->has_caught_up()) return DecodeChecked(from->mutable_caught_up());
  if (from->has_sweep_question()) return DecodeSweep(from->sweep_question());
  if (from->has_sweep_answer()) return DecodeSweep(from->sweep_answer());
  if (from->has_sweep_poll()) return DecodeSweep(from->sweep_poll());
  if (from->has_sweep_report()) return DecodeSweep(from->sweep_report());
  return absl::DataLossError("a message of an unknown kind");
}

}  // namespace

void EncodeMessage(Message& message, proto::Message* to) {
  to->set_partition(message.partition);
  to->set_epoch(message.epoch);
  to->set_call_start(message.call.start);
  to->set_call_number(message.call.number);
  to->set_sent(absl::ToInt64Nanoseconds(message.sent));
  std::visit(BodyEncoder{to}, message.body);
}

absl::StatusOr<Message> DecodeMessage(proto::Message* from) {
  LISSOM_RETURN_IF_ERROR(CheckFields(*from));
  LISSOM_RETURN_IF_ERROR(CheckPartition(from->partition()));
  Message message = {
      .partition = from->partition(),
      .epoch = from->epoch(),
      .call = {.start = from->call_start(), .number = from->call_number()},
      .sent = absl::Nanoseconds(from->sent()),
      .body = {}};
  LISSOM_ASSIGN_OR_RETURN(message.body, DecodeBody(from));
  return message;
}

void EncodeHeartbeats(const Heartbeats& heartbeats, proto::Heartbeats* to) {
  to->mutable_newest()->Add(heartbeats.newest.begin(), heartbeats.newest.end());
  to->mutable_heard()->Add(heartbeats.heard.begin(), heartbeats.heard.end());
  to->set_map(heartbeats.map);
}

Heartbeats DecodeHeartbeats(const proto::Heartbeats& from) {
  return {.newest = {from.newest().begin(), from.newest().end()},
          .heard = {from.heard().begin(), from.heard().end()},
          .map = from.map()};
}

absl::Status DecodeError(int code, const std::string& text,
                         absl::Status* error) {
  constexpr int kLastCode =
      static_cast<int>(absl::StatusCode::kUnauthenticated);
  if (code <= 0 || code > kLastCode) {
    return absl::DataLossError(
        absl::StrCat("an error with the unknown code ", code));
  }
  *error = absl::Status(static_cast<absl::StatusCode>(code), ToAbsl(text));
  return absl::OkStatus();
}

absl::Status CheckLimit(absl::string_view what, size_t size, size_t max) {
  if (size <= max) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(
      "a ", what, " of ", size, " bytes, and at most ", max, " are allowed"));
}

}  // namespace lissom::cluster
