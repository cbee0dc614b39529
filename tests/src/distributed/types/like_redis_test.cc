// Do random sequences of all commands get the replies of Redis 7.0? Each runs
// here first, and is then queued for a real server. Replies must be equal byte
// for byte, except where Redis leaves the order or the choice open, or reads
// its clock. docs/cluster/data-types.md lists the intended differences.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "src/distributed/types/collection.h"
#include "src/distributed/types/command.h"
#include "src/distributed/types/replies.h"
#include "tests/src/distributed/types/command_shapes.h"
#include "tests/src/distributed/types/local_keys.h"
#include "tests/src/distributed/types/real_redis.h"
#include "tests/support/test_env.h"
#include "util/strings.h"

namespace lissom::commands::like_redis_test {
namespace {

// An episode begins without keys, and has one version of RESP.
constexpr int kCommandsPerEpisode = 500;
// Our clock is behind that of Redis, and gains a millisecond for each command.
// So both agree on which of two expiries is the later one.
constexpr int64_t kClockLagMs = 100'000;
constexpr uint64_t kHourMs = 3'600'000;

// What must be equal. Errors always are.
enum class Match : uint8_t {
  kBytes,
  kAnyOrder,
  kSetOrder,  // The bytes if the reply before says intset, else any order.
  kPage,      // Redis's reply is a part of ours.
  kLength,    // The first line of an array, or the kind of another reply.
  kTime,      // A time that may differ as much as the clocks do.
  kNothing,
};

struct Step {
  Words words;
  std::string ours;
  Match match = Match::kBytes;
};

// Commands with these errors have changed nothing, and do not go to Redis.
bool IsIntendedRefusal(const Words& words, std::string_view reply) {
  return reply.starts_with("-ERR the value would have") ||
         reply.starts_with("-ERR SORT cannot") ||
         reply.ends_with("must be at least -1000000\r\n") ||
         (words[0] == "lpos" && reply.find("must between") != reply.npos);
}

bool IsOneOf(const std::string& name, std::string_view names) {
  return names.find(" " + name + " ") != names.npos;
}

bool HasWord(const Words& words, std::string_view wanted) {
  for (const std::string& word : words) {
    if (IsWord(word, wanted)) return true;
  }
  return false;
}

// Redis saturates a signed field that is set to -2^63 at its maximum.
bool OverflowsInRedis(const Words& words) {
  return HasWord(words, "sat") && HasWord(words, "set") &&
         HasWord(words, "-9223372036854775808");
}

bool IsAggregate(std::string_view reply) {
  return reply[0] == '*' || reply[0] == '~' || reply[0] == '%';
}

std::string_view FirstLine(std::string_view reply) {
  return reply.substr(0, reply.find('\n') + 1);
}

// Returns the replies in `reply` that have no elements.
Words LeavesOf(std::string_view reply) {
  Words leaves;
  while (!reply.empty()) {
    const size_t size = IsAggregate(reply) ? FirstLine(reply).size()
                                           : resp::FirstReplySize(reply);
    if (size == 0) return {"malformed"};
    if (!IsAggregate(reply)) leaves.emplace_back(reply.substr(0, size));
    reply.remove_prefix(size);
  }
  return leaves;
}

std::string TextOf(const std::string& leaf) {
  const size_t start = FirstLine(leaf).size();
  return leaf.substr(start, leaf.size() - start - 2);
}

// Whether the leaves of `part`, from index `first` on, are among ours.
bool IsPartOf(std::string_view part, std::string_view ours, size_t first) {
  Words unused = LeavesOf(ours);
  const Words leaves = LeavesOf(part);
  for (size_t i = first; i < leaves.size(); ++i) {
    const auto it = std::find(unused.begin(), unused.end(), leaves[i]);
    if (it == unused.end()) return false;
    unused.erase(it);
  }
  return true;
}

class Comparison {
 public:
  explicit Comparison(uint64_t seed) : maker_(seed) {
    ours_.context.seed = seed;
  }

