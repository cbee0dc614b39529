// Servers as programs embed them, with real sockets and threads, on file
// systems in memory.
#include "lissom/cluster.h"

#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <cmath>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/src/distributed/member/await.h"
#include "tests/src/distributed/member/reserved_port.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

constexpr CallOptions kLongTimeout = {.timeout = kDeadline};
constexpr CallOptions kShortTimeout = {.timeout = absl::Milliseconds(20)};

ClusterOptions OptionsOf(std::string address) {
  ClusterOptions options;
  options.address = std::move(address);
  options.db.file_system = std::make_shared<MemoryFileSystem>();
  return options;
}

std::unique_ptr<Cluster> Open(const ClusterOptions& options) {
  absl::StatusOr<std::unique_ptr<Cluster>> cluster =
      Cluster::Open(options, "/db");
  EXPECT_OK(cluster);
  return cluster.ok() ? *std::move(cluster) : nullptr;
}

// --- One server --------------------------------------------------------------

TEST(Cluster, OneServerKeepsItsKeys) {
  const ClusterOptions options = OptionsOf("127.0.0.1:0");
  std::unique_ptr<Cluster> cluster = Open(options);
  ASSERT_NE(cluster, nullptr);
  EXPECT_OK(cluster->WaitUntilReady(absl::ZeroDuration()));
  const std::string binary("\0\xff", 2);
  EXPECT_OK(cluster->Put("k", "v"));
  EXPECT_OK(cluster->Put(binary, binary));
  EXPECT_OK(cluster->Delete("k"));
  EXPECT_OK(cluster->Delete("k"));
  EXPECT_OK(cluster->Close());

  cluster = Open(options);
  ASSERT_NE(cluster, nullptr);
  EXPECT_EQ(cluster->Get(binary).value(), binary);
  EXPECT_EQ(cluster->Get("k").status(), absl::NotFoundError(""));
  EXPECT_EQ(cluster->Get("k", {.timeout = absl::InfiniteDuration()}).status(),
            absl::NotFoundError(""));
  EXPECT_THAT(cluster->MissingServers(), IsEmpty());
}

TEST(Cluster, ASweepRemovesTheRecordOfADeletedKey) {
  const std::unique_ptr<Cluster> cluster = Open(OptionsOf("127.0.0.1:0"));
  ASSERT_NE(cluster, nullptr);
  const CallOptions patient = {.timeout = absl::Minutes(1)};
  const auto context = [&] {
    return cluster->GetVersions("k", patient).value().context;
  };
  const std::string never_written = context();
  ASSERT_OK(cluster->PutVersion("k", "v", std::nullopt, patient));
  ASSERT_OK(cluster->DeleteVersions("k", std::nullopt, patient));
  EXPECT_NE(context(), never_written);
  absl::Status swept = cluster->Sweep();
  for (int i = 0; i < 10 && absl::IsUnavailable(swept); ++i) {
    swept = cluster->Sweep();
  }
  EXPECT_EQ(swept, absl::OkStatus());
  EXPECT_EQ(context(), never_written);
  EXPECT_OK(cluster->Close());
  EXPECT_TRUE(absl::IsCancelled(cluster->Sweep()));
}

TEST(Cluster, PutIfComparesTheValue) {
  const std::unique_ptr<Cluster> cluster = Open(OptionsOf("127.0.0.1:0"));
  ASSERT_NE(cluster, nullptr);
  EXPECT_FALSE(cluster->PutIf("k", "", "1").value());
  EXPECT_TRUE(cluster->PutIf("k", std::nullopt, "1").value());
  EXPECT_FALSE(cluster->PutIf("k", std::nullopt, "2").value());
  EXPECT_FALSE(cluster->PutIf("k", "2", "3").value());
  EXPECT_EQ(cluster->Get("k").value(), "1");
  EXPECT_TRUE(cluster->PutIf("k", "1", "2").value());
  EXPECT_EQ(cluster->Get("k").value(), "2");
}

