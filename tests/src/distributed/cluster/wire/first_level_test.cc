// frames_test.cc checks that each released message passes.
#include "tests/src/distributed/cluster/wire/first_level.h"

#include <string>
#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/wire/frames.h"
#include "tests/src/distributed/cluster/wire/decode.h"

namespace lissom::cluster::first_level_test {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;

std::string Problem(Body body) {
  Message message;
  message.body = std::move(body);
  return std::string(CheckFirstLevel(std::move(message)).message());
}

TEST(FirstLevel, RefusesNewBodiesFieldsAndValues) {
  EXPECT_THAT(Problem(Probe()), HasSubstr("the field Message.4"));
  ClientCall request;
  request.call.database = Database::kEventual;
  request.call.level.read = Consistency::kAll;
  EXPECT_EQ(Problem(request), "");
  request.relay_to = 2;
  EXPECT_THAT(Problem(request), HasSubstr("the field Message.13.4"));
  request.relay_to = 0;
  request.call.level.write = -2;
  EXPECT_THAT(Problem(request), HasSubstr("the field Message.13.9.2"));
}

TEST(FirstLevel, RefusesTypesExpiryAndMoreDatabases) {
  const StrongRecord list = {
      .stamp = {}, .value = "", .type = ValueType::kList};
  const StrongRecord expiring = {.stamp = {}, .value = "", .expiry_ms = 1};
  const EventId event = {{1, 1}, 1};
  const VersionedRecord versions = {
      .clock = VectorClock(event),
      .versions = {{.event = event, .value = "", .expiry_ms = 1}}};
  const ClientCall read = {
      .call = {.kind = Call::Kind::kRead, .key = "", .value = ""},
      .timeout = {}};
  for (const Body& body :
       {Body(Write{"k", list}), Body(Found{expiring, {}}),
        Body(Copy{{}, {{"k", expiring}}}),
        Body(Listed{.stamps = {{"k", list}}}), Body(Read{"k", {}, Database{2}}),
        Body(MergeRequest{"k", versions}), Body(read),
        Body(ClientAnswer{Reply{.expiry_ms = 1}})}) {
    EXPECT_NE(Problem(body), "") << body.index();
  }
}

// Release 0.2.0 refuses other fields, but ignores the version of the map.
TEST(FirstLevel, TheLevelsOfAHandshakeAreInTheVersionOfTheMap) {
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

}  // namespace
}  // namespace lissom::cluster::first_level_test
