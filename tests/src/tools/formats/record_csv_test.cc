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
  const Entries escaped = ReadAll({.name = "tsv"}, text);
  ASSERT_EQ(escaped.size(), 5u);
  EXPECT_EQ(escaped[0].second, "C:\temp\new");
  EXPECT_EQ(escaped[1].second, "\"he said \"\"hi\"\"\"");
  EXPECT_THAT(escaped[3].second,
              ::testing::AllOf(::testing::HasSubstr("in:1: "),
                               ::testing::HasSubstr("--plain"),
                               ::testing::HasSubstr("1 such line")));
  EXPECT_THAT(escaped[4].second,
              ::testing::AllOf(::testing::HasSubstr("in:2: "),
                               ::testing::HasSubstr("--quotes"),
                               ::testing::HasSubstr("1 such line")));
}

TEST(Tsv, ADumpIsReadWithoutRemarks) {
  std::string bytes;
  for (int i = 0; i < 256; ++i) bytes += static_cast<char>(i);
  const Entries entries = {{bytes, bytes}, {"", "x"}, {"C:\\temp\\new", "x"}};
  EXPECT_EQ(ReadAll({.name = "tsv"}, WriteAll({.name = "tsv"}, entries)),
            entries);
}

TEST(Tsv, PlainHoldsWhatItCanGiveBack) {
  const RecordFormat format = {.name = "tsv", .tsv_text = TsvText::kPlain};
  const Entries entries = {{"", "x"}, {"C:\\x", "\"a\" \\t"}, {"\x80", "\xFF"}};
  EXPECT_EQ(ReadAll(format, WriteAll(format, entries)), entries);
  std::string text;
  const auto writer = NewRecordWriter(format);
  EXPECT_EQ(writer->Add("a\tb", "", &text).code(),
            absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(writer->Add("a", "b\n", &text).code(),
            absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(writer->Add("a", "b\r", &text).code(),
            absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(writer->Add("\xEF\xBB\xBF", "", &text).code(),
            absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(text, "");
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
              ::testing::HasSubstr("was read as the header"));
  format.header_line = 1;
  EXPECT_EQ(ReadAll(format, kPeople),
            (Entries{{"London, UK", "1"}, {"New York", "2"}}));
  format.key_column = "town";
  EXPECT_EQ(ReadAll(format, kPeople),
            (Entries{{"!",
                      "in:1: --key-column: there is no column 'town'; there "
                      "are 'id', 'name', 'city'"}}));
}

TEST(Csv, AHeaderThatNobodyNamedIsReported) {
  const Entries read = ReadAll({.name = "csv"}, "a,1\nb,2\n");
  ASSERT_EQ(read.size(), 2u);
  EXPECT_EQ(read[0], (std::pair<std::string, std::string>("b", "2")));
  EXPECT_THAT(read[1].second,
              ::testing::AllOf(::testing::HasSubstr("in:1: 'a,1' was read as"),
                               ::testing::HasSubstr("--header-line 0")));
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
    EXPECT_THAT(read[0].second, ::testing::HasSubstr("--header-line"));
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
           "in:3: 3 fields for 2 columns: a text with ',' in it must be in "
           "quotes"},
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

TEST(Csv, ShortRowsAreReported) {
  const Entries read =
      ReadAll({.name = "csv", .key_column = "k"}, "k,a,b\n1,2\n3,4,5\n");
  ASSERT_EQ(read.size(), 3u);
  EXPECT_EQ(read[0].second, R"({"a":"2","b":""})");
  EXPECT_THAT(read[2].second, ::testing::HasSubstr("in:2: '1' begins a row"));
}

TEST(Csv, AColumnNeedsANameOfItsOwnInAnObject) {
  const Entries read = ReadAll({.name = "csv"}, "k,a,a\n1,2,3\n");
  ASSERT_EQ(read.size(), 1u);
  EXPECT_THAT(read[0].second, ::testing::HasSubstr("--value-column"));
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

constexpr char kSecondTab[] =
    "a second TAB, although other rows have two columns; '--key-column 1' "
    "takes the columns from the first row";

TEST(Plain, TheFirstLineWithATabTellsTheColumns) {
  const RecordFormat format = {.name = "tsv", .tsv_text = TsvText::kPlain};
  const Entries read = ReadAll(format, absl::StrCat("\nTitle\n \n", kPlaces));
  ASSERT_EQ(read.size(), 6u);
  EXPECT_EQ(read[0].second, "in:2: no TAB between key and value");
  EXPECT_EQ(read[1].second, R"({"2":"\"Old Town","3":"LV"})");
  EXPECT_THAT(read[5].second,
              ::testing::StartsWith("in:4: there are 3 columns: "));
  EXPECT_EQ(ReadAll(format, "a\t1\nb\t2\t3\n"),
            (Entries{{"a", "1"}, {"!", absl::StrCat("in:2: ", kSecondTab)}}));
  EXPECT_EQ(ReadAll(format, "a\t1\t2\nb\t1\t2\t3\n")[1].second,
            "in:2: 4 fields for 3 columns: a text with TAB in it cannot be "
            "read with --plain");
  EXPECT_EQ(ReadAll(format, "\n"), Entries());
}

// Such a line is passed over with --skip or --skip-bad.
TEST(Plain, AFirstLineWithMoreTabsDoesNotChangeTheValuesOfTwoColumns) {
  const RecordFormat format = {.name = "tsv", .tsv_text = TsvText::kPlain};
  const std::string error = absl::StrCat("in:1: ", kSecondTab);
  for (const std::string& value :
       {std::string("1"), std::string(2 << 20, 'v')}) {
    for (const char* end : {"", "\n"}) {
      EXPECT_TRUE(ReadAll(format, absl::StrCat("k\tv\t\na\t", value, end)) ==
                  (Entries{{"!", error}, {"a", value}}));
    }
  }
  std::string broken;
  for (int i = 0; i < 20'000; ++i) absl::StrAppend(&broken, i, "\tx\ty\n");
  const Entries read = ReadAll(format, broken + "a\t1\n");
  ASSERT_EQ(read.size(), 20'001u);
  EXPECT_EQ(read.front().second, error);
  EXPECT_EQ(read.back().second, "1");
}

TEST(Plain, LookingAheadLosesNoRowAndNoError) {
  const RecordFormat format = {.name = "tsv", .tsv_text = TsvText::kPlain};
  // The reader stops looking within a second field.
  std::string text;
  for (int i = 0; i < 1500; ++i) {
    absl::StrAppend(&text, i, "\t", std::string(1000, 'x'), "\ty\n");
  }
  Entries read = ReadAll(format, text);
  ASSERT_EQ(read.size(), 1501u);
  EXPECT_EQ(read[1499].first, "1499");
  read = ReadAll(format, "a\t1\t2\nb\t1\t2\n\xff\n", {.encoding = "ASCII"});
  ASSERT_EQ(read.size(), 4u);
  EXPECT_EQ(read[1].first, "b");
  EXPECT_THAT(read[2].second, ::testing::StartsWith("in:3: "));
}

// Returns the report about lines that a quote has taken in, or nothing.
std::string JoinedIn(const RecordFormat& format, const std::string& text) {
  for (const auto& [key, message] : ReadAll(format, text)) {
    if (key == "(report)" &&
        message.find("includes the next lines") != std::string::npos) {
      return message;
    }
  }
  return "";
}

TEST(Csv, RowsThatAQuoteHasJoinedAreReported) {
  const auto names = [](const char* start, const char* lines) {
    return ::testing::AllOf(::testing::StartsWith(start),
                            ::testing::HasSubstr(lines),
                            ::testing::HasSubstr("--plain"));
  };
  const RecordFormat csv = {.name = "csv"};
  const std::string text = absl::StrCat("id\tname\tland\n", kPlaces, kPlaces);
  EXPECT_THAT(JoinedIn(csv, text), names("in:2: '1' ", "; 4 lines "));
  EXPECT_THAT(JoinedIn(csv, absl::StrReplaceAll(text, {{"\t", ","}})),
              names("in:2: '1' ", "; 4 lines "));
  // In the first row, whether or not it is the header.
  EXPECT_THAT(JoinedIn(csv, kPlaces), names("in:1: '1' ", "; 2 lines "));
  EXPECT_THAT(JoinedIn({.name = "csv", .header_line = 0}, kPlaces),
              names("in:1: '1' ", "; 2 lines "));
  // With a row that lacks its last field.
  EXPECT_THAT(JoinedIn(csv, "k\ta\tb\n1\t\"x\n2\ty\"\tz\n"),
              names("in:2: '1' ", "; 1 line "));
  EXPECT_THAT(JoinedIn({.name = "tsv", .tsv_text = TsvText::kQuoted},
                       "a\t\"x\nb\ty\"\n"),
              names("in:1: 'a' ", "; 1 line "));
}

TEST(Csv, OrdinaryTextsOfSeveralLinesAreNotReported) {
  for (const char* text :
       {kPeople, "k,v\n1,\"Dear Ada,\nthanks, and\ngoodbye\"\n",
        "k\ta\tb\n1\t\"x\ny\"\tz\n", "k\ta\tb\n\"1\n2\"\tx\ty\n",
        "k\ta\tb\n1\tx\t\"y\n\nz\"\n"}) {
    EXPECT_EQ(JoinedIn({.name = "csv"}, text), "") << text;
  }
}

}  // namespace
}  // namespace lissom::tools::record_csv_test