  // Returns the first difference, or "".
  std::string RunEpisode(resp::Protocol protocol) {
    steps_.clear();
    ours_.records.clear();
    ours_.protocol = protocol;
    start_ms_ = absl::ToUnixMillis(absl::Now()) - kClockLagMs;
    ours_.context.now_ms = static_cast<uint64_t>(start_ms_);
    Queue({"hello", std::to_string(static_cast<int>(protocol))}, "",
          Match::kNothing);
    Queue({"flushall"}, "+OK\r\n");
    for (int i = 0; i < kCommandsPerEpisode; ++i) DoRandomCommand();
    std::string before;
    for (size_t i = 0; i < steps_.size(); ++i) {
      std::string theirs = redis_.Receive();
      if (!Agree(steps_[i], theirs, before)) return Describe(i, theirs);
      before = std::move(theirs);
    }
    return "";
  }

  bool HasSucceeded(const Command& command) const {
    return succeeded_.contains(&command);
  }

 private:
  void Queue(const Words& words, std::string ours,
             Match match = Match::kBytes) {
    redis_.Queue(words);
    steps_.push_back({words, std::move(ours), match});
  }

  void DoRandomCommand() {
    Random& random = maker_.random();
    const Shape& shape = maker_.NextShape();
    const std::string key = maker_.KeyFor(shape);
    if (random.OneIn(10)) Do({"del", key});
    if (!ours_.records[key].value.has_value() && !random.OneIn(3)) {
      Do(maker_.Make(kFillers[kAllKinds.find(key[0])], key));
    }
    Words words = maker_.Make(shape, key);
    while (random.OneIn(5)) maker_.Spoil(&words);
    if (IsOpenRangeOfNames(words) || OverflowsInRedis(words)) return;
    const std::optional<uint64_t> expiry_ms = ours_.records[key].expiry_ms;
    if (!Do(words) || ours_.command->only_reads()) return;
    const std::string written = ours_.key;
    if (written != key || ours_.records[key].expiry_ms != expiry_ms) {
      AlignExpiry(written);
    }
    ReadAll(written);
  }

  // Runs a command on both sides. Returns false if it is not compared.
  bool Do(const Words& words) {
    ++ours_.context.now_ms;
    const std::string reply = ours_.Ask(words);
    if (reply.empty()) return false;
    const bool failed = reply[0] == '-';
    EXPECT_FALSE(ours_.changed && (failed || ours_.command->only_reads()))
        << words[0];
    if (IsIntendedRefusal(words, reply)) return false;
    if (!failed) succeeded_.insert(ours_.command);
    if (words[0] == "spop" && ours_.changed) {
      QueuePop(words, reply);
      return true;
    }
    if (words[0] == "smembers") {
      Queue({"object", "encoding", words[1]}, "", Match::kNothing);
    }
    Queue(words[0].starts_with("sort") ? PrepareSort(words) : words, reply,
          failed ? Match::kBytes : MatchFor(words));
    if (!failed && words[0].find("rand") == 1) CheckChoice(words, reply);
    return true;
  }

  Match MatchFor(const Words& words) {
    const std::string& name = words[0];
    if (name == "smembers") return Match::kSetOrder;
    if (IsOneOf(name, " sunion sinter sdiff ")) return Match::kAnyOrder;
    if (name == "sscan") {
      const bool is_whole = words[2] == "0" && !HasWord(words, "count");
      return is_whole && SizeOf(words[1]) < 10 ? Match::kAnyOrder
                                               : Match::kPage;
    }
    if (IsOneOf(name, " ttl pttl ")) return Match::kTime;
    const bool is_unsorted_set = name.starts_with("sort") &&
                                 HasWord(words, "by") &&
                                 TypeOf(words[1]) == ValueType::kSet;
    return is_unsorted_set || IsOneOf(name,
                                      " hrandfield srandmember zrandmember "
                                      "object memory ")
               ? Match::kLength
               : Match::kBytes;
  }

  ValueType TypeOf(const std::string& key) { return ours_.records[key].type; }

