#include "src/tools/import/family_copy.h"

#include <memory>

#include "absl/strings/str_cat.h"
#include "util/hash.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

constexpr size_t kImportBatchBytes = size_t{64} << 10;

}  // namespace

void EntryDigest::Add(std::string_view key, std::string_view value) {
  ++count;
  hash = Hash64(value, Hash64(key, hash));
}

absl::StatusOr<EntryDigest> DigestOf(
    DB& db, const ColumnFamily& family,
    const std::function<absl::Status()>& step) {
  EntryDigest digest;
  const std::unique_ptr<Iterator> it =
      db.NewIterator({.fill_cache = false}, family);
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    digest.Add(it->key(), it->value());
    LISSOM_RETURN_IF_ERROR(step());
  }
  LISSOM_RETURN_IF_ERROR(it->status());
  return digest;
}

absl::Status FamilyCopy::Add(std::string_view key, std::string_view value,
                             absl::Time expires) {
  if (key.size() > WriteBatch::kMaxKeyBytes ||
      value.size() > WriteBatch::kMaxValueBytes) {
    return absl::FailedPreconditionError(absl::StrCat(
        "key '", Escape(key), "' has ", key.size(), " bytes and its value ",
        value.size(), "; lissom allows 8 MiB and 1 GiB"));
  }
  digest_.Add(key, value);
  const bool has_time = expires != absl::InfiniteFuture();
  if (has_time) may_ingest_ = false;  // A run cannot hold times.
  if (may_ingest_ && written_bytes_ >= LoadRun::kSmallInputBytes) {
    run_.Put(family_, key, value);
    return run_.is_full() ? run_.Ingest() : absl::OkStatus();
  }
  if (has_time) {
    batch_.PutWithExpiry(family_, key, value, expires);
  } else {
    batch_.Put(family_, key, value);
  }
  LISSOM_RETURN_IF_ERROR(batch_.Validate());
  return batch_.ByteSize() < kImportBatchBytes ? absl::OkStatus() : WriteOut();
}

absl::Status FamilyCopy::Finish() {
  LISSOM_RETURN_IF_ERROR(WriteOut());
  return run_.Ingest();
}

absl::Status FamilyCopy::WriteOut() {
  if (batch_.Count() == 0) return batch_.Validate();
  LISSOM_RETURN_IF_ERROR(db_.Write({.disable_wal = true}, batch_));
  written_bytes_ += batch_.ByteSize();
  batch_.Clear();
  return absl::OkStatus();
}

}  // namespace lissom::tools
