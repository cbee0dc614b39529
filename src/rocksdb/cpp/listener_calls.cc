// Sends the events of a database to the C++ headers. The records have the
// fields of the structs that RocksDB's EventListener receives.
#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <string_view>

#include "src/rocksdb/cpp/object_calls.h"
#include "src/rocksdb/metrics/listener.h"
#include "src/rocksdb/replies.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

// It needs no lock, because the callbacks of a database run one at a time.
struct CppListener {
  LissomCppSink sink;
  std::deque<uint64_t> recent_flushes = {};  // Their job numbers.
};

// `describe` fills the record. Without memory the event is lost.
template <typename Describe>
bool SendEvent(void* listener, std::string_view name, Describe describe) try {
  Reply reply;
  describe(reply.Add("event", name));
  return reply.Offer(static_cast<CppListener*>(listener)->sink);
} catch (...) {
  return true;
}

// The headers replace these with all properties if the file still exists.
void AddTableSizes(Reply& reply, uint64_t bytes, uint64_t entries) {
  reply.Add("table_properties.data_size", bytes)
      .Add("table_properties.num_entries", entries);
}

template <bool kIsCompleted>
void SendFlush(void* to, rocksdb_t*, const rocksdb_flushjobinfo_t* info) {
  SendEvent(to, kIsCompleted ? "flushed" : "flushing", [&](Reply& reply) {
    constexpr size_t kMaxFlushes = 256;  // As many jobs can run at once.
    const FlushEvent& event = info->event;
    if (!kIsCompleted) {
      auto& recent = static_cast<CppListener*>(to)->recent_flushes;
      if (recent.size() == kMaxFlushes) recent.pop_back();
      recent.push_front(event.job);
    }
    reply.Add("cf_id", event.family_id)
        .Add("cf_name", event.family)
        .Add("file_path", info->path)
        .Add("file_number", info->table)
        .Add("job_id", event.job)
        .Add("triggered_writes_slowdown", info->writes_delayed)
        .Add("triggered_writes_stop", info->writes_stopped)
        .Add("smallest_seqno", event.smallest_sequence)
        .Add("largest_seqno", event.largest_sequence)
        .Add("flush_reason", info->reason);
    AddTableSizes(reply, event.written_bytes, event.entries_written);
  });
}

void SendAnyCompaction(void* to, std::string_view name,
                       const rocksdb_compactionjobinfo_t& info) {
  SendEvent(to, name, [&](Reply& reply) {
    const CompactionEvent& event = info.event;
    reply.Add("cf_id", event.family_id)
        .Add("cf_name", event.family)
        .Add("status", event.status)
        .Add("job_id", event.job)
        .Add("base_input_level", event.start_level)
        .Add("output_level", event.output_level)
        .Add("input_files", info.inputs)
        .Add("output_files", info.outputs)
        .Add("compaction_reason", info.reason)
        .Add("stats.elapsed_micros", info.micros)
        .Add("stats.num_input_records", event.entries_in)
        .Add("stats.num_input_files", info.inputs.size())
        .Add("stats.num_input_files_at_output_level",
             event.inputs_at_output_level)
        .Add("stats.num_output_records", event.entries_out)
        .Add("stats.num_output_files", info.outputs.size())
        .Add("stats.is_manual_compaction", event.reason == "manual")
        .Add("stats.total_input_bytes", event.read_bytes)
        .Add("stats.total_output_bytes", event.written_bytes);
  });
}

template <bool kIsCompleted>
void SendCompaction(void* to, rocksdb_t*,
                    const rocksdb_compactionjobinfo_t* info) {
  SendAnyCompaction(to, kIsCompleted ? "compacted" : "compacting", *info);
}

template <bool kIsCompleted>
void SendSubcompaction(void* to, const rocksdb_subcompactionjobinfo_t* info) {
  SendAnyCompaction(to, kIsCompleted ? "subcompacted" : "subcompacting", *info);
}

void SendIngestion(void* to, rocksdb_t*,
                   const rocksdb_externalfileingestioninfo_t* info) {
  SendEvent(to, "ingested", [&](Reply& reply) {
    const TableEvent& table = info->event;
    reply.Add("cf_name", table.family)
        .Add("external_file_path", table.ingested_from)
        .Add("internal_file_path", table.path)
        .Add("global_seqno", table.largest_sequence);
    AddTableSizes(reply, table.bytes, table.entries);
  });
}

void SendError(void* to, uint32_t reason, rocksdb_status_ptr_t* error) {
  const bool stays = SendEvent(to, "failed", [&](Reply& reply) {
    reply.Add("reason", reason).Add("status", error->status);
  });
  if (!stays) ResetStatus(error);
}

void SendStall(void* to, const rocksdb_writestallinfo_t* info) {
  SendEvent(to, "stalled", [&](Reply& reply) {
    reply.Add("cf_name", info->family)
        .Add("condition.cur", info->now.number)
        .Add("condition.prev", info->before.number);
  });
}

void SendMemtable(void* to, const rocksdb_memtableinfo_t* info) {
  SendEvent(to, "sealed", [&](Reply& reply) {
    reply.Add("cf_name", info->event.family)
        .Add("first_seqno", info->event.smallest_sequence)
        .Add("earliest_seqno", info->earliest_sequence)
        .Add("num_entries", info->event.memtable_entries)
        .Add("num_deletes", info->event.memtable_deletes);
  });
}

void SendNewTable(void* to, const TableEvent* table) {
  SendEvent(to, "created", [&](Reply& reply) {
    enum { kFlush, kCompaction };  // Of TableFileCreationReason.
    const auto& flushes = static_cast<CppListener*>(to)->recent_flushes;
    const bool is_flushed = std::ranges::count(flushes, table->job) != 0;
    reply.Add("cf_name", table->family)
        .Add("file_path", table->path)
        .Add("job_id", table->job)
        .Add("reason", int{is_flushed ? kFlush : kCompaction})
        .Add("file_size", table->bytes);
    AddTableSizes(reply, table->bytes, table->entries);
  });
}

void SendDeletedTable(void* to, const TableEvent* table) {
  SendEvent(to, "deleted", [&](Reply& reply) {
    reply.Add("file_path", table->path).Add("status", table->status);
  });
}

void SendRecovery(void* to, const ResumedEvent* event) {
  SendEvent(to, "resumed",
            [&](Reply& reply) { reply.Add("old_bg_error", event->cause); });
}

void AddCppListener(rocksdb_options_t* options, LissomCppSink sink) {
  const auto release = [](void* to) { delete static_cast<CppListener*>(to); };
  OptionsAddEventlistener(
      options, new rocksdb_eventlistener_t{
                   .state = {new CppListener{sink}, release},
                   .flush_begin = SendFlush<false>,
                   .flush_completed = SendFlush<true>,
                   .compaction_begin = SendCompaction<false>,
                   .compaction_completed = SendCompaction<true>,
                   .subcompaction_begin = SendSubcompaction<false>,
                   .subcompaction_completed = SendSubcompaction<true>,
                   .file_ingested = SendIngestion,
                   .background_error = SendError,
                   .stall_changed = SendStall,
                   .memtable_sealed = SendMemtable,
                   .table_created = SendNewTable,
                   .table_deleted = SendDeletedTable,
                   .resumed = SendRecovery});
}

}  // namespace
}  // namespace lissom::rocksdb_c

namespace binding = lissom::rocksdb_c;

void rocksdb_cpp_add_listener(rocksdb_options_t* options, LissomCppSink sink,
                              char** error) {
  binding::Reporting(error, [&] { binding::AddCppListener(options, sink); });
}
