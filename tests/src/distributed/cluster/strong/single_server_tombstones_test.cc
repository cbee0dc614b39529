// SingleServerTombstones, and the tokens that depend on it.
#include "src/distributed/cluster/strong/single_server_tombstones.h"

#include <cstddef>
#include <memory>
#include <string>

#include "gtest/gtest.h"
#include "src/distributed/cluster/calls/token.h"
#include "src/distributed/cluster/store/stored_keys.h"

namespace lissom::cluster::single_server_tombstones_test {
namespace {

class SingleServerTombstonesTest : public testing::Test {
 protected:
  std::string Watch(const std::string& key) {
    Token token;
    token.generation = tombstones_.Watch(0, RecordKey(key));
    token.era = tombstones_.EraOf(0);
    return EncodeToken(token);
  }

  std::shared_ptr<Map> map_ =
      std::make_shared<Map>(*FixedMap({.addresses = {"a"}, .partitions = 64}));
  Turn turn_{{.self = 1, .map = map_, .start = 5}, 1};
  SingleServerTombstones tombstones_{turn_};
};

TEST_F(SingleServerTombstonesTest, NeedNoBackupAndNoOtherServer) {
  EXPECT_TRUE(tombstones_.MayRemove(0, "k"));
  const Map alone = *map_;
  map_->backup = "daily";
  EXPECT_FALSE(tombstones_.MayRemove(0, "k"));
  *map_ = alone;
  map_->servers.push_back({.number = 2, .address = "b"});
  EXPECT_FALSE(tombstones_.MayRemove(0, "k"));
}

TEST_F(SingleServerTombstonesTest, AWatchHoldsAsLongAsItsKeyIsRemembered) {
  const std::string token = Watch("k");
  size_t others = 0;
  for (const bool is_remembered : {true, false}) {
    for (size_t i = 0; i < SingleServerTombstones::kGenerationKeys; ++i) {
      tombstones_.Watch(0, RecordKey(std::to_string(++others)));
    }
    EXPECT_NE(tombstones_.MayRemove(0, RecordKey("k")), is_remembered);
    EXPECT_EQ(IsUntouched(token, Watch("other")), is_remembered);
  }
}

// The server is alone in between, and does not know of the watch.
TEST_F(SingleServerTombstonesTest, AWatchDoesNotOutlastAChangeOfCompany) {
  map_->servers.push_back({.number = 2, .address = "b"});
  const std::string token = Watch("k");
  EXPECT_TRUE(IsUntouched(token, Watch("k")));
  map_->servers[1].state = Server::State::kGone;
  EXPECT_FALSE(IsUntouched(token, Watch("k")));
  map_->servers.push_back({.number = 3, .address = "c"});
  EXPECT_FALSE(IsUntouched(token, Watch("k")));
}

TEST_F(SingleServerTombstonesTest, ADamagedTokenCountsAsTouched) {
  const std::string token = Watch("k");
  for (const std::string& bad : {std::string(), token.substr(1), token + "x"}) {
    EXPECT_FALSE(IsUntouched(bad, bad));
  }
}

}  // namespace
}  // namespace lissom::cluster::single_server_tombstones_test
