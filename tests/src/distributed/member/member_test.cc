// Members with real sockets and threads, on file systems in memory.
#include "src/distributed/member/member.h"

#include <functional>
#include <future>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/src/distributed/member/reserved_port.h"
#include "tests/src/distributed/member/test_member.h"
#include "tests/support/expect_ok.h"

namespace lissom::member_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

// --- One server --------------------------------------------------------------

TEST(Member, AServerOfOneKeepsItsKeysAtAnotherAddress) {
  Directory directory("127.0.0.1:0");
  std::unique_ptr<Member> member = directory.Open();
  ASSERT_NE(member, nullptr);
  EXPECT_TRUE(member->ready());
  EXPECT_EQ(CallOnce(*member, Set("k", "v"))->number, 1);
  EXPECT_EQ(CallOnce(*member, Get("k"))->value, "v");
  EXPECT_OK(member->Close());
  EXPECT_TRUE(absl::IsCancelled(CallOnce(*member, Get("k")).status()));
  EXPECT_OK(member->Close());

  directory.options.address = "127.0.0.2:0";
  member = directory.Open();
  ASSERT_NE(member, nullptr);
  EXPECT_EQ(CallOnce(*member, Get("k"))->value, "v");
  EXPECT_EQ(member->self(), 1u);
  ASSERT_EQ(member->servers().size(), 1u);
  EXPECT_THAT(member->servers()[0].address, StartsWith("127.0.0.2:"));
  EXPECT_NE(member->servers()[0].address, "127.0.0.2:0");
  EXPECT_THAT(member->MissingLinks(), IsEmpty());
}

TEST(Member, ItsDatabaseHasNoAutomaticBlobFiles) {
  const Directory directory("127.0.0.1:0");
  const std::unique_ptr<Member> member = directory.Open();
  ASSERT_NE(member, nullptr);
  ASSERT_OK(member->Close());
  const auto file =
      directory.options.db.file_system->OpenForRead("/db/OPTIONS", {});
  ASSERT_OK(file);
  std::string scratch(size_t{16} << 10, '\0');
  const auto text = (*file)->Read(0, scratch.size(), scratch.data(), {});
  ASSERT_OK(text);
  EXPECT_THAT(std::string(*text), HasSubstr("min_blob_size = 0\n"));
}

TEST(Member, ADirectoryIsOpenedOnce) {
  const Directory directory("127.0.0.1:0");
  const std::unique_ptr<Member> first = directory.Open();
  ASSERT_NE(first, nullptr);
  const absl::Status second = Member::Open(directory.options).status();
  EXPECT_TRUE(absl::IsFailedPrecondition(second)) << second;
  EXPECT_OK(CallOnce(*first, Set("k", "v")));
}

TEST(Member, ATakenAddressLeavesNoDatabaseBehind) {
  const ReservedPort port("127.0.0.1");
  const std::unique_ptr<Member> first = Directory(port.address()).Open();
  ASSERT_NE(first, nullptr);
  const Directory other(port.address());
  const absl::Status status = Member::Open(other.options).status();
  EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
  EXPECT_THAT(std::string(status.message()), HasSubstr(port.address()));
  EXPECT_EQ(other.options.db.file_system->GetFileInfo("/db")->type,
            FileInfo::Type::kAbsent);
}

TEST(Member, RefusesImpossibleOptions) {
  Directory directory("otter:0");
  absl::Status status = Member::Open(directory.options).status();
  EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
  // Without a list, only the directory tells whether there is a cluster.
  directory.options.address = "127.0.0.1:0";
  directory.options.copies = 2;
  status = Member::Open(directory.options).status();
  EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
  EXPECT_THAT(std::string(status.message()),
              HasSubstr("the number of copies must be 1, 3, 5 or 7, not 2"));
  EXPECT_EQ(directory.options.db.file_system->GetFileInfo("/db")->type,
            FileInfo::Type::kAbsent);
}

