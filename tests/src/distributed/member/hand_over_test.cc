#include "src/distributed/member/hand_over.h"

#include <atomic>
#include <cerrno>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "src/distributed/member/rejoin.h"
#include "tests/src/distributed/member/reserved_port.h"
#include "tests/src/distributed/member/test_member.h"
#include "tests/support/expect_ok.h"
#include "util/threads/mutex.h"

namespace lissom::hand_over_test {
namespace {

using cluster::Call;
using cluster::Consistency;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

constexpr char kOld[] = "/db.old-1";
constexpr char kNoList[] = "no list";
constexpr int kKeys = 300;  // More than are offered at once.

class Lines final : public Logger {
 public:
  void Log(LogLevel, std::string_view line) override {
    MutexLock lock(mu_);
    text_.append(line).push_back('\n');
  }
  std::string text() const {
    MutexLock lock(mu_);
    return text_;
  }

 private:
  mutable Mutex mu_;
  std::string text_ ABSL_GUARDED_BY(mu_);
};

struct Server : Directory {
  explicit Server(const std::string& address) : Directory(address) {
    options.partitions = 64;
    options.log = log;
    options.db.compression = {Compression::None()};
  }

  MemoryFileSystem& files() const {
    return dynamic_cast<MemoryFileSystem&>(*options.db.file_system);
  }
  std::string Kept() const {
    return files().GetBytes("/db.old-1.kept").value_or(kNoList);
  }
  // nullopt deletes the key.
  void Write(const std::string& key, const std::optional<std::string>& value,
             int copies = Consistency::kQuorum) const {
    Call call = Set(key, value.value_or(""));
    if (!value.has_value()) call.kind = Call::Kind::kDelete;
    call.database = cluster::Database::kEventual;
    call.level = {.read = copies, .write = copies};
    ASSERT_OK(Submit(*member, call));
  }
  std::vector<std::string> Values(const std::string& key) const {
    Call call = Get(key);
    call.database = cluster::Database::kEventual;
    call.all_versions = true;
    return Submit(*member, call).value().values;
  }
  int CountKeys() const {
    int count = 0;
    for (int i = 0; i < kKeys; ++i) {
      if (Values(absl::StrCat(i)).size() == 1) ++count;
    }
    return count;
  }
  void RestartAndSettle() {
    member.reset();
    member = Open();
    ASSERT_NE(member, nullptr);
    ASSERT_OK(member->AwaitSettled(kDeadline));
  }

  std::shared_ptr<Lines> log = std::make_shared<Lines>();
  std::unique_ptr<Member> member;
};

// Three servers in three data centres. The third is cut off and replaced.
class ReplacedServerTest : public testing::Test {
 protected:
  void SetUp() override {
    for (Server* const server : {&first_, &second_, &third_}) {
      server->options.servers = {ports_[0].address(), ports_[1].address(),
                                 ports_[2].address()};
    }
    first_.options.data_center = "a";
    second_.options.data_center = "b";
    third_.options.data_center = "c";
    for (Server* const server : {&first_, &second_, &third_}) {
      server->member = server->Open();
    }
    ASSERT_OK(third_.member->AwaitSettled(kDeadline));
    for (const char* key : {"same", "deleted here", "deleted there", "set here",
                            "set there", "set in both"}) {
      third_.Write(key, "old", Consistency::kAll);
    }
  }
  void CutOff(bool drop) const {
    third_.member->SetFault(1, {.drop = drop});
    third_.member->SetFault(2, {.drop = drop});
    // SetFault returns early, but takes effect before the server's next send.
    first_.member->SetFault(3, {.drop = drop});
    second_.member->SetFault(3, {.drop = drop});
  }
  void WriteOnBothSidesAndReplace() const {
    CutOff(true);
    first_.Write("deleted here", std::nullopt);
    first_.Write("set here", "here");
    third_.Write("deleted there", std::nullopt, 1);
    third_.Write("set there", "there", 1);
    ASSERT_TRUE(Await([this] {
      return Change(*first_.member,
                    {.kind = cluster::MapChange::Kind::kReplace, .server = 3})
          .ok();
    }));
  }
  void HealAndAwaitFailure() const {
    CutOff(false);
    ASSERT_TRUE(Await([this] { return !third_.member->failure().ok(); }));
    EXPECT_THAT(std::string(third_.member->failure().message()),
                HasSubstr("--rejoin 3: that also hands over the eventual"));
  }
  void RejoinAndExpectBothSides() {
    third_.options.rejoin = 3;
    third_.RestartAndSettle();
    EXPECT_THAT(first_.Values("same"), ElementsAre("old"));
    EXPECT_THAT(first_.Values("deleted here"), IsEmpty());
    EXPECT_THAT(first_.Values("deleted there"), IsEmpty());
    EXPECT_THAT(first_.Values("set here"), ElementsAre("here"));
    EXPECT_THAT(first_.Values("set there"), ElementsAre("there"));
    EXPECT_OK(DB::OpenReadOnly(third_.options.db, kOld));
  }
  bool Sweep() const {
    const auto done = std::make_shared<std::promise<bool>>();
    std::future<bool> result = done->get_future();
    first_.member->Sweep(kDeadline, [done](const absl::Status& status) {
      done->set_value(status.ok());
    });
    return result.get();
  }

