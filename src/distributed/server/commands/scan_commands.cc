// The commands on all keys of a database. Each is a walk over the partitions of
// the cluster (cluster/keys/key_walk.h). The timeout is that of each of its
// calls, so the command takes as long as the keys need.
#include <algorithm>
#include <atomic>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/keys/key_walk.h"
#include "src/distributed/server/commands/command_functions.h"
#include "src/distributed/server/context/scan_cursors.h"
#include "src/distributed/server/context/scan_share.h"
#include "src/distributed/types/glob.h"
#include "src/distributed/types/replies.h"
#include "util/guarded.h"
#include "util/random.h"

namespace lissom::server {
namespace {

using cluster::KeyWalk;
using cluster::KeyWalkResult;
using cluster::ListedKey;

// Only a single server deletes keys while it lists them. Elsewhere the flag
// would make a listing that fails look like a write with an unknown result.
void LimitDeletingPages(const cluster::Map& map, KeyWalk& walk) {
  const bool is_only_server = map.CountServers() == 1;
  walk.call = [is_only_server, call = std::move(walk.call)](
                  cluster::Call key_call, absl::Duration timeout, auto done) {
    if (!is_only_server || !cluster::IsStrong(key_call.database)) {
      key_call.page.deletes = false;
    }
    call(std::move(key_call), timeout, std::move(done));
  };
}

constexpr std::string_view kNotReadyToWalk =
    "TRYAGAIN nothing was written: the server is not ready";

// A command under way. It has copies of all that it needs.
class WalkCommand : public std::enable_shared_from_this<WalkCommand> {
 public:
  virtual ~WalkCommand() = default;

  // Makes it the answer to `call`.
  void AnswerLate(Invocation& call) {
    const ServerFacts& server = call.server;
    const std::shared_ptr<const cluster::Map> map = server.map();
    if (map == nullptr) return call.reply.Error(kNotReadyToWalk);
    protocol_ = call.session.protocol;
    walk_.call = server.call;
    if (deletes()) LimitDeletingPages(*map, walk_);
    walk_.compute = server.compute;
    walk_.partitions = map->partitions.size();
    walk_.model.database = call.session.database;
    if (server.redirect) {
      server.scan_share->Update(server);
      LimitTo(*server.scan_share, call);
    }
    call.answer.late = [self = shared_from_this(), clock = server.clock](
                           absl::Duration timeout, const TakeReply& take) {
      self->walk_.timeout = timeout;
      self->walk_.model.time_ms = static_cast<uint64_t>(
          std::max<int64_t>(absl::ToUnixMillis(clock->Now()), 0));
      self->take_reply_ = take;
      self->Begin();
    };
  }

 protected:
  // With --redirect the clients ask every server, so a command may leave
  // partitions to the others.
  virtual void LimitTo(const ScanShare&, const Invocation&) {}
  virtual void Begin() { Walk(walk_); }
  virtual bool deletes() const { return false; }
  virtual absl::Status Take(std::vector<ListedKey>&) {
    return absl::OkStatus();
  }
  // Writes the reply, or writes nothing and begins another walk.
  virtual void End(KeyWalkResult& result, resp::Writer& out) = 0;
  virtual std::string ErrorOf(const KeyWalkResult& result) const {
    return CallErrorText(result.status);
  }

  void Walk(KeyWalk walk) {
    if (!deletes()) {
      walk.take = [this](std::vector<ListedKey>& keys) { return Take(keys); };
    }
    cluster::WalkKeys(std::move(walk),
                      [self = shared_from_this()](KeyWalkResult result) {
                        self->Reply(result);
                      });
  }

  KeyWalk walk_;

 private:
  void Reply(KeyWalkResult& result) {
    std::string reply;
    resp::Writer out(&reply, protocol_);
    if (result.status.ok()) {
      result.status = Guarded([&] {
        End(result, out);
        return absl::OkStatus();
      });
    }
    if (!result.status.ok()) {
      reply = std::string();
      out.Error(ErrorOf(result));
    }
    if (!reply.empty()) take_reply_({std::move(reply), result.status});
  }