TEST(Cluster, ScanVisitsAllKeysOrThoseOfATag) {
  const std::unique_ptr<Cluster> cluster = Open(OptionsOf("127.0.0.1:0"));
  ASSERT_NE(cluster, nullptr);
  const CallOptions patient = {.timeout = kDeadline};
  for (const char* key : {"t", "{t}1", "a{t}", "{u}{t}"}) {
    ASSERT_OK(cluster->Put(key, "v", patient));
  }
  const auto count = [&](const char* tag, bool goes_on) {
    int keys = 0;
    const auto visit = [&](std::string_view key) {
      keys += cluster->Get(key, patient).ok() ? 1 : 0;
      return goes_on;
    };
    return cluster->Scan(visit, {.tag = tag, .timeout = kDeadline}).ok() ? keys
                                                                         : -1;
  };
  EXPECT_EQ(count("", true), 4);
  EXPECT_EQ(count("t", true), 2);
  EXPECT_EQ(count("", false), 1);
  EXPECT_EQ(count("}", true), -1);
}

TEST(Cluster, ErrorsSayWhatWasWrong) {
  const ClusterOptions options = OptionsOf("127.0.0.1:0");
  const std::unique_ptr<Cluster> cluster = Open(options);
  ASSERT_NE(cluster, nullptr);
  const std::string key((size_t{64} << 10) + 1, 'k');
  const std::string value((size_t{16} << 20) + 1, 'v');
  EXPECT_TRUE(absl::IsInvalidArgument(cluster->Get(key).status()));
  EXPECT_TRUE(absl::IsInvalidArgument(cluster->Put("k", value)));
  EXPECT_TRUE(absl::IsInvalidArgument(cluster->PutIf("k", value, "").status()));
  EXPECT_TRUE(absl::IsUnavailable(
      cluster->Put("k", "v", {.timeout = absl::ZeroDuration()})));
  EXPECT_TRUE(absl::IsNotFound(cluster->Get("k").status()));
  EXPECT_TRUE(
      absl::IsFailedPrecondition(Cluster::Open(options, "/db").status()));

  EXPECT_OK(cluster->Close());
  EXPECT_OK(cluster->Close());
  EXPECT_TRUE(absl::IsCancelled(cluster->WaitUntilReady(kDeadline)));
  EXPECT_TRUE(absl::IsCancelled(cluster->Put("k", "v")));
  EXPECT_TRUE(absl::IsCancelled(cluster->Get("k").status()));
}

