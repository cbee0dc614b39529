#include "src/distributed/cluster/store/large_keys.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/map/map.h"
#include "util/hash.h"
#include "util/strings.h"

namespace lissom::cluster {
namespace {

constexpr uint64_t kKibMask = (uint64_t{1} << 20) - 1;

size_t BytesInEntry(uint64_t entry, uint64_t hash) {
  return (entry ^ hash) > kKibMask ? 0 : (entry & kKibMask) << 10;
}

}  // namespace

size_t LargeKeys::Find(Database database, std::string_view key) const {
  const uint64_t hash = Hash64(key, static_cast<uint64_t>(database));
  return BytesInEntry(
      table_[hash % table_.size()].load(std::memory_order_relaxed), hash);
}

void LargeKeys::Update(Database database, std::string_view key, size_t bytes) {
  const uint64_t hash = Hash64(key, static_cast<uint64_t>(database));
  std::atomic<uint64_t>& entry = table_[hash % table_.size()];
  const size_t before =
      BytesInEntry(entry.load(std::memory_order_relaxed), hash);
  if (bytes >= kMinBytes) {
    entry.store((hash & ~kKibMask) | std::min<uint64_t>(bytes >> 10, kKibMask),
                std::memory_order_relaxed);
    if (!has_any()) has_any_.store(true, std::memory_order_relaxed);
  } else if (before != 0) {
    entry.store(0, std::memory_order_relaxed);
  }
  if (std::max(bytes, before) < kMinNamedBytes) return;
  const Named named = {.database = database,
                       .name = Escape(key, /*max_bytes=*/100),
                       .bytes = bytes,
                       .used = clock_.Monotonic()};
  if (!Rank(named)) return;
  // Only a cluster whose database 1 is strong for clients uses the last one.
  const int number = static_cast<int>(database);
  log_.Log(
      LogLevel::kWarning,
      absl::StrCat("the key \"", named.name, "\" of database ",
                   number == kNoEventualDb ? 1 : number, " is large: ", bytes,
                   " bytes. Each command reads or writes all of it, so "
                   "divide it into several keys"));
}

bool LargeKeys::Rank(const Named& key) {
  MutexLock lock(mu_);
  std::erase_if(named_, [&](const Named& each) {
    return key.used - each.used > kNamedTime;
  });
  const bool is_new =
      std::erase_if(named_, [&](const Named& each) {
        return each.database == key.database && each.name == key.name;
      }) == 0;
  const auto place =
      std::find_if(named_.begin(), named_.end(),
                   [&](const Named& each) { return each.bytes < key.bytes; });
  if (key.bytes < kMinNamedBytes ||
      (place == named_.end() && named_.size() == kMaxNamed)) {
    return false;
  }
  named_.insert(place, key);
  if (named_.size() > kMaxNamed) named_.pop_back();
  if (key.used - log_since_ > kNamedTime) {
    log_since_ = key.used;
    logged_ = 0;
  }
  return is_new && logged_++ < kMaxNamed;
}

std::vector<LargeKeys::Named> LargeKeys::Largest() const {
  const absl::Duration now = clock_.Monotonic();
  MutexLock lock(mu_);
  std::vector<Named> named = named_;
  std::erase_if(
      named, [now](const Named& each) { return now - each.used > kNamedTime; });
  return named;
}

}  // namespace lissom::cluster
