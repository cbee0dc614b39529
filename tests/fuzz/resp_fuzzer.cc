// Fuzzes the reader of Redis's protocol. The first byte of an input says in
// what pieces the others arrive. That must not change the commands, and each
// command must be read again from the form in which a client library sends it.
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "src/distributed/net/resp/reader.h"
#include "src/distributed/net/resp/writer.h"
#include "tests/fuzz/fuzzer.h"

namespace lissom::fuzz {
namespace {

using resp::Request;

void AppendCommand(std::span<const std::string_view> arguments,
                   std::string* to) {
  resp::Writer writer(to);
  writer.Array(arguments.size());
  for (const std::string_view argument : arguments) writer.String(argument);
}

// What was read. An allocation for each command would take most of the time.
struct Transcript {
  std::string commands;  // As a client library sends them.
  std::string errors;    // Each with its place among the commands.

  bool operator==(const Transcript&) const = default;
};

void ReadAll(std::string_view bytes, size_t piece_bytes, Transcript* read) {
  read->commands.clear();
  read->errors.clear();
  resp::Reader reader;
  while (!bytes.empty()) {
    std::string_view piece = bytes.substr(0, piece_bytes);
    bytes.remove_prefix(piece.size());
    while (const std::optional<Request> request = reader.Read(&piece)) {
      if (request->kind == Request::Kind::kCommand) {
        AppendCommand(request->arguments, &read->commands);
        continue;
      }
      read->errors.append(std::to_string(read->commands.size()))
          .append(request->error);
      if (request->kind == Request::Kind::kProtocolError) return;
    }
    Require(piece.empty(), "the reader takes all bytes");
  }
}

}  // namespace

std::vector<std::string> Seeds() {
  std::string array = "\x02";
  const std::string_view set[] = {"SET", "", std::string_view("\0\r\n", 3)};
  AppendCommand(set, &array);
  return {array, array + "PING\r\n\r\n*0\r\n*-1\r\n",
          "\x01set 'it\\'s' \"a\\tb\\x21\"\nget  a\r\n",
          "\x07*2\r\n$3\r\nGET\r\n$16777217\r\nabc",
          "\x03*2147483647\r\n$536870912\r\n"};
}

void Fuzz(std::string_view input) {
  if (input.empty()) return;
  const size_t piece_bytes = size_t{1} + static_cast<uint8_t>(input[0]);
  input.remove_prefix(1);
  static Transcript whole;
  static Transcript other;
  ReadAll(input, input.size(), &whole);
  ReadAll(input, piece_bytes, &other);
  Require(whole == other, "the pieces do not matter");
  ReadAll(whole.commands, whole.commands.size(), &other);
  Require(other.commands == whole.commands && other.errors.empty(),
          "a command can be sent again");
}

}  // namespace lissom::fuzz
