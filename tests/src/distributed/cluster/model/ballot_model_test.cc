// Is one ballot for a whole partition enough for exact answers? A random search
// over the rules of strong keys, apart from the code that keeps them.
//
// There are three owners. Each has promised one ballot, and stores for one key
// a stamp (ballot, count) and a value. The leader of a ballot writes in one
// round. A read asks a majority and returns what they agree on, else the leader
// settles it. Messages are lost, late and repeated; any owner takes over at any
// time. Histories of up to nine calls are checked by trying every order.
//
// Each rule can be left out, and then histories without an order must turn up.
#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/model/find_wrong_seed.h"
#include "tests/src/distributed/cluster/model/routine.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::cluster::ballot_model_test {
namespace {

enum class Rule {
  kNone,
  kNewBallots,   // B1: a ballot is never tried twice.
  kOldRefused,   // B2: an owner refuses ballots below its promise.
  kReadRepair,   // B3: only what a majority agrees on is an answer.
  kConfirm,      // B4: an answer takes a majority.
  kOnlyDecided,  // B5: only what a majority holds is copied.
  kFate,         // B6: a refused write is written again only if that is right,
  kBlindSetsBelow,  // and a plain SET only if nothing came after it.
};

enum class Kind { kGet, kSet, kAppend };

struct Call {
  static constexpr int kNever = std::numeric_limits<int>::max();
  Kind kind = Kind::kGet;
  std::string argument;
  int begin = 0;
  int end = kNever;
  std::string answer;  // Of a GET or an append: the value.
};

// Whether all answered calls can be put into an order, among some of the
// others.
class Search {
 public:
  explicit Search(const std::vector<Call>& calls) : calls_(calls) {}

  bool Try(uint32_t done, const std::string& value) {
    int first_end = Call::kNever;
    for (size_t i = 0; i < calls_.size(); ++i) {
      if ((done >> i & 1) == 0) first_end = std::min(first_end, calls_[i].end);
    }
    if (first_end == Call::kNever) return true;
    if (!tried_.emplace(done, value).second) return false;
    for (size_t i = 0; i < calls_.size(); ++i) {
      const Call& call = calls_[i];
      if ((done >> i & 1) != 0 || call.begin > first_end) continue;
      std::string after =
          call.kind == Kind::kSet ? call.argument : value + call.argument;
      const bool answered = call.end != Call::kNever;
      if (answered && call.kind != Kind::kSet && call.answer != after) continue;
      if (Try(done | 1u << i, after)) return true;
    }
    return false;
  }

 private:
  const std::vector<Call>& calls_;
  std::set<std::pair<uint32_t, std::string>> tried_;
};

using Ballot = std::pair<int, int>;  // Round, server.
using Stamp = std::pair<Ballot, int>;
using Record = std::pair<Stamp, std::string>;
using Records = std::optional<std::vector<Record>>;  // nullopt: no majority.

class Model {
 public:
  Model(uint64_t seed, Rule left_out) : random_(seed), left_out_(left_out) {
    constexpr int kLosses[] = {0, 10, 30};
    loss_ = kLosses[random_.Uniform(3)];
  }

  // Whether the history of one run has an order.
  bool Run() {
    const size_t count = 3 + random_.Uniform(7);
    calls_.resize(count);
    std::vector<Thread<bool>> running;
    size_t begun = 0;
    while (begun < count || !running.empty()) {
      ++now_;
      if (!late_.empty() && Percent(15)) DeliverLate();
      if (Percent(5)) Copy();
      if (begun < count && (running.empty() || Percent(12))) {
        running.emplace_back(Client(begun++));
      }
      const size_t next = random_.Uniform(running.size());
      if (!running[next].Resume()) {
        running.erase(running.begin() + static_cast<std::ptrdiff_t>(next));
      }
    }
    return Search(calls_).Try(0, "");
  }

 private:
  struct Owner {
    Ballot promised;
    Record record;
    // As a leader:
    std::optional<Ballot> ballot;
    int tried = 0;  // Highest round.
    int count = 0;
    std::optional<Record> sure;  // Written under `ballot`, and done.
    bool busy = false;
  };
  struct LateWrite {
    size_t owner;
    Record record;
  };

  bool Percent(uint64_t n) { return random_.Uniform(100) < n; }
  bool Keeps(Rule rule) const { return left_out_ != rule; }

