// What the reader makes of bytes, however they are cut. That real Redis makes
// the same of them is shown by tests/src/distributed/server/redis_test.cc.
#include "src/distributed/net/resp/reader.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/allocated_bytes.h"
#include "tests/support/test_env.h"

namespace lissom::resp::reader_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

// A command as "GET|a", an error as "!text".
std::string TextOf(const Request& request) {
  if (request.kind != Request::Kind::kCommand)
    return "!" + std::string(request.error);
  std::string text;
  for (const std::string_view argument : request.arguments) {
    text.append(text.empty() ? "" : "|").append(argument);
  }
  return text;
}

// Reads `input` and adds what is in it to `found`. False: a protocol error.
bool ReadPiece(Reader* reader, std::string_view input,
               std::vector<std::string>* found) {
  while (std::optional<Request> request = reader->Read(&input)) {
    found->push_back(TextOf(*request));
    if (request->kind == Request::Kind::kProtocolError) return false;
  }
  EXPECT_THAT(input, IsEmpty());
  return true;
}

std::vector<std::string> ReadAll(std::string_view input) {
  Reader reader;
  std::vector<std::string> found;
  ReadPiece(&reader, input, &found);
  return found;
}

std::string Encode(const std::vector<std::string>& arguments) {
  std::string bytes = absl::StrCat("*", arguments.size(), "\r\n");
  for (const std::string& argument : arguments) {
    absl::StrAppend(&bytes, "$", argument.size(), "\r\n", argument, "\r\n");
  }
  return bytes;
}

TEST(Reader, ReadsArraysAndLines) {
  EXPECT_THAT(ReadAll("*2\r\n$3\r\nGET\r\n$1\r\na\r\n"
                      "GET b\r\n"
                      "GET \"c d\"\n"
                      "*1\r\n$4\r\nPING\r\n"),
              ElementsAre("GET|a", "GET|b", "GET|c d", "PING"));
}

TEST(Reader, DoesNotCopyACommandThatHasArrivedWhole) {
  const std::string bytes = Encode({"GET", "a"});
  std::string_view input = bytes;
  Reader reader;
  EXPECT_TRUE(reader.Read(&input)->arguments[1].data() ==
              &bytes[bytes.find('a')]);
}

TEST(Reader, PassesOverEmptyCommands) {
  EXPECT_THAT(ReadAll("\r\n  \r\n*0\r\n*-1\r\n\nPING\r\n"),
              ElementsAre("PING"));
}

TEST(Reader, TakesArgumentsOfAnyBytes) {
  const std::string any("\0\r\n$\xff", 5);
  EXPECT_THAT(ReadAll(Encode({any, "", "x"})), ElementsAre(any + "||x"));
}

TEST(Reader, EndsAtAProtocolError) {
  for (const auto& [input, error] :
       std::vector<std::pair<std::string, std::string>>{
           {"*x\r\n", "invalid multibulk length"},
           {"*01\r\n", "invalid multibulk length"},
           {"*2147483648\r\n", "invalid multibulk length"},
           {"*1\r\n:1\r\n", "expected '$', got ':'"},
           {"*1\r\n$-1\r\n", "invalid bulk length"},
           {"*1\r\n$x\r\n", "invalid bulk length"},
           {"*1\r\n$536870913\r\n", "invalid bulk length"},
           {"*1\r\n$01\r\na\r\n", "invalid bulk length"},
           {"*2\r\n$3\r\nGET\r\n$1\r\nabc\r\n",
            "an argument does not have the announced length"},
           {"*1\r\n$1\r\na\rb",
            "an argument does not have the announced length"},
           {"GET \"a\r\n", "unbalanced quotes in request"}}) {
    EXPECT_THAT(ReadAll("PING\r\n" + input + "PING\r\n"),
                ElementsAre("PING", "!Protocol error: " + error))
        << input;
  }
}

