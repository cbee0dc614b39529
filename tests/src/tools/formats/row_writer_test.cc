// Dumps in csv and tsv, of this release and of earlier ones, load again.
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/tools/formats/first_row.h"
#include "src/tools/formats/record.h"
#include "src/tools/text.h"
#include "tests/src/tools/formats/record_texts.h"
#include "tests/support/test_env.h"
#include "util/random.h"
#include "util/strings.h"

namespace lissom::tools::row_writer_test {
namespace {

using ::testing::HasSubstr;

TEST(Tsv, TheEmptyEntryNeedsEscapesOrQuotes) {
  const Entries empty = {{"", ""}};
  for (const TsvText how : {TsvText::kEscaped, TsvText::kQuoted}) {
    const RecordFormat format = {.name = "tsv", .tsv_text = how};
    EXPECT_EQ(ReadAll(format, WriteAll(format, empty)), empty);
  }
  const RecordFormat plain = {.name = "tsv", .tsv_text = TsvText::kPlain};
  std::string text;
  EXPECT_THAT(NewRecordWriter(plain)->Add("", "", &text).ToString(),
              HasSubstr("omit --plain"));
  // This is how 0.8.0 wrote it.
  EXPECT_EQ(
      ReadAll({.name = "tsv", .tsv_text = TsvText::kPlain, .as_dump = true},
              "\t\n"),
      empty);
}

TEST(Formulas, AreEscapedInTsvAndNeedAChoiceElsewhere) {
  const Entries entries = {{"@a", "=1+1"}, {"b", "-1.5"}, {"c", "\"=2\""}};
  const std::string text = WriteAll({.name = "tsv"}, entries);
  EXPECT_EQ(text,
            "key (escaped)\tvalue "
            "(escaped)\n\\x40a\t\\x3D1+1\nb\t-1.5\nc\t\\x22=2\"\n");
  EXPECT_EQ(ReadAll({.name = "tsv"}, text), entries);
  for (RecordFormat format :
       {FormatOf("csv"), FormatOf("tsv_quotes"),
        RecordFormat{.name = "tsv", .tsv_text = TsvText::kPlain}}) {
    std::string written;
    EXPECT_THAT(NewRecordWriter(format)->Add("a", "=1+1", &written).ToString(),
                HasSubstr("--formulas-as-text"));
    EXPECT_EQ(written, "");
    format.formulas = Formulas::kKeep;
    EXPECT_EQ(ReadAll(format, WriteAll(format, entries)), entries);
    format.formulas = Formulas::kAsText;
    EXPECT_EQ(ReadAll(format, WriteAll(format, {entries[0], entries[1]})),
              (Entries{{"'@a", "'=1+1"}, {"b", "-1.5"}}));
  }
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

// Returns the entries of a database in either order. They consist of pieces
// that mean something to a reader.
Entries TrickyEntries(Random& random) {
  static constexpr std::string_view kPieces[] = {"",
                                                 "",
                                                 "key (escaped)",
                                                 "value (escaped)",
                                                 "key (plain)",
                                                 "value (plain)",
                                                 "\"key\"",
                                                 "key",
                                                 "value",
                                                 "name",
                                                 "otter",
                                                 "Animals",
                                                 "1",
                                                 "\"",
                                                 "\"",
                                                 "\\",
                                                 "\\t",
                                                 "\\x",
                                                 "\t",
                                                 "\n",
                                                 "\r",
                                                 ",",
                                                 " ",
                                                 "é",
                                                 "\xFF",
                                                 "=",
                                                 "sep=;",
                                                 "BZh91AY&SY",
                                                 "\xEF\xBB\xBF"};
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

TEST(Dump, SaysInItsFirstLineHowItIsWritten) {
  const Entries menu = {{"drink", "café"}};
  EXPECT_EQ(WriteAll({.name = "tsv"}, menu),
            "key (escaped)\tvalue (escaped)\ndrink\tcafé\n");
  EXPECT_EQ(WriteAll({.name = "tsv", .tsv_text = TsvText::kPlain}, menu),
            "key (plain)\tvalue (plain)\ndrink\tcafé\n");
  EXPECT_EQ(WriteAll(FormatOf("tsv_quotes"), menu),
            "\"key\"\tvalue\ndrink\tcafé\n");
  EXPECT_EQ(WriteAll({.name = "csv"}, {}), "\"key\",value\n");
}

TEST(Dump, LoadsAgainWithOrWithoutItsFlags) {
  Random random(TestSeed());
  for (uint64_t round = 0; round < Scaled(1000); ++round) {
    for (RecordFormat format :
         {FormatOf("tsv"), FormatOf("csv"), FormatOf("csv_semicolon"),
          FormatOf("tsv_quotes"),
          RecordFormat{.name = "tsv", .tsv_text = TsvText::kPlain}}) {
      format.formulas = Formulas::kKeep;
      Entries entries = TrickyEntries(random);
      std::erase_if(entries, [&format](const auto& entry) {
        std::string text;
        return format.tsv_text == TsvText::kPlain &&
               !NewRecordWriter(format)
                    ->Add(entry.first, entry.second, &text)
                    .ok();
      });
      const std::string text = WriteAll(format, entries);
      ASSERT_EQ(ReadAll(format, text), entries) << text;
      ASSERT_EQ(ReadAll({.name = format.name}, text), entries) << text;
      format.as_dump = true;
      ASSERT_EQ(ReadAll(format, text), entries) << text;
    }
  }
}

TEST(Dump, MayFollowAnotherOfItsKindOnly) {
  for (const char* name : {"tsv", "csv", "tsv_quotes"}) {
    const std::string text = WriteAll(FormatOf(name), {{"a", "\xFF"}});
    EXPECT_EQ(ReadAll(FormatOf(name), text + text),
              (Entries{{"a", "\xFF"}, {"a", "\xFF"}}));
  }
  EXPECT_THAT(FirstError({.name = "tsv", .header_line = 0},
                         "a\t1\n" + WriteAll({.name = "tsv"}, {})),
              HasSubstr("in:2: a dump begins here"));
}

TEST(Dump, ThatASpreadsheetHasQuotedNeedsTheFlag) {
  const std::string text =
      "key (escaped)\tvalue (escaped)\r\na\t\"5\"\" \\x00\"\r\n";
  EXPECT_THAT(FirstError({.name = "tsv"}, text), HasSubstr("--quotes"));
  EXPECT_EQ(ReadAll(FormatOf("tsv_quotes"), text),
            (Entries{{"a", std::string("5\" \0", 4)}}));
}

// Returns tsv as the releases before 0.9.0 wrote it.
std::string OldTsv(const Entries& entries) {
  std::string text;
  for (const auto& [key, value] : entries) {
    absl::StrAppend(&text, ToEscaped(key), "\t", ToEscaped(value), "\n");
  }
  return text;
}

TEST(OldDump, LoadsWithOneFlagAndIsNotMisreadWithoutIt) {
  Random random(TestSeed());
  for (uint64_t round = 0; round < Scaled(2000); ++round) {
    const Entries entries = TrickyEntries(random);
    const std::string text = OldTsv(entries);
    // No release could load the first, and the second is a newer dump.
    if (text.starts_with("BZh") ||
        DumpWithHeader(text.substr(0, text.find('\n'))).has_value()) {
      continue;
    }
    ASSERT_EQ(ReadAll({.name = "tsv", .as_dump = true}, text), entries) << text;
    const std::string bare = absl::StrReplaceAll(text, {{" ", ""}, {"\"", ""}});
    if (FirstError({.name = "tsv"}, text).empty() &&
        !bare.contains("key\tvalue\n") && !bare.contains("value\tkey\n") &&
        !text.contains("\t\n") && !text.contains("\t \n")) {
      ASSERT_EQ(ReadAll({.name = "tsv"}, text), entries) << text;
    }
  }
}

TEST(OldDump, AMessageNamesTheFlag) {
  for (const char* text : {"otter\turchins\n", "k1\tcaf\\xC3\\xA9\nk2\t\n",
                           "\t\nk1\ta\nk2\tb\n", "k1\ta\nk0\tb\n\tc\n"}) {
    EXPECT_THAT(FirstError({.name = "tsv"}, text), HasSubstr("--as-dump"));
  }
  EXPECT_THAT(ReadAll({.name = "tsv"}, "key\tvalue\notter\turchins\n").back(),
              testing::Pair("(note)", HasSubstr("--as-dump")));
}

TEST(OldDump, MayHaveAnyBytesInQuotes) {
  EXPECT_EQ(
      ReadAll({.name = "csv", .as_dump = true},
              "key,value\na,\xFF\nb,\"x\ny,z\"\nkey,value\nl, 1\n"),
      (Entries{{"a", "\xFF"}, {"b", "x\ny,z"}, {"key", "value"}, {"l", " 1"}}));
  EXPECT_EQ(
      ReadAll({.name = "tsv", .tsv_text = TsvText::kQuoted, .as_dump = true},
              "\"\"\t\n\xFE\t\xF7\n"),
      (Entries{{"", ""}, {"\xFE", "\xF7"}}));
}

}  // namespace
}  // namespace lissom::tools::row_writer_test