  bool Store(Owner& owner, const Record& record) {
    const Ballot& ballot = record.first.first;
    if (ballot < owner.promised && Keeps(Rule::kOldRefused)) return false;
    owner.promised = std::max(owner.promised, ballot);
    if (record.first > owner.record.first) owner.record = record;
    return true;
  }
  void DeliverLate() {
    const auto it = late_.begin() +
                    static_cast<std::ptrdiff_t>(random_.Uniform(late_.size()));
    Store(owners_[it->owner], it->record);
    late_.erase(it);
  }
  // Anti-entropy brings an owner up to date (B5).
  void Copy() {
    const size_t from = random_.Uniform(3);
    const size_t to = (from + 1 + random_.Uniform(2)) % 3;
    const Record& record = owners_[from].record;
    const auto leaders = std::count_if(
        owners_.begin(), owners_.end(),
        [&](const Owner& o) { return o.record.first == record.first; });
    if (record.first <= owners_[to].record.first) return;
    if (leaders > 1 || !Keeps(Rule::kOnlyDecided)) owners_[to].record = record;
  }

  // What an owner is asked. It refuses ballots below its promise.
  struct Request {
    std::optional<Ballot> ballot = std::nullopt;  // None: only a read.
    std::optional<Record> write = std::nullopt;
  };

  std::optional<Record> Serve(Owner& owner, const Request& request) {
    if (request.write.has_value()) {
      if (!Store(owner, *request.write)) return std::nullopt;
    } else if (request.ballot.has_value()) {
      if (*request.ballot < owner.promised) return std::nullopt;
      owner.promised = *request.ballot;
    }
    return owner.record;
  }

  // Asks all owners, one by one; two answers will do. A lost write may still
  // arrive.
  Routine<Records> Ask(Request request) {
    std::array<size_t, 3> order = {0, 1, 2};
    for (size_t i = 2; i > 0; --i) {
      std::swap(order[i], order[random_.Uniform(i + 1)]);
    }
    std::vector<Record> answers;
    for (const size_t i : order) {
      co_await Pause();
      if (Percent(loss_)) {
        if (request.write.has_value() && Percent(50)) {
          late_.push_back({i, *request.write});
        }
        continue;
      }
      const std::optional<Record> answer = Serve(owners_[i], request);
      if (!answer.has_value()) co_return std::nullopt;
      if (!Percent(loss_ / 2)) answers.push_back(*answer);
      if (answers.size() == 2 && Percent(70)) break;
    }
    if (answers.size() < 2) co_return std::nullopt;
    co_return Records(std::move(answers));
  }

  Routine<bool> TakeOver(size_t self) {
    Owner& leader = owners_[self];
    int round = leader.promised.first + 1;
    if (Percent(70)) {
      for (const Owner& o : owners_) {
        round = std::max(round, o.promised.first + 1);
      }
    }
    if (Keeps(Rule::kNewBallots)) round = std::max(round, leader.tried + 1);
    leader.tried = round;
    const Ballot ballot(round, static_cast<int>(self));
    Routine<Records> ask = Ask({.ballot = ballot});
    const Records promises = co_await ask;
    if (!promises.has_value()) co_return false;
    leader.ballot = ballot;
    leader.count = 0;
    leader.sure.reset();
    co_return true;
  }

  Routine<bool> Write(size_t self, std::string value) {
    Owner& leader = owners_[self];
    const Record record(Stamp(*leader.ballot, ++leader.count), value);
    leader.sure.reset();
    Routine<Records> ask = Ask({.write = record});
    const Records stored = co_await ask;
    if (stored.has_value()) {
      leader.sure = record;
    } else {
      leader.ballot.reset();
    }
    co_return stored.has_value();
  }

  void Answer(Call& call, std::string value) {
    call.answer = std::move(value);
    call.end = now_;
  }

  Routine<bool> Client(size_t index) {
    Call& call = calls_[index];
    call.kind = std::array{Kind::kGet, Kind::kGet, Kind::kSet,
                           Kind::kAppend}[random_.Uniform(4)];
    if (call.kind != Kind::kGet) {
      call.argument = std::string(1, static_cast<char>('a' + index));
    }
    call.begin = now_;
    if (call.kind == Kind::kGet && Percent(70)) {  // Anybody may ask.
      Routine<Records> ask = Ask({});
      const Records records = co_await ask;
      if (records.has_value() && TakeAgreed(call, *records)) co_return true;
    }
    const size_t self = random_.Uniform(3);
    while (owners_[self].busy) co_await Pause();
    owners_[self].busy = true;
    Routine<bool> work = AtLeader(call, self);
    const bool answered = co_await work;
    owners_[self].busy = false;
    co_return answered;
  }

