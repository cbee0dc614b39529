#include "table/packed/dictionary_chooser.h"

#include <algorithm>

#include "table/frames/common_phrases.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

constexpr size_t kTrainingBytes = size_t{256} << 10;
// Another dictionary must leave at most this share of the present one's bytes.
constexpr double kClearlyBetter = 0.9;
// The parts for WidespreadPhrases. With few parts, only a large CompactRange
// contains an origin. A mixture of several kinds of values needs many parts.
constexpr size_t kFewParts = 3;
constexpr size_t kManyParts = 12;

double ShareLeft(FrameEncoder& encoder, DictionaryChooser::Values values) {
  size_t raw = 0;
  size_t stored = 0;
  for (const ValueSample& one : values) {
    raw += one.value.size();
    stored += std::min(encoder.Encode(one.value).size(), one.value.size());
  }
  return static_cast<double>(stored) / static_cast<double>(raw);
}

size_t BytesOfValues(DictionaryChooser::Values values) {
  size_t bytes = 0;
  for (const ValueSample& one : values) bytes += one.value.size();
  return bytes;
}

bool MayUseFixedSteps(const Packing& packing,
                      DictionaryChooser::Values values) {
  return !packing.saves_space &&
         BytesOfValues(values) >= kMinMeanBytesOfFixedSteps * values.size();
}

// Compares two dictionaries by the shares that they leave of some values. With
// `counts_speed`, fixed steps may leave more, provided that they save anything.
// `rival` may be null.
bool IsAsGood(double share, FrameEncoding encoding, double rival_share,
              const ValueDictionary* rival, bool counts_speed) {
  const bool is_fixed = encoding == FrameEncoding::kFixed;
  if (!counts_speed || rival == nullptr || rival->encoding() == encoding ||
      (is_fixed ? share : rival_share) > 7.0 / 8) {
    return share <= rival_share;
  }
  return is_fixed ? FixedStepsPay(share, rival_share)
                  : !FixedStepsPay(rival_share, share);
}

// Returns evenly spaced values that have `bytes` together, or a little more.
std::vector<ValueSample> SomeOf(DictionaryChooser::Values values,
                                size_t bytes) {
  const size_t count = std::min(
      values.size() * bytes / BytesOfValues(values) + 1, values.size());
  std::vector<ValueSample> some(count);
  for (size_t i = 0; i < count; ++i)
    some[i] = values[i * values.size() / count];
  return some;
}

[[gnu::cold]] void SortByKey(const KeyOrder& order,
                             std::vector<ValueSample>& values) {
  std::ranges::sort(values, [&](const ValueSample& a, const ValueSample& b) {
    return order.CompareUser(a.key, b.key) < 0;
  });
}

// Returns a key from `low` to `high`, both included.
std::string ShortKeyBetween(const KeyOrder& order, std::string_view low,
                            std::string_view high) {
  std::string key(low);
  if (order.CompareUser(low, high) < 0)
    order.comparator().FindShortestSeparator(&key, high);
  const bool is_between =
      order.CompareUser(low, key) <= 0 && order.CompareUser(key, high) <= 0;
  return is_between ? key : std::string(low);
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
  if (sample_bytes_ >= kTrainingBytes) Train();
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
    const ValueDictionary* const rival =
        best.dictionary != nullptr ? best.dictionary.get() : dictionary();
    if (!IsAsGood(share / kClearlyBetter, known.dictionary->encoding(),
                  best_share, rival, MayUseFixedSteps(packing_, values)))
      continue;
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
  for (const ValueSample& one : values) {
    samples_.emplace_back(std::string(one.key_prefix).append(one.key),
                          one.value);
    sample_bytes_ += one.value.size();
  }
}

