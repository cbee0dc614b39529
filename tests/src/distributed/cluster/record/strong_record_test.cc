#include "src/distributed/cluster/record/strong_record.h"

#include "absl/strings/escaping.h"
#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/random.h"
#include "util/strings.h"

namespace lissom::cluster::strong_record_test {
namespace {

constexpr Ballot kBallot = {.epoch = 1, .round = 7, .server = 2, .start = 300};

std::string Hex(const std::string& bytes) {
  return absl::BytesToHexString(bytes);
}

void ExpectBytes(const StrongRecord& record, const std::string& hex) {
  const std::string bytes = EncodeStrongRecord(record);
  EXPECT_EQ(Hex(bytes), hex);
  const absl::StatusOr<StrongRecord> back = DecodeStrongRecord(bytes);
  ASSERT_OK(back);
  EXPECT_EQ(*back, record);
}

TEST(StrongRecord, HasTheBytesOfFormatMd) {
  ExpectBytes({.stamp = {kBallot, 3}, .value = "otter", .expiry_ms = {}},
              "0001010702ac0203006f74746572");
  ExpectBytes({.stamp = {kBallot, 4}, .value = {}, .expiry_ms = {}},
              "0001010702ac020401");
  ExpectBytes({.stamp = {kBallot, 5}, .value = "x", .expiry_ms = 1000},
              "0001010702ac020502e80778");
  ExpectBytes({{kBallot, 5}, "x", 1000, ValueType::kHash},
              "0001010702ac020506e8070478");
}

TEST(StrongRecord, EveryTruncationBeforeTheValueIsAnError) {
  const std::string bytes = EncodeStrongRecord(
      {.stamp = {kBallot, 3}, .value = "", .expiry_ms = 1000});
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_TRUE(
        absl::IsDataLoss(DecodeStrongRecord(bytes.substr(0, size)).status()))
        << size;
  }
}

TEST(StrongRecord, OneRecordHasOneEncoding) {
  Random random(TestSeed());
  const std::string good = EncodeStrongRecord(
      {.stamp = {kBallot, 3}, .value = "otter", .expiry_ms = 1000});
  for (uint64_t i = 0; i < Scaled(100'000); ++i) {
    std::string bytes = good;
    for (uint64_t n = 1 + random.Uniform(3); n > 0; --n) {
      bytes[random.Uniform(bytes.size())] = static_cast<char>(random.Next());
    }
    const absl::StatusOr<StrongRecord> record = DecodeStrongRecord(bytes);
    if (record.ok()) {
      ASSERT_EQ(EncodeStrongRecord(*record), bytes);
    }
  }
}

TEST(StrongRecord, AnUnknownKindIsNotDamage) {
  EXPECT_TRUE(absl::IsUnimplemented(
      DecodeStrongRecord(std::string("\0\x09zzz", 5)).status()));
}

TEST(Ballot, FieldsCountInTheirOrder) {
  EXPECT_LT(Ballot{}, kBallot);
  EXPECT_LT((Ballot{1, 9, 9, 9}), (Ballot{2, 1, 1, 1}));
  EXPECT_LT((Ballot{1, 7, 2, 300}), (Ballot{1, 7, 3, 1}));
  EXPECT_LT((Stamp{kBallot, 9}), (Stamp{{1, 8, 1, 1}, 1}));
  EXPECT_EQ(ToString(Stamp{kBallot, 3}), "1.7.n2.300/3");
}

TEST(Ballot, ReadsBack) {
  const absl::StatusOr<Ballot> back = DecodeBallot(EncodeBallot(kBallot));
  ASSERT_OK(back);
  EXPECT_EQ(*back, kBallot);
  EXPECT_TRUE(absl::IsDataLoss(DecodeBallot("abc").status()));
  EXPECT_TRUE(
      absl::IsDataLoss(DecodeBallot(EncodeBallot(kBallot) + "x").status()));
}

}  // namespace
}  // namespace lissom::cluster::strong_record_test
