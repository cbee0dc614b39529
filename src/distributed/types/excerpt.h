// An Excerpt has those entries of a large hash, set or sorted set that some
// commands name. The commands run on it instead of the collection, and it is
// then put back. So any number of them cost two passes over the collection.
//
// It also has the first entry that no command names, the *marker*. That keeps
// the commands from deleting the key with its last named entry. In a hash it
// comes last, so the fields behind it are those that were added.
//
// Threads: thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_TYPES_EXCERPT_H_
#define LISSOM_SRC_DISTRIBUTED_TYPES_EXCERPT_H_

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "src/distributed/types/collection.h"
#include "src/distributed/types/command.h"

namespace lissom::commands {

class Excerpt {
 public:
  // Whether the command has the same effect and reply on an excerpt that has
  // the entries whose names are among its arguments.
  static bool Suits(const Command& command, ValueType type);
  // The value grows by at most so many bytes. Requires: the command suits.
  static size_t MaxGrowth(const Command& command, Arguments args);

  // Returns null if the collection is damaged, or has no other entry than those
  // of `names`. Requires: `whole` is a hash, a set or a sorted set. It must not
  // change while the result lives.
  static std::unique_ptr<Excerpt> Of(Key& whole, Arguments names);
  Excerpt(const Excerpt&) = delete;
  Excerpt& operator=(const Excerpt&) = delete;

  // Once an expiry has deleted it, no further command may run on it.
  Key& key() { return key_; }
  // Call it at most once. Requires: the result fits into a value.
  void PutBack();

 private:
  Excerpt(Key& whole, std::vector<Entry> taken, const Entry& marker);

  std::string Encode() const;
  void MergeFields(Collection& part, Editor& editor) const;
  void MergeInOrder(Collection& part, Collection& all, Editor& editor) const;

  Key& whole_;
  const ValueType type_;
  const std::vector<Entry> taken_;  // In a hash without the marker.
  const Entry marker_;
  const std::string bytes_;  // What key_ begins with.
  Key key_;
};

}  // namespace lissom::commands

#endif  // LISSOM_SRC_DISTRIBUTED_TYPES_EXCERPT_H_
