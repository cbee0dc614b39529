#include "src/distributed/cluster/wire/frames.h"

#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "google/protobuf/arena.h"
#include "src/distributed/cluster/wire/call_errors.h"
#include "src/distributed/cluster/wire/cluster.pb.h"
#include "src/distributed/cluster/wire/element_budget.h"
#include "src/distributed/cluster/wire/message_bytes.h"
#include "util/check.h"
#include "util/coding.h"
#include "util/hash.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::cluster {
namespace {

using google::protobuf::Arena;

constexpr size_t kHeaderBytes = 8;
constexpr size_t kFullFrameBytes = size_t{1} << 20;
// A message takes over 8 bytes, so no full frame has this many. A decoded
// message takes much more memory, so a frame with more messages is refused.
constexpr size_t kMaxFrameMessages = kFullFrameBytes / 8;
constexpr size_t kMaxRefusalBytes = 1000;
// Of an address, a rack or a data centre.
constexpr size_t kMaxServerTextBytes = 255;
// An idle reader keeps a buffer of this size at most.
constexpr size_t kMaxIdleBytes = size_t{1} << 20;

uint32_t Checksum(std::string_view body) {
  return static_cast<uint32_t>(Hash64(body));
}

// Release 0.2.0 refuses a handshake with a new field, but never reads the
// version of the map in its heartbeats. So the levels are in the three highest
// bytes of that number: max, min, offered. Release 0.2.0 sends zeros there.
constexpr int kLevelsShift = 40;
// No later release reads that version either, so the next byte has
// Hello::eventual_db, or 0.
constexpr int kEventualDbShift = 32;
constexpr uint64_t kVersionMask = (uint64_t{1} << kEventualDbShift) - 1;

uint64_t PackLevels(const LevelRange& levels) {
  if (levels == kOnlyFirstLevel) return 0;
  return uint64_t{levels.max << 16 | levels.min << 8 | levels.offered}
         << kLevelsShift;
}

LevelRange UnpackLevels(uint64_t packed) {
  const auto bytes = static_cast<FeatureLevel>(packed >> kLevelsShift);
  if (bytes == 0) return kOnlyFirstLevel;
  return {.min = bytes >> 8 & 255, .max = bytes >> 16, .offered = bytes & 255};
}

// --- Encoding ----------------------------------------------------------------

void EncodeServer(const Server& server, proto::Server* to) {
  to->set_replaces(server.number);
  to->set_address(server.address);
  to->set_directory(server.directory);
  to->set_weight(server.weight);
  to->set_rack(server.rack);
  to->set_data_center(server.data_center);
}

std::string Encode(const proto::Frame& frame) {
  const size_t size = frame.ByteSizeLong();
  LISSOM_DCHECK(size <= kMaxFrameBytes);
  std::string bytes(kHeaderBytes + size, '\0');
  char* const body = bytes.data() + kHeaderBytes;
  auto* const begin = reinterpret_cast<uint8_t*>(body);
  [[maybe_unused]] const uint8_t* const end =
      frame.SerializeWithCachedSizesToArray(begin);
  LISSOM_DCHECK(end == begin + size);
  EncodeFixed32(bytes.data(), static_cast<uint32_t>(size));
  EncodeFixed32(bytes.data() + sizeof(uint32_t), Checksum({body, size}));
  return bytes;
}

// --- Decoding ----------------------------------------------------------------

constexpr uint8_t TagOf(int field) {
  constexpr int kLengthDelimited = 2;
  return static_cast<uint8_t>(field << 3 | kLengthDelimited);
}

template <typename Proto>
absl::Status Parse(std::string_view bytes, Proto* to) {
  if (!to->ParsePartialFromArray(bytes.data(),
                                 static_cast<int>(bytes.size()))) {
    return absl::DataLossError("bytes that protobuf cannot read");
  }
  if (!to->IsInitialized()) {
    return absl::DataLossError("a message in which a field is missing");
  }
  return absl::OkStatus();
}

// Parses the messages one at a time. Protobuf would allocate memory for all of
// them before their number could be checked.
absl::StatusOr<Frame> DecodeMessages(std::string_view list) {
  Decoder decoder(list);
  std::vector<Message> messages;
  ElementBudget budget;
  while (!decoder.empty()) {
    uint8_t tag = 0;
    std::string_view bytes;
    if (!decoder.ReadByte(&tag) ||
        tag != TagOf(proto::Messages::kMessagesFieldNumber) ||
        !decoder.ReadLengthPrefixed(&bytes)) {
      return absl::DataLossError("a frame with something between messages");
    }
    if (messages.size() == kMaxFrameMessages) {
      return absl::DataLossError(absl::StrCat("a frame of more than ",
                                              kMaxFrameMessages, " messages"));
    }
    LISSOM_RETURN_IF_ERROR(budget.TakeMessage(bytes));
    proto::Message message;
    LISSOM_RETURN_IF_ERROR(Parse(bytes, &message));
    LISSOM_ASSIGN_OR_RETURN(messages.emplace_back(), DecodeMessage(&message));
  }
  if (messages.empty()) return absl::DataLossError("a frame without messages");
  return messages;
}

absl::StatusOr<Server> DecodeServer(const proto::Server& from) {
  LISSOM_RETURN_IF_ERROR(CheckFields(from));
  for (const std::string* const text :
       {&from.address(), &from.rack(), &from.data_center()}) {
    LISSOM_RETURN_IF_ERROR(CheckLimit("server's address, rack or data centre",
                                      text->size(), kMaxServerTextBytes));
  }
  return Server{.number = from.replaces(),
                .address = from.address(),
                .directory = from.directory(),
                .weight = from.weight(),
                .rack = from.rack(),
                .data_center = from.data_center()};
}

absl::StatusOr<Frame> DecodeHello(std::string_view bytes) {
  proto::AnyHello any;
  LISSOM_RETURN_IF_ERROR(Parse(bytes, &any));
  if (any.protocol() != Hello::kProtocol) {
    // The other fields may mean anything. The protocol number is enough to
    // refuse the server.
    return Hello{.protocol = any.protocol(), .server = any.server()};
  }
  LISSOM_RETURN_IF_ERROR(ElementBudget().TakeHello(bytes));
  proto::Hello from;
  LISSOM_RETURN_IF_ERROR(Parse(bytes, &from));
  LISSOM_RETURN_IF_ERROR(CheckFields(from));
  LISSOM_RETURN_IF_ERROR(CheckFields(from.heartbeats()));
  Hello hello = {.server = from.server(),
                 .directory = from.directory(),
                 .map = std::move(*from.mutable_map()),
                 .heartbeats = DecodeHeartbeats(from.heartbeats())};
  LISSOM_RETURN_IF_ERROR(CheckLimit("server's address", from.address().size(),
                                    kMaxServerTextBytes));
  if (!from.address().empty()) {
    hello.address = from.address();
    hello.is_waiting = from.is_waiting();
    if (from.has_wanted()) hello.wanted = from.wanted();
  }
  hello.levels = UnpackLevels(hello.heartbeats.map);
  const auto eventual_db =
      static_cast<uint8_t>(hello.heartbeats.map >> kEventualDbShift);
  if (eventual_db != 0) hello.eventual_db = eventual_db;
  hello.heartbeats.map &= kVersionMask;
  if (from.has_joins()) {
    LISSOM_ASSIGN_OR_RETURN(hello.joins, DecodeServer(from.joins()));
  }
  return hello;
}

absl::StatusOr<Frame> DecodeRefusal(std::string_view bytes) {
  proto::Refusal from;
  LISSOM_RETURN_IF_ERROR(Parse(bytes, &from));
  // The text goes to the log.
  LISSOM_RETURN_IF_ERROR(
      CheckLimit("refusal", from.text().size(), kMaxRefusalBytes));
  Refusal refusal = {.status = {}, .map = std::move(*from.mutable_map())};
  LISSOM_RETURN_IF_ERROR(
      DecodeError(from.code(), from.text(), &refusal.status));
  if (from.has_awaited_address())
    refusal.status.SetPayload(kAwaitedAddress,
                              absl::Cord(from.awaited_address()));
  return refusal;
}

// A frame is one field of protobuf.
absl::StatusOr<Frame> DecodeFrame(std::string_view body) {
  Decoder decoder(body);
  uint8_t tag = 0;
  std::string_view field;
  if (!decoder.ReadByte(&tag) || !decoder.ReadLengthPrefixed(&field) ||
      !decoder.empty()) {
    return absl::DataLossError("a frame that is not one field of protobuf");
  }
  switch (tag) {
    case TagOf(proto::Frame::kHelloFieldNumber):
      return DecodeHello(field);
    case TagOf(proto::Frame::kRefusalFieldNumber):
      return DecodeRefusal(field);
    case TagOf(proto::Frame::kMessagesFieldNumber):
      return DecodeMessages(field);
    default:
      return absl::DataLossError("a frame of an unknown kind");
  }
}

}  // namespace

