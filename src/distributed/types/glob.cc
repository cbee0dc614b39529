#include "src/distributed/types/glob.h"

#include <algorithm>
#include <cstddef>

namespace lissom::commands {
namespace {

// Matches a class whose '[' was read, and moves `at` behind it. The end of the
// pattern closes it, too.
bool MatchesClass(std::string_view pattern, size_t* at, char c) {
  size_t i = *at;
  const bool is_negated = i < pattern.size() && pattern[i] == '^';
  bool matches = false;
  for (i += is_negated ? 1 : 0; i < pattern.size() && pattern[i] != ']'; ++i) {
    if (pattern[i] == '\\' && i + 1 < pattern.size()) {
      matches |= pattern[++i] == c;
    } else if (i + 2 < pattern.size() && pattern[i + 1] == '-') {
      matches |= std::min(pattern[i], pattern[i + 2]) <= c &&
                 c <= std::max(pattern[i], pattern[i + 2]);
      i += 2;
    } else {
      matches |= pattern[i] == c;
    }
  }
  *at = std::min(i + 1, pattern.size());
  return matches != is_negated;
}

// Matches the element at `at`, which is no star, and moves `at` behind it.
bool MatchesElement(std::string_view pattern, size_t* at, char c) {
  const char first = pattern[(*at)++];
  if (first == '[') return MatchesClass(pattern, at, c);
  if (first == '\\' && *at < pattern.size()) return pattern[(*at)++] == c;
  return first == '?' || first == c;
}

}  // namespace

// After a mismatch only the last star takes one more byte. Earlier stars need
// not, because the last one can take whatever they would.
std::optional<bool> Glob::Matches(std::string_view text) {
  constexpr int64_t kStepsPerByte = 16;
  if (pattern_ == "*") return true;
  if (text.empty()) return pattern_.empty();  // As in Redis, even for "**".
  steps_left_ += kStepsPerByte * static_cast<int64_t>(text.size() + 16);
  size_t at = 0;
  size_t read = 0;
  size_t after_star = 0;  // 0: there was none.
  size_t star_took_until = 0;
  while (steps_left_ > 0) {
    const size_t before = at;
    if (at < pattern_.size() && pattern_[at] == '*') {
      after_star = ++at;
      star_took_until = read;
      if (at == pattern_.size()) return true;
      --steps_left_;
      continue;
    }
    if (read == text.size()) return at == pattern_.size();
    const bool matches =
        at < pattern_.size() && MatchesElement(pattern_, &at, text[read]);
    steps_left_ -= std::max<int64_t>(1, static_cast<int64_t>(at - before));
    if (matches) {
      ++read;
    } else if (after_star == 0) {
      return false;
    } else {
      at = after_star;
      read = ++star_took_until;
    }
  }
  return std::nullopt;
}

}  // namespace lissom::commands
