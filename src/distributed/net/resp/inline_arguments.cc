#include "src/distributed/net/resp/inline_arguments.h"

#include <cstddef>

#include "absl/strings/ascii.h"
#include "util/strings.h"

namespace lissom::resp {
namespace {

// Reads one line from its front to its end.
class LineSplitter {
 public:
  explicit LineSplitter(std::string_view line) : rest_(line) {}

  bool Split(std::string* bytes, std::vector<uint32_t>* sizes) {
    while (true) {
      while (StartsWithBlank()) rest_.remove_prefix(1);
      if (rest_.empty()) return true;
      const size_t start = bytes->size();
      if (!TakeArgument(bytes)) return false;
      sizes->push_back(static_cast<uint32_t>(bytes->size() - start));
    }
  }

 private:
  bool StartsWithBlank() const {
    return !rest_.empty() &&
           absl::ascii_isspace(static_cast<unsigned char>(rest_.front()));
  }

  char TakeCharacter() {
    const char character = rest_.front();
    rest_.remove_prefix(1);
    return character;
  }

  // A quote may begin in the midst of an argument, as in a shell, but it ends
  // the argument.
  bool TakeArgument(std::string* argument) {
    while (!rest_.empty()) {
      const char character = TakeCharacter();
      switch (character) {
        case ' ':
        case '\t':
        case '\r':
        case '\n':
          return true;
        case '"':
        case '\'':
          return TakeQuoted(character, argument);
        default:
          argument->push_back(character);
      }
    }
    return true;
  }

  bool TakeQuoted(char quote, std::string* argument) {
    while (!rest_.empty()) {
      const char character = TakeCharacter();
      if (character == quote) return rest_.empty() || StartsWithBlank();
      const bool escapes = character == '\\' && !rest_.empty();
      if (escapes && quote == '"') {
        argument->push_back(TakeEscaped());
      } else if (escapes && rest_.front() == quote) {
        argument->push_back(TakeCharacter());
      } else {
        argument->push_back(character);
      }
    }
    return false;
  }

  // Decodes the escape sequence that follows a backslash.
  char TakeEscaped() {
    if (rest_.starts_with('x')) {
      if (const std::optional<char> byte = HexByte(rest_.substr(1))) {
        rest_.remove_prefix(3);
        return *byte;
      }
    }
    const char character = TakeCharacter();
    switch (character) {
      case 'n':
        return '\n';
      case 'r':
        return '\r';
      case 't':
        return '\t';
      case 'b':
        return '\b';
      case 'a':
        return '\a';
      default:
        return character;
    }
  }

  std::string_view rest_;
};

}  // namespace

std::optional<std::vector<std::string>> SplitInlineArguments(
    std::string_view line) {
  std::string bytes;
  std::vector<uint32_t> sizes;
  if (!SplitInlineArguments(line, &bytes, &sizes)) return std::nullopt;
  std::vector<std::string> arguments;
  size_t start = 0;
  for (const uint32_t size : sizes) {
    arguments.push_back(bytes.substr(start, size));
    start += size;
  }
  return arguments;
}

bool SplitInlineArguments(std::string_view line, std::string* bytes,
                          std::vector<uint32_t>* sizes) {
  return LineSplitter(line).Split(bytes, sizes);
}

}  // namespace lissom::resp
