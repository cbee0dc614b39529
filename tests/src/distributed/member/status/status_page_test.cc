// The status page and the metrics, which show the same ClusterStatus.
// tests/src/distributed/cluster/tasks/browser.sh looks at the pages in a
// browser.
#include "src/distributed/member/status/status_page.h"

#include <cstdlib>
#include <fstream>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/member/status/member_metrics.h"
#include "src/distributed/member/status/overview.h"
#include "src/distributed/member/status/prometheus.h"
#include "tests/src/distributed/cluster/map/created_map.h"

namespace lissom::status_page_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr char kHostile[] = "</td><script>'\"&\\\n\xff";

ClusterStatus StatusWith(cluster::Map map) {
  ClusterStatus status;
  for (const cluster::Server& server : map.servers) {
    cluster::ServerReport& report = status.reports.emplace_back();
    report.is_known = true;
    report.load_percent = static_cast<uint8_t>(server.number * 20 % 97);
    report.disk_percent = static_cast<uint8_t>(30 + server.number % 63);
  }
  status.self = 1;
  status.servers_wanted = map.servers.size();
  status.map = std::make_shared<const cluster::Map>(std::move(map));
  return status;
}

void MarkDown(cluster::ServerNumber server, ClusterStatus* status) {
  status->down.push_back(server);
  status->to_do = "some servers are down";
  status->alarms.push_back(
      {.name = "server_down",
       .server = server,
       .text = absl::StrCat("server ", server, " is down"),
       .advice = absl::StrCat("start it, or use LISSOM REPLACE ", server)});
}

// Servers 4 and 5 are down, and server 6 receives two copies.
ClusterStatus Troubled() {
  cluster::Map map = cluster::WithPartitions(cluster::CreatedMap(7), "1 2 3");
  map.servers[6].state = cluster::Server::State::kGone;
  map.partitions[1] = cluster::ParsePartition("1 2>6 3", 1);
  map.partitions[2] = cluster::ParsePartition("1 2 0>6", 1);
  map.partitions[3] = cluster::ParsePartition("1 2 4", 1);
  map.partitions[4] = cluster::ParsePartition("3 4 5", 1);
  ClusterStatus status = StatusWith(std::move(map));
  MarkDown(4, &status);
  MarkDown(5, &status);
  return status;
}

