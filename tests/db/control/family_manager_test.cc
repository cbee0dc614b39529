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
  EXPECT_EQ(db.families.all().size(), 2u);
  EXPECT_FALSE(family.leaving.load());
  EXPECT_OK(db.Put("a", "1", &family));
}

TEST(FamilyManager, AnEditThatFailsRefusesWrites) {
  DbParts db;
  db.files->Arm({.op = FileOp::kSync, .kind = IoContext::Kind::kManifest});
  EXPECT_EQ(db.family_manager.Create({}, "new").status().code(),
            absl::StatusCode::kInternal);
  EXPECT_EQ(db.families.all().size(), 1u);
  EXPECT_TRUE(absl::IsFailedPrecondition(db.Put("a", "1")));
}

TEST(FamilyManager, ADroppedFamilyIsInUseAsLongAsItHasAHandle) {
  DbParts db;
  db.CreateFamily("old");
  std::shared_ptr<Family> handle = db.families.all().back();
  ASSERT_OK(db.family_manager.Drop(*handle));
  db.families.Reclaim();
  EXPECT_EQ(db.families.Find(handle->id), nullptr);
  const auto in_use = [&db, id = handle->id] {
    MutexLock lock(db.deps.mu);
    return db.families.InUse({0, id}).size();
  };
  EXPECT_EQ(in_use(), 2u);
  handle.reset();
  EXPECT_EQ(in_use(), 1u);
}

// The id 0 is at the root of the FamilySet, and 16 begins with the same digit.
TEST(FamilyManager, FindsTheDefaultFamilyLikeTheOthers) {
  DbParts db;
  const Family& family = db.CreateFamily("other");
  EXPECT_EQ(db.families.Find(0), &db.families.default_family());
  EXPECT_EQ(db.families.FindByName("default"), db.families.all().front());
  EXPECT_EQ(db.families.Find(family.id), &family);
  EXPECT_EQ(db.families.Find(family.id + 1), nullptr);
  EXPECT_EQ(db.families.FindShared(16), nullptr);
  EXPECT_FALSE(db.family_manager.Create({}, "default").ok());
}

}  // namespace
}  // namespace lissom::family_manager_test
