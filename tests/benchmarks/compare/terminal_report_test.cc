#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <fstream>
#include <iterator>
#include <string>

#include "benchmarks/compare/reports.h"
#include "benchmarks/compare/result.h"
#include "benchmarks/compare/summary.h"

namespace lissom::bench::terminal_report_test {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

Result Example() {
  std::ifstream file(LISSOM_TESTDATA "/result.json");
  return FromJson(std::string(std::istreambuf_iterator<char>(file), {}))
      .value();
}

size_t Count(const std::string& text, const std::string& what) {
  size_t count = 0;
  for (size_t at = 0; (at = text.find(what, at)) != std::string::npos; ++at) {
    ++count;
  }
  return count;
}

TEST(TerminalReport, OfNothingHasItsHeader) {
  EXPECT_THAT(ToText({}), HasSubstr("operations a second"));
}

TEST(TerminalReport, HasTheMediansAndTheRatios) {
  const std::string text = ToText(Example());
  EXPECT_THAT(text, HasSubstr("x rocksdb"));
  EXPECT_THAT(text, Not(HasSubstr("x null")));
  EXPECT_THAT(text, HasSubstr("Random reads, 2 threads"));
}

TEST(TerminalReport, HasTheRealRowsAndTheirSize) {
  Result measured;
  measured.engines = {{"lissom", "1.0", {}}, {"rocksdb", "11.8.1", {}}};
  measured.cells = {{"real_rows_readrandom",
                     "Rows",
                     "real",
                     1,
                     {{.engine = "lissom", .value = 220'000},
                      {.engine = "rocksdb", .value = 100'000},
                      {.engine = "lissom-old", .value = 130'000}}}};
  measured.table_sizes = {{"lissom", "JSON rows", 400'000'000, 75'000'000},
                          {"rocksdb", "JSON rows", 400'000'000, 100'000'000},
                          {"lissom-old", "JSON rows", 400'000'000, 95'000'000}};
  const Result result = FromJson(ToJson(measured)).value();
  EXPECT_THAT(ToText(result), HasSubstr(" 1.30 (1.30 - 1.30) "));
  EXPECT_THAT(ToText(result), HasSubstr(" 95.0 MB (0.95) "));
}

TEST(TerminalReport, SaysWhoDidNotSustainTheRate) {
  Result result;
  for (const double done : {1000, 995, 980}) {
    result.latencies.push_back(
        {"lissom", "tails_get", 1000, 1000, 0, {{99.9, 5}}, false, {1, 2}});
    result.latencies.push_back(
        {"rocksdb", "tails_get", 1000, done, 0, {{99.9, 5}}, false, {3, 4}});
  }
  const std::string text = ToText(result);
  EXPECT_EQ(Count(text, "did not sustain"), 1u);
  EXPECT_THAT(text, HasSubstr("RocksDB did not sustain 1.00 k/s"));
  EXPECT_THAT(text, HasSubstr(" in 1 of 3 samples."));
}

TEST(TerminalReport, HasTheFiguresOfTheVolume) {
  Result result;
  for (const uint64_t round : {0, 1}) {
    for (const bool ours : {true, false}) {
      const double micros =
          ours ? 2000.0 * static_cast<double>(round + 1) : 1e6;
      LatencyRun run{.engine = ours ? "lissom" : "rocksdb",
                     .operation = "volume_get",
                     .done = 1000,
                     .round = round,
                     .percentiles = {{99.9, micros / 2}, {100, micros}},
                     .p99_by_second = {1, 2},
                     .worst_second = ours ? 500.0 : 0.0};
      result.latencies.push_back(run);
      run.operation = "volume_full_speed";
      result.latencies.push_back(run);
    }
  }
  const std::string text = ToText(result);
  EXPECT_THAT(text, HasSubstr("get on the volume: p99.9, ms"));
  EXPECT_THAT(text, HasSubstr("full speed: longest put, ms"));
  EXPECT_EQ(Count(text, "CompactRange"), 0u);
}

TEST(TerminalReport, NumbersHaveThreeDigits) {
  EXPECT_EQ(ShortNumber(0), "0");
  EXPECT_EQ(ShortNumber(0.456), "0.46");
  EXPECT_EQ(ShortNumber(12.34), "12.3");
  EXPECT_EQ(ShortNumber(999.6), "1.00 k");
  EXPECT_EQ(ShortNumber(845'000), "845 k");
  EXPECT_EQ(ShortNumber(999'999), "1.00 M");
  EXPECT_EQ(ShortNumber(1'234'567), "1.23 M");
}

}  // namespace
}  // namespace lissom::bench::terminal_report_test
