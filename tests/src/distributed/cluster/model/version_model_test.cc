// Do versions say exactly what has happened? A random search over the real
// Merge and MakeVersion.
//
// There are one key, three owners and two fallbacks. Messages are lost and
// late, servers lose what they have not synced, fallbacks hand their copies
// over, and sweeps remove what no version needs. Beside each copy stands the
// truth: the set of writes that it knows of. After every merge and every put
// the copy must have exactly the versions that these sets give. What a sweep
// has removed must never come back.
//
// Each rule can be left out, and then wrong copies must turn up.
#include <array>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "src/distributed/cluster/record/new_version.h"
#include "tests/src/distributed/cluster/model/find_wrong_seed.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::cluster::version_model_test {
namespace {

enum class Rule {
  kNone,
  kNewStart,     // V1: a actor ends when the worker begins again,
  kCopyStayed,   // and when the server's copy was missing or lacked events.
  kOwnWrite,     // The context of a put covers no version that was not seen.
  kSweepAll,     // A sweep waits for all messages, and for the fallbacks,
  kSweepSynced,  // and all servers sync what they have before it.
};

// A set, with one bit for each write of a history. The version of write n has
// the time n, and none has a value.
using Writes = uint64_t;

Writes VersionsOf(const StoredVersions& copy) {
  Writes writes = 0;
  for (const Version& version : copy.record.versions) {
    writes |= Writes{1} << version.time_ms;
  }
  return writes;
}

struct Copy {
  StoredVersions stored;
  Writes known = 0;
};

struct Server {
  uint32_t number = 0;
  Copy copy;
  Copy disk;                // What a power cut leaves.
  uint64_t start = 0;       // Of its worker.
  uint64_t last_drawn = 0;  // Of start numbers and actors.
};

// What a client has seen: the writes that its context's clock stands for, and
// its own one beside them.
struct Seen {
  Context context;
  Writes known = 0;
  Writes own = 0;
};

class Model {
 public:
  Model(uint64_t seed, Rule left_out) : random_(seed), left_out_(left_out) {
    uint32_t number = 0;
    for (Server& server : servers_) server.number = ++number;
  }

  // Whether all copies were right in one history.
  bool Run() {
    for (uint64_t steps = 5 + random_.Uniform(56); steps > 0; --steps) {
      Step();
      for (const Server& server : servers_) {
        if ((VersionsOf(server.copy.stored) & swept_) != 0) is_right_ = false;
      }
      if (!is_right_) return false;
    }
    return true;
  }

 private:
  static constexpr size_t kOwners = 3;  // The other servers are fallbacks.
  struct Message {
    size_t to;
    Copy copy;
  };

  bool Keeps(Rule rule) const { return left_out_ != rule; }
  Server& AnyServer() { return servers_[random_.Uniform(servers_.size())]; }

  void Step() {
    const uint64_t dice = random_.Uniform(100);
    if (dice < 35) {
      Put(AnyServer(), ChooseSeen());
    } else if (dice < 60) {
      if (!messages_.empty()) DeliverOne();
    } else if (dice < 68) {
      contexts_.push_back(Read());
    } else if (dice < 78) {  // Anti-entropy, or a move to another server.
      const Copy copy = AnyServer().copy;
      Take(AnyServer(), copy);
    } else if (dice < 86) {
      HintedHandoff(servers_[kOwners + random_.Uniform(2)]);
    } else if (dice < 90) {
      Sweep();
    } else if (dice < 94) {
      Server& server = AnyServer();
      server.disk = server.copy;
    } else {  // Power cut.
      Server& server = AnyServer();
      server.copy = server.disk;
      server.start = ++server.last_drawn;
    }
  }

  // A put after a read, a blind one, or one over all that the server has.
  Seen ChooseSeen() {
    const uint64_t dice = random_.Uniform(10);
    if (dice < 5 && !contexts_.empty()) {
      return contexts_[random_.Uniform(contexts_.size())];
    }
    return dice < 7 ? Seen() : SeenBy(AnyServer().copy);
  }
  static Seen SeenBy(const Copy& copy) {
    return {.context = {.clock = copy.stored.record.clock},
            .known = copy.known};
  }