TEST(Reader, RefusesEndlessLines) {
  const std::string endless(Reader::kMaxLineBytes + 1, '1');
  EXPECT_THAT(ReadAll(endless),
              ElementsAre("!Protocol error: too big inline request"));
  EXPECT_THAT(ReadAll("*" + endless),
              ElementsAre("!Protocol error: too big mbulk count string"));
  EXPECT_THAT(ReadAll("*1\r\n$" + endless),
              ElementsAre("!Protocol error: too big bulk count string"));
  const std::string longest(Reader::kMaxLineBytes, 'a');
  EXPECT_THAT(ReadAll(longest + "\n"), ElementsAre(longest));
}

// Each pair of pieces, and byte by byte.
TEST(Reader, DoesNotCareWhereBytesAreCut) {
  for (const std::string end :
       {"*1\r\n$-1\r\n", "*x\r\n", "*1\r\nx\r\n", "'\r\n", "PING\r\n"}) {
    const std::string input =
        "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$12\r\n$3\r\n*1\r\nabcd\r\n"
        "\r\n*0\r\nGET 'a b'\r\n*2\r\n$4\r\nECHO\r\n$0\r\n\r\nPING\n" +
        end;
    const std::vector<std::string> whole = ReadAll(input);
    ASSERT_THAT(whole, SizeIs(5));
    for (size_t cut = 0; cut <= input.size(); ++cut) {
      Reader reader;
      std::vector<std::string> found;
      if (ReadPiece(&reader, std::string_view(input).substr(0, cut), &found)) {
        ReadPiece(&reader, std::string_view(input).substr(cut), &found);
      }
      ASSERT_EQ(found, whole) << "cut at " << cut;
    }
    Reader reader;
    std::vector<std::string> found;
    for (const char& byte : input) {
      if (!ReadPiece(&reader, {&byte, 1}, &found)) break;
    }
    ASSERT_EQ(found, whole);
  }
}

TEST(Reader, ReadsRandomCommandsInRandomPieces) {
  Random random(TestSeed());
  for (uint64_t round = 0; round < Scaled(200); ++round) {
    std::vector<std::string> sent;
    std::string bytes;
    for (uint64_t i = random.Uniform(20); i > 0; --i) {
      std::vector<std::string> arguments(1 + random.Uniform(5));
      for (std::string& argument : arguments) {
        argument.resize(random.Uniform(random.Uniform(8) == 0 ? 5000 : 10));
        std::generate(argument.begin(), argument.end(),
                      [&] { return "\r\n*$1a\0"[random.Uniform(7)]; });
      }
      const std::vector<std::string_view> views(arguments.begin(),
                                                arguments.end());
      sent.push_back(TextOf({.arguments = views}));
      bytes += Encode(arguments);
    }
    Reader reader;
    std::vector<std::string> found;
    for (std::string_view rest = bytes; !rest.empty();) {
      const size_t piece =
          std::min<size_t>(rest.size(), 1 + random.Uniform(300));
      ASSERT_TRUE(ReadPiece(&reader, rest.substr(0, piece), &found));
      rest.remove_prefix(piece);
    }
    ASSERT_EQ(found, sent);
  }
}

TEST(Reader, PassesOverWhatIsTooLargeAndGoesOn) {
  const std::string large(Reader::kMaxArgumentBytes + 1, 'x');
  EXPECT_THAT(ReadAll(Encode({"SET", "a", large}) + "PING\r\n"),
              ElementsAre("!an argument has 16777217 bytes, and at most "
                          "16777216 are allowed",
                          "PING"));
  const std::string half(Reader::kMaxArgumentBytes, 'x');
  EXPECT_THAT(
      ReadAll(Encode({"DEL", half, half, "a"}) + "PING\r\n"),
      ElementsAre("!the command takes more than 33554432 bytes of memory",
                  "PING"));
  EXPECT_THAT(ReadAll(Encode({"SET", "a", half})),
              ElementsAre("SET|a|" + half));
}

TEST(Reader, TakesNoMemoryForWhatIsOnlyAnnounced) {
  Reader reader;
  std::vector<std::string> found;
  const size_t before = AllocatedBytes();
  ReadPiece(&reader, "*2147483647\r\n$16777216\r\nab", &found);
  EXPECT_LT(AllocatedBytes(), before + 4096);
  EXPECT_THAT(found, IsEmpty());
}

}  // namespace
}  // namespace lissom::resp::reader_test
