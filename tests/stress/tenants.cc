#include "tests/stress/tenants.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "lissom/rate_limiter.h"
#include "lissom/resource_manager.h"
#include "tests/stress/violation.h"

namespace lissom::stress {
namespace {

struct Phase {
  size_t usual_size;
  uint64_t rate_mib;
};
constexpr std::array<Phase, 8> kPhases = {{{10'000, 2},
                                           {200'000, 2},
                                           {100'000, 128},
                                           {100, 32},
                                           {150'000, 128},
                                           {2'000, 2},
                                           {70'000, 128},
                                           {20'000, 32}}};
constexpr size_t kNoiseBytes = size_t{1} << 20;
constexpr size_t kMaxKeys = 4000;

}  // namespace

Tenants::Tenants(const Plan& plan, Tally& tally)
    : plan_(plan),
      tally_(tally),
      phase_(std::min(plan.duration / kPhases.size(), absl::Seconds(15))),
      limiter_(*RateLimiter::NewTokenBucket(kPhases[0].rate_mib << 20)),
      usual_size_(kPhases[0].usual_size) {
  Random random(plan.seed);
  while (noise_.size() < kNoiseBytes) {
    noise_.push_back(static_cast<char>(random.Next()));
  }
  std::filesystem::remove_all(plan.directory);
  std::filesystem::create_directories(plan.directory);
  for (size_t i = 0; i < kDatabases; ++i) {
    Options options;
    options.create_if_missing = true;
    options.resources = plan.resources;
    options.rate_limiter = limiter_;
    if (random.OneIn(4)) options.min_blob_size = 4096;
    if (!random.OneIn(4)) options.compression = {Compression::None()};
    auto db = DB::Open(options, absl::StrCat(plan.directory, "/", i));
    Succeeded("a tenant's Open", db.status());
    databases_.push_back(*std::move(db));
  }
  for (size_t i = 0; i < kDatabases; ++i) {
    threads_.emplace_back(&Tenants::Run, this, i);
  }
  threads_.emplace_back(&Tenants::ChangeSizesAndRates, this);
}

Tenants::~Tenants() {
  {
    MutexLock lock(mu_);
    stopped_.store(true);
    stopping_.SignalAll();
  }
  for (const auto& db : databases_) {
    if (const uint64_t errors = db->GetMetrics().background_errors) {
      Report({"a tenant's jobs", "", "no error", absl::StrCat(errors)});
    }
    const absl::Status status = db->Close();
    if (!status.ok()) Report({"a tenant's Close", "", "OK", status.ToString()});
  }
  for (std::thread& thread : threads_) thread.join();
}

bool Tenants::Succeeded(const char* operation,
                        const absl::Status& status) const {
  if (status.ok()) return true;
  if (absl::IsCancelled(status) && stopped_.load()) return false;
  Report({operation, "", "OK", status.ToString()});
}

bool Tenants::Pause(absl::Duration time) {
  MutexLock lock(mu_);
  if (!stopped_.load()) stopping_.WaitFor(mu_, time);
  return !stopped_.load();
}

void Tenants::ChangeSizesAndRates() {
  for (size_t i = 1; Pause(phase_); ++i) {
    const Phase& next = kPhases[i % kPhases.size()];
    usual_size_.store(next.usual_size);
    Succeeded("SetBytesPerSecond",
              limiter_->SetBytesPerSecond(next.rate_mib << 20));
  }
}

// The tenants begin one after the other, during the first two phases.
void Tenants::Run(size_t index) {
  Random random(plan_.seed + 1 + index);
  absl::Duration pause = 2 * phase_ * index / kDatabases;
  while (Pause(pause) && WriteAndReadBurst(*databases_[index], random)) {
    pause = phase_ * random.Uniform(100) / 50;
  }
}

// A burst would fill a whole memtable.
bool Tenants::WriteAndReadBurst(DB& db, Random& random) {
  const size_t usual = usual_size_.load();
  const size_t keys = std::clamp<size_t>(
      plan_.resources->memory_budget() / 16 / usual, 1, kMaxKeys);
  const WriteOptions how = {.disable_wal = !random.OneIn(4)};
  if (!Succeeded("a tenant's DeleteRange", db.DeleteRange(how, "0", ":"))) {
    return false;
  }
  std::vector<std::string_view> values;
  PinnedValue found;
  for (size_t step = 0; step < 2 * keys; ++step) {
    if (step < keys) {
      const size_t size = usual * 3 / 4 + random.Uniform(usual / 2);
      values.push_back(std::string_view(noise_).substr(
          random.Uniform(kNoiseBytes - size), size));
      if (!Succeeded("a tenant's Put",
                     db.Put(how, absl::StrCat(step), values.back()))) {
        return false;
      }
      tally_.Add(Count::kBytesWritten, size);
    }
    const size_t which = random.Uniform(values.size());
    const std::string key = absl::StrCat(which);
    if (!Succeeded("a tenant's Get", db.Get({}, key, &found))) return false;
    if (found.view() != values[which]) {
      Report({"a tenant's Get", key, "the last value", "another one"});
    }
    found.Reset();  // It would keep its memtable during the next Put.
    tally_.Add(Count::kKeysChecked);
  }
  return true;
}

}  // namespace lissom::stress
