#include "tests/support/db_parts.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include "db/batch/batch_format.h"
#include "lissom/testing/memory_file_system.h"
#include "lissom/write_batch.h"
#include "tests/support/test_env.h"

namespace lissom {
namespace {

// For steps that a test needs, but does not test.
void MustSucceed(const absl::Status& status) {
  if (status.ok()) return;
  std::fprintf(stderr, "DbParts: %s\n", status.ToString().c_str());
  std::abort();
}

}  // namespace

Options DbParts::SmallOptions() {
  Options options;
  options.write_buffer_size = size_t{64} << 10;
  options.max_write_buffer_number = 3;
  options.max_background_jobs = 2;
  options.level0_file_num_compaction_trigger = 2;
  options.level0_slowdown_writes_trigger = 3;
  options.level0_stop_writes_trigger = 4;
  return options;
}

OpenedDb DbParts::Open(Options given) {
  given.create_if_missing = true;
  given.file_system = files;
  given.clock = clock;
  given.executor = executor;
  given.info_log = std::make_shared<NullLogger>();
  OpenedDb result;
  MustSucceed(
      OpenDb(given, "/db", [&](OpenedDb db) { result = std::move(db); }));
  return result;
}

std::shared_ptr<Family> DbParts::NewFamily(uint32_t id, std::string name) {
  auto family = std::make_shared<Family>(OpenMark::Users::kProcess);
  family->id = id;
  family->name = std::move(name);
  return family;
}

ReaderDeps DbParts::ReadsOf(std::shared_ptr<const TableSource> source,
                            const ColumnFamilyOptions& /*its*/) {
  return {.source = std::move(source),
          .visible = writes->visible(),
          .snapshots = snapshots,
          .log = options.info_log,
          .clock = clock,
          .delete_obsolete_files = [this] { cleaner.RequestDeletion(); },
          .metrics = metrics};
}

DbParts::DbParts(const Options& given)
    : files(std::make_shared<FaultInjectionFileSystem>(
          std::make_shared<MemoryFileSystem>())),
      opened(Open(given)),
      metrics(options.statistics_level, *clock),
      events({.executor = *executor,
              .clock = *clock,
              .log = options.info_log,
              .listeners = {recorded}}),
      reserve(*opened.reserve),
      space(options, reserve, [this] { return writes->wal_bytes(); }),
      logs({.source = *opened.source,
            .versions = versions,
            .write_buffer_size = *options.write_buffer_size},
           *opened.log),
      writes(std::make_unique<WritePath>(
          WritePathDeps{.executor = *executor,
                        .clock = *clock,
                        .owner = *this,
                        .metrics = metrics,
                        .write_buffer_size = *options.write_buffer_size},
          opened.memtable, std::move(opened.log), opened.last_sequence)),
      snapshots(std::make_shared<SnapshotList>(writes->visible())),
      state(*executor, *clock),
      families(NewFamily(0, "default"),
               {.options = options,
                .versions = versions,
                .mu = state.mu(),
                .reads = ReadsOf(opened.source, options)},
               std::move(opened.memtable)) {
  state.SetOwner(owner_);
  family_manager.AddExisting({});
}

DbDeps DbParts::SharedDeps() {
  return {.owner = *this,
          .options = options,
          .path = opened.path,
          .lock = opened.lock,
          .source = *opened.source,
          .pool = nullptr,
          .versions = versions,
          .memory = *writes->memtable()->memory(),
          .metrics = metrics,
          .events = events,
          .space = space,
          .reserve = reserve,
          .logs = logs,
          .writes = *writes,
          .snapshots = *snapshots,
          .state = state,
          .mu = state.mu(),
          .families = families,
          .locks = locks,
          .hold = nullptr,
          .close_saves_unlogged = true,
          .cleaner = cleaner,
          .output = output,
          .compactions = compactions,
          .flushes = flushes,
          .sealer = sealer};
}

DbParts::~DbParts() { events.Close(); }

absl::Status DbParts::Put(std::string_view key, std::string_view value,
                          const Family* family) {
  WriteBatch batch;
  if (family == nullptr) {
    batch.Put(key, value);
  } else {
    for (const std::shared_ptr<Family>& other : families.all()) {
      if (other.get() != family) continue;
      batch.Put(FamilyAccess::HandleOf(other), key, value);
    }
  }
  const WriteRequest request = {
      .batch = batch.data(),
      .count = 1,
      .features = BatchAccess::FeaturesOf(batch),
      .disable_wal = write_options.disable_wal,
      .wait_limit = {.no_slowdown = write_options.no_slowdown,
                     .deadline = clock->Monotonic() + write_options.timeout},
      .drops = family == nullptr ? 0 : writes->queue().drops()};
  while (true) {
    absl::Status status = hooks.admit(batch, request);
    if (status.ok()) status = writes->Write(request);
    if (!request.TakeSentBack()) return status;
  }
}

std::string DbParts::Get(std::string_view key, const Family* family) {
  std::string value;
  const absl::Status status = KeyspaceOf(family).reader().Get({}, key, &value);
  if (absl::IsNotFound(status)) return "none";
  MustSucceed(status);
  return value;
}

Family& DbParts::CreateFamily(std::string_view name) {
  MustSucceed(family_manager.Create(options, name).status());
  return *families.all().back();
}

absl::Status DbParts::Seal(const Family* only) {
  return writes->RunExclusive([&] {
    return sealer.SealMemtables(only == nullptr ? sealer.ChangedKeyspaces()
                                                : Keyspaces{&only->keyspace()},
                                /*more=*/false);
  });
}

void DbParts::RunTasks() {
  while (executor->RunOne()) {
  }
}

void DbParts::Advance(absl::Duration time) {
  clock->Advance(time);
  RunTasks();
}

void DbParts::FlushTable(std::string_view key, const Family* family) {
  MustSucceed(Put(key, "value", family));
  MustSucceed(Seal());
  while (executor->RunOne(Executor::Priority::kHigh)) {
  }
}

Keyspace& DbParts::KeyspaceOf(const Family* family) {
  return family == nullptr ? families.default_keyspace() : family->keyspace();
}

size_t DbParts::TablesInLevel0(const Family* family) {
  return KeyspaceOf(family).version()->level(0).size();
}

size_t DbParts::SealedMemtables(const Family* family) {
  MutexLock lock(state.mu());
  return KeyspaceOf(family).sealed().size();
}

size_t DbParts::CountFiles(std::string_view suffix) {
  const std::vector<std::string> names = *files->ListDirectory(opened.path);
  return std::count_if(
      names.begin(), names.end(),
      [suffix](const std::string& name) { return name.ends_with(suffix); });
}

}  // namespace lissom
