// How a file becomes lines in any format: encodings, byte order marks, ends of
// lines, and files that are no text.
#include "src/tools/formats/line_reader.h"

#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/tools/formats/record.h"
#include "tests/src/tools/formats/record_texts.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::tools::line_reader_test {
namespace {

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
    RecordFormat format = FormatOf(name);
    if (format.name == "tsv") format.header_line = 0;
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
    EXPECT_EQ(ReadAll(format, old_mac, "MACINTOSH"), expected);
    // Without its mark it is refused, and read if its name is given.
    EXPECT_THAT(FirstError(format, wide.substr(2)),
                ::testing::HasSubstr("--encoding"));
    EXPECT_EQ(ReadAll(format, wide.substr(2), "UTF-16LE"), expected);
    // The mark knows better than the user.
    EXPECT_EQ(ReadAll(format, wide, "WINDOWS-1252"), expected);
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
  EXPECT_EQ(ReadAll({.name = "lines"}, mark + "a\n", "bytes"),
            (Entries{{mark + "a", ""}}));
}

TEST(Text, LongFilesOfOldMacsAreRead) {
  constexpr size_t kRows = 20'000;  // More than one read returns.
  std::string text;
  for (size_t i = 0; i < kRows; ++i) absl::StrAppend(&text, i, "\t1\r");
  for (const TsvText how :
       {TsvText::kEscaped, TsvText::kQuoted, TsvText::kPlain}) {
    RecordFormat format = {.name = "tsv", .tsv_text = how};
    format.header_line = 0;
    for (const char* encoding : {"", "MACINTOSH"}) {
      const Entries read = ReadAll(format, text, encoding);
      ASSERT_EQ(read.size(), kRows);
      EXPECT_EQ(read.back().first, absl::StrCat(kRows - 1));
    }
  }
  // In these formats they may be text.
  const std::string stanza = "Text: a\rb\r.\nPackage: p";
  EXPECT_EQ(ReadAll({.name = "deb822"}, stanza + "\n\n"),
            (Entries{{"p", stanza}}));
  EXPECT_EQ(ReadAll({.name = "lines"}, "a\rb\n"), (Entries{{"a\rb", ""}}));
  EXPECT_THAT(FirstError({.name = "lines"}, "a\rb\r"),
              ::testing::HasSubstr("but no newline"));
  // A quote behind a letter is text.
  const RecordFormat pipes = {.name = "csv", .value_column = "v"};
  EXPECT_EQ(ReadAll(pipes, "id,v\r1,5\" pipe\r2,x\r"),
            (Entries{{"1", "5\" pipe"}, {"2", "x"}}));
  // A newline within a field ends no line.
  const RecordFormat csv = {.name = "csv", .key_column = "id"};
  EXPECT_EQ(ReadAll(csv, "id,v\r1,\"x\ny\"\r"), (Entries{{"1", "x\ny"}}));
}

TEST(Text, AnEndOfALineMayLieAcrossReads) {
  for (const std::string end : {"\r", "\r\n", "\r\r\n", "\r\r"}) {
    for (size_t size = 65'520; size < 65'540; ++size) {
      const std::string value = std::string(size, 'x') + end + "y";
      EXPECT_TRUE(ReadAll({.name = "csv", .header_line = 0},
                          absl::StrCat("a,1", end, "b,\"", value, "\"", end)) ==
                  (Entries{{"a", "1"}, {"b", value}}))
          << size;
    }
  }
}

TEST(Text, BytesThatAreNotUtf8NeedAnEncodingUnlessTheyAreFromADump) {
  for (const auto& [name, text] :
       Entries{{"csv", "key,value\nk,Jos\xE9\n"},
               {"tsv", "Key\tValue\nk\tJos\xE9\n"}}) {
    const RecordFormat format = {.name = name};
    EXPECT_THAT(FirstError(format, text), ::testing::HasSubstr("--encoding"));
    EXPECT_EQ(ReadAll(format, text, "bytes"), (Entries{{"k", "Jos\xE9"}}));
    EXPECT_EQ(ReadAll(format, text, "LATIN1"), (Entries{{"k", "Jos\xC3\xA9"}}));
  }
  // A dump has such bytes in csv, but never in tsv.
  EXPECT_EQ(
      FirstError({.name = "csv", .as_dump = true}, "key,value\nk,Jos\xE9\n"),
      "");
  EXPECT_THAT(FirstError({.name = "tsv", .as_dump = true}, "k\tJos\xE9\n"),
              ::testing::HasSubstr("--encoding"));
}

TEST(Text, KeysThatBeginLikeAMarkAreReadAsBytesAndNotWritten) {
  // As the first release dumped them.
  const std::string dump = "\xFF\xFE one\n\xFF\xFEtwo\n\xFF\xFF\n";
  EXPECT_EQ(
      ReadAll({.name = "lines"}, dump, "bytes"),
      (Entries{{"\xFF\xFE one", ""}, {"\xFF\xFEtwo", ""}, {"\xFF\xFF", ""}}));
  const std::string zeros("a\0b\0", 4);
  EXPECT_EQ(ReadAll({.name = "lines"}, zeros + "\n"), (Entries{{zeros, ""}}));
  std::string text;
  EXPECT_EQ(
      NewRecordWriter({.name = "lines"})->Add("\xFF\xFE", "", &text).code(),
      absl::StatusCode::kInvalidArgument);
}

TEST(Text, AnEncodingCanBeNamed) {
  EXPECT_EQ(ReadAll({.name = "lines"}, "Jos\xE9\n", "LATIN1"),
            (Entries{{"Jos\xC3\xA9", ""}}));
  // The wrong one is noticed, and the lines before are read.
  EXPECT_EQ(ReadAll({.name = "lines"}, "a\nJos\xE9\n", "UTF-8"),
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
        EXPECT_THAT(ReadAll(format, bytes, encoding),
                    ::testing::ElementsAre(
                        ::testing::Pair("!", ::testing::HasSubstr(kind))));
      }
    }
    EXPECT_EQ(ReadAll({.name = "lines"}, bytes, "bytes"),
              (Entries{{bytes, ""}}));
  }
  EXPECT_EQ(ReadAll({.name = "lines"}, "BZh9"), (Entries{{"BZh9", ""}}));
}

TEST(LineReader, LinesOfAnyLengthComeWhole) {
  Random random(TestSeed());
  std::string text;
  std::vector<std::string> expected;
  for (int i = 0; i < 200; ++i) {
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
  LineReader lines(fileno(file), "in",
                   {.encoding = "bytes", .returns_are_text = true});
  for (const std::string& line : expected) {
    ASSERT_EQ(*lines.Next({.bytes = 1'000'000}), LineReader::Found::kLine);
    ASSERT_EQ(lines.line(), line);
  }
  EXPECT_EQ(*lines.Next({.bytes = 1'000'000}), LineReader::Found::kEnd);
  EXPECT_EQ(lines.bytes_read(), text.size());
  std::fclose(file);
}

}  // namespace
}  // namespace lissom::tools::line_reader_test
