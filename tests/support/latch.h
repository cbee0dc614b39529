// Latch is a std::latch whose ordering ThreadSanitizer always sees. Since GCC
// 16, a wait may read the final count inside libstdc++, which is not
// instrumented. The sanitizer would then report races that do not exist.
#ifndef LISSOM_TESTS_SUPPORT_LATCH_H_
#define LISSOM_TESTS_SUPPORT_LATCH_H_

#include <cstddef>
#include <latch>

namespace lissom {

class Latch {
 public:
  explicit Latch(std::ptrdiff_t count) : latch_(count) {}

  void count_down() { latch_.count_down(); }
  bool try_wait() const { return latch_.try_wait(); }
  void wait() const {
    while (!latch_.try_wait()) latch_.wait();
  }
  void arrive_and_wait() {
    count_down();
    wait();
  }

 private:
  std::latch latch_;
};

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_LATCH_H_
