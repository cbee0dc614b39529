// Cluster::Backup and Cluster::Restore, on a file system in memory.
#include <memory>
#include <optional>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/cluster.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/src/distributed/member/await.h"
#include "tests/support/expect_ok.h"

namespace lissom::restore_member_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr CallOptions kLongTimeout = {.timeout = kDeadline};

TEST(RestoreMember, ARestoredClusterHasTheKeysAndRefusesOldContexts) {
  ClusterOptions options;
  options.address = "127.0.0.1:0";
  options.partitions = 64;
  options.backup_directory = "/backups";
  options.db.file_system = std::make_shared<MemoryFileSystem>();
  const std::unique_ptr<Cluster> old = *Cluster::Open(options, "/old");
  ASSERT_OK(old->Put("otter", "urchins", kLongTimeout));
  const std::string context =
      *old->PutVersion("cart", "mussels", std::nullopt, kLongTimeout);
  ASSERT_TRUE(Await([&] { return old->Backup("monday").ok(); }));
  ASSERT_OK(old->Put("otter", "too late", kLongTimeout));
  EXPECT_TRUE(absl::IsFailedPrecondition(old->Backup("monday")));
  EXPECT_TRUE(absl::IsInvalidArgument(old->Backup("/tmp")));
  EXPECT_THAT(old->BackupMajority("tuesday").value(), ElementsAre());

  options.partitions.reset();
  const absl::StatusOr<std::string> report =
      Cluster::Restore(options, "/new", {.sources = {"/backups/monday"}});
  ASSERT_OK(report);
  const std::unique_ptr<Cluster> restored = *Cluster::Open(options, "/new");
  EXPECT_THAT(restored->DescribeJson(), HasSubstr("\"partitions\": 64"));
  EXPECT_EQ(restored->Get("otter", kLongTimeout).value_or(""), "urchins");
  EXPECT_TRUE(absl::IsInvalidArgument(
      restored->PutVersion("cart", "clams", context, kLongTimeout).status()));
  const Versions cart = *restored->GetVersions("cart", kLongTimeout);
  EXPECT_THAT(cart.values, ElementsAre("mussels"));
  ASSERT_OK(restored->PutVersion("cart", "clams", cart.context, kLongTimeout));
  EXPECT_THAT(restored->GetVersions("cart", kLongTimeout)->values,
              ElementsAre("clams"));
}

}  // namespace
}  // namespace lissom::restore_member_test
