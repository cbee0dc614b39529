// BlobWindows lets one iterator read sorted blob files like tables, even if it
// alternates between them.
//
// It notices from the offsets that the iterator moves through a file, in either
// direction. Small values are then read together, with one call, into the
// *window* of their file. A long scan also requests the bytes that come next,
// up to twice as many as it has read there, in pieces of up to kMaxPiece. A
// file whose values are read in no order, or which the iterator mostly skips,
// gets neither.
//
// Memory: the windows of an iterator take up to kOwnBytes together. They may
//   take up to 1 MiB if that can be reserved in the block cache. Following
//   a file takes up to 300 more bytes, for at most 1,024 files.
// Threads: thread-compatible. It may outlive the database.
#ifndef LISSOM_DB_DATA_FILES_BLOB_WINDOWS_H_
#define LISSOM_DB_DATA_FILES_BLOB_WINDOWS_H_

#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/container/flat_hash_map.h"
#include "lissom/file_system.h"
#include "table/format/blob_reference.h"
#include "util/memory/block_cache.h"

namespace lissom {

class BlobWindows {
 public:
  static constexpr uint64_t kMaxPiece = uint64_t{256} << 10;
  static constexpr size_t kOwnBytes = size_t{64} << 10;
  // Copying a larger record takes about as long as a system call.
  static constexpr size_t kMaxCopiedBytes = size_t{6} << 10;

  // An open blob file. Borrows its arguments.
  struct File {
    const RandomAccessFile& file;
    const BlobFileInfo& info;
    const std::shared_ptr<BlockCache>& cache;
    const IoContext& io;
  };

  // Notes that the iterator needs this record, and reads ahead. Returns its
  // bytes, which are not verified and live until the next call. Null: the
  // caller must read the record, and so gets any error itself.
  const char* Read(const File& file, uint64_t offset, uint64_t size);

  // The same, but only if a window has the record already. If this returns
  // null, it has noted nothing.
  const char* Find(const BlobFileInfo& info, uint64_t offset, uint64_t size);

  // Notes that the caller will request this record. False: it need not, because
  // that was done before.
  bool NoteRequest(const BlobReference& reference);
  bool is_long() const { return reads_ - scan_start_ > kShortScan; }
  // Call this at a seek. The scan that follows may be short, so the share of
  // the cache is returned.
  void EndScan() {
    if (share_.bytes() != 0) *this = BlobWindows();
    scan_start_ = reads_;
  }

 private:
  static constexpr uint64_t kShortScan = 128;  // Values.
  static constexpr uint64_t kReadsPerSweep = 512;

  struct Range {
    uint64_t begin = 0;
    uint64_t end = 0;

    uint64_t size() const { return end - begin; }
    bool Contains(const Range& other) const {
      return begin <= other.begin && other.end <= end;
    }
    bool Join(const Range& other);
  };
  // How the iterator moves through one file.
  struct Stream {
    BlobFileInfo info = {};
    uint64_t last_use = 0;  // A value of reads_.
    Range last = {};        // The record that was read then.
    bool forward = true;
    // The bytes that were read in this direction, less half of those that were
    // skipped. At most kMaxPiece.
    uint64_t run = 0;
    Range requested = {};
    Range window = {};
    std::unique_ptr<char[]> bytes = nullptr;  // Of the window.
    size_t capacity = 0;
  };

  Stream* FindStream(uint64_t file);
  Stream& StreamOf(const BlobFileInfo& info);
  void ForgetIdleStreams();
  static void Follow(Stream& stream, const Range& record);
  static void RequestAfter(const File& file, Stream& stream, const Range& read);
  size_t WindowBytes(const File& file, const Stream& own, uint64_t wanted);
  void Fill(const File& file, Stream& stream, const Range& window);

  Stream shared_;  // The files without a stream of their own take turns in it.
  absl::flat_hash_map<uint64_t, Stream> streams_;  // By the file's number.
  uint64_t reads_ = 0;
  uint64_t scan_start_ = 0;  // A value of reads_.
  uint64_t last_sweep_ = 0;  // A value of reads_.
  size_t capacity_ = 0;      // Of all windows.
  CacheReservation share_;
};

}  // namespace lissom

#endif  // LISSOM_DB_DATA_FILES_BLOB_WINDOWS_H_
