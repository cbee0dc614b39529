// The formats of load and dump: what a writer writes its reader reads, and what
// is broken is named by file and line and can be passed over.
#include "src/tools/formats/record.h"

#include <cstdio>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/tools/formats/expiry_text.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::tools::record_test {
namespace {

using Entries = std::vector<std::pair<std::string, std::string>>;

// Everything a reader says of `text`: entries, errors as "!" and what Report()
// says as "(report)".
Entries ReadAll(const RecordFormat& format, const std::string& text,
                const TextOptions& options = {}) {
  std::FILE* const file = std::tmpfile();
  EXPECT_EQ(std::fwrite(text.data(), 1, text.size(), file), text.size());
  std::rewind(file);
  Entries entries;
  LineReader lines(fileno(file), "in", options);
  const std::unique_ptr<RecordReader> reader = NewRecordReader(format, lines);
  Record record;
  while (true) {
    const absl::StatusOr<bool> more = reader->Next(&record);
    if (!more.ok()) {
      entries.emplace_back("!", std::string(more.status().message()));
      // Of another error the reader does not go on.
      if (!absl::IsInvalidArgument(more.status())) break;
    } else if (!*more) {
      break;
    } else {
      entries.emplace_back(record.key, record.value);
    }
  }
  std::vector<std::string> messages;
  reader->Report(&messages);
  for (std::string& message : messages) {
    entries.emplace_back("(report)", std::move(message));
  }
  std::fclose(file);
  return entries;
}

std::string WriteAll(const RecordFormat& format, const Entries& entries) {
  const std::unique_ptr<RecordWriter> writer = NewRecordWriter(format);
  std::string text;
  for (const auto& [key, value] : entries) {
    const absl::Status added = writer->Add(key, value, &text);
    EXPECT_OK(added);
  }
  writer->Finish(&text);
  return text;
}

std::string RandomBytes(Random& random, uint64_t most) {
  std::string bytes(random.Uniform(most + 1), '\0');
  // Now and then text, so that formats with two spellings show both.
  const bool text = random.Uniform(2) == 0;
  for (char& c : bytes) {
    c = static_cast<char>(text ? 0x20 + random.Uniform(0x5F) : random.Next());
  }
  return bytes;
}

// The formats that hold any bytes, by what follows --format.
RecordFormat FormatOf(const std::string& name) {
  if (name == "tsv_quotes")
    return {.name = "tsv", .tsv_text = TsvText::kQuoted};
  if (name == "csv_semicolon") return {.name = "csv", .delimiter = ';'};
  return {.name = name};
}

// Leaves out the report. There is one if random text has quotes, a key made of
// blanks, or bytes that are not UTF-8.
Entries ReadRecords(const RecordFormat& format, const std::string& text) {
  Entries read = ReadAll(format, text);
  std::erase_if(read,
                [](const auto& entry) { return entry.first == "(report)"; });
  return read;
}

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
    format.hex = random.Uniform(2) == 0;
    const std::string text = WriteAll(format, entries);
    ASSERT_EQ(ReadRecords(format, text), entries) << text.substr(0, 1000);
  }
}

INSTANTIATE_TEST_SUITE_P(Formats, AnyBytes,
                         ::testing::Values("tsv", "tsv_quotes", "csv",
                                           "csv_semicolon", "jsonl", "ldb"));

// The format "lines" refuses such a key.
bool BeginsWithByteOrderMark(const std::string& key) {
  return key.starts_with("\xEF\xBB\xBF") || key.starts_with("\xFF\xFE") ||
         key.starts_with("\xFE\xFF") ||
         key.starts_with(std::string("\0\0\xFE\xFF", 4));
}