  resp::Protocol protocol_ = resp::Protocol::kResp2;
  TakeReply take_reply_;
};

// Returns the hash slot of all keys that match, if the pattern decides it.
std::optional<cluster::HashSlot> SlotOfPattern(std::string_view pattern) {
  const std::string_view head =
      pattern.substr(0, pattern.find_first_of("*?[\\"));
  const size_t open = head.find('{');
  const size_t close = head.find('}', std::min(open, head.size()));
  const bool has_tag = close != std::string_view::npos && close > open + 1;
  if (!has_tag && head.size() != pattern.size()) return std::nullopt;
  return cluster::HashSlotOf(head);
}

// KEYS and SCAN.
class ListCommand final : public WalkCommand {
 public:
  ListCommand(const ServerFacts& server, std::string pattern,
              std::optional<std::string> type)
      : pattern_(std::move(pattern)),
        type_(std::move(type)),
        all_bytes_(server.listed_bytes) {
    const std::optional<cluster::HashSlot> slot = SlotOfPattern(pattern_);
    if (!slot.has_value()) return;
    walk_.from.slot = first_slot_ = *slot;
    walk_.end_slot = uint32_t{*slot} + 1;
  }
  ~ListCommand() override { *all_bytes_ -= counted_bytes_; }

  // Makes it a SCAN. After an unknown handle it goes far, so that a client that
  // changes servers gets through the hash slot.
  void ScanFrom(std::shared_ptr<ScanCursors> cursors, uint64_t cursor,
                size_t count) {
    constexpr size_t kCountAfterUnknownHandle = 10'000;
    cursors_ = std::move(cursors);
    cluster::KeyPosition from = cursors_->PositionOf(cursor);
    cursor_ = cursor;
    share_ = cursors_->ShareOf(cursor);
    const bool is_unknown =
        from.key.empty() && cursor != from.slot && share_ == nullptr;
    walk_.count = std::max(count, is_unknown ? kCountAfterUnknownHandle : 0);
    if (from.slot >= walk_.from.slot) walk_.from = std::move(from);
  }

 private:
  // If copies may have moved since a scan began, perhaps to a server that the
  // client has scanned already, it begins again with all partitions.
  void LimitTo(const ScanShare& share, const Invocation& call) override {
    if (cursor_ == 0) {
      walk_.covers = share.listed();
      if (cursors_ == nullptr) return;
      AddPartitionsOfUnknownOwners(call.server, call.sessions, call.session,
                                   &walk_.covers);
      share_ = std::make_shared<const ScanCursors::Share>(
          ScanCursors::Share{share.version(), walk_.covers});
    } else if (share_ != nullptr && share_->version == share.version()) {
      walk_.covers = share_->covers;
    } else if (ScanCursors::IsOfAShare(cursor_)) {
      share_ = nullptr;
      walk_.from = {.slot = first_slot_};
    }
  }

  absl::Status Take(std::vector<ListedKey>& keys) override {
    constexpr size_t kMaxBytes = size_t{64} << 20;
    constexpr size_t kMaxBytesOfAll = size_t{256} << 20;
    resp::Writer out(&elements_);
    for (const ListedKey& key : keys) {
      if (type_.has_value() &&
          !commands::IsWord(*type_, commands::NameOf(key.type))) {
        continue;
      }
      const std::optional<bool> matches =
          pattern_ == "*" ? std::optional<bool>(true) : glob_.Matches(key.key);
      if (!matches.has_value()) {
        return absl::InvalidArgumentError(
            std::string(commands::kPatternTooCostly.substr(sizeof("ERR"))));
      }
      if (!*matches) continue;
      out.String(key.key);
      ++count_;
    }
    *all_bytes_ += elements_.size() - counted_bytes_;
    counted_bytes_ = elements_.size();
    if (elements_.size() > kMaxBytes) {
      return absl::InvalidArgumentError(
          "the reply of KEYS would be larger than 64 MiB: use SCAN");
    }
    if (cursors_ == nullptr && *all_bytes_ > kMaxBytesOfAll) {
      return absl::UnavailableError(
          "the running KEYS commands need more than 256 MiB: use SCAN");
    }
    return absl::OkStatus();
  }

  void End(KeyWalkResult& result, resp::Writer& out) override {
    if (cursors_ != nullptr) {
      out.Array(2);
      out.String(absl::StrCat(result.next.has_value()
                                  ? cursors_->CursorOf(*result.next, share_)
                                  : 0));
    }
    out.Array(count_);
    out.Raw(elements_);
  }

