#include "src/distributed/cluster/wire/frames.h"

#include <functional>
#include <limits>
#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/map/map_bytes.h"
#include "src/distributed/cluster/wire/call_errors.h"
#include "src/distributed/cluster/wire/cluster.pb.h"
#include "tests/src/distributed/cluster/wire/decode.h"
#include "tests/src/distributed/cluster/wire/raw_frames.h"
#include "tests/src/distributed/cluster/wire/samples.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/coding.h"
#include "util/random.h"

namespace lissom::cluster::frames_test {
namespace {

using samples::AllMessages;
using samples::FullHello;
using samples::HelloOf;
using samples::kBallot;
using samples::Of;
using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;

std::string EncodeAll(std::vector<Message> messages) {
  std::span<Message> rest(messages);
  std::string frame = EncodeMessages(&rest);
  EXPECT_TRUE(rest.empty());
  return frame;
}

TEST(Frames, KeepEveryFieldOfEveryMessage) {
  const absl::StatusOr<std::optional<Frame>> frame =
      Decode(EncodeAll(AllMessages()));
  ASSERT_OK(frame);
  ASSERT_TRUE(frame->has_value());
  const auto& messages = std::get<std::vector<Message>>(**frame);
  const std::vector<Message> expected = AllMessages();
  ASSERT_EQ(messages.size(), expected.size());
  for (size_t i = 0; i < expected.size(); ++i) {
    EXPECT_TRUE(messages[i] == expected[i]) << "message " << i;
  }
}

TEST(Frames, ARequestAndItsReplyMayBeLargerThanAValue) {
  const std::string large(kMaxValueBytes + 1, 'x');
  const ClientCall request = {
      .call = {.kind = Call::Kind::kWrite, .key = "", .value = large},
      .timeout = {}};
  for (const Message& message :
       {Of(request), Of(ClientAnswer{Reply{.value = large}})}) {
    const std::optional<Frame> frame = Decode(EncodeAll({message})).value();
    EXPECT_TRUE(std::get<std::vector<Message>>(frame.value())[0] == message);
  }
}

absl::Status Passed(const absl::Status& error) {
  const Frame frame =
      Decode(EncodeAll({Of(ClientAnswer{error})})).value().value();
  return std::get<ClientAnswer>(std::get<std::vector<Message>>(frame)[0].body)
      .reply.status();
}

TEST(Frames, TheLevelsOfAHandshakeAreInTheVersionOfTheMap) {
  Hello hello = {.server = 1,
                 .heartbeats = {.newest = {}, .heard = {}, .map = 5}};
  hello.levels = kOnlyFirstLevel;
  EXPECT_THAT(EncodeHello(hello),
              EndsWith(std::string("\x3a\x02\x18\x05\x42\x00", 6)));
  EXPECT_EQ(Decode(EncodeHello(hello)).value(), Frame(hello));
  hello.levels = {.min = 1, .max = 3, .offered = 2};
  EXPECT_THAT(
      EncodeHello(hello),
      EndsWith(std::string(
          "\x3a\x0a\x18\x85\x80\x80\x80\x80\xc0\xc0\x80\x03\x42\x00", 14)));
  EXPECT_EQ(Decode(EncodeHello(hello)).value(), Frame(hello));
}

TEST(Frames, KeepTheReasonOfAnErrorWhateverItsWords) {
  absl::Status error = NotWritten("any words");
  EXPECT_FALSE(IsFinalSpaceRefusal(Passed(error)));
  EXPECT_TRUE(
      IsFinalSpaceRefusal(Passed(WithReason(Reason::kDiskStaysFull, error))));
  const std::string address = "db1:17379";
  error.SetPayload(kAwaitedAddress, absl::Cord(address));
  EXPECT_EQ(Decode(EncodeRefusal(error)).value(), Frame(Refusal{error}));
}

TEST(Frames, KeepHandshakes) {
  for (const Hello& hello : {FullHello(), HelloOf(3), Hello()}) {
    EXPECT_EQ(Decode(EncodeHello(hello)).value(), Frame(hello));
  }
  const absl::Status why = absl::FailedPreconditionError("another cluster");
  EXPECT_EQ(Decode(EncodeRefusal(why)).value(), Frame(Refusal{why}));
  const std::string map("\0\xff", 2);
  EXPECT_EQ(Decode(EncodeRefusal(why, map)).value(), Frame(Refusal{why, map}));
}

// The largest cluster, with long names, while much of it moves.
std::string LargeMap() {
  Map map;
  map.version = 1 << 20;
  map.cluster = ~uint64_t{0};
  map.copies = 7;
  for (ServerNumber number = 1; number <= kMaxServers; ++number) {
    map.servers.push_back({.number = number,
                           .address = std::string(100, 'a'),
                           .directory = ~uint64_t{0},
                           .rack = std::string(50, 'r'),
                           .data_center = std::string(50, 'd')});
  }
  const PartitionMap partition(1 << 20, std::vector<Replica>(7, {999, 1000}));
  map.partitions.resize(kHashSlotCount, partition);
  return EncodeMap(map);
}

TEST(Frames, AHandshakeOfAThousandServersIsSmallEnough) {
  Hello hello = FullHello();
  hello.map = LargeMap();
  hello.heartbeats.newest.resize(kMaxServers, ~uint64_t{0});
  hello.heartbeats.heard.resize(kMaxServers, ~uint64_t{0});
  FrameReader reader;
  reader.Add(EncodeHello(hello));
  EXPECT_EQ(reader.Next(kMaxHandshakeBytes).value(), Frame(hello));

  reader.Add(
      EncodeRefusal(absl::InternalError(std::string(1 << 20, 'x')), hello.map));
  EXPECT_TRUE(reader.Next(kMaxHandshakeBytes).value().has_value());
}

TEST(Frames, AreFilledToAMebibyte) {
  std::vector<Message> messages(
      5, Of(Write{.key = "k",
                  .record = {.stamp = {kBallot, 1},
                             .value = std::string(400 << 10, 'v')}}));
  std::span<Message> rest(messages);
  FrameReader reader;
  std::vector<size_t> counts;
  while (!rest.empty()) {
    reader.Add(EncodeMessages(&rest));
    const std::optional<Frame> frame = reader.Next().value();
    counts.push_back(std::get<std::vector<Message>>(frame.value()).size());
  }
  EXPECT_THAT(counts, ElementsAre(3, 2));
}

TEST(FrameReader, TakesBytesAsTheyCome) {
  const std::string bytes = EncodeHello(HelloOf(2)) + EncodeAll(AllMessages()) +
                            EncodeAll({Of(Done())});
  FrameReader reader;
  std::vector<size_t> ends;  // Where a frame was complete.
  for (size_t i = 0; i < bytes.size(); ++i) {
    reader.Add(bytes.substr(i, 1));
    const absl::StatusOr<std::optional<Frame>> frame = reader.Next();
    ASSERT_OK(frame);
    if (frame->has_value()) ends.push_back(i + 1);
  }
  const size_t hello = EncodeHello(HelloOf(2)).size();
  EXPECT_THAT(ends, ElementsAre(hello, hello + EncodeAll(AllMessages()).size(),
                                bytes.size()));

  // The same, all at once.
  reader.Add(bytes);
  for (size_t i = 0; i < ends.size(); ++i) {
    EXPECT_TRUE(reader.Next().value().has_value());
  }
  EXPECT_FALSE(reader.Next().value().has_value());
}

TEST(FrameReader, WaitsForTheRestOfACutFrame) {
  const std::string good = EncodeAll(AllMessages());
  for (size_t size = 0; size < good.size(); ++size) {
    const absl::StatusOr<std::optional<Frame>> frame =
        Decode(good.substr(0, size));
    ASSERT_OK(frame) << size << " bytes: " << frame.status();
    ASSERT_FALSE(frame->has_value()) << size << " bytes";
  }
}

// The same with a header that fits: only the decoder can see it.
TEST(FrameReader, RefusesABodyThatWasCut) {
  std::vector<std::string> frames = {
      EncodeHello(FullHello()),
      EncodeRefusal(absl::InternalError("why"), "map")};
  for (Message& message : AllMessages()) {
    frames.push_back(EncodeAll({std::move(message)}));
  }
  for (const std::string& frame : frames) {
    const std::string good = frame.substr(8);
    for (size_t size = 0; size < good.size(); ++size) {
      const absl::Status status =
          Decode(FrameOf(good.substr(0, size))).status();
      ASSERT_TRUE(absl::IsDataLoss(status)) << size << " bytes: " << status;
    }
  }
}

TEST(FrameReader, RefusesAFrameInWhichOneByteIsWrong) {
  const std::string good = EncodeAll(AllMessages());
  for (size_t i = 0; i < good.size(); ++i) {
    for (const int change : {1, 0x80, 0xff}) {
      std::string bad = good;
      bad[i] = static_cast<char>(bad[i] ^ change);
      // A length that has grown is complete only with bytes that follow.
      bad += std::string(1 << 16, '\0');
      const absl::StatusOr<std::optional<Frame>> frame = Decode(bad);
      if (frame.ok()) {
        EXPECT_LT(i, sizeof(uint32_t));
        EXPECT_FALSE(frame->has_value()) << "byte " << i;
      } else {
        EXPECT_TRUE(absl::IsDataLoss(frame.status())) << frame.status();
      }
    }
  }
}

TEST(FrameReader, RefusesATooLongFrameByItsHeader) {
  std::string header;
  AppendFixed32(&header, (256 << 20) + 1);
  AppendFixed32(&header, 0);
  EXPECT_THAT(Decode(header).status().message(),
              HasSubstr("a frame of 268435457 bytes"));

  header.clear();
  AppendFixed32(&header, 256 << 20);
  AppendFixed32(&header, 0);
  EXPECT_FALSE(Decode(header).value().has_value());

  FrameReader reader;
  reader.Add(header);
  EXPECT_THAT(reader.Next(kMaxHandshakeBytes).status().message(),
              HasSubstr("at most 1048576 are allowed"));
}

// A frame that is this field of protobuf.
std::string FrameOfField(char tag, const std::string& bytes) {
  std::string body(1, tag);
  AppendLengthPrefixed(&body, bytes);
  return FrameOf(body);
}
constexpr char kHelloTag = '\x0a';
constexpr char kRefusalTag = '\x12';

// A frame of one message, with these bytes in place of the message's own.
std::string FrameOfMessage(const std::string& message) {
  std::string list(1, '\x0a');
  AppendLengthPrefixed(&list, message);
  return FrameOfField('\x1a', list);
}

std::vector<std::string> BytesOfAllMessages() {
  std::vector<std::string> all;
  for (Message& message : AllMessages()) {
    proto::Frame frame;
    const std::string body = EncodeAll({std::move(message)}).substr(8);
    EXPECT_TRUE(frame.ParseFromString(body));
    all.push_back(frame.messages().messages(0).SerializeAsString());
  }
  return all;
}

TEST(FrameReader, SurvivesRandomBytes) {
  Random random(TestSeed());
  for (uint64_t i = 0; i < Scaled(20'000); ++i) {
    const std::string bytes = RandomBytes(random, random.Uniform(100));
    Decode(bytes).status().IgnoreError();
    Decode(FrameOf(bytes)).status().IgnoreError();
    Decode(FrameOfMessage(bytes)).status().IgnoreError();
    Decode(FrameOfField(kHelloTag, bytes)).status().IgnoreError();
    Decode(FrameOfField(kRefusalTag, bytes)).status().IgnoreError();
  }
}

void Damage(Random& random, std::string* bytes) {
  if (random.OneIn(8)) bytes->resize(random.Uniform(bytes->size()));
  for (uint64_t n = random.Uniform(4); n > 0 && !bytes->empty(); --n) {
    (*bytes)[random.Uniform(bytes->size())] = static_cast<char>(random.Next());
  }
}

// What is decoded of a damaged message is either refused or can be sent again.
TEST(FrameReader, SurvivesDamagedMessages) {
  Random random(TestSeed());
  const std::vector<std::string> all = BytesOfAllMessages();
  uint64_t taken = 0;
  uint64_t refused = 0;
  for (uint64_t i = 0; i < Scaled(50'000); ++i) {
    std::string bytes = all[random.Uniform(all.size())];
    Damage(random, &bytes);
    absl::StatusOr<std::optional<Frame>> frame = Decode(FrameOfMessage(bytes));
    if (!frame.ok()) {
      ++refused;
      continue;
    }
    ++taken;
    auto& messages = std::get<std::vector<Message>>(frame->value());
    const std::vector<Message> copy = messages;
    const std::optional<Frame> again =
        Decode(EncodeAll(std::move(messages))).value();
    ASSERT_TRUE(std::get<std::vector<Message>>(*again) == copy);
  }
  EXPECT_GT(taken, 0u);
  EXPECT_GT(refused, 0u);
}

std::string EncodeHandshake(const Frame& frame) {
  if (const Hello* const hello = std::get_if<Hello>(&frame)) {
    return EncodeHello(*hello);
  }
  const Refusal& refusal = std::get<Refusal>(frame);
  return EncodeRefusal(refusal.status, refusal.map);
}

TEST(FrameReader, SurvivesDamagedHandshakes) {
  Random random(TestSeed());
  proto::Frame good;
  ASSERT_TRUE(good.ParseFromString(EncodeHello(FullHello()).substr(8)));
  const std::string hello = good.hello().SerializeAsString();
  const absl::Status why = absl::InternalError("why");
  ASSERT_TRUE(good.ParseFromString(EncodeRefusal(why, "map").substr(8)));
  const std::string refusal = good.refusal().SerializeAsString();
  uint64_t taken = 0;
  uint64_t refused = 0;
  for (uint64_t i = 0; i < Scaled(20'000); ++i) {
    const bool is_hello = random.OneIn(2);
    std::string bytes = is_hello ? hello : refusal;
    Damage(random, &bytes);
    const absl::StatusOr<std::optional<Frame>> frame =
        Decode(FrameOfField(is_hello ? kHelloTag : kRefusalTag, bytes));
    ++(frame.ok() ? taken : refused);
    if (!frame.ok()) continue;
    EXPECT_EQ(Decode(EncodeHandshake(**frame)).value(), **frame);
  }
  EXPECT_GT(taken, 0u);
  EXPECT_GT(refused, 0u);
}

// A server must be able to say which version another one speaks.
TEST(FrameReader, ReadsTwoNumbersOfAnotherVersionsHello) {
  std::string bytes;
  AppendVarint64(&bytes, 1 << 3);
  AppendVarint64(&bytes, Hello::kProtocol + 1);
  EXPECT_THAT(Decode(FrameOfField(kHelloTag, bytes)).status().message(),
              HasSubstr("a field is missing"));
  AppendVarint64(&bytes, 2 << 3);
  AppendVarint64(&bytes, 7);
  // In this version field 7 has Heartbeats, and field 9 a server.
  for (const char* const rest :
       {"", "\x3a\x01\xff", "\x48\x05", "\xa0\x06\x01"}) {
    EXPECT_EQ(Decode(FrameOfField(kHelloTag, bytes + rest)).value(),
              Frame(Hello{.protocol = Hello::kProtocol + 1, .server = 7}));
  }
}

TEST(FrameReader, TakesMoreFromAnotherVersionsRefusal) {
  proto::Frame frame;
  frame.mutable_refusal()->set_code(1);
  frame.mutable_refusal()->set_text("why");
  *frame.mutable_refusal()->mutable_unknown_fields() = kUnknownField;
  EXPECT_EQ(Decode(FrameOf(frame.SerializeAsString())).value(),
            Frame(Refusal{absl::CancelledError("why")}));
}

TEST(FrameReader, NamesWhatIsWrongWithAHello) {
  const auto error_of = [](const std::function<void(proto::Hello*)>& spoil) {
    proto::Frame frame;
    EXPECT_TRUE(frame.ParseFromString(EncodeHello(FullHello()).substr(8)));
    spoil(frame.mutable_hello());
    return ErrorOfBody(frame.SerializePartialAsString());
  };
  for (const std::function<std::string*(proto::Hello*)>& fields :
       std::vector<std::function<std::string*(proto::Hello*)>>{
           [](auto* h) { return h->mutable_unknown_fields(); },
           [](auto* h) {
             return h->mutable_heartbeats()->mutable_unknown_fields();
           },
           [](auto* h) {
             return h->mutable_joins()->mutable_unknown_fields();
           }}) {
    EXPECT_THAT(error_of([&](auto* h) { *fields(h) = kUnknownField; }),
                HasSubstr("that is unknown"));
  }
  EXPECT_THAT(error_of([](auto* h) { h->clear_map(); }),
              HasSubstr("a field is missing"));
  const std::string long_text(256, 'x');
  for (const std::function<void(proto::Server*)>& spoil :
       std::vector<std::function<void(proto::Server*)>>{
           [&](auto* s) { s->set_address(long_text); },
           [&](auto* s) { s->set_rack(long_text); },
           [&](auto* s) { s->set_data_center(long_text); }}) {
    EXPECT_THAT(error_of([&](auto* h) { spoil(h->mutable_joins()); }),
                HasSubstr("of 256 bytes, and at most 255 are allowed"));
  }
}

TEST(FrameReader, NamesWhatIsWrongWithAFrame) {
  EXPECT_THAT(ErrorOfBody(""), HasSubstr("not one field"));
  EXPECT_THAT(ErrorOfBody("\xff"), HasSubstr("not one field"));
  EXPECT_THAT(ErrorOfBody(std::string("\x22\x00", 2)),
              HasSubstr("unknown kind"));
  EXPECT_THAT(ErrorOfBody("\x1a\x02\x0a\x05"), HasSubstr("between messages"));
  EXPECT_THAT(ErrorOfBody("\x1a\x02\x10\x05"), HasSubstr("between messages"));
  EXPECT_THAT(ErrorOfBody("\x1a\x03\x0a\x01\xff"), HasSubstr("cannot read"));
  proto::Frame frame;
  frame.mutable_messages();
  EXPECT_THAT(ErrorOfBody(frame.SerializeAsString()),
              HasSubstr("without messages"));
  frame.Clear();
  frame.mutable_refusal()->set_code(-1);
  frame.mutable_refusal()->set_text("why");
  const std::string refusal = frame.SerializeAsString();
  EXPECT_THAT(ErrorOfBody(refusal), HasSubstr("unknown code -1"));
  EXPECT_THAT(ErrorOfBody(refusal + refusal), HasSubstr("not one field"));
  frame.mutable_refusal()->set_code(1);
  frame.mutable_refusal()->set_text(std::string(1001, 'x'));
  EXPECT_THAT(ErrorOfBody(frame.SerializeAsString()),
              HasSubstr("a refusal of 1001 bytes"));
  frame.mutable_messages();
  EXPECT_THAT(ErrorOfBody(frame.SerializeAsString()),
              HasSubstr("not one field"));
}

TEST(FrameReader, RefusesAFrameOfTooManyTinyMessages) {
  Message tiny;
  tiny.body = Done();
  const std::string one = EncodeAll({tiny}).substr(8 + 2);
  std::string list;
  for (size_t i = 0; i <= (1 << 17); ++i) list += one;
  std::string body(1, '\x1a');
  AppendLengthPrefixed(&body, list);
  EXPECT_THAT(ErrorOfBody(body), HasSubstr("more than 131072 messages"));
}

}  // namespace
}  // namespace lissom::cluster::frames_test
