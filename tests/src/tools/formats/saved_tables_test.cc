// Tables as people save them, and dumps of all releases. Each is stored as its
// author meant it or is rejected, whether or not the user gives --format.
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/tools/formats/record.h"
#include "src/tools/text.h"
#include "tests/src/tools/formats/record_texts.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::tools::saved_tables_test {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;
using ::testing::StartsWith;

// The parameter is true for a file, whose name tells its format, and false for
// a pipe, which needs --format.
class FileOrPipe : public ::testing::TestWithParam<bool> {
 protected:
  static RecordFormat Tsv() { return {.name = "tsv", .inferred = GetParam()}; }
  static RecordFormat Csv() { return {.name = "csv", .inferred = GetParam()}; }

  // Reads a table with commas as csv, and with TABs as tsv. Both must give the
  // same result.
  static Entries ReadBoth(const std::string& text, RecordFormat format = {}) {
    format.inferred = GetParam();
    format.name = "csv";
    Entries csv = ReadAll(format, text);
    format.name = "tsv";
    Entries tsv = ReadAll(format, absl::StrReplaceAll(text, {{",", "\t"}}));
    for (auto& entry : tsv) {
      if (entry.first == "!")
        absl::StrReplaceAll({{"\\x09", ","}}, &entry.second);
    }
    EXPECT_EQ(csv, tsv) << text;
    return csv;
  }
};

INSTANTIATE_TEST_SUITE_P(Input, FileOrPipe, ::testing::Bool());

