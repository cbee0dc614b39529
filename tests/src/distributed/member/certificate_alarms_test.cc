#include "src/distributed/member/certificate_alarms.h"

#include <atomic>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/member/alarm_log.h"
#include "src/distributed/member/status/member_metrics.h"
#include "src/distributed/member/status/status_page.h"
#include "tests/src/distributed/member/test_member.h"
#include "tests/src/distributed/net/tls/test_certificates.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"

namespace lissom::certificate_alarms_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::MatchesRegex;

constexpr absl::Duration kDay = absl::Hours(24);
constexpr absl::Duration kAuthorityLife = absl::Hours(20 * 365 * 24);

// Returns the directory of a server whose certificate has `left` to live.
std::string Make(const std::string& authority, const std::string& name,
                 absl::Duration left, absl::Duration age = {}) {
  const auto made = net::MakeCertificates({.directory = authority,
                                           .servers = {{name}},
                                           .now = absl::Now() - age,
                                           .lifetime = age + left});
  EXPECT_OK(made);
  return authority + "/" + name;
}

struct Lines final : Logger {
  void Log(LogLevel /*level*/, std::string_view line) override {
    lines.emplace_back(line);
  }
  std::vector<std::string> lines;
};

class CertificateAlarmsTest : public testing::Test {
 protected:
  AlarmLog Watch(const net::TlsContext& tls) {
    return AlarmLog(
        [this, &tls] { return FindCertificateAlarms(tls, clock_.Now()); },
        clock_, log_);
  }
  // Returns the lines that are logged after `time`.
  std::vector<std::string> After(absl::Duration time, AlarmLog& watch) {
    clock_.Advance(time);
    log_.lines.clear();
    watch.Update();
    return log_.lines;
  }

  const TemporaryDirectory files_{"certificates"};
  const std::string ours_ = files_.path() + "/ours";
  ManualClock clock_{absl::Now()};
  Lines log_;
};

TEST_F(CertificateAlarmsTest, WarnsDailyForThirtyDaysAndFollowsAReload) {
  const std::string own = Make(ours_, "old", 31 * kDay);
  const auto tls = net::TlsContext::Load(own).value();
  AlarmLog watch = Watch(*tls);
  EXPECT_THAT(After(kDay / 2, watch), IsEmpty());
  const auto warning = ElementsAre(
      MatchesRegex("ALARM certificate_expiring: .*/tls.crt expires on 2.*"));
  EXPECT_THAT(After(kDay, watch), warning);
  EXPECT_THAT(After(kDay / 2, watch), IsEmpty());
  EXPECT_THAT(After(kDay / 2, watch), warning);
  EXPECT_THAT(After(29 * kDay, watch),
              ElementsAre(HasSubstr("ALARM certificate_expired: "),
                          HasSubstr("has cleared: certificate_expiring")));

  const std::string renewed = Make(ours_, "new", 100 * kDay);
  net::CopyFile("tls.crt", renewed, own);
  net::CopyFile("tls.key", renewed, own);
  ASSERT_OK(tls->Reload());
  EXPECT_THAT(After({}, watch),
              ElementsAre(HasSubstr("has cleared: certificate_expired")));
  EXPECT_THAT(After(2 * kDay, watch), IsEmpty());
}

TEST_F(CertificateAlarmsTest, WatchesItsAuthority) {
  const auto tls = net::TlsContext::Load(
      Make(ours_, "db", 100 * kDay, kAuthorityLife - 10 * kDay));
  AlarmLog watch = Watch(*tls.value());
  EXPECT_THAT(After({}, watch),
              ElementsAre(MatchesRegex(".*_expiring: .*/ca.crt expires.*")));
  EXPECT_THAT(After(11 * kDay, watch),
              ElementsAre(MatchesRegex(".*_expired: .*/ca.crt expired.*"),
                          HasSubstr("has cleared")));
}

TEST_F(CertificateAlarmsTest, AnExpiredAuthorityThatItDoesNotNeedIsAWarning) {
  const std::string own = Make(ours_, "db", 100 * kDay);
  net::AddAuthority(
      Make(files_.path() + "/other", "db", kDay, kAuthorityLife + kDay), own);
  const auto tls = net::TlsContext::Load(own).value();
  AlarmLog watch = Watch(*tls);
  EXPECT_THAT(After({}, watch),
              ElementsAre(MatchesRegex(".*_expiring: .*/ca.crt expired.*")));
}

struct ClockAhead final : Clock {
  absl::Time Now() override { return System()->Now() + days.load() * kDay; }
  absl::Duration Monotonic() override { return System()->Monotonic(); }
  std::atomic<int> days = 0;
};

struct ExpiryLog final : Logger {
  void Log(LogLevel level, std::string_view line) override {
    if (level == LogLevel::kError &&
        line.starts_with("ALARM certificate_expired")) {
      has_line = true;
    }
  }
  std::atomic<bool> has_line = false;
};

TEST_F(CertificateAlarmsTest, AServerShowsTheAlarmsAndIsNotSettledAfterTheEnd) {
  const auto clock = std::make_shared<ClockAhead>();
  const auto log = std::make_shared<ExpiryLog>();
  Directory directory("127.0.0.1:0");
  directory.options.partitions = 64;
  directory.options.tls.directory = Make(ours_, "db", 10 * kDay);
  directory.options.clock = clock;
  directory.options.log = log;
  const std::unique_ptr<Member> member = directory.Open();
  ASSERT_NE(member, nullptr);
  ASSERT_EQ(member->AwaitSettled(kDeadline), absl::OkStatus());
  EXPECT_THAT(ToJson(StatusOf(*member)),
              HasSubstr("\"certificate_expiring\",\n      \"server\": 1,"));
  EXPECT_THAT(StatusPage(StatusOf(*member), clock->Now()),
              HasSubstr("tls.crt expires on"));

  clock->days = 11;
  EXPECT_TRUE(Await([&] { return log->has_line.load(); }));
  EXPECT_TRUE(Await([&] {
    return StatusOf(*member).to_do.find("tls.crt expired") != std::string::npos;
  }));
  PrometheusText metrics;
  WriteMemberMetrics(*member, metrics);
  EXPECT_THAT(metrics.text(),
              HasSubstr("\nlissom_alarm{name=\"certificate_expired\"} 1\n"));
}

}  // namespace
}  // namespace lissom::certificate_alarms_test
