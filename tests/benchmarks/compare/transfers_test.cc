#include "benchmarks/compare/transfers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <tuple>

#include "benchmarks/compare/engines.h"
#include "tests/support/expect_ok.h"
#include "tests/support/temporary_directory.h"

namespace lissom::bench::transfers_test {
namespace {

class TransfersTest
    : public testing::TestWithParam<std::tuple<std::string, Transactions>> {
 protected:
  void SetUp() override {
    const auto& [name, kind] = GetParam();
    EngineSettings settings;
    settings.path = directory_.path() + "/db";
    settings.cache_size = 8 << 20;
    settings.writers = request_.threads = 8;
    settings.transactions = kind;
    engine_ = OpenEngine(name, settings).value();
    request_.keys = 3;
    request_.operations = 50;
    ASSERT_OK(OpenAccounts(*engine_, request_));
    Reply reply;
    ASSERT_OK(MakeTransfers(*engine_, kind, request_, &reply));
    request_.operations = reply.operations;
  }

  std::string Audit() const {
    return std::string(AuditAccounts(*engine_, request_).message());
  }

  const TemporaryDirectory directory_{"transfers_test"};
  std::unique_ptr<Engine> engine_;
  Request request_;
};

TEST_P(TransfersTest, EachTransferCountsOnceDespiteConflicts) {
  EXPECT_EQ(request_.operations, 400u);
  EXPECT_EQ(Audit(), "");
}

TEST_P(TransfersTest, TheAuditFindsALostTransferAndLostMoney) {
  ++request_.operations;
  EXPECT_EQ(Audit(), "the accounts were updated 800 times by 401 transfers");
  const std::unique_ptr<Session> session = engine_->NewSession();
  session->Put("account000000001", std::string(16, '\0'));
  ASSERT_OK(session->Commit(/*sync=*/false));
  EXPECT_THAT(Audit(), testing::EndsWith(" instead of 3000000000"));
  session->Delete("account000000001");
  ASSERT_OK(session->Commit(/*sync=*/false));
  EXPECT_EQ(Audit(), "account000000001 is missing");
}

INSTANTIATE_TEST_SUITE_P(
    All, TransfersTest,
    testing::Combine(testing::Values("lissom", "rocksdb"),
                     testing::Values(Transactions::kLocks,
                                     Transactions::kOptimistic)));

}  // namespace
}  // namespace lissom::bench::transfers_test
