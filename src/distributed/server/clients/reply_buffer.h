// ReplyBuffer keeps the replies of one client until they are sent, and counts
// their memory against the limits for this client and for all together.
//
// It keeps them in pieces, so that a large backlog is never copied, and shrinks
// while it is sent.
// Threads: thread-compatible, together with the other users of its limits.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_REPLY_BUFFER_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_REPLY_BUFFER_H_

#include <cstddef>
#include <list>
#include <string>
#include <utility>

namespace lissom::server {

class ReplyBuffer {
 public:
  // All clients together may use so many times the limit of one.
  static constexpr size_t kTotalFactor = 4;
  // A client may use this much, whatever the others use.
  static constexpr size_t kOwnBytes = size_t{64} << 10;

  // `total` counts the bytes of all clients, and outlives this object.
  ReplyBuffer(size_t limit, size_t& total) : limit_(limit), total_(total) {}
  ~ReplyBuffer() { total_ -= bytes_; }
  ReplyBuffer(const ReplyBuffer&) = delete;
  ReplyBuffer& operator=(const ReplyBuffer&) = delete;

  // Counts a reply, which may have to wait elsewhere before it is appended.
  void Count(size_t bytes) {
    bytes_ += bytes;
    total_ += bytes;
  }
  void Uncount(size_t bytes) {
    bytes_ -= bytes;
    total_ -= bytes;
  }
  // Returns the string to which the next reply is to be appended.
  std::string& end() {
    if (end_.size() >= kPieceBytes) pieces_.push_back(std::exchange(end_, {}));
    return end_;
  }
  void Append(std::string reply) {
    if (reply.size() < kPieceBytes) {
      end().append(reply);
      return;
    }
    if (!end_.empty()) pieces_.push_back(std::exchange(end_, {}));
    pieces_.push_back(std::move(reply));
  }

  // Returns the next piece, or nothing. It counts until Sent is called.
  std::string Take() {
    std::string piece;
    if (!pieces_.empty()) {
      piece.swap(pieces_.front());
      pieces_.pop_front();
    } else if (!end_.empty()) {
      piece.swap(end_);
    }
    sending_ += piece.size();
    return piece;
  }
  // The memory of `buffer`, which is empty, may be used again.
  void Sent(std::string buffer) {
    Uncount(std::exchange(sending_, 0));
    if (end_.empty() && buffer.capacity() <= kKeptBytes) end_.swap(buffer);
  }

  // While it is restricted, the client may use only kOwnBytes.
  void set_restricted(bool is_restricted) { is_restricted_ = is_restricted; }

  size_t bytes() const { return bytes_; }
  // Whether the client has replies to take, or all wait for an earlier one.
  bool has_output() const {
    return sending_ != 0 || !pieces_.empty() || !end_.empty();
  }
  // These say how it would be with `more` bytes.
  bool is_over_own_limit(size_t more = 0) const {
    return bytes_ + more >= limit_ ||
           (is_restricted_ && bytes_ + more >= kOwnBytes);
  }
  bool is_over_common_limit(size_t more = 0) const {
    return (total_ + more) / kTotalFactor >= limit_;
  }
  bool is_full(size_t more = 0) const {
    return is_over_own_limit(more) ||
           (bytes_ + more >= kOwnBytes && is_over_common_limit(more));
  }

 private:
  static constexpr size_t kPieceBytes = size_t{256} << 10;
  static constexpr size_t kKeptBytes = size_t{16} << 10;

  const size_t limit_;
  size_t& total_;
  std::list<std::string> pieces_;
  std::string end_;
  size_t sending_ = 0;
  size_t bytes_ = 0;
  bool is_restricted_ = false;
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_REPLY_BUFFER_H_
