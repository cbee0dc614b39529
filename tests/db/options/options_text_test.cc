#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "db/options/saved_text.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/compaction_filter.h"
#include "lissom/options.h"
#include "tests/support/by_length.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::options_text_test {
namespace {

using ::testing::HasSubstr;

class NoFilters final : public CompactionFilterFactory {
 public:
  std::unique_ptr<CompactionFilter> Create(
      const CompactionFilter::Context&) override {
    return nullptr;
  }
};

// Every option that ToText writes, and none with its default.
constexpr std::string_view kEveryOption = R"(wal_recovery_mode = absolute
memory_budget = 1 GiB
max_open_files = 100
max_background_jobs = 3
statistics_level = off
keep_wal_bytes = 5
map_wal = true
map_tables = true
max_space_bytes = 18446744073709551615
max_total_wal_size = 7 MiB
max_subcompactions = 8
comparator = "lissom.ReverseBytewiseComparator"
merge_operator = "lissom.Max"
compaction_filter_factory = none
prefix_extractor = fixed:9
expire_after = 0
memtable_rep = skip_list
block_cache_size = 10 MiB
write_buffer_size = 11 MiB
max_write_buffer_number = 12
block_size = 13 KiB
compression = zstd:-2, auto, none, zstd:3:16 KiB
filter_policy = bloom:14.5
target_file_size_base = 15 GiB
max_bytes_for_level_base = 16 TiB
max_bytes_for_level_multiplier = 3.3333333333333335
level0_file_num_compaction_trigger = 17
level0_slowdown_writes_trigger = 18
level0_stop_writes_trigger = 19
soft_pending_compaction_bytes_limit = 20 PiB
hard_pending_compaction_bytes_limit = 21 PiB
ttl = 22h0.5s
max_tombstone_age = 25h
min_blob_size = 24 KiB
adaptive_compaction = false
disable_auto_compactions = true

[family "sessions"]
merge_operator = none
expire_after = 23m
)";

TEST(OptionsText, EachNameSetsItsOwnField) {
  const absl::StatusOr<Options> read = Options::FromText(kEveryOption);
  ASSERT_OK(read);
  const Options& o = *read;
  EXPECT_EQ(o.ToText(), kEveryOption);
  int row = 0;
  for (const bool is_right :
       {o.wal_recovery_mode == WalRecoveryMode::kAbsolute,
        o.memory_budget == 1u << 30,
        o.max_open_files == 100,
        o.max_background_jobs == 3,
        o.statistics_level == StatisticsLevel::kOff,
        o.keep_wal_bytes == 5,
        o.map_wal,
        o.map_tables,
        o.max_space_bytes == UINT64_MAX,
        o.max_total_wal_size == 7 << 20,
        o.max_subcompactions == 8,
        o.prefix_extractor.length() == 9,
        o.memtable_rep == MemtableRep::kSkipList,
        o.block_cache_size == 10u << 20,
        o.write_buffer_size == 11u << 20,
        o.max_write_buffer_number == 12,
        o.block_size == 13 << 10,
        o.compression[1] == Compression::Auto(),
        o.compression.back() == Compression::Zstd(3, 16 << 10),
        o.target_file_size_base == uint64_t{15} << 30,
        o.max_bytes_for_level_base == uint64_t{16} << 40,
        o.max_bytes_for_level_multiplier == 10.0 / 3,
        o.level0_file_num_compaction_trigger == 17,
        o.level0_slowdown_writes_trigger == 18,
        o.level0_stop_writes_trigger == 19,
        o.soft_pending_compaction_bytes_limit == uint64_t{20} << 50,
        o.ttl == absl::Hours(22) + absl::Milliseconds(500),
        o.max_tombstone_age == absl::Hours(25),
        o.min_blob_size == 24 << 10,
        !o.adaptive_compaction,
        o.disable_auto_compactions,
        o.column_families.at("sessions").expire_after == absl::Minutes(23),
        o.column_families.at("sessions").block_size == 13 << 10}) {
    EXPECT_TRUE(is_right) << "row " << row;
    ++row;
  }
}

TEST(OptionsText, TellsAutoFromTheDefaultOfEarlierReleases) {
  EXPECT_THAT(Options().ToText(),
              HasSubstr("\ncompression = auto, auto, auto\n"));
  const std::string earlier = "\ncompression = none, none, zstd:-1\n";
  EXPECT_THAT(Options::FromText(earlier)->ToText(), HasSubstr(earlier));
}

