#include "src/distributed/cluster/keys/expirer.h"

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "tests/src/distributed/cluster/worker/several_workers.h"

namespace lissom::cluster::expirer_test {
namespace {

constexpr auto kThird = static_cast<Database>(3);

// The wall clock of the workers is their other clock.
class ActiveExpiry : public SeveralWorkers {
 protected:
  explicit ActiveExpiry(int copies = 3) : SeveralWorkers(copies) {
    Map map = *map_;
    Adopt(map);
    StopAll();
    StartAll();
    Run(absl::Seconds(4));
  }

  void Set(const std::string& prefix, int count, absl::Duration life) {
    for (int i = 0; i < count; ++i) {
      Call set = {.kind = Kind::kSet,
                  .key = absl::StrCat(prefix, i),
                  .value = "v",
                  .database = kThird};
      set.expiry_ms =
          static_cast<uint64_t>(absl::ToInt64Milliseconds(now_ + life));
      servers_[1].inbox.push_back(
          {.from = 0,
           .message = {.partition = map_->PartitionOf(set.slot()),
                       .call = {0, ++calls_},
                       .body = ClientCall{set, absl::Seconds(1)}}});
    }
    Run(absl::Milliseconds(100));
    ASSERT_EQ(answered_, calls_);
  }
  size_t Values(ServerNumber number) {
    size_t values = 0;
    for (const auto& [key, record] : servers_[number].disk) {
      if (key[0] == 'd' && ViewStrongRecord(record)->value.has_value())
        ++values;
    }
    return values;
  }
  void ExpectLeft(ServerNumber number, size_t keys) {
    EXPECT_EQ(Values(number), keys) << "at server " << number;
    EXPECT_EQ(Stored(number, 'x').size(), keys) << "at server " << number;
  }
};

TEST_F(ActiveExpiry, KeysGoWithoutARead) {
  Set("short", 50, absl::Seconds(1));
  Set("long", 20, absl::Seconds(100));
  Set("short", 10, absl::Seconds(100));
  ExpectLeft(2, 70);
  Run(absl::Seconds(2));
  for (const ServerNumber number : {1u, 2u, 3u}) ExpectLeft(number, 30);
  StopAll();
  StartAll();
  Run(absl::Seconds(101));
  for (const ServerNumber number : {1u, 2u, 3u}) ExpectLeft(number, 0);
}

TEST_F(ActiveExpiry, AReplicaTakesTheLeadFromALeaderThatIsGone) {
  Set("a", 40, absl::Seconds(2));
  paused_ = 2;
  Run(absl::Seconds(30));
  ExpectLeft(1, 0);
  ExpectLeft(3, 0);
}

TEST_F(ActiveExpiry, AMinorityDeletesNothingAndAMajorityDoesLater) {
  Set("a", 20, absl::Seconds(1));
  Stop(2);
  Stop(3);
  Run(absl::Seconds(20));
  ExpectLeft(1, 20);
  Start(3);
  Run(absl::Seconds(30));
  ExpectLeft(1, 0);
}

TEST_F(ActiveExpiry, AntiEntropyRepairsRecordsAndTheirIndex) {
  Set("a", 20, absl::Hours(1));
  Stop(3);
  Run(absl::Seconds(2));
  Set("a", 30, absl::Hours(2));
  Start(3);
  AwaitEqual();
  ExpectLeft(3, 30);
  EXPECT_TRUE(Stored(1, 'x') == Stored(3, 'x'));
}

class SingleServerExpiry : public ActiveExpiry {
 protected:
  SingleServerExpiry() : ActiveExpiry(1) {}
};

TEST_F(SingleServerExpiry, ManyKeysGoInPiecesAndLeaveNothing) {
  Set("{tag}", 1000, absl::Seconds(1));
  Run(absl::Milliseconds(930));
  EXPECT_GT(Values(1), 0u);
  EXPECT_LT(Values(1), 1000u);
  Run(absl::Seconds(1));
  EXPECT_TRUE(Stored(1, 'd').empty());
  EXPECT_TRUE(Stored(1, 'x').empty());
  Run(absl::Minutes(2));
  EXPECT_EQ(servers_[1].store->expiries().next_ms(), ExpirySchedule::kNever);
}

TEST_F(SingleServerExpiry, AStaleEntryGoesAndItsKeyStays) {
  Set("a", 1, absl::Hours(1));
  Stop(1);
  servers_[1].disk[ExpiryKey(RecordKey("a0", kThird), 5)] = "";
  servers_[1].disk[ExpiryKey(RecordKey("none"), 5)] = "";
  Start(1);
  Run(absl::Seconds(1));
  ExpectLeft(1, 1);
}

}  // namespace
}  // namespace lissom::cluster::expirer_test
