#include "src/distributed/cluster/record/new_version.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster::new_version_test {
namespace {

// A server with its copy of one key.
class Server {
 public:
  explicit Server(uint32_t number)
      : actors_{.server = number, .start = 0, .next = [this] {
                  return ++last_number_;
                }} {}
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Returns the context after the put.
  Context Put(const std::string& value, const Context& seen) {
    return Keep(MakeVersion(copy, seen, {.value = value}, actors_));
  }
  Context PutPlain(const std::string& value) {
    return Keep(MakePlainVersion(copy, {.value = value}, actors_));
  }
  absl::Status TryPut(std::string value) {
    return MakeVersion(copy, {}, {.value = std::move(value)}, actors_).status();
  }
  void Take(const Server& other) {
    Receive(&copy, other.copy.record, actors_.server);
  }
  void BeginAgain() { actors_.start = ++last_number_; }
  void RepeatNumbers() { last_number_ = 0; }

  std::set<std::string> Values() const {
    std::set<std::string> values;
    for (const Version& version : copy.record.versions) {
      values.insert(version.value.value_or("(deleted)"));
    }
    return values;
  }
  Context SeenNow() const { return {.clock = copy.record.clock}; }
  size_t ActorCount() const { return copy.record.clock.last_events().size(); }

  StoredVersions copy;

 private:
  Context Keep(absl::StatusOr<NewVersion> made) {
    EXPECT_OK(made);
    copy = std::move(made->copy);
    return made->context;
  }

  uint64_t last_number_ = 0;
  Actors actors_;
};

using Values = std::set<std::string>;

TEST(MakeVersion, ReplacesWhatTheContextCovers) {
  Server server(1);
  const Context seen = server.Put("old", {});
  server.Put("unseen", {});
  server.Put("new", seen);
  EXPECT_EQ(server.Values(), (Values{"new", "unseen"}));
  server.Put("all", server.SeenNow());
  EXPECT_EQ(server.Values(), Values{"all"});
}

// The clock of the record would cover the other version as well.
TEST(MakeVersion, AWriterNeverReplacesWhatItHasNotSeen) {
  Server server(1);
  server.Put("unseen", {});
  const Context first = server.Put("mine 1", {});
  const Context second = server.Put("mine 2", first);
  server.Put("mine 3", second);
  EXPECT_EQ(server.Values(), (Values{"mine 3", "unseen"}));
}

TEST(MakeVersion, ContinuesUnderOneActor) {
  Server server(1);
  for (const char* value : {"a", "b", "c"}) server.PutPlain(value);
  EXPECT_EQ(server.copy.record.clock.last_events(),
            (std::vector<EventId>{{{1, 1}, 3}}));
}

TEST(MakeVersion, DrawsANewActorAfterARestart) {
  Server server(1);
  server.PutPlain("a");
  server.BeginAgain();
  server.PutPlain("b");
  EXPECT_EQ(server.ActorCount(), 2u);
}

TEST(MakeVersion, DrawsANewActorIfTheCopyWasMissing) {
  Server server(1);
  Server other(2);
  server.PutPlain("a");
  other.Take(server);
  server.copy = {};
  server.Take(other);
  server.PutPlain("b");
  EXPECT_EQ(server.ActorCount(), 2u);
}

TEST(MakeVersion, DrawsANewActorIfOthersKnewMoreOfItsEvents) {
  Server server(1);
  Server other(2);
  server.PutPlain("a");
  const StoredVersions old = server.copy;
  server.PutPlain("b");
  other.Take(server);
  server.copy = old;
  server.Take(other);
  server.PutPlain("c");
  EXPECT_EQ(server.ActorCount(), 2u);
}

TEST(MakeVersion, NeverContinuesALaterActorThanItsOwn) {
  Server server(1);
  server.copy.record.clock = VectorClock(EventId{{1, 100}, 3});
  server.PutPlain("a");
  server.PutPlain("b");
  EXPECT_EQ(server.copy.record.clock.last_events(),
            (std::vector<EventId>{{{1, 1}, 1}, {{1, 2}, 1}, {{1, 100}, 3}}));
}

TEST(MakeVersion, NoticesAActorThatComesTwice) {
  Server server(1);
  server.PutPlain("a");
  server.BeginAgain();
  server.RepeatNumbers();
  EXPECT_TRUE(absl::IsInternal(server.TryPut("b")));
}

TEST(MakeVersion, RefusesAPutThatLeavesTooMuch) {
  Server server(1);
  for (size_t i = 0; i < kMaxVersions; ++i) server.Put(std::to_string(i), {});
  EXPECT_TRUE(absl::IsFailedPrecondition(server.TryPut("one more")));

  Server large(2);
  large.Put(std::string(kMaxVersionsBytes - 1, 'x'), {});
  EXPECT_OK(large.TryPut("y"));
  EXPECT_TRUE(absl::IsFailedPrecondition(large.TryPut("yy")));

  large.Take(server);
  EXPECT_EQ(large.Values().size(), kMaxVersions + 1);
  large.PutPlain("reconciled");
}

TEST(PlainCall, ReplacesWhatItsOwnersReport) {
  Server server(1);
  Server behind(2);
  server.PutPlain("old");
  behind.Take(server);
  behind.PutPlain("new");
  server.Take(behind);
  EXPECT_EQ(server.Values(), Values{"new"});
}

}  // namespace
}  // namespace lissom::cluster::new_version_test
