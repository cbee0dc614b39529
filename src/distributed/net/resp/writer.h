// Writer writes replies as Redis clients read them, in RESP2 or RESP3.
//
//   +OK\r\n   -ERR why\r\n   :1\r\n   $3\r\nabc\r\n   $-1\r\n   *2\r\n...
//
// RESP2 has no maps, sets and so on, and gets the nearest thing that it has.
// Threads: thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_RESP_WRITER_H_
#define LISSOM_SRC_DISTRIBUTED_NET_RESP_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace lissom::resp {

enum class Protocol : uint8_t { kResp2 = 2, kResp3 = 3 };

class Writer {
 public:
  // Appends to `out`, which outlives it.
  explicit Writer(std::string* out, Protocol protocol = Protocol::kResp2)
      : out_(*out), protocol_(protocol) {}

  Protocol protocol() const { return protocol_; }
  bool is_resp3() const { return protocol_ == Protocol::kResp3; }
  size_t size() const { return out_.size(); }  // Of `out`.
  // Takes back what was written since `out` had this size.
  void Truncate(size_t size) { out_.resize(size); }

  // Line breaks in `text` become blanks, because a line break ends the reply.
  void Simple(std::string_view text) { Line('+', text); }
  // `text` begins with a code in capital letters: "ERR syntax error".
  void Error(std::string_view text) { Line('-', text); }
  void Integer(int64_t number) { Number(':', number); }
  void String(std::string_view bytes);
  void Ok() { out_.append("+OK\r\n"); }
  void Null() { out_.append(is_resp3() ? "_\r\n" : "$-1\r\n"); }
  void NullArray() { out_.append(is_resp3() ? "_\r\n" : "*-1\r\n"); }
  void Double(double number);        // With 17 digits; in RESP2 as a string.
  void Text(std::string_view text);  // For people; in RESP2 as a string.
  void Raw(std::string_view reply) { out_.append(reply); }
  // The `count` replies that follow are its elements.
  void Array(size_t count) { Number('*', static_cast<int64_t>(count)); }
  void Set(size_t count) {
    Number(is_resp3() ? '~' : '*', static_cast<int64_t>(count));
  }
  // Each key is followed by its value.
  void Map(size_t pairs) {
    is_resp3() ? Number('%', static_cast<int64_t>(pairs)) : Array(2 * pairs);
  }

 private:
  void Line(char type, std::string_view text);
  void Number(char type, int64_t number);

  std::string& out_;
  Protocol protocol_;
};

// Returns the size of the first reply in `replies`, with all its elements, or 0
// if it is incomplete or was not made by a Writer.
size_t FirstReplySize(std::string_view replies);

}  // namespace lissom::resp

#endif  // LISSOM_SRC_DISTRIBUTED_NET_RESP_WRITER_H_