  void Put(Server& server, const Seen& seen) {
    Copy& copy = server.copy;
    const Actors actors = {.server = server.number,
                           .start = Keeps(Rule::kNewStart) ? server.start : 0,
                           .next = [&server] { return ++server.last_drawn; }};
    if (!Keeps(Rule::kCopyStayed)) copy.stored.may_continue = true;
    const Writes write = Writes{1} << write_count_;
    const Writes left = VersionsOf(copy.stored) & ~(seen.known | seen.own);
    absl::StatusOr<NewVersion> made = MakeVersion(
        copy.stored, seen.context, {.time_ms = write_count_++}, actors);
    if (!made.ok()) return Fail();
    copy.stored = std::move(made->copy);
    copy.known |= seen.known | write;
    if (VersionsOf(copy.stored) != (left | write)) Fail();
    for (size_t owner = 0; owner < kOwners; ++owner) {
      if (random_.Uniform(10) < 6) messages_.push_back({owner, copy});
    }
    Seen after = {made->context, seen.known, write};
    if (left == 0) after = {made->context, copy.known};
    if (!Keeps(Rule::kOwnWrite)) after.context = SeenBy(copy).context;
    contexts_.push_back(std::move(after));
  }

  void Take(Server& server, const Copy& sent) {
    Copy& copy = server.copy;
    const Writes ours = VersionsOf(copy.stored);
    const Writes theirs = VersionsOf(sent.stored);
    const Writes right =
        (ours & theirs) | (ours & ~sent.known) | (theirs & ~copy.known);
    Receive(&copy.stored, sent.stored.record, server.number);
    copy.known |= sent.known;
    if (VersionsOf(copy.stored) != right) Fail();
  }
  void DeliverOne() {
    std::swap(messages_[random_.Uniform(messages_.size())], messages_.back());
    const Message message = std::move(messages_.back());
    messages_.pop_back();
    Take(servers_[message.to], message.copy);
  }

  // From two servers.
  Seen Read() {
    Server reader = AnyServer();
    Take(reader, AnyServer().copy);
    return SeenBy(reader.copy);
  }

  void HintedHandoff(Server& fallback) {
    for (size_t owner = 0; owner < kOwners; ++owner) {
      Take(servers_[owner], fallback.copy);
    }
    fallback.copy = {};
  }

  // When all owners have the same record, they forget the actors that no
  // version needs, and sometimes a record that is only a tombstone.
  void Sweep() {
    if (Keeps(Rule::kSweepAll)) {
      while (!messages_.empty()) DeliverOne();
      HintedHandoff(servers_[3]);
      HintedHandoff(servers_[4]);
    }
    for (size_t i = 0; i < 2 * kOwners; ++i) {
      Take(servers_[(i + 1) % kOwners], servers_[i % kOwners].copy);
    }
    if (Keeps(Rule::kSweepSynced)) {
      for (Server& server : servers_) server.disk = server.copy;
    }
    Copy copy = servers_[0].copy;
    swept_ |= copy.known & ~VersionsOf(copy.stored);
    VectorClock needed;
    for (const EventId& last : copy.stored.record.clock.last_events()) {
      for (const Version& version : copy.stored.record.versions) {
        if (version.event.actor == last.actor) needed.Join(VectorClock(last));
      }
    }
    copy.stored.record.clock = needed;
    copy.stored.may_continue = false;
    if (copy.stored.record.versions.size() == 1 && random_.OneIn(2)) copy = {};
    for (size_t owner = 0; owner < kOwners; ++owner) {
      servers_[owner].copy = copy;
    }
  }

  void Fail() { is_right_ = false; }

  Random random_;
  const Rule left_out_;
  std::array<Server, 5> servers_;
  std::vector<Message> messages_;
  std::vector<Seen> contexts_;  // Clients may use any of them at any time.
  uint64_t write_count_ = 0;
  Writes swept_ = 0;  // Versions that were replaced before a sweep.
  bool is_right_ = true;
};

TEST(VersionModel, EveryCopyHasTheRightVersions) {
  const auto wrong =
      FindWrongSeed<Model>(TestSeed(), Scaled(50'000), Rule::kNone);
  EXPECT_FALSE(wrong.has_value())
      << "Replay it with LISSOM_SEED=" << wrong.value_or(0);
}

class WithoutVersionRule : public testing::TestWithParam<Rule> {};

TEST_P(WithoutVersionRule, SomeCopyHasWrongOnes) {
  EXPECT_TRUE(FindWrongSeed<Model>(1, 1'000'000, GetParam()).has_value());
}

INSTANTIATE_TEST_SUITE_P(VersionModel, WithoutVersionRule,
                         testing::Values(Rule::kNewStart, Rule::kCopyStayed,
                                         Rule::kOwnWrite, Rule::kSweepAll,
                                         Rule::kSweepSynced));

}  // namespace
}  // namespace lissom::cluster::version_model_test
