#include "src/distributed/cluster/agreement/report_table.h"

#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/map/created_map.h"

namespace lissom::cluster::report_table_test {
namespace {

constexpr ServerReport kWell = {.is_known = true, .load_percent = 7};
constexpr ServerReport kFull = {.is_known = true, .refuses_writes = true};

class ReportTableTest : public testing::Test {
 protected:
  // Server 3 reports to server 2, and that gossips to server 1.
  void Gossip(const ServerReport& report, uint64_t stored) {
    second_.Take(third_.Next(3, report, stored, now_), map_, now_);
    first_.Take(second_.Next(2, kWell, ++beats_, now_), map_, now_);
  }

  const Map map_ = CreatedMap(3);
  absl::Duration now_ = absl::Seconds(1);
  uint64_t beats_ = 0;
  ReportTable first_;
  ReportTable second_;
  ReportTable third_;
};

TEST_F(ReportTableTest, AReportTravelsAndExpires) {
  Gossip(kWell, 1);
  EXPECT_EQ(first_.Of(3, now_), kWell);
  now_ += absl::Seconds(6);
  EXPECT_FALSE(first_.Of(3, now_).is_known);
  Gossip(kWell, 2);  // It may have been made before the pause.
  EXPECT_FALSE(first_.Of(3, now_).is_known);
  Gossip(kWell, 3);
  EXPECT_EQ(first_.Of(3, now_), kWell);
}

TEST_F(ReportTableTest, OnlyReportsFromAfterAHandshakeCount) {
  first_.NoteHandshake(3, 5);
  Gossip(kWell, 5);
  EXPECT_FALSE(first_.Of(3, now_).is_known);
  Gossip(kWell, 6);
  EXPECT_EQ(first_.Of(3, now_), kWell);
}

TEST_F(ReportTableTest, AServerThatRestartsWithAFullDiskIsHeard) {
  Gossip(kWell, 9);
  third_ = ReportTable();
  third_.Take(second_.Next(2, kWell, ++beats_, now_), map_, now_);
  Gossip(kFull, 0);
  EXPECT_EQ(first_.Of(3, now_), kFull);

  now_ += absl::Seconds(6);  // No server tells it its last report any more.
  third_ = ReportTable();
  Gossip(kFull, 0);
  EXPECT_EQ(first_.Of(3, now_), kFull);
  Gossip(kWell, 10);
  EXPECT_EQ(first_.Of(3, now_), kWell);
}

TEST_F(ReportTableTest, ImpossibleReportsAreIgnored) {
  first_.Take({{.server = 4, .heartbeat = 1, .report = kWell},
               {.server = 3, .heartbeat = UINT64_MAX, .report = kWell}},
              map_, now_);
  EXPECT_EQ(first_.Next(1, kWell, 1, now_).size(), 1u);
}

TEST_F(ReportTableTest, SaysWhenADiskFillsOrHasSpaceAgain) {
  const auto take = [&](bool is_full) {
    return first_.Take(
        third_.Next(3, {.is_known = true, .is_disk_full = is_full}, ++beats_,
                    now_),
        map_, now_);
  };
  EXPECT_FALSE(take(false));
  EXPECT_TRUE(take(true));
  EXPECT_FALSE(take(true));
  now_ += absl::Seconds(6);
  EXPECT_TRUE(take(true));
  EXPECT_TRUE(take(false));
}

}  // namespace
}  // namespace lissom::cluster::report_table_test
