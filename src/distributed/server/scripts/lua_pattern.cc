#include "src/distributed/server/scripts/lua_pattern.h"

#include <algorithm>
#include <lua.hpp>

#include "absl/strings/ascii.h"
#include "src/distributed/server/scripts/lua_limits.h"

namespace lissom::scripts {
namespace {

constexpr int kMaxPatternDepth = 200;
constexpr size_t kPatternStepsPerCheck = 4096;

// Whether `c` is in the class that "%" and `name` stand for.
bool IsInClass(char name, char c) {
  const auto letter = static_cast<unsigned char>(name);
  const auto byte = static_cast<unsigned char>(c);
  const bool wanted = absl::ascii_islower(letter);
  switch (absl::ascii_tolower(letter)) {
    case 'a':
      return absl::ascii_isalpha(byte) == wanted;
    case 'c':
      return absl::ascii_iscntrl(byte) == wanted;
    case 'd':
      return absl::ascii_isdigit(byte) == wanted;
    case 'l':
      return absl::ascii_islower(byte) == wanted;
    case 'p':
      return absl::ascii_ispunct(byte) == wanted;
    case 's':
      return absl::ascii_isspace(byte) == wanted;
    case 'u':
      return absl::ascii_isupper(byte) == wanted;
    case 'w':
      return absl::ascii_isalnum(byte) == wanted;
    case 'x':
      return absl::ascii_isxdigit(byte) == wanted;
    case 'z':
      return (byte == 0) == wanted;
    default:
      return name == c;
  }
}

// `set` is what stands between the brackets, without a ^.
bool IsInSet(std::string_view set, char c) {
  const auto byte = [](char x) { return static_cast<unsigned char>(x); };
  for (size_t i = 0; i < set.size(); ++i) {
    if (set[i] == '%' && i + 1 < set.size()) {
      if (IsInClass(set[++i], c)) return true;
    } else if (i + 2 < set.size() && set[i + 1] == '-') {
      if (byte(set[i]) <= byte(c) && byte(c) <= byte(set[i + 2])) return true;
      i += 2;
    } else if (set[i] == c) {
      return true;
    }
  }
  return false;
}

}  // namespace

std::optional<size_t> LuaPattern::MatchAt(size_t begin) {
  captures_used_ = 0;
  begin_ = begin;
  Spend(1);
  if (!Match({.text = begin, .pattern = 0}, 0)) return std::nullopt;
  return end_;
}

void LuaPattern::PushCapture(size_t index) const {
  if (index == 0 && !has_captures()) {
    return PushLuaString(lua_, text_.substr(begin_, end_ - begin_));
  }
  if (index >= captures_used_) luaL_error(lua_, "invalid capture index");
  const Capture& capture = captures_[index];
  if (capture.is_open) luaL_error(lua_, "unfinished capture");
  if (capture.is_position) {
    return lua_pushinteger(lua_, static_cast<lua_Integer>(capture.begin + 1));
  }
  PushLuaString(lua_, text_.substr(capture.begin, capture.end - capture.begin));
}

int LuaPattern::PushCaptures() const {
  const size_t count = std::max<size_t>(captures_used_, 1);
  luaL_checkstack(lua_, static_cast<int>(count) + 2, "too many captures");
  for (size_t i = 0; i < count; ++i) PushCapture(i);
  return static_cast<int>(count);
}

void LuaPattern::Spend(size_t steps) {
  steps_ += steps;
  if (steps_ < kPatternStepsPerCheck) return;
  steps_ = 0;
  LuaLimits::Check(lua_);
}

bool LuaPattern::Match(At at, int depth) {
  if (depth > kMaxPatternDepth) luaL_error(lua_, "pattern too complex");
  while (at.pattern < pattern_.size()) {
    Spend(1);
    const char first = pattern_[at.pattern];
    const char second = PatternAt(at.pattern + 1);
    if (first == '(') return MatchOpening(at, depth);
    if (first == ')') return MatchClosing(at, depth);
    if (first == '$' && at.pattern + 1 == pattern_.size()) {
      if (at.text != text_.size()) return false;
      break;
    }
    const bool is_digit = second >= '0' && second <= '9';
    if (first == '%' && (second == 'b' || second == 'f' || is_digit)) {
      const bool passed = is_digit        ? PassRepeatedCapture(&at)
                          : second == 'b' ? PassBalanced(&at)
                                          : PassFrontier(&at);
      if (!passed) return false;
      continue;
    }
    const std::string_view item = ItemAt(at.pattern);
    at.pattern += item.size();
    const At behind = {.text = at.text, .pattern = at.pattern + 1};
    switch (PatternAt(at.pattern)) {
      case '?':
        return MatchLongest(item, 0, 1, behind, depth);
      case '*':
        return MatchLongest(item, 0, text_.size(), behind, depth);
      case '+':
        return MatchLongest(item, 1, text_.size(), behind, depth);
      case '-':
        return MatchShortest(item, behind, depth);
      default:
        if (!AcceptsAt(item, at.text++)) return false;
    }
  }
  end_ = at.text;
  return true;
}

bool LuaPattern::MatchOpening(At at, int depth) {
  if (captures_used_ == captures_.size()) luaL_error(lua_, "too many captures");
  const bool is_position = PatternAt(at.pattern + 1) == ')';
  captures_[captures_used_++] = {.begin = at.text,
                                 .end = at.text,
                                 .is_open = !is_position,
                                 .is_position = is_position};
  at.pattern += is_position ? 2 : 1;
  if (Match(at, depth + 1)) return true;
  --captures_used_;
  return false;
}

bool LuaPattern::MatchClosing(At at, int depth) {
  for (size_t i = captures_used_; i-- > 0;) {
    Capture& capture = captures_[i];
    if (!capture.is_open) continue;
    capture.end = at.text;
    capture.is_open = false;
    ++at.pattern;
    capture.is_open = !Match(at, depth + 1);
    return !capture.is_open;
  }
  luaL_error(lua_, "invalid pattern capture");
  return false;
}

bool LuaPattern::MatchLongest(std::string_view item, size_t min, size_t max,
                              At at, int depth) {
  size_t count = 0;
  while (count < max && AcceptsAt(item, at.text + count)) ++count;
  for (++count; count-- > min;) {
    if (Match({.text = at.text + count, .pattern = at.pattern}, depth + 1))
      return true;
  }
  return false;
}

bool LuaPattern::MatchShortest(std::string_view item, At at, int depth) {
  while (!Match(at, depth + 1)) {
    if (!AcceptsAt(item, at.text++)) return false;
  }
  return true;
}

bool LuaPattern::PassBalanced(At* at) {
  if (at->pattern + 4 > pattern_.size()) luaL_error(lua_, "unbalanced pattern");
  const char open = pattern_[at->pattern + 2];
  const char close = pattern_[at->pattern + 3];
  at->pattern += 4;
  if (at->text == text_.size() || text_[at->text++] != open) return false;
  for (size_t level = 1; at->text < text_.size();) {
    Spend(1);
    const char c = text_[at->text++];
    if (c == close && --level == 0) return true;
    if (c != close && c == open) ++level;
  }
  return false;
}

bool LuaPattern::PassFrontier(At* at) {
  if (PatternAt(at->pattern + 2) != '[') {
    luaL_error(lua_, "missing '[' after '%%f' in pattern");
  }
  const std::string_view set = ItemAt(at->pattern + 2);
  at->pattern += 2 + set.size();
  return !Accepts(set, at->text == 0 ? '\0' : text_[at->text - 1]) &&
         Accepts(set, at->text == text_.size() ? '\0' : text_[at->text]);
}

bool LuaPattern::PassRepeatedCapture(At* at) {
  const auto number = static_cast<size_t>(pattern_[at->pattern + 1] - '0');
  if (number == 0 || number > captures_used_ || captures_[number - 1].is_open) {
    luaL_error(lua_, "invalid capture index");
  }
  const Capture& capture = captures_[number - 1];
  const std::string_view wanted =
      text_.substr(capture.begin, capture.end - capture.begin);
  Spend(wanted.size());
  if (capture.is_position || !text_.substr(at->text).starts_with(wanted))
    return false;
  at->text += wanted.size();
  at->pattern += 2;
  return true;
}

std::string_view LuaPattern::ItemAt(size_t begin) {
  if (pattern_[begin] == '%') {
    if (begin + 1 == pattern_.size()) {
      luaL_error(lua_, "malformed pattern (ends with '%%')");
    }
    return pattern_.substr(begin, 2);
  }
  if (pattern_[begin] != '[') return pattern_.substr(begin, 1);
  // The first character of a set does not end it.
  size_t end = begin + (PatternAt(begin + 1) == '^' ? 2 : 1);
  do {
    if (end >= pattern_.size())
      luaL_error(lua_, "malformed pattern (missing ']')");
    end += pattern_[end] == '%' ? 2 : 1;
  } while (PatternAt(end) != ']');
  Spend(end - begin);
  return pattern_.substr(begin, end + 1 - begin);
}

bool LuaPattern::Accepts(std::string_view item, char c) {
  Spend(item.size());
  if (item.size() == 1) return item[0] == '.' || item[0] == c;
  if (item[0] == '%') return IsInClass(item[1], c);
  const size_t first = item[1] == '^' ? 2 : 1;
  return IsInSet(item.substr(first, item.size() - first - 1), c) ==
         (first == 1);
}

}  // namespace lissom::scripts