  size_t SizeOf(const std::string& set) {
    Key key = ours_.StateOf(set);
    std::string ignored;
    Writer out(&ignored);
    Collection collection(ValueType::kSet, key, out);
    return collection.Open() ? collection.size() : 0;
  }

  // Ranges of names are defined only if all scores are equal.
  bool IsOpenRangeOfNames(const Words& words) {
    if (words.size() < 2 || (words[0].find("lex") == std::string::npos &&
                             !HasWord(words, "bylex"))) {
      return false;
    }
    const Words leaves =
        LeavesOf(ours_.Ask({"zrange", words[1], "0", "-1", "withscores"}));
    return leaves.size() > 2 && leaves[1] != leaves.back();
  }

  // Redis's SORT fails if an earlier command has left ERANGE in errno. It also
  // gives a sorted set the encoding of large ones, so it gets a copy of that.
  Words PrepareSort(Words words) {
    if (TypeOf(words[1]) == ValueType::kSortedSet) {
      Queue({"copy", words[1], "the copy", "replace"}, ":1\r\n");
      words[1] = "the copy";
      // The conversion itself leaves ERANGE if a score is tiny.
      Queue({"sort", words[1], "alpha"}, "", Match::kNothing);
    }
    Queue({"incrbyfloat", "clears errno", "0"}, "$1\r\n0\r\n");
    return words;
  }

  // Redis pops from a copy, and then removes the members that we have chosen.
  void QueuePop(Words words, const std::string& reply) {
    Words remove = {"srem", words[1]};
    for (const std::string& leaf : LeavesOf(reply)) {
      remove.push_back(TextOf(leaf));
    }
    Queue({"copy", words[1], "the copy", "replace"}, ":1\r\n");
    words[1] = "the copy";
    Queue(words, reply, Match::kLength);
    Queue(remove, ":" + std::to_string(remove.size() - 2) + "\r\n");
  }

  // Redis must have what we have chosen. Only a negative count may repeat it.
  void CheckChoice(const Words& words, const std::string& reply) {
    if (!ours_.records[words[1]].value.has_value()) return;
    const Words leaves = LeavesOf(reply);
    const bool with_values = words.size() == 4;
    const bool may_repeat = words.size() > 2 && words[2][0] == '-';
    const char type = words[0][0];
    std::set<std::string> seen;
    for (size_t i = 0; i < leaves.size(); i += with_values ? 2 : 1) {
      const std::string name = TextOf(leaves[i]);
      if (!seen.insert(name).second) {
        EXPECT_TRUE(may_repeat) << words[0];
      } else if (with_values) {
        Queue({type == 'h' ? "hget" : "zscore", words[1], name}, leaves[i + 1]);
      } else if (type == 'z') {
        Queue({"zrank", words[1], name}, ":", Match::kLength);
      } else {
        Queue({type == 'h' ? "hexists" : "sismember", words[1], name},
              ":1\r\n");
      }
    }
  }

  // Gives the key our expiry on both sides. A key that may expire while the
  // test runs is deleted.
  void AlignExpiry(const std::string& key) {
    const std::optional<uint64_t> ms = ours_.records[key].expiry_ms;
    if (!ms.has_value()) return;
    if (*ms < ours_.context.now_ms + kHourMs) {
      return Queue({"del", key}, ours_.Ask({"del", key}), Match::kNothing);
    }
    Queue({"pexpiretime", key}, ours_.Ask({"pexpiretime", key}), Match::kTime);
    Queue({"pexpireat", key, std::to_string(*ms)}, ":1\r\n");
  }

  void ReadAll(const std::string& key) {
    constexpr std::string_view kReads[] = {
        "get KEY", "lrange KEY 0 -1", "smembers KEY",
        "zrange KEY 0 -1 withscores", "hgetall KEY"};
    Words words = WordsOf(kReads[static_cast<size_t>(TypeOf(key))]);
    words[1] = key;
    Do(words);
    Do({"pexpiretime", key});
  }