// --- Three servers -----------------------------------------------------------

class ThreeMembers : public testing::Test {
 protected:
  ThreeMembers() {
    for (const std::string& address : addresses_) {
      directories_.emplace_back(address, addresses_).options.partitions = 64;
    }
    members_.resize(3);
  }

  void Start(cluster::ServerNumber server) {
    members_[server - 1] = directories_[server - 1].Open();
    ASSERT_NE(members_[server - 1], nullptr);
    EXPECT_EQ(member(server).self(), server);
  }
  void StartAll() {
    for (const cluster::ServerNumber server : {1, 2, 3}) Start(server);
  }
  Member& member(cluster::ServerNumber server) { return *members_[server - 1]; }

  const ReservedPort ports_[3] = {ReservedPort("127.0.0.1"),
                                  ReservedPort("127.0.0.2"),
                                  ReservedPort("127.0.0.3")};
  const std::vector<std::string> addresses_ = {
      ports_[0].address(), ports_[1].address(), ports_[2].address()};
  std::vector<Directory> directories_;
  std::vector<std::unique_ptr<Member>> members_;
};

TEST_F(ThreeMembers, WorkAsLongAsTwoAreThere) {
  StartAll();
  for (int i = 0; i < 20; ++i) {
    const std::string key = absl::StrCat("key", i);
    ASSERT_OK(Submit(member(1), Set(key, "1")));
    ASSERT_EQ(Submit(member(2), Get(key))->value, "1");
  }
  ASSERT_TRUE(Await([&] { return member(1).MissingLinks().empty(); }));

  EXPECT_OK(member(3).Close());
  const std::vector<cluster::ServerNumber> third = {3};
  ASSERT_TRUE(Await([&] { return member(1).MissingLinks() == third; }));
  for (int i = 0; i < 20; ++i) {
    const std::string key = absl::StrCat("key", i);
    ASSERT_OK(Submit(member(2), Set(key, "2")));
    ASSERT_EQ(Submit(member(1), Get(key))->value, "2");
  }

  EXPECT_OK(member(2).Close());
  const absl::Status alone =
      CallOnce(member(1), Get("key0"), absl::Milliseconds(500)).status();
  EXPECT_TRUE(absl::IsUnavailable(alone)) << alone;

  // The list of servers is in the directory.
  members_[1].reset();
  directories_[1].options.servers.clear();
  Start(2);
  EXPECT_EQ(Submit(member(1), Get("key0"))->value, "2");
  EXPECT_EQ(Submit(member(2), Get("key19"))->value, "2");
}

TEST_F(ThreeMembers, CanBeCutFromEachOther) {
  StartAll();
  ASSERT_OK(Submit(member(1), Set("k", "v")));
  member(1).SetFault(2, {.drop = true});
  member(1).SetFault(3, {.drop = true});
  ASSERT_TRUE(Await([&] {
    return absl::IsUnavailable(
        CallOnce(member(1), Get("k"), absl::Milliseconds(100)).status());
  }));
  EXPECT_EQ(Submit(member(2), Get("k"))->value, "v");
  member(1).SetFault(2, {});
  member(1).SetFault(3, {});
  EXPECT_EQ(Submit(member(1), Get("k"))->value, "v");
}

// Server 3 could not check whether the new server is down.
TEST_F(ThreeMembers, DoNotReplaceAServerWhoseJoinTheyHadMissed) {
  StartAll();
  for (const auto& each : members_) {
    ASSERT_OK(each->AwaitSettled(kDeadline));
  }
  member(1).SetFault(3, {.drop = true});
  member(2).SetFault(3, {.drop = true});
  const ReservedPort port("127.0.0.4");
  const cluster::Server fourth = {
      .address = port.address(), .directory = 4, .weight = 0};
  ASSERT_OK(Change(member(1), {.joining = fourth}));
  ASSERT_EQ(member(3).map()->Find(4), nullptr);

  const auto answer = std::make_shared<std::promise<absl::Status>>();
  member(3).Change(
      {.kind = cluster::MapChange::Kind::kReplace, .server = 4}, kDeadline,
      [answer](absl::Status status) { answer->set_value(std::move(status)); });
  member(1).SetFault(3, {});
  member(2).SetFault(3, {});
  EXPECT_THAT(answer->get_future().get().ToString(),
              HasSubstr("the map has changed"));
  EXPECT_NE(member(3).map()->Find(4), nullptr);
}

