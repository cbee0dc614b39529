// Passes the events of a database to an EventReceiver in Java. Their names are
// those of AbstractEventListener.EnabledEventCallback.
#include <memory>
#include <string>
#include <string_view>

#include "src/java/native/fields.h"
#include "src/java/native/java_method.h"
#include "src/rocksdb/metrics/listener.h"
#include "src/rocksdb/written.h"

namespace lissom::java {
namespace {

using EventMethod = JavaMethod<void(std::string, Fields)>;

void SendEvent(void* method, const char* name, const auto&... values) {
  Fields fields;
  AddFields(fields, values...);
  (*static_cast<EventMethod*>(method))(name, fields);
}

template <bool kIsCompleted>
void SendFlush(void* to, rocksdb_t*, const rocksdb_flushjobinfo_t* info) {
  const FlushEvent& event = info->event;
  SendEvent(to, kIsCompleted ? "ON_FLUSH_COMPLETED" : "ON_FLUSH_BEGIN",
            event.family_id, event.family, info->path, event.job,
            info->writes_delayed, info->writes_stopped, event.smallest_sequence,
            event.largest_sequence, event.family, event.written_bytes,
            event.entries_written, info->reason);
}

template <bool kIsCompleted>
void SendCompaction(void* to, rocksdb_t*,
                    const rocksdb_compactionjobinfo_t* info) {
  SendEvent(to,
            kIsCompleted ? "ON_COMPACTION_COMPLETED" : "ON_COMPACTION_BEGIN",
            *info);
}

void SendIngestion(void* to, rocksdb_t*,
                   const rocksdb_externalfileingestioninfo_t* info) {
  const TableEvent& table = info->event;
  SendEvent(to, "ON_EXTERNAL_FILE_INGESTED", table.family, table.ingested_from,
            table.path, table.largest_sequence, table.family, table.bytes,
            table.entries);
}

void SendError(void* to, uint32_t reason, rocksdb_status_ptr_t* error) {
  SendEvent(to, "ON_BACKGROUND_ERROR", reason, error->status);
}

void SendStall(void* to, const rocksdb_writestallinfo_t* info) {
  constexpr std::string_view kConditions[] = {"DELAYED", "STOPPED", "NORMAL"};
  SendEvent(to, "ON_STALL_CONDITIONS_CHANGED", info->family,
            kConditions[info->now.number], kConditions[info->before.number]);
}

void SendMemtable(void* to, const rocksdb_memtableinfo_t* info) {
  const FlushEvent& event = info->event;
  SendEvent(to, "ON_MEMTABLE_SEALED", event.family, event.smallest_sequence,
            info->earliest_sequence, event.memtable_entries,
            event.memtable_deletes);
}

void SendNewTable(void* to, const TableEvent* table) {
  SendEvent(to, "ON_TABLE_FILE_CREATED", table->job, table->family, table->path,
            table->bytes, table->family, table->bytes, table->entries);
}

void SendDeletedTable(void* to, const TableEvent* table) {
  SendEvent(to, "ON_TABLE_FILE_DELETED", table->path, table->job,
            table->status);
}

void SendRecovery(void* to, const ResumedEvent* event) {
  SendEvent(to, "ON_ERROR_RECOVERY_COMPLETED", event->cause);
}

void AttachListener(jobject receiver, rocksdb_options_t* options) {
  const auto release = [](void* to) { delete static_cast<EventMethod*>(to); };
  auto* const listener = new rocksdb_eventlistener_t{
      .state = {new EventMethod(receiver, "receive"), release},
      .flush_begin = SendFlush<false>,
      .flush_completed = SendFlush<true>,
      .compaction_begin = SendCompaction<false>,
      .compaction_completed = SendCompaction<true>,
      .subcompaction_begin = nullptr,
      .subcompaction_completed = nullptr,
      .file_ingested = SendIngestion,
      .background_error = SendError,
      .stall_changed = SendStall,
      .memtable_sealed = SendMemtable,
      .table_created = SendNewTable,
      .table_deleted = SendDeletedTable,
      .resumed = SendRecovery};
  c::OptionsAddEventlistener(options, listener);
}

const Natives kEventNatives("EventReceiver",
                            {Native<AttachListener>("attach")});

}  // namespace
}  // namespace lissom::java