  const ReservedPort ports_[4] = {
      ReservedPort("127.0.0.1"), ReservedPort("127.0.0.1"),
      ReservedPort("127.0.0.1"), ReservedPort("127.0.0.1")};
  Server first_{ports_[0].address()};
  Server second_{ports_[1].address()};
  Server third_{ports_[2].address()};
};

TEST_F(ReplacedServerTest, HandsOverWhatItHasAcknowledgedAlone) {
  ASSERT_TRUE(Await([this] { return Sweep(); }));  // It takes part in this one.
  WriteOnBothSidesAndReplace();
  first_.Write("set in both", "here");
  third_.Write("set in both", "there", 1);
  for (int i = 0; i < kKeys; ++i) {
    third_.Write(absl::StrCat(i), "v", Consistency::kLocalQuorum);
  }
  HealAndAwaitFailure();
  RejoinAndExpectBothSides();
  EXPECT_EQ(first_.CountKeys(), kKeys);
  EXPECT_THAT(first_.Values("set in both"),
              UnorderedElementsAre("here", "there"));
  EXPECT_EQ(third_.Kept(), kNoList);
}

TEST_F(ReplacedServerTest, BringsNoKeyBackThatWasDeletedAndSwept) {
  WriteOnBothSidesAndReplace();
  Server fourth(ports_[3].address());
  fourth.options.partitions.reset();
  fourth.options.join = ports_[0].address();
  fourth.options.data_center = "c";
  fourth.RestartAndSettle();
  const auto is_swept = [](const Server& server) {
    const auto records = server.Records();
    const cluster::StoredVersions set =
        cluster::DecodeVersions(records.at(cluster::VersionsKey("set here")))
            .value();
    return !records.contains(cluster::VersionsKey("deleted here")) &&
           !set.record.clock.LastEventOf(3).has_value();
  };
  ASSERT_TRUE(Await([&] {
    return Sweep() && is_swept(first_) && is_swept(second_) && is_swept(fourth);
  }));
  HealAndAwaitFailure();  // Its last map names that sweep.
  RejoinAndExpectBothSides();
  // The sweep has also removed the old write of "set here" from the clock.
  EXPECT_THAT(third_.Kept(), HasSubstr("key deleted here\n"));
  EXPECT_THAT(third_.Kept(), HasSubstr("key set here\n"));
  EXPECT_THAT(third_.log->text(), HasSubstr("the cluster may lack: 2."));
  EXPECT_THAT(third_.log->text(), HasSubstr("See /db.old-1.kept"));
}

// A single server. The test makes its old directory, which saves the seconds
// until a server can be replaced. That server was never told.
class PendingHandOverTest : public testing::Test {
 protected:
  void SetUp() override {
    server_.RestartAndSettle();
    server_.Write("same", "old");
    Options options = server_.options.db;
    options.create_if_missing = true;
    old_ = DB::Open(options, kOld).value();
    const std::shared_ptr<const cluster::Map> map = server_.member->map();
    ASSERT_OK(cluster::StorePlace(
        *old_, {.directory = map->servers[0].directory, .map = map}));
    for (const auto& [key, record] : server_.Records()) {
      ASSERT_OK(old_->Put({}, key, record));
    }
    const cluster::EventId event = {.actor = {.server = 1, .number = 1},
                                    .count = 1};
    for (int i = 0; i < kKeys; ++i) {
      cluster::StoredVersions copy;
      copy.record.clock = cluster::VectorClock(event);
      copy.record.versions.push_back(
          {.event = event,
           .value = absl::StrCat("<value ", i, ">", std::string(300, 'v'))});
      ASSERT_OK(old_->Put({}, cluster::VersionsKey(absl::StrCat(i)),
                          cluster::EncodeVersions(copy)));
    }
    ASSERT_OK(MarkPending(server_.files(), kOld));
  }
  void ExpectOnlyNamed(const std::string& flaw) {
    old_.reset();
    server_.RestartAndSettle();
    EXPECT_EQ(server_.CountKeys(), 0);
    EXPECT_THAT(server_.Kept(), HasSubstr("key 7\n"));
    EXPECT_THAT(
        server_.log->text(),
        HasSubstr(flaw + ", so its eventual writes are not handed over"));
    EXPECT_THAT(server_.log->text(), HasSubstr("the cluster may lack: 300."));
  }