std::string PageOf(const ClusterStatus& status, const std::string& name) {
  std::string page = StatusPage(status, absl::FromUnixSeconds(1'800'000'000));
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no test changes the environment.
  if (const char* const folder = std::getenv("LISSOM_PAGES")) {
    std::ofstream(absl::StrCat(folder, "/", name, ".html")) << page;
  }
  return page;
}

std::string MetricsOf(const ClusterStatus& status) {
  PrometheusText text;
  WriteClusterMetrics(status, text);
  WriteEngineMetrics(Metrics(), text);
  return text.text();
}

TEST(Overview, CountsPartitionsAndMoves) {
  const ClusterStatus status = Troubled();
  const Overview overview = OverviewOf(status);
  EXPECT_THAT(overview.partitions_by_state, ElementsAre(60u, 1u, 2u, 1u));
  EXPECT_EQ(overview.running_moves, 2u);
  EXPECT_EQ(overview.moves.at({2, 6}), 1u);
  EXPECT_EQ(overview.Find(6)->partitions_to_come, 2u);
  EXPECT_EQ(overview.Find(7), nullptr);
  EXPECT_FALSE(overview.Find(4)->report.is_known) << "it is old";
}

TEST(StatusPage, ShowsAHealthyCluster) {
  const std::string page =
      PageOf(StatusWith(cluster::CreatedMap(3, 3, 1024)), "healthy");
  EXPECT_THAT(page, HasSubstr("<title>Healthy: lissom server 1</title>"));
  EXPECT_THAT(page, HasSubstr(">3 of 3<"));
  EXPECT_THAT(page, HasSubstr(">40 %</b>60 % at server 3<"));
  EXPECT_THAT(page, HasSubstr("All copies are where they belong"));
  EXPECT_THAT(page, Not(HasSubstr("Alarms")));
}

TEST(StatusPage, ShowsWhatIsWrongAndWhatToDo) {
  const std::string page = PageOf(Troubled(), "troubled");
  EXPECT_THAT(page, HasSubstr(">4 of 6<"));
  EXPECT_THAT(page, HasSubstr("Start it, or use LISSOM REPLACE 5."));
  EXPECT_THAT(page, HasSubstr("Partition 4. No majority is up."));
  EXPECT_THAT(page, HasSubstr("<td>server 2<td>server 6<td>1<"));
  EXPECT_LT(page.find("<bdi>s5<"), page.find("<bdi>s1<"));
  EXPECT_THAT(page, Not(HasSubstr("<bdi>s7<")));
}

TEST(StatusPage, AServerWithoutAMapSaysWhy) {
  ClusterStatus status;
  status.problem = "the server has not joined yet";
  EXPECT_THAT(PageOf(status, "new"), HasSubstr("The server has not joined"));
  EXPECT_THAT(MetricsOf(status), HasSubstr("\nlissom_ready 0\n"));
  EXPECT_THAT(MetricsOf(status), Not(HasSubstr("lissom_servers_wanted")));
}

TEST(StatusPage, NamesStayText) {
  cluster::Map map = cluster::CreatedMap(3);
  map.servers[0].address = kHostile;
  map.servers[0].rack = kHostile;
  map.servers[0].data_center = kHostile;
  map.servers[1].rack = std::string(255, 'W');
  map.backup = kHostile;
  ClusterStatus status = StatusWith(std::move(map));
  status.problem = kHostile;
  status.alarms.push_back(
      {.name = kHostile, .text = kHostile, .advice = kHostile});
  const std::string page = PageOf(status, "hostile");
  EXPECT_THAT(page, HasSubstr("&lt;/td&gt;&lt;script&gt;&#39;&quot;&amp;"));
  EXPECT_THAT(page, Not(HasSubstr("<script")));
  EXPECT_THAT(page + MetricsOf(status), Not(HasSubstr("\xff")));
  EXPECT_THAT(MetricsOf(status),
              HasSubstr(R"(,rack="</td><script>'\"&\\\\x0a\\xff"} 1)"));
}

TEST(StatusPage, StaysSmallInALargeCluster) {
  cluster::Map map = cluster::CreatedMap(200, 3, 16384);
  for (cluster::Server& server : map.servers) {
    server.address = absl::StrCat("db", server.number, ".example:16379");
  }
  for (cluster::ServerNumber n = 1; n <= 30; ++n) {
    map.partitions[size_t{n} * 40] = cluster::PartitionMap(
        1, {{.server = n, .next = 199}, {.server = 60}, {.server = 70}});
  }
  ClusterStatus status = StatusWith(std::move(map));
  for (const cluster::ServerNumber n : {45u, 90u, 120u, 150u, 180u}) {
    MarkDown(n, &status);
  }
  const std::string page = PageOf(status, "large");
  EXPECT_LT(page.size(), 200'000u);
  EXPECT_THAT(page, HasSubstr("<summary>2 more like these</summary>"));
  EXPECT_THAT(page, HasSubstr("between others<td>22<"));
  EXPECT_THAT(page, HasSubstr("db200.example"));
}

TEST(MemberMetrics, DescribeThisServerAndTheCluster) {
  const std::string text = MetricsOf(Troubled());
  for (const char* const line :
       {"lissom_ready 1", "lissom_settled 0", "lissom_servers_wanted 7",
        "lissom_servers{state=\"down\"} 2", "lissom_load_ratio 0.2",
        "lissom_disk_used_ratio 0.31", "lissom_running_moves 2",
        "lissom_partitions{state=\"no_majority\"} 1", "lissom_alarms 2",
        "lissom_alarm{name=\"server_down\"} 2",
        "lissom_engine_stall_seconds_total{cause=\"memtables\"} 0.000000"}) {
    EXPECT_THAT(text, HasSubstr(absl::StrCat("\n", line, "\n")));
  }
  // Prometheus refuses a second sample with the same name and labels.
  std::set<std::string> seen;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    EXPECT_TRUE(seen.emplace(line.substr(0, line.rfind(' '))).second) << line;
  }
}

TEST(PrometheusText, KeepsAllDigits) {
  PrometheusText text;
  text.Counter("a_total", "Some.", uint64_t{123'456'789'012});
  EXPECT_EQ(text.text(),
            "# HELP a_total Some.\n# TYPE a_total counter\n"
            "a_total 123456789012\n");
  EXPECT_EQ(PrometheusText::Seconds(123'456'000'007), "123456.000007");
}

}  // namespace
}  // namespace lissom::status_page_test
