#include "benchmarks/compare/page.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <regex>
#include <set>
#include <string>
#include <vector>

#include "benchmarks/compare/charts.h"
#include "benchmarks/compare/result.h"

namespace lissom::bench::page_test {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

Result Example() {
  std::ifstream file(LISSOM_TESTDATA "/result.json");
  return FromJson(std::string(std::istreambuf_iterator<char>(file), {}))
      .value();
}

// The first element that is closed wrongly or not at all; "" if all are right.
std::string UnbalancedTag(const std::string& markup) {
  const std::set<std::string> kVoid = {"meta", "!doctype"};
  const std::regex tag("<(/?)([a-z0-9!]+)[^>]*?(/?)>");
  std::vector<std::string> open;
  for (std::sregex_iterator it(markup.begin(), markup.end(), tag), end;
       it != end; ++it) {
    const std::string name = (*it)[2];
    if (kVoid.count(name) != 0 || (*it)[3] == "/") continue;
    if ((*it)[1] != "/") {
      open.push_back(name);
    } else if (open.empty() || open.back() != name) {
      return "/" + name;
    } else {
      open.pop_back();
    }
  }
  return open.empty() ? "" : open.back();
}

size_t Count(const std::string& text, const std::string& what) {
  size_t count = 0;
  for (size_t at = 0; (at = text.find(what, at)) != std::string::npos; ++at) {
    ++count;
  }
  return count;
}

TEST(Page, HasAPictureForEachQuestion) {
  const std::string html = ToHtml(Example());
  for (const char* heading :
       {"<h1>lissom beside RocksDB and LevelDB</h1>",
        "<h2>How many times RocksDB</h2>", "<h2>Throughput over time</h2>",
        "<h2>Latency at a fixed load</h2>", "<h2>Amplification</h2>",
        "<h2>Processor and memory</h2>", "<h2>All figures</h2>",
        "<h2>How it was measured</h2>"}) {
    EXPECT_THAT(html, HasSubstr(heading));
  }
  // Ratios of writes and reads, two over time, get and put, bytes and disk,
  // processor of writes and reads, memory.
  EXPECT_EQ(Count(html, "<svg "), 11u);
  for (const Cell& cell : Example().cells) {
    EXPECT_THAT(html, HasSubstr("<tr><td>" + cell.title + "</td>"));
  }
}

TEST(Page, NeedsNothingBesideItself) {
  const std::string html = ToHtml(Example());
  EXPECT_THAT(html, Not(HasSubstr("<script")));
  EXPECT_THAT(html, Not(HasSubstr("<link")));
  EXPECT_THAT(html, Not(HasSubstr("src=")));
  EXPECT_THAT(html, Not(HasSubstr("href")));
  EXPECT_THAT(html, Not(HasSubstr("url(")));
  EXPECT_THAT(html, Not(HasSubstr("@import")));
  // The name of SVG's namespace is no address that anybody asks.
  EXPECT_EQ(Count(html, "://"),
            Count(html, "xmlns=\"http://www.w3.org/2000/svg\""));
}

TEST(Page, ClosesWhatItOpens) {
  EXPECT_EQ(UnbalancedTag(ToHtml(Example())), "");
  EXPECT_EQ(UnbalancedTag(ToHeadlineSvg(Example())), "");
  EXPECT_EQ(UnbalancedTag("<p><b></p></b>"), "/p");  // It can fail.
}

TEST(Page, FitsAPhoneAndTheDark) {
  const std::string html = ToHtml(Example());
  EXPECT_THAT(html, HasSubstr("name=\"viewport\""));
  EXPECT_THAT(html, HasSubstr("@media (prefers-color-scheme:dark)"));
  EXPECT_THAT(html, HasSubstr("viewBox=\"0 0 400 "));
}

TEST(Page, EscapesWhatTheSystemOrTheFileSays) {
  Result result = Example();
  const std::string evil = "<script>alert('x')</script>&\"";
  result.label = result.machine.cpu = result.machine.kernel = evil;
  result.date = result.command = result.lissom_commit = evil;
  result.notes = {evil};
  result.cells[0].title = evil;
  result.engines[0].settings = {{evil, evil}};
  result.engines[0].engine = evil;
  for (Series& series : result.series) series.cell = evil;
  for (Cell& cell : result.cells) cell.samples[0].engine = evil;
  const std::string html = ToHtml(result);
  EXPECT_THAT(html, Not(HasSubstr("<script")));
  EXPECT_THAT(html, HasSubstr("&lt;script&gt;alert(&#39;x&#39;)"));
  EXPECT_EQ(UnbalancedTag(html), "");
  EXPECT_THAT(ToHeadlineSvg(result), Not(HasSubstr("<script")));
}

TEST(Page, SaysWhatMayNotBeQuoted) {
  Result result = Example();
  EXPECT_THAT(ToHtml(result), HasSubstr("This is the quick comparison"));
  EXPECT_THAT(ToHeadlineSvg(result), HasSubstr("quick run"));
  result.mode = "standard";
  EXPECT_THAT(ToHtml(result), Not(HasSubstr("class=\"warn\"")));
  EXPECT_THAT(ToHeadlineSvg(result), Not(HasSubstr("Do not quote")));
  result.checks_on = true;
  EXPECT_THAT(ToHtml(result), HasSubstr("built with its debug checks"));
}

TEST(Page, MarksCellsThatWereAlwaysDisturbed) {
  EXPECT_THAT(ToHtml(Example()), HasSubstr(">Seeks *</text>"));
  EXPECT_THAT(ToHtml(Example()), HasSubstr(">Forward scan</text>"));
}

TEST(Page, SaysHowManySlicesWereThrownAway) {
  EXPECT_THAT(ToHtml(Example()), HasSubstr("10 of 114 slices"));
}

TEST(Page, OfNothingIsAPageToo) {
  EXPECT_EQ(UnbalancedTag(ToHtml({})), "");
  EXPECT_EQ(UnbalancedTag(ToHeadlineSvg({})), "");
  EXPECT_THAT(ToText({}), HasSubstr("operations a second"));
}

TEST(Page, TextHasTheMediansAndTheRatios) {
  const std::string text = ToText(Example());
  EXPECT_THAT(text, HasSubstr("x rocksdb"));
  EXPECT_THAT(text, Not(HasSubstr("x null")));
  EXPECT_THAT(text, HasSubstr("Random reads, 2 threads"));
}

TEST(Page, MarkdownHasTheTablesOfTheManual) {
  Result result;
  result.mode = "standard";
  result.engines = {{"lissom", "1.0", {}},
                    {"rocksdb", "11.8.1, assertions off", {}}};
  result.cells = {{"uncached_readrandom", "Misses", "uncached", 1, {}}};
  const auto add = [&](const char* engine, uint64_t round, double value,
                       bool busy) {
    result.cells[0].samples.push_back(
        {.engine = engine, .round = round, .value = value, .busy = busy});
  };
  add("lissom", 0, 1'234'000, false);
  add("rocksdb", 0, 100'000, false);
  add("rocksdb-tuned", 0, 2'468'000, true);
  add("lissom-defaults", 0, 150'000, false);
  add("null", 0, 9e9, false);
  add("lissom", 1, 400'000, false);
  add("rocksdb", 1, 50'000, false);
  result.latencies = {
      {"lissom", "get", 70'000, 70'000, 0, {{99.9, 2.5}, {100, 260}}, false}};
  result.amplifications = {{"rocksdb", "load", 0, 100, 460, 50, 53}};
  result.memory = {{"lissom", "write", 160 << 20}};
  const std::string text = ToMarkdown(result);
  for (const char* part :
       {"| operations a second | lissom | RocksDB 11.8.1 |\n|---|---|---|\n"
        "| Random reads, compressed and not cached | 817 k (n=2) | 75.0 k "
        "(n=2) |\n\n",
        "- RocksDB 11.8.1, assertions off.\n",
        " | lissom | RocksDB | ÷ the better RocksDB | ÷ RocksDB | ÷ RocksDB "
        "(tuned) "
        "|\n|---|---|---|---|---|---|\n"
        "| Misses | 817 (400–1,230; n=2) | 75.0 (50.0–100; n=2) | **0.50 "
        "(n=1)\\*** | 10.2 (8.0–12.3; n=2) | **0.50 (n=1)\\*** |\n"
        "| Misses (defaults) | 150 (n=1) | 75.0 (50.0–100; n=2) | | 1.50 (n=1) "
        "| **0.06 (n=1)\\*** |\n\n",
        "| lissom's speed | ÷ RocksDB (tuned) |\n|---|---|\n| Misses | 0.50 "
        "(n=1)\\* |\n",
        "| p99.9 | maximum |\n|---|---|---|\n| get, 70.0 k/s: lissom | 2.50 "
        "(n=1) | 260 (n=1) |\n",
        "with the log | RocksDB |\n|---|---|\n| load | 4.60 (n=1) |\n",
        "live byte | RocksDB |\n|---|---|\n| load | 1.06 (n=1) |\n",
        "| Writing | 160 (n=1) |\n"}) {
    EXPECT_THAT(text, HasSubstr(part));
  }
  EXPECT_TRUE(text.starts_with("## For README.md"));
  EXPECT_TRUE(ToMarkdown(Example()).starts_with("**Do not publish"));
  EXPECT_THAT(ToMarkdown({}), Not(HasSubstr("|")));
}

TEST(Page, EveryOutputHasTheRealRowsAndTheirSize) {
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
  EXPECT_THAT(ToMarkdown(result),
              HasSubstr("| Random reads of JSON rows, not cached | 220 k (n=1) "
                        "| 100 k (n=1) |\n| Size of the tables with the JSON "
                        "rows | 75.0 MB (n=1) | 100.0 MB (n=1) |\n"));
  EXPECT_THAT(ToMarkdown(result),
              HasSubstr("| JSON rows | 75.0 MB (0.75) | 100.0 MB (1.00) | 95.0 "
                        "MB (0.95) |\n"));
  const std::string svg = ToHeadlineSvg(result);
  EXPECT_THAT(svg, HasSubstr(">uncached reads of JSON rows†<"));
  EXPECT_THAT(svg, HasSubstr("JSON rows take 0.75 times"));
  EXPECT_THAT(ToHtml(result), HasSubstr(">0.75×<"));
  EXPECT_EQ(UnbalancedTag(ToHtml(result)), "");
}

// One round of the three engines of the headline.
Cell CellOf(const char* id, const char* title, const char* group, double plain,
            double tuned) {
  return {id,
          title,
          group,
          1,
          {{.engine = "lissom", .value = 800, .operations = 100},
           {.engine = "rocksdb", .value = plain},
           {.engine = "rocksdb-tuned", .value = tuned}}};
}

TEST(Page, TheHeadlineIsAgainstTheBetterRocksDbOfEachPhase) {
  Result result;
  result.cells = {CellOf("readrandom", "Reads", "read", 100, 160),
                  CellOf("a", "chain: load", "shapes", 400, 100),
                  CellOf("b", "chain: mixed", "shapes", 50, 100),
                  CellOf("c", "queue: mixed", "shapes", 1600, 100)};
  result.java_jobs = {{"flink", 7, 2.2, 1.9, 2.3}};
  const std::string svg = ToHeadlineSvg(result);
  size_t at = 0;
  for (const char* text : {"mean of all 3 phases", "2.0×", "blockchain state",
                           "4.0×", "message queues", "0.50×", "a job of Flink",
                           "2.2×", "7", "cached random reads", "5.0×"}) {
    at = svg.find(std::string(">") + text + "<", at);
    ASSERT_NE(at, std::string::npos) << text;
  }
  EXPECT_EQ(Count(svg, ">RocksDB = 1<"), 3u);
  EXPECT_THAT(svg, Not(HasSubstr("†")));
  EXPECT_THAT(ToHtml(result), HasSubstr("<b>5.0×</b><span>tuned RocksDB's"));
  EXPECT_THAT(ToMarkdown(result),
              HasSubstr("beside the better RocksDB | 3 | 2.00 | 0.50 |"));
}

TEST(Page, EveryOutputSaysWhoDidNotSustainTheRate) {
  Result result;
  for (const double done : {1000, 995, 980}) {
    result.latencies.push_back(
        {"lissom", "tails_get", 1000, 1000, 0, {{99.9, 5}}, false, {1, 2}});
    result.latencies.push_back(
        {"rocksdb", "tails_get", 1000, done, 0, {{99.9, 5}}, false, {3, 4}});
  }
  for (const std::string& text : {ToText(result), ToMarkdown(result),
                                  ToHtml(result), ToLatencySvg(result)}) {
    EXPECT_EQ(Count(text, "did not sustain"), 1u);
    EXPECT_THAT(text, HasSubstr("RocksDB did not sustain 1.00 k/s"));
  }
  EXPECT_THAT(ToText(result), HasSubstr(" in 1 of 3 samples."));
  EXPECT_EQ(Count(ToLatencySvg(result), "<polyline"), 2u);
  EXPECT_EQ(UnbalancedTag(ToLatencySvg(result)), "");
}

TEST(Page, EveryOutputHasTheFiguresOfTheVolume) {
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
  const std::string markdown = ToMarkdown(*FromJson(ToJson(result)));
  EXPECT_THAT(
      markdown,
      HasSubstr("| get on the volume: maximum, ms | 3.00 (2.00–4.00; n=2) | "
                "1,000 (1,000–1,000; n=2) | 0.003 (0.002–0.004; n=2) |"));
  EXPECT_THAT(
      markdown,
      HasSubstr("% of the mean | 50.0 (50.0–50.0; n=2) | 0 (0–0; n=2) | |"));
  for (const std::string& text : {ToText(result), markdown, ToHtml(result)}) {
    EXPECT_THAT(text, HasSubstr("get on the volume: p99.9, ms"));
    EXPECT_THAT(text, HasSubstr("full speed: longest put, ms"));
    EXPECT_EQ(Count(text, "CompactRange"), 0u);
  }
  EXPECT_EQ(UnbalancedTag(ToHtml(result)), "");
  EXPECT_EQ(Count(ToLatencySvg(result), "<polyline"), 2u);
}

TEST(Page, GrowthHasTheBytesOfEachPutAndLeavesOutAnUnfinishedSize) {
  Result result;
  result.cells = {CellOf("size_1_load", "small: load", "sizes", 1, 1),
                  CellOf("size_1_mixed", "small: mixed", "sizes", 1, 1),
                  CellOf("size_6_load", "unfinished: load", "sizes", 1, 1)};
  result.size_bytes = {
      {.engine = "lissom", .shape = "small", .written = 300'000}};
  const std::string svg = ToGrowthSvg(result);
  EXPECT_THAT(svg, HasSubstr(">2.00 k, n=1<"));
  EXPECT_THAT(svg, Not(HasSubstr("unfinished")));
  EXPECT_EQ(UnbalancedTag(svg), "");
}

TEST(Charts, NumbersHaveThreeDigits) {
  EXPECT_EQ(ShortNumber(0), "0");
  EXPECT_EQ(ShortNumber(0.456), "0.46");
  EXPECT_EQ(ShortNumber(12.34), "12.3");
  EXPECT_EQ(ShortNumber(999.6), "1.00 k");
  EXPECT_EQ(ShortNumber(845'000), "845 k");
  EXPECT_EQ(ShortNumber(999'999), "1.00 M");
  EXPECT_EQ(ShortNumber(1'234'567), "1.23 M");
  EXPECT_EQ(RatioText(4.24), "4.2×");
  EXPECT_EQ(RatioText(0.5), "0.50×");
  EXPECT_EQ(RatioText(18.3), "18×");
}

TEST(Charts, ABarIsAsLongAsItsValue) {
  const std::string svg = GroupedBars(
      "t", {{"a", {{"lissom", 50, "50"}, {"rocksdb", 100, "100"}}}});
  EXPECT_THAT(svg,
              HasSubstr("width=\"159\" height=\"16\" class=\"fill lissom"));
  EXPECT_THAT(svg,
              HasSubstr("width=\"318\" height=\"16\" class=\"fill rocksdb"));
}

TEST(Charts, SurviveEmptyAndFlatData) {
  EXPECT_EQ(UnbalancedTag(LinePlot({}, {})), "");
  EXPECT_EQ(UnbalancedTag(LinePlot({}, {{"lissom", {{0, 0}, {0, 0}}}})), "");
  EXPECT_EQ(UnbalancedTag(LogPlot({}, {}, {})), "");
  EXPECT_EQ(UnbalancedTag(LogPlot({}, {"p50"}, {{"lissom", {{0, 0}}}})), "");
  EXPECT_EQ(UnbalancedTag(RatioBars("", "lissom", {{"a", {}, false}})), "");
  for (const std::string& svg :
       {LinePlot({}, {{"lissom", {{0, 0}}}}),
        LogPlot({}, {"p50"}, {{"lissom", {{0, 5}}}})}) {
    EXPECT_THAT(svg, Not(HasSubstr("nan")));
    EXPECT_THAT(svg, Not(HasSubstr("inf")));
  }
}

}  // namespace
}  // namespace lissom::bench::page_test
