#include "src/distributed/net/resp/writer.h"

#include <limits>
#include <string>

#include "gtest/gtest.h"

namespace lissom::resp::writer_test {
namespace {

TEST(Writer, WritesEachKindOfReply) {
  std::string out;
  Writer writer(&out);
  writer.Array(6);
  writer.Simple("OK");
  writer.Error("ERR why");
  writer.Integer(std::numeric_limits<int64_t>::min());
  writer.String("a\r\nb");
  writer.String("");
  writer.Null();
  EXPECT_EQ(out,
            "*6\r\n+OK\r\n-ERR why\r\n:-9223372036854775808\r\n"
            "$4\r\na\r\nb\r\n$0\r\n\r\n$-1\r\n");
}

// Otherwise a client would take the rest for another reply.
TEST(Writer, KeepsAnErrorOnOneLine) {
  std::string out;
  Writer(&out).Error("ERR unknown command 'a\r\n+OK'");
  EXPECT_EQ(out, "-ERR unknown command 'a  +OK'\r\n");
}

}  // namespace
}  // namespace lissom::resp::writer_test
