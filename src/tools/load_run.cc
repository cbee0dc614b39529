#include "src/tools/load_run.h"

#include <algorithm>

#include "db/filename.h"
#include "lissom/sst_file.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom::tools {

void LoadRun::Put(const ColumnFamily& family, std::string_view key,
                  std::string_view value) {
  // A batch may follow when the run is nearly full. Growing would need the
  // memory twice.
  if (count_ == 0) bytes_.reserve(kFullBytes + kFullBytes / 4);
  Part& part = parts_[family.id()];
  if (part.entries.empty()) part.family = family;
  const size_t at = bytes_.size();
  bytes_.append(key).append(value);
  part.entries.push_back({.at = at,
                          .key_size = static_cast<uint32_t>(key.size()),
                          .value_size = static_cast<uint32_t>(value.size())});
  ++count_;
}

void LoadRun::Clear() {
  bytes_.clear();
  parts_.clear();
  count_ = 0;
}

absl::Status LoadRun::Ingest(const VisitKeys& visit) {
  if (count_ == 0) return absl::OkStatus();
  std::vector<std::pair<ColumnFamily, std::string>> tables;
  absl::Status status = Guarded([&]() -> absl::Status {
    for (auto& [id, part] : parts_) {
      tables.emplace_back(part.family,
                          BulkTempFileName(directory_, tables.size()));
      LISSOM_RETURN_IF_ERROR(WriteTable(part, tables.back().second));
      if (visit != nullptr) Visit(part, visit);
    }
    return db_.IngestExternalFiles({.move_files = true}, tables);
  });
  Clear();
  if (status.ok()) return status;
  for (const auto& [family, path] : tables) {
    files_->RemoveFile(path, {}).IgnoreError();  // The next Open tries again.
  }
  return status;
}

void LoadRun::Sort(const KeyOrder& order, std::vector<Entry>& entries) const {
  // The puts of one key stay in their order. An empty put takes no bytes, so it
  // may begin where the next one does.
  const auto is_before = [&](const Entry& a, const Entry& b) {
    if (a.head != b.head) return a.head < b.head;
    const int by_key = order.CompareUser(KeyOf(a), KeyOf(b));
    if (by_key != 0) return by_key < 0;
    return std::pair(a.at, a.value_size) < std::pair(b.at, b.value_size);
  };
  if (std::is_sorted(entries.begin(), entries.end(), is_before)) return;
  if (order.has_heads()) {
    std::string_view common = KeyOf(entries.front());
    for (const Entry& entry : entries) {
      const auto end = std::ranges::mismatch(common, KeyOf(entry)).in1;
      common = {common.begin(), end};
    }
    for (Entry& entry : entries) {
      entry.head = order.Head(KeyOf(entry).substr(common.size()));
    }
  }
  std::sort(entries.begin(), entries.end(), is_before);
}

absl::Status LoadRun::WriteTable(Part& part, const std::string& path) {
  Options options;
  options.file_system = files_;
  LISSOM_ASSIGN_OR_RETURN(static_cast<ColumnFamilyOptions&>(options),
                          db_.GetOptions(part.family));
  std::vector<Entry>& entries = part.entries;
  Sort(KeyOrder(options.comparator), entries);
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<SstFileWriter> writer,
                          SstFileWriter::Create(options, path));
  for (size_t i = 0; i < entries.size(); ++i) {
    const std::string_view key = KeyOf(entries[i]);
    if (i + 1 < entries.size() && KeyOf(entries[i + 1]) == key) continue;
    LISSOM_RETURN_IF_ERROR(
        writer->Put(key, {key.data() + key.size(), entries[i].value_size}));
  }
  return writer->Finish();
}

void LoadRun::Visit(const Part& part, const VisitKeys& visit) const {
  constexpr size_t kKeysOfCall = 1000;
  std::vector<std::string> keys;
  for (const Entry& entry : part.entries) {
    if (keys.size() >= kKeysOfCall && keys.back() != KeyOf(entry)) {
      visit(part.family, std::exchange(keys, {}));
    }
    keys.emplace_back(KeyOf(entry));
  }
  visit(part.family, std::move(keys));
}

}  // namespace lissom::tools
