#include "db/read/blob_reader.h"

#include <utility>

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

absl::StatusOr<Ref<const BlobValue>> BlobReader::Read(
    const BlobReference& reference) const {
  BlobRead read = {.reference = reference};
  Read(std::span(&read, 1));
  if (!read.status.ok()) return std::move(read.status);
  return std::move(read.value);
}

absl::StatusOr<Ref<const BlobValue>> BlobReader::ReadBase(
    std::string_view stored) const {
  BlobReference reference;
  if (!reference.Decode(stored)) return MalformedBlobReferenceError();
  if (reference.expiry != 0) return Ref<const BlobValue>();
  return Read(reference);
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

absl::Status ShownBlob::Load(const BlobReader& reader) {
  LISSOM_ASSIGN_OR_RETURN(value_, reader.Read(reference_));
  return absl::OkStatus();
}

}  // namespace lissom