TEST(OptionsText, MaxSubcompactionsIsAutoUnlessItIsANumber) {
  EXPECT_THAT(Options().ToText(), HasSubstr("\nmax_subcompactions = auto\n"));
  const auto one = Options::FromText("max_subcompactions = 1");
  ASSERT_OK(one);
  EXPECT_THAT(one->ToText(), HasSubstr("\nmax_subcompactions = 1\n"));
  const auto again = Options::FromText("max_subcompactions = auto", *one);
  ASSERT_OK(again);
  EXPECT_EQ(again->max_subcompactions, Options::kAutoSubcompactions);
}

TEST(OptionsText, MinBlobSizeIsAutoUnlessItIsANumber) {
  EXPECT_THAT(Options().ToText(), HasSubstr("\nmin_blob_size = auto\n"));
  const absl::StatusOr<Options> off = Options::FromText("min_blob_size = 0");
  ASSERT_OK(off);
  EXPECT_EQ(off->min_blob_size, 0u);
  EXPECT_THAT(off->ToText(), HasSubstr("\nmin_blob_size = 0\n"));
  const auto on = Options::FromText("min_blob_size = auto", *off);
  ASSERT_OK(on);
  EXPECT_EQ(on->min_blob_size, Options::kAutoBlobSize);
  EXPECT_OK(on->Validate());
  EXPECT_EQ(Options::FromText("min_blob_size = auto 1").status().code(),
            absl::StatusCode::kInvalidArgument);
}

TEST(OptionsText, ReadsTextAsPeopleSaveIt) {
  for (const char* const text :
       {"block_size=8192\nttl=90", "block_size = 8K\rttl = 1m 30s\r",
        "\357\273\277block_size = 8 KiB\r\n\r\nttl = 1m30s\r\n",
        "# \"a comment\n; another\n \tblock_size\t=\t8kib # why\nttl=90s#\n\n",
        "block_size = 1K\nttl = 1.5m\nblock_size = 8.192 KB"}) {
    const absl::StatusOr<Options> read = Options::FromText(text);
    ASSERT_OK(read) << text << read.status();
    EXPECT_EQ(read->block_size, 8192) << text;
    EXPECT_EQ(read->ttl, absl::Seconds(90)) << text;
  }
  EXPECT_EQ(Options::FromText("")->ToText(), Options().ToText());
  const auto read = Options::FromText(
      "[ family  a b ] # why\nttl = 1\n[family \"#\"]\n[family a b]\n");
  ASSERT_OK(read);
  EXPECT_EQ(read->column_families.at("a b").ttl, absl::Seconds(1));
  EXPECT_EQ(read->column_families.at("#").ttl, absl::ZeroDuration());
}

TEST(OptionsText, ANameMayHaveAnyBytes) {
  Options options;
  std::string all;
  for (int byte = 0; byte < 256; ++byte) {
    all += static_cast<char>(byte);
    options.column_families[all.substr(all.size() - 1)].block_size = 512;
  }
  options.column_families[all + "\\x41\"]"].block_size = 1024;
  const absl::StatusOr<Options> read = Options::FromText(options.ToText());
  ASSERT_OK(read);
  EXPECT_EQ(read->column_families.size(), 257u);
  for (const auto& [name, family] : options.column_families) {
    EXPECT_EQ(read->column_families.at(name).block_size, family.block_size);
  }
}