TEST(Lines, AnyKeysWithoutEndsOfLinesReadBack) {
  Random random(TestSeed());
  Entries entries;
  for (int i = 0; i < 1000; ++i) {
    std::string key = RandomBytes(random, 80);
    std::erase(key, '\n');
    std::erase(key, '\r');
    if (key.empty() || BeginsWithByteOrderMark(key)) continue;
    entries.emplace_back(key, "");
  }
  const RecordFormat format = {.name = "lines"};
  EXPECT_EQ(ReadRecords(format, WriteAll(format, entries)), entries);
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
    EXPECT_FALSE(writer->Add("k", value, &text).ok()) << value;
  }
  EXPECT_EQ(text, "");
  EXPECT_OK(writer->Add("k", "Package: k", &text));
  EXPECT_EQ(text, "Package: k\n\n");
}

// The first release dumped the empty key so.
TEST(Lines, AnEmptyFirstLineIsReported) {
  const Entries read = ReadAll({.name = "lines"}, "\na\n\n");
  ASSERT_EQ(read.size(), 2u);
  EXPECT_EQ(read[0], (std::pair<std::string, std::string>("a", "")));
  EXPECT_THAT(read[1].second, ::testing::HasSubstr("the empty key"));
}

TEST(Lines, EntriesWithValuesAreNotWritten) {
  const auto writer = NewRecordWriter({.name = "lines"});
  std::string text;
  EXPECT_FALSE(writer->Add("k", "v", &text).ok());
  EXPECT_FALSE(writer->Add("k\nl", "", &text).ok());
  EXPECT_FALSE(writer->Add("k\r", "", &text).ok());
  EXPECT_FALSE(writer->Add("", "", &text).ok());
  EXPECT_FALSE(writer->Add("\xEF\xBB\xBFk", "", &text).ok());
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
                     {"!", "in:2: 'Keys in range: 2', and 1 came before it"}}));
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
               {"!", "in:2: the line is not a JSON object"},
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
  EXPECT_THAT(read[5].second,
              ::testing::AllOf(::testing::StartsWith(
                                   "in:3: '2001-05-04 12:00:00Z' has passed"),
                               ::testing::EndsWith("(2 such lines)")));
}

