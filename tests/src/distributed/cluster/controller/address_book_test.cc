// Servers that move. Each process is a ClusterView, whose handshakes and
// heartbeats the test carries by address. The map keeps the old addresses
// throughout.
#include "src/distributed/cluster/controller/address_book.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"
#include "src/distributed/cluster/controller/cluster_view.h"
#include "tests/src/distributed/cluster/map/created_map.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::address_book_test {
namespace {

using ::testing::HasSubstr;
using Addresses = std::vector<std::string>;

class AddressBookTest : public testing::Test {
 protected:
  struct Directory {
    ServerNumber server = 0;
    std::string heartbeats = {};
  };
  struct Process {
    Directory directory;
    std::unique_ptr<ClusterView> cluster_view;
  };

  AddressBookTest() {
    Options options;
    options.create_if_missing = true;
    options.file_system = std::make_shared<MemoryFileSystem>();
    options.info_log = std::make_shared<NullLogger>();
    db_ = DB::Open(options, "/db").value();
    for (const Server& server : map_.servers) {
      Start({.server = server.number}, server.address);
    }
    Run(3);
    EXPECT_TRUE(AreLinked({"s1", "s2", "s3"}));
  }

  void Start(const Directory& directory, const std::string& address,
             const Addresses& contacts = {}) {
    const std::string key = ClusterView::kHeartbeatsKey;
    EXPECT_OK((directory.heartbeats.empty()
                   ? db_->Delete({}, key)
                   : db_->Put({}, key, directory.heartbeats)));
    auto cluster_view = std::make_unique<ClusterView>(
        Membership::Options{.directory = directory.server,
                            .map = std::make_shared<const Map>(map_)},
        [] {}, AddressBook::Options{.address = address, .contacts = contacts});
    EXPECT_OK(cluster_view->LoadHeartbeats(*db_, now_));
    processes_[address] = {directory, std::move(cluster_view)};
  }
  Directory Stop(const std::string& address) {
    BreakLinks([&](const Link& link) {
      return link.from == address || link.to == address;
    });
    return processes_.extract(address).mapped().directory;
  }
  Directory CopyOf(const std::string& address) {
    return processes_.at(address).directory;
  }
  ClusterView& At(const std::string& address) {
    return *processes_.at(address).cluster_view;
  }
  std::string ProblemAt(const std::string& address) {
    return std::string(At(address).NotReadyError().message());
  }

  // Whether each of these has a link to the others.
  bool AreLinked(const Addresses& addresses) const {
    size_t count = 0;
    const std::set<std::string> all(addresses.begin(), addresses.end());
    for (const Link& link : links_) {
      if (all.contains(link.from) && all.contains(link.to)) ++count;
    }
    return count == all.size() * (all.size() - 1);
  }

  void Run(int seconds) {
    for (int step = 0; step < 2 * seconds; ++step) {
      now_ += absl::Milliseconds(500);
      for (auto& [address, process] : processes_) {
        ClusterView& cluster_view = *process.cluster_view;
        if (!cluster_view.failure().ok()) continue;
        cluster_view.addresses().Step(now_);
        if (!cluster_view.ready() &&
            cluster_view.MayBegin(now_, absl::Seconds(5))) {
          cluster_view.Begin(now_);
        }
        for (const Server& to : cluster_view.addresses().Links()) {
          Connect(address, to);
        }
        if (step % 2 == 0) SendHeartbeat(address);
      }
    }
  }

  Map map_ = CreatedMap(3);
  int broken_links_ = 0;

 private:
  struct Link {
    std::string from;
    std::string to;
    ServerNumber sender = 0;
    ServerNumber receiver = 0;
  };

  template <typename Predicate>
  void BreakLinks(Predicate is_broken) {
    std::erase_if(links_, [&](const Link& link) {
      if (!is_broken(link)) return false;
      At(link.from).SetLinked(link.receiver, false, now_);
      ++broken_links_;
      return true;
    });
  }

  void Connect(const std::string& from, const Server& to) {
    const auto is_own = [&](const Link& link) {
      return link.from == from && link.receiver == to.number;
    };
    BreakLinks([&](const Link& link) {
      return is_own(link) && link.to != to.address;
    });
    if (std::any_of(links_.begin(), links_.end(), is_own) ||
        !processes_.contains(to.address) || !At(to.address).failure().ok()) {
      return;
    }
    Hello hello = At(from).OwnHello();
    hello.wanted = to.number;
    const absl::Status refusal = At(to.address).Handshake(hello, now_);
    const Hello answer = At(to.address).OwnHello();
    if (!refusal.ok())
      return At(from).TakeRefusal(to.number, refusal, answer.map);
    BreakLinks([&](const Link& link) {
      return link.to == to.address && link.sender == hello.server;
    });
    if (!At(from).Handshake(answer, now_).ok()) return;
    EXPECT_EQ(answer.server, to.number);
    links_.push_back({from, to.address, hello.server, to.number});
    At(from).SetLinked(to.number, true, now_);
  }

