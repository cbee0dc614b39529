#include "src/distributed/net/links/send_queue.h"

#include <span>
#include <utility>

#include "src/distributed/cluster/wire/frames.h"

namespace lissom::links {
namespace {

// Frames are joined up to this size. It is much more than a usual message, but
// small enough that the copying does not matter.
constexpr size_t kJoinedBytes = size_t{64} << 10;

}  // namespace

void SendQueue::Open() {
  MutexLock lock(mu_);
  open_ = true;
  ++opening_;
  taker_waits_ = true;
}

void SendQueue::Close() {
  std::list<std::string> frames;  // Freed without the lock.
  MutexLock lock(mu_);
  open_ = false;
  frames.swap(frames_);
  bytes_ = 0;
}

bool SendQueue::Add(std::vector<cluster::Message> messages) {
  uint64_t opening = 0;
  {
    MutexLock lock(mu_);
    if (!open_) return false;
    opening = opening_;
  }
  bool added = false;
  std::span<cluster::Message> rest(messages);
  while (!rest.empty()) {
    if (!AddFrame(cluster::EncodeMessages(&rest), opening)) return added;
    added = true;
  }
  return true;
}

bool SendQueue::AddFrame(std::string frame, uint64_t opening) {
  MutexLock lock(mu_);
  if (!open_ || opening_ != opening) return false;
  // A single frame may exceed the limit. Otherwise it could never be sent.
  if (bytes_ > 0 && bytes_ + frame.size() > max_bytes_) return false;
  bytes_ += frame.size();
  if (!frames_.empty() &&
      frames_.back().size() + frame.size() <= kJoinedBytes) {
    frames_.back() += frame;
  } else {
    frames_.push_back(std::move(frame));
  }
  if (taker_waits_) {
    wake_();  // If it throws, the next frame tries again.
    taker_waits_ = false;
  }
  return true;
}

std::string SendQueue::Take() {
  MutexLock lock(mu_);
  if (frames_.empty()) {
    taker_waits_ = true;
    return std::string();
  }
  std::string frames = std::move(frames_.front());
  frames_.pop_front();
  bytes_ -= frames.size();
  return frames;
}

}  // namespace lissom::links
