#include "src/distributed/cluster/eventual/record_offers.h"

#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/calls/call_rules.h"
#include "src/distributed/cluster/map/sweep_step.h"
#include "tests/src/distributed/cluster/worker/several_workers.h"

namespace lissom::cluster::record_offers_test {
namespace {

class RecordOffersTest : public SeveralWorkers {
 protected:
  RecordOffersTest() {
    Map map = *map_;
    Adopt(std::move(map));
    Run(absl::Seconds(1));
  }

  // Server 1 gets an offer, and reads the copies of the others. Their answers
  // are in its inbox afterwards.
  void BeginOffer() { BeginOffer("v", map_->version); }
  void BeginOffer(const std::optional<std::string>& value,
                  std::optional<Epoch> last_epoch) {
    const EventId event = {.actor = {.server = 3, .number = 1}, .count = 1};
    StoredVersions copy;
    copy.record.clock = VectorClock(event);
    copy.record.versions.push_back({.event = event, .value = value});
    servers_[1].inbox.push_back(
        {.from = 0,
         .message = {
             .partition = partition_,
             .call = {0, ++calls_},
             .body = ClientCall{
                 .call = OfferCall("k", EncodeVersions(copy), last_epoch),
                 .timeout = absl::Seconds(10)}}});
    StepAll();
    StepAll();
  }

  const PartitionNumber partition_ = map_->PartitionOf(HashSlotOf("k"));
};

TEST_F(RecordOffersTest, AllOwnersGetARecordThatTheyLack) {
  BeginOffer();
  Run(absl::Seconds(1));
  EXPECT_EQ(answered_, 1u);
  EXPECT_EQ(Stored(2, 'd').size(), 1u);
  EXPECT_TRUE(AllEqual());
}

TEST_F(RecordOffersTest, NoValueIsSentIfAMajorityHasFullDisks) {
  ServerSet full;
  full.Insert(2);
  full.Insert(3);
  servers_[1].worker->SetFullServers(full);
  BeginOffer();
  Run(absl::Seconds(1));
  EXPECT_EQ(answered_, 0u);
  EXPECT_TRUE(Stored(2, 'd').empty());
}

TEST_F(RecordOffersTest, ASweepThatBeginsStopsARecordThatIsUnderWay) {
  // Server 1 is no owner, so the record is only in its messages.
  Map map = *map_;
  map.partitions[partition_] = PartitionMap::Of(map.version + 1, {2});
  Adopt(std::move(map));
  Run(absl::Seconds(1));
  BeginOffer();
  StepAll();
  bool is_under_way = false;
  for (const Event& event : servers_[2].inbox) {
    const auto* const request = std::get_if<MergeRequest>(&event.message.body);
    if (request != nullptr && !request->record.versions.empty())
      is_under_way = true;
  }
  ASSERT_TRUE(is_under_way);

  Adopt(BeginSweeps(*map_, {partition_}, map_->version + 1).value());
  Run(absl::Seconds(1));
  EXPECT_EQ(answered_, 1u);
  EXPECT_TRUE(Stored(2, 'd').empty());
}

TEST_F(RecordOffersTest, AnUntrustedDeleteIsNamedUnlessNoOwnerHasAValue) {
  BeginOffer(std::nullopt, std::nullopt);
  Run(absl::Seconds(1));
  EXPECT_EQ(last_number_, static_cast<int64_t>(OfferResult::kNotNeeded));
  Stop(3);
  BeginOffer(std::nullopt, std::nullopt);
  Run(absl::Seconds(1));
  EXPECT_EQ(last_number_, static_cast<int64_t>(OfferResult::kRefused));
  EXPECT_EQ(answered_, 2u);
}

// A Forwarder sends only calls that pass this check.
TEST_F(RecordOffersTest, AnOfferIsNeverForwarded) {
  EXPECT_EQ(CheckForm(OfferCall("k", "", std::nullopt), map_->copies).code(),
            absl::StatusCode::kInvalidArgument);
}

}  // namespace
}  // namespace lissom::cluster::record_offers_test
