// QueuedLog keeps a log that hangs, for example on a broken disk, from stopping
// the threads that serve sockets. A thread of its own writes the lines, in
// order.
//
// Log waits until its line is written, so that a crash loses none. But it waits
// only for a moment, and after that no call waits until the thread has caught
// up. Lines that do not fit into the queue are dropped, and a line says so.
//
// Threads: thread-safe.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_QUEUED_LOG_H_
#define LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_QUEUED_LOG_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "lissom/logger.h"
#include "util/guarded.h"
#include "util/threads/background_thread.h"
#include "util/threads/mutex.h"

namespace lissom::net {

class QueuedLog final : public Logger {
 public:
  static constexpr size_t kMaxBytes = size_t{1} << 20;
  static constexpr absl::Duration kMaxWait = absl::Milliseconds(50);

  struct Line {
    absl::Time time;  // Of the call of Log.
    LogLevel level = LogLevel::kInfo;
    std::string text;
  };

  // Throws if the system cannot start a thread.
  explicit QueuedLog(std::function<void(const Line&)> write)
      : write_(std::move(write)),
        thread_(StartBackgroundThread("lissom-log", [this] { Run(); })) {}

  // Waits until all lines are written.
  ~QueuedLog() override {
    {
      MutexLock lock(mu_);
      is_stopped_ = true;
      added_.Signal();
    }
    thread_.join();
  }
  QueuedLog(const QueuedLog&) = delete;
  QueuedLog& operator=(const QueuedLog&) = delete;

  void Log(LogLevel level, std::string_view text) override {
    const absl::Duration end = clock_->Monotonic() + kMaxWait;
    MutexLock lock(mu_);
    if (bytes_ >= kMaxBytes) {
      ++queue_.back().dropped_after;
      return;
    }
    queue_.push_back({.line = {clock_->Now(), level, std::string(text)}});
    bytes_ += sizeof(Entry) + text.size();
    added_.Signal();
    const uint64_t number = written_count_ + queue_.size();
    while (!is_behind_ && written_count_ < number) {
      written_.WaitFor(mu_, end - clock_->Monotonic());
      if (written_count_ < number && clock_->Monotonic() >= end) {
        is_behind_ = true;
      }
    }
  }

 private:
  struct Entry {
    Line line;
    uint64_t dropped_after = 0;
  };

  void Run() {
    MutexLock lock(mu_);
    while (true) {
      while (queue_.empty() && !is_stopped_) added_.Wait(mu_);
      if (queue_.empty()) return;
      Entry& first = queue_.front();  // It stays valid while others are added.
      Write(first.line);
      while (first.dropped_after != 0) WriteDropped(first);
      bytes_ -= sizeof(Entry) + first.line.text.size();
      queue_.pop_front();
      ++written_count_;
      if (queue_.empty()) is_behind_ = false;
      written_.SignalAll();
    }
  }

  void Write(const Line& line) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    MutexUnlock unlock(mu_);
    Quietly([&] { write_(line); });
  }

  void WriteDropped(Entry& entry) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const uint64_t count = std::exchange(entry.dropped_after, 0);
    Line line = {entry.line.time, LogLevel::kWarning, ""};
    Quietly([&] {
      line.text = absl::StrCat("the log was too slow; lines dropped: ", count);
    });
    Write(line);
  }

  const std::function<void(const Line&)> write_;
  const std::shared_ptr<Clock> clock_ = Clock::System();
  Mutex mu_;  // A leaf; not held while a line is written.
  CondVar added_;
  CondVar written_;
  // A line stays in it until it is written.
  std::deque<Entry> queue_ ABSL_GUARDED_BY(mu_);
  size_t bytes_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t written_count_ ABSL_GUARDED_BY(mu_) = 0;
  bool is_behind_ ABSL_GUARDED_BY(mu_) = false;
  bool is_stopped_ ABSL_GUARDED_BY(mu_) = false;
  std::thread thread_;
};

}  // namespace lissom::net

#endif  // LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_QUEUED_LOG_H_