  void SendHeartbeat(const std::string& from) {
    const HeartbeatTable::Heartbeat heartbeat = At(from).NextHeartbeat(random_);
    if (heartbeat.receivers.empty()) return;
    processes_.at(from).directory.heartbeats = heartbeat.stored;
    for (const Link& link : links_) {
      if (link.from != from) continue;
      At(link.to).TakeHeartbeats(link.sender, heartbeat.heartbeats, now_);
    }
  }

  std::unique_ptr<DB> db_;
  Random random_{1};
  absl::Duration now_ = absl::Seconds(100);
  std::map<std::string, Process> processes_;  // By address.
  std::vector<Link> links_;
};

TEST_F(AddressBookTest, ServersMoveInTurn) {
  for (const std::string number : {"1", "2", "3"}) {
    // The map stays old here, so the last one needs the address of another.
    Start(Stop("s" + number), "t" + number, {"t1", "t2"});
    Run(3);
    EXPECT_THAT(ProblemAt("t" + number), HasSubstr("may still run at s"));
    Run(12);
    EXPECT_TRUE(At("t" + number).ready()) << ProblemAt("t" + number);
  }
  EXPECT_TRUE(AreLinked({"t1", "t2", "t3"}));
}

// Also if they get each other's addresses, in any order.
TEST_F(AddressBookTest, AllServersMoveAtOnce) {
  Addresses before = {"s1", "s2", "s3"};
  for (const Addresses& after : std::vector<Addresses>{{"t1", "t2", "t3"},
                                                       {"s2", "s1", "s3"},
                                                       {"s2", "s3", "s1"},
                                                       {"s3", "t2", "s2"}}) {
    const std::vector<Directory> directories = {
        Stop(before[0]), Stop(before[1]), Stop(before[2])};
    for (size_t i = 0; i < 3; ++i) Start(directories[i], after[i], after);
    Run(15);
    ASSERT_TRUE(AreLinked(after)) << after[0] << after[1] << after[2];
    before = after;
  }
}

TEST_F(AddressBookTest, AServerMayTakeTheAddressOfOneThatIsDown) {
  Stop("s1");
  Start(Stop("s2"), "s1");
  Run(15);
  EXPECT_TRUE(AreLinked({"s1", "s3"}));
  broken_links_ = 0;
  Run(10);
  EXPECT_EQ(broken_links_, 0);
}

TEST_F(AddressBookTest, ASecondProcessIsStoppedAndDisturbsNoLink) {
  Start(CopyOf("s2"), "copy");
  for (int i = 0; i < 10; ++i) {
    Run(1);
    ASSERT_FALSE(At("copy").ready());
  }
  EXPECT_TRUE(absl::IsDataLoss(At("copy").failure()));
  EXPECT_THAT(ProblemAt("copy"), HasSubstr("server 2 at copy is an old copy"));
  EXPECT_EQ(broken_links_, 0);
}

TEST_F(AddressBookTest, TwoCopiesThatStartTogetherDoNotBothWork) {
  const Directory directory = Stop("s2");
  Run(10);
  // Each reaches another server first.
  const Directory first = Stop("s1");
  Start(directory, "a");
  Run(1);
  const Directory third = Stop("s3");
  const Directory waiting = Stop("a");
  Start(first, "s1");
  Start(directory, "b");
  Run(6);
  Start(third, "s3");
  Start(waiting, "a");
  for (int i = 0; i < 30; ++i) {
    Run(1);
    ASSERT_FALSE(At("a").ready() && At("b").ready());
  }
  Stop("a");
  Run(15);
  EXPECT_TRUE(AreLinked({"s1", "b", "s3"}));
}

TEST_F(AddressBookTest, AnOldCopyIsFoundWhenAllHaveMoved) {
  const Directory old = CopyOf("s3");
  Run(3);
  const Addresses list = {"t1", "t2", "t3"};
  const std::vector<Directory> directories = {Stop("s1"), Stop("s2"), old};
  Stop("s3");
  for (size_t i = 0; i < 3; ++i) Start(directories[i], list[i], list);
  Run(20);
  EXPECT_TRUE(absl::IsDataLoss(At("t3").failure()));
  EXPECT_TRUE(AreLinked({"t1", "t2"}));
}

TEST_F(AddressBookTest, AMovedServerThatFindsNoOtherDoesNotWork) {
  Stop("s1");
  Stop("s3");
  Start(Stop("s2"), "t2");
  Run(30);
  EXPECT_FALSE(At("t2").ready());
  EXPECT_THAT(ProblemAt("t2"), HasSubstr("server 2 has moved to t2"));
}

}  // namespace
}  // namespace lissom::cluster::address_book_test