  const std::string pattern_;
  commands::Glob glob_{pattern_};
  const std::optional<std::string> type_;
  std::shared_ptr<ScanCursors> cursors_;  // Null: it is KEYS.
  uint64_t cursor_ = 0;
  cluster::HashSlot first_slot_ = 0;  // Of the keys that may match.
  std::shared_ptr<const ScanCursors::Share> share_;  // Null: all partitions.
  std::string elements_;
  size_t count_ = 0;
  const std::shared_ptr<std::atomic<size_t>> all_bytes_;
  size_t counted_bytes_ = 0;  // Its share of those.
};

class SizeCommand final : public WalkCommand {
  // The client adds the counts, so they must not overlap.
  void LimitTo(const ScanShare& share, const Invocation&) override {
    walk_.covers = share.led();
  }
  absl::Status Take(std::vector<ListedKey>& keys) override {
    count_ += static_cast<int64_t>(keys.size());
    return absl::OkStatus();
  }
  void End(KeyWalkResult&, resp::Writer& out) override { out.Integer(count_); }

  int64_t count_ = 0;
};

// Chooses among the keys that follow a random hash slot on the ring.
class RandomKeyCommand final : public WalkCommand {
  static constexpr size_t kCandidates = 64;

  void Begin() override {
    first_slot_ = static_cast<cluster::HashSlot>(
        random_.Uniform(cluster::kHashSlotCount));
    walk_.from.slot = first_slot_;
    walk_.count = kCandidates;
    Walk(walk_);
  }
  absl::Status Take(std::vector<ListedKey>& keys) override {
    for (ListedKey& key : keys) {
      if (random_.Uniform(++seen_) == 0) chosen_ = std::move(key.key);
    }
    return absl::OkStatus();
  }
  void End(KeyWalkResult& result, resp::Writer& out) override {
    const bool has_wrapped = walk_.end_slot == first_slot_;
    if (result.next.has_value() ? seen_ == 0
                                : !has_wrapped && seen_ < kCandidates) {
      if (!result.next.has_value()) walk_.end_slot = first_slot_;
      walk_.from = result.next.value_or(cluster::KeyPosition());
      return Walk(walk_);
    }
    seen_ == 0 ? out.Null() : out.String(chosen_);
  }

  Random random_{SystemSeed()};
  cluster::HashSlot first_slot_ = 0;
  uint64_t seen_ = 0;
  std::string chosen_;
};

// FLUSHDB and FLUSHALL. The walk of database 0 finds the partitions that have
// other strong databases, which are usually none.
class FlushCommand final : public WalkCommand {
 public:
  // It deletes the keys of `databases`, one after the other. If there are
  // several, the first one is database 0. `has_eventual` says that clients can
  // select the eventual database.
  FlushCommand(std::vector<cluster::Database> databases, bool has_eventual)
      : databases_(std::move(databases)), has_eventual_(has_eventual) {}

 private:
  // A majority may lack an acknowledged write to the eventual database, and
  // that write would bring its key back.
  void Begin() override {
    walk_.model.database = databases_[done_];
    if (has_eventual_ && !cluster::IsStrong(walk_.model.database)) {
      walk_.model.level = cluster::kEveryCopy;
      walk_.covers.clear();
    }
    Walk(walk_);
  }
  bool deletes() const override { return true; }
  void End(KeyWalkResult& result, resp::Writer& out) override {
    if (++done_ == databases_.size()) return out.Ok();
    deleted_ += result.deleted;
    if (done_ == 1) walk_.covers = std::move(result.has_other_databases);
    Begin();
  }
  std::string ErrorOf(const KeyWalkResult& result) const override {
    const uint64_t deleted = deleted_ + result.deleted;
    if (deleted == 0 && !absl::IsUnknown(result.status)) {
      return CallErrorText(result.status);
    }
    return absl::StrCat(
        "UNKNOWN only a part of the keys was deleted, at least ", deleted,
        ". Send the command again. The first failure: ",
        result.status.message());
  }

