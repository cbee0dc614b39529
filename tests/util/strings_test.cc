#include "util/strings.h"

#include <optional>
#include <string>

#include "gtest/gtest.h"

namespace lissom::strings_test {
namespace {

TEST(Escape, ShowsAnyBytesAsPrintableOnes) {
  EXPECT_EQ(Escape(""), "");
  EXPECT_EQ(Escape("user 7~"), "user 7~");
  EXPECT_EQ(Escape(std::string_view("\0\n\x7f\xff", 4)),
            "\\x00\\x0a\\x7f\\xff");
  EXPECT_EQ(Escape("a\\x00"), "a\\x5cx00");  // So that nothing reads two ways.
}

TEST(Escape, CutsWhatIsLong) {
  EXPECT_EQ(Escape("abc", 3), "abc");
  EXPECT_EQ(Escape("abcd", 3), "abc...");
  EXPECT_EQ(Escape("abcd", 0), "...");
  EXPECT_EQ(Escape(std::string(65, 'x')), std::string(64, 'x') + "...");
}

TEST(PrintableText, KeepsTextAndShowsAllElseAsHex) {
  EXPECT_EQ(PrintableText(""), "");
  EXPECT_EQ(PrintableText("/srv/b\\c/größe/数/😀"), "/srv/b\\c/größe/数/😀");
  EXPECT_EQ(PrintableText("a\x1b[2J\nb\x7f"), "a\\x1b[2J\\x0ab\\x7f");
  EXPECT_EQ(PrintableText("gr\xf6\xdf"), "gr\\xf6\\xdf");  // ISO 8859-1.
  EXPECT_EQ(PrintableText("\xc2\x9b"), "\\xc2\\x9b");  // A control character.
  EXPECT_EQ(PrintableText("\xc2\xa0"), "\xc2\xa0");
}

TEST(TakeUtf8, TakesWellFormedCharactersOnly) {
  std::string_view text = "aé€😀";
  for (const uint32_t code : {0x61u, 0xe9u, 0x20acu, 0x1f600u}) {
    EXPECT_EQ(TakeUtf8(&text), code);
  }
  EXPECT_TRUE(text.empty());
  for (const std::string_view wrong :
       {"\x80", "\xc0\xaf", "\xc1\xbf", "\xc3", "\xc3z", "\xe0\x9f\xbf",
        "\xe2\x82", "\xed\xa0\x80", "\xf0\x8f\xbf\xbf", "\xf4\x90\x80\x80",
        "\xf5\x80\x80\x80", "\xff"}) {
    std::string_view rest = wrong;
    EXPECT_EQ(TakeUtf8(&rest), std::nullopt) << Escape(wrong);
    EXPECT_EQ(rest, wrong.substr(1));
  }
}

TEST(Strings, CrossTheBridgeToAbseilAndBack) {
  const std::string_view bytes("a\0b", 3);
  EXPECT_EQ(ToAbsl(bytes).size(), 3u);
  EXPECT_EQ(ToStd(ToAbsl(bytes)), bytes);
  EXPECT_EQ(ToStd(ToAbsl({})), "");
}

TEST(BytesText, HasOneDecimalAndTheUnitThatFits) {
  constexpr uint64_t kKiB = 1024;
  EXPECT_EQ(BytesText(0), "0 B");
  EXPECT_EQ(BytesText(1023), "1023 B");
  EXPECT_EQ(BytesText(kKiB), "1.0 KiB");
  EXPECT_EQ(BytesText(kKiB * 3 / 2), "1.5 KiB");
  EXPECT_EQ(BytesText(kKiB * kKiB - 1), "1.0 MiB");  // Not 1024.0 KiB.
  EXPECT_EQ(BytesText(64 * kKiB * kKiB), "64.0 MiB");
  EXPECT_EQ(BytesText(1000 * kKiB * kKiB * kKiB), "1000.0 GiB");
  EXPECT_EQ(BytesText(UINT64_MAX), "16.0 EiB");
}

TEST(BytesText, CanCountInPowersOfTen) {
  EXPECT_EQ(BytesText(999, ByteUnits::kPowersOfTen), "999 B");
  EXPECT_EQ(BytesText(1500, ByteUnits::kPowersOfTen), "1.5 KB");
  EXPECT_EQ(BytesText(51'100'000, ByteUnits::kPowersOfTen), "51.1 MB");
  EXPECT_EQ(BytesText(2'340'000'000, ByteUnits::kPowersOfTen), "2.34 GB");
}

TEST(DurationText, HasTheUnitThatFits) {
  EXPECT_EQ(DurationText(absl::ZeroDuration()), "0 ns");
  EXPECT_EQ(DurationText(absl::Nanoseconds(999)), "999 ns");
  EXPECT_EQ(DurationText(absl::Nanoseconds(1250)), "1.2 us");
  EXPECT_EQ(DurationText(absl::Nanoseconds(999'990)), "1.0 ms");
  EXPECT_EQ(DurationText(absl::Milliseconds(34)), "34.0 ms");
  EXPECT_EQ(DurationText(absl::Milliseconds(7100)), "7.1 s");
  EXPECT_EQ(DurationText(absl::Hours(2)), "7200 s");
  EXPECT_EQ(DurationText(absl::InfiniteDuration()), "inf s");
  EXPECT_EQ(DurationText(-absl::Seconds(1)), "-1000000000 ns");
}

TEST(HexByte, ReadsTheFirstTwoDigits) {
  EXPECT_EQ(HexByte("61 and more"), 'a');
}

TEST(BytesOfUnit, KnowsPowersOfTwoAndOfTen) {
  EXPECT_EQ(BytesOfUnit(""), 1u);
  EXPECT_EQ(BytesOfUnit("b"), 1u);
  EXPECT_EQ(BytesOfUnit("k"), 1024u);
  EXPECT_EQ(BytesOfUnit("MB"), 1'000'000u);
  EXPECT_EQ(BytesOfUnit("PiB"), uint64_t{1} << 50);
  for (const char* bad : {"Mi", "iB", "E", "KBs", " K"}) {
    EXPECT_EQ(BytesOfUnit(bad), 0u) << bad;
  }
}

}  // namespace
}  // namespace lissom::strings_test