TEST_P(FileOrPipe, AFirstRowThatMayBeAHeaderIsRejected) {
  for (const char* text : {
           "name,food\notter,urchins\n",                   // A common name.
           "species,diet\notter,urchins\npanda,bamboo\n",  // Not sorted.
           "Tier,Futter\notter,urchins\n",                 // Capitals.
           "animal,legs\notter,4\npanda,4\n",              // Above numbers.
           "name,type\nzoe,string\nal,type\n",
           "Column1,Column2\na,b\n",
           "country,2024\nAustria,9\nBelgium,11\n",
           "panda,bamboo\notter,urchins\nseal,fish\n",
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
  EXPECT_THAT(FirstError(Csv(), "otter,urchins\npanda,bamboo\n"),
              HasSubstr("--header-line 0"));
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

TEST_P(FileOrPipe, ATitleIsRejected) {
  for (const char* title : {"Animals\t\n\t\n", "Animals\n", "\t\nAnimals\t\n",
                            "2026 in numbers\t\n", "Zoo\t\nas of May\t\n"}) {
    for (const char* header : {"", "key\tvalue\n"}) {
      EXPECT_THAT(
          FirstError(Tsv(), absl::StrCat(title, header, "otter\turchins\n")),
          HasSubstr("title"))
          << title << header;
    }
  }
  EXPECT_EQ(
      ReadBoth("Animals,\n,\nname,food\notter,urchins\n", {.header_line = 3}),
      (Entries{{"otter", "urchins"}}));
}

TEST_P(FileOrPipe, TsvThatBeginsWithDataNeedsNoFlag) {
  for (const Entries& entries : std::vector<Entries>{
           {{"b", "2"}, {"a", "1"}, {"c", "3"}},
           {{"user:9", "ada"}, {"user:1", "bob"}},
           {{"pear", "fruit"}, {"leek", "vegetable"}, {"plum", "fruit"}},
           {{"ada@example.org", "admin"}, {"abe@example.org", "guest"}},
           {{"otter", "urchins"}},
       }) {
    std::string text;
    for (const auto& [key, value] : entries) {
      absl::StrAppend(&text, key, "\t", value, "\n");
    }
    EXPECT_EQ(ReadAll(Tsv(), text), entries);
  }
  EXPECT_THAT(ReadAll(Tsv(), "otter\turchins\npanda\tbamboo\n"),
              ElementsAre(Pair("otter", "urchins"), Pair("panda", "bamboo"),
                          Pair("(note)", HasSubstr("--header-line 1"))));
}

TEST_P(FileOrPipe, AHeaderWithKeyAndValueNeedsNoFlag) {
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

TEST_P(FileOrPipe, ColumnsAreFoundInAnyCaseUnlessTwoMatch) {
  EXPECT_EQ(ReadBoth("id,name,food\n1,otter,urchins\n",
                     {.key_column = "Name", .value_column = "FOOD"}),
            (Entries{{"otter", "urchins"}}));
  const std::string twice = "name,Name\na,b\n";
  EXPECT_EQ(ReadBoth(twice, {.key_column = "Name"}), (Entries{{"b", "a"}}));
  EXPECT_THAT(ReadBoth(twice, {.key_column = "NAME"}),
              ElementsAre(Pair("!", HasSubstr("two columns are called"))));
}

TEST_P(FileOrPipe, BlanksAreDataUnlessTheFirstRowHasThem) {
  EXPECT_EQ(ReadAll(Csv(), "\"key\", \"value\"\na, \" x, y\"\nb, 2 \n"),
            (Entries{{"a", " x, y"}, {"b", "2 "}}));
  EXPECT_EQ(ReadAll(Csv(), "key,value\na, 1\n"), (Entries{{"a", " 1"}}));
  RecordFormat format = Csv();
  format.header_line = 0;
  EXPECT_EQ(ReadAll(format, "a, 1\nb, 2\n"), (Entries{{"a", "1"}, {"b", "2"}}));
}

TEST_P(FileOrPipe, BackslashesAreDecodedOnlyAsADumpWritesThem) {
  for (const char* text :
       {"a\tC:\\temp\\new\n", "a\tC:\\x64\n", "a\t\\\\nas\\temp\n",
        "a\tC:\\x86\\bin\n", "key\tvalue\na\t\\\\nas\n",
        "a\tC:\\Users\nb\t\\\\nas\n", "a\t\\\\nas\nb\tC:\\Users\n",
        "b\t{\"dir\":\"C:\\\\\"}\na\t1\nc\t2\n"}) {
    EXPECT_THAT(FirstError(Tsv(), text), HasSubstr("--plain")) << text;
  }
  EXPECT_EQ(ReadAll(Tsv(), "a\tC:\\Users\\new\nb\t\\\\nas\\share\\\n"),
            (Entries{{"a", "C:\\Users\\new"}, {"b", "\\\\nas\\share\\"}}));
  EXPECT_EQ(ReadAll(Tsv(), "b\tcaf\\xC3\\xA9\na\tC:\\\\\nc\t\"x\"\n"),
            (Entries{{"b", "café"}, {"a", "C:\\"}, {"c", "\"x\""}}));
  RecordFormat format = Tsv();
  format.escapes = true;
  EXPECT_EQ(ReadAll(format, "a\tx\\ty\\n\n"), (Entries{{"a", "x\ty\n"}}));
}

TEST_P(FileOrPipe, BackslashesThatADumpMayHaveAreNotDecodedSilently) {
  EXPECT_THAT(FirstError(Tsv(), "2\tbin\\x86\n1\tb\n3\tc\n"),
              HasSubstr("--plain"));
  // Older dumps look like this, so --format accepts it with a note.
  const Entries entries = ReadAll(Tsv(), "1\t\\\\nas01\n2\tx\n");
  EXPECT_THAT(entries, testing::Contains(Pair(GetParam() ? "!" : "(note)",
                                              HasSubstr("--plain"))));
}

TEST_P(FileOrPipe, AValueColumnAloneDoesNotChooseTheWrongKey) {
  EXPECT_EQ(ReadBoth("id,key,value\n1,a,x\n", {.value_column = "value"}),
            (Entries{{"a", "x"}}));
  EXPECT_THAT(ReadBoth("food,name\nfish,otter\n", {.value_column = "food"}),
              ElementsAre(Pair("!", HasSubstr("--key-column"))));
}

TEST_P(FileOrPipe, QuotesOfASpreadsheetAreRejected) {
  for (const char* text :
       {"\"a\"\t1\n", "a\t\"he said \"\"hi\"\"\"\n", "a\t\"London, UK\"\r\n",
        "key\tvalue\na\t\"London, UK\"\n", "b\t\"London, UK\"\na\t1\nc\t2\n"}) {
    EXPECT_THAT(FirstError(Tsv(), text), HasSubstr("--quotes")) << text;
  }
}

TEST_P(FileOrPipe, WhatOnlyADumpMayHaveIsRejectedInOtherFiles) {
  for (const auto& [row, advice] : Entries{{"m,Jos\xE9", "--encoding"},
                                           {"key,value", "repeats the header"},
                                           {"m,\"x\ny,z\"", "--quotes"}}) {
    // The file has the wrong line ends, or it is not sorted.
    for (const std::string& text :
         {absl::StrCat("key,value\r\n", row, "\r\n"),
          absl::StrCat("key,value\nz,1\na,2\n", row, "\n"),
          absl::StrCat("key,value\n", row, "\na,2\nz,1\n")}) {
      EXPECT_THAT(FirstError(Csv(), text), HasSubstr(advice)) << text;
    }
  }
  EXPECT_THAT(FirstError(Tsv(), "a\t1\nb\t2\n\t3\n"),
              HasSubstr("key is empty"));
  EXPECT_EQ(ReadAll(Tsv(), "\t\nb\t2\n\t\na\t1\nc\t3\n\t\n"),
            (Entries{{"b", "2"}, {"a", "1"}, {"c", "3"}}));
}

TEST(OpenPipe, TheFirstRowDoesNotWaitForMoreThanItsBatch) {
  for (const bool is_header : {false, true}) {
    int ends[2];
    ASSERT_EQ(::pipe(ends), 0);
    const std::string_view row = is_header ? "name\tfood\n" : "plum\tblue\n";
    ASSERT_EQ(::write(ends[1], row.data(), row.size()), std::ssize(row));
    LineReader lines(ends[0], "in", {.max_awaited_lines = 0});
    Record record;
    const absl::StatusOr<bool> read =
        NewRecordReader({.name = "tsv"}, lines)->Next(&record);
    EXPECT_EQ(absl::IsAborted(read.status()), is_header);
    EXPECT_EQ(record.value, is_header ? "" : "blue");
    ::close(ends[0]);
    ::close(ends[1]);
  }
}

// Returns the entries of a database in either order. They consist of pieces
// that mean something to a reader.
Entries TrickyEntries(Random& random) {
  static constexpr std::string_view kPieces[] = {
      "",        "",     "key", "value", "name",       "otter",
      "Animals", "1",    "\"",  "\"",    "\\",         "\\t",
      "\\x",     "\t",   "\n",  "\r",    ",",          " ",
      "é",       "\xFF", "=",   "sep=;", "BZh91AY&SY", "\xEF\xBB\xBF"};
  const auto text = [&random] {
    std::string joined;
    for (uint64_t i = random.Uniform(3) == 0 ? 3 : 1; i > 0; --i) {
      joined += kPieces[random.Uniform(std::size(kPieces))];
    }
    return random.Uniform(100) == 0 ? joined + std::string(5000, 'x') : joined;
  };
  std::map<std::string, std::string> sorted;
  for (uint64_t i = random.Uniform(6); i > 0; --i) {
    const std::string key = text();
    sorted[key] = text();
  }
  return random.Uniform(2) == 0 ? Entries(sorted.begin(), sorted.end())
                                : Entries(sorted.rbegin(), sorted.rend());
}

TEST_P(FileOrPipe, EveryDumpLoadsAgain) {
  EXPECT_EQ(WriteAll(Tsv(), {{"drink", "café"}}), "drink\tcafé\n");
  Random random(TestSeed());
  for (uint64_t round = 0; round < Scaled(2000); ++round) {
    const Entries entries = TrickyEntries(random);
    for (RecordFormat format : {Tsv(), Csv(), FormatOf("tsv_quotes")}) {
      format.formulas = Formulas::kKeep;
      const std::string text = WriteAll(format, entries);
      ASSERT_EQ(WithoutNote(ReadAll(format, text)), entries) << text;
    }
  }
}

TEST(PlainDump, LoadsAgainIfItCanBeWritten) {
  const RecordFormat format = {
      .name = "tsv", .tsv_text = TsvText::kPlain, .formulas = Formulas::kKeep};
  Random random(TestSeed());
  for (uint64_t round = 0; round < Scaled(2000); ++round) {
    Entries entries = TrickyEntries(random);
    std::erase_if(entries, [&format](const auto& entry) {
      std::string text;
      return !NewRecordWriter(format)
                  ->Add(entry.first, entry.second, &text)
                  .ok();
    });
    const std::string text = WriteAll(format, entries);
    ASSERT_EQ(WithoutNote(ReadAll(format, text)), entries) << text;
  }
}

// Returns tsv as the releases before 0.9.0 wrote it.
std::string OldTsv(const Entries& entries) {
  std::string text;
  for (const auto& [key, value] : entries) {
    absl::StrAppend(&text, ToEscaped(key), "\t", ToEscaped(value), "\n");
  }
  return text;
}

TEST(OldDump, LoadsWithItsFormat) {
  for (const Entries& entries : std::vector<Entries>{
           {{"drink", "café"}, {"path", "C:\\temp\\new"}},
           {{"name", "lissom"}, {"owner", "José"}},
           {{"otter", "urchins"}, {"panda", "bamboo"}},
           {{"drink", "tea"}, {"owner", "Ada"}},
           {{"a", "\"text\""}, {"b", "\"open"}, {"key", "value"}},
           {{"", ""}, {"a", "1"}},
           {{"b", "2"}, {"a", "1"}, {"", ""}},
           {{"", "1"}, {"a", "\\"}},
       }) {
    EXPECT_EQ(WithoutNote(ReadAll({.name = "tsv"}, OldTsv(entries))), entries);
  }
  EXPECT_EQ(
      WithoutNote(
          ReadAll({.name = "csv"},
                  "key,value\na,\xFF\nb,\"x\ny,z\"\nkey,value\nl, 1\n")),
      (Entries{{"a", "\xFF"}, {"b", "x\ny,z"}, {"key", "value"}, {"l", " 1"}}));
}

TEST(OldDump, BinaryFieldsAreNoHeader) {
  EXPECT_EQ(
      WithoutNote(ReadAll(FormatOf("tsv_quotes"), "\xFE\t\xF7\n\x80\t1\n")),
      (Entries{{"\xFE", "\xF7"}, {"\x80", "1"}}));
}

TEST(OldDump, AFirstEntryThatIsReadAsTheHeaderIsMentioned) {
  EXPECT_THAT(ReadAll({.name = "tsv"}, "key\tvalue\notter\turchins\n"),
              ElementsAre(Pair("otter", "urchins"),
                          Pair("(note)", HasSubstr("--header-line 0"))));
}

TEST(OldDump, IsNeverMisreadAndAlwaysLoadsWithTwoFlags) {
  Random random(TestSeed());
  for (uint64_t round = 0; round < Scaled(2000); ++round) {
    const Entries entries = TrickyEntries(random);
    const std::string text = OldTsv(entries);
    if (text.starts_with("BZh")) continue;  // No release could load that.
    ASSERT_EQ(ReadAll({.name = "tsv", .escapes = true, .header_line = 0}, text),
              entries)
        << text;
    if (!FirstError({.name = "tsv"}, text).empty()) continue;
    const std::string bare = absl::StrReplaceAll(text, {{" ", ""}, {"\"", ""}});
    if (bare.starts_with("key\tvalue\n") || bare.starts_with("value\tkey\n")) {
      continue;  // This is a header.
    }
    ASSERT_EQ(WithoutNote(ReadAll({.name = "tsv"}, text)), entries) << text;
  }
}

}  // namespace
}  // namespace lissom::tools::saved_tables_test