TEST(Cluster, ItsMessagesAreInTheLogOfTheDirectory) {
  ClusterOptions options = OptionsOf("127.0.0.1:0");
  const auto files = std::make_shared<MemoryFileSystem>();
  options.db.file_system = files;
  const auto read_log = [&files] { return files->GetBytes("/db/LOG").value(); };
  ASSERT_NE(Open(options), nullptr);
  EXPECT_THAT(read_log(), HasSubstr("created /db"));
  // A server that cannot start leaves the log of a running one where it is.
  const std::unique_ptr<Cluster> running = Open(options);
  EXPECT_EQ(Cluster::Open(options, "/db").status().code(),
            absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(read_log(), HasSubstr("opened /db"));
}

TEST(Cluster, AForkedChildIsRefused) {
  std::unique_ptr<Cluster> cluster = Open(OptionsOf("127.0.0.1:0"));
  ASSERT_NE(cluster, nullptr);
  const pid_t child = fork();
  if (child == 0) {
    const bool refused =
        absl::IsFailedPrecondition(cluster->Get("k").status()) &&
        absl::IsFailedPrecondition(cluster->Close());
    cluster.reset();  // Must not wait for threads that only the parent has.
    _exit(refused ? 0 : 1);
  }
  int status = -1;
  ASSERT_EQ(waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
  EXPECT_OK(cluster->Put("k", "v"));
}

// --- One server, the eventual database ---------------------------------------

Versions VersionsOf(Cluster& cluster) {
  return cluster.GetVersions("k", kLongTimeout).value();
}

TEST(EventualCluster, KeepsSiblingsUntilTheyAreReconciled) {
  const std::unique_ptr<Cluster> cluster = Open(OptionsOf("127.0.0.1:0"));
  ASSERT_NE(cluster, nullptr);
  const Versions none = VersionsOf(*cluster);
  EXPECT_THAT(none.values, IsEmpty());
  // Neither of the two writers has seen the other's value.
  const std::string otter =
      cluster->PutVersion("k", "otter", none.context).value();
  const std::string heron =
      cluster->PutVersion("k", "heron", none.context).value();
  EXPECT_THAT(VersionsOf(*cluster).values,
              UnorderedElementsAre("otter", "heron"));
  // Each may go on with its own.
  EXPECT_OK(cluster->PutVersion("k", "otters", otter));
  const Versions both = VersionsOf(*cluster);
  EXPECT_THAT(both.values, UnorderedElementsAre("otters", "heron"));

  EXPECT_OK(cluster->PutVersion("k", "otters, heron", both.context));
  EXPECT_THAT(VersionsOf(*cluster).values, ElementsAre("otters, heron"));
  // What this context stands for was replaced.
  EXPECT_OK(cluster->DeleteVersions("k", heron));
  EXPECT_THAT(VersionsOf(*cluster).values, ElementsAre("otters, heron"));
}

TEST(EventualCluster, WritesWithoutAContextReplaceAll) {
  const std::unique_ptr<Cluster> cluster = Open(OptionsOf("127.0.0.1:0"));
  ASSERT_NE(cluster, nullptr);
  const std::string none = VersionsOf(*cluster).context;
  EXPECT_OK(cluster->PutVersion("k", "1", none));
  EXPECT_OK(cluster->PutVersion("k", "2", none));
  EXPECT_OK(cluster->PutVersion("k", "3", std::nullopt));
  EXPECT_THAT(VersionsOf(*cluster).values, ElementsAre("3"));
  EXPECT_OK(cluster->DeleteVersions("k", std::nullopt));
  EXPECT_OK(cluster->DeleteVersions("k", std::nullopt));
  EXPECT_THAT(VersionsOf(*cluster).values, IsEmpty());
}

TEST(EventualCluster, ItsKeysAreApart) {
  const std::unique_ptr<Cluster> cluster = Open(OptionsOf("127.0.0.1:0"));
  ASSERT_NE(cluster, nullptr);
  EXPECT_OK(cluster->PutVersion("k", "eventual", std::nullopt));
  EXPECT_TRUE(absl::IsNotFound(cluster->Get("k").status()));
  EXPECT_OK(cluster->Put("k", "strong"));
  EXPECT_THAT(VersionsOf(*cluster).values, ElementsAre("eventual"));
}

// A wall clock that a test sets, in seconds.
class WallClock final : public Clock {
 public:
  explicit WallClock(int64_t seconds) : seconds_(seconds) {}
  void Set(int64_t seconds) { seconds_ = seconds; }
  absl::Time Now() override { return absl::FromUnixSeconds(seconds_); }
  absl::Duration Monotonic() override { return system_->Monotonic(); }

 private:
  const std::shared_ptr<Clock> system_ = Clock::System();
  std::atomic<int64_t> seconds_;
};

TEST(EventualCluster, TheNewestValueIsFirst) {
  const auto clock = std::make_shared<WallClock>(1'700'000'002);
  ClusterOptions options = OptionsOf("127.0.0.1:0");
  options.db.clock = clock;
  const std::unique_ptr<Cluster> cluster = Open(options);
  ASSERT_NE(cluster, nullptr);
  const std::string none = VersionsOf(*cluster).context;
  EXPECT_OK(cluster->PutVersion("k", "second", none));
  clock->Set(1'700'000'001);
  EXPECT_OK(cluster->PutVersion("k", "first", none));
  clock->Set(1'700'000'003);
  EXPECT_OK(cluster->PutVersion("k", "third", none));
  EXPECT_THAT(VersionsOf(*cluster).values,
              ElementsAre("third", "second", "first"));
}

TEST(EventualCluster, AWrongContextIsRefused) {
  const std::unique_ptr<Cluster> cluster = Open(OptionsOf("127.0.0.1:0"));
  ASSERT_NE(cluster, nullptr);
  const std::string right = cluster->PutVersion("k", "v", std::nullopt).value();
  std::string damaged = right;
  damaged.back() = damaged.back() == '0' ? '1' : '0';
  const std::string of_another_key =
      cluster->PutVersion("l", "v", std::nullopt).value();
  for (const std::string& wrong :
       {damaged, of_another_key, right + "0", std::string()}) {
    EXPECT_TRUE(absl::IsInvalidArgument(
        cluster->PutVersion("k", "new", wrong).status()));
    EXPECT_TRUE(
        absl::IsInvalidArgument(cluster->DeleteVersions("k", wrong).status()));
  }
  EXPECT_THAT(VersionsOf(*cluster).values, ElementsAre("v"));
}

TEST(EventualCluster, SiblingsHaveALimit) {
  const std::unique_ptr<Cluster> cluster = Open(OptionsOf("127.0.0.1:0"));
  ASSERT_NE(cluster, nullptr);
  const std::string none = VersionsOf(*cluster).context;
  for (int i = 0; i < 64; ++i) {
    ASSERT_OK(cluster->PutVersion("k", "v", none)) << i;
  }
  EXPECT_TRUE(
      absl::IsFailedPrecondition(cluster->PutVersion("k", "v", none).status()));
  EXPECT_TRUE(
      absl::IsFailedPrecondition(cluster->DeleteVersions("k", none).status()));
  const Versions all = VersionsOf(*cluster);
  EXPECT_EQ(all.values.size(), 64u);
  EXPECT_OK(cluster->PutVersion("k", "v", all.context));
}

// The cluster has `copies` of each key.
void ExpectRangeOfLevels(Cluster& cluster, int copies) {
  for (const int wrong : {-4, copies + 1}) {
    for (const CallOptions& options :
         {CallOptions{.r = wrong}, CallOptions{.w = wrong}}) {
      EXPECT_TRUE(
          absl::IsInvalidArgument(cluster.GetVersions("k", options).status()));
      EXPECT_TRUE(absl::IsInvalidArgument(
          cluster.PutVersion("k", "v", std::nullopt, options).status()));
      EXPECT_TRUE(absl::IsInvalidArgument(
          cluster.DeleteVersions("k", std::nullopt, options).status()));
    }
  }
  for (const int right : {CallOptions::kAll, CallOptions::kQuorum, 1, copies}) {
    const CallOptions options = {
        .r = right, .w = right, .strict = true, .timeout = kDeadline};
    EXPECT_OK(cluster.PutVersion("k", "v", std::nullopt, options));
    EXPECT_OK(cluster.GetVersions("k", options));
  }
}

TEST(EventualCluster, LevelsAreUpToTheNumberOfCopies) {
  ClusterOptions options = OptionsOf("127.0.0.1:0");
  options.copies = 1;
  const std::unique_ptr<Cluster> cluster = Open(options);
  ASSERT_NE(cluster, nullptr);
  ExpectRangeOfLevels(*cluster, 1);
}

// The cluster is to have three copies, and has one.
TEST(EventualCluster, LevelsMayHaveToWaitForMoreServers) {
  const std::unique_ptr<Cluster> cluster = Open(OptionsOf("127.0.0.1:0"));
  ASSERT_NE(cluster, nullptr);
  const CallOptions two = {.w = 2, .timeout = kShortTimeout.timeout};
  EXPECT_TRUE(absl::IsUnavailable(
      cluster->PutVersion("k", "v", std::nullopt, two).status()));
  EXPECT_OK(cluster->PutVersion("k", "v", std::nullopt));
}

TEST(Cluster, StrongCallsTakeNoLevel) {
  const std::unique_ptr<Cluster> cluster = Open(OptionsOf("127.0.0.1:0"));
  ASSERT_NE(cluster, nullptr);
  for (const CallOptions& options :
       {CallOptions{.r = 1}, CallOptions{.w = CallOptions::kAll}}) {
    EXPECT_TRUE(absl::IsInvalidArgument(cluster->Get("k", options).status()));
    EXPECT_TRUE(absl::IsInvalidArgument(cluster->Put("k", "v", options)));
    EXPECT_TRUE(absl::IsInvalidArgument(cluster->Delete("k", options)));
    EXPECT_TRUE(absl::IsInvalidArgument(
        cluster->PutIf("k", std::nullopt, "v", options).status()));
  }
  EXPECT_OK(cluster->Put("k", "v", {.strict = true}));
}

// --- A cluster that grows and shrinks ----------------------------------------

TEST(Cluster, ChangesThatCannotBeAreRefused) {
  const std::unique_ptr<Cluster> cluster = Open(OptionsOf("127.0.0.1:0"));
  ASSERT_NE(cluster, nullptr);
  for (const int wrong : {-1, 0, 2}) {
    EXPECT_TRUE(absl::IsNotFound(cluster->Leave(wrong))) << wrong;
    EXPECT_TRUE(absl::IsNotFound(cluster->Replace(wrong))) << wrong;
    EXPECT_TRUE(absl::IsNotFound(cluster->SetWeight(wrong, 1))) << wrong;
  }
  for (const double wrong : {-0.01, 0.001, 1000.01, std::nan("")}) {
    EXPECT_TRUE(absl::IsInvalidArgument(cluster->SetWeight(1, wrong)));
    ClusterOptions options = OptionsOf("127.0.0.1:0");
    options.weight = wrong;
    EXPECT_TRUE(
        absl::IsInvalidArgument(Cluster::Open(options, "/db").status()));
  }
  // None of them advises the other one.
  for (const absl::Status& alone : {cluster->Leave(1), cluster->Replace(1)}) {
    EXPECT_EQ(alone,
              absl::FailedPreconditionError(
                  "server 1 is the only one of the cluster, and cannot be "
                  "removed: let another server join first"));
  }
  EXPECT_OK(cluster->SetWeight(1, 0.07));
  EXPECT_THAT(cluster->DescribeJson(), HasSubstr("\"weight\": 0.07"));
  EXPECT_THAT(cluster->DescribeHtml(), HasSubstr("Weight>0.07<"));
  EXPECT_THAT(cluster->DescribeMetrics(), HasSubstr("\nlissom_ready 1\n"));
  EXPECT_EQ(cluster->PutIf("k", "v", "w", {.r = 1}).status().code(),
            absl::StatusCode::kInvalidArgument);
  for (const char* const line :
       {"\nlissom_calls_total{call=\"PutIf\"} 1\n",
        "\nlissom_errors_total{kind=\"INVALID_ARGUMENT\"} 1\n"}) {
    EXPECT_THAT(cluster->DescribeMetrics(), HasSubstr(line));
  }

  EXPECT_OK(cluster->Close());
  EXPECT_TRUE(absl::IsCancelled(cluster->SetWeight(1, 1)));
  EXPECT_TRUE(absl::IsCancelled(cluster->WaitUntilSettled(kDeadline)));
  EXPECT_EQ(cluster->DescribeJson(), "{}");
  EXPECT_EQ(cluster->DescribeHtml() + cluster->DescribeMetrics(), "");
}

TEST(Cluster, GrowsFromOneServerAndOutlivesIt) {
  const ReservedPort ports[] = {
      ReservedPort("127.0.0.1"), ReservedPort("127.0.0.2"),
      ReservedPort("127.0.0.3"), ReservedPort("127.0.0.4")};
  std::vector<ClusterOptions> options;
  std::vector<std::unique_ptr<Cluster>> servers;
  for (const ReservedPort& port : ports) {
    options.push_back(OptionsOf(port.address()));
    options.back().rack = port.address();
    if (servers.empty()) {
      options.back().partitions = 64;
    } else {
      options.back().join = ports[0].address();
    }
    servers.push_back(Open(options.back()));
    ASSERT_NE(servers.back(), nullptr);
    ASSERT_OK(servers.back()->WaitUntilReady(kDeadline));
    ASSERT_EQ(servers.back()->Put("k", "v", kLongTimeout), absl::OkStatus());
  }
  EXPECT_OK(servers[3]->WaitUntilSettled(kDeadline));
  EXPECT_THAT(servers[3]->DescribeJson(),
              HasSubstr(absl::StrCat("\"rack\": \"", ports[1].address())));

  EXPECT_OK(servers[3]->Leave(1));
  EXPECT_OK(servers[3]->Leave(1));
  EXPECT_TRUE(Await([&] {
    return absl::IsCancelled(servers[0]->WaitUntilReady(absl::ZeroDuration()));
  }));
  EXPECT_TRUE(absl::IsCancelled(servers[0]->Get("k").status()));
  servers[0].reset();
  EXPECT_TRUE(absl::IsCancelled(Cluster::Open(options[0], "/db").status()));
  EXPECT_OK(servers[3]->WaitUntilSettled(kDeadline));
  EXPECT_THAT(servers[3]->DescribeJson(), HasSubstr("\"state\": \"gone\""));
  EXPECT_EQ(servers[1]->Get("k", kLongTimeout).value(), "v");

  options[0].rejoin = 1;
  servers[0] = Open(options[0]);
  ASSERT_NE(servers[0], nullptr);
  EXPECT_OK(servers[0]->WaitUntilReady(kDeadline));
  EXPECT_EQ(servers[0]->Get("k", kLongTimeout).value(), "v");
  EXPECT_THAT(servers[0]->DescribeJson(), HasSubstr("\"server\": 5"));
}

// --- Three servers -----------------------------------------------------------

class ThreeServers : public testing::Test {
 protected:
  ThreeServers() {
    for (const std::string& address : addresses_) {
      options_.push_back(OptionsOf(address));
      options_.back().servers = addresses_;
      options_.back().partitions = 64;
    }
  }

  // Afterwards all of them can answer calls.
  void OpenAll() {
    for (const ClusterOptions& options : options_) {
      servers_.push_back(Open(options));
      ASSERT_NE(servers_.back(), nullptr);
    }
    for (const std::unique_ptr<Cluster>& server : servers_) {
      ASSERT_OK(server->WaitUntilReady(kDeadline));
    }
  }

  const ReservedPort ports_[3] = {ReservedPort("127.0.0.1"),
                                  ReservedPort("127.0.0.2"),
                                  ReservedPort("127.0.0.3")};
  const std::vector<std::string> addresses_ = {
      ports_[0].address(), ports_[1].address(), ports_[2].address()};
  std::vector<ClusterOptions> options_;
  std::vector<std::unique_ptr<Cluster>> servers_;
};

constexpr size_t kWords = 10;

// Adds "x0 " to "x9 " to the value of "k", each once, whatever becomes of the
// calls: a word that is there already came with a call that had no answer.
void AddWords(Cluster& cluster, char letter) {
  for (size_t i = 0; i < kWords;) {
    const std::string word = {letter, static_cast<char>('0' + i), ' '};
    const absl::StatusOr<std::string> old = cluster.Get("k");
    if (!old.ok()) continue;
    if (old->find(word) != std::string::npos) {
      ++i;
    } else {
      cluster.PutIf("k", *old, *old + word).status().IgnoreError();
    }
  }
}

TEST_F(ThreeServers, ShareTheirKeys) {
  ASSERT_NO_FATAL_FAILURE(OpenAll());
  ASSERT_TRUE(Await([&] { return servers_[0]->Put("k", "").ok(); }));
  // All add words at the same time, and nobody overwrites those of the others.
  std::vector<std::thread> threads;
  threads.reserve(servers_.size());
  for (size_t i = 0; i < servers_.size(); ++i) {
    threads.emplace_back([&, i] { AddWords(*servers_[i], "abc"[i]); });
  }
  for (std::thread& thread : threads) thread.join();
  const std::string text = servers_[0]->Get("k", kLongTimeout).value();
  EXPECT_EQ(text.size(), 3 * kWords * 3) << text;

  EXPECT_OK(servers_[2]->Close());
  const std::vector<std::string> third = {addresses_[2]};
  EXPECT_TRUE(Await([&] { return servers_[0]->MissingServers() == third; }));
  EXPECT_EQ(servers_[1]->Get("k", kLongTimeout).value(), text);
}

TEST_F(ThreeServers, ShareTheirVersions) {
  ASSERT_NO_FATAL_FAILURE(OpenAll());
  const std::string none = VersionsOf(*servers_[0]).context;
  EXPECT_OK(servers_[0]->PutVersion("k", "otter", none, kLongTimeout));
  EXPECT_OK(servers_[1]->PutVersion("k", "heron", none, kLongTimeout));
  const Versions both = VersionsOf(*servers_[2]);
  EXPECT_THAT(both.values, UnorderedElementsAre("otter", "heron"));
  const std::string context =
      servers_[2]->PutVersion("k", "both", both.context, kLongTimeout).value();
  EXPECT_THAT(VersionsOf(*servers_[0]).values, ElementsAre("both"));
  EXPECT_OK(servers_[1]->DeleteVersions("k", context, kLongTimeout));
  EXPECT_THAT(VersionsOf(*servers_[0]).values, IsEmpty());
  ExpectRangeOfLevels(*servers_[0], 3);
}

TEST_F(ThreeServers, TheLastOneCanStillTakeVersions) {
  ASSERT_NO_FATAL_FAILURE(OpenAll());
  servers_.resize(1);
  const CallOptions alone = {.r = 1, .w = 1, .timeout = kDeadline};
  EXPECT_OK(servers_[0]->PutVersion("k", "v", std::nullopt, alone));
  EXPECT_THAT(servers_[0]->GetVersions("k", alone).value().values,
              ElementsAre("v"));
  EXPECT_TRUE(absl::IsUnavailable(
      servers_[0]->GetVersions("k", kShortTimeout).status()));
}

TEST_F(ThreeServers, FallbackForAnother) {
  for (ClusterOptions& options : options_) options.copies = 1;
  ASSERT_NO_FATAL_FAILURE(OpenAll());
  CallOptions strict = {.strict = true, .timeout = kDeadline};
  EXPECT_OK(servers_[0]->GetVersions("k", strict));
  servers_.pop_back();
  strict.timeout = kShortTimeout.timeout;
  std::string key = "k";  // Becomes one that only the third server keeps.
  while (servers_[0]->GetVersions(key, strict).ok()) key += "k";
  EXPECT_TRUE(Await(
      [&] { return servers_[0]->PutVersion(key, "v", std::nullopt).ok(); }));
}

// As when the disk with its directory is not mounted.
TEST_F(ThreeServers, StopOneThatBeginsAnewAlone) {
  ASSERT_NO_FATAL_FAILURE(OpenAll());
  servers_.pop_back();
  const ClusterOptions empty = OptionsOf(addresses_[2]);
  std::unique_ptr<Cluster> alone = Open(empty);
  ASSERT_NE(alone, nullptr);
  ASSERT_TRUE(Await([&] {
    return absl::IsDataLoss(alone->WaitUntilReady(absl::ZeroDuration()));
  }));
  EXPECT_TRUE(absl::IsDataLoss(alone->WaitUntilReady(kDeadline)));
  EXPECT_TRUE(absl::IsDataLoss(alone->Put("k", "v")));
  EXPECT_TRUE(absl::IsDataLoss(alone->Get("k").status()));
  EXPECT_OK(alone->Close());
  alone.reset();
  EXPECT_TRUE(absl::IsDataLoss(Cluster::Open(empty, "/db").status()));
}

TEST_F(ThreeServers, WaitForEachOther) {
  const std::unique_ptr<Cluster> first = Open(options_[0]);
  ASSERT_NE(first, nullptr);
  EXPECT_TRUE(absl::IsUnavailable(first->Put("k", "v", kShortTimeout)));
  EXPECT_TRUE(
      absl::IsUnavailable(first->WaitUntilReady(kShortTimeout.timeout)));
  EXPECT_THAT(first->MissingServers(),
              ElementsAre(addresses_[1], addresses_[2]));

  absl::Status waiting;
  std::thread thread([&] { waiting = first->Put("k", "v", kLongTimeout); });
  EXPECT_OK(first->Close());
  thread.join();
  EXPECT_TRUE(absl::IsCancelled(waiting)) << waiting;
}

}  // namespace
}  // namespace lissom::cluster_test
