// The formats of load and dump: what a writer writes its reader reads, and what
// is broken is named by file and line and can be passed over.
#include "src/tools/formats/record.h"

#include <cstdint>
#include <cstdio>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/tools/formats/expiry_text.h"
#include "src/tools/formats/line_reader.h"
#include "src/tools/formats/record_formats.h"
#include "tests/src/tools/formats/record_texts.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::tools::record_test {
namespace {

class AnyBytes : public ::testing::TestWithParam<const char*> {};

TEST_P(AnyBytes, ReadBack) {
  Random random(TestSeed());
  for (uint64_t round = 0; round < Scaled(300); ++round) {
    Entries entries;
    for (uint64_t i = random.Uniform(20); i > 0; --i) {
      // Some are longer than the buffer of a LineReader.
      const uint64_t most = random.Uniform(50) == 0 ? 100'000 : 60;
      entries.emplace_back(RandomBytes(random, 30), RandomBytes(random, most));
    }
    RecordFormat format = FormatOf(GetParam());
    // Only tsv with escapes can write a formula so that it is text.
    if (format.name != "tsv" || format.tsv_text != TsvText::kEscaped) {
      format.formulas = Formulas::kKeep;
    }
    format.hex = random.Uniform(2) == 0;
    const std::string text = WriteAll(format, entries);
    ASSERT_EQ(ReadAll(format, text), entries) << text.substr(0, 1000);
  }
}

INSTANTIATE_TEST_SUITE_P(Formats, AnyBytes,
                         ::testing::Values("tsv", "tsv_quotes", "csv",
                                           "csv_semicolon", "jsonl", "ldb"));

TEST(Lines, AnyKeysWithoutEndsOfLinesReadBack) {
  Random random(TestSeed());
  Entries entries;
  for (int i = 0; i < 1000; ++i) {
    std::string key = RandomBytes(random, 80);
    std::erase(key, '\n');
    if (key.empty() || key.ends_with('\r') || !MayBegin(key)) continue;
    entries.emplace_back(key, "");
  }
  const RecordFormat format = {.name = "lines"};
  EXPECT_EQ(ReadAll(format, WriteAll(format, entries)), entries);
}

TEST(Deb822, StanzasReadBack) {
  Random random(TestSeed());
  Entries entries;
  for (int i = 0; i < 300; ++i) {
    const std::string name = absl::StrCat("p", random.Next());
    std::string value = "Package: " + name + "\nF0:";
    for (uint64_t line = random.Uniform(5); line > 0; --line) {
      std::string text = RandomBytes(random, 30);
      std::erase(text, '\n');
      std::erase(text, '\r');
      absl::StrAppend(&value, "\n", line % 2 == 0 ? "F" : " x", line, ":",
                      text);
    }
    entries.emplace_back(name, value);
  }
  const RecordFormat format = {.name = "deb822"};
  EXPECT_EQ(ReadAll(format, WriteAll(format, entries)), entries);
}

TEST(Deb822, AKeyMayBeMadeOfSeveralFields) {
  const RecordFormat format = {.name = "deb822",
                               .key_fields = {"package", "Arch"}};
  EXPECT_EQ(ReadAll(format,
                    "\n\nPackage:  a \nArch: x\n\n\n# c\nARCH:y\n"
                    "PACKAGE:\tb"),
            (Entries{{"a/x", "Package:  a \nArch: x"},
                     {"b/y", "# c\nARCH:y\nPACKAGE:\tb"}}));
}

TEST(Deb822, DifferentFieldsMakeDifferentKeys) {
  const RecordFormat format = {.name = "deb822", .key_fields = {"A", "B"}};
  EXPECT_EQ(ReadAll(format, "A: a\nB: b/c\n\nA: a/b\nB: c\n"),
            (Entries{{"a/b/c", "A: a\nB: b/c"},
                     {"!",
                      "in:4: field 'A' has a '/', which joins the fields of a "
                      "key"}}));
}

TEST(Deb822, ALineOfBlanksEndsAStanza) {
  EXPECT_EQ(ReadAll({.name = "deb822"}, "Package: a\n \t\nPackage: b\n \n\n"),
            (Entries{{"a", "Package: a"}, {"b", "Package: b"}}));
}

TEST(Deb822, ABrokenStanzaIsPassedOverWhole) {
  EXPECT_EQ(ReadAll({.name = "deb822"},
                    "Package: a\nnonsense\nmore nonsense\n\nPackage: b\n\n"
                    "X: 1\n\n x\nPackage: c\n\nPackage: d\nPackage: e\n\n"
                    "Package:\n\n: x\n\nPackage: f\n"),
            (Entries{{"!", "in:2: 'nonsense' is not a line 'Field: text'"},
                     {"b", "Package: b"},
                     {"!", "in:7: the stanza has no field 'Package'"},
                     {"!", "in:9: ' x' is not a line 'Field: text'"},
                     {"!", "in:13: the stanza has a second field 'Package'"},
                     {"!", "in:15: the stanza has an empty field 'Package'"},
                     {"!", "in:17: ': x' is not a line 'Field: text'"},
                     {"f", "Package: f"}}));
}

TEST(Deb822, WhatIsNoStanzaOfItsKeyIsNotWritten) {
  const auto writer = NewRecordWriter({.name = "deb822"});
  std::string text;
  for (const char* value :
       {"", "\n", "Package: k\n", "\nPackage: k", "Package: k\n\nX: 1",
        "Package: k\n \nX: 1", "Package: other", "X: 1", "no stanza"}) {
    EXPECT_EQ(writer->Add("k", value, &text).code(),
              absl::StatusCode::kInvalidArgument)
        << value;
  }
  EXPECT_EQ(text, "");
  EXPECT_OK(writer->Add("k", "Package: k", &text));
  EXPECT_EQ(text, "Package: k\n\n");
}

TEST(Lines, EntriesWithValuesAreNotWritten) {
  const auto writer = NewRecordWriter({.name = "lines"});
  std::string text;
  EXPECT_EQ(writer->Add("k", "v", &text).code(),
            absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(writer->Add("k\nl", "", &text).code(),
            absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(writer->Add("k\r", "", &text).code(),
            absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(writer->Add("\037\213 as in gzip", "", &text).code(),
            absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(writer->Add("", "", &text).code(),
            absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(writer->Add("\xEF\xBB\xBFk", "", &text).code(),
            absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(text, "");
}

TEST(Ldb, BothFormsOfLdbAreRead) {
  EXPECT_EQ(ReadAll({.name = "ldb"},
                    "0x61 ==> 0x31\n0x62 ==> 0x\nKeys in range: 2\n"
                    "0x63 : 0x33\n"),
            (Entries{{"a", "1"}, {"b", ""}, {"c", "3"}}));
}

TEST(Ldb, MissingRecordsAreNoticed) {
  EXPECT_EQ(ReadAll({.name = "ldb"}, "0x61 ==> 0x31\nKeys in range: 2\n"),
            (Entries{{"a", "1"},
                     {"!",
                      "in:2: 'Keys in range: 2' does not match the number of "
                      "records before it, 1"}}));
}

TEST(Jsonl, BrokenLinesSayWhatIsWrong) {
  EXPECT_EQ(
      ReadAll({.name = "jsonl"},
              "{\"key\":\"a\"}\n[]\n{\"key\":1,\"value\":\"\"}\n{\n"
              "{\"key\":\"a\",\"key_hex\":\"61\",\"value\":\"\"}\n"
              "{\"key\":\"a\",\"value\":\"\",\"ttl\":1}\n"
              "{\"key_hex\":\"6\",\"value\":\"\"}\n"
              "{\"value\":\"\\u00e9\",\"key\":\"ok\"}\n"),
      (Entries{{"!", "in:1: neither 'value' nor 'value_hex' in the object"},
               {"!",
                "in:2: this is a JSON array, but JSON Lines has one object in "
                "each line: jq -c '.[]' converts it"},
               {"!", "in:3: 'key' is not a string"},
               {"!", "in:4: not valid JSON: the line ends too early"},
               {"!", "in:5: both 'key' and 'key_hex' in the object"},
               {"!",
                "in:6: unknown member 'ttl': a record has key and value; "
                "--key-column NAME stores any object under one of its members"},
               {"!",
                "in:7: 'key_hex': '6' is not hexadecimal: write two digits for "
                "each byte, with or "
                "without 0x before them"},
               {"ok", "\xC3\xA9"}}));
}

TEST(Jsonl, AMessageShowsWhatIsNotJson) {
  const RecordFormat format = {.name = "jsonl", .key_column = "id"};
  for (const auto& [line, found] :
       Entries{{R"({"id":1,"x":NaN})", "'NaN}' at column 13"},
               {R"({"id":1,"x":Infinity})", "'Infinity}' at column 13"},
               {R"({"id":1,"x":nope})", "'nope}' at column 13"},
               {R"({"id":1,})", "'}' at column 9"},
               {R"({"id":1} // note)", "'// note' at column 10"}}) {
    EXPECT_EQ(FirstError(format, line),
              "in:1: not valid JSON: unexpected " + found);
  }
}

TEST(Jsonl, TimesAreReadAsProgramsPrintThem) {
  const absl::Time noon =
      absl::FromCivil(absl::CivilSecond(2131, 5, 4, 12), absl::UTCTimeZone());
  for (const char* text :
       {"2131-05-04T12:00:00Z", "2131-05-04 12:00:00Z", "2131-05-04t12:00:00z",
        "2131-05-04 12:00:00+00", "2131-05-04 14:00:00.000+02:00",
        "2131-05-04 07:00:00 -0500", "2131-05-04 12:00:00 UTC",
        "2131-05-04 12:00:00 GMT", "2131-05-04 12:00:00 +0000 UTC",
        "2131-05-04T17:30:00,000000000+05:30", "2131-05-04T12:00Z",
        " 2131-05-04 14:00+02:00 "}) {
    EXPECT_EQ(ParseExpiry(text), noon) << text;
  }
  for (const char* text : {"2131-05-04 12:00:00", "2131-05-04T12:00:00.5",
                           "2131-05-04 12:00", "2131-05-04"}) {
    EXPECT_EQ(ParseExpiry(text), std::nullopt) << text;
    EXPECT_TRUE(LacksTimeZone(text)) << text;
  }
  for (const char* text :
       {"", "soon", "04-05-31 12:00:00Z", "05/04/2131 12:00:00Z",
        "2131-02-30 12:00:00Z", "2131-05-04 12:00:00 CET", "5091508800"}) {
    EXPECT_EQ(ParseExpiry(text), std::nullopt) << text;
    EXPECT_FALSE(LacksTimeZone(text)) << text;
  }
}

TEST(Jsonl, TimesThatHavePassedAreReported) {
  const Entries read = ReadAll({.name = "jsonl"}, R"(
{"key":"a","value":"1","expires":"2131-05-04 12:00:00Z"}
{"key":"b","value":"2","expires":"2001-05-04 12:00:00Z"}
{"key":"c","value":"3","expires":null}
{"key":"d","value":"4","expires":"never"}
{"key":"e","value":"5","expires":"1970-01-01T00:00:00Z"})");
  ASSERT_EQ(read.size(), 6u);
  EXPECT_EQ(read[2].first, "c");
  EXPECT_THAT(read[5].second, ::testing::StartsWith(
                                  "in: records that had expired already: 2;"));
}

TEST(Sizes, OverTheLimitIsABrokenRecordAndNotKept) {
  RecordFormat format = {.name = "tsv", .header_line = 0};
  format.max_key_bytes = 4;
  format.max_value_bytes = 10;
  const std::string long_line(1'000'000, 'x');
  EXPECT_EQ(
      ReadAll(format, "12345\tv\nk\t12345678901\n" + long_line + "\t\nk\tv\n"),
      (Entries{{"!", "in:1: the key has 5 bytes, but the limit is 4"},
               {"!", "in:2: the value has 11 bytes, but the limit is 10"},
               {"!", "in:3: the row is longer than 312 bytes"},
               {"k", "v"}}));
  format.name = "deb822";
  EXPECT_EQ(ReadAll(format, "Package: k\n\nPackage:k\n\nPackage:" + long_line +
                                "\nX: y\n\nPackage:l\nX:"),
            (Entries{{"k", "Package: k"},
                     {"k", "Package:k"},
                     {"!", "in:5: the stanza is longer than 10 bytes"},
                     {"!", "in:9: the stanza is longer than 10 bytes"}}));
}

// Counts what a load reads of lines that it refuses.
TEST(Sizes, ALineThatCannotBeARecordIsNotReadWhole) {
  const std::string rest(8 << 20, 'x');
  for (const auto& [name, begin] :
       std::vector<std::pair<std::string, std::string>>{
           {"tsv", "x"}, {"jsonl", "[{"}, {"ldb", "0x"}, {"lines", "x"}}) {
    SCOPED_TRACE(name);
    std::FILE* const file = std::tmpfile();
    const std::string text = begin + rest + "\n";
    ASSERT_EQ(std::fwrite(text.data(), 1, text.size(), file), text.size());
    std::rewind(file);
    LineReader lines(fileno(file), "in", {});
    const auto reader =
        NewRecordReader({.name = name, .max_key_bytes = 1 << 20}, lines);
    Record record;
    EXPECT_TRUE(absl::IsInvalidArgument(reader->Next(&record).status()));
    EXPECT_LT(lines.bytes_read(), 5u << 20);
    EXPECT_EQ(lines.number(), 1u);
    // The next call begins behind the line.
    const absl::StatusOr<bool> more = reader->Next(&record);
    ASSERT_OK(more);
    EXPECT_FALSE(*more);
    std::fclose(file);
  }
}

TEST(Deb822, TheLinesOfAFoldedFieldAreOneKey) {
  EXPECT_EQ(
      ReadAll({.name = "deb822", .key_fields = {"Binary"}},
              "Binary: apt,\n libapt\nX: 1\n y\n\nBinary:\n apt,\n other\n"),
      (Entries{{"apt, libapt", "Binary: apt,\n libapt\nX: 1\n y"},
               {"apt, other", "Binary:\n apt,\n other"}}));
}

TEST(Deb822, CarriageReturnsOfWindowsAreNotKept) {
  const RecordFormat format = {.name = "deb822"};
  const Entries expected = {{"a", "Package: a\nX: 1"}, {"b", "Package: b"}};
  EXPECT_EQ(ReadAll(format, "Package: a\r\nX: 1\r\n\r\nPackage: b\r\n"),
            expected);
  // A dump of the first release may have them in values.
  const Entries kept = {{"a", "Package: a\r\nX: 1\r"}, {"b", "Package: b"}};
  EXPECT_EQ(ReadAll(format, WriteAll(format, kept)), kept);
}

TEST(Ldb, AScanHasNoCount) {
  const std::string scan = "0x61 ==> 0x31\n";
  EXPECT_EQ(ReadAll({.name = "ldb", .counted = false}, scan),
            (Entries{{"a", "1"}}));
  EXPECT_EQ(ReadAll({.name = "ldb"}, scan).size(), 2u);
}

}  // namespace
}  // namespace lissom::tools::record_test
