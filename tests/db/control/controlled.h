// The parts of a database with Backpressure. Its jobs run only while
// a write waits for them.
#ifndef LISSOM_TESTS_DB_CONTROL_CONTROLLED_H_
#define LISSOM_TESTS_DB_CONTROL_CONTROLLED_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "db/control/backpressure.h"
#include "lissom/write_batch.h"
#include "tests/support/db_parts.h"

namespace lissom {

struct Controlled {
  explicit Controlled(const Options& options = DbParts::SmallOptions())
      : db(options) {
    db.hooks.admit = [this](const WriteBatch&, const WriteRequest& request) {
      DiskAllowance::PendingPut pending;
      return backpressure.Admit(db.write_options, request, &pending);
    };
    db.hooks.make_room = [this](const WaitLimit& wait_limit,
                                const WriteRequest& request) {
      return backpressure.MakeRoom(wait_limit, &request);
    };
    db.hooks.on_shape = [this]() LISSOM_DB_LOCKED { backpressure.NoteShape(); };
    db.hooks.on_sealed = [this]() LISSOM_DB_LOCKED {
      budget.NoteSealed();
      backpressure.slowdown().NoteFlushes();
    };
  }

  // Admits the batch without writing it.
  absl::Status Admit(const WriteBatch& batch,
                     const WriteOptions& options = {}) {
    return backpressure.Admit(options, {.batch = batch.data()}, nullptr);
  }
  // Writes until a write fails, or `memtables` are sealed.
  absl::Status FillUntil(size_t memtables, const Family* family = nullptr) {
    absl::Status status;
    for (int i = 0; i < 1000 && status.ok(); ++i) {
      if (db.SealedMemtables(family) == memtables) break;
      status = db.Put(std::to_string(i), std::string(1000, 'v'), family);
    }
    return status;
  }
  std::vector<StallCondition> Conditions() {
    db.events.Close();  // Delivers them, and runs no job.
    std::vector<StallCondition> conditions;
    for (const StallEvent& event : db.recorded->stalls)
      conditions.push_back(event.now);
    return conditions;
  }

  DbParts db;
  MemtableBudget budget{db.deps};
  Backpressure backpressure{db.deps, budget};
};

}  // namespace lissom

#endif  // LISSOM_TESTS_DB_CONTROL_CONTROLLED_H_
