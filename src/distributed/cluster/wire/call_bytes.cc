#include "src/distributed/cluster/wire/call_bytes.h"

#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/wire/message_bytes.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

static_assert(static_cast<int>(Call::Kind::kFetch) + 1 ==
              proto::ClientCall::FETCH);
static_assert(static_cast<int>(Call::Condition::kIfSame) ==
              proto::ClientCall::IF_SAME);

// `Struct` is Call or Reply.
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

void EncodeEventual(Call& call, proto::Eventual* to) {
  to->set_read(call.level.read);
  to->set_write(call.level.write);
  to->set_strict(call.level.strict);
  to->set_all_versions(call.all_versions);
  if (call.context.has_value()) {
    to->set_context(*std::move(call.context));
  }
  to->set_time_ms(call.time_ms);
}

absl::Status DecodeEventual(proto::Eventual* from, Call* call) {
  LISSOM_RETURN_IF_ERROR(CheckFields(*from));
  call->database = Database::kEventual;
  call->level = {
      .read = from->read(), .write = from->write(), .strict = from->strict()};
  call->all_versions = from->all_versions();
  if (from->has_context()) {
    call->context = std::move(*from->mutable_context());
  }
  call->time_ms = from->time_ms();
  return absl::OkStatus();
}

}  // namespace

void EncodeCall(ClientCall& request, proto::ClientCall* to) {
  Call& call = request.call;
  to->set_kind(
      static_cast<proto::ClientCall::Kind>(static_cast<int>(call.kind) + 1));
  to->set_condition(static_cast<proto::ClientCall::Condition>(call.condition));
  to->set_key(std::move(call.key));
  to->set_value(std::move(call.value));
  to->set_timeout(absl::ToInt64Nanoseconds(request.timeout));
  to->set_highest(EncodeBallot(request.highest));
  to->set_take_over(request.take_over);
  if (request.relay_to != 0) to->set_relay_to(request.relay_to);
  to->set_expected(std::move(call.expected));
  if (!IsStrong(call.database)) EncodeEventual(call, to->mutable_eventual());
  EncodeDatabase(call.database, to);
  EncodeTypeAndExpiry(call, to);
  if (call.any_replica) to->set_any_replica(true);
  if (call.watches) to->set_watches(true);
  if (call.reserves) to->set_reserves(true);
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
  ClientCall request;
  Call& call = request.call;
  // Protobuf treats an unknown enum value as an unknown field.
  call.kind = static_cast<Call::Kind>(from->kind() - 1);
  call.condition = static_cast<Call::Condition>(from->condition());
  const bool is_request =
      call.kind == Call::Kind::kRead || call.kind == Call::Kind::kWrite;
  LISSOM_RETURN_IF_ERROR(DecodeKey(from->mutable_key(), &call.key));
  LISSOM_RETURN_IF_ERROR(
      DecodeValue(from->mutable_value(), &call.value,
                  is_request ? kMaxRequestBytes : kMaxValueBytes));
  request.timeout = absl::Nanoseconds(from->timeout());
  LISSOM_ASSIGN_OR_RETURN(request.highest, DecodeBallot(from->highest()));
  request.take_over = from->take_over();
  request.relay_to = from->relay_to();
  LISSOM_RETURN_IF_ERROR(DecodeValue(from->mutable_expected(), &call.expected));
  LISSOM_RETURN_IF_ERROR(DecodeDatabase(from->database(), &call.database));
  if (from->has_eventual()) {
    LISSOM_RETURN_IF_ERROR(DecodeEventual(from->mutable_eventual(), &call));
  }
  LISSOM_RETURN_IF_ERROR(DecodeTypeAndExpiry(*from, &call));
  call.any_replica = from->any_replica();
  call.watches = from->watches();
  call.reserves = from->reserves();
  return request;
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
