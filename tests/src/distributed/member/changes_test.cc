// Servers come and go, over TCP, while clients write.
#include <atomic>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/src/distributed/member/reserved_port.h"
#include "tests/src/distributed/member/test_member.h"
#include "tests/support/expect_ok.h"

namespace lissom::changes_test {
namespace {

using cluster::MapChange;
using cluster::ServerNumber;
using ::testing::HasSubstr;

// A client that writes "key0", "key1" and so on, each until it is acknowledged.
class Writer {
 public:
  explicit Writer(Member& member)
      : thread_([this, &member] {
          while (!stopped_) {
            const std::string number = absl::StrCat(keys_);
            if (Submit(member, Set("key" + number, number)).ok()) ++keys_;
          }
        }) {}
  // Returns how many keys there are.
  int Stop() {
    stopped_ = true;
    thread_.join();
    return keys_;
  }

 private:
  std::atomic<bool> stopped_ = false;
  int keys_ = 0;
  std::thread thread_;
};

class MemberChanges : public testing::Test {
 protected:
  // At the address of server `port`, which may not run any more.
  Directory& NewDirectory(size_t port) {
    while (ports_.size() <= port) {
      ports_.push_back(std::make_unique<ReservedPort>(
          absl::StrCat("127.0.0.", ports_.size() + 1)));
    }
    directories_.push_back(
        std::make_unique<Directory>(ports_[port]->address()));
    directories_.back()->options.partitions = 64;
    return *directories_.back();
  }
  // A new server that joins through `member`.
  std::unique_ptr<Member> Join(size_t port, const Member& through) {
    MemberOptions& options = NewDirectory(port).options;
    options.partitions.reset();
    options.join = through.map()->Find(through.self())->address;
    std::unique_ptr<Member> member = directories_.back()->Open();
    EXPECT_OK(member->AwaitReady(kDeadline));
    return member;
  }
  // Asks for all of them at once.
  static void ExpectKeys(int count, Member& member) {
    std::vector<std::future<absl::StatusOr<cluster::Reply>>> replies;
    replies.reserve(count);
    for (int i = 0; i < count; ++i) {
      replies.push_back(Begin(member, Get(absl::StrCat("key", i)), kDeadline));
    }
    for (int i = 0; i < count; ++i) {
      const absl::StatusOr<cluster::Reply> reply = replies[i].get();
      ASSERT_OK(reply);
      ASSERT_EQ(reply->value, absl::StrCat(i));
    }
  }
  // Creates a cluster of three.
  std::vector<std::unique_ptr<Member>> StartThree(int copies = 3) {
    std::vector<std::string> list;
    for (const size_t port : {0, 1, 2}) {
      list.push_back(NewDirectory(port).options.address);
    }
    std::vector<std::unique_ptr<Member>> members;
    for (const auto& directory : directories_) {
      directory->options.servers = list;
      directory->options.copies = copies;
      members.push_back(directory->Open());
    }
    for (const std::unique_ptr<Member>& member : members) {
      EXPECT_OK(member->AwaitReady(kDeadline));
    }
    return members;
  }
  // Waits until `member` says so of another server.
  static void ExpectMissing(Member& member, const std::string& words) {
    EXPECT_TRUE(Await([&] {
      const absl::Status left = member.AwaitSettled(absl::ZeroDuration());
      return absl::IsUnavailable(left) &&
             absl::StrContains(left.message(), words);
    })) << words;
  }
  static void AwaitSettled(Member& member) {
    const absl::Status settled = member.AwaitSettled(kDeadline);
    ASSERT_OK(settled);
  }

