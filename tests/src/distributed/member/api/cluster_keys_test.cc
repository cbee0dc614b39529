// It also tests callback_thread.cc and key_operations.cc.
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <future>
#include <limits>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/cluster.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "src/distributed/member/api/key_operations.h"
#include "tests/src/distributed/member/await.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster_keys_test {
namespace {

constexpr CallOptions kLongTimeout = {.timeout = kDeadline};

std::unique_ptr<Cluster> OpenAlone() {
  ClusterOptions options;
  options.address = "127.0.0.1:0";
  options.db.file_system = std::make_shared<MemoryFileSystem>();
  std::unique_ptr<Cluster> cluster = Cluster::Open(options, "/db").value();
  EXPECT_EQ(cluster->WaitUntilReady(kDeadline), absl::OkStatus());
  return cluster;
}

absl::Status AppendX(Cluster::Entry& entry) {
  entry.value = entry.value.value_or("") + "x";
  return absl::OkStatus();
}

TEST(ClusterKeys, AnExpiryStaysUntilAPutAndThenDeletesTheKey) {
  const std::unique_ptr<Cluster> cluster = OpenAlone();
  const auto hours_left = [&] {
    return absl::Ceil(cluster->TimeToLive("k", kLongTimeout).value(),
                      absl::Hours(1));
  };
  ASSERT_OK(cluster->PutWithExpiry("k", "5", absl::Hours(2), kLongTimeout));
  EXPECT_EQ(cluster->Increment("k", -7, kLongTimeout).value(), -2);
  EXPECT_EQ(cluster->Increment("k", 1, kLongTimeout).value(), -1);
  ASSERT_OK(cluster->Update("k", AppendX, kLongTimeout));
  EXPECT_EQ(cluster->Get("k", kLongTimeout).value(), "-1x");
  EXPECT_EQ(hours_left(), absl::Hours(2));
  const auto prolong = [](Cluster::Entry& entry) {
    entry.time_to_live += absl::Hours(1);
    return absl::OkStatus();
  };
  ASSERT_OK(cluster->Update("k", prolong, kLongTimeout));
  EXPECT_EQ(hours_left(), absl::Hours(3));
  ASSERT_OK(cluster->Put("k", "v", kLongTimeout));
  EXPECT_EQ(hours_left(), absl::InfiniteDuration());
  ASSERT_OK(
      cluster->PutWithExpiry("k", "v", absl::Nanoseconds(1), kLongTimeout));
  EXPECT_TRUE(Await([&] {
    return absl::IsNotFound(cluster->Get("k", kLongTimeout).status());
  }));
}

TEST(ClusterKeys, AFailedCallWritesNothing) {
  using Code = absl::StatusCode;
  const std::unique_ptr<Cluster> cluster = OpenAlone();
  ASSERT_OK(cluster->Put("k", "7", kLongTimeout));
  const auto update = [&](const Cluster::UpdateFunction& function) {
    return cluster->Update(
        "k",
        [&](Cluster::Entry& entry) {
          entry.value = "changed";
          return function(entry);
        },
        kLongTimeout);
  };
  const lissom::cluster::Reply hash = {
      .value = "bytes", .type = lissom::cluster::ValueType::kHash};
  const std::pair<absl::Status, Code> cases[] = {
      {cluster->PutWithExpiry("k", "v", absl::ZeroDuration()),
       Code::kInvalidArgument},
      {cluster
           ->Increment("k", std::numeric_limits<int64_t>::max(), kLongTimeout)
           .status(),
       Code::kFailedPrecondition},
      {cluster->TimeToLive("none", kLongTimeout).status(), Code::kNotFound},
      {cluster->Update("k", AppendX, {.r = 1}), Code::kInvalidArgument},
      {update([](Cluster::Entry&) { return absl::AbortedError(""); }),
       Code::kAborted},
      {update([](Cluster::Entry&) -> absl::Status {
         throw std::runtime_error("");
       }),
       Code::kInternal},
      {update([](Cluster::Entry& entry) {
         entry.value->resize((size_t{16} << 20) + 1);
         return absl::OkStatus();
       }),
       Code::kInvalidArgument},
      {ResultOfGet(hash).status(), Code::kFailedPrecondition},
  };
  for (const auto& [status, code] : cases)
    EXPECT_EQ(status.code(), code) << status;
  EXPECT_EQ(cluster->Get("k", kLongTimeout).value(), "7");
}

TEST(ClusterKeys, MultiGetAnswersForEachKey) {
  const std::unique_ptr<Cluster> cluster = OpenAlone();
  ASSERT_OK(cluster->Put("a", "1", kLongTimeout));
  const std::string too_long(70'000, 'k');
  std::vector<std::string_view> keys(300, "none");
  keys[1] = too_long;
  keys[299] = "a";
  const std::vector<absl::StatusOr<std::string>> values =
      cluster->MultiGet(keys, kLongTimeout);
  ASSERT_EQ(values.size(), keys.size());
  EXPECT_TRUE(absl::IsNotFound(values[0].status()));
  EXPECT_TRUE(absl::IsInvalidArgument(values[1].status()));
  EXPECT_EQ(values[299].value(), "1");
  ASSERT_OK(cluster->Close());
  EXPECT_TRUE(absl::IsCancelled(cluster->MultiGet(keys).at(299).status()));
}

TEST(ClusterKeys, ConcurrentUpdatesLoseNothing) {
  const std::unique_ptr<Cluster> cluster = OpenAlone();
  std::atomic<size_t> ended = 0;
  std::atomic<size_t> written = 0;
  for (int i = 0; i < 50; ++i) {
    cluster->UpdateAsync(
        "k", AppendX,
        [&](const absl::Status& status) {
          written += status.ok() ? 1 : 0;
          ++ended;
        },
        kLongTimeout);
  }
  EXPECT_TRUE(Await([&] { return ended == 50; }));
  EXPECT_EQ(written, 50U);
  EXPECT_EQ(cluster->Get("k", kLongTimeout).value(), std::string(50, 'x'));
  EXPECT_OK(cluster->Close());
}

TEST(ClusterKeys, EachCallbackIsCalledOnceAlsoAtClose) {
  const std::unique_ptr<Cluster> cluster = OpenAlone();
  std::atomic<int> calls = 0;
  const auto count = [&](const auto& /*result*/) { ++calls; };
  cluster->GetAsync(
      "k",
      [&](const absl::StatusOr<std::string>& /*value*/) {
        EXPECT_TRUE(absl::IsFailedPrecondition(cluster->Close()));
        cluster->DeleteAsync("k", count);
        throw std::runtime_error("ignored");
      },
      kLongTimeout);
  for (int round = 0; round < 2; ++round) {
    for (int i = 0; i < 20; ++i) {
      cluster->PutAsync("k", "1", count);
      cluster->PutWithExpiryAsync("k", "1", absl::Seconds(i), count);
      cluster->PutIfAsync("k", "1", "2", count);
      cluster->IncrementAsync("k", i, count);
      cluster->TimeToLiveAsync("k", count);
      cluster->UpdateAsync("k", AppendX, count);
    }
    EXPECT_OK(cluster->Close());
    EXPECT_EQ(calls, 1 + 120 * (round + 1));
  }
}

// The log names a large key.
TEST(ClusterKeys, ACallDoesNotWaitForALogThatHangs) {
  const auto files = std::make_shared<FaultInjectionFileSystem>(
      std::make_shared<MemoryFileSystem>());
  ClusterOptions options;
  options.address = "127.0.0.1:0";
  options.db.file_system = files;
  const std::unique_ptr<Cluster> cluster =
      Cluster::Open(options, "/db").value();
  ASSERT_EQ(cluster->WaitUntilReady(kDeadline), absl::OkStatus());
  std::promise<void> thaw;
  const uint64_t fault =
      files->Arm({.op = FileOp::kAppend,
                  .kind = IoContext::Kind::kInfoLog,
                  .on_hit = [thawed = thaw.get_future().share()](
                                const std::string&) { thawed.wait(); }});
  EXPECT_EQ(cluster->Put("k", std::string(size_t{2} << 20, 'v'), kLongTimeout),
            absl::OkStatus());
  EXPECT_TRUE(Await([&] { return files->hits(fault) == 1; }));
  thaw.set_value();
}

}  // namespace
}  // namespace lissom::cluster_keys_test
