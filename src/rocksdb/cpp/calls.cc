#include "src/rocksdb/cpp/calls.h"

#include <algorithm>
#include <map>
#include <memory>
#include <new>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/rocksdb/errors.h"
#include "src/rocksdb/files/feed.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/open/open.h"
#include "src/rocksdb/open/upkeep.h"
#include "src/rocksdb/options/option_words.h"
#include "src/rocksdb/options/options_text.h"
#include "src/rocksdb/read/reads.h"
#include "src/rocksdb/replies.h"
#include "src/rocksdb/write/batch.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

static_assert(LissomCppRecord::kLogData ==
              static_cast<int>(Record::Kind::kLogData));

// Turns words and sizes such as "4M" into plain numbers.
std::string PlainValueOf(const Assignment& option) try {
  return option.first == "wal_dir" ? option.second
                                   : TextOfNumber(SizeOf(option));
} catch (const Error&) {
  return option.second;
}

// Returns every option that has a text, also if it has its default.
std::map<std::string, std::string> AllValuesOf(const rocksdb_options_t& given) {
  std::map<std::string, std::string> values = {
      {"compression_per_level", ""},
      {"db_log_dir", ""},
      {"lissom_blob_files_off", TurnsBlobFilesOff(given) ? "1" : "0"},
      {"comparator", given.order.name}};
  const auto add = [&](const std::string& prefix, const auto& settings,
                       const auto& table) {
    for (const auto& setting : table) {
      values[prefix + setting.name] = setting.Text(settings);
    }
  };
  add("", given, kOptionsSettings);
  add("table_factory.", given.table, kBlockBasedOptionsSettings);
  add("compaction_options_fifo.", given.fifo, kFifoCompactionOptionsSettings);
  for (const std::string of : {"", "bottommost_"}) {
    values[of + "compression_opts.level"] =
        TextOfNumber(CompressionSettings().level);
    values[of + "compression_opts.max_dict_bytes"] = "0";
    values[of + "compression_opts.enabled"] = "0";
  }
  for (const auto& [name, value] : AssignmentsOf(given)) {
    values[name] = name.ends_with(".enabled") ? "1" : value;
  }
  for (const auto& [name, value] : given.tuning_values) {
    values[name] = PlainValueOf({name, value});
  }
  if (given.table.filter == nullptr) values["table_factory.filter_policy"] = "";
  if (given.prefix_extractor == nullptr) values["prefix_extractor"] = "";
  if (given.merge_operator == nullptr) values["merge_operator"] = "";
  if (given.filter_factory == nullptr) values["compaction_filter_factory"] = "";
  return values;
}

std::string FieldNameOf(const std::string& name) {
  constexpr std::string_view kCompression = "compression_options_";
  if (!name.starts_with(kCompression)) return TextNameOf(name);
  return "compression_opts." + name.substr(kCompression.size());
}

std::vector<std::string> ChangesBetween(const rocksdb_options_t& before,
                                        const rocksdb_options_t& after) {
  const std::map<std::string, std::string> old = AllValuesOf(before);
  std::vector<std::string> changes;
  for (const auto& [name, value] : AllValuesOf(after)) {
    const auto found = old.find(name);
    if (found != old.end() && found->second == value) continue;
    changes.push_back(FieldNameOf(name));
    changes.push_back(value);
  }
  if (const auto& cache = after.table.cache; cache != before.table.cache) {
    changes.emplace_back("table_factory.block_cache");
    changes.push_back(cache == nullptr ? "" : TextOfNumber(cache->capacity()));
  }
  return changes;
}

struct FallibleComparator {
  static int Compare(void* self, const char* a, size_t a_size, const char* b,
                     size_t b_size) {
    const auto& it = *static_cast<const FallibleComparator*>(self);
    const int order = it.compare(it.state, a, a_size, b, b_size);
    if (order == kLissomCppFailedComparison) {
      throw Error("Operation aborted: the comparator has thrown an exception");
    }
    return order;
  }

  void* state;
  decltype(Order::compare) compare;
};