TEST(OptionsText, RefusesWhatItDoesNotUnderstand) {
  const struct {
    std::string text;
    const char* message;
  } cases[] = {
      {"\r\n\r\nwrite_bufer_size = 1M",
       "line 3: no option \"write_bufer_size\"; the closest match is "
       "write_buffer_size"},
      {std::string(100'000, 'x') + "=1", "the closest match is"},
      {"block_size 4096", "is not NAME = VALUE"},
      {"block_size =", "block_size takes a size"},
      {"block_size = -1", "takes a size"},
      {"block_size = 4 KiB 2", "takes a size"},
      {std::string("block_size = 4096\0", 18), "takes a size"},
      {"max_space_bytes = 18446744073709551616", "takes a size"},
      {"max_space_bytes = 16384 P", "takes a size"},
      {"max_open_files = 4294967396", "takes a whole number"},
      {"disable_auto_compactions = maybe", "takes true or false"},
      {"ttl = 3 days", "takes a time"},
      {"compression = none,", "takes a list"},
      {"compression = auto:1", "takes a list"},
      {"compression = none,none,none,none,none,none,none,none", "takes a list"},
      {"filter_policy = bloom", "takes none or bloom:BITS"},
      {"memtable_rep = hash", "takes tree or skip_list"},
      {"comparator = test.ByLength", "the object in the base options"},
      {"compaction_filter_factory = custom", "if the base options have one"},
      {"clock = system", "only a program can set"},
      {"[DBOptions]", "is not [family \"NAME\"]"},
      {"[family \"a]", "is not [family"},
      {"[family \"\\x4\"]", "is not [family"},
      {"[family \"\"]", "must have 1 to 1024 bytes"},
      {"[family default]", "must not name the default column family"},
      {"[family a]\nmax_open_files = 99", "of the whole database"},
      {"\xff\xfet", "UTF-16"},
      {"block_size = 1", "block_size must be 512 bytes"},
      {"max_bytes_for_level_multiplier = nan", "must be 2 to 100"},
      {"expire_after = -1s", "expire_after must not be negative"},
      {"expire_after = -1s", "expire_after must not be negative"},
      {"expire_after = 1\n[family a]\nmerge_operator = lissom.Max",
       "a: options: expire_after must not be set together with a merge"},
      {"prefix_extractor = fixed:2M", "prefix_extractor must have a length"},
  };
  for (const auto& c : cases) {
    const absl::Status status = Options::FromText(c.text).status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << c.message;
    EXPECT_THAT(std::string(status.message()), HasSubstr(c.message));
  }
}

TEST(OptionsText, ObjectsOfTheUserComeFromTheBase) {
  Options base;
  base.compaction_filter_factory = std::make_shared<NoFilters>();
  ColumnFamilyOptions& own = base.column_families["own"];
  own.comparator = std::make_shared<ByLength>();
  own.compaction_filter_factory = std::make_shared<NoFilters>();
  Options saved = base;
  saved.block_size = saved.column_families["own"].block_size = 512;
  saved.column_families["plain"] = {};
  const absl::StatusOr<Options> read = Options::FromText(saved.ToText(), base);
  ASSERT_OK(read);
  EXPECT_EQ(read->ToText(), saved.ToText());
  EXPECT_TRUE(read->column_families.at("own").compaction_filter_factory ==
              own.compaction_filter_factory);

  // The filter of the default family must not remove the values of another.
  own.compaction_filter_factory = nullptr;
  EXPECT_EQ(Options::FromText(saved.ToText(), base).status().code(),
            absl::StatusCode::kInvalidArgument);
  EXPECT_THAT(
      Options::FromText("[family own]\nprefix_extractor = fixed:1", base)
          .status()
          .ToString(),
      HasSubstr("needs one of the two built-in comparators"));
}

TEST(OptionsText, DamagedTextIsRefusedOrGivesValidOptions) {
  Random random(TestSeed());
  constexpr std::string_view kBytes = "\"\\#=[]:,. \r\n\xff-9xK";
  int valid = 0;
  int refused = 0;
  for (int i = 0; i < 600; ++i) {
    std::string text(kEveryOption);
    text[random.Uniform(text.size())] = kBytes[random.Uniform(kBytes.size())];
    if (random.OneIn(2)) text.resize(random.Uniform(text.size()));
    const absl::StatusOr<Options> read = Options::FromText(text);
    if (absl::IsInvalidArgument(read.status())) {
      ++refused;
      continue;
    }
    ASSERT_OK(read);
    ++valid;
    const absl::StatusOr<Options> again = Options::FromText(read->ToText());
    ASSERT_OK(again) << again.status() << text;
    ASSERT_EQ(again->ToText(), read->ToText()) << text;
  }
  EXPECT_GE(valid, 5);  // About 30 are usual.
  EXPECT_GE(refused, 300);
}

TEST(SavedText, AutoMeansFramesOnlyBelowTheOldHeading) {
  const std::string text =
      "compression = auto, frames\n"
      "[family \"frames\"]\n"
      "compression = none, frames\n";
  const std::string old = std::string(kOldOptionsHeading) +
                          "; auto = with packed values\n"
                          "compression = auto, frames\n"
                          "[family \"frames\"]\n"
                          "compression = none, auto\n";
  EXPECT_THAT(Options::FromText(text)->ToText(), HasSubstr("= auto, frames\n"));
  for (const std::string& file : {old, std::string(kOptionsHeading) + text}) {
    for (const char* const added : {"", "compression = auto"}) {
      EXPECT_EQ(Options::FromText(file + added)->ToText(),
                Options::FromText(text + added)->ToText());
    }
  }
}

}  // namespace
}  // namespace lissom::options_text_test
