// Fuzzes the decoders of what servers send each other. The first byte of an
// input says which layer the others are. The layers around it are added here,
// with their lengths and checksums, which a fuzzer would not guess. What is
// accepted must come back unchanged when it is encoded and decoded again.
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "src/distributed/cluster/map/map_bytes.h"
#include "src/distributed/cluster/record/context.h"
#include "src/distributed/cluster/wire/frames.h"
#include "tests/fuzz/fuzzer.h"
#include "tests/src/distributed/cluster/map/created_map.h"
#include "tests/src/distributed/cluster/wire/raw_frames.h"
#include "tests/src/distributed/cluster/wire/samples.h"
#include "util/coding.h"

namespace lissom::cluster {
namespace {

using fuzz::Require;

enum Layer : uint8_t {
  kStream,
  kBody,
  kHello,
  kRefusal,
  kMessage,
  kMap,
  kStrongRecord,
  kVersions,
  kContext,
  kClockOfContext,
  kLayers
};

constexpr ContextScope kScope = {.key = "otter", .secret = 7};

std::string InField(char number, std::string_view bytes) {
  std::string field(1, static_cast<char>(number << 3 | 2));
  AppendLengthPrefixed(&field, bytes);
  return field;
}

std::string_view OutOfField(std::string_view field) {
  Decoder(field.substr(1)).ReadLengthPrefixed(&field);
  return field;
}

std::string EncodeFrame(Frame frame) {
  if (const auto* hello = std::get_if<Hello>(&frame))
    return EncodeHello(*hello);
  if (const auto* refusal = std::get_if<Refusal>(&frame)) {
    return EncodeRefusal(refusal->status, refusal->map);
  }
  std::span<Message> rest(std::get<std::vector<Message>>(frame));
  return EncodeMessages(&rest);
}

template <typename Decode, typename Encode>
void TryPart(std::string_view bytes, Decode decode, Encode encode) {
  const auto part = decode(bytes);
  if (!part.ok()) return;
  const auto again = decode(encode(*part));
  Require(again.ok() && *again == *part, "a part can be encoded again");
}

void TryContext(std::string_view text) {
  TryPart(
      text, [](std::string_view bytes) { return DecodeContext(bytes, kScope); },
      [](const Context& context) { return EncodeContext(context, kScope); });
}

void TryClockOfContext(std::string_view bytes) {
  Decoder decoder(bytes);
  Context context;
  if (!context.clock.ReadFrom(&decoder)) return;
  if (!decoder.empty() && !ReadEvent(&decoder, &context.own.emplace())) return;
  const auto again = DecodeContext(EncodeContext(context, kScope), kScope);
  Require(again.ok() && *again == context, "a context can be decoded");
}

// The bytes arrive in two pieces.
void TryStream(std::string_view bytes) {
  FrameReader reader;
  const size_t half = bytes.size() / 2;
  for (const std::string_view piece :
       {bytes.substr(0, half), bytes.substr(half)}) {
    reader.Add(piece);
    while (true) {
      const absl::StatusOr<std::optional<Frame>> frame = reader.Next();
      if (!frame.ok()) return;
      if (!frame->has_value()) break;
      FrameReader second;
      second.Add(EncodeFrame(**frame));
      const absl::StatusOr<std::optional<Frame>> again = second.Next();
      Require(again.ok() && again->has_value(), "a frame can be sent again");
      // The encoder leaves out the fields of a Hello that do not apply.
      Require(std::holds_alternative<Hello>(**frame) || *again == *frame,
              "a frame is unchanged when it is sent again");
    }
  }
}

void TryLayer(Layer layer, std::string_view bytes) {
  switch (layer) {
    case kBody:
      return TryStream(FrameOf(std::string(bytes)));
    case kHello:
      return TryStream(FrameOf(InField(1, bytes)));
    case kRefusal:
      return TryStream(FrameOf(InField(2, bytes)));
    case kMessage:
      return TryStream(FrameOf(InField(3, InField(1, bytes))));
    case kMap:
      return TryPart(bytes, DecodeMap, EncodeMap);
    case kStrongRecord:
      return TryPart(bytes, DecodeStrongRecord, EncodeStrongRecord);
    case kVersions:
      return TryPart(bytes, DecodeVersions, EncodeVersions);
    case kContext:
      return TryContext(bytes);
    case kClockOfContext:
      return TryClockOfContext(bytes);
    default:
      return TryStream(bytes);
  }
}

std::vector<std::string> SeedsOfAllLayers() {
  std::vector<std::string> seeds;
  const auto add = [&](Layer layer, std::string_view bytes) {
    seeds.push_back(static_cast<char>(layer) + std::string(bytes));
  };
  const auto body = [](Frame frame) {
    return EncodeFrame(std::move(frame)).substr(8);
  };
  for (const Message& message : samples::AllMessages()) {
    add(kMessage, OutOfField(OutOfField(body(std::vector{message}))));
  }
  const Hello hello = samples::FullHello();
  const Refusal refusal = {absl::UnavailableError("not yet"), "map"};
  const std::vector<Message> two(2, samples::Of(Done()));
  add(kStream, EncodeFrame(refusal) + EncodeFrame(two));
  add(kBody, body(two));
  add(kHello, OutOfField(body(hello)));
  add(kRefusal, OutOfField(body(refusal)));

  Map map = CreatedMap(3);
  add(kMap, EncodeMap(map));
  map.swept.assign(map.partitions.size(), 1);
  map.backup = "daily";
  map.backup_id = 5;
  add(kMap, EncodeMap(map));

  const VersionedRecord siblings = samples::Siblings();
  add(kStrongRecord,
      EncodeStrongRecord(
          {.stamp = {samples::kBallot, 3}, .value = "fed", .expiry_ms = 1000}));
  add(kVersions, EncodeVersions({.record = siblings}));
  add(kContext, EncodeContext({.clock = siblings.clock}, kScope));
  std::string clock;
  siblings.clock.AppendTo(&clock);
  AppendEvent(&clock, siblings.versions[0].event);
  add(kClockOfContext, clock);
  return seeds;
}

}  // namespace
}  // namespace lissom::cluster

namespace lissom::fuzz {

std::vector<std::string> Seeds() { return cluster::SeedsOfAllLayers(); }

void Fuzz(std::string_view input) {
  if (input.empty()) return;
  const auto layer = static_cast<uint8_t>(input[0]) % cluster::kLayers;
  cluster::TryLayer(static_cast<cluster::Layer>(layer), input.substr(1));
}

}  // namespace lissom::fuzz