  std::vector<std::unique_ptr<ReservedPort>> ports_;
  std::vector<std::unique_ptr<Directory>> directories_;
};

TEST_F(MemberChanges, AServerOfOneGrowsToThreeWhileAClientWrites) {
  const std::unique_ptr<Member> first = NewDirectory(0).Open();
  Writer writer(*first);
  const std::unique_ptr<Member> second = Join(1, *first);
  const std::unique_ptr<Member> third = Join(2, *second);
  AwaitSettled(*third);
  const int keys = writer.Stop();
  EXPECT_GT(keys, 0);
  EXPECT_EQ(third->map()->partitions[0].replicas().size(), 3u);
  for (Member* const member : {&*first, &*second, &*third}) {
    ExpectKeys(keys, *member);
  }
  // Each server has all of them.
  EXPECT_TRUE(Await([&] {
    const auto records = directories_[0]->Records();
    return records.size() == static_cast<size_t>(keys) &&
           records == directories_[1]->Records() &&
           records == directories_[2]->Records();
  }));
}

TEST_F(MemberChanges, ServersLeaveAreReplacedAndComeBack) {
  std::vector<std::unique_ptr<Member>> members = StartThree();
  Writer writer(*members[1]);

  // Server 4 joins, and server 3 leaves.
  members.push_back(Join(3, *members[1]));
  const absl::Status leaves =
      Change(*members[3], {.kind = MapChange::Kind::kLeave, .server = 3});
  ASSERT_OK(leaves);
  ASSERT_TRUE(Await([&] { return !members[2]->failure().ok(); }));
  EXPECT_TRUE(absl::IsCancelled(members[2]->failure()));
  members[2].reset();
  EXPECT_TRUE(
      absl::IsCancelled(Member::Open(directories_[2]->options).status()));

  // Server 1 is lost for good. Another one takes its address.
  members[0].reset();
  const MapChange replace = {.kind = MapChange::Kind::kReplace, .server = 1};
  EXPECT_THAT(std::string(Change(*members[1], replace).message()),
              HasSubstr("use LISSOM LEAVE 1"));
  ExpectMissing(*members[1], "server 1 is not connected");
  const std::string advice =
      "server 1 is down: start it, or use LISSOM REPLACE 1";
  ExpectMissing(*members[1], advice);
  EXPECT_EQ(Change(*members[1], {.kind = MapChange::Kind::kLeave, .server = 1}),
            absl::FailedPreconditionError(advice));
  ASSERT_TRUE(Await([&] { return Change(*members[1], replace).ok(); }));
  members[0] = Join(0, *members[3]);
  EXPECT_EQ(members[0]->self(), 5u);
  AwaitSettled(*members[0]);

  // Server 3 comes back, as a new one.
  MemberOptions& options = directories_[2]->options;
  options.rejoin = 3;
  members[2] = directories_[2]->Open();
  ASSERT_OK(members[2]->AwaitReady(kDeadline));
  EXPECT_EQ(members[2]->self(), 6u);
  AwaitSettled(*members[2]);
  const int keys = writer.Stop();
  for (const std::unique_ptr<Member>& member : members) {
    ExpectKeys(keys, *member);
  }
  EXPECT_EQ(options.db.file_system->GetFileInfo("/db.old-1")->type,
            FileInfo::Type::kDirectory);

  // The option may stay where it is.
  members[2].reset();
  members[2] = directories_[2]->Open();
  ASSERT_OK(members[2]->AwaitReady(kDeadline));
  EXPECT_EQ(members[2]->self(), 6u);
}

// Another server must not be thrown out because somebody starts an old copy of
// its directory. So the copy has to wait until the server is down.
TEST_F(MemberChanges, AnOldCopyComesBackAsANewServer) {
  std::vector<std::unique_ptr<Member>> members = StartThree();
  MemberOptions& options = directories_[2]->options;
  options.db.file_system =
      std::dynamic_pointer_cast<MemoryFileSystem>(options.db.file_system)
          ->Clone();
  Writer writer(*members[0]);
  members[2].reset();
  options.rejoin = 3;
  members[2] = directories_[2]->Open();
  EXPECT_EQ(members[2]->map(), nullptr);
  EXPECT_TRUE(Await([&] {
    return absl::StrContains(members[2]->refusal(), "server 3 is up, or was");
  }));
  ASSERT_OK(members[2]->AwaitReady(kDeadline));
  EXPECT_EQ(members[2]->self(), 4u);
  AwaitSettled(*members[2]);
  ExpectKeys(writer.Stop(), *members[2]);
  EXPECT_EQ(members[2]->map()->Find(3), nullptr);
}

TEST_F(MemberChanges, AServerWithTheOnlyCopyKeepsItsDirectory) {
  std::vector<std::unique_ptr<Member>> members = StartThree(/*copies=*/1);
  members[2].reset();
  MemberOptions& options = directories_[2]->options;
  options.rejoin = 3;
  const absl::Status refusal = Member::Open(options).status();
  EXPECT_TRUE(absl::IsFailedPrecondition(refusal)) << refusal;
  EXPECT_THAT(std::string(refusal.message()),
              HasSubstr("/db is left unchanged"));
  options.rejoin = 0;
  members[2] = directories_[2]->Open();
  ASSERT_OK(members[2]->AwaitReady(kDeadline));
  EXPECT_EQ(members[2]->self(), 3u);
}

}  // namespace
}  // namespace lissom::changes_test
