#include "table/frames/common_phrases.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <queue>
#include <utility>
#include <vector>

#include "util/coding.h"
#include "util/search.h"

namespace lissom {
namespace {

// A *word* is any so many bytes in a row, and a *phrase* a run of common words.
constexpr size_t kWordBytes = 6;
constexpr uint32_t kMinSamplesOfWord = 3;
constexpr size_t kMaxPhraseBytes = 256;

uint64_t HashOfWord(const char* word) {
  return (DecodeFixed32(word) | uint64_t{DecodeFixed32(word + kWordBytes - 4)}
                                    << 32) *
         0x9e3779b97f4a7c15u;
}

size_t BytesOf(std::span<const std::string_view> samples) {
  size_t bytes = 0;
  for (const std::string_view sample : samples) bytes += sample.size();
  return bytes;
}

// Counts the samples that have each word. It may forget rare words.
class WordCounts {
 public:
  explicit WordCounts(std::span<const std::string_view> samples) {
    for (size_t i = 0; i < samples.size(); ++i) {
      for (size_t at = 0; at + kWordBytes <= samples[i].size(); ++at)
        Add(&samples[i][at], static_cast<uint16_t>(i));
    }
  }
  uint32_t Of(const char* word) const {
    const uint64_t hash = HashOfWord(word);
    const Slot& slot = slots_[hash >> kShift];
    return slot.check == Check(hash) ? slot.count : 0;
  }
  void Forget(const char* word) {
    slots_[HashOfWord(word) >> kShift].count = 0;
  }

 private:
  static constexpr int kShift = 64 - 16;
  struct Slot {
    uint32_t check = 0;
    uint16_t count = 0;
    uint16_t last_sample = 0;
  };
  void Add(const char* word, uint16_t sample) {
    const uint64_t hash = HashOfWord(word);
    Slot& slot = slots_[hash >> kShift];
    if (slot.check == Check(hash)) {
      if (slot.last_sample != sample) ++slot.count;
      slot.last_sample = sample;
    } else if (slot.count < 2) {
      slot = {.check = Check(hash), .count = 1, .last_sample = sample};
    }
  }
  static uint32_t Check(uint64_t hash) {
    return static_cast<uint32_t>(hash >> 16);
  }

  std::vector<Slot> slots_ = std::vector<Slot>(size_t{1} << (64 - kShift));
};

// Finds the bytes around a word in other samples. It may miss a match.
class WordPlaces {
 public:
  // `samples` must outlive this object.
  WordPlaces(std::span<const std::string_view> samples,
             const WordCounts& counts)
      : samples_(samples) {
    buckets_.resize(std::bit_ceil(BytesOf(samples) / 16 + 1));
    for (size_t i = 0; i < samples.size(); ++i) {
      for (size_t at = 0; at + kWordBytes <= samples[i].size(); ++at) {
        if (counts.Of(&samples[i][at]) < kMinSamplesOfWord) continue;
        Bucket& bucket = buckets_[BucketOf(&samples[i][at])];
        std::shift_right(bucket.begin(), bucket.end(), 1);
        bucket[0] = {static_cast<uint16_t>(i), static_cast<uint16_t>(at)};
      }
    }
  }

  // Returns the longest part of `text` that contains the word at `word` and
  // occurs in one of the samples. Empty: none was found.
  std::string_view MatchAround(std::string_view text, const char* word) const {
    const auto at = static_cast<size_t>(word - text.data());
    std::string_view best;
    for (const Place place : buckets_[BucketOf(word)]) {
      const std::string_view sample = samples_[place.sample];
      const size_t after =
          SharedPrefix(text.substr(at), sample.substr(place.at));
      if (after < kWordBytes) continue;
      size_t before = 0;
      while (before < std::min<size_t>(at, place.at) &&
             text[at - before - 1] == sample[place.at - before - 1])
        ++before;
      if (before + after > best.size())
        best = text.substr(at - before, before + after);
    }
    return best;
  }

 private:
  struct Place {
    uint16_t sample = 0;
    uint16_t at = 0;
  };
  using Bucket = std::array<Place, 8>;  // The latest places first.

  size_t BucketOf(const char* word) const {
    return static_cast<size_t>((HashOfWord(word) >> 32) * buckets_.size() >>
                               32);
  }

