// The allowance says how many descriptors the tables of all databases of the
// process may keep together. It is half of the process's limit, without the
// *fixed* descriptors: logs, locks and so on, and the tables of databases that
// have a limit of their own. But it is at least a quarter of what the fixed
// descriptors leave, so that very many databases still keep some tables.
//
// The program's own files and sockets may leave less than that. So tables never
// take the last 64 descriptors of the process, or the last quarter of a small
// limit. These are for logs, for new tables, and for reads of tables that keep
// no descriptor.
//
// When it is exceeded, the databases take turns in closing an idle table. A
// busy database takes descriptors again and an idle one does not, so the
// descriptors end up where they are used.
//
// Threads: thread-safe. The allowance has one lock, under which it calls the
// holders. A fork waits for that lock. The child does not call the holders of
// its parent, and counts their descriptors as fixed.
#ifndef LISSOM_UTIL_OS_DESCRIPTOR_ALLOWANCE_H_
#define LISSOM_UTIL_OS_DESCRIPTOR_ALLOWANCE_H_

#include <cstdint>

namespace lissom {

enum class DescriptorKind : uint8_t { kShared, kFixed };

// The open tables of one database, as the allowance sees them.
class DescriptorHolder {
 public:
  enum class Closed : uint8_t {
    kNow,
    kSoon,  // A later call closes it, after the reads that are running now.
    kAllInUse,
    kHasNone,  // The holder is not called again until it has enlisted again.
  };

  // Closes the file of an idle table.
  virtual Closed CloseIdleFile() = 0;

 protected:
  DescriptorHolder() = default;
  ~DescriptorHolder() = default;

 private:
  friend class DescriptorAllowance;
  uint64_t turn_ = 0;  // Its place in the order. Under the allowance's lock.
};

class DescriptorAllowance {
 public:
  DescriptorAllowance() = delete;

  // Counts descriptors that were taken or, if negative, closed. Takes no lock.
  static void Count(DescriptorKind kind, int64_t change);
  // How many more shared descriptors fit. Negative: there are too many.
  static int64_t Room();
  // Were some of those last descriptors in use at the latest Enlist or
  // CloseMany? Then no further table of any kind should keep one.
  static bool IsShort();

  // Call this after `holder` has counted more descriptors. It closes tables,
  // perhaps of `holder` itself, if the allowance is exceeded.
  static void Enlist(DescriptorHolder& holder, DescriptorKind kind);
  // Afterwards `holder` may be destroyed.
  static void Remove(DescriptorHolder& holder);

  // For a process without a free descriptor: closes a quarter of the shared
  // ones, or of the fixed ones if no shared one is idle. Waits briefly for
  // reads that may still use them.
  static void CloseMany();
  // Changes whenever a file to close was found, on any thread.
  static uint64_t closings();

 private:
  class Holders;
};

}  // namespace lissom

#endif  // LISSOM_UTIL_OS_DESCRIPTOR_ALLOWANCE_H_
