#include "db/read/blob_reader.h"

#include <array>
#include <memory>
#include <utility>

#include "db/read/lost_time.h"
#include "util/status_macros.h"

namespace lissom {

void BlobReader::Count(const BlobRead& read) const {
  if (metrics_ != nullptr && read.from_file) {
    metrics_->Add(Counter::kBlobBytesRead, read.reference.record_bytes());
  }
}

void BlobReader::Read(std::span<BlobRead> reads) const {
  files_.Read(reads, options_);
  for (const BlobRead& read : reads) Count(read);
}

absl::StatusOr<Ref<const BlobValue>> BlobReader::ReadBase(
    std::string_view stored) const {
  BlobRead read;
  if (!read.reference.Decode(stored)) return MalformedBlobReferenceError();
  if (read.reference.expiry != 0) return Ref<const BlobValue>();
  Read(std::span(&read, 1));
  if (!read.status.ok()) return std::move(read.status);
  return std::move(read.value);
}

absl::Status BlobReader::Resolve(ReadView& view, LookupResult* result) const {
  BlobRead read = {.reference = ReferenceOfResult(*result)};
  result->operand_sequence = 0;
  result->apart = result->expires = false;
  LISSOM_ASSIGN_OR_RETURN(const BlobFile* const file,
                          files_.FileOf(read.reference));
  const BlobValue* value = file->Find(read.reference);
  if (value == nullptr) {
    BlobRead* const one = &read;
    view.OutsideEpoch(
        [&] { return file->Load(std::span(&one, 1), options_), 0; });
    Count(read);
    if (!read.status.ok()) return std::move(read.status);
    value = read.value.get();
  }
  result->value = value->value();
  result->owner = value;
  result->pin = std::move(read.value);
  return absl::OkStatus();
}

void BlobReader::Resolve(std::span<LookupRequest> requests,
                         TableReader::Requests which) const {
  std::array<BlobRead, TableReader::kMaxRequests> reads;
  std::array<LookupRequest*, TableReader::kMaxRequests> waiting;
  size_t count = 0;
  ForEachRequest(which, [&](size_t i) {
    if (!requests[i].result.apart) return;
    waiting[count] = &requests[i];
    reads[count++].reference = ReferenceOfResult(requests[i].result);
  });
  Read(std::span(reads).first(count));
  for (size_t n = 0; n < count; ++n) {
    LookupResult& result = waiting[n]->result;
    result.operand_sequence = 0;
    result.apart = result.expires = false;
    waiting[n]->status = std::move(reads[n].status);
    if (!waiting[n]->status.ok()) continue;
    result.value = reads[n].value->value();
    result.owner = reads[n].value.get();
    result.pin = std::move(reads[n].value);
  }
}

bool ShownBlob::IsSample() const {
  return is_slow_step() && IsBlobStepSample(reference_);
}

// A scan bypasses the cache, unless it repeats one that the cache can hold.
bool ShownBlob::LoadFromWindows(const BlobReader& reader) {
  const BlobSet::Entry* const entry = reader.files_.Find(reference_.file);
  if (entry == nullptr || !entry->file->info().Holds(reference_) ||
      (has_hit_ && reader.options_.fill_cache &&
       scanned_bytes_ < entry->file->cache().capacity() / 2)) {
    return false;
  }
  value_ = entry->file->FindInWindows(reference_, windows_, reader.options_);
  if (is_loaded()) reader.Count({.reference = reference_, .from_file = true});
  return is_loaded();
}

absl::Status ShownBlob::Load(const BlobReader& reader, EntryCursor* scan,
                             bool forward) {
  scanned_bytes_ += reference_.size;
  if (scanning_ && LoadFromWindows(reader)) return absl::OkStatus();
  BlobRead read = {.reference = reference_,
                   .windows = &windows_,
                   .is_first_scan = is_slow_step() && !has_hit_};
  reader.Read(std::span(&read, 1));
  if (!read.status.ok()) {
    windows_ = {};  // The next attempt reads the file again.
    return std::move(read.status);
  }
  owner_ = std::move(read.value);
  value_ = owner_->value();
  has_hit_ |= !read.from_file;
  if (!read.from_file) return absl::OkStatus();
  if (!scanning_ || forward_ != forward) {
    scanning_ = true;
    forward_ = forward;
    ahead_.reset();
    return absl::OkStatus();
  }
  if (scan == nullptr || !scan->Valid()) return absl::OkStatus();
  if (const DataBlockCursor* const cursor = scan->Lend(forward).cursor) {
    if (ahead_ == nullptr) ahead_ = std::make_unique<BlobReadahead>();
    ahead_->Advance({.files = reader.files_,
                     .order = reader.order_,
                     .options = reader.options_,
                     .windows = windows_,
                     .forward = forward,
                     .is_at_adopted = reference_.checksum.has_value()},
                    *cursor);
  }
  return absl::OkStatus();
}

}  // namespace lissom
