#include "src/distributed/cluster/wire/element_budget.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/wire/decode.h"
#include "tests/support/expect_ok.h"
#include "util/coding.h"

namespace lissom::cluster::element_budget_test {
namespace {

using ::testing::HasSubstr;

constexpr size_t kMax = ElementBudget::kMaxElements;
constexpr char kTooMany[] = "more than 2097152 elements";

std::string Field(uint64_t number, const std::string& content) {
  std::string bytes;
  AppendVarint64(&bytes, number << 3 | 2);
  AppendLengthPrefixed(&bytes, content);
  return bytes;
}

std::string EmptyElements(uint64_t number) {
  std::string bytes = Field(number, "");
  for (size_t count = 1; count < kMax; count *= 2) bytes += bytes;
  return bytes;
}

TEST(ElementBudget, RefusesLongListsBeforeTheyAreParsed) {
  const std::string records_of_copy = Field(20, EmptyElements(2));
  const std::string values_of_reply = Field(17, Field(1, EmptyElements(3)));
  const std::string parts_of_list = Field(21, Field(2, std::string(kMax, 1)));
  for (const std::string& message :
       {records_of_copy, values_of_reply, parts_of_list}) {
    EXPECT_THAT(ErrorOfBody(Field(3, Field(1, message))), HasSubstr(kTooMany));
  }
  EXPECT_THAT(ElementBudget().TakeHello(Field(7, EmptyElements(55))).message(),
              HasSubstr(kTooMany));
}

TEST(ElementBudget, IsForAllMessagesOfAFrame) {
  const std::string half = Field(21, Field(2, std::string(kMax / 2, 1)));
  ElementBudget budget;
  EXPECT_OK(budget.TakeMessage(half));
  EXPECT_THAT(budget.TakeMessage(half).message(), HasSubstr(kTooMany));
}

TEST(ElementBudget, DoesNotLookIntoValues) {
  const std::string write = Field(11, Field(2, EmptyElements(2)));
  EXPECT_OK(ElementBudget().TakeMessage(write));
}

}  // namespace
}  // namespace lissom::cluster::element_budget_test
