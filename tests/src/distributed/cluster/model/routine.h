// Routine<T> is a coroutine that can stop in the midst of nested calls, so that
// a search can write each part of a protocol as a plain function, and run many
// of them in turns:
//
//   Routine<int> Ask() { co_await Pause(); co_return 7; }
//   Routine<int> Call() { Routine<int> ask = Ask(); co_return co_await ask; }
//
//   Thread<int> thread(Call());
//   while (thread.Resume()) ...   // Once for each Pause, however deep.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_MODEL_ROUTINE_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_MODEL_ROUTINE_H_

#include <coroutine>
#include <exception>
#include <memory>
#include <optional>
#include <utility>

namespace lissom::cluster {

// Where a thread goes on: the innermost call that has paused.
struct Leaf {
  std::coroutine_handle<> next;
};

template <typename T>
class Routine {
 public:
  struct promise_type {  // NOLINT(readability-identifier-naming): its name.
    Routine get_return_object() {
      return Routine(std::coroutine_handle<promise_type>::from_promise(*this));
    }
    std::suspend_always initial_suspend() noexcept { return {}; }
    auto final_suspend() noexcept {
      struct Return {
        bool await_ready() noexcept { return false; }
        std::coroutine_handle<> await_suspend(
            std::coroutine_handle<promise_type> done) noexcept {
          const std::coroutine_handle<> caller = done.promise().caller;
          return caller ? caller : std::noop_coroutine();
        }
        void await_resume() noexcept {}
      };
      return Return();
    }
    void return_value(T value) { result = std::move(value); }
    void unhandled_exception() { std::terminate(); }

    std::coroutine_handle<> caller;
    Leaf* leaf = nullptr;
    std::optional<T> result;
  };

  Routine(Routine&& other) noexcept
      : handle_(std::exchange(other.handle_, nullptr)) {}
  Routine& operator=(Routine&& other) noexcept {
    std::swap(handle_, other.handle_);
    return *this;
  }
  ~Routine() {
    if (handle_) handle_.destroy();
  }

  // co_await a routine: calls it.
  bool await_ready() const noexcept { return false; }
  template <typename Promise>
  std::coroutine_handle<> await_suspend(std::coroutine_handle<Promise> caller) {
    handle_.promise().caller = caller;
    handle_.promise().leaf = caller.promise().leaf;
    return handle_;
  }
  T await_resume() { return *std::move(handle_.promise().result); }

 private:
  template <typename>
  friend class Thread;
  explicit Routine(std::coroutine_handle<promise_type> handle)
      : handle_(handle) {}

  std::coroutine_handle<promise_type> handle_;
};

struct Pause {
  bool await_ready() const noexcept { return false; }
  template <typename Promise>
  void await_suspend(std::coroutine_handle<Promise> caller) noexcept {
    caller.promise().leaf->next = caller;
  }
  void await_resume() const noexcept {}
};

template <typename T>
class Thread {
 public:
  explicit Thread(Routine<T> routine)
      : routine_(std::move(routine)), leaf_(new Leaf{routine_.handle_}) {
    routine_.handle_.promise().leaf = leaf_.get();
  }

  // Runs until the next Pause; false: the routine has ended.
  bool Resume() {
    leaf_->next.resume();
    return !routine_.handle_.done();
  }

 private:
  Routine<T> routine_;
  std::unique_ptr<Leaf> leaf_;  // Stays where it is when the thread moves.
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_MODEL_ROUTINE_H_
