#include "db/control/family_manager.h"

#include <memory>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "tests/support/db_parts.h"
#include "tests/support/expect_ok.h"

namespace lissom::family_manager_test {
namespace {

TEST(FamilyManager, NothingChangesIfItMayNotBegin) {
  DbParts db;
  Family& family = db.CreateFamily("old");
  db.hooks.before_family_change = [] { return absl::CancelledError("closed"); };
  EXPECT_TRUE(absl::IsCancelled(db.family_manager.Create({}, "new").status()));
  EXPECT_TRUE(absl::IsCancelled(db.family_manager.Drop(family)));
  EXPECT_EQ(db.families.others().size(), 1u);
  EXPECT_FALSE(family.leaving.load());
  EXPECT_OK(db.Put("a", "1", &family));
}

TEST(FamilyManager, AnEditThatFailsRefusesWrites) {
  DbParts db;
  db.files->Arm({.op = FileOp::kSync, .kind = IoContext::Kind::kManifest});
  EXPECT_EQ(db.family_manager.Create({}, "new").status().code(),
            absl::StatusCode::kInternal);
  EXPECT_TRUE(db.families.others().empty());
  EXPECT_TRUE(absl::IsFailedPrecondition(db.Put("a", "1")));
}

TEST(FamilyManager, ADroppedFamilyIsInUseAsLongAsItHasAHandle) {
  DbParts db;
  db.CreateFamily("old");
  std::shared_ptr<Family> handle = db.families.others().back();
  ASSERT_OK(db.family_manager.Drop(*handle));
  db.families.Reclaim();
  EXPECT_EQ(db.families.Find(handle->id), nullptr);
  EXPECT_EQ(db.families.InUse().size(), 2u);
  handle.reset();
  EXPECT_EQ(db.families.InUse().size(), 1u);
}

}  // namespace
}  // namespace lissom::family_manager_test
