// What the command line takes from the file OPTIONS.
#include "src/tools/cli/saved_options.h"

#include <cstddef>
#include <map>
#include <string>

#include "db/filename.h"
#include "db/options/saved_text.h"
#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"

namespace lissom::tools::saved_options_test {
namespace {

using Sizes = std::map<std::string, size_t>;

// The manifest of an older release, which has no settings.
ManifestState OldManifest() {
  ManifestState manifest;
  manifest.families.push_back({.id = 1, .name = "other"});
  return manifest;
}

// Returns nothing if the options are the default ones.
Sizes SavedBlobSizes(FileSystem& files, const std::string& directory) {
  const Options options =
      ReadStoredOptions(files, directory, OldManifest()).options;
  Sizes sizes = {{"default", options.min_blob_size}};
  for (const auto& [name, its] : options.column_families) {
    sizes[name] = its.min_blob_size;
  }
  std::erase_if(sizes, [](const auto& size) {
    return size.second == Options::kAutoBlobSize;
  });
  return sizes;
}

Sizes SizesIn(const std::string& text) {
  MemoryFileSystem files;
  EXPECT_OK(files.CreateDirectory("/db"));
  EXPECT_OK(files.SetBytes(OptionsFileName("/db"), text));
  return SavedBlobSizes(files, "/db");
}

TEST(SavedBlobSizes, AreReadBesideObjectsThatOnlyTheUsersProgramHas) {
  EXPECT_EQ(
      SizesIn(std::string(kOldOptionsHeading) + "comparator = my.Order\n"
                                                "min_blob_size = 16\n"
                                                "[family \"other\"]\n"
                                                "merge_operator = my.Sum\n"
                                                "min_blob_size = 0\n"),
      (Sizes{{"default", 16}, {"other", 0}}));
}

TEST(SavedBlobSizes, AreUnknownIfTheFileIsMissingDamagedOrForeign) {
  MemoryFileSystem empty;
  EXPECT_EQ(SavedBlobSizes(empty, "/db"), Sizes{});
  const std::string heading(kOldOptionsHeading);
  for (const std::string& text :
       {std::string("# Not by lissom.\nmin_blob_size = 16\n"),
        heading + "min_blob_size = 16",  // It may have been 1600.
        heading + "min_blob_size = many\n", heading + "block_size = 4096\n"}) {
    EXPECT_EQ(SizesIn(text), Sizes{}) << text;
  }
}

TEST(StoredOptions, AFamilyWithoutSettingsIsOnlyTunedLikeTheDefaultOne) {
  MemoryFileSystem files;
  ASSERT_OK(files.CreateDirectory("/db"));
  ASSERT_OK(
      files.SetBytes(OptionsFileName("/db"), std::string(kOldOptionsHeading) +
                                                 "block_size = 8192\n"
                                                 "expire_after = 1h\n"
                                                 "min_blob_size = 16\n"
                                                 "[family \"dropped\"]\n"));
  const StoredOptions stored = ReadStoredOptions(files, "/db", OldManifest());
  ASSERT_OK(stored.error);
  EXPECT_EQ(stored.options.expire_after, absl::Hours(1));
  ASSERT_EQ(stored.options.column_families.size(), 1u);
  const ColumnFamilyOptions& other = stored.options.column_families.at("other");
  EXPECT_EQ(other.block_size, 8192u);
  EXPECT_EQ(other.expire_after, absl::ZeroDuration());
  EXPECT_EQ(other.min_blob_size, Options::kAutoBlobSize);
}

TEST(DumpedSettings, KeepTheCompressionAndReadThatOfOlderDumps) {
  for (const Compression level : {Compression::Auto(), Compression::Frames()}) {
    ColumnFamilyOptions options;
    options.compression = {Compression::None(), level};
    EXPECT_EQ(SettingsOfDump(DumpedSettings(options)).value().compression,
              options.compression);
  }
  EXPECT_EQ(SettingsOfDump("compression = auto\n").value().compression.back(),
            Compression::Frames());
}

}  // namespace
}  // namespace lissom::tools::saved_options_test