  const std::vector<cluster::Database> databases_;
  const bool has_eventual_;
  size_t done_ = 0;       // Of databases_.
  uint64_t deleted_ = 0;  // By the earlier walks.
};

// Redis takes what strtoul does.
std::optional<uint64_t> ParseScanCursor(std::string_view text) {
  if (text.empty()) return 0;
  const bool is_negative = text.starts_with('-');
  if (is_negative || text.starts_with('+')) text.remove_prefix(1);
  uint64_t cursor = 0;
  const char* const end = text.data() + text.size();
  const std::from_chars_result read = std::from_chars(text.data(), end, cursor);
  if (read.ec != std::errc() || read.ptr != end) return std::nullopt;
  return is_negative ? ~cursor + 1 : cursor;
}

void RunScan(Invocation& call) {
  const std::vector<std::string>& args = call.arguments;
  const std::optional<uint64_t> cursor = ParseScanCursor(args[1]);
  if (!cursor.has_value()) return call.reply.Error("ERR invalid cursor");
  std::string_view pattern = "*";
  std::optional<std::string> type;
  size_t count = 10;
  for (size_t i = 2; i < args.size(); i += 2) {
    if (i + 1 == args.size()) return call.reply.Error(commands::kSyntaxError);
    if (commands::IsWord(args[i], "match")) {
      pattern = args[i + 1];
    } else if (commands::IsWord(args[i], "type")) {
      type = args[i + 1];
    } else if (commands::IsWord(args[i], "count")) {
      const std::optional<int64_t> number =
          commands::ReadInteger(args[i + 1], call.reply);
      if (!number.has_value()) return;
      if (*number < 1) return call.reply.Error(commands::kSyntaxError);
      count = static_cast<size_t>(*number);
    } else {
      return call.reply.Error(commands::kSyntaxError);
    }
  }
  const auto command = std::make_shared<ListCommand>(
      call.server, std::string(pattern), std::move(type));
  command->ScanFrom(call.server.scan_cursors, *cursor, count);
  command->AnswerLate(call);
}

void RunKeys(Invocation& call) {
  std::make_shared<ListCommand>(call.server, call.arguments[1], std::nullopt)
      ->AnswerLate(call);
}

void RunDbSize(Invocation& call) {
  std::make_shared<SizeCommand>()->AnswerLate(call);
}

void RunRandomKey(Invocation& call) {
  std::make_shared<RandomKeyCommand>()->AnswerLate(call);
}

// The eventual database comes last, because only it needs every server.
std::vector<cluster::Database> DatabasesToFlush(bool has_eventual) {
  // If clients can select the eventual database, the last strong one is unused,
  // and older servers do not know it.
  const int end =
      has_eventual ? cluster::kSelectableDatabases : cluster::kDatabaseCount;
  std::vector<cluster::Database> databases;
  for (int number = 0; number < end; ++number) {
    const auto database = static_cast<cluster::Database>(number);
    if (cluster::IsStrong(database)) databases.push_back(database);
  }
  databases.push_back(cluster::Database::kEventual);
  return databases;
}

void RunFlush(Invocation& call) {
  const std::vector<std::string>& args = call.arguments;
  if (args.size() > 2 ||
      (args.size() == 2 && !commands::IsWord(args[1], "async") &&
       !commands::IsWord(args[1], "sync"))) {
    return call.reply.Error(commands::kSyntaxError);
  }
  const std::optional<int> eventual_db = call.server.eventual_db();
  if (!eventual_db.has_value()) return call.reply.Error(kNotReadyToWalk);
  const bool has_eventual = eventual_db != cluster::kNoEventualDb;
  std::make_shared<FlushCommand>(call.info.name == "flushall"
                                     ? DatabasesToFlush(has_eventual)
                                     : std::vector{call.session.database},
                                 has_eventual)
      ->AnswerLate(call);
}

constexpr CommandInfo kScanCommands[] = {
    {.name = "dbsize",
     .arity = 1,
     .run = RunDbSize,
     .group = "server",
     .summary = "Counts the keys of the database, which reads all of them",
     .flags = "readonly noscript"},
    {.name = "flushall",
     .arity = -1,
     .run = RunFlush,
     .group = "server",
     .syntax = "[ASYNC|SYNC]",
     .summary = "Deletes the keys of all databases",
     .flags = "write noscript"},
    {.name = "flushdb",
     .arity = -1,
     .run = RunFlush,
     .group = "server",
     .syntax = "[ASYNC|SYNC]",
     .summary = "Deletes the keys of the database",
     .flags = "write noscript"},
    {.name = "keys",
     .arity = 2,
     .run = RunKeys,
     .group = "generic",
     .syntax = "pattern",
     .summary = "Returns all keys that match a pattern",
     .flags = "readonly noscript"},
    {.name = "randomkey",
     .arity = 1,
     .run = RunRandomKey,
     .group = "generic",
     .summary = "Returns some key of the database",
     .flags = "readonly noscript"},
    {.name = "scan",
     .arity = -2,
     .run = RunScan,
     .group = "generic",
     .syntax = "cursor [MATCH pattern] [COUNT count] [TYPE type]",
     .summary = "Returns the next keys of the database, and a cursor for more",
     .flags = "readonly noscript"},
};

}  // namespace

std::span<const CommandInfo> ScanCommands() { return kScanCommands; }

}  // namespace lissom::server
