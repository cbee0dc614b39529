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

absl::Status FamilyCopy::Add(std::string_view key, std::string_view value) {
  if (key.size() > WriteBatch::kMaxKeyBytes ||
      value.size() > WriteBatch::kMaxValueBytes) {
    return absl::FailedPreconditionError(absl::StrCat(
        "key '", Escape(key), "' has ", key.size(), " bytes and its value ",
        value.size(), "; lissom allows 8 MiB and 1 GiB"));
  }
  digest_.Add(key, value);
  last_key_ = key;
  if (may_ingest_ && written_bytes_ >= LoadRun::kSmallInputBytes) {
    run_.Put(family_, key, value);
    return run_.is_full() ? run_.Ingest() : absl::OkStatus();
  }
  batch_.Put(family_, key, value);
  LISSOM_RETURN_IF_ERROR(batch_.Validate());
  if (batch_.ByteSize() < kImportBatchBytes) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(WriteOut());
  if (!may_ingest_ || written_bytes_ < LoadRun::kSmallInputBytes) {
    return absl::OkStatus();
  }
  // Finish may write the last key. In one table with the first keys it would
  // overlap all ingested tables, and a compaction would write them again.
  return db_.Flush({.wait = false}, family_);
}

absl::Status FamilyCopy::Finish(bool store_operator) {
  LISSOM_RETURN_IF_ERROR(WriteOut());
  LISSOM_RETURN_IF_ERROR(run_.Ingest());
  if (!store_operator) return absl::OkStatus();
  // The name is stored at the first merge. So merge into the last key, and
  // restore that. Every stock operator accepts this operand.
  batch_.Delete(family_, last_key_);
  batch_.Merge(family_, last_key_, std::string(sizeof(uint64_t), '\0'));
  if (digest_.count == 0) {
    batch_.Delete(family_, last_key_);
  } else {
    LISSOM_ASSIGN_OR_RETURN(const std::string value,
                            db_.Get(family_, last_key_));
    batch_.Put(family_, last_key_, value);
  }
  return WriteOut();
}

absl::Status FamilyCopy::WriteOut() {
  if (batch_.Count() == 0) return batch_.Validate();
  LISSOM_RETURN_IF_ERROR(db_.Write({.disable_wal = true}, batch_));
  written_bytes_ += batch_.ByteSize();
  batch_.Clear();
  return absl::OkStatus();
}

}  // namespace lissom::tools