std::string EncodeHello(const Hello& hello) {
  proto::Frame frame;
  proto::Hello* const to = frame.mutable_hello();
  to->set_protocol(hello.protocol);
  to->set_server(hello.server);
  to->set_directory(hello.directory);
  to->set_map(hello.map);
  EncodeHeartbeats(hello.heartbeats, to->mutable_heartbeats());
  if (!hello.address.empty()) {
    to->set_address(hello.address);
    if (hello.is_waiting) to->set_is_waiting(true);
    if (hello.wanted.has_value()) to->set_wanted(*hello.wanted);
  }
  const auto eventual_db = static_cast<uint64_t>(hello.eventual_db.value_or(0));
  to->mutable_heartbeats()->set_map((hello.heartbeats.map & kVersionMask) |
                                    eventual_db << kEventualDbShift |
                                    PackLevels(hello.levels));
  if (hello.joins.has_value()) EncodeServer(*hello.joins, to->mutable_joins());
  return Encode(frame);
}

std::string EncodeRefusal(const absl::Status& why, std::string_view map) {
  LISSOM_DCHECK(!why.ok());
  proto::Frame frame;
  proto::Refusal* const to = frame.mutable_refusal();
  to->set_code(static_cast<int>(why.code()));
  to->set_text(std::string(why.message().substr(0, kMaxRefusalBytes)));
  if (!map.empty()) to->set_map(std::string(map));
  if (const auto address = why.GetPayload(kAwaitedAddress))
    to->set_awaited_address(std::string(*address));
  return Encode(frame);
}

