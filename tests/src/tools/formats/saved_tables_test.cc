// Tables as people save them. Each is stored as its author meant it, or is
// rejected.
#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/tools/formats/record.h"
#include "tests/src/tools/formats/record_texts.h"
#include "tests/support/expect_ok.h"

namespace lissom::tools::saved_tables_test {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;
using ::testing::StartsWith;

RecordFormat Tsv() { return {.name = "tsv"}; }
RecordFormat Csv() { return {.name = "csv"}; }

// Reads a table with commas as csv, and with TABs as tsv. Both must give the
// same result, except for remarks on older dumps.
Entries ReadBoth(const std::string& text, RecordFormat format = {}) {
  format.name = "csv";
  Entries csv = ReadAll(format, text);
  format.name = "tsv";
  Entries tsv = ReadAll(format, absl::StrReplaceAll(text, {{",", "\t"}}));
  std::erase_if(tsv, [](const auto& entry) {
    return entry.first == "(note)" && entry.second.contains("--as-dump");
  });
  for (auto& [key, message] : tsv) {
    if (key != "!") continue;
    absl::StrReplaceAll({{"\\x09", ","}}, &message);
    message = message.substr(0, message.find("; a dump of"));
  }
  EXPECT_EQ(csv, tsv) << text;
  return csv;
}

TEST(SavedTable, AFirstRowThatMayBeAHeaderIsRejected) {
  for (const char* text : {
           "name,food\notter,urchins\n",
           "species,diet\notter,urchins\npanda,bamboo\n",
           "Tier,Futter\notter,urchins\n",
           "animal,legs\notter,4\npanda,4\n",
           "name,type\nzoe,string\nal,type\n",
           "Column1,Column2\na,b\n",
           "country,2024\nAustria,9\nBelgium,11\n",
           "otter,urchins\npanda,bamboo\n",
           "Region,2023\nSouth,41\nWest,17\n",
           "2023,2024\n100,200\n",
           "0,1\n17,otter\n",
           "name,food\n",
       }) {
    EXPECT_THAT(ReadBoth(text),
                ElementsAre(Pair("!", AllOf(StartsWith("in:1: "),
                                            HasSubstr("--header-line 0")))))
        << text;
    const Entries all = ReadBoth(text, {.header_line = 0});
    ASSERT_EQ(all.size(), static_cast<size_t>(std::ranges::count(
                              std::string_view(text), '\n')));
    EXPECT_EQ(ReadBoth(text, {.header_line = 1}),
              Entries(all.begin() + 1, all.end()));
  }
  RecordFormat format = Tsv();
  for (const TsvText how : {TsvText::kPlain, TsvText::kQuoted}) {
    format.tsv_text = how;
    EXPECT_THAT(FirstError(format, "name\tfood\notter\turchins\n"),
                HasSubstr("--header-line 1"));
  }
  format.key_column = "1";
  EXPECT_THAT(FirstError(format, "animal\tfood\notter\turchins\n"),
              HasSubstr("--header-line 1"));
}

TEST(SavedTable, ATitleIsRejected) {
  for (const char* title : {"Animals\t\n\t\n", "Animals\n", "\t\nAnimals\t\n",
                            "2026 in numbers\t\n", "Zoo\t\nas of May\t\n"}) {
    for (const char* header : {"", "key\tvalue\n"}) {
      EXPECT_THAT(
          FirstError(Tsv(), absl::StrCat(title, header, "otter\turchins\n")),
          HasSubstr("title"))
          << title << header;
    }
  }
  EXPECT_THAT(FirstError({.name = "tsv", .key_column = "id"}, "Zoo\nid\tx\n"),
              HasSubstr("passes over a title"));
  EXPECT_EQ(
      ReadBoth("Animals,\n,\nname,food\notter,urchins\n", {.header_line = 3}),
      (Entries{{"otter", "urchins"}}));
}

TEST(SavedTable, NumberedKeysShowThatThereIsNoHeader) {
  EXPECT_EQ(ReadBoth("user:9,ada\r\n\r\nuser:10,bob\r\nroot,eve\r\n"),
            (Entries{{"user:9", "ada"}, {"user:10", "bob"}, {"root", "eve"}}));
  EXPECT_EQ(ReadBoth("2,b\n1,a"), (Entries{{"2", "b"}, {"1", "a"}}));
}

TEST(SavedTable, AHeaderWithKeyAndValueNeedsNoFlag) {
  const Entries expected = {{"b", "2"}, {"a", "1"}};
  for (const char* text :
       {"key,value\nb,2\na,1\n", "Value,KEY,\n2,b,\n,,\n1,a,\n",
        ",\nkey,value\nb,2\na,1\n", "key, value\nb, 2\na,   1\n",
        "key , value\nb   , 2\na   , 1\n",
        "\"key\",\"value\"\n\"b\",2\n\"a\",\"1\"\n"}) {
    EXPECT_EQ(ReadBoth(text), expected) << text;
  }
  const std::string remarks = "key,value,Remarks\nb,2,\na,1,checked\n";
  EXPECT_THAT(ReadBoth(remarks),
              ElementsAre(Pair("b", "2"), Pair("a", "1"),
                          Pair("(note)", HasSubstr("without 'Remarks'"))));
  EXPECT_EQ(ReadBoth(remarks, {.key_column = "key"})[1].second,
            R"({"value":"1","Remarks":"checked"})");
}

TEST(SavedTable, ColumnsAreFoundInAnyCaseUnlessTwoMatch) {
  EXPECT_EQ(ReadBoth("id,name,food\n1,otter,urchins\n",
                     {.key_column = "Name", .value_column = "FOOD"}),
            (Entries{{"otter", "urchins"}}));
  const std::string twice = "name,Name\na,b\n";
  EXPECT_EQ(ReadBoth(twice, {.key_column = "Name"}), (Entries{{"b", "a"}}));
  EXPECT_THAT(ReadBoth(twice, {.key_column = "NAME"}),
              ElementsAre(Pair("!", HasSubstr("two columns are called"))));
}

TEST(SavedTable, BlanksAreDataUnlessTheFirstRowHasThem) {
  EXPECT_EQ(ReadAll(Csv(), "\"key\", \"value\"\na, \" x, y\"\nb, 2 \n"),
            (Entries{{"a", " x, y"}, {"b", "2 "}}));
  EXPECT_EQ(ReadAll(Csv(), "key,value\na, 1\n"), (Entries{{"a", " 1"}}));
  RecordFormat format = Csv();
  format.header_line = 0;
  EXPECT_EQ(ReadAll(format, "a, 1\nb, 2\n"), (Entries{{"a", "1"}, {"b", "2"}}));
  EXPECT_EQ(ReadAll(format, "a,  if x:\nb, y\n"),
            (Entries{{"a", "  if x:"}, {"b", " y"}}));
  for (const char* text : {"a, 1\nb,2\n", "a, 1\nb,   2\n"}) {
    EXPECT_THAT(FirstError(format, text), HasSubstr("one blank")) << text;
  }
}

TEST(SavedTable, APieceOfACsvDumpDoesNotLoseItsFirstRow) {
  EXPECT_THAT(FirstError({.name = "csv", .as_dump = true}, "a,1\nb,2\n"),
              HasSubstr("--header-line"));
}

TEST(SavedTable, BackslashesAreDecodedOnlyOnRequest) {
  for (const char* value : {"C:\\temp\\new", "bin\\x86", "caf\\xC3\\xA9",
                            "\\\\nas01", "\\x48656c", "{\"dir\":\"C:\\\\\"}"}) {
    const std::string text = absl::StrCat("k1\t", value, "\nk2\tx\n");
    EXPECT_THAT(FirstError(Tsv(), text),
                AllOf(HasSubstr("--plain"), HasSubstr("--escapes")))
        << text;
  }
  EXPECT_EQ(ReadAll(Tsv(), "k1\tC:\\Users\\new\nk2\t\\\\nas\\share\\\n"),
            (Entries{{"k1", "C:\\Users\\new"}, {"k2", "\\\\nas\\share\\"}}));
  EXPECT_EQ(ReadAll({.name = "tsv", .escapes = true}, "k1\tx\\ty\\n\nk2\t\n"),
            (Entries{{"k1", "x\ty\n"}, {"k2", ""}}));
}

TEST(SavedTable, AValueColumnAloneDoesNotChooseTheWrongKey) {
  EXPECT_EQ(ReadBoth("id,key,value\n1,a,x\n", {.value_column = "value"}),
            (Entries{{"a", "x"}}));
  EXPECT_THAT(ReadBoth("food,name\nfish,otter\n", {.value_column = "food"}),
              ElementsAre(Pair("!", HasSubstr("--key-column"))));
}

TEST(SavedTable, QuotesOfASpreadsheetAreRejected) {
  for (const char* row :
       {"\"a\"\t1\n", "a\t\"he said \"\"hi\"\"\"\n", "a\t\"London, UK\"\n"}) {
    EXPECT_THAT(FirstError(Tsv(), absl::StrCat("key\tvalue\n", row)),
                HasSubstr("--quotes"));
  }
}

TEST(SavedTable, WhatOnlyADumpMayHaveIsRejected) {
  for (const auto& [row, advice] : Entries{{"m,Jos\xE9", "--encoding"},
                                           {"\"m\",\"Jos\xE9\"", "--encoding"},
                                           {"key,value", "repeats the header"},
                                           {"m,\"x\ny,z\"", "--quotes"}}) {
    for (const char* header : {"key,value\n", "\"key\",\"value\"\n"}) {
      EXPECT_THAT(FirstError(Csv(), absl::StrCat(header, row, "\n")),
                  HasSubstr(advice));
    }
  }
  EXPECT_THAT(FirstError(Tsv(), "k1\t1\nk2\t2\n\t3\n"),
              HasSubstr("key is empty"));
  EXPECT_EQ(
      ReadAll({.name = "tsv", .header_line = 0}, "\t\nb\t2\n\t\na\t1\n\t\n"),
      (Entries{{"b", "2"}, {"a", "1"}}));
}

TEST(SavedTable, AnOpenPipeNeedsOnlyTwoRowsForItsFirstRecord) {
  int ends[2];
  ASSERT_EQ(::pipe(ends), 0);
  const std::string_view rows = "k1\tblue\nk2\tred\n";
  ASSERT_EQ(::write(ends[1], rows.data(), rows.size()), std::ssize(rows));
  LineReader lines(ends[0], "in", {});
  Record record;
  EXPECT_OK(NewRecordReader(Tsv(), lines)->Next(&record));
  EXPECT_EQ(record.value, "blue");
  ::close(ends[0]);
  ::close(ends[1]);
}

}  // namespace
}  // namespace lissom::tools::saved_tables_test