  bool TakeAgreed(Call& call, const std::vector<Record>& records) {
    for (const Record& record : records) {
      const auto same = std::count_if(
          records.begin(), records.end(),
          [&](const Record& other) { return other.first == record.first; });
      if (same < 2) continue;
      Answer(call, record.second);
      return true;
    }
    if (Keeps(Rule::kReadRepair)) return false;
    Answer(call, std::max_element(records.begin(), records.end())->second);
    return true;
  }

  Routine<bool> AtLeader(Call& call, size_t self) {
    Owner& leader = owners_[self];
    if (!leader.ballot.has_value()) {
      Routine<bool> take = TakeOver(self);
      const bool taken = co_await take;
      if (!taken) co_return false;
    }
    Record base;
    std::string value = call.argument;
    if (call.kind != Kind::kSet) {
      if (leader.sure.has_value()) {
        base = *leader.sure;
      } else {
        Routine<Records> ask = Ask({.ballot = leader.ballot});
        const Records records = co_await ask;
        if (!records.has_value()) {
          leader.ballot.reset();
          co_return false;
        }
        base = *std::max_element(records->begin(), records->end());
      }
      value = base.second + call.argument;
    }
    std::vector<Stamp> own = {Stamp(*leader.ballot, leader.count + 1)};
    bool done = call.kind == Kind::kGet && !Keeps(Rule::kConfirm);
    if (!done) {
      Routine<bool> write = Write(self, value);
      done = co_await write;
    }
    while (!done && call.kind != Kind::kGet && Percent(70)) {
      Routine<bool> take = TakeOver(self);
      const bool taken = co_await take;
      if (!taken) co_return false;
      Routine<Records> ask = Ask({.ballot = leader.ballot});
      const Records records = co_await ask;
      if (!records.has_value()) {
        leader.ballot.reset();
        co_return false;
      }
      const Record highest =
          *std::max_element(records->begin(), records->end());
      if (!Keeps(Rule::kFate)) {
        value = call.kind == Kind::kSet ? call.argument
                                        : highest.second + call.argument;
      } else if (!MayWriteAgain(call.kind, own, base.first, highest.first)) {
        co_return false;
      }
      own.emplace_back(*leader.ballot, leader.count + 1);
      Routine<bool> write = Write(self, value);
      done = co_await write;
    }
    if (done) Answer(call, value);
    co_return done;
  }

  bool MayWriteAgain(Kind kind, const std::vector<Stamp>& own,
                     const Stamp& base, const Stamp& highest) const {
    if (std::count(own.begin(), own.end(), highest) != 0) return true;
    if (kind != Kind::kSet) return highest == base;
    return highest < own.front() || !Keeps(Rule::kBlindSetsBelow);
  }

  Random random_;
  const Rule left_out_;
  uint64_t loss_ = 0;  // In a hundred.
  std::array<Owner, 3> owners_;
  std::vector<LateWrite> late_;
  std::vector<Call> calls_;
  int now_ = 0;
};

TEST(BallotModel, EveryHistoryHasAnOrder) {
  const auto wrong =
      FindWrongSeed<Model>(TestSeed(), Scaled(100'000), Rule::kNone);
  EXPECT_FALSE(wrong.has_value())
      << "Replay it with LISSOM_SEED=" << wrong.value_or(0);
}

class WithoutRule : public testing::TestWithParam<Rule> {};

TEST_P(WithoutRule, SomeHistoryHasNone) {
  // One seed, because some faults show only once in 30,000 histories.
  EXPECT_TRUE(FindWrongSeed<Model>(1, 1'000'000, GetParam()).has_value());
}

INSTANTIATE_TEST_SUITE_P(BallotModel, WithoutRule,
                         testing::Values(Rule::kNewBallots, Rule::kOldRefused,
                                         Rule::kReadRepair, Rule::kConfirm,
                                         Rule::kOnlyDecided, Rule::kFate,
                                         Rule::kBlindSetsBelow));

}  // namespace
}  // namespace lissom::cluster::ballot_model_test