TEST(Sizes, OverTheLimitIsABrokenRecordAndNotKept) {
  RecordFormat format = {.name = "tsv"};
  format.max_key_bytes = 4;
  format.max_value_bytes = 10;
  const std::string long_line(1'000'000, 'x');
  EXPECT_EQ(
      ReadAll(format, "12345\tv\nk\t12345678901\n" + long_line + "\t\nk\tv\n"),
      (Entries{{"!", "in:1: the key has 5 bytes, and may have 4"},
               {"!", "in:2: the value has 11 bytes, and may have 10"},
               {"!", "in:3: the line is longer than 312 bytes"},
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
    LineReader lines(fileno(file), "in");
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

// Each text holds the entries a -> 1 and b -> 2.
TEST(Text, AnySpellingOfAFileIsRead) {
  const Entries expected = {{"a", "1"}, {"b", "2"}};
  const std::vector<std::pair<std::string, std::string>> files = {
      {"tsv", "a\t1\nb\t2\n"},
      {"jsonl",
       "{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":\"b\",\"value\":\"2\"}\n"},
      {"ldb", "0x61 ==> 0x31\n0x62 ==> 0x32\nKeys in range: 2\n"},
      {"csv", "key,value\na,1\nb,2\n"},
      {"csv_semicolon", "key;value\na;1\nb;2\n"},
      {"tsv_quotes", "\"a\"\t1\nb\t\"2\"\n"},
  };
  for (const auto& [name, text] : files) {
    SCOPED_TRACE(name);
    const RecordFormat format = FormatOf(name);
    const std::string windows = absl::StrReplaceAll(text, {{"\n", "\r\n"}});
    std::string wide = "\xFF\xFE";
    std::string wide_big = "\xFE\xFF";
    for (const char c : windows) {
      wide += {c, '\0'};
      wide_big += {'\0', c};
    }
    EXPECT_EQ(ReadAll(format, text), expected);
    EXPECT_EQ(ReadAll(format, text.substr(0, text.size() - 1)), expected);
    EXPECT_EQ(ReadAll(format, windows), expected);
    EXPECT_EQ(ReadAll(format, "\xEF\xBB\xBF" + windows), expected);
    EXPECT_EQ(ReadAll(format, "\n" + text + "\n\n"), expected);
    EXPECT_EQ(ReadAll(format, "\r\n" + windows + "\r\n"), expected);
    EXPECT_EQ(ReadAll(format, wide), expected);
    EXPECT_EQ(ReadAll(format, wide_big), expected);
    // Some programs on Windows add the carriage return twice.
    EXPECT_EQ(ReadAll(format, absl::StrReplaceAll(text, {{"\n", "\r\r\n"}})),
              expected);
    const std::string old_mac = absl::StrReplaceAll(text, {{"\n", "\r"}});
    EXPECT_EQ(ReadAll(format, old_mac), expected);
    EXPECT_EQ(ReadAll(format, old_mac, TextOptionsFor(format, "MACINTOSH")),
              expected);
    // Without its mark it is refused, and read if its name is given.
    const Entries refused = ReadAll(format, wide.substr(2));
    ASSERT_EQ(refused.size(), 1u);
    EXPECT_THAT(refused[0].second,
                ::testing::HasSubstr("in:1: this looks like UTF-16LE without"));
    EXPECT_EQ(ReadAll(format, wide.substr(2), {.encoding = "UTF-16LE"}),
              expected);
  }
}

TEST(Text, FilesThatWereJoinedHaveMarksInBetween) {
  const std::string mark = "\xEF\xBB\xBF";
  for (const std::string name : {"tsv", "tsv_quotes", "lines", "csv"}) {
    SCOPED_TRACE(name);
    RecordFormat format = FormatOf(name);
    format.header_line = 0;
    const std::string delimiter = name == "csv" ? "," : "\t";
    const std::string b = name == "lines" ? "b" : "b" + delimiter + "2";
    const Entries read =
        ReadAll(format, absl::StrCat(mark, b, "\n", mark, b, "\n"));
    ASSERT_EQ(read.size(), 2u);
    EXPECT_EQ(read[0], read[1]);
    EXPECT_EQ(read[0].first, "b");
  }
  EXPECT_EQ(ReadAll({.name = "deb822"},
                    mark + "Package: a\n\n" + mark + "Package: b\n"),
            (Entries{{"a", "Package: a"}, {"b", "Package: b"}}));
  // Within a field it is text.
  EXPECT_EQ(ReadAll({.name = "csv"}, "key,value\na,\"x\n" + mark + "y\"\n"),
            (Entries{{"a", "x\n" + mark + "y"}}));
  EXPECT_EQ(ReadAll({.name = "lines"}, mark + "a\n", {.encoding = "bytes"}),
            (Entries{{mark + "a", ""}}));
}

TEST(Text, LongFilesOfOldMacsAreRead) {
  constexpr size_t kRows = 20'000;  // More than is looked at.
  std::string text;
  for (size_t i = 0; i < kRows; ++i) absl::StrAppend(&text, i, "\t1\r");
  for (const TsvText how :
       {TsvText::kEscaped, TsvText::kQuoted, TsvText::kPlain}) {
    const RecordFormat format = {.name = "tsv", .tsv_text = how};
    for (const char* encoding : {"", "MACINTOSH"}) {
      const Entries read =
          ReadAll(format, text, TextOptionsFor(format, encoding));
      ASSERT_EQ(read.size(), kRows);
      EXPECT_EQ(read.back().first, absl::StrCat(kRows - 1));
    }
  }
  // In a long value they are text.
  const std::string value = absl::StrCat("a\rb\r", std::string(70'000, 'x'));
  const RecordFormat plain = {.name = "tsv", .tsv_text = TsvText::kPlain};
  EXPECT_TRUE(ReadAll(plain, "k\t" + value + "\n", TextOptionsFor(plain, "")) ==
              (Entries{{"k", value}}));
  const RecordFormat stanzas = {.name = "deb822"};
  const std::string stanza = "Text: " + value + "\nPackage: p";
  const Entries read =
      ReadAll(stanzas, stanza + "\n\n", TextOptionsFor(stanzas, ""));
  ASSERT_EQ(read.size(), 2u);  // With a report of the carriage returns.
  EXPECT_TRUE(read[0].second == stanza);
  // A quote behind a letter is text.
  const RecordFormat pipes = {.name = "csv", .value_column = "v"};
  EXPECT_EQ(
      ReadAll(pipes, "id,v\r1,5\" pipe\r2,x\r", TextOptionsFor(pipes, "")),
      (Entries{{"1", "5\" pipe"}, {"2", "x"}}));
  // A newline within a field ends no line.
  const RecordFormat csv = {.name = "csv", .key_column = "id"};
  EXPECT_EQ(ReadAll(csv, "id,v\r1,\"x\ny\"\r", TextOptionsFor(csv, "")),
            (Entries{{"1", "x\ny"}}));
}

TEST(Text, KeysThatBeginLikeAMarkAreNotConverted) {
  // As the first release dumped them.
  const std::string dump = "\xFF\xFE one\n\xFF\xFEtwo\n\xFF\xFF\n";
  EXPECT_EQ(
      ReadAll({.name = "lines"}, dump, {.any_bytes = true}),
      (Entries{{"\xFF\xFE one", ""}, {"\xFF\xFEtwo", ""}, {"\xFF\xFF", ""}}));
  for (const std::string& key :
       {std::string("\xFF\xFE"), std::string("a\0b\0", 4)}) {
    EXPECT_EQ(ReadAll({.name = "lines"}, key + "\n", {.any_bytes = true}),
              (Entries{{key, ""}}));
  }
  std::string text;
  EXPECT_FALSE(
      NewRecordWriter({.name = "lines"})->Add("\xFF\xFE", "", &text).ok());
}

TEST(Text, AnEncodingCanBeNamed) {
  EXPECT_EQ(ReadAll({.name = "lines"}, "Jos\xE9\n", {.encoding = "LATIN1"}),
            (Entries{{"Jos\xC3\xA9", ""}}));
  // The wrong one is noticed, and the lines before are read.
  EXPECT_EQ(ReadAll({.name = "lines"}, "a\nJos\xE9\n", {.encoding = "UTF-8"}),
            (Entries{{"a", ""},
                     {"!",
                      "in:2: the bytes '\\xe9\\x0a' are not UTF-8; --encoding "
                      "names the encoding of the file"}}));
  EXPECT_TRUE(IsEncoding("bytes"));
  EXPECT_FALSE(IsEncoding("no such encoding"));
  EXPECT_FALSE(IsEncoding(""));
}

TEST(Text, CharactersMayLieAcrossReads) {
  std::string text = "\xFF\xFE";
  std::string expected;
  for (int i = 0; i < 100'000; ++i) {  // U+1D11E, a pair of surrogates.
    text += "\x34\xD8\x1E\xDD";
    expected += "\xF0\x9D\x84\x9E";
  }
  text.insert(2, std::string("x\0", 2));
  EXPECT_EQ(ReadAll({.name = "lines"}, text), (Entries{{"x" + expected, ""}}));
}

TEST(Text, ArchivesAreNamed) {
  const Entries read = ReadAll({.name = "csv"}, "PK\x03\x04...");
  ASSERT_EQ(read.size(), 1u);
  EXPECT_THAT(read[0].second, ::testing::HasSubstr("in:1: this is a ZIP"));
}

TEST(Text, CompressedFilesAreNamedInEveryFormatAndEncoding) {
  const Entries files = {{"gzip", "\037\213\010..."},
                         {"zstd", "(\xB5/\xFD..."},
                         {"xz", "\3757zXZ..."},
                         {"bzip2", "BZh91AY&SY..."},
                         {"ZIP", "PK\003\004..."},
                         {"tar", "name" + std::string(253, '\0') + "ustar"}};
  for (const auto& [kind, bytes] : files) {
    for (const char* name : {"csv", "deb822", "jsonl", "ldb", "lines", "tsv"}) {
      for (const char* encoding : {"", "LATIN1"}) {
        const RecordFormat format = {.name = name};
        EXPECT_THAT(ReadAll(format, bytes, TextOptionsFor(format, encoding)),
                    ::testing::ElementsAre(
                        ::testing::Pair("!", ::testing::HasSubstr(kind))));
      }
    }
    EXPECT_EQ(ReadAll({.name = "lines"}, bytes, {.encoding = "bytes"}),
              (Entries{{bytes, ""}}));
  }
  EXPECT_EQ(ReadAll({.name = "lines"}, "BZh9"), (Entries{{"BZh9", ""}}));
}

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
  EXPECT_FALSE(writer->Add("a\tb", "", &text).ok());
  EXPECT_FALSE(writer->Add("a", "b\n", &text).ok());
  EXPECT_FALSE(writer->Add("a", "b\r", &text).ok());
  EXPECT_FALSE(writer->Add("\xEF\xBB\xBF", "", &text).ok());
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
           "in:5: the key is empty; where that is meant it is written \"\""},
          {"!",
           "in:6: ' \"x\"': a blank stands before the quote: take it away if "
           "the field is in quotes, or write all of it in quotes"},
          {"", "x"},
          {"4", "5\" pipe"},
          {"!",
           "in:9: a quote that opens in this row has no end, so the row goes "
           "on to the end of the file, line 10"}}));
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
    if (key == "(report)" && message.find("taken in") != std::string::npos) {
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
  Entries read = ReadAll(format, WriteAll(format, kept));
  ASSERT_EQ(read.size(), 3u);
  EXPECT_THAT(read.back().second, ::testing::HasSubstr("in:1: "));
  read.pop_back();
  EXPECT_EQ(read, kept);
}

TEST(Ldb, AScanHasNoCount) {
  const std::string scan = "0x61 ==> 0x31\n";
  EXPECT_EQ(ReadAll({.name = "ldb", .counted = false}, scan),
            (Entries{{"a", "1"}}));
  EXPECT_EQ(ReadAll({.name = "ldb"}, scan).size(), 2u);
}

TEST(LineReader, LinesOfAnyLengthComeWhole) {
  Random random(TestSeed());
  std::string text;
  std::vector<std::string> expected;
  for (int i = 0; i < 200; ++i) {
    // The first line is short: in a file that begins without a newline,
    // carriage returns may end the lines.
    std::string line = RandomBytes(random, i % 10 == 9 ? 200'000 : 100);
    std::erase(line, '\n');
    line += '.';  // A carriage return at the end would be part of the line's.
    text += line + "\n";
    expected.push_back(std::move(line));
  }
  text.pop_back();  // The last newline may be missing.
  std::FILE* const file = std::tmpfile();
  ASSERT_EQ(std::fwrite(text.data(), 1, text.size(), file), text.size());
  std::rewind(file);
  LineReader lines(fileno(file), "in", {.any_bytes = true});
  for (const std::string& line : expected) {
    ASSERT_EQ(*lines.Next({.bytes = 1'000'000}), LineReader::Found::kLine);
    ASSERT_EQ(lines.line(), line);
  }
  EXPECT_EQ(*lines.Next({.bytes = 1'000'000}), LineReader::Found::kEnd);
  EXPECT_EQ(lines.bytes_read(), text.size());
  std::fclose(file);
}

}  // namespace
}  // namespace lissom::tools::record_test