TEST_F(ThreeMembers, AreNotSettledAfterAChangeThatTheyHaveMissed) {
  StartAll();
  for (const auto& each : members_) {
    ASSERT_OK(each->AwaitSettled(kDeadline));
  }
  member(1).SetFault(3, {.drop = true});
  member(2).SetFault(3, {.drop = true});
  const ReservedPort port("127.0.0.4");
  const cluster::Server fourth = {.address = port.address(), .directory = 4};
  ASSERT_OK(Change(member(1), {.joining = fourth}));
  EXPECT_EQ(member(3).AwaitSettled(absl::ZeroDuration()).code(),
            absl::StatusCode::kUnavailable);
}

TEST_F(ThreeMembers, TakeACorrectedListUntilTheClusterExists) {
  MemberOptions& options = directories_[0].options;
  const MemberOptions right = options;
  std::swap(options.servers[0], options.servers[1]);
  options.partitions = 128;
  members_[0] = directories_[0].Open();
  ASSERT_NE(members_[0], nullptr);
  EXPECT_EQ(member(1).self(), 2u);
  EXPECT_FALSE(member(1).ready());
  EXPECT_TRUE(absl::IsUnavailable(CallOnce(member(1), Get("k")).status()));
  EXPECT_THAT(member(1).MissingLinks(), ElementsAre(1, 3));
  members_[0].reset();

  options = right;
  StartAll();
  EXPECT_OK(Submit(member(1), Set("k", "v")));
}

TEST_F(ThreeMembers, TakeANewRackAndNameAtARestart) {
  directories_[0].options.rack = "old";
  StartAll();
  ASSERT_OK(Submit(member(1), Set("k", "v")));
  members_[0].reset();
  MemberOptions& options = directories_[0].options;
  options.rack = "new";
  options.advertise = options.servers[0] =
      "localhost" + options.address.substr(options.address.find(':'));
  Start(1);
  ASSERT_TRUE(Await([&] { return member(2).servers()[0].rack == "new"; }));
  EXPECT_EQ(member(2).servers()[0].address, options.advertise);
  EXPECT_EQ(Submit(member(1), Get("k"))->value, "v");
}

TEST_F(ThreeMembers, RefuseOptionsThatTheDirectoryContradicts) {
  StartAll();
  ASSERT_OK(Submit(member(1), Set("k", "v")));
  for (std::unique_ptr<Member>& member : members_) member.reset();

  struct Row {
    std::string words;  // Of the message.
    std::function<void(MemberOptions&)> change;
  };
  const std::vector<Row> rows = {
      {"and the list now is", [](auto& o) { o.servers = {o.address}; }},
      {"with 3 copies of 64 partitions, not with 1 of 64",
       [](auto& o) { o.copies = 1; }},
      {"with 3 copies of 64 partitions, not with 3 of 128",
       [](auto& o) { o.partitions = 128; }},
      {"name a port other than 0",
       [](auto& o) {
         o.servers.clear();
         o.address = "127.0.0.1:0";
       }},
  };
  for (const Row& row : rows) {
    MemberOptions options = directories_[0].options;
    row.change(options);
    const absl::Status status = Member::Open(options).status();
    EXPECT_TRUE(absl::IsFailedPrecondition(status))
        << row.words << ": " << status;
    EXPECT_THAT(std::string(status.message()), HasSubstr(row.words));
  }
  Start(1);
}

}  // namespace
}  // namespace lissom::member_test