  bool Agree(const Step& step, const std::string& theirs,
             const std::string& before) const {
    const std::string& ours = step.ours;
    if (theirs.empty()) return false;
    if (theirs == ours || step.match == Match::kNothing) return true;
    if (theirs[0] != ours[0] || theirs[0] == '-') return false;
    switch (step.match) {
      case Match::kSetOrder:
      case Match::kAnyOrder:
        return (step.match == Match::kAnyOrder ||
                !before.ends_with("intset\r\n")) &&
               theirs.size() == ours.size() && IsPartOf(theirs, ours, 0);
      case Match::kPage:
        return IsPartOf(theirs, ours, 1);
      case Match::kLength:
        return IsAggregate(ours) ? FirstLine(theirs) == FirstLine(ours)
                                 : theirs[1] != '-' && ours[1] != '-';
      case Match::kTime:
        return AreClose(step, theirs);
      default:
        return false;
    }
  }

  bool AreClose(const Step& step, const std::string& theirs) const {
    const int64_t a = std::strtoll(step.ours.c_str() + 1, nullptr, 10);
    const int64_t b = std::strtoll(theirs.c_str() + 1, nullptr, 10);
    const int64_t lag_ms = absl::ToUnixMillis(absl::Now()) - start_ms_;
    const int64_t unit_ms = step.words[0] == "ttl" ? 1000 : 1;
    return a > 0 && b > 0 && std::abs(a - b) <= (lag_ms + 2000) / unit_ms;
  }

  // Shows the last commands that have the key of step `index`, and that step.
  std::string Describe(size_t index, const std::string& theirs) const {
    const Words& failed = steps_[index].words;
    const std::string& key = failed[failed.size() > 1 ? 1 : 0];
    std::string text = "\nRedis: " + Escape(theirs, 600);
    for (size_t i = index + 1, shown = 0; i-- > 0 && shown < 8;) {
      if (i != index && !HasWord(steps_[i].words, key)) continue;
      std::string line = "\n";
      for (const std::string& word : steps_[i].words) {
        absl::StrAppend(&line, "'", Escape(word, 24), "' ");
      }
      text.insert(0, absl::StrCat(line, "-> ", Escape(steps_[i].ours, 600)));
      ++shown;
    }
    return text;
  }

  CommandMaker maker_;
  LocalKeys ours_;
  RealRedis redis_;
  int64_t start_ms_ = 0;
  std::vector<Step> steps_;
  std::set<const Command*> succeeded_;
};

TEST(LikeRedis, RandomCommandsGetTheSameReplies) {
  Comparison comparison(TestSeed());
  const uint64_t episodes = Scaled(200, 40);
  for (uint64_t i = 0; i < episodes && !HasFailure(); ++i) {
    const std::string difference = comparison.RunEpisode(
        i % 2 == 0 ? resp::Protocol::kResp2 : resp::Protocol::kResp3);
    ASSERT_TRUE(difference.empty()) << "episode " << i << difference;
  }
  for (const Group& group : AllGroups()) {
    for (const Command& command : group.commands) {
      EXPECT_TRUE(comparison.HasSucceeded(command))
          << command.name << " needs a row in kShapes";
    }
  }
}

TEST(LikeRedis, RowsHaveTheSameArityFlagsAndKeys) {
  RealRedis redis;
  for (const Group& group : AllGroups()) {
    for (const Command& command : group.commands) {
      std::string ours;
      Writer out(&ours);
      out.String(command.name);
      out.Integer(command.arity);
      const Words flags = WordsOf(command.flags);
      out.Array(flags.size());
      for (const std::string& flag : flags) out.Simple(flag);
      out.Integer(command.keys.first);
      out.Integer(command.keys.last);
      out.Integer(command.keys.step);
      redis.Queue({"command", "info", std::string(command.name)});
      const std::string theirs = redis.Receive();
      EXPECT_NE(theirs.find(ours), std::string::npos)
          << Escape(ours, 200) << "\n"
          << Escape(theirs, 200);
    }
  }
}

}  // namespace
}  // namespace lissom::commands::like_redis_test