// Fails if the values are too few, or their keys too long. Requires: they have
// whole keys, in ascending order.
[[gnu::cold]] DictionaryChooser::Trained DictionaryChooser::TrainOn(
    Values values, size_t parts, Values trial) const {
  if (values.size() < parts) return {};
  // An origin is a little narrower than its part, so that its ends can be
  // short. Whole keys would stay on disk after their records are deleted.
  const size_t margin = values.size() / parts / 8 + 1;
  const auto key_between = [&](size_t low, size_t high) {
    return ShortKeyBetween(packing_.order, values[low].key, values[high].key);
  };
  std::vector<ClosedKeyRange> origins;
  for (size_t i = 1; i + 1 < parts; ++i) {
    const size_t before = values.size() * i / parts - 1;
    const size_t after = values.size() * (i + 1) / parts;
    origins.push_back({.first = key_between(before, before + margin),
                       .last = key_between(after - margin, after)});
  }
  std::string history = ValueDictionary::HistoryHeader(packing_.now, origins);
  if (history.size() > kMaxHistoryBytes / 2) return {};
  std::vector<std::string_view> bytes;
  bytes.reserve(values.size());
  for (const ValueSample& one : values) bytes.push_back(one.value);
  history += WidespreadPhrases(bytes, parts, kMaxHistoryBytes - history.size());
  Trained trained = {.dictionary =
                         TrainFrameDictionary(bytes, std::move(history))};
  trained.encoder = std::make_unique<FrameEncoder>(trained.dictionary);
  trained.share = ShareLeft(*trained.encoder, trial);
  if (!MayUseFixedSteps(packing_, values)) return trained;
  Trained fixed = {.dictionary = {.history = trained.dictionary.history,
                                  .encoding = FrameEncoding::kFixed}};
  fixed.encoder = std::make_unique<FrameEncoder>(fixed.dictionary);
  fixed.share = ShareLeft(*fixed.encoder, trial);
  return FixedStepsPay(fixed.share, trained.share) ? std::move(fixed)
                                                   : std::move(trained);
}

// `narrow` was trained on `neighbours`, so a small CompactRange could have to
// rewrite every table that gets it. Trains again on similar values from all
// over the table, and returns the result unless that is much worse.
[[gnu::cold]] DictionaryChooser::Trained DictionaryChooser::WithWideOrigins(
    Trained narrow, Values neighbours) const {
  constexpr size_t kGroup = 8;  // The first value stands for those after it.
  const std::vector<ValueSample> trial = SomeOf(neighbours, size_t{32} << 10);
  const double share = ShareLeft(*narrow.encoder, trial);
  const double tolerable = share + (1 - share) / 4;
  std::vector<ValueSample> all = packing_.sample_table(4 * kTrainingBytes);
  SortByKey(packing_.order, all);
  std::vector<ValueSample> similar;
  bool is_similar = false;
  for (size_t i = 0; i < all.size(); ++i) {
    if (i % kGroup == 0)
      is_similar = ShareLeft(*narrow.encoder, {&all[i], 1}) < tolerable;
    const bool is_neighbour =
        packing_.order.CompareUser(neighbours.front().key, all[i].key) <= 0 &&
        packing_.order.CompareUser(all[i].key, neighbours.back().key) <= 0;
    if (is_similar || is_neighbour) similar.push_back(all[i]);
  }
  if (BytesOfValues(similar) < kTrainingBytes / 4) return narrow;
  similar = SomeOf(similar, kTrainingBytes);
  for (const size_t parts : {kFewParts, kManyParts}) {
    Trained wide = TrainOn(similar, parts, trial);
    if (wide.share < tolerable) return wide;
  }
  return narrow;
}

[[gnu::cold]] void DictionaryChooser::Train() {
  const auto collected = std::exchange(samples_, {});
  sample_bytes_ = 0;
  if (collected.size() < 2 || packing_.pool == nullptr) return;
  std::vector<ValueSample> samples;
  samples.reserve(collected.size());
  for (const auto& [key, value] : collected)
    samples.push_back({.value = value, .key = key});
  SortByKey(packing_.order, samples);
  // The last values are for the trial. On their neighbours, a dictionary would
  // look better than it is.
  const size_t for_training = samples.size() * 4 / 5;
  const Values trial = Values(samples).subspan(for_training);
  ChooseKnown(trial);
  Trained trained =
      TrainOn(Values(samples).first(for_training), kManyParts, trial);
  // Keys that are written in order move ever further from the origins, so a
  // routine training replaces such a dictionary even with a slightly worse one.
  const bool is_outgrown = dictionary() != nullptr &&
                           packing_.IsFromOtherKeys(*dictionary()) &&
                           packing_.known->IsTimeToTrain(0, /*unlike=*/false);
  const double margin = is_outgrown ? kClearlyBetter : 1 / kClearlyBetter;
  const auto is_better = [&] {
    return trained.encoder != nullptr &&
           IsAsGood(trained.share * margin, trained.dictionary.encoding, share_,
                    dictionary(), MayUseFixedSteps(packing_, trial));
  };
  if (is_better() && packing_.sample_table != nullptr) {
    trained = WithWideOrigins(std::move(trained), samples);
    trained.share = ShareLeft(*trained.encoder, trial);
  }
  const double share = trained.share;
  // The decoder gets the dictionary from its stored bytes, as in a reader.
  const SharedDictionary better =
      is_better()
          ? packing_.pool->Share(trained.dictionary.Encode(), packing_.cache)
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
