#include "table/packed/known_dictionaries.h"

#include <algorithm>
#include <utility>

namespace lissom {
namespace {

// A training costs as much as compressing about 1 MiB.
constexpr uint64_t kMinTrainingPauseBytes = uint64_t{2} << 20;
constexpr uint64_t kMaxTrainingPauseBytes = uint64_t{64} << 20;

}  // namespace

std::shared_ptr<KnownDictionaries> KnownDictionaries::Copy() const {
  State state;
  {
    MutexLock lock(mu_);
    state = state_;
  }
  auto copy = std::make_shared<KnownDictionaries>();
  MutexLock lock(copy->mu_);
  copy->state_ = std::move(state);
  return copy;
}

std::vector<KnownDictionaries::Known> KnownDictionaries::List() const {
  MutexLock lock(mu_);
  return state_.list;
}

bool KnownDictionaries::Has(const ValueDictionary& dictionary) const {
  MutexLock lock(mu_);
  return std::ranges::any_of(state_.list, [&](const Known& known) {
    return known.dictionary.get() == &dictionary;
  });
}

void KnownDictionaries::Use(Known known) {
  MutexLock lock(mu_);
  std::vector<Known>& list = state_.list;
  const auto old =
      std::ranges::find(list, known.dictionary, &Known::dictionary);
  if (old != list.end()) {
    if (known.usual_share == 0) known.usual_share = old->usual_share;
    list.erase(old);
  }
  if (list.size() == kMaxValueDictionaries) list.pop_back();
  list.insert(list.begin(), std::move(known));
}

bool KnownDictionaries::IsTimeToTrain(uint64_t bytes, bool unlike) {
  MutexLock lock(mu_);
  state_.bytes_since_training += bytes;
  return state_.bytes_since_training >=
         (unlike ? state_.pause_bytes : kMaxTrainingPauseBytes);
}

void KnownDictionaries::NoteTraining(bool in_vain) {
  MutexLock lock(mu_);
  // A routine training says nothing about false alarms.
  const bool was_routine =
      state_.bytes_since_training >= kMaxTrainingPauseBytes &&
      !state_.list.empty();
  state_.pause_bytes =
      !in_vain      ? 0
      : was_routine ? state_.pause_bytes / 2
                    : std::clamp(4 * state_.pause_bytes, kMinTrainingPauseBytes,
                                 kMaxTrainingPauseBytes);
  state_.bytes_since_training = 0;
}

}  // namespace lissom
