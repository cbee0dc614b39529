#include "src/tools/cli/load_target.h"

#include <string_view>
#include <utility>

#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom::tools {

// Copies a batch, to another one or to a run, and gives each entry its column
// family.
class LoadTarget::Router final : public WriteBatch::Handler {
 public:
  explicit Router(const std::vector<Family*>& owners, LoadRun* run = nullptr)
      : owners_(owners), run_(run) {}

  absl::Status Put(std::string_view key, std::string_view value) override {
    const ColumnFamily& family = owners_[next_++]->handle;
    if (run_ == nullptr) {
      batch.Put(family, key, value);
    } else {
      run_->Put(family, key, value);
    }
    return absl::OkStatus();
  }
  // There is no run then.
  absl::Status PutWithExpiry(std::string_view key, std::string_view value,
                             absl::Time expires_at) override {
    batch.PutWithExpiry(owners_[next_++]->handle, key, value, expires_at);
    return absl::OkStatus();
  }
  absl::Status Delete(std::string_view) override {
    return absl::InternalError("a load deletes nothing");
  }

  WriteBatch batch;

 private:
  const std::vector<Family*>& owners_;
  LoadRun* const run_;
  size_t next_ = 0;
};

absl::Status LoadTarget::Add(const Record& record) {
  const std::string& name =
      record.family.empty() ? cli_.family() : record.family;
  const auto [family, is_new] = families_.try_emplace(name);
  if (is_new) unopened_.push_back(name);
  if (record.comparator.has_value()) {
    return is_new
               ? cli_.SetOptionsIfNew(name, *record.comparator, record.settings)
               : absl::OkStatus();
  }
  if (record.expires.has_value()) {
    batch_.PutWithExpiry(record.key, record.value, *record.expires);
    may_ingest_ = false;
  } else {
    batch_.Put(record.key, record.value);
  }
  owners_.push_back(&family->second);
  family->second.keys.push_back(record.key);
  return absl::OkStatus();
}

absl::Status LoadTarget::Open() {
  if (db_ == nullptr) {
    absl::StatusOr<std::unique_ptr<DB>> db =
        cli_.OpenToWrite({.create = create_, .memory_budget = memory_budget_});
    if (IsNoDatabase(db.status())) {
      return WithAdvice(db.status(), "--create creates one");
    }
    LISSOM_ASSIGN_OR_RETURN(db_, std::move(db));
  }
  for (const std::string& name : std::exchange(unopened_, {})) {
    const absl::StatusOr<ColumnFamily> handle =
        cli_.FamilyNamed(*db_, name, create_);
    if (!handle.ok() && !create_) {
      return WithAdvice(handle.status(), "--create creates it");
    }
    Family& family = families_[name];
    LISSOM_ASSIGN_OR_RETURN(family.handle, handle);
    family.counter.emplace(*db_, family.handle, cli_.OrderOf(name));
    may_ingest_ = may_ingest_ && LoadRun::Suits(*db_, family.handle);
  }
  return absl::OkStatus();
}

absl::Status LoadTarget::Write() {
  if (owners_.empty()) return absl::OkStatus();
  if (run_.has_value() && may_ingest_) return AddToRun();
  LISSOM_RETURN_IF_ERROR(Settle());  // The run has earlier records.
  run_.reset();
  Replacements replaced;
  bool only_default = true;
  for (Family* const family : owners_) {
    if (family->keys.empty()) continue;  // It was counted already.
    replaced.Add(family->counter->Count(std::exchange(family->keys, {})));
    only_default = only_default && family->handle.id() == 0;
  }
  Router router(owners_);
  if (!only_default) LISSOM_RETURN_IF_ERROR(batch_.Iterate(&router));
  LISSOM_RETURN_IF_ERROR(
      db_->Write(WriteOptions(), only_default ? batch_ : router.batch));
  replacements_.Add(replaced);
  stored_ += owners_.size();
  batch_bytes_ += batch_.ByteSize();
  batch_.Clear();
  owners_.clear();
  if (may_ingest_ && batch_bytes_ >= LoadRun::kSmallInputBytes) {
    run_.emplace(*db_, cli_.directory());
  }
  return absl::OkStatus();
}

absl::Status LoadTarget::AddToRun() {
  for (Family* const family : owners_) family->keys.clear();  // See Settle.
  Router router(owners_, &*run_);
  absl::Status added = Guarded([&] { return batch_.Iterate(&router); });
  if (!added.ok()) {
    run_->Clear();  // It has a part of the batch.
    return added;
  }
  batch_.Clear();
  owners_.clear();
  return run_->is_full() ? Settle() : absl::OkStatus();
}

absl::Status LoadTarget::Settle() {
  if (!run_.has_value()) return absl::OkStatus();
  const uint64_t records = run_->count();
  Replacements replaced;
  LISSOM_RETURN_IF_ERROR(run_->Ingest(
      [&](const ColumnFamily& handle, std::vector<std::string> keys) {
        Family& family = families_[std::string(handle.name())];
        replaced.Add(family.counter->Count(std::move(keys)));
      }));
  replacements_.Add(replaced);
  stored_ += records;
  return absl::OkStatus();
}

absl::Status LoadTarget::Close() {
  // Without the flush every later opening would read the log.
  LISSOM_RETURN_IF_ERROR(db_->Flush());
  return db_->Close();
}

}  // namespace lissom::tools
