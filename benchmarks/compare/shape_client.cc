#include "benchmarks/compare/shape_client.h"

#include <chrono>
#include <deque>
#include <memory>
#include <thread>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "util/hash.h"
#include "util/status_macros.h"

namespace lissom::bench {

ShapeClient::ShapeClient(const Partitions& partitions, uint64_t batch_size)
    : partitions_(partitions), batch_size_(batch_size) {
  sessions_.reserve(partitions.size());
  for (const auto& partition : partitions) {
    sessions_.push_back(partition->NewSession());
  }
  UsePartition(0);
}

void ShapeClient::UsePartition(size_t index) {
  Commit();
  session_ = sessions_[index].get();
}

void ShapeClient::UseFamily(size_t index) {
  if (status_.ok()) status_ = session_->UseFamily(index);
}

void ShapeClient::FlushAll() {
  Commit();
  for (const auto& partition : partitions_) {
    if (status_.ok()) status_ = partition->Flush();
  }
}

// One look is not enough, because it may fall between a job and the next one.
void ShapeClient::AwaitRunningJobs() {
  Commit();
  for (const auto& partition : partitions_) {
    for (int quiet_looks = 0; status_.ok() && quiet_looks < 2;) {
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
      const absl::StatusOr<uint64_t> jobs = partition->RunningJobs();
      status_ = jobs.status();
      quiet_looks = jobs.value_or(0) > 0 ? 0 : quiet_looks + 1;
    }
  }
}

void ShapeClient::InThreads(
    uint64_t count,
    absl::FunctionRef<void(uint64_t thread, ShapeClient& client)> work) {
  Commit();
  if (!status_.ok()) return;
  std::deque<ShapeClient> clients;
  std::vector<std::jthread> threads;
  threads.reserve(count);
  for (uint64_t i = 0; i < count; ++i) {
    threads.emplace_back(
        [work, i, client = &clients.emplace_back(partitions_, batch_size_)] {
          work(i, *client);
        });
  }
  threads.clear();  // This joins them.
  for (const ShapeClient& client : clients) {
    status_.Update(client.status_);
    operations_ += client.operations_;
    found_ += client.found_;
    AddToDigest(absl::StrCat(client.digest_));
  }
}

void ShapeClient::Put(std::string_view key, std::string_view value) {
  if (!status_.ok()) return;
  session_->Put(key, value);
  put_bytes_ += key.size() + value.size();
  CountChange();
}

void ShapeClient::Delete(std::string_view key) {
  if (!status_.ok()) return;
  session_->Delete(key);
  CountChange();
}

void ShapeClient::DeleteRange(std::string_view begin, std::string_view end) {
  if (!status_.ok()) return;
  status_ = session_->DeleteRange(begin, end);
  CountChange();
}

void ShapeClient::CountChange() {
  ++operations_;
  if (++uncommitted_ == batch_size_) Commit();
}

void ShapeClient::Commit() {
  if (!status_.ok() || uncommitted_ == 0) return;
  status_ = session_->Commit(/*sync=*/false);
  uncommitted_ = 0;
}

void ShapeClient::AddToDigest(std::string_view bytes) {
  digest_ = Hash64(bytes, digest_);
}

std::string_view ShapeClient::Get(std::string_view key) {
  if (!status_.ok()) return {};
  const absl::StatusOr<Found> found = session_->Get(key);
  if (!found.ok()) {
    status_ = found.status();
    return {};
  }
  ++operations_;
  found_ += found->entries;
  const std::string_view value = found->entries > 0 ? session_->value() : "";
  AddToDigest(value);
  return value;
}

void ShapeClient::MultiGet(std::span<const std::string_view> keys) {
  if (!status_.ok()) return;
  const absl::StatusOr<Found> found = session_->MultiGet(keys);
  status_ = found.status();
  if (!found.ok()) return;
  operations_ += keys.size();
  found_ += found->entries;
  AddToDigest(absl::StrCat(found->entries, " ", found->bytes));
}

void ShapeClient::Scan(const Range& range) {
  if (!status_.ok()) return;
  const uint64_t found_before = found_;
  status_ = ReadRange(range);
  operations_ += range.prefix.empty() ? found_ - found_before : 1;
}

absl::Status ShapeClient::ReadRange(const Range& range) {
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<Cursor> cursor,
                          range.use_prefix_filter
                              ? session_->NewPrefixCursor(range.prefix)
                              : session_->NewCursor());
  LISSOM_RETURN_IF_ERROR(range.direction == Direction::kForward
                             ? cursor->Seek(range.from).status()
                             : cursor->SeekForPrev(range.from));
  for (uint64_t count = 1; cursor->valid(); ++count) {
    const std::string_view key = cursor->key();
    if (!key.starts_with(range.prefix)) break;
    ++found_;
    AddToDigest(key);
    AddToDigest(cursor->value());
    if (range.last_key != nullptr) *range.last_key = key;
    if (range.keys != nullptr) range.keys->emplace_back(key);
    if (count == range.max_entries) break;
    LISSOM_RETURN_IF_ERROR(cursor->Walk(range.direction, 1).status());
  }
  return absl::OkStatus();
}

absl::Status ShapeClient::Finish(Reply* reply) {
  Commit();
  reply->operations = operations_;
  reply->put_bytes = put_bytes_;
  reply->found = found_;
  reply->digest = digest_;
  return status_;
}

}  // namespace lissom::bench
