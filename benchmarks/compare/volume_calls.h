// Puts all files of this process on a Volume. A program that links this file
// replaces the C library's functions that read, write and sync files, so every
// engine goes through the same code. Without an EmulatedVolume, these functions
// only call the originals.
#ifndef LISSOM_BENCHMARKS_COMPARE_VOLUME_CALLS_H_
#define LISSOM_BENCHMARKS_COMPARE_VOLUME_CALLS_H_

#include <cstdint>

namespace lissom::bench {

// While it lives, the file operations of all threads take as long as the volume
// says, and syncs do not reach the real disk. Requires: there is only one.
class EmulatedVolume {
 public:
  EmulatedVolume();
  ~EmulatedVolume();
  EmulatedVolume(const EmulatedVolume&) = delete;
  EmulatedVolume& operator=(const EmulatedVolume&) = delete;

  // The bytes that were written since it was constructed.
  uint64_t WrittenBytes() const;

 private:
  const uint64_t written_before_;
};

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_VOLUME_CALLS_H_
