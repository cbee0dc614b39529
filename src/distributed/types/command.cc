#include "src/distributed/types/command.h"

#include <algorithm>
#include <array>
#include <functional>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/ascii.h"
#include "src/distributed/net/resp/integer.h"
#include "src/distributed/types/replies.h"

namespace lissom::commands {
namespace {

constexpr size_t kMaxNameBytes = 32;

// A name with subcommands maps to null.
using CommandsByName =
    absl::flat_hash_map<std::string_view, const Command*,
                        std::hash<std::string_view>, std::equal_to<>>;

CommandsByName IndexCommands() {
  CommandsByName index;
  for (const Group& group : AllGroups()) {
    for (const Command& command : group.commands) {
      index.emplace(command.name, &command);
      index.emplace(command.name.substr(0, command.name.find('|')), nullptr);
    }
  }
  return index;
}

// A name in lower case that needs no allocation.
class LowerCaseName {
 public:
  // Returns false if no command has such a word.
  bool Append(std::string_view word) {
    if (size_ > 0) bytes_[size_++] = '|';
    if (word.size() >= bytes_.size() - size_) return false;
    for (const char c : word) {
      if (c == '|') return false;
      bytes_[size_++] = absl::ascii_tolower(static_cast<unsigned char>(c));
    }
    return true;
  }
  std::string_view view() const { return {bytes_.data(), size_}; }

 private:
  std::array<char, kMaxNameBytes> bytes_ = {};
  size_t size_ = 0;
};

}  // namespace

std::span<const Group> AllGroups() {
  static const Group kGroups[] = {
      KeyCommands(),       StringCommands(),        BitCommands(),
      HashCommands(),      ListCommands(),          SetCommands(),
      SortedSetCommands(), SortedSetReadCommands(), SortCommands()};
  return kGroups;
}

const Command* Find(Arguments args) {
  // It is never destroyed, because threads may use it while the program ends.
  static const auto* const kIndex = new CommandsByName(IndexCommands());
  LowerCaseName name;
  for (const std::string_view word :
       args.first(std::min<size_t>(args.size(), 2))) {
    if (!name.Append(word)) return nullptr;
    const auto it = kIndex->find(name.view());
    if (it == kIndex->end()) return nullptr;
    if (it->second != nullptr) return it->second;
  }
  return nullptr;
}

Keys KeysOf(const Command& command, Arguments args) {
  const KeyPositions& at = command.keys;
  const auto size = static_cast<int64_t>(args.size());
  Keys keys;
  if (at.first > 0) {
    const int64_t last = at.last < 0 ? size + at.last : at.last;
    if (at.step > 1 && (size - at.first) % at.step != 0) return {};
    for (int64_t i = at.first; i <= last; i += at.step) {
      keys.push_back(args[static_cast<size_t>(i)]);
    }
  }
  if (at.count_at == 0) return keys;
  const Arguments rest = args.subspan(static_cast<size_t>(at.count_at));
  const int64_t count = resp::ParseInteger(rest[0]).value_or(0);
  if (count < 1 || count >= static_cast<int64_t>(rest.size())) return {};
  keys.insert(keys.end(), rest.begin() + 1, rest.begin() + 1 + count);
  return keys;
}

void Run(const Command& command, Key& key, Arguments args, Writer& out) {
  const size_t before = out.size();
  if (command.run != nullptr) {
    command.run(key, args, out);
  } else {
    const std::vector<Key*> keys(KeysOf(command, args).size(), &key);
    command.read_keys(keys, args, out);
  }
  if (out.size() - before <= kMaxCommandReplyBytes) return;
  out.Truncate(before);
  out.Error(kReplyTooLarge);
}

}  // namespace lissom::commands
