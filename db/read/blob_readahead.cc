#include "db/read/blob_readahead.h"

#include <algorithm>

#include "db/history/visibility.h"
#include "table/format/blob_reference.h"

namespace lissom {
namespace {

// Neighbouring records of one file, which are requested with one call.
struct Range {
  uint64_t file = 0;
  uint64_t begin = 0;
  uint64_t end = 0;

  // False: `next` is no neighbour.
  bool Join(const Range& next) {
    if (next.file != file || (next.begin != end && next.end != begin))
      return false;
    begin = std::min(begin, next.begin);
    end = std::max(end, next.end);
    return true;
  }

  void Prefetch(const BlobReadahead::Scan& scan) const {
    const BlobSet::Entry* const entry = scan.files.Find(file);
    if (entry != nullptr && begin < end && end <= entry->file->info().size) {
      entry->file->Prefetch(begin, end - begin, scan.options);
    }
  }
};

}  // namespace

BlobReadahead::Source& BlobReadahead::SourceOf(const DataBlockCursor& cursor) {
  for (Source& source : sources_) {
    if (source.cursor == &cursor) return source;
  }
  return sources_[added_++ % sources_.size()] = {.cursor = &cursor};
}

bool BlobReadahead::IsInBounds(const Scan& scan, const DataBlock& block,
                               uint32_t index) {
  const std::string* const bound =
      scan.forward ? scan.options.upper_bound : scan.options.lower_bound;
  if (bound == nullptr) return true;
  key_.assign(block.prefix()).append(block.entry(index).suffix);
  return (scan.order.CompareUser(key_, *bound) < 0) == scan.forward;
}

// Looks ahead from this position on, and requests the values that were not
// requested before. Returns the position before which it has stopped.
uint32_t BlobReadahead::Request(const Scan& scan, const Source& source,
                                uint32_t from) {
  const DataBlock& block = *source.block;
  Range range;
  uint64_t bytes = 0;
  uint32_t at = from;
  for (uint32_t left = 2 * source.reads; left > 0 && at < block.count(); ++at) {
    const uint32_t i = scan.forward ? at : block.count() - 1 - at;
    BlobReference reference;
    if (!IsApart(TrailerKind(block.trailer(i))) ||
        !reference.Decode(block.entry(i).value)) {
      continue;
    }
    --left;
    bytes += reference.record_bytes();
    if (bytes > kMaxBytes) break;
    if (at < source.requested) continue;
    if (!IsInBounds(scan, block, i)) {
      at = block.count();
      break;
    }
    if (!scan.windows.NoteRequest(reference)) continue;
    const Range record = {.file = reference.file,
                          .begin = reference.offset,
                          .end = reference.offset + reference.record_bytes()};
    if (range.Join(record)) continue;
    range.Prefetch(scan);
    range = record;
  }
  range.Prefetch(scan);
  return at;
}

void BlobReadahead::Advance(const Scan& scan, const DataBlockCursor& cursor) {
  Source& source = SourceOf(cursor);
  const uint32_t count = cursor.block()->count();
  const uint32_t next =
      scan.forward ? cursor.index() + 1 : count - 1 - cursor.index();
  // The next block often has the memory of the one before.
  if (source.block != cursor.block() || next < source.last) {
    source.block = cursor.block();
    source.requested = source.resume = 0;
  }
  source.last = next;
  const bool looks_far = scan.is_at_adopted && scan.windows.is_long();
  if (source.reads < (looks_far ? 8 : 1) * kMaxValues / 2) ++source.reads;
  if (next < source.resume || source.requested == count) return;
  source.requested = std::max(source.requested, Request(scan, source, next));
  source.resume = (next + source.requested) / 2;
}

}  // namespace lissom
