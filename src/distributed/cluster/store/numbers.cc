#include "src/distributed/cluster/store/numbers.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "util/coding.h"
#include "util/strings.h"

namespace lissom::cluster {
namespace {

constexpr char kKey[] = "snumbers";
// Far above any clock value, and far below the point where uint64_t wraps.
constexpr uint64_t kMaxEnd = uint64_t{1} << 62;

std::string Encode(uint64_t end) {
  std::string bytes;
  AppendVarint64(&bytes, end);
  return bytes;
}

absl::StatusOr<uint64_t> ReadEnd(DB& db) {
  std::string bytes;
  absl::Status status = db.Get(ReadOptions(), kKey, &bytes);
  if (absl::IsNotFound(status)) return 0;
  if (!status.ok()) return status;
  Decoder decoder(bytes);
  uint64_t end = 0;
  if (!decoder.ReadVarint64(&end) || Encode(end) != bytes || end > kMaxEnd) {
    return absl::DataLossError(
        absl::StrCat("not a reserved number: ", Escape(bytes)));
  }
  return end;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Numbers>> Numbers::Open(DB& db,
                                                       uint64_t wall_micros) {
  const absl::StatusOr<uint64_t> end = ReadEnd(db);
  if (!end.ok()) return end.status();
  return std::unique_ptr<Numbers>(
      new Numbers(db, std::max(*end + 1, wall_micros), *end));
}

absl::StatusOr<uint64_t> Numbers::Next() {
  MutexLock lock(mu_);
  if (end_ - next_ <= kReserved / 2) {
    absl::Status status = Reserve();
    if (!status.ok() && next_ == end_) return status;
  }
  return next_++;
}

uint64_t Numbers::Between() {
  MutexLock lock(mu_);
  next_ = std::max(next_, stored_ + 1);
  end_ = std::max(end_, next_);
  return stored_;
}

absl::Status Numbers::Reserve() {
  const uint64_t end = next_ + kReserved;
  absl::Status status =
      db_.Put({.sync = true, .frees_space = true}, kKey, Encode(end));
  if (status.ok()) end_ = stored_ = end;
  return status;
}

}  // namespace lissom::cluster
