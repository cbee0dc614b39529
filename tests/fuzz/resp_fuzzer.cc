// Fuzzes the reader of Redis's protocol. The first byte of an input says in
// what pieces the others arrive. That must not change the commands, and each
// command must be read again from the form in which a client library sends it.
#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/net/resp/reader.h"
#include "src/net/resp/writer.h"
#include "tests/fuzz/fuzzer.h"

namespace lissom::fuzz {
namespace {

using resp::Request;

std::vector<Request> ReadAll(std::string_view bytes, size_t piece_bytes) {
  resp::Reader reader;
  std::vector<Request> requests;
  while (!bytes.empty()) {
    std::string_view piece = bytes.substr(0, piece_bytes);
    bytes.remove_prefix(piece.size());
    while (std::optional<Request> request = reader.Read(&piece)) {
      requests.push_back(*std::move(request));
      if (requests.back().kind == Request::Kind::kProtocolError)
        return requests;
    }
    Require(piece.empty(), "the reader takes all bytes");
  }
  return requests;
}

bool AreEqual(const std::vector<Request>& one,
              const std::vector<Request>& other) {
  return std::equal(one.begin(), one.end(), other.begin(), other.end(),
                    [](const Request& a, const Request& b) {
                      return a.kind == b.kind && a.arguments == b.arguments &&
                             a.error == b.error;
                    });
}

void AppendCommand(const std::vector<std::string>& arguments, std::string* to) {
  resp::Writer writer(to);
  writer.Array(arguments.size());
  for (const std::string& argument : arguments) writer.String(argument);
}

}  // namespace

std::vector<std::string> Seeds() {
  std::string array = "\x02";
  AppendCommand({"SET", "", std::string("\0\r\n", 3)}, &array);
  return {array, array + "PING\r\n\r\n*0\r\n*-1\r\n",
          "\x01set 'it\\'s' \"a\\tb\\x21\"\nget  a\r\n",
          "\x07*2\r\n$3\r\nGET\r\n$16777217\r\nabc",
          "\x03*2147483647\r\n$536870912\r\n"};
}

void Fuzz(std::string_view input) {
  if (input.empty()) return;
  const size_t piece_bytes = size_t{1} + static_cast<uint8_t>(input[0]);
  input.remove_prefix(1);
  std::vector<Request> requests = ReadAll(input, input.size());
  Require(AreEqual(requests, ReadAll(input, piece_bytes)),
          "the pieces do not matter");
  std::erase_if(requests, [](const Request& request) {
    return request.kind != Request::Kind::kCommand;
  });
  std::string again;
  for (const Request& request : requests)
    AppendCommand(request.arguments, &again);
  Require(AreEqual(requests, ReadAll(again, again.size())),
          "a command can be sent again");
}

}  // namespace lissom::fuzz
