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

Sizes SavedBlobSizes(FileSystem& files, const std::string& directory) {
  const auto saved = SavedSettings(files, directory);
  if (!saved.ok() || !saved->has_value()) return {};
  Sizes sizes = {{"default", (*saved)->min_blob_size}};
  for (const auto& [name, its] : (*saved)->column_families) {
    sizes[name] = its.min_blob_size;
  }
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
