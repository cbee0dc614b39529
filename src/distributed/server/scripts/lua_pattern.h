// LuaPattern matches a pattern of Lua 5.1 against a text. It replaces Lua's own
// matcher, which cannot be interrupted while it backtracks, and overflows the
// stack on a long pattern. Wrong patterns and limits raise Lua errors.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_LUA_PATTERN_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_LUA_PATTERN_H_

#include <array>
#include <cstddef>
#include <optional>
#include <string_view>

struct lua_State;

namespace lissom::scripts {

class LuaPattern {
 public:
  // Both texts outlive it. A leading ^ is an ordinary character here.
  LuaPattern(lua_State* lua, std::string_view pattern, std::string_view text)
      : lua_(lua), pattern_(pattern), text_(text) {}

  // Returns the end of the match that begins at `begin`.
  std::optional<size_t> MatchAt(size_t begin);

  // These are about the last match, which has succeeded. Without captures the
  // whole match counts as the first one.
  bool has_captures() const { return captures_used_ > 0; }
  void PushCapture(size_t index) const;
  int PushCaptures() const;  // Returns their number.

  // Counts work, and checks the script's limits from time to time.
  void Spend(size_t steps);

 private:
  struct Capture {
    size_t begin = 0;
    size_t end = 0;
    bool is_open = false;
    bool is_position = false;  // "()".
  };
  // Where the matcher is in the text and in the pattern.
  struct At {
    size_t text = 0;
    size_t pattern = 0;
  };

  // These match the rest of the pattern, and set end_ if they succeed.
  bool Match(At at, int depth);
  bool MatchOpening(At at, int depth);
  bool MatchClosing(At at, int depth);
  // `item` matches one character, and `at` is behind the sign that repeats it.
  bool MatchLongest(std::string_view item, size_t min, size_t max, At at,
                    int depth);
  bool MatchShortest(std::string_view item, At at, int depth);

  // These match one element that needs no backtracking, and move `at` past it.
  bool PassBalanced(At* at);
  bool PassFrontier(At* at);
  bool PassRepeatedCapture(At* at);

  // The item at `begin`: a character, a dot, a class such as %a, or a set.
  std::string_view ItemAt(size_t begin);
  bool Accepts(std::string_view item, char c);
  bool AcceptsAt(std::string_view item, size_t at) {
    return at < text_.size() && Accepts(item, text_[at]);
  }
  char PatternAt(size_t at) const {
    return at < pattern_.size() ? pattern_[at] : '\0';
  }

  lua_State* const lua_;
  const std::string_view pattern_;
  const std::string_view text_;
  std::array<Capture, 32> captures_ = {};
  size_t captures_used_ = 0;
  size_t begin_ = 0;
  size_t end_ = 0;
  size_t steps_ = 0;  // Since the last check.
};

}  // namespace lissom::scripts

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_LUA_PATTERN_H_
