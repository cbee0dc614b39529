#include "db/write/queue_scope.h"

#include <memory>
#include <utility>
#include <vector>

#include "util/guarded.h"

namespace lissom {
namespace {

using Calls = std::vector<std::function<void()>>;

// The latest scope of this thread that has not ended.
constinit thread_local const QueueScope* innermost = nullptr;

// Owned; null: there are none. It is a plain pointer, so that a thread can
// still write while its thread_local objects are being destroyed.
constinit thread_local Calls* postponed = nullptr;

}  // namespace

void QueueScope::Begin(const void* queue) {
  if (queue_ != nullptr) return;
  queue_ = queue;
  outer_ = std::exchange(innermost, this);
}

void QueueScope::End() {
  innermost = outer_;
  if (innermost != nullptr) return;
  const std::unique_ptr<const Calls> calls(std::exchange(postponed, nullptr));
  if (calls == nullptr) return;
  for (const std::function<void()>& call : *calls) {
    Quietly([&] { call(); });
  }
}

bool QueueScope::IsIn(const void* queue) {
  const QueueScope* scope = innermost;
  while (scope != nullptr && scope->queue_ != queue) scope = scope->outer_;
  return scope != nullptr;
}

bool QueueScope::CallAfterwards(std::function<void()> call) {
  if (innermost == nullptr) return false;
  if (postponed == nullptr) postponed = new Calls;
  postponed->push_back(std::move(call));
  return true;
}

}  // namespace lissom
