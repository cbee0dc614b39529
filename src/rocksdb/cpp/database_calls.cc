// The functions of object_calls.h for options, statistics and databases.
#include <algorithm>
#include <cstdint>
#include <string_view>
#include <vector>

#include "db/bindings.h"
#include "src/rocksdb/cpp/object_calls.h"
#include "src/rocksdb/files/live_copy.h"
#include "src/rocksdb/files/table_ranges.h"
#include "src/rocksdb/metrics/figures.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/options/options_text.h"
#include "src/rocksdb/replies.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

// The options of the default family also have those of the database.
void SetDatabaseOptions(rocksdb_t& db, const std::vector<Assignment>& changes) {
  constexpr std::string_view kChangeable[] = {
      "bytes_per_sync",
      "compaction_readahead_size",
      "daily_offpeak_time_utc",
      "delayed_write_rate",
      "delete_obsolete_files_period_micros",
      "max_background_compactions",
      "max_background_flushes",
      "max_background_jobs",
      "max_open_files",
      "max_subcompactions",
      "max_total_wal_size",
      "stats_dump_period_sec",
      "stats_history_buffer_size",
      "stats_persist_period_sec",
      "strict_bytes_per_sync",
      "wal_bytes_per_sync",
      "writable_file_max_buffer_size"};
  std::vector<const char*> names;
  std::vector<const char*> values;
  for (const auto& [name, value] : changes) {
    if (std::ranges::count(kChangeable, name) == 0) {
      Reject("this option cannot change while the database is open: " + name);
    }
    names.push_back(name.c_str());
    values.push_back(value.c_str());
  }
  SetOptionsCf(&db, nullptr, static_cast<int>(names.size()), names.data(),
               values.data());
  if (db.saved_options == nullptr) return;
  const MutexLock lock(db.options_mu);
  db.saved_options->SetDatabase(db.changed_options.at(0));
}

}  // namespace
}  // namespace lissom::rocksdb_c

namespace binding = lissom::rocksdb_c;

rocksdb_options_t* rocksdb_cpp_create_options(bool may_lack_prefixes) {
  rocksdb_options_t* const options = rocksdb_options_create();
  if (options == nullptr) return nullptr;
  options->saves_tuning_values = true;
  options->may_lack_prefix_extractor = may_lack_prefixes;
  return options;
}

bool rocksdb_cpp_may_lack_prefixes(const rocksdb_options_t* options) {
  return options->may_lack_prefix_extractor;
}

void rocksdb_cpp_split_options(const char* text, LissomCppSink sink,
                               char** error) {
  binding::Reporting(error, [&] {
    binding::Reply reply;
    for (const auto& [name, value] : binding::SplitOptions(text)) {
      reply.Add(name, value);
    }
    reply.Send(sink);
  });
}

void rocksdb_cpp_set_rate(rocksdb_ratelimiter_t* limiter, int64_t rate) {
  binding::Reporting(nullptr, [&] {
    const int64_t possible = std::clamp<int64_t>(rate, 1024, int64_t{1} << 50);
    binding::Check(
        limiter->limiter->SetBytesPerSecond(static_cast<uint64_t>(possible)));
    limiter->bytes_per_second = rate;
  });
}

int64_t rocksdb_cpp_get_rate(const rocksdb_ratelimiter_t* limiter) {
  return limiter->bytes_per_second;
}

void rocksdb_cpp_share_statistics(const rocksdb_options_t* statistics,
                                  rocksdb_options_t* options) {
  options->statistics = statistics->statistics;
  if (statistics->mark.is_set()) {
    options->mark.SetToRefusal("statistics that could not be created");
  }
}

uint64_t rocksdb_cpp_read_ticker(const rocksdb_options_t* statistics,
                                 const char* name, bool resets) {
  return binding::Reporting(nullptr, [&] {
    statistics->mark.Check();
    return resets ? statistics->statistics->TakeTicker(name)
                  : statistics->statistics->Ticker(name);
  });
}

