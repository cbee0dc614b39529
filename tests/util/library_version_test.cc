// The version is written down once, in lissom/version.h. The files that must
// repeat it are compared with it here.
#include <fstream>
#include <sstream>
#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/version.h"

namespace lissom::library_version_test {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

#if LISSOM_VERSION_NUMBER < LISSOM_MAKE_VERSION(0, 4, 0)
#error "The preprocessor must be able to compare versions."
#endif

std::string SourceFile(const std::string& name) {
  std::ostringstream text;
  text << std::ifstream(LISSOM_SOURCE_DIR "/" + name).rdbuf();
  return text.str();
}

TEST(LibraryVersion, IsThatOfTheHeaderAndOfTheBuild) {
  EXPECT_EQ(LibraryVersion(), LISSOM_VERSION);
  EXPECT_EQ(LibraryVersion(), LISSOM_PROJECT_VERSION);
  EXPECT_EQ(LibraryVersion(),
            absl::StrCat(LISSOM_VERSION_MAJOR, ".", LISSOM_VERSION_MINOR, ".",
                         LISSOM_VERSION_PATCH));
  EXPECT_EQ(LibraryVersionNumber(), LISSOM_VERSION_NUMBER);
}

TEST(LibraryVersion, ALaterOneHasALargerNumber) {
  EXPECT_EQ(LISSOM_MAKE_VERSION(1, 2, 3), 1002003);
  EXPECT_LT(LISSOM_MAKE_VERSION(0, 4, 999), LISSOM_MAKE_VERSION(0, 5, 0));
  EXPECT_LT(LISSOM_MAKE_VERSION(0, 999, 999), LISSOM_MAKE_VERSION(1, 0, 0));
}

TEST(LibraryVersion, HasASectionInTheChangelog) {
  EXPECT_THAT(SourceFile("CHANGELOG.md"), HasSubstr("\n## " LISSOM_VERSION));
}

TEST(LibraryVersion, IsThatOfTheDebianPackages) {
  EXPECT_THAT(SourceFile("cmake/debian/changelog"),
              StartsWith("lissom (" LISSOM_VERSION ")"));
}

TEST(LibraryVersion, IsThatOfTheJar) {
  for (const char* name : {"src/java/pom.xml", "examples/java/first/pom.xml",
                           "examples/java/streams/pom.xml", "docs/java.md"}) {
    EXPECT_THAT(SourceFile(name), HasSubstr(">" LISSOM_VERSION "<")) << name;
  }
  EXPECT_THAT(SourceFile("docs/java.md"),
              HasSubstr("lissom-rocksdbjni:" LISSOM_VERSION));
}

}  // namespace
}  // namespace lissom::library_version_test
