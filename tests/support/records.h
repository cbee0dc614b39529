// Values like the records of a real database, which Compression::Auto packs.
// Those of one kind have the same fields and words. Two kinds share none.
#ifndef LISSOM_TESTS_SUPPORT_RECORDS_H_
#define LISSOM_TESTS_SUPPORT_RECORDS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <vector>

#include "util/random.h"

namespace lissom {

inline constexpr size_t kRecordKinds = 10;

// Requires: kind < kRecordKinds.
inline std::string RandomRecord(Random& random, int kind = 0,
                                size_t bytes = 600) {
  constexpr size_t kFields = 30;
  constexpr size_t kWords = 80;  // Of a kind, with the names of its fields.
  static const std::vector<std::string> all_words = [] {
    Random letters(1);
    std::vector<std::string> words(kRecordKinds * kWords);
    for (std::string& word : words) {
      word.resize(5 + letters.Uniform(6));
      for (char& c : word) c = static_cast<char>('a' + letters.Uniform(26));
      word += ' ';
    }
    return words;
  }();
  const std::string* const words =
      &all_words.at(static_cast<size_t>(kind) * kWords);
  std::string record;
  for (size_t field = 0; record.size() < bytes; ++field) {
    uint64_t bits = random.Next();
    char number[] = "00000000\n";
    for (int i = 0; i < 8; ++i, bits /= 10)
      number[i] = static_cast<char>('0' + bits % 10);
    record.append(words[field % kFields])
        .append(words[kFields + bits % (kWords - kFields)])
        .append(number);
  }
  record.resize(bytes);
  return record;
}

// Returns bytes that do not compress.
inline std::string IncompressibleBytes(Random& random, size_t size) {
  std::string bytes(size, '\0');
  char* const data = bytes.data();
  for (size_t at = 0; at < size; at += sizeof(uint64_t)) {
    const uint64_t word = random.Next();
    std::memcpy(data + at, &word, std::min(sizeof word, size - at));
  }
  return bytes;
}

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_RECORDS_H_
