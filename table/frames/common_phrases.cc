#include "table/frames/common_phrases.h"

#include <algorithm>
#include <cstdint>
#include <queue>
#include <vector>

#include "util/coding.h"

namespace lissom {
namespace {

// A *word* is any so many bytes in a row, and a *phrase* a run of common words.
constexpr size_t kWordBytes = 6;
constexpr uint32_t kMinSamplesOfWord = 3;
constexpr size_t kMaxPhraseBytes = 256;

// Counts the samples that have each word. It may forget rare words.
class WordCounts {
 public:
  void Add(const char* word, uint16_t sample) {
    const uint64_t hash = Hash(word);
    Slot& slot = slots_[hash >> kShift];
    if (slot.check == Check(hash)) {
      if (slot.last_sample != sample) ++slot.count;
      slot.last_sample = sample;
    } else if (slot.count < 2) {
      slot = {.check = Check(hash), .count = 1, .last_sample = sample};
    }
  }
  uint32_t Of(const char* word) const {
    const uint64_t hash = Hash(word);
    const Slot& slot = slots_[hash >> kShift];
    return slot.check == Check(hash) ? slot.count : 0;
  }
  void Forget(const char* word) { slots_[Hash(word) >> kShift].count = 0; }

 private:
  static constexpr int kShift = 64 - 16;
  struct Slot {
    uint32_t check = 0;
    uint16_t count = 0;
    uint16_t last_sample = 0;
  };
  static uint64_t Hash(const char* word) {
    return (DecodeFixed32(word) | uint64_t{DecodeFixed32(word + kWordBytes - 4)}
                                      << 32) *
           0x9e3779b97f4a7c15u;
  }
  static uint32_t Check(uint64_t hash) {
    return static_cast<uint32_t>(hash >> 16);
  }

  std::vector<Slot> slots_ = std::vector<Slot>(size_t{1} << (64 - kShift));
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

}  // namespace

std::string CommonPhrases(std::span<const std::string_view> samples,
                          size_t max_bytes) {
  WordCounts counts;
  for (size_t i = 0; i < samples.size(); ++i) {
    for (size_t at = 0; at + kWordBytes <= samples[i].size(); ++at)
      counts.Add(&samples[i][at], static_cast<uint16_t>(i));
  }
  // What is common is also in a part of the samples.
  std::priority_queue<Phrase> phrases;
  for (size_t i = 0; i < samples.size(); ++i) {
    if (i % 7 < 3) AddPhrases(samples[i], counts, phrases);
  }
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

}  // namespace lissom
