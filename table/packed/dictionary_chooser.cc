#include "table/packed/dictionary_chooser.h"

#include <algorithm>

#include "table/frames/common_phrases.h"
#include "util/coding.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

constexpr size_t kTrainingBytes = size_t{256} << 10;
// Another dictionary must leave at most this share of the present one's bytes.
constexpr double kClearlyBetter = 0.9;

double ShareLeft(FrameEncoder& encoder, DictionaryChooser::Values values) {
  size_t raw = 0;
  size_t stored = 0;
  for (const std::string_view value : values) {
    raw += value.size();
    stored += std::min(encoder.Encode(value).size(), value.size());
  }
  return static_cast<double>(stored) / static_cast<double>(raw);
}

size_t BytesOfValues(DictionaryChooser::Values values) {
  size_t bytes = 0;
  for (const std::string_view value : values) bytes += value.size();
  return bytes;
}

// Returns evenly spaced values that have `bytes` together, or a little more.
std::vector<std::string_view> SomeOf(DictionaryChooser::Values values,
                                     size_t bytes) {
  const size_t count = std::min(
      values.size() * bytes / BytesOfValues(values) + 1, values.size());
  std::vector<std::string_view> some(count);
  for (size_t i = 0; i < count; ++i)
    some[i] = values[i * values.size() / count];
  return some;
}

}  // namespace

FrameEncoder& DictionaryChooser::EncoderOf(const SharedDictionary& dictionary) {
  for (const auto& [its, encoder] : encoders_) {
    if (its == dictionary) return *encoder;
  }
  if (encoders_.size() == kMaxValueDictionaries)
    encoders_.erase(encoders_.begin());
  return *encoders_
              .emplace_back(dictionary,
                            std::make_unique<FrameEncoder>(
                                *FrameDictionary::Decode(dictionary->bytes())))
              .second;
}

bool DictionaryChooser::IsUnlike(double share) const {
  constexpr double kFactor = 1.2;
  return share > kFactor * current_.usual_share ||
         kFactor * share < current_.usual_share;
}

[[gnu::cold]] void DictionaryChooser::Begin(Values values) {
  ChooseKnown(SomeOf(values, size_t{16} << 10));
  blocks_ = 1;
  if (BytesOfValues(values) < kTrainingBytes / 2 ||
      !packing_.known->IsTimeToTrain(0, IsUnlike(share_)))
    return;
  Collect(SomeOf(values, kTrainingBytes));
  Train();
}

void DictionaryChooser::Next(Values values) {
  constexpr uint64_t kBlocksOfChoice = 128;
  constexpr uint64_t kCountedAtOnce = uint64_t{32} << 10;
  if (blocks_++ % kBlocksOfChoice == 0 || unlike_in_a_row_ == 3) {
    ++unlike_in_a_row_;
    const double share = share_;
    const ValueDictionary* const before = dictionary();
    ChooseKnown(SomeOf(values, size_t{2} << 10));
    // One block says little about the share.
    share_ = dictionary() == before ? (3 * share + share_) / 4
                                    : current_.usual_share;
  }
  if (samples_.empty()) {
    uncounted_bytes_ += BytesOfValues(values);
    if (uncounted_bytes_ < kCountedAtOnce ||
        !packing_.known->IsTimeToTrain(std::exchange(uncounted_bytes_, 0),
                                       IsUnlike(share_)) ||
        of_table_.all().size() == TableDictionaries::kForNew) {
      return;
    }
  }
  Collect(values);
  if (samples_.size() >= kTrainingBytes) Train();
}

void DictionaryChooser::NoteResult(size_t raw_bytes, size_t stored_bytes) {
  const double share =
      static_cast<double>(stored_bytes) / static_cast<double>(raw_bytes);
  share_ += (share - share_) / 16;
  unlike_in_a_row_ = IsUnlike(share) ? unlike_in_a_row_ + 1 : 0;
}

// Also sets share_ to what the result leaves of `values`.
void DictionaryChooser::ChooseKnown(Values values) {
  share_ = dictionary() == nullptr ? 1 : ShareLeft(encoder(), values);
  Known best;
  double best_share = share_;
  for (const Known& known : packing_.known->List()) {
    if (known.dictionary == current_.dictionary ||
        packing_.IsTooOld(*known.dictionary) ||
        (of_table_.all().size() >= TableDictionaries::kForKnown &&
         !of_table_.Has(*known.dictionary))) {
      continue;
    }
    const double share = ShareLeft(EncoderOf(known.dictionary), values);
    if (share > kClearlyBetter * best_share) continue;
    best = known;
    best_share = share;
  }
  if (best.dictionary != nullptr && TakeUp(best, TableDictionaries::kForKnown))
    share_ = best_share;
}

bool DictionaryChooser::TakeUp(const Known& known, size_t limit) {
  if (!of_table_.Add(*known.dictionary, limit)) return false;
  current_ = known;
  unlike_in_a_row_ = 0;
  packing_.known->Use(known);
  return true;
}

void DictionaryChooser::Collect(Values values) {
  for (const std::string_view value : values) {
    samples_ += value;
    sample_sizes_.push_back(static_cast<uint32_t>(value.size()));
  }
}

[[gnu::cold]] void DictionaryChooser::Train() {
  const std::string bytes = std::exchange(samples_, {});
  std::vector<std::string_view> samples;
  size_t at = 0;
  for (const uint32_t size : std::exchange(sample_sizes_, {})) {
    samples.push_back(std::string_view(bytes).substr(at, size));
    at += size;
  }
  if (samples.size() < 2) return;
  // The last values are for the trial. On their neighbours, a dictionary would
  // look better than it is.
  const size_t for_training = samples.size() * 4 / 5;
  const Values trial = Values(samples).subspan(for_training);
  ChooseKnown(trial);
  const Values others = Values(samples).first(for_training);
  std::string history;
  AppendFixed64(&history, packing_.now);  // See training_time.
  history += CommonPhrases(others, kMaxHistoryBytes - history.size());
  const FrameDictionary trained =
      TrainFrameDictionary(others, std::move(history));
  const double share =
      ShareLeft(*std::make_unique<FrameEncoder>(trained), trial);
  // The decoder gets the dictionary from its stored bytes, as in a reader.
  const SharedDictionary better =
      share <= kClearlyBetter * share_
          ? packing_.pool->Share(trained.Encode(), packing_.cache)
          : nullptr;
  const bool is_taken =
      better != nullptr && TakeUp({better, share}, TableDictionaries::kForNew);
  if (is_taken) {
    LISSOM_SYNC_POINT("DictionaryChooser:TakesNew");
    share_ = share;
  } else if (dictionary() != nullptr) {
    current_.usual_share = share_;
    packing_.known->Use(current_);
  }
  packing_.known->NoteTraining(/*in_vain=*/!is_taken);
}

}  // namespace lissom
