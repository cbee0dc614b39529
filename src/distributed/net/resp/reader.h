// Reader reads the commands of a Redis client from bytes that arrive in
// pieces of any size.
//
//   *2\r\n$3\r\nGET\r\n$1\r\na\r\n    an array of strings, each with its length
//   GET a\r\n                         one line, as a person types it
//
// The arguments of an array that has arrived whole are views into the input.
// A command that is too large is read to its end without being kept, so that
// the client gets an error and can continue. After a protocol error the start
// of the next command is unknown, so the connection has to be closed.
//
// Memory: in proportion to what has arrived of the present command; a length
// that is only announced costs nothing. Time: linear in the bytes, in whatever
// pieces they come.
// Threads: thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_RESP_READER_H_
#define LISSOM_SRC_DISTRIBUTED_NET_RESP_READER_H_

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace lissom::resp {

// Its views live until the next Read, and no longer than the input.
struct Request {
  enum class Kind : uint8_t { kCommand, kTooLarge, kProtocolError };

  Kind kind = Kind::kCommand;
  std::span<const std::string_view> arguments = {};  // kCommand: name first.
  std::string_view error = {};  // Otherwise: the reply, without "-ERR ".
};

class Reader {
 public:
  // Max size of a line: an inline command, or a header with a length.
  static constexpr size_t kMaxLineBytes = size_t{64} << 10;
  static constexpr size_t kMaxArguments = std::numeric_limits<int32_t>::max();
  static constexpr size_t kMaxArgumentBytes = size_t{16} << 20;
  // Max size of all arguments together, including the overhead of each string.
  static constexpr size_t kMaxRequestBytes = size_t{32} << 20;
  // A longer argument is not read to its end: it is a protocol error.
  static constexpr size_t kMaxSkippedBytes = size_t{512} << 20;

  // Takes the bytes of one command off the front of `input` and returns it.
  // nullopt: all bytes were taken, and the command is not complete.
  // Requires: the last result was not a kProtocolError.
  std::optional<Request> Read(std::string_view* input);

  // Whether Read has taken only a part of a command.
  bool is_inside_command() const {
    return arguments_left_ != 0 || !line_.empty();
  }

  // If `input` begins with an array that is complete and well-formed, takes it,
  // and appends views of its strings to `arguments`. Otherwise returns false,
  // and leaves the input to Read; it may have appended some.
  static bool TakeWholeArray(std::string_view* input,
                             std::vector<std::string_view>* arguments);

 private:
  // Each consumes bytes from `input`, and returns a request if they complete
  // it.
  std::optional<Request> ReadLine(std::string_view* input);
  std::optional<Request> ReadCount(std::string_view* input);
  std::optional<Request> ReadLength(std::string_view* input);
  std::optional<Request> ReadArgument(std::string_view* input);

  // Moves bytes from `input` to line_, up to the end of a line that announces a
  // length. False: the line is not complete.
  bool TakeHeader(std::string_view* input);
  bool HeaderIsTooLong() const {
    return line_.size() > kMaxLineBytes + (line_.ends_with('\r') ? 1 : 0);
  }
  void BeginArgument(size_t bytes);
  void Refuse(std::string error);
  Request ProtocolError(std::string_view what);
  Request Finish();
  void ForgetLastRequest();

  std::string line_;
  size_t arguments_left_ = 0;  // 0: the next byte begins a command.
  // The unread bytes of the current argument, including its line end. 0: its
  // length comes next.
  size_t bytes_left_ = 0;
  size_t request_bytes_ = 0;
  std::string bytes_;            // All arguments of a command that is copied.
  std::vector<uint32_t> sizes_;  // Of these arguments.
  std::vector<std::string_view> arguments_;
  std::string error_;  // While a command is read: it is too large.
  bool has_finished_ =
      false;  // Whether the fields above are of a past request.
};

}  // namespace lissom::resp

#endif  // LISSOM_SRC_DISTRIBUTED_NET_RESP_READER_H_