  const std::span<const std::string_view> samples_;
  std::vector<Bucket> buckets_;
};

struct Phrase {
  std::string_view bytes;
  size_t worth = 0;  // How common its words are, for each of its bytes.
  bool operator<(const Phrase& other) const { return worth < other.worth; }
};

size_t WorthOf(std::string_view phrase, const WordCounts& counts) {
  size_t sum = 0;
  for (size_t at = 0; at + kWordBytes <= phrase.size(); ++at)
    sum += counts.Of(&phrase[at]);
  return 16 * sum / phrase.size();
}

void AddPhrases(std::string_view sample, const WordCounts& counts,
                std::priority_queue<Phrase>& phrases) {
  for (size_t at = 0; at + kWordBytes <= sample.size(); ++at) {
    if (counts.Of(&sample[at]) < kMinSamplesOfWord) continue;
    const size_t begin = at;
    size_t end = at + kWordBytes;
    while (++at < end && at + kWordBytes <=
                             std::min(sample.size(), begin + kMaxPhraseBytes)) {
      if (counts.Of(&sample[at]) >= kMinSamplesOfWord) end = at + kWordBytes;
    }
    --at;
    const std::string_view phrase = sample.substr(begin, end - begin);
    phrases.push({phrase, WorthOf(phrase, counts)});
  }
}

// Adds the pieces of `sample` that both `one` and `other` have as a whole.
void AddPhrasesOfBoth(std::string_view sample, const WordPlaces& one,
                      const WordPlaces& other, const WordCounts& counts,
                      std::priority_queue<Phrase>& phrases) {
  for (size_t at = 0; at + kWordBytes <= sample.size(); ++at) {
    const char* const word = &sample[at];
    if (counts.Of(word) < kMinSamplesOfWord) continue;
    const std::string_view near =
        sample.substr(0, at + kMaxPhraseBytes)
            .substr(at - std::min(at, kMaxPhraseBytes / 8));
    std::string_view phrase = one.MatchAround(near, word);
    if (!phrase.empty()) phrase = other.MatchAround(phrase, word);
    if (phrase.empty()) continue;
    phrases.push({phrase, WorthOf(phrase, counts)});
    at = static_cast<size_t>(phrase.data() - sample.data()) + phrase.size() -
         kWordBytes;
  }
}

std::string JoinBestPhrases(std::priority_queue<Phrase> phrases,
                            WordCounts& counts, size_t max_bytes) {
  std::string history;
  while (!phrases.empty() && history.size() < max_bytes) {
    const Phrase best = phrases.top();
    phrases.pop();
    // It has lost worth if the history has got some of its words.
    const size_t worth = WorthOf(best.bytes, counts);
    if (worth == 0) continue;
    if (worth < best.worth - best.worth / 4) {
      phrases.push({best.bytes, worth});
      continue;
    }
    history += best.bytes.substr(0, max_bytes - history.size());
    for (size_t at = 0; at + kWordBytes <= best.bytes.size(); ++at)
      counts.Forget(&best.bytes[at]);
  }
  return history;
}

}  // namespace

std::string CommonPhrases(std::span<const std::string_view> samples,
                          size_t max_bytes) {
  WordCounts counts(samples);
  // What is common is also in a part of the samples.
  std::priority_queue<Phrase> phrases;
  for (size_t i = 0; i < samples.size(); ++i) {
    if (i % 7 < 3) AddPhrases(samples[i], counts, phrases);
  }
  return JoinBestPhrases(std::move(phrases), counts, max_bytes);
}

std::string WidespreadPhrases(std::span<const std::string_view> samples,
                              size_t parts, size_t max_bytes) {
  if (samples.size() < parts) return {};
  const auto part = [&](size_t i) {
    return samples.first(samples.size() * (i + 1) / parts)
        .subspan(samples.size() * i / parts);
  };
  WordCounts counts(samples);
  // A common phrase is also in a few of the samples, so it is enough to take
  // the candidates from about 40 KiB of them. They are chosen by a hash,
  // because the kinds of values may repeat with any period.
  const size_t one_in = std::max<size_t>(
      BytesOf(samples) * (parts - 2) / parts / (size_t{40} << 10), 1);
  std::priority_queue<Phrase> phrases;
  for (size_t i = 1; i + 1 < parts; ++i) {
    const WordPlaces before(part(i - 1), counts);
    const WordPlaces after(part(i + 1), counts);
    uint32_t hash = 0;
    for (const std::string_view sample : part(i)) {
      if (hash <= UINT32_MAX / one_in)
        AddPhrasesOfBoth(sample, before, after, counts, phrases);
      hash += 0x9e3779b9u;
    }
  }
  return JoinBestPhrases(std::move(phrases), counts, max_bytes);
}

}  // namespace lissom
