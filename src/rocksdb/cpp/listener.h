// Event listeners. A database calls them one at a time, shortly after the
// events, and they may call the database. An exception is ignored.
#pragma once

#include <rocksdb/lissom/records.h>

namespace ROCKSDB_NAMESPACE {

using TablePropertiesCollection =
    std::unordered_map<std::string, std::shared_ptr<const TableProperties>>;

inline std::string TableProperties::ToString(const std::string& delimiter,
                                             const std::string& equals) const {
  lissom_c::Texts texts;
  lissom_c::AddTexts("", *this, true, texts);
  std::string all;
  for (const auto& [name, value] : texts) {
    all.append(name).append(equals).append(value).append(delimiter);
  }
  return all;
}

class EventListener {
 public:
  virtual ~EventListener() = default;
  virtual const char* Name() const { return ""; }

  virtual void OnMemTableSealed(const MemTableInfo&) {}
  virtual void OnFlushBegin(DB*, const FlushJobInfo&) {}
  virtual void OnFlushCompleted(DB*, const FlushJobInfo&) {}
  virtual void OnCompactionBegin(DB*, const CompactionJobInfo&) {}
  virtual void OnCompactionCompleted(DB*, const CompactionJobInfo&) {}
  virtual void OnSubcompactionBegin(const SubcompactionJobInfo&) {}
  virtual void OnSubcompactionCompleted(const SubcompactionJobInfo&) {}
  virtual void OnTableFileCreationStarted(const TableFileCreationBriefInfo&) {}
  virtual void OnTableFileCreated(const TableFileCreationInfo&) {}
  virtual void OnTableFileDeleted(const TableFileDeletionInfo&) {}
  virtual void OnExternalFileIngested(DB*, const ExternalFileIngestionInfo&) {}
  virtual void OnStallConditionsChanged(const WriteStallInfo&) {}
  // Setting the status to OK makes the database try to accept writes again.
  virtual void OnBackgroundError(BackgroundErrorReason, Status*) {}
  // NOLINTNEXTLINE(performance-unnecessary-value-param): programs override it.
  virtual void OnErrorRecoveryCompleted(Status /*old_error*/) {}
  virtual void OnErrorRecoveryEnd(const BackgroundErrorRecoveryInfo&) {}
};

namespace lissom_c {

// Adds all properties of the event's table, unless that is already gone.
inline void AddTableProperties(rocksdb_t* db, Texts& event) {
  if (event.count("table_properties.num_entries") == 0) return;
  const std::string& path =
      event[event.count("file_path") ? "file_path" : "internal_file_path"];
  Records tables;
  Call(rocksdb_cpp_describe_table, db, event["cf_name"].c_str(), path.c_str(),
       tables.sink());
  if (tables.empty()) return;
  for (const auto& [name, value] : tables[0]) {
    event["table_properties." + name] = value;
  }
}

// Returns false if a listener has reset a background error.
inline bool Tell(const std::vector<std::shared_ptr<EventListener>>& given,
                 DB* db, rocksdb_t* handle, Texts& event) {
  AddTableProperties(handle, event);
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): see below.
  const auto listeners = given;  // A listener may delete the database.
  const auto each = [&](auto callback, const auto&... arguments) {
    for (const auto& listener : listeners) {
      Guarded(false,
              [&] { return ((*listener).*callback)(arguments...), true; });
    }
  };
  // Calls `callback` with `first` and the struct, if the event has this name.
  const auto tell = [&](const char* name, auto info, auto callback,
                        auto... first) {
    if (event["event"] != name) return;
    TakeTexts("", event, info);
    each(callback, first..., info);
  };
  using To = EventListener;
  tell("sealed", MemTableInfo(), &To::OnMemTableSealed);
  tell("flushing", FlushJobInfo(), &To::OnFlushBegin, db);
  tell("flushed", FlushJobInfo(), &To::OnFlushCompleted, db);
  tell("compacting", CompactionJobInfo(), &To::OnCompactionBegin, db);
  tell("compacted", CompactionJobInfo(), &To::OnCompactionCompleted, db);
  tell("subcompacting", SubcompactionJobInfo(), &To::OnSubcompactionBegin);
  tell("subcompacted", SubcompactionJobInfo(), &To::OnSubcompactionCompleted);
  tell("created", TableFileCreationBriefInfo(),
       &To::OnTableFileCreationStarted);
  tell("created", TableFileCreationInfo(), &To::OnTableFileCreated);
  tell("deleted", TableFileDeletionInfo(), &To::OnTableFileDeleted);
  tell("ingested", ExternalFileIngestionInfo(), &To::OnExternalFileIngested,
       db);
  tell("stalled", WriteStallInfo(), &To::OnStallConditionsChanged);
  if (event["event"] == "resumed") {
    const auto info = FieldsOf<BackgroundErrorRecoveryInfo>(event);
    each(&To::OnErrorRecoveryCompleted, info.old_bg_error);
    each(&To::OnErrorRecoveryEnd, info);
  }
  if (event["event"] != "failed") return true;
  auto error = FieldsOf<BackgroundError>(event);
  each(&To::OnBackgroundError, error.reason, &error.status);
  return !error.status.ok();
}

}  // namespace lissom_c

}  // namespace ROCKSDB_NAMESPACE
