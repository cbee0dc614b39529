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

BlobWindows::Stream* BlobWindows::FindStream(uint64_t file) {
  if (shared_.info.number == file) return &shared_;
  const auto found = streams_.find(file);
  return found == streams_.end() ? nullptr : &found->second;
}

// Following many files at once does not pay in a short scan, or if they are
// adopted WALs, which are then in no order. Such files share one stream. So
// does the first value after a seek, which may be the only one.
BlobWindows::Stream& BlobWindows::StreamOf(const BlobFileInfo& info) {
  Stream* stream = FindStream(info.number);
  if (stream != nullptr && stream->info.id == info.id) return *stream;
  if (stream == nullptr) {
    const size_t most = is_long() ? 1024 : reads_ - scan_start_ > 1 ? 7 : 0;
    const bool shares = info.is_adopted() || streams_.size() >= most;
    stream = shares ? &shared_ : &streams_[info.number];
  }
  capacity_ -= stream->capacity;
  return *stream = {.info = info};
}

// The more files the scan alternates between, the longer each one may be idle.
// Those of earlier scans are forgotten too.
void BlobWindows::ForgetIdleStreams() {
  const uint64_t idle_reads =
      std::min(kReadsPerSweep + 8 * streams_.size(), reads_ - scan_start_ - 1);
  absl::erase_if(streams_, [&](const auto& entry) {
    const bool is_idle = reads_ - entry.second.last_use > idle_reads;
    if (is_idle) capacity_ -= entry.second.capacity;
    return is_idle;
  });
  last_sweep_ = reads_;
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
size_t BlobWindows::WindowBytes(const File& file, const Stream& own,
                                uint64_t wanted) {
  // A larger window would save no time, because it leaves the CPU's cache.
  constexpr uint64_t kMaxWindow = uint64_t{64} << 10;
  wanted = std::min(wanted, kMaxWindow);
  const size_t streams = streams_.size() + 1;
  // Reserving takes all locks of the cache, so short scans do without.
  if (share_.bytes() == 0 && reads_ - scan_start_ > 8 * kShortScan &&
      wanted * streams > kOwnBytes) {
    const BlockCache& cache = *file.cache;
    const size_t bytes = std::min(cache.capacity() / 32, 16 * kOwnBytes);
    if (bytes > kOwnBytes && cache.reserved() + bytes <= cache.capacity() / 2)
      share_ = CacheReservation(file.cache, bytes);
  }
  const size_t limit = std::max(share_.bytes(), kOwnBytes);
  const size_t bytes = std::min<uint64_t>(wanted, limit / streams);
  // Windows may be too large if they are from a time with fewer files.
  const auto shrink = [&](Stream& stream) {
    if (stream.capacity <= limit / streams) return;
    capacity_ -= std::exchange(stream.capacity, 0);
    stream.bytes = nullptr;
    stream.window = {};
  };
  if (capacity_ + Excess(bytes, own.capacity) > limit) {
    shrink(shared_);
    for (auto& [number, stream] : streams_) shrink(stream);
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
  if (size > kMaxPiece / 2) return nullptr;
  if (reads_ - last_sweep_ >= kReadsPerSweep || reads_ - scan_start_ == 1)
    ForgetIdleStreams();
  Stream* const stream = &StreamOf(file.info);
  const Range record = {offset, offset + size};
  stream->last_use = reads_;
  Follow(*stream, record);
  if (!stream->window.Contains(record)) {
    Range& all = stream->requested;
    if (all.size() == 0 || !all.Join(record)) all = record;
    if (stream->run == 0) return nullptr;
    // A long scan has requested the bytes of its window. A short one reads
    // about as much beyond its end as it would in a table.
    constexpr uint64_t kMaxUnrequested = uint64_t{16} << 10;
    const uint64_t rest = stream->forward ? file.info.size - record.end
                                          : offset - kBlobHeaderBytes;
    const uint64_t ahead =
        !is_long()        ? std::min({6 * stream->run, kMaxUnrequested, rest})
        : stream->forward ? all.end - record.end
                          : offset - all.begin;
    uint64_t bytes = size <= 2 * kMaxCopiedBytes
                         ? WindowBytes(file, *stream, size + ahead)
                         : size;
    if (bytes < size + size / 2) bytes = size;
    const Range read = stream->forward ? Range{offset, offset + bytes}
                                       : Range{record.end - bytes, record.end};
    all.Join(read);
    if (is_long()) RequestAfter(file, *stream, read);
    if (bytes > size) Fill(file, *stream, read);
    if (!stream->window.Contains(record)) return nullptr;
  }
  return stream->bytes.get() + (offset - stream->window.begin);
}

const char* BlobWindows::Find(const BlobFileInfo& info, uint64_t offset,
                              uint64_t size) {
  Stream* const stream = FindStream(info.number);
  const Range record = {offset, offset + size};
  if (stream == nullptr || stream->info.id != info.id ||
      !stream->window.Contains(record)) {
    return nullptr;
  }
  stream->last_use = ++reads_;
  Follow(*stream, record);
  return stream->bytes.get() + (offset - stream->window.begin);
}

bool BlobWindows::NoteRequest(const BlobReference& reference) {
  Stream* const stream = FindStream(reference.file);
  if (stream == nullptr || !stream->info.Holds(reference)) return true;
  const Range record = {reference.offset,
                        reference.offset + reference.record_bytes()};
  if (stream->requested.Contains(record)) return false;
  stream->requested.Join(record);
  return true;
}

}  // namespace lissom
