#include "src/distributed/server/clients/pipelined_reads.h"

#include "src/distributed/net/resp/reader.h"

namespace lissom::server {

void PipelinedReads::Find(std::string_view input, Commands& commands,
                          const Session& session) {
  // The command that ends the search is parsed again, so it must not be long.
  constexpr size_t kMaxBytes = size_t{8} << 10;
  input = input.substr(0, kMaxBytes);
  arguments_.clear();
  for (count_ = 0; count_ < kMaxReads; ++count_) {
    const size_t first = arguments_.size();
    const size_t before = input.size();
    if (!resp::Reader::TakeWholeArray(&input, &arguments_)) return;
    const commands::Arguments args = std::span(arguments_).subspan(first);
    const CommandInfo* const command =
        commands.FindOnOneKey(args, session, &keys_[count_]);
    if (command == nullptr || !command->on_keys->only_reads()) return;
    places_[count_] = {command, first, args.size(), before - input.size()};
  }
}

}  // namespace lissom::server
