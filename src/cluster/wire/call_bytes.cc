#include "src/cluster/wire/call_bytes.h"

#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/cluster/wire/message_bytes.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

static_assert(static_cast<int>(Command::Kind::kFetch) + 1 ==
              proto::ClientCall::FETCH);
static_assert(static_cast<int>(Command::Condition::kIfSame) ==
              proto::ClientCall::IF_SAME);

// `Struct` is Command or Reply.
template <typename Struct, typename Proto>
void EncodeTypeAndExpiry(const Struct& from, Proto* to) {
  if (from.type != ValueType::kString) {
    to->set_type(static_cast<uint32_t>(from.type));
  }
  if (from.expiry_ms.has_value()) to->set_expiry_ms(*from.expiry_ms);
}

template <typename Proto, typename Struct>
absl::Status DecodeTypeAndExpiry(const Proto& from, Struct* to) {
  if (from.type() > static_cast<uint32_t>(ValueType::kHash)) {
    return absl::DataLossError(
        absl::StrCat("a value of the unknown type ", from.type()));
  }
  to->type = static_cast<ValueType>(from.type());
  if (from.has_expiry_ms()) to->expiry_ms = from.expiry_ms();
  return absl::OkStatus();
}

absl::Status DecodeValue(std::string* from, std::string* value,
                         size_t max = kMaxValueBytes) {
  *value = std::move(*from);
  return CheckLimit("value", value->size(), max);
}

void EncodeEventual(Command& command, proto::Eventual* to) {
  to->set_read(command.level.read);
  to->set_write(command.level.write);
  to->set_strict(command.level.strict);
  to->set_all_versions(command.all_versions);
  if (command.context.has_value()) {
    to->set_context(*std::move(command.context));
  }
  to->set_time_ms(command.time_ms);
}

absl::Status DecodeEventual(proto::Eventual* from, Command* command) {
  LISSOM_RETURN_IF_ERROR(CheckFields(*from));
  command->database = Database::kEventual;
  command->level = {
      .read = from->read(), .write = from->write(), .strict = from->strict()};
  command->all_versions = from->all_versions();
  if (from->has_context()) {
    command->context = std::move(*from->mutable_context());
  }
  command->time_ms = from->time_ms();
  return absl::OkStatus();
}

}  // namespace

void EncodeCall(ClientCall& call, proto::ClientCall* to) {
  Command& command = call.command;
  to->set_kind(
      static_cast<proto::ClientCall::Kind>(static_cast<int>(command.kind) + 1));
  to->set_condition(
      static_cast<proto::ClientCall::Condition>(command.condition));
  to->set_key(std::move(command.key));
  to->set_value(std::move(command.value));
  to->set_timeout(absl::ToInt64Nanoseconds(call.timeout));
  to->set_highest(EncodeBallot(call.highest));
  to->set_take_over(call.take_over);
  if (call.relay_to != 0) to->set_relay_to(call.relay_to);
  to->set_expected(std::move(command.expected));
  if (!IsStrong(command.database))
    EncodeEventual(command, to->mutable_eventual());
  EncodeDatabase(command.database, to);
  EncodeTypeAndExpiry(command, to);
  if (command.any_replica) to->set_any_replica(true);
  if (command.watches) to->set_watches(true);
  if (command.reserves) to->set_reserves(true);
}

void EncodeReply(Reply& reply, proto::Reply* to) {
  to->set_number(reply.number);
  if (reply.value.has_value() && reply.value->size() > kMaxValueBytes) {
    to->set_large_value(*std::move(reply.value));
  } else if (reply.value.has_value()) {
    to->set_value(*std::move(reply.value));
  }
  for (std::string& value : reply.values) to->add_values(std::move(value));
  if (!reply.context.empty()) to->set_context(std::move(reply.context));
  if (reply.has_fallback) to->set_has_fallback(true);
  EncodeTypeAndExpiry(reply, to);
  if (reply.time_ms != 0) to->set_time_ms(reply.time_ms);
}

absl::StatusOr<Body> DecodeCall(proto::ClientCall* from) {
  ClientCall call;
  Command& command = call.command;
  // Protobuf treats an unknown enum value as an unknown field.
  command.kind = static_cast<Command::Kind>(from->kind() - 1);
  command.condition = static_cast<Command::Condition>(from->condition());
  const bool is_request = command.kind == Command::Kind::kRead ||
                          command.kind == Command::Kind::kWrite;
  LISSOM_RETURN_IF_ERROR(DecodeKey(from->mutable_key(), &command.key));
  LISSOM_RETURN_IF_ERROR(
      DecodeValue(from->mutable_value(), &command.value,
                  is_request ? kMaxRequestBytes : kMaxValueBytes));
  call.timeout = absl::Nanoseconds(from->timeout());
  LISSOM_ASSIGN_OR_RETURN(call.highest, DecodeBallot(from->highest()));
  call.take_over = from->take_over();
  call.relay_to = from->relay_to();
  LISSOM_RETURN_IF_ERROR(
      DecodeValue(from->mutable_expected(), &command.expected));
  LISSOM_RETURN_IF_ERROR(DecodeDatabase(from->database(), &command.database));
  if (from->has_eventual()) {
    LISSOM_RETURN_IF_ERROR(DecodeEventual(from->mutable_eventual(), &command));
  }
  LISSOM_RETURN_IF_ERROR(DecodeTypeAndExpiry(*from, &command));
  command.any_replica = from->any_replica();
  command.watches = from->watches();
  command.reserves = from->reserves();
  return call;
}

absl::StatusOr<Reply> DecodeReply(proto::Reply* from) {
  LISSOM_RETURN_IF_ERROR(CheckFields(*from));
  Reply reply = {.number = from->number()};
  if (from->has_value()) {
    LISSOM_RETURN_IF_ERROR(
        DecodeValue(from->mutable_value(), &reply.value.emplace()));
  } else if (from->has_large_value()) {
    LISSOM_RETURN_IF_ERROR(DecodeValue(from->mutable_large_value(),
                                       &reply.value.emplace(), kMaxReplyBytes));
  }
  for (std::string& value : *from->mutable_values()) {
    LISSOM_RETURN_IF_ERROR(DecodeValue(&value, &reply.values.emplace_back()));
  }
  reply.context = std::move(*from->mutable_context());
  reply.has_fallback = from->has_fallback();
  LISSOM_RETURN_IF_ERROR(DecodeTypeAndExpiry(*from, &reply));
  reply.time_ms = from->time_ms();
  return reply;
}

absl::Status DecodeKey(std::string* from, std::string* key) {
  *key = std::move(*from);
  return CheckLimit("key", key->size(), kMaxKeyBytes);
}

absl::Status DecodeDatabase(uint32_t from, Database* database) {
  *database = static_cast<Database>(from);
  if (from < uint32_t{kDatabaseCount} && IsStrong(*database))
    return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat("database ", from, ", which is not a strong one"));
}

}  // namespace lissom::cluster
