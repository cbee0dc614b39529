// What a user's test does with lissom::testing: it makes a sync of the
// write-ahead log fail, cuts the power, and looks at which writes are left.
#include <cerrno>
#include <cstdio>
#include <memory>

#include "lissom/db.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"

namespace {

absl::Status Run() {
  const auto memory = std::make_shared<lissom::MemoryFileSystem>();
  const auto faulty =
      std::make_shared<lissom::FaultInjectionFileSystem>(memory);
  lissom::Options options;
  options.create_if_missing = true;
  options.file_system = faulty;
  const auto db = lissom::DB::Open(options, "/db");
  if (!db.ok()) return db.status();
  absl::Status status = (*db)->Put({.sync = true}, "otter", "eats urchins");
  if (!status.ok()) return status;

  faulty->Arm({.op = lissom::FileOp::kSync,
               .kind = lissom::IoContext::Kind::kWal,
               .sticky = true,
               .error_number = EROFS});
  status = (*db)->Put({.sync = true}, "stoat", "eats voles");
  const auto detail = lissom::DetailOf(status);
  if (!detail.has_value() || detail->error_number != EROFS) {
    return absl::InternalError("the write did not return the injected error");
  }

  const auto policy = lissom::CrashPolicy::SyncedOnly();
  lissom::CrashReplayer replayer(*memory);
  replayer.AdvanceTo(memory->operation_count());
  options.file_system = replayer.Image(policy);
  const auto after = lissom::DB::Open(options, "/db");
  if (!after.ok()) return after.status();
  std::printf("failed %s, %s: otter %s, stoat %s\n",
              ToString(lissom::FileOp::kSync), ToString(policy).c_str(),
              (*after)->Get("otter").ok() ? "kept" : "lost",
              (*after)->Get("stoat").ok() ? "kept" : "lost");
  return (*after)->Close();
}

}  // namespace

int main() {
  const absl::Status status = Run();
  if (status.ok()) return 0;
  std::fprintf(stderr, "testing_consumer: %s\n", status.ToString().c_str());
  return 1;
}
