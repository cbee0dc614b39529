// The handle of a program's event listener, and what its callbacks get. Most
// functions that return a field are generated.
//
// Options take over a listener, which then ends with its last user.
// Threads: a listener is immutable. The other objects live during one callback.
#ifndef LISSOM_SRC_ROCKSDB_METRICS_LISTENER_H_
#define LISSOM_SRC_ROCKSDB_METRICS_LISTENER_H_

#include <rocksdb/c.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "lissom/event_listener.h"
#include "src/rocksdb/options/callbacks.h"

// Any callback may be null.
struct rocksdb_eventlistener_t {
  lissom::rocksdb_c::State state;
  on_flush_begin_cb flush_begin;
  on_flush_completed_cb flush_completed;
  on_compaction_begin_cb compaction_begin;
  on_compaction_completed_cb compaction_completed;
  on_subcompaction_begin_cb subcompaction_begin;
  on_subcompaction_completed_cb subcompaction_completed;
  on_external_file_ingested_cb file_ingested;
  on_background_error_cb background_error;
  on_stall_conditions_changed_cb stall_changed;
  on_memtable_sealed_cb memtable_sealed;
  // RocksDB's C interface lacks these.
  void (*table_created)(void*, const lissom::TableEvent*) = nullptr;
  void (*table_deleted)(void*, const lissom::TableEvent*) = nullptr;
  void (*resumed)(void*, const lissom::ResumedEvent*) = nullptr;
};

struct rocksdb_memtableinfo_t {
  const lissom::FlushEvent& event;
  uint64_t earliest_sequence = 0;
};

struct rocksdb_flushjobinfo_t {
  const lissom::FlushEvent& event;
  uint64_t table = 0;  // 0: there is none, or none yet.
  std::string path = {};
  uint32_t reason = 0;
  bool writes_delayed = false;
  bool writes_stopped = false;
};

struct rocksdb_compactionjobinfo_t {
  const lissom::CompactionEvent& event;
  std::vector<std::string> inputs = {};  // Paths, like the outputs.
  std::vector<std::string> outputs = {};
  uint32_t reason = 0;
  int64_t micros = 0;
};

// A listener sees each compaction that merges as one subcompaction.
struct rocksdb_subcompactionjobinfo_t : rocksdb_compactionjobinfo_t {};

struct rocksdb_externalfileingestioninfo_t {
  const lissom::TableEvent& event;
};

// No function reads it, so programs cast its address to that of RocksDB's enum.
struct rocksdb_writestallcondition_t {
  int number = 0;
};

struct rocksdb_writestallinfo_t {
  std::string family;
  rocksdb_writestallcondition_t now;
  rocksdb_writestallcondition_t before;
};

struct rocksdb_status_ptr_t {
  absl::Status status;
};

#endif  // LISSOM_SRC_ROCKSDB_METRICS_LISTENER_H_
