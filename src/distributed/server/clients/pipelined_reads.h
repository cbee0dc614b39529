// PipelinedReads finds the commands at the front of a client's input that each
// read one key. Their keys can then be read together, which is faster.
//
// Threads: thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_PIPELINED_READS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_PIPELINED_READS_H_

#include <array>
#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

#include "src/distributed/cluster/threads/key_access.h"
#include "src/distributed/server/commands/commands.h"
#include "src/distributed/types/command.h"

namespace lissom::server {

class PipelinedReads {
 public:
  struct Read {
    const CommandInfo& command;
    commands::Arguments args;
    size_t bytes;  // In the input.
  };

  // Forgets the last reads, and finds those that `session` may run now. They
  // point into `input`. Requires: a command begins there, if anything does.
  void Find(std::string_view input, Commands& commands, const Session& session);

  std::span<const std::string_view> keys() const {
    return std::span(keys_).first(count_);
  }
  Read operator[](size_t i) const {
    const Place& place = places_[i];
    return {*place.command,
            std::span(arguments_).subspan(place.first, place.count),
            place.bytes};
  }

 private:
  static constexpr size_t kMaxReads = cluster::KeyAccess::kMaxKeysAtOnce;

  struct Place {
    const CommandInfo* command = nullptr;
    size_t first = 0;  // In arguments_.
    size_t count = 0;
    size_t bytes = 0;
  };

  size_t count_ = 0;
  std::array<std::string_view, kMaxReads> keys_;
  std::array<Place, kMaxReads> places_;
  std::vector<std::string_view> arguments_;
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_PIPELINED_READS_H_
