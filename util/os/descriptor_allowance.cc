#include "util/os/descriptor_allowance.h"

#include <pthread.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <map>
#include <new>

#include "absl/time/time.h"
#include "util/os/file_limit.h"
#include "util/os/posix_descriptor.h"
#include "util/threads/epoch.h"
#include "util/threads/mutex.h"

namespace lissom {
namespace {

constinit std::atomic<int64_t> shared_descriptors{0};
constinit std::atomic<int64_t> fixed_descriptors{0};
constinit std::atomic<int64_t> descriptor_limit{0};  // At the last Enlist.
// The most shared descriptors that the rest of the process left room for then.
constinit std::atomic<int64_t> descriptor_ceiling{INT32_MAX};
constinit std::atomic<bool> descriptors_are_short{false};
constinit std::atomic<uint64_t> descriptor_closings{0};

void MeasureDescriptors() {
  const int limit =
      static_cast<int>(std::min<uint64_t>(ProcessFileLimit(), INT32_MAX));
  const int to_leave = std::min(limit / 4, 64);
  const int enough = to_leave + 2;
  const int found = FreeDescriptors(limit, enough);
  descriptor_limit = limit;
  descriptor_ceiling = found == enough
                           ? INT32_MAX
                           : shared_descriptors.load() + found - to_leave;
  descriptors_are_short = found < to_leave;
}

std::atomic<int64_t>& DescriptorsOf(DescriptorKind kind) {
  return kind == DescriptorKind::kShared ? shared_descriptors
                                         : fixed_descriptors;
}

// The holders of one kind that may have descriptors.
struct HolderRing {
  struct Result {
    int64_t now = 0;
    int64_t soon = 0;
  };

  // Closes `wanted` files. Gives up when `max_misses` holders in a row, or all,
  // have closed nothing. The `taker` is known to be busy, so it misses most of
  // its turns while others close files.
  Result Close(int64_t wanted, size_t max_misses,
               const DescriptorHolder* taker = nullptr) {
    constexpr uint64_t kTurnsOfTaker = 16;
    using enum DescriptorHolder::Closed;
    Result closed;
    uint64_t first_waiting = 0;
    for (size_t in_vain = 0; closed.now + closed.soon < wanted &&
                             in_vain < std::min(max_misses, by_turn.size());) {
      auto next = by_turn.upper_bound(last_turn);
      if (next == by_turn.end()) next = by_turn.begin();
      last_turn = next->first;
      if (next->second == taker && in_vain == 0 &&
          ++taker_turns % kTurnsOfTaker != 0) {
        continue;
      }
      const auto answer = next->second->CloseIdleFile();
      if (answer == kHasNone) {
        by_turn.erase(next);
      } else if (answer == kAllInUse) {
        ++in_vain;
      } else {
        ++(answer == kNow ? closed.now : closed.soon);
        in_vain = 0;
        if (answer == kSoon && first_waiting == 0) first_waiting = last_turn;
      }
    }
    // The next call begins with the files that only wait for reads to end.
    if (first_waiting != 0) last_turn = first_waiting - 1;
    return closed;
  }

  std::map<uint64_t, DescriptorHolder*> by_turn;
  uint64_t last_turn = 0;
  uint64_t taker_turns = 0;
};

}  // namespace

class DescriptorAllowance::Holders {
 public:
  // Never destroyed, because a database may be in static storage.
  static Holders& Get() {
    // Not in the initialiser of a static variable: if another thread forked at
    // that moment, the child would wait forever for the initialiser to end.
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, [] {
      alignas(Holders) static std::byte storage[sizeof(Holders)];
      if (instance_ != nullptr) return;  // A fork has interrupted this before.
      instance_ = new (storage) Holders;
      (void)pthread_atfork(&BeforeFork, &InParent, &InChild);
    });
    return *instance_;
  }

  void Enlist(DescriptorHolder& holder, DescriptorKind kind) {
    // An open costs the same however many databases use all their tables.
    constexpr size_t kMaxMisses = 16;
    MutexLock lock(mu_);
    if (holder.turn_ == 0) holder.turn_ = ++turns_;
    RingOf(kind).by_turn.try_emplace(holder.turn_, &holder);
    HolderRing& shared = RingOf(DescriptorKind::kShared);
    if (shared.Close(-Room(), kMaxMisses, &holder).now > 0)
      ++descriptor_closings;
  }

  void Remove(const DescriptorHolder& holder) {
    MutexLock lock(mu_);
    for (HolderRing& ring : rings_) ring.by_turn.erase(holder.turn_);
  }

  // Returns false if it found no file to close, now or soon.
  bool CloseMany(DescriptorKind kind) {
    CondVar never_signalled;
    MutexLock lock(mu_);
    const int64_t wanted = DescriptorsOf(kind).load() / 4 + 1;
    bool found = false;
    for (absl::Duration pause = absl::Microseconds(100);; pause *= 2) {
      const HolderRing::Result closed = RingOf(kind).Close(wanted, SIZE_MAX);
      // After a pause the holder itself may have closed what was waiting.
      if (closed.now + closed.soon == 0) return found;
      found = true;
      ++descriptor_closings;
      if (closed.now > 0 || EpochGuard::IsActive() ||
          pause > absl::Milliseconds(50)) {
        return true;
      }
      never_signalled.WaitFor(mu_, pause);
    }
  }

 private:
  static void BeforeFork() ABSL_NO_THREAD_SAFETY_ANALYSIS {
    instance_->mu_.Lock();
  }
  static void InParent() ABSL_NO_THREAD_SAFETY_ANALYSIS {
    instance_->mu_.Unlock();
  }
  static void InChild() ABSL_NO_THREAD_SAFETY_ANALYSIS {
    for (HolderRing& ring : instance_->rings_) ring.by_turn.clear();
    fixed_descriptors += shared_descriptors.exchange(0);
    instance_->mu_.Unlock();
  }

  HolderRing& RingOf(DescriptorKind kind) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return rings_[static_cast<size_t>(kind)];
  }

  static inline Holders* instance_ = nullptr;

  Mutex mu_;
  std::array<HolderRing, 2> rings_ ABSL_GUARDED_BY(mu_);
  uint64_t turns_ ABSL_GUARDED_BY(mu_) = 0;
};

void DescriptorAllowance::Count(DescriptorKind kind, int64_t change) {
  DescriptorsOf(kind) += change;
}

int64_t DescriptorAllowance::Room() {
  constexpr int64_t kMin = 8;
  const int64_t limit = descriptor_limit.load();
  const int64_t fixed = fixed_descriptors.load();
  const int64_t allowed =
      std::max({limit / 2 - fixed, (limit - fixed) / 4, kMin});
  return std::min(allowed, descriptor_ceiling.load()) -
         shared_descriptors.load();
}

bool DescriptorAllowance::IsShort() { return descriptors_are_short.load(); }

void DescriptorAllowance::Enlist(DescriptorHolder& holder,
                                 DescriptorKind kind) {
  MeasureDescriptors();
  Holders::Get().Enlist(holder, kind);
}

void DescriptorAllowance::Remove(DescriptorHolder& holder) {
  Holders::Get().Remove(holder);
}

void DescriptorAllowance::CloseMany() {
  MeasureDescriptors();
  Holders& holders = Holders::Get();
  if (!holders.CloseMany(DescriptorKind::kShared)) {
    holders.CloseMany(DescriptorKind::kFixed);
  }
}

uint64_t DescriptorAllowance::closings() { return descriptor_closings.load(); }

}  // namespace lissom
