// Loop is the thread in which the links of a server run. This file also has the
// parts that need the operating system: timers, the listening port, and
// connections. They are built on Asio, which only loop.cc includes.
//
// Threads: "in the loop" means in the loop's thread, one task at a time, and
// never after Stop has returned. Unless its comment says otherwise, a function
// may be called in the loop, before Start, and after Stop.
#ifndef LISSOM_SRC_NET_LINKS_LOOP_H_
#define LISSOM_SRC_NET_LINKS_LOOP_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/logger.h"
#include "src/cluster/wire/frames.h"

namespace lissom::links {

class Loop {
 public:
  // `log` outlives the loop.
  explicit Loop(Logger& log);
  ~Loop();  // Calls Stop. Destroy timers, ports and connections first.
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  // Starts the thread. Call it once. kResourceExhausted, kInternal: no thread
  // could be started.
  absl::Status Start();
  // Stops the thread. Do not call it in the loop.
  void Stop();
  // Runs `task` in the loop, unless it stops before. Thread-safe.
  void Post(std::function<void()> task);

 private:
  friend class Timer;
  friend class Port;
  friend class Connection;
  struct Impl;

  const std::unique_ptr<Impl> impl_;
};

class Timer {
 public:
  // `task` runs in the loop when the time is over.
  Timer(Loop& loop, std::function<void()> task);
  ~Timer();  // Calls Cancel.
  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;

  // Runs the task after `wait`, replacing any time that was set before. Does
  // not fail: without memory it blocks until there is some.
  void Start(absl::Duration wait);
  void Cancel();
  bool waits() const;  // Whether the task is to run.

 private:
  struct Impl;

  const std::shared_ptr<Impl> impl_;
};

struct Socket;  // Of a connection that Port has accepted.

// Port is where other servers connect to this one.
class Port {
 public:
  using Accepted = std::function<void(absl::StatusOr<std::shared_ptr<Socket>>)>;

  // `address` is HOST:PORT; port 0 means any free port. May wait for a name
  // server. kInvalidArgument: it is not an address of this machine.
  // kFailedPrecondition: the system refuses it, as when the port is in use.
  static absl::StatusOr<std::unique_ptr<Port>> Open(Loop& loop,
                                                    const std::string& address);
  ~Port();
  Port(const Port&) = delete;
  Port& operator=(const Port&) = delete;

  uint16_t number() const;
  // Calls `accepted` in the loop for each connection. It gets an error if the
  // system call failed or memory ran out; more connections may follow.
  void Accept(Accepted accepted);

 private:
  struct Impl;

  explicit Port(std::shared_ptr<Impl> impl);

  const std::shared_ptr<Impl> impl_;
};

// Connection carries frames over TCP. It reports events to the derived class
// through virtual functions, in the loop. If one of these functions returns an
// error or throws, the connection is closed.
//
// The peer is untrusted, and its frames must be small, until AllowLargeFrames
// is called.
//
// A shared_ptr must own it. It lives until its pending I/O has ended.
class Connection : public std::enable_shared_from_this<Connection> {
 public:
  virtual ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // Calls Closed, once, before it returns. No events are reported after that.
  void Close(const absl::Status& why);
  // Closes the connection without calling Closed. Call it after Loop::Stop.
  void Abandon();
  bool closed() const { return closed_; }

  // The address of the other side, for messages.
  std::string peer() const;

 protected:
  explicit Connection(Loop& loop);                  // Then Connect.
  Connection(Loop& loop, std::shared_ptr<Socket>);  // Then Read.

  // Connects to HOST:PORT. Connected follows.
  void Connect(const std::string& address);
  // Begins to read. Take follows for each frame.
  void Read();
  // Sends these frames after the earlier ones. Written follows when all have
  // been handed to the system.
  void Write(std::string frames);
  // Closes the connection after this time, with `why`.
  void SetDeadline(absl::Duration time, const absl::Status& why);
  void ClearDeadline() { deadline_.Cancel(); }
  void AllowLargeFrames() { max_frame_bytes_ = cluster::kMaxFrameBytes; }

  virtual absl::Status Connected() { return absl::OkStatus(); }
  virtual absl::Status Take(cluster::Frame frame) = 0;
  virtual absl::Status Written() { return absl::OkStatus(); }
  // kAborted: the network or the system closed the connection, or the deadline
  // passed. Any other error: a function of this class returned it, or the input
  // is not a valid frame.
  virtual void Closed(const absl::Status& why) = 0;

 private:
  template <typename Body>
  void Step(Body body);
  absl::Status TakeBytes(size_t size);
  void StartWriting();
  void WriteRest();
  absl::Status EndWriting();

  const std::shared_ptr<Socket> socket_;
  Timer deadline_;
  absl::Status deadline_error_;  // The error for a missed deadline.
  cluster::FrameReader reader_;
  size_t max_frame_bytes_ = cluster::kMaxHandshakeBytes;
  std::string input_;
  std::string writing_;  // The system reads from it.
  size_t written_ = 0;   // Of writing_.
  std::string waiting_;  // To be written after that.
  bool closed_ = false;
};

}  // namespace lissom::links

#endif  // LISSOM_SRC_NET_LINKS_LOOP_H_
