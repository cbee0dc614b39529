// The formats with columns, CSV and TSV: headers, delimiters and quotes.
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/tools/formats/record.h"
#include "tests/src/tools/formats/record_texts.h"

namespace lissom::tools::record_csv_test {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::StartsWith;

TEST(Tsv, BackslashesAndQuotesAreWhatTheOptionSays) {
  const std::string text =
      "k1\tC:\\temp\\new\nk2\t\"he said \"\"hi\"\"\"\nk3\tplain\n";
  EXPECT_EQ(ReadAll({.name = "tsv", .tsv_text = TsvText::kPlain}, text),
            (Entries{{"k1", "C:\\temp\\new"},
                     {"k2", "\"he said \"\"hi\"\"\""},
                     {"k3", "plain"}}));
  EXPECT_EQ(
      ReadAll({.name = "tsv", .tsv_text = TsvText::kQuoted}, text),
      (Entries{
          {"k1", "C:\\temp\\new"}, {"k2", "he said \"hi\""}, {"k3", "plain"}}));
  EXPECT_EQ(ReadAll({.name = "tsv", .escapes = true}, text),
            (Entries{{"k1", "C:\temp\new"},
                     {"k2", "\"he said \"\"hi\"\"\""},
                     {"k3", "plain"}}));
}

TEST(Tsv, ARecordWithTwoMeaningsIsRejected) {
  const RecordFormat format = {.name = "tsv", .header_line = 0};
  for (const auto& [line, flag] : Entries{{"a\tC:\\temp\\new", "--plain"},
                                          {"\"a\"\t\"b\"", "--quotes"},
                                          {"a\t\"two\nb\tlines\"", "--quotes"},
                                          {"\tx", "--as-dump"}}) {
    EXPECT_THAT(FirstError(format, line),
                AllOf(StartsWith("in:1: "), HasSubstr(flag)));
    EXPECT_EQ(FirstError({.name = "tsv", .as_dump = true}, line), "");
  }
  EXPECT_EQ(
      ReadAll(format,
              "a\tC:\\Users\\new\n\t\nb\t\"A\" Street\t\t\n\t\t\nc\t5\"\n"),
      (Entries{{"a", "C:\\Users\\new"}, {"b", "\"A\" Street"}, {"c", "5\""}}));
}

constexpr char kPeople[] =
    "id,name,city\n"
    "1,Ada,\"London, UK\"\n"
    "2,\"Grace \"\"G\"\"\n"
    "Hopper\",New York\n";

TEST(Csv, ColumnsAreChosenByNameOrNumber) {
  RecordFormat format = {.name = "csv", .key_column = "id"};
  EXPECT_EQ(
      ReadAll(format, kPeople),
      (Entries{{"1", R"({"name":"Ada","city":"London, UK"})"},
               {"2", R"({"name":"Grace \"G\"\nHopper","city":"New York"})"}}));
  format.value_column = "city";
  EXPECT_EQ(ReadAll(format, kPeople),
            (Entries{{"1", "London, UK"}, {"2", "New York"}}));
  format.key_column = "3";
  format.value_column = "1";
  // Numbers do not confirm that the first row is a header.
  EXPECT_THAT(ReadAll(format, kPeople).back().second,
              HasSubstr("may be a header"));
  format.header_line = 1;
  EXPECT_EQ(ReadAll(format, kPeople),
            (Entries{{"London, UK", "1"}, {"New York", "2"}}));
  format.key_column = "town";
  EXPECT_EQ(ReadAll(format, kPeople),
            (Entries{{"!",
                      "in:1: --key-column: there is no column 'town'; there "
                      "are 'id', 'name', 'city'"}}));
}

TEST(Csv, TheFirstRowMustBeKnownToBeAHeader) {
  const RecordFormat format = {.name = "csv"};
  EXPECT_THAT(ReadAll(format, "otter,urchins\npanda,bamboo\n"),
              ::testing::ElementsAre(
                  ::testing::Pair("!", HasSubstr("--header-line 0"))));
  const Entries expected = {{"a", "1"}};
  for (const char* text :
       {"key,value\na,1\n", "Key ; VALUE;\na;1;\n", "value,key\n1,a\n"}) {
    EXPECT_EQ(ReadAll(format, text), expected) << text;
  }
  EXPECT_EQ(ReadAll({.name = "csv", .key_column = "id"}, "id,x\na,1\n"),
            expected);
}

TEST(Csv, ARepeatedHeaderIsRejected) {
  const std::string text = "key,value\nkey,value\n";
  EXPECT_THAT(FirstError({.name = "csv"}, text),
              AllOf(StartsWith("in:2: "), HasSubstr("--skip-bad")));
  EXPECT_EQ(ReadAll({.name = "csv", .as_dump = true}, text),
            (Entries{{"key", "value"}}));
}

TEST(Csv, AnOptionSaysThatThereIsNoHeader) {
  EXPECT_EQ(ReadAll({.name = "csv", .header_line = 0}, "a,1\nb,2\n"),
            (Entries{{"a", "1"}, {"b", "2"}}));
  EXPECT_EQ(ReadAll({.name = "csv", .header_line = 0}, "a,1,x\n"),
            (Entries{{"a", R"({"2":"1","3":"x"})"}}));
}

TEST(Csv, TheDelimiterIsThatOfTheHeader) {
  const Entries expected = {{"1", "a,b"}};
  const RecordFormat format = {.name = "csv", .key_column = "id"};
  EXPECT_EQ(ReadAll(format, "id;x\n1;a,b\n"), expected);
  EXPECT_EQ(ReadAll(format, "id\tx\n1\ta,b\n"), expected);
  EXPECT_EQ(ReadAll(format, "id,\"x;y\"\n1,\"a,b\"\n"), expected);
  EXPECT_EQ(ReadAll(format, "sep=|\r\nid|x\r\n1|a,b\r\n"), expected);
  EXPECT_EQ(
      ReadAll(format, "id,x;y\n1,2;3\n"),
      (Entries{{"!",
                "in:1: there is both ',' and ';' in 'id,x;y': --delimiter "
                "says which one is the delimiter"}}));
}

TEST(Csv, TitlesAndEmptyRowsAreNotRecords) {
  const RecordFormat format = {.name = "csv", .header_line = 3};
  const std::string text = "Sales 2024,,\n,,\nid,name,\n1,a,\n,,\n\n2,b,\n,,\n";
  EXPECT_EQ(ReadAll(format, text), (Entries{{"1", "a"}, {"2", "b"}}));
  for (const std::string title : {"Sales 2024,,\n", "Sales 2024\n"}) {
    const Entries read = ReadAll({.name = "csv"}, title + "id,name,x\n1,a,b\n");
    ASSERT_EQ(read.size(), 1u);
    EXPECT_THAT(read[0].second, HasSubstr("--header-line"));
  }
}

TEST(Csv, BrokenRowsArePassedOver) {
  EXPECT_EQ(
      ReadAll({.name = "csv", .key_column = "k"},
              "k,v\n1,\"a\" b\n2,a,b\nTotal\n,x\n3, \"x\"\n\"\",x\n4,5\" "
              "pipe\n5,\"never\nclosed\n"),
      (Entries{
          {"!",
           "in:2: ' b' follows the closing quote of a field; a quote within "
           "the text is written twice"},
          {"!",
           "in:3: the row has 3 fields, but the header names only 2: a text "
           "with ',' in it must be in "
           "quotes; if the header is in a later line, give '--header-line N'"},
          {"!", "in:4: there is no ',' in 'Total'"},
          {"!",
           "in:5: the key is empty; if that is intended, write it as \"\""},
          {"!",
           "in:6: ' \"x\"': there is a blank before the quote: remove it if "
           "the field is quoted, or quote the whole field"},
          {"", "x"},
          {"4", "5\" pipe"},
          {"!",
           "in:9: a quote that opens in this row is never closed, so the row "
           "continues to the end of the file, line 10"}}));
}

TEST(Csv, ShortRowsArePaddedOnlyOnRequest) {
  RecordFormat format = {.name = "csv", .key_column = "k"};
  EXPECT_THAT(FirstError(format, "k,a,b\n1,2\n"),
              AllOf(StartsWith("in:2: "), HasSubstr("--pad-rows")));
  format.pad_rows = true;
  EXPECT_EQ(ReadAll(format, "k,a,b\n1,2\n"),
            (Entries{{"1", R"({"a":"2","b":""})"}}));
}

TEST(Csv, AColumnNeedsANameOfItsOwnInAnObject) {
  const Entries read =
      ReadAll({.name = "csv", .header_line = 1}, "k,a,a\n1,2,3\n");
  ASSERT_EQ(read.size(), 1u);
  EXPECT_THAT(read[0].second, HasSubstr("--value-column"));
  EXPECT_EQ(ReadAll({.name = "csv", .value_column = "3", .header_line = 1},
                    "k,a,a\n1,2,3\n"),
            (Entries{{"1", "3"}}));
}

TEST(Csv, AColumnWithoutANameMayHoldAnything) {
  const std::string text = "id,v,\n1,2,note\n3,4\n";
  RecordFormat format = {.name = "csv", .value_column = "v"};
  EXPECT_EQ(ReadAll(format, text), (Entries{{"1", "2"}, {"3", "4"}}));
  format.value_column = "3";
  format.header_line = 1;
  EXPECT_EQ(ReadAll(format, text), (Entries{{"1", "note"}, {"3", ""}}));
  EXPECT_EQ(ReadAll({.name = "csv", .key_column = "id"}, text)[0].first, "!");
}

TEST(Csv, LineEndsWithinQuotesStayAsTheyAre) {
  EXPECT_EQ(ReadAll({.name = "csv"}, "key,value\r\na,\"x\r\ny\nz\"\r\n"),
            (Entries{{"a", "x\r\ny\nz"}}));
}

// Written without quoting: the quotes are part of the names.
constexpr char kPlaces[] =
    "1\t\"Old Town\tLV\n"
    "2\tRiga\tLV\n"
    "3\tPier 5\"\tUS\n"
    "4\t \"x\" \\n\tUS\n";

TEST(Plain, ReadsAnyColumnsInTsvAndCsv) {
  const Entries names = {{"1", "\"Old Town"},
                         {"2", "Riga"},
                         {"3", "Pier 5\""},
                         {"4", " \"x\" \\n"}};
  RecordFormat format = {
      .name = "tsv", .tsv_text = TsvText::kPlain, .value_column = "2"};
  EXPECT_EQ(ReadAll(format, kPlaces), names);
  format.value_column = "name";
  const std::string with_header = absl::StrCat("id\tname\tland\n", kPlaces);
  EXPECT_EQ(ReadAll(format, with_header), names);
  format.name = "csv";
  for (const char* delimiter : {"\t", ",", ";"}) {
    EXPECT_EQ(
        ReadAll(format, absl::StrReplaceAll(with_header, {{"\t", delimiter}})),
        names);
  }
  format.value_column = "2";
  format.header_line = 0;
  EXPECT_EQ(ReadAll(format, kPlaces), names);
}

TEST(Plain, MoreThanTwoColumnsNeedAnOption) {
  RecordFormat format = {.name = "tsv", .tsv_text = TsvText::kPlain};
  EXPECT_THAT(FirstError(format, kPlaces),
              AllOf(StartsWith("in:1: "), HasSubstr("--key-column")));
  format.key_column = "1";
  EXPECT_EQ(ReadAll(format, kPlaces)[1].second, R"({"2":"Riga","3":"LV"})");
}

TEST(Csv, RowsThatAQuoteMayHaveJoinedAreRejected) {
  const auto in_line = [](const char* start) {
    return AllOf(StartsWith(start), HasSubstr("--plain"),
                 HasSubstr("--quotes"));
  };
  const std::string tabs = absl::StrCat("id\tname\tland\n", kPlaces);
  const std::string commas = absl::StrReplaceAll(tabs, {{"\t", ","}});
  RecordFormat format = {.name = "csv", .key_column = "1", .header_line = 1};
  EXPECT_THAT(FirstError(format, commas),
              in_line("in:2: a quoted field spans 3 lines"));
  // In the first row, whether or not it is the header.
  EXPECT_THAT(FirstError(format, kPlaces), in_line("in:1: "));
  format.header_line = 0;
  EXPECT_THAT(FirstError(format, kPlaces), in_line("in:1: "));
  format.header_line = 1;
  format.tsv_text = TsvText::kQuoted;
  EXPECT_EQ(ReadAll(format, commas)[0].first, "1");
  // With a row that lacks its last field.
  EXPECT_THAT(FirstError({.name = "csv", .header_line = 1},
                         "k\ta\tb\n1\t\"x\n2\ty\"\tz\n"),
              in_line("in:2: "));
  for (const std::string& text : {tabs, commas}) {
    EXPECT_THAT(FirstError({.name = "csv", .header_line = 1}, text),
                in_line("in:2: "));
  }
}

TEST(Csv, OrdinaryTextsOfSeveralLinesAreRead) {
  for (const char* text :
       {kPeople, "k,v\n1,\"Dear Ada,\nthanks, and\ngoodbye\"\n",
        "k\ta\tb\n1\t\"x\ny\"\tz\n", "k\ta\tb\n\"1\n2\"\tx\ty\n",
        "k\ta\tb\n1\tx\t\"y\n\nz\"\n"}) {
    EXPECT_EQ(FirstError({.name = "csv", .header_line = 1}, text), "") << text;
  }
}

}  // namespace
}  // namespace lissom::tools::record_csv_test