  const ReservedPort port_{"127.0.0.1"};
  Server server_{port_.address()};
  std::unique_ptr<DB> old_;
};

TEST_F(PendingHandOverTest, TheNextStartFinishesAnInterruptedHandOver) {
  old_.reset();
  std::atomic<int> offers = 0;
  HandOver interrupted(
      {.options = server_.options,
       .map = [this] { return server_.member->map(); },
       .submit =
           [&](Call call, absl::Duration timeout, Member::Done done) {
             if (++offers > 10) return done(absl::UnavailableError("cut off"));
             server_.member->Submit(std::move(call), timeout, std::move(done));
           }});
  interrupted.Start();
  ASSERT_TRUE(Await(
      [&] { return absl::StrContains(interrupted.Describe(), "cut off"); }));
  interrupted.Stop();
  EXPECT_THAT(server_.log->text(), HasSubstr("/db.old-1 has not finished"));
  const int before = server_.CountKeys();
  EXPECT_GT(before, 0);
  EXPECT_LE(before, 10);

  server_.RestartAndSettle();
  EXPECT_EQ(server_.CountKeys(), kKeys);
  EXPECT_THAT(server_.log->text(),
              HasSubstr(absl::StrCat("handed over: ", kKeys - before, "\n")));
  EXPECT_EQ(server_.Kept(), kNoList);
  EXPECT_EQ(server_.files().GetBytes("/db.old-1.pending").status().code(),
            absl::StatusCode::kDataLoss);
}

TEST_F(PendingHandOverTest, AnOfferThatFailsHoldsUpNoOther) {
  old_.reset();
  std::atomic<bool> is_full = true;
  std::string first_key;
  const auto submit = [&](Call call, absl::Duration timeout,
                          Member::Done done) {
    if (first_key.empty() && call.key != "same") first_key = call.key;
    if (is_full && call.key == first_key) {
      return done(absl::UnavailableError("the disk is full"));
    }
    server_.member->Submit(std::move(call), timeout, std::move(done));
  };
  HandOver hand_over({.options = server_.options,
                      .map = [this] { return server_.member->map(); },
                      .submit = submit});
  hand_over.Start();
  ASSERT_TRUE(Await([&] { return server_.CountKeys() == kKeys - 1; }));
  EXPECT_THAT(hand_over.Describe(), HasSubstr("the disk is full"));
  EXPECT_THAT(server_.log->text(), HasSubstr("the disk is full"));
  is_full = false;
  ASSERT_TRUE(Await([&] { return hand_over.Describe().empty(); }));
  EXPECT_EQ(server_.CountKeys(), kKeys);
}

TEST(HandOver, OnlyAMissingPermissionWithoutRejoinCountsAsNothingPending) {
  const auto is_pending = [](int error, int rejoin) {
    MemberOptions options = Directory("").options;
    const auto files =
        std::make_shared<FaultInjectionFileSystem>(options.db.file_system);
    files->Arm({.op = FileOp::kList, .sticky = true, .error_number = error});
    options.db.file_system = files;
    options.rejoin = rejoin;
    HandOver hand_over({.options = options, .map = nullptr, .submit = nullptr});
    hand_over.Start();
    const bool waits = !hand_over.Describe().empty();
    files->DisarmAll();
    EXPECT_TRUE(Await([&] { return hand_over.Describe().empty(); }));
    return waits;
  };
  EXPECT_TRUE(is_pending(EIO, 0));
  EXPECT_TRUE(is_pending(EACCES, 3));
  EXPECT_FALSE(is_pending(EACCES, 0));
}

TEST_F(PendingHandOverTest, APendingHandOverSurvivesAPowerCut) {
  ASSERT_OK(old_->Flush());
  server_.options.db.file_system =
      server_.files().CrashImageNow(CrashPolicy::SyncedOnly());
  server_.RestartAndSettle();
  EXPECT_EQ(server_.CountKeys(), kKeys);
}

TEST_F(PendingHandOverTest, TheKeysOfAChangedDirectoryAreOnlyNamed) {
  ASSERT_OK(old_->Put({}, "schanged", ""));
  ExpectOnlyNamed("was written with --force");
}

TEST_F(PendingHandOverTest, TheKeysOfAnOldCopyAreOnlyNamed) {
  ASSERT_OK(
      cluster::StorePlace(*old_, {.failure = absl::DataLossError("old")}));
  ExpectOnlyNamed("is an old copy, or has lost writes");
}

TEST_F(PendingHandOverTest, DamageCostsOnlyItsHashSlots) {
  ASSERT_OK(old_->Flush());
  old_.reset();
  for (const std::string& file : server_.files().Files()) {
    const size_t at =
        server_.files().GetBytes(file).value_or("").find("<value 2>");
    if (at == std::string::npos) continue;
    ASSERT_OK(server_.files().FlipBit(file, 8 * at));
  }
  server_.RestartAndSettle();
  EXPECT_GT(server_.CountKeys(), kKeys / 2);
  EXPECT_THAT(server_.Kept(),
              HasSubstr(absl::StrCat("unreadable slot ",
                                     cluster::HashSlotOf("2"), "\n")));
  EXPECT_THAT(server_.log->text(), HasSubstr("It is corrupt"));
}

TEST_F(PendingHandOverTest, AMissingDirectoryHoldsUpNoOther) {
  old_.reset();
  ASSERT_OK(MarkPending(server_.files(), "/db.old-2"));
  server_.RestartAndSettle();
  EXPECT_EQ(server_.CountKeys(), kKeys);
  EXPECT_THAT(server_.log->text(), HasSubstr("/db.old-2 cannot be used"));
}

}  // namespace
}  // namespace lissom::hand_over_test
