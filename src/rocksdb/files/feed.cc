#include "src/rocksdb/files/feed.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/time/time.h"
#include "db/bindings.h"
#include "lissom/clock.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/open/write_times.h"
#include "src/rocksdb/timestamps/version_writes.h"
#include "src/rocksdb/written.h"
#include "util/coding.h"

namespace lissom::rocksdb_c {
namespace {

// Copies a batch of lissom into one of RocksDB, which has no expiry times. In
// a database with a TTL, each of RocksDB's values ends with its write time.
class BatchCopier final : public WriteBatch::Handler {
 public:
  using Bytes = std::string_view;

  BatchCopier(const rocksdb_t& database, Batch& copy)
      : database_(database), copy_(copy) {}

  // Returns whether the batch was written by a History, and not by the program.
  bool is_internal() const { return is_internal_; }

  absl::Status Put(Bytes key, Bytes value) override {
    return PutCF(0, key, value);
  }
  absl::Status PutWithExpiry(Bytes key, Bytes value,
                             absl::Time expiry) override {
    return PutWithExpiryCF(0, key, value, expiry);
  }
  absl::Status PutWithExpiryCF(uint32_t family, Bytes key, Bytes value,
                               absl::Time expiry) override {
    const int64_t time =
        WriteTimeOf(static_cast<uint64_t>(absl::ToUnixMicros(expiry)));
    if (!database_.is_ttl_db || time < 0) return PutCF(family, key, value);
    return AddWithTime({Record::Kind::kPut, family, key, value}, time);
  }
  absl::Status Delete(Bytes key) override { return DeleteCF(0, key); }
  absl::Status DeleteRange(Bytes begin, Bytes end) override {
    return DeleteRangeCF(0, begin, end);
  }
  absl::Status Merge(Bytes key, Bytes operand) override {
    return MergeCF(0, key, operand);
  }
  absl::Status PutCF(uint32_t family, Bytes key, Bytes value) override {
    return AddWithoutWriteTime({Record::Kind::kPut, family, key, value});
  }
  absl::Status DeleteCF(uint32_t family, Bytes key) override {
    return Add({Record::Kind::kDelete, family, key});
  }
  absl::Status DeleteRangeCF(uint32_t family, Bytes begin, Bytes end) override {
    return Add({Record::Kind::kDeleteRange, family, begin, end});
  }
  absl::Status MergeCF(uint32_t family, Bytes key, Bytes operand) override {
    return AddWithoutWriteTime({Record::Kind::kMerge, family, key, operand});
  }
  absl::Status LogData(Bytes data) override {
    return Add({Record::Kind::kLogData, 0, data});
  }

 private:
  absl::Status AddWithoutWriteTime(const Record& record) {
    if (!database_.is_ttl_db) return Add(record);
    // The reader cuts off four bytes, so the value needs some time.
    return AddWithTime(record, absl::ToUnixSeconds(Clock::System()->Now()));
  }
  absl::Status AddWithTime(Record record, int64_t time) {
    std::string with_time(record.value);
    AppendFixed32(&with_time, static_cast<uint32_t>(time));
    record.value = with_time;
    return Add(record);
  }
  absl::Status Add(const Record& record) {
    if (record.kind == Record::Kind::kLogData ||
        !database_.families.HasTimestamps(record.family)) {
      copy_.Add(record);
    } else if (const std::optional<Record> version = RecordOfVersion(record)) {
      copy_.Add(*version);
    } else {
      is_internal_ = true;
    }
    return absl::OkStatus();
  }

  const rocksdb_t& database_;
  Batch& copy_;
  bool is_internal_ = false;
};

}  // namespace

uint64_t GetLatestSequenceNumber(rocksdb_t* handle) {
  return handle->db->LatestSequence();
}

rocksdb_wal_iterator_t* GetUpdatesSince(rocksdb_t* handle, uint64_t sequence,
                                        const rocksdb_wal_readoptions_t*) {
  if (sequence > handle->db->LatestSequence()) {
    throw Error("NotFound: this sequence number has not been written yet");
  }
  auto feed = std::make_unique<rocksdb_wal_iterator_t>();
  feed->database = handle;
  feed->updates =
      Check(handle->db->GetUpdatesSince(std::max<uint64_t>(sequence, 1)));
  bindings::ShowBatchesWithoutChanges(*feed->updates);
  WalIterNext(feed.get());
  return feed.release();
}

// It skips only sequence numbers that changed no key, such as that of a new
// column family, and those that a History has used.
void WalIterNext(rocksdb_wal_iterator_t* feed) {
  feed->batch.reset();
  feed->mark.Check();
  for (Update update; Check(feed->updates->Next(&update));) {
    if (update.kind == Update::Kind::kIngestion || update.may_have_writes) {
      throw Error(
          "NotFound: Gap in sequence numbers: the WAL does not contain the "
          "keys of an ingestion or of a write with disable_WAL. The WAL "
          "continues at " +
          std::to_string(update.next_sequence));
    }
    if (update.kind != Update::Kind::kBatch) continue;
    Batch batch;
    BatchCopier copier(*feed->database, batch);
    Check(update.batch.Iterate(&copier));
    if (copier.is_internal() || batch.bytes().size() == Batch::kHeaderBytes) {
      continue;
    }
    batch.set_sequence(update.first_sequence);
    feed->sequence = update.first_sequence;
    feed->batch = std::move(batch);
    return;
  }
}

unsigned char WalIterValid(const rocksdb_wal_iterator_t* feed) {
  return feed->batch.has_value();
}

void WalIterStatus(const rocksdb_wal_iterator_t* feed) { feed->mark.Check(); }

rocksdb_writebatch_t* WalIterGetBatch(const rocksdb_wal_iterator_t* feed,
                                      uint64_t* sequence) {
  if (sequence != nullptr) *sequence = feed->sequence;
  return NewBatchHandle(feed->batch.value_or(Batch()));
}

}  // namespace lissom::rocksdb_c
