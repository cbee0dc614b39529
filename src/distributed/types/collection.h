// A list, set, sorted set or hash is one value: a count, and a sequence of
// entries that can be read from both ends (FORMAT.md). Collection reads those
// bytes where they lie, Editor changes them, and Lookup finds many names in one
// pass.
//
// The bytes may be damaged, and are checked as they are read, so that a command
// at one end of a list does not walk all of it. A read that fails returns an
// empty entry and marks the collection. Editor then changes nothing, and
// RunOnCollection replaces the reply with an error. Nothing may rely on the
// order or the uniqueness of names for its safety.
//
// Threads: thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_TYPES_COLLECTION_H_
#define LISSOM_SRC_DISTRIBUTED_TYPES_COLLECTION_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "src/distributed/types/command.h"

namespace lissom::commands {

inline constexpr std::string_view kDamagedValue =
    "ERR the value is damaged, or was written by a later version of lissom";

// Its views live until the key changes.
struct Entry {
  std::string_view name = {};   // The element, member or field.
  std::string_view value = {};  // Of a field, or the bytes of a score.
  size_t begin = 0;             // Offsets among the bytes of all entries.
  size_t end = 0;

  double score() const;  // Never NaN.
};

// The order of a set, in which integers are in numeric order.
bool IsBeforeInSet(std::string_view a, std::string_view b);

// A member of a sorted set, which compares in the order of that.
struct ScoredName {
  double score = 0;
  std::string_view name = {};

  bool operator<(const ScoredName& other) const {
    return score != other.score ? score < other.score : name < other.name;
  }
};

// The `count` entries from index `first` on.
struct Ranks {
  size_t first = 0;
  size_t count = 0;
};

enum class Direction : uint8_t { kForward, kBackward };

class Collection {
 public:
  // Some entries, for a range-based for loop. It is its own iterator.
  class Walk {
   public:
    struct End {};
    Walk(Collection& collection, Ranks ranks, Direction direction);

    Walk begin() const { return *this; }
    End end() const { return {}; }
    bool operator!=(End) const { return left_ > 0; }
    const Entry& operator*() const { return entry_; }
    void operator++() {
      if (--left_ > 0) Read();
    }

   private:
    void Read();

    Collection& collection_;
    const bool is_forward_;
    const bool reaches_far_end_;
    size_t left_;
    Entry entry_;
  };

  // It is empty until it is opened. `key` and `out` outlive it.
  Collection(ValueType type, Key& key, Writer& out)
      : type_(type), key_(key), out_(out) {}

  // Looks at the key. Returns false, and writes the error, if it has another
  // type or a damaged header. An absent key is an empty collection.
  bool Open();

  ValueType type() const { return type_; }
  Key& key() const { return key_; }
  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  bool damaged() const { return damaged_; }

  // Requires: the ranks exist. It finds its start from the nearer end.
  Walk Entries(Ranks ranks, Direction direction = Direction::kForward) {
    return {*this, ranks, direction};
  }
  Walk Entries(Direction direction = Direction::kForward) {
    return {*this, {0, size_}, direction};
  }
  Entry At(size_t index) { return *Entries({index, 1}); }
  // Converts an index that counts from the start of a walk.
  Ranks FromEnd(Direction direction, Ranks ranks) const {
    if (direction == Direction::kForward) return ranks;
    return {size_ - ranks.first - ranks.count, ranks.count};
  }
  // Returns the first entry with this name.
  std::optional<Entry> Find(std::string_view name);
  // Returns the entry that begins at `offset`.
  Entry After(size_t offset);

 private:
  friend class Editor;

  bool has_values() const {
    return type_ == ValueType::kHash || type_ == ValueType::kSortedSet;
  }
  Entry Before(size_t offset);
  size_t OffsetOf(size_t index);  // Requires: index <= size().
  Entry Fail(size_t offset);

  const ValueType type_;
  Key& key_;
  Writer& out_;
  bool is_open_ = false;
  bool damaged_ = false;
  size_t size_ = 0;
  std::string_view entries_;
};

// Collects changes to a collection, and then makes all of them or none.
// Requires: they are given in the order of their offsets.
class Editor {
 public:
  explicit Editor(Collection& collection)
      : collection_(collection), size_(collection.size()) {}

  void Insert(size_t offset, std::string_view name,
              std::string_view value = {});
  void Insert(size_t offset, const ScoredName& member);
  void Remove(const Entry& entry) { Cut(entry.begin, entry.end, 1); }
  void Remove(Ranks ranks);
  void Replace(const Entry& entry, std::string_view name,
               std::string_view value = {}) {
    Remove(entry);
    Insert(entry.end, name, value);
  }

  size_t end() const { return collection_.entries_.size(); }  // An offset.
  size_t size() const { return size_; }  // The count after the changes.

  // Changes the key, and deletes it if no entry is left. Neither the collection
  // nor its entries may be read afterwards. If the collection was not opened,
  // the key loses its old value and expiry. Returns false if the collection is
  // damaged, or would be too large, in which case it writes the error.
  bool Commit();

 private:
  // The next `inserted` bytes of inserted_ replace those from begin to end.
  struct Splice {
    size_t begin = 0;
    size_t end = 0;
    size_t inserted = 0;
  };

  Splice& Cut(size_t begin, size_t end, size_t count);
  std::string Build(size_t bytes) const;

  Collection& collection_;
  size_t size_;
  size_t removed_bytes_ = 0;
  std::vector<Splice> splices_;
  std::string inserted_;
};

// The distinct names among some arguments, and their entries in a collection.
// With k arguments and n entries it costs O((n + k) log k).
class Lookup {
 public:
  struct Slot {
    std::string_view name = {};
    size_t first = 0;  // The first and the last argument with this name.
    size_t last = 0;
    std::optional<Entry> entry = std::nullopt;
  };

  // The names are args[0], args[step] and so on.
  explicit Lookup(Arguments args, size_t step = 1);

  // Sets the entries of the slots. Returns the slots that have one, in the
  // order of the collection.
  std::vector<const Slot*> Search(Collection& collection);

  std::span<const Slot> slots() const { return slots_; }  // In a set's order.
  // These require that `name` is one of the names.
  size_t IndexOf(std::string_view name) const;
  const Slot& SlotOf(std::string_view name) const {
    return slots_[IndexOf(name)];
  }

 private:
  std::vector<Slot> slots_;
};

// A command on a collection gets it unopened, and opens it at the point at
// which Redis looks at the key. Its row names it as OnHash<HGet>.
using CollectionFunction = void (*)(Collection&, Arguments, Writer&);
void RunOnCollection(ValueType type, CollectionFunction function, Key& key,
                     Arguments args, Writer& out);

template <CollectionFunction kFunction>
void OnHash(Key& key, Arguments args, Writer& out) {
  RunOnCollection(ValueType::kHash, kFunction, key, args, out);
}
template <CollectionFunction kFunction>
void OnList(Key& key, Arguments args, Writer& out) {
  RunOnCollection(ValueType::kList, kFunction, key, args, out);
}
template <CollectionFunction kFunction>
void OnSet(Key& key, Arguments args, Writer& out) {
  RunOnCollection(ValueType::kSet, kFunction, key, args, out);
}
template <CollectionFunction kFunction>
void OnSortedSet(Key& key, Arguments args, Writer& out) {
  RunOnCollection(ValueType::kSortedSet, kFunction, key, args, out);
}

}  // namespace lissom::commands

#endif  // LISSOM_SRC_DISTRIBUTED_TYPES_COLLECTION_H_
