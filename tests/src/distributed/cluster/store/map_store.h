// MapStore is a Store over a std::map, for tests of what stands above it.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_STORE_MAP_STORE_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_STORE_MAP_STORE_H_

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "src/distributed/cluster/store/store.h"

namespace lissom::cluster {

class MapStore final : public Store {
 public:
  using Disk = std::map<std::string, std::string>;

  // `disk` outlives the store, as a directory outlives a process.
  explicit MapStore(Disk& disk) : disk_(disk) {}

  void FailReads(bool fail) { fail_reads_ = fail; }
  // Scans fail at this stored key from now on, as at a damaged block. So do
  // reads of it, until it is written again. Empty: nothing is damaged.
  void DamageBlockOf(const std::string& key) { bad_scan_ = bad_read_ = key; }

 protected:
  absl::StatusOr<std::optional<std::string>> Read(
      const std::string& key) override {
    if (fail_reads_) return absl::UnknownError("this disk cannot be read");
    if (key == bad_read_) return absl::DataLossError("a damaged block");
    const auto it = disk_.find(key);
    if (it == disk_.end()) return std::nullopt;
    return std::optional<std::string>(it->second);
  }
  absl::Status Scan(std::string_view begin, std::string_view end,
                    SlotHashes::Visitor visitor) override {
    if (fail_reads_) return absl::UnknownError("this disk cannot be read");
    for (auto it = disk_.lower_bound(std::string(begin));
         it != disk_.end() && it->first < end; ++it) {
      if (it->first == bad_scan_) return absl::DataLossError("a damaged block");
      if (!visitor(it->first, it->second)) break;
    }
    return absl::OkStatus();
  }
  absl::Status Write(const Ranges& deleted, const Changes& changes) override {
    for (const auto& [begin, end] : deleted) {
      disk_.erase(disk_.lower_bound(begin), disk_.lower_bound(end));
    }
    for (const auto& [key, value] : changes) {
      if (key == bad_read_) bad_read_.clear();
      if (value.has_value()) {
        disk_[key] = *value;
      } else {
        disk_.erase(key);
      }
    }
    return absl::OkStatus();
  }

 private:
  Disk& disk_;
  bool fail_reads_ = false;
  std::string bad_scan_;
  std::string bad_read_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_STORE_MAP_STORE_H_
