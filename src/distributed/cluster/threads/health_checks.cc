#include "src/distributed/cluster/threads/health_checks.h"

#include <algorithm>
#include <optional>
#include <string>

#include "src/distributed/cluster/wire/message.h"
#include "util/coding.h"

namespace lissom::cluster {
namespace {

constexpr char kLastTimeKey[] = "stime";

constexpr size_t kMaxReferences = 6;

// The error of a clock changes a little all the time.
bool IsNews(const ServerHealth& a, const ServerHealth& b) {
  return a.slowness != b.slowness || a.lacks_time != b.lacks_time ||
         (a.clock_error_ms == 0) != (b.clock_error_ms == 0);
}

}  // namespace

bool HealthChecks::PutLastTime(WriteBatch& batch) const {
  MutexLock lock(mu_);
  const std::optional<absl::Duration> offset = agreement_.CertainOffset();
  if (!offset.has_value()) return false;
  const auto ms = absl::ToInt64Milliseconds(*offset + own_clock_->Monotonic());
  std::string bytes;
  AppendVarint64(&bytes, std::max<int64_t>(0, ms));
  batch.Put(kLastTimeKey, bytes);
  return true;
}

void HealthChecks::ReadLastTime(DB& db) {
  std::string bytes;
  uint64_t ms = 0;
  if (!db.Get(ReadOptions(), kLastTimeKey, &bytes).ok() ||
      !Decoder(bytes).ReadVarint64(&ms))
    return;
  MutexLock lock(mu_);
  agreement_.SetMinOffset(absl::Milliseconds(ms) - own_clock_->Monotonic());
}

void HealthChecks::Adopt(std::shared_ptr<const Map> map, ServerNumber self) {
  MutexLock lock(mu_);
  map_ = std::move(map);
  self_ = self;
  servers_ = map_->CountServers();
  ChooseReferences();
  JudgeClocks();
}

// A server that has just started waits for the first answers.
void HealthChecks::SetLinked(ServerNumber server, bool linked) {
  {
    MutexLock lock(mu_);
    if (linked_.contains(server) == linked) return;
    if (linked) {
      linked_.insert(server);
    } else {
      linked_.erase(server);
    }
    if (map_ == nullptr) return;
    ChooseReferences();
    if (!Contains(references_, server)) return;
    outbox_.emplace_back(server, NewRequest());
  }
  wake_();
}

// Most servers ask the same voters, and so come to the same time.
void HealthChecks::ChooseReferences() {
  references_.clear();
  if (!Compares()) return;
  const auto add = [this](ServerNumber server) {
    mu_.AssertHeld();
    if (references_.size() < kMaxReferences && linked_.contains(server) &&
        map_->Find(server) != nullptr && !Contains(references_, server)) {
      references_.push_back(server);
    }
  };
  std::for_each(map_->voters.begin(), map_->voters.end(), add);
  const auto next = linked_.upper_bound(self_);
  std::for_each(next, linked_.end(), add);
  std::for_each(linked_.begin(), next, add);
}

void HealthChecks::Step() {
  constexpr absl::Duration kNoticeLife = absl::Seconds(3);
  MutexLock lock(mu_);
  if (map_ == nullptr) return;
  const absl::Duration now = pace_->Monotonic();
  absl::Duration oldest_write = absl::ZeroDuration();
  for (const Stopwatch& stopwatch : stopwatches_) {
    oldest_write = std::max(oldest_write, stopwatch.Elapsed());
  }
  slowness_check_.Sample(now, oldest_write);
  std::erase_if(notices_, [oldest = now - kNoticeLife](const auto& each) {
    return each.second.arrived < oldest;
  });
  JudgeClocks();
  Conclude(now);
}

void HealthChecks::Take(ServerNumber from, const HealthCheck& check) {
  {
    MutexLock lock(mu_);
    if (map_ == nullptr || !Compares() || from == self_) return;
    const Server* const sender = map_->Find(from);
    const Server* const self = map_->Find(self_);
    if (sender == nullptr || self == nullptr) return;
    const absl::Duration now = pace_->Monotonic();
    notices_.erase(from);
    if (check.health != ServerHealth()) notices_[from] = {check.health, now};
    if (check.kind == HealthCheck::Kind::kAnswer && check.asked <= now) {
      slowness_check_.Take(
          from, {.asked = check.asked,
                 .arrived = now,
                 .delays = check.delays,
                 .is_near = sender->data_center == self->data_center});
      agreement_.Take(from, check, own_clock_->Monotonic());
    }
    JudgeClocks();
    Conclude(now);
    if (check.kind == HealthCheck::Kind::kRequest) {
      outbox_.emplace_back(from, AnswerTo(check));
    }
    if (outbox_.empty()) return;
  }
  wake_();
}

void HealthChecks::JudgeClocks() {
  const absl::Duration now = own_clock_->Monotonic();
  const absl::Duration own = own_clock_->Now() - absl::UnixEpoch() - now;
  own_.clock_error_ms = 0;
  if (!Compares() || left_out_ == Rule::kE3) {
    agreement_.TrustOwn(own);
    return clock_->TrustOwn();
  }
  if (left_out_ == Rule::kE4 && !agreement_.offset().has_value()) {
    agreement_.TrustOwn(own);
  }
  agreement_.Judge(
      {.now = now,
       .own_offset = own,
       .servers = std::min(servers_, kMaxReferences + 1),
       .works_alone = map_->copies == 1 ||
                      map_->voters == std::vector<ServerNumber>{self_}});
  clock_->Follow(agreement_);
  const absl::Duration error = own - agreement_.offset().value_or(own);
  if (absl::AbsDuration(error) > kMaxClockError) {
    own_.clock_error_ms = absl::ToInt64Milliseconds(error);
  }
}

void HealthChecks::Conclude(absl::Duration now) {
  constexpr absl::Duration kBetweenRequests = absl::Milliseconds(500);
  constexpr absl::Duration kTimeToAgree = absl::Seconds(2);
  const bool has_time = agreement_.offset().has_value();
  const bool lacks_majority = agreement_.is_guess() ||
                              agreement_.doubt().has_value() ||
                              (!has_time && agreement_.hears_others());
  without_time_since_ = !lacks_majority ? absl::InfiniteDuration()
                                        : std::min(without_time_since_, now);
  own_.lacks_time = now - without_time_since_ > kTimeToAgree;
  own_.slowness = slowness_check_.slowness();
  slowness_.store(own_.slowness);
  is_any_slow_.store(
      own_.slowness != Slowness::kNone ||
      std::any_of(notices_.begin(), notices_.end(), [](const auto& each) {
        return each.second.health.slowness != Slowness::kNone;
      }));
  const bool hurries =
      slowness_check_.wants_answers() || (!has_time && !own_.lacks_time);
  const absl::Duration wait =
      hurries ? SlownessCheck::kInterval / 2 : kBetweenRequests;
  const bool is_news = IsNews(own_, told_);
  if (!Compares() || (!is_news && now - asked_ < wait)) return;
  asked_ = now;
  told_ = own_;
  for (const ServerNumber server : references_) {
    outbox_.emplace_back(server, NewRequest());
  }
  if (!is_news && own_ == ServerHealth()) return;
  for (const ServerNumber server : linked_) {
    if (Contains(references_, server)) continue;
    outbox_.emplace_back(server, HealthCheck{.health = own_});
  }
}

HealthCheck HealthChecks::NewRequest() const {
  return {.kind = HealthCheck::Kind::kRequest,
          .health = own_,
          .asked = pace_->Monotonic(),
          .clock_asked = own_clock_->Monotonic()};
}

HealthCheck HealthChecks::AnswerTo(HealthCheck request) const {
  HealthCheck& answer = request;
  answer.kind = HealthCheck::Kind::kAnswer;
  answer.health = own_;
  answer.delays = slowness_check_.HighDelays(pace_->Monotonic());
  answer.delays.disk = std::max(answer.delays.disk, heartbeat_write_);
  answer.wall_ms = absl::ToUnixMillis(own_clock_->Now());
  answer.agreed_ms = std::nullopt;
  if (const std::optional<absl::Duration> offset = agreement_.offset();
      offset.has_value() && !agreement_.is_guess()) {
    answer.agreed_ms =
        absl::ToInt64Milliseconds(own_clock_->Monotonic() + *offset);
  }
  return answer;
}

void HealthChecks::Send(Transport& transport) {
  std::vector<std::pair<ServerNumber, HealthCheck>> checks;
  {
    MutexLock lock(mu_);
    checks.swap(outbox_);
  }
  for (const auto& [server, check] : checks) {
    Message message;
    message.body = check;
    transport.Send(server, {std::move(message)});
  }
}

Stopwatch& HealthChecks::NewStopwatch() {
  MutexLock lock(mu_);
  return stopwatches_.emplace_back(*pace_);
}

void HealthChecks::NoteHeartbeatWrite(absl::Duration time) {
  MutexLock lock(mu_);
  heartbeat_write_ = time;
}

std::map<ServerNumber, ServerHealth> HealthChecks::SickServers() const {
  MutexLock lock(mu_);
  std::map<ServerNumber, ServerHealth> sick;
  for (const auto& [server, notice] : notices_) {
    if (map_->Find(server) != nullptr) sick[server] = notice.health;
  }
  if (own_ != ServerHealth()) sick[self_] = own_;
  return sick;
}

ServerSet HealthChecks::SlowServers() const {
  ServerSet slow;
  if (!is_any_slow_.load()) return slow;
  for (const auto& [server, health] : SickServers()) {
    if (health.slowness != Slowness::kNone) slow.Insert(server);
  }
  return slow;
}

bool HealthChecks::HasFitCopy(PartitionNumber partition) const {
  MutexLock lock(mu_);
  if (map_ == nullptr || !Compares()) return false;
  for (const Replica& replica : map_->partitions[partition].replicas()) {
    if (replica.server == self_ || !linked_.contains(replica.server)) continue;
    const auto notice = notices_.find(replica.server);
    if (notice == notices_.end() ||
        notice->second.health.slowness == Slowness::kNone) {
      return true;
    }
  }
  return false;
}

}  // namespace lissom::cluster
