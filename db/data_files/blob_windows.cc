#include "db/data_files/blob_windows.h"

#include <algorithm>
#include <utility>

#include "util/excess.h"

namespace lissom {

// Returns false and does nothing if a whole page lies between them.
bool BlobWindows::Range::Join(const Range& other) {
  constexpr uint64_t kPageBytes = 4096;
  if (other.begin >= end + kPageBytes || begin >= other.end + kPageBytes)
    return false;
  *this = {std::min(begin, other.begin), std::max(end, other.end)};
  return true;
}

// Following many files at once does not pay in a short scan, or if they are
// adopted WALs, which are then in no order. Such files take turns in the first
// stream. Returns null if the iterator alternates between too many others.
BlobWindows::Stream* BlobWindows::StreamOf(const BlobFileInfo& info) {
  constexpr size_t kMaxStreams = 128;
  constexpr uint64_t kIdleReads = 512;  // Then the scan has left the file.
  const bool takes_turns =
      info.is_adopted() || reads_ - scan_start_ <= kShortScan;
  if (streams_.empty()) streams_.emplace_back();
  for (Stream& stream : streams_) {
    if (stream.info.number == info.number && stream.info.id == info.id)
      return &stream;
    if (takes_turns) break;
  }
  auto idle = streams_.begin();
  if (!takes_turns) {
    idle = std::find_if(idle + 1, streams_.end(), [this](const Stream& stream) {
      return reads_ - stream.last_use > kIdleReads;
    });
  }
  if (idle == streams_.end()) {
    if (streams_.size() == kMaxStreams) return nullptr;
    idle = streams_.emplace(streams_.end());
  }
  capacity_ -= idle->capacity;
  return &(*idle = {.info = info});
}

// Skipped bytes only shorten a run, because sorted files have dead values.
void BlobWindows::Follow(Stream& stream, const Range& record) {
  const bool forward = record.begin >= stream.last.end;
  const uint64_t skipped = forward ? record.begin - stream.last.end
                                   : Excess(stream.last.begin, record.end);
  const bool is_step = stream.last.size() != 0 && !stream.last.Contains(record);
  const uint64_t before = forward == stream.forward ? stream.run : 0;
  stream.run = Excess(is_step ? before + record.size() : 0, skipped / 2);
  stream.run = std::min(stream.run, kMaxPiece);
  stream.forward = forward;
  stream.last = record;
}

// Requests the next piece, unless so much is requested beyond `read` already.
void BlobWindows::RequestAfter(const File& file, Stream& stream,
                               const Range& read) {
  Range& all = stream.requested;
  const uint64_t ahead =
      stream.forward ? all.end - read.end : read.begin - all.begin;
  if (ahead >= stream.run) return;
  const Range piece =
      stream.forward
          ? Range{all.end, std::min(all.end + stream.run, stream.info.size)}
          : Range{std::max(Excess(all.begin, stream.run), kBlobHeaderBytes),
                  all.begin};
  if (piece.begin >= piece.end) return;
  file.file.Prefetch(piece.begin, piece.size(), file.io);
  all = {std::min(read.begin, piece.begin), std::max(read.end, piece.end)};
}

// Returns how many of the wanted bytes a window may have.
size_t BlobWindows::WindowBytes(const File& file, uint64_t wanted) {
  // A larger window would save no time, because values are copied out of it.
  constexpr uint64_t kMaxWindow = uint64_t{32} << 10;
  wanted = std::min(wanted, kMaxWindow);
  // Reserving takes all locks of the cache, so short scans do without.
  if (share_.bytes() == 0 && reads_ - scan_start_ > 8 * kShortScan &&
      wanted * streams_.size() > kOwnBytes) {
    const BlockCache& cache = *file.cache;
    const size_t bytes = std::min(cache.capacity() / 32, 16 * kOwnBytes);
    if (bytes > kOwnBytes && cache.reserved() + bytes <= cache.capacity() / 2)
      share_ = CacheReservation(file.cache, bytes);
  }
  const size_t limit = std::max(share_.bytes(), kOwnBytes);
  const size_t bytes = std::min<uint64_t>(wanted, limit / streams_.size());
  // Windows may be too large if they are from a time with fewer files.
  for (Stream& stream : streams_) {
    if (capacity_ + bytes <= limit) break;
    if (stream.capacity <= limit / streams_.size()) continue;
    capacity_ -= std::exchange(stream.capacity, 0);
    stream.bytes = nullptr;
    stream.window = {};
  }
  return bytes;
}

void BlobWindows::Fill(const File& file, Stream& stream, const Range& window) {
  const size_t size = window.size();
  stream.window = {};
  if (size > stream.capacity) {
    stream.bytes = std::make_unique_for_overwrite<char[]>(size);
    capacity_ += size - std::exchange(stream.capacity, size);
  }
  char* const to = stream.bytes.get();
  const auto got = file.file.Read(window.begin, size, to, file.io);
  if (!got.ok() || got->size() != size) return;
  if (got->data() != to) std::ranges::copy(*got, to);
  stream.window = window;
}

const char* BlobWindows::Read(const File& file, uint64_t offset,
                              uint64_t size) {
  ++reads_;
  Stream* const stream = size <= kMaxPiece / 2 ? StreamOf(file.info) : nullptr;
  if (stream == nullptr) return nullptr;
  const Range record = {offset, offset + size};
  stream->last_use = reads_;
  Follow(*stream, record);
  if (!stream->window.Contains(record)) {
    Range& all = stream->requested;
    if (all.size() == 0 || !all.Join(record)) all = record;
    if (stream->run == 0) return nullptr;
    // A window has only requested bytes. A short scan leaves out the newer
    // half, because it may end before it would have to wait for them.
    const bool is_long = reads_ - scan_start_ > kShortScan;
    const uint64_t ahead =
        stream->forward ? all.end - record.end : offset - all.begin;
    const uint64_t wanted = size + (is_long ? ahead : ahead / 2);
    uint64_t bytes = size <= kMaxCopiedBytes ? WindowBytes(file, wanted) : size;
    if (bytes < size + size / 2) bytes = size;
    const Range read = stream->forward ? Range{offset, offset + bytes}
                                       : Range{record.end - bytes, record.end};
    if (is_long) RequestAfter(file, *stream, read);
    if (bytes > size) Fill(file, *stream, read);
    if (!stream->window.Contains(record)) return nullptr;
  }
  return stream->bytes.get() + (offset - stream->window.begin);
}

bool BlobWindows::NoteRequest(const BlobReference& reference) {
  const auto stream =
      std::ranges::find(streams_, reference.file,
                        [](const Stream& one) { return one.info.number; });
  if (stream == streams_.end() || !stream->info.Holds(reference)) return true;
  const Range record = {reference.offset,
                        reference.offset + reference.record_bytes()};
  if (stream->requested.Contains(record)) return false;
  stream->requested.Join(record);
  return true;
}

}  // namespace lissom