std::string EncodeMessages(std::span<Message>* rest) {
  Arena arena;
  // No function of Arena puts the fields there in all versions of protobuf.
  proto::Frame* const frame = proto::Frame::default_instance().New(&arena);
  proto::Messages* const messages = frame->mutable_messages();
  size_t size = 0;
  do {
    proto::Message* const message = messages->add_messages();
    EncodeMessage(rest->front(), message);
    *rest = rest->subspan(1);
    size += message->ByteSizeLong();
  } while (!rest->empty() && size < kFullFrameBytes);
  return Encode(*frame);
}

void FrameReader::Add(std::string_view bytes) {
  buffer_.erase(0, std::exchange(begin_, 0));
  buffer_ += bytes;
}

absl::StatusOr<std::optional<Frame>> FrameReader::Next(size_t max_body_bytes) {
  const std::string_view rest = std::string_view(buffer_).substr(begin_);
  if (rest.empty() && buffer_.capacity() > kMaxIdleBytes) {
    std::string().swap(buffer_);
    begin_ = 0;
  }
  if (rest.size() < kHeaderBytes) return std::optional<Frame>();
  const size_t size = DecodeFixed32(rest.data());
  LISSOM_RETURN_IF_ERROR(CheckLimit("frame", size, max_body_bytes));
  if (rest.size() - kHeaderBytes < size) return std::optional<Frame>();
  const std::string_view body = rest.substr(kHeaderBytes, size);
  if (Checksum(body) != DecodeFixed32(rest.data() + sizeof(uint32_t))) {
    return absl::DataLossError("a frame with a wrong checksum");
  }
  begin_ += kHeaderBytes + size;
  return DecodeFrame(body);
}

}  // namespace lissom::cluster