void rocksdb_cpp_read_histogram(const rocksdb_options_t* statistics,
                                const char* name,
                                rocksdb_statistics_histogram_data_t* data) {
  binding::Reporting(nullptr, [&] {
    statistics->mark.Check();
    data->nanos = statistics->statistics->Histogram(name);
  });
}

void rocksdb_cpp_reset_statistics(const rocksdb_options_t* statistics,
                                  char** error) {
  binding::Reporting(error, [&] {
    statistics->mark.Check();
    statistics->statistics->Reset();
  });
}

void rocksdb_cpp_resume(rocksdb_t* db, char** error) {
  binding::Reporting(error, [&] { binding::Check(db->db->Resume()); });
}

void rocksdb_cpp_verify(rocksdb_t* db, char** error) {
  binding::Reporting(error, [&] { binding::Check(db->db->VerifyChecksums()); });
}

void rocksdb_cpp_pause(rocksdb_t* db, bool pauses, char** error) {
  binding::Reporting(error, [&] { binding::PauseCompactions(db, pauses); });
}

void rocksdb_cpp_release_files(rocksdb_t* db, bool ends_all, char** error) {
  binding::Reporting(
      error, [&] { lissom::bindings::ReleaseFiles(*db->db, ends_all); });
}

void rocksdb_cpp_delete_tables(rocksdb_t* db,
                               rocksdb_column_family_handle_t* family,
                               rocksdb_slice_t begin, rocksdb_slice_t end,
                               bool includes_end, char** error) {
  binding::Reporting(error, [&] {
    binding::DeleteTablesIn(db, family, binding::ViewOf(begin),
                            binding::ViewOf(end), includes_end);
  });
}

void rocksdb_cpp_size_in_tables(rocksdb_t* db,
                                rocksdb_column_family_handle_t* family,
                                rocksdb_slice_t begin, rocksdb_slice_t end,
                                uint64_t* bytes, char** error) {
  binding::Reporting(error, [&] {
    *bytes += binding::SizeInTables(db, family, binding::ViewOf(begin),
                                    binding::ViewOf(end));
  });
}

void rocksdb_cpp_size_in_memtables(rocksdb_t* db,
                                   rocksdb_column_family_handle_t* family,
                                   rocksdb_slice_t begin, rocksdb_slice_t end,
                                   uint64_t* entries, uint64_t* bytes,
                                   char** error) {
  binding::Reporting(error, [&] {
    const std::vector<int64_t> both = binding::SizeInMemtables(
        db, family, binding::ViewOf(begin), binding::ViewOf(end));
    *entries += static_cast<uint64_t>(both[0]);
    *bytes += static_cast<uint64_t>(both[1]);
  });
}

void rocksdb_cpp_map_property(rocksdb_t* db,
                              rocksdb_column_family_handle_t* family,
                              const char* name, LissomCppSink sink,
                              char** error) {
  binding::Reporting(error, [&] {
    const auto figures = binding::MapPropertyOf(*db, family, name);
    binding::Reply reply;
    for (const auto& [figure, value] : figures) reply.Add(figure, value);
    if (!figures.empty()) reply.Send(sink);
  });
}

void rocksdb_cpp_set_db_options(rocksdb_t* db, const char* changes,
                                char** error) {
  binding::Reporting(error, [&] {
    binding::SetDatabaseOptions(*db, binding::SplitOptions(changes));
  });
}

void rocksdb_cpp_list_families(rocksdb_t* db, LissomCppSink sink,
                               char** error) {
  binding::Reporting(error, [&] {
    for (const auto& family : db->families.All()) {
      binding::Reply().Add("name", family->handle.name()).Send(sink);
    }
  });
}

void rocksdb_cpp_files_to_copy(rocksdb_t* db, bool flushes, LissomCppSink sink,
                               char** error) {
  binding::Reporting(error, [&] {
    const binding::FilesToCopy files = binding::ListFilesToCopy(db, flushes);
    binding::Reply()
        .Add("names", files.names)
        .Add("manifest_bytes", files.manifest_bytes)
        .Send(sink);
  });
}
