// EntryGroups collects the entries of a batch for Memtable::AddGroup. Batches
// often take turns between a few column families, so it has a group for each of
// several memtables.
//
// Owns: nothing. Keys, values and memtables must live until AddAll.
// Threads: thread-compatible.
#ifndef LISSOM_DB_BATCH_ENTRY_GROUPS_H_
#define LISSOM_DB_BATCH_ENTRY_GROUPS_H_

#include <array>
#include <cstddef>
#include <span>
#include <string_view>
#include <utility>

#include "db/memtable/memtable.h"
#include "table/format/internal_key.h"
#include "table/internal_iterator.h"

namespace lissom {

class EntryGroups {
 public:
  // Stands for a memtable, and has the same contract.
  class Group {
   public:
    void Add(SequenceNumber sequence, EntryKind kind, std::string_view key,
             std::string_view value) {
      entries_[count_++] = {{key, PackTrailer(sequence, kind)}, value};
      if (count_ == entries_.size()) AddAll();
    }
    void AddRangeDelete(const RangeDelete& range) {
      AddAll();
      memtable_->AddRangeDelete(range);
    }

   private:
    friend class EntryGroups;
    void AddAll() {
      if (count_ == 0) return;
      memtable_->AddGroup(std::span(entries_).first(std::exchange(count_, 0)));
    }

    Memtable* memtable_ = nullptr;
    size_t count_ = 0;
    std::array<InternalEntry, Memtable::kMaxGroup> entries_;
  };

  // Returns null for null. The result is valid until the next call.
  Group* For(Memtable* memtable) {
    if (memtable == nullptr) return nullptr;
    for (Group& group : groups_) {
      if (group.memtable_ == memtable) return &group;
    }
    Group& oldest = groups_[next_++ % groups_.size()];
    oldest.AddAll();
    oldest.memtable_ = memtable;
    return &oldest;
  }
  // Adds the entries that still wait to their memtables.
  void AddAll() {
    for (Group& group : groups_) group.AddAll();
  }

 private:
  std::array<Group, 4> groups_;
  size_t next_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_DB_BATCH_ENTRY_GROUPS_H_
