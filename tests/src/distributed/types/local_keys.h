// LocalKeys runs commands on a map of records, as a server does on its store.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_TYPES_LOCAL_KEYS_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_TYPES_LOCAL_KEYS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/distributed/cluster/record/strong_record.h"
#include "src/distributed/types/command.h"

namespace lissom::commands {

using Words = std::vector<std::string>;

inline Words WordsOf(std::string_view text, char separator = ' ') {
  Words words(1);
  for (const char c : text) {
    if (c == separator) {
      words.emplace_back();
    } else {
      words.back().push_back(c);
    }
  }
  return words;
}

struct LocalKeys {
  // Returns the reply. It is empty if a server would not pass the command on as
  // it is: because of its arity, or because it names different keys.
  std::string Ask(const Words& words) {
    const std::vector<std::string_view> args(words.begin(), words.end());
    command = Find(args);
    if (command == nullptr || !FitsArity(command->arity, args.size()))
      return "";
    const Keys names = KeysOf(*command, args);
    key = names.empty() ? "no key" : names[0];
    std::string reply;
    Writer out(&reply, protocol);
    changed = false;
    for (const std::string_view name : names) {
      if (name == key) continue;
      if (command->read_keys != nullptr) ReadSeveral(names, args, out);
      return reply;
    }
    Key state = StateOf(key);
    Run(*command, state, args, out);
    changed = state.changed();
    if (changed) records[key] = std::move(state).ToRecord();
    return reply;
  }

  Key StateOf(const std::string& name) {
    context.seed += 16;
    return {cluster::ViewOf(records[name]), context};
  }

  void ReadSeveral(const Keys& names, Arguments args, Writer& out) {
    std::vector<Key> states;
    std::vector<Key*> pointers;
    states.reserve(names.size());
    for (const std::string_view name : names) {
      pointers.push_back(&states.emplace_back(StateOf(std::string(name))));
    }
    command->read_keys(pointers, args, out);
  }

  std::map<std::string, cluster::StrongRecord> records;
  Key::Context context;
  resp::Protocol protocol = resp::Protocol::kResp2;
  // Of the last command:
  const Command* command = nullptr;
  std::string key;  // Its first one.
  bool changed = false;
};

}  // namespace lissom::commands

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_TYPES_LOCAL_KEYS_H_
