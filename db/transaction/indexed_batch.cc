#include "lissom/indexed_batch.h"

#include <atomic>
#include <cstdint>
#include <optional>
#include <utility>

#include "db/core/db_core.h"
#include "db/read/error_iterator.h"
#include "db/transaction/batch_index.h"
#include "db/transaction/memory_charge.h"
#include "util/guarded.h"
#include "util/threads/fork.h"

namespace lissom {

struct IndexedBatch::State {
  // Counts the memory in the metrics of the database that was read last.
  void Charge(const DbCore& core, const WriteBatch& batch) {
    if (total != core.batch_bytes()) {
      charge.reset();
      total = core.batch_bytes();
    }
    if (!charge.has_value()) charge.emplace(*total);
    charge->Set(batch.ByteSize() + index.memory_bytes());
  }

  // Null `handle`: the default family.
  static absl::Status Get(IndexedBatch& batch, DB& db,
                          const ReadOptions& options,
                          const ColumnFamily* handle, std::string_view key,
                          ValueOut out) {
    absl::Status status = Guarded([&] {
      const DbCore& core = *DbAccess::CoreOf(db);
      if (core.inherited()) return InheritedError();
      const Family* const family = handle == nullptr
                                       ? core.default_family().get()
                                       : core.FamilyOf(*handle);
      if (family == nullptr) return ForeignFamilyError();
      State& state = batch.state();
      absl::Status found = state.index.Get(batch, *family, options, key, out);
      state.Charge(core, batch);
      return found;
    });
    if (!status.ok() && out.pinned != nullptr) out.pinned->Reset();
    return status;
  }

  BatchIndex index;
  std::shared_ptr<std::atomic<uint64_t>> total;
  std::optional<MemoryCharge> charge;
};

IndexedBatch::IndexedBatch() = default;
IndexedBatch::~IndexedBatch() = default;

// An index stays with its object. The next read builds a new one.
IndexedBatch::IndexedBatch(const IndexedBatch& other) : WriteBatch(other) {}

IndexedBatch::IndexedBatch(IndexedBatch&& other) noexcept : WriteBatch() {
  *this = std::move(other);
}

IndexedBatch& IndexedBatch::operator=(const IndexedBatch& other) {
  if (this == &other) return *this;
  state_.reset();
  WriteBatch::operator=(other);
  return *this;
}

IndexedBatch& IndexedBatch::operator=(IndexedBatch&& other) noexcept {
  state_.reset();
  other.state_.reset();
  WriteBatch::operator=(std::move(other));
  return *this;
}

IndexedBatch::State& IndexedBatch::state() {
  if (state_ == nullptr) state_ = std::make_unique<State>();
  return *state_;
}

absl::Status IndexedBatch::Get(DB& db, const ReadOptions& options,
                               std::string_view key, std::string* value) {
  return State::Get(*this, db, options, nullptr, key, {.string = value});
}

absl::Status IndexedBatch::Get(DB& db, const ReadOptions& options,
                               std::string_view key, PinnedValue* value) {
  return State::Get(*this, db, options, nullptr, key, {.pinned = value});
}

absl::Status IndexedBatch::Get(DB& db, const ReadOptions& options,
                               const ColumnFamily& family, std::string_view key,
                               std::string* value) {
  return State::Get(*this, db, options, &family, key, {.string = value});
}

absl::Status IndexedBatch::Get(DB& db, const ReadOptions& options,
                               const ColumnFamily& family, std::string_view key,
                               PinnedValue* value) {
  return State::Get(*this, db, options, &family, key, {.pinned = value});
}

std::unique_ptr<Iterator> IndexedBatch::NewIterator(
    DB& db, const ReadOptions& options) {
  return NewIterator(db, options, DbAccess::CoreOf(db)->DefaultFamily());
}

std::unique_ptr<Iterator> IndexedBatch::NewIterator(
    DB& db, const ReadOptions& options, const ColumnFamily& family) {
  using Made = absl::StatusOr<std::unique_ptr<Iterator>>;
  Made made = Guarded([&]() -> Made {
    DbCore& core = *DbAccess::CoreOf(db);
    if (core.inherited()) return InheritedError();
    Made iterator = state().index.NewIterator(*this, core, options, family);
    state().Charge(core, *this);
    return iterator;
  });
  return made.ok() ? *std::move(made) : NewErrorIterator(made.status());
}

}  // namespace lissom
