#include "db/repair/blob_salvage.h"

#include <utility>

#include "db/data_files/blob_set.h"
#include "db/data_files/table_check.h"
#include "util/coding.h"
#include "util/status_macros.h"

namespace lissom {

absl::StatusOr<bool> BlobSalvage::AreWhole(const TableMetadata& table) {
  for (const BlobUse& use : table.blob_files) {
    LISSOM_ASSIGN_OR_RETURN(const bool is_whole, IsWhole(use.file));
    if (!is_whole) return false;
  }
  return true;
}

absl::StatusOr<bool> BlobSalvage::IsWhole(const BlobFileInfo& info) {
  const std::array key = {info.number, info.size, info.id.high, info.id.low};
  const auto known = is_whole_.find(key);
  if (known != is_whole_.end()) return known->second;
  const absl::StatusOr<BlobSource> source = Open(info);
  const auto pass = [](const BlobReference&, std::string_view) {
    return absl::OkStatus();
  };
  const absl::Status status =
      source.ok() ? CheckBlobFile(*source, nullptr, pass) : source.status();
  if (!absl::IsDataLoss(status)) LISSOM_RETURN_IF_ERROR(status);
  is_whole_[key] = status.ok();
  return status.ok();
}

absl::StatusOr<BlobSource> BlobSalvage::Open(const BlobFileInfo& info) {
  std::string path = BlobPath(job_.directory(), info);
  if (file_ == nullptr || path != path_) {
    file_.reset();
    path_ = std::move(path);
    LISSOM_ASSIGN_OR_RETURN(file_,
                            job_.files().OpenForRead(path_, kWholeTable.io));
  }
  return BlobSource{
      .file = *file_, .path = path_, .info = info, .io = kWholeTable.io};
}

absl::Status BlobSalvage::Rescue(const TableMetadata& table,
                                 InternalKeyView& key,
                                 std::string_view& value) {
  BlobReference reference;
  const BlobUse* const use = reference.Decode(value)
                                 ? FindBlobUse(table.blob_files, reference.file)
                                 : nullptr;
  if (use == nullptr || !use->file.Holds(reference)) {
    return MalformedBlobReferenceError();
  }
  LISSOM_ASSIGN_OR_RETURN(const bool is_whole, IsWhole(use->file));
  if (is_whole) return absl::OkStatus();
  LISSOM_ASSIGN_OR_RETURN(const BlobSource source, Open(use->file));
  LISSOM_ASSIGN_OR_RETURN(const std::string_view stored,
                          ReadBlobRecord(source, reference, &record_));
  if (reference.is_compressed()) {
    value_.resize(reference.size);
    LISSOM_RETURN_IF_ERROR(
        InflateBlob(path_, reference, stored, value_.data()));
  } else {
    value_.assign(stored);
  }
  const bool expires = reference.expiry != 0;
  if (expires) AppendFixed64(&value_, reference.expiry);
  key.trailer = PackTrailer(
      key.sequence(), expires ? EntryKind::kPutWithExpiry : EntryKind::kPut);
  value = value_;
  return absl::OkStatus();
}

}  // namespace lissom