bool SumProperty(rocksdb_t& db, const char* name, uint64_t& sum) {
  // A cache counts once, however many families share it.
  const bool is_of_cache =
      std::string_view(name).starts_with("rocksdb.block-cache-");
  std::set<const Cache*> caches;
  sum = 0;
  for (const std::shared_ptr<const Family>& family : db.families.All()) {
    if (!caches.insert(family->options.table.cache.get()).second &&
        is_of_cache) {
      continue;
    }
    rocksdb_column_family_handle_t handle = {family};
    uint64_t value = 0;
    if (PropertyIntCf(&db, &handle, name, &value) != 0) return false;
    sum += value;
  }
  return true;
}

rocksdb_wal_iterator_t* FeedSince(rocksdb_t& db, uint64_t sequence) try {
  return GetUpdatesSince(&db, sequence, nullptr);
} catch (const Error&) {
  const uint64_t last = db.db->LatestSequence();
  if (sequence > last || db.is_read_only) throw;
  auto updates = db.db->GetUpdatesSince(std::max<uint64_t>(last, 1));
  Update update;
  if (updates.ok()
          ? !Check((*updates)->Next(&update)) || !update.may_have_writes
          : !absl::IsUnavailable(updates.status())) {
    throw;
  }
  auto feed = std::make_unique<rocksdb_wal_iterator_t>();
  feed->mark.SetToException();
  return feed.release();
}

bool ReadRecord(Batch& batch, size_t& offset, LissomCppRecord& result) {
  if (offset == 0) batch.ForEach([](const Record&) {});  // It checks them all.
  offset = std::max(offset, Batch::kHeaderBytes);
  if (offset >= batch.bytes().size()) return false;
  const auto [kind, family, key, value] = batch.Read(offset);
  result = {static_cast<LissomCppRecord::Kind>(kind),
            family,
            {key.data(), key.size()},
            {value.data(), value.size()}};
  return true;
}

}  // namespace
}  // namespace lissom::rocksdb_c

namespace binding = lissom::rocksdb_c;

void rocksdb_cpp_assign_option(rocksdb_options_t* options, const char* name,
                               const char* value, char** error) {
  binding::Reporting(error,
                     [&] { binding::AssignOption({name, value}, *options); });
}

char** rocksdb_cpp_changed_options(const rocksdb_options_t* before,
                                   const rocksdb_options_t* after,
                                   size_t* count, char** error) {
  *count = 0;
  return binding::Reporting(error, [&] {
    after->mark.Check();
    return binding::CopyTexts(binding::ChangesBetween(*before, *after), count);
  });
}

void rocksdb_cpp_set_comparator(rocksdb_options_t* options, void* state,
                                decltype(binding::Order::compare) compare,
                                const char* name, char** error) {
  binding::Reporting(error, [&] {
    const auto callback = std::make_shared<binding::FallibleComparator>(
        binding::FallibleComparator{state, compare});
    options->order = {.state = callback.get(),
                      .compare = binding::FallibleComparator::Compare,
                      .name = name,
                      .may_throw = true,
                      .owner = callback};
  });
}

void rocksdb_cpp_optimize_for_small_db(rocksdb_options_t* options) try {
  binding::GetOptionsFromString(
      options,
      "max_file_opening_threads=1;max_open_files=5000;write_buffer_size=2M;"
      "target_file_size_base=2M;max_bytes_for_level_base=10M;"
      "soft_pending_compaction_bytes_limit=256M;"
      "hard_pending_compaction_bytes_limit=1G;block_based_table_factory={"
      "block_cache=16M;cache_index_and_filter_blocks=true}",
      options);
} catch (...) {
  options->mark.SetToException();
}

void rocksdb_cpp_filter_operands(rocksdb_compactionfilter_t* filter,
                                 decltype(binding::Filter::filter) callback) {
  filter->filter.filter_operand = callback;
}

rocksdb_logger_t* rocksdb_cpp_create_file_logger() {
  return binding::Reporting(nullptr, [] {
    return new rocksdb_logger_t{std::nullopt,
                                std::make_shared<binding::LogRelay>()};
  });
}

void rocksdb_cpp_log(rocksdb_logger_t* logger, int level, const char* line) {
  constexpr int kHeaderLevel = 5;  // It is the highest, but means no error.
  const int ours = level >= kHeaderLevel ? 0 : std::clamp(level, 1, 3) - 1;
  binding::Reporting(nullptr, [&] {
    logger->relay->Log(static_cast<lissom::LogLevel>(ours), line);
  });
}

void rocksdb_cpp_fail_callback(const char* message) {
  binding::FailCallback(message);
}

rocksdb_t* rocksdb_cpp_open_ttl_reader(
    const rocksdb_options_t* options, const char* path, int count,
    const char* const* names, const rocksdb_options_t* const* family_options,
    rocksdb_column_family_handle_t** handles, char** error) {
  return binding::Reporting(error, [&] {
    // A reader never compacts, so the lengths of the TTLs do not matter.
    binding::OpenRequest request = {.options = options,
                                    .path = path,
                                    .handles = handles,
                                    .is_ttl_db = true};
    for (int i = 0; i < count; ++i) {
      request.families.push_back({names[i], family_options[i]});
    }
    return binding::OpenReader(std::move(request), /*needs_empty_log=*/false);
  });
}

rocksdb_wal_iterator_t* rocksdb_cpp_get_updates_since(rocksdb_t* db,
                                                      uint64_t sequence,
                                                      char** error) {
  return binding::Reporting(error,
                            [&] { return binding::FeedSince(*db, sequence); });
}

bool rocksdb_cpp_get(rocksdb_t* db, const rocksdb_readoptions_t* options,
                     rocksdb_column_family_handle_t* family,
                     rocksdb_slice_t key, void* state,
                     bool (*take)(void*, const char*, size_t), char** error) {
  return binding::Reporting(error, [&] {
    lissom::PinnedValue value;
    if (!binding::ReadKey(*db, *options, family, {key.data, key.size}, value))
      return false;
    if (!take(state, value.view().data(), value.view().size()))
      throw std::bad_alloc();
    return true;
  });
}

void rocksdb_cpp_compact_range(rocksdb_t* db,
                               rocksdb_column_family_handle_t* family,
                               bool rewrites_last_level, rocksdb_slice_t begin,
                               rocksdb_slice_t end,
                               const unsigned char* canceled, char** error) {
  binding::Reporting(error, [&] {
    const absl::Status status = binding::CompactRange(
        db, family, rewrites_last_level, {begin.data, begin.size},
        {end.data, end.size}, canceled);
    // Check would blame the merge operator, which never fails a compaction.
    if (binding::HasKind(status, lissom::ErrorKind::kCallback)) {
      throw binding::Error("Operation aborted: " +
                           std::string(status.message()));
    }
    binding::Check(status);
  });
}

bool rocksdb_cpp_sum_property(rocksdb_t* db, const char* name, uint64_t* sum) {
  return binding::Reporting(
      nullptr, [&] { return binding::SumProperty(*db, name, *sum); });
}

bool rocksdb_cpp_is_dropped(const rocksdb_column_family_handle_t* family) {
  return family->is_dropped;
}

void rocksdb_cpp_close(rocksdb_t* db, char** error) {
  binding::Reporting(error, [&] {
    db->AwaitListeners();  // Their calls fail once the close has begun.
    db->SettleSavedOptions();
    binding::Check(db->db->Close());
  });
}

rocksdb_writebatch_t* rocksdb_cpp_copy_batch(
    const rocksdb_writebatch_t* batch) {
  return binding::Reporting(
      nullptr, [&] { return binding::NewBatchHandle(*batch->batch); });
}

void rocksdb_cpp_check_batch(const rocksdb_writebatch_t* batch, char** error) {
  binding::Reporting(error, [&] { batch->mark.Check(); });
}

bool rocksdb_cpp_read_record(const rocksdb_writebatch_t* batch, size_t* offset,
                             LissomCppRecord* record, char** error) {
  return binding::Reporting(error, [&] {
    return binding::ReadRecord(*batch->batch, *offset, *record);
  });
}
