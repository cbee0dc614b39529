// Do the links of all Markdown files lead somewhere, and do the reference pages
// name everything that they are about?
#include <algorithm>
#include <cctype>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace lissom::pages_test {
namespace {

namespace fs = std::filesystem;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using Texts = std::vector<std::string>;

constexpr size_t kNowhere = std::string::npos;

fs::path Root() { return LISSOM_SOURCE_DIR; }

// `path` is absolute, or relative to the root of the sources.
std::string Read(const fs::path& path) {
  std::ifstream file(Root() / path);
  EXPECT_TRUE(file.is_open()) << path;
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

Texts Lines(const std::string& text) {
  Texts lines;
  std::istringstream stream(text);
  for (std::string line; std::getline(stream, line);) lines.push_back(line);
  return lines;
}

// Each piece of `text` between a `begin` and the next `end`.
Texts Between(const std::string& text, const std::string& begin,
              const std::string& end) {
  Texts pieces;
  size_t at = text.find(begin);
  while (at != kNowhere) {
    at += begin.size();
    const size_t stop = text.find(end, at);
    if (stop == kNowhere) break;
    pieces.push_back(text.substr(at, stop - at));
    at = text.find(begin, stop + end.size());
  }
  return pieces;
}

// --- Links -------------------------------------------------------------------

// All Markdown files, except those in hidden folders and build directories.
std::vector<fs::path> Pages() {
  std::vector<fs::path> pages;
  for (auto it = fs::recursive_directory_iterator(Root());
       it != fs::recursive_directory_iterator(); ++it) {
    const fs::path& path = it->path();
    if (path.extension() == ".md") pages.push_back(path);
    if (it->is_directory() &&
        (path == Root() / "build" || path.filename().string()[0] == '.' ||
         fs::exists(path / "CMakeCache.txt"))) {
      it.disable_recursion_pending();
    }
  }
  return pages;
}

// The lines of a page that are not in a fenced block of code.
Texts Prose(const std::string& page) {
  Texts prose;
  bool in_block = false;
  for (const std::string& line : Lines(page)) {
    const size_t indent = line.find_first_not_of(' ');
    if (indent != kNowhere && line.compare(indent, 3, "```") == 0) {
      in_block = !in_block;
    } else if (!in_block) {
      prose.push_back(line);
    }
  }
  return prose;
}

// The targets of [text](target) and of "[name]: target".
Texts Links(const std::string& page) {
  Texts links;
  bool in_code = false;
  for (const std::string& line : Prose(page)) {
    if (line.empty()) in_code = false;
    std::string text;
    for (const char c : line) {
      if (c == '`') in_code = !in_code;
      if (!in_code) text.push_back(c);
    }
    for (const std::string& link : Between(text, "](", ")")) {
      links.push_back(link);
    }
    const size_t colon = text.find("]: ");
    if (text.starts_with('[') && colon != kNowhere && colon == text.find(']')) {
      links.push_back(text.substr(colon + 3));
    }
  }
  return links;
}

// The anchors that GitHub makes of the headings.
Texts Anchors(const std::string& page) {
  Texts anchors;
  Texts plain;  // Without the numbers that repeated headings get.
  for (const std::string& line : Prose(page)) {
    const size_t level = line.find_first_not_of('#');
    if (level == 0 || level == kNowhere || line[level] != ' ') continue;
    std::string anchor;
    for (const char c : line.substr(level + 1)) {
      const auto byte = static_cast<unsigned char>(c);
      if (std::isalnum(byte) != 0 || c == '-' || c == '_') {
        anchor.push_back(static_cast<char>(std::tolower(byte)));
      } else if (c == ' ') {
        anchor.push_back('-');
      }
    }
    const auto earlier = std::count(plain.begin(), plain.end(), anchor);
    plain.push_back(anchor);
    if (earlier > 0) anchor.append("-").append(std::to_string(earlier));
    anchors.push_back(anchor);
  }
  return anchors;
}

// Whether the file and the heading that a link of `page` names exist.
bool LeadsSomewhere(const fs::path& page, const std::string& link) {
  if (link.find("://") != kNowhere) return true;  // Tests use no network.
  if (link.empty() || link.starts_with('/')) return false;
  const size_t hash = link.find('#');
  const fs::path target =
      hash == 0 ? page : page.parent_path() / link.substr(0, hash);
  if (!fs::exists(target)) return false;
  if (hash == kNowhere) return true;
  const Texts anchors =
      Anchors(Read(fs::is_directory(target) ? target / "README.md" : target));
  return std::count(anchors.begin(), anchors.end(), link.substr(hash + 1)) > 0;
}

TEST(Links, AllLeadSomewhere) {
  size_t count = 0;
  for (const fs::path& page : Pages()) {
    for (const std::string& link : Links(Read(page))) {
      ++count;
      EXPECT_TRUE(LeadsSomewhere(page, link)) << page.string() << ": " << link;
    }
  }
  EXPECT_GT(count, 100u);
}

TEST(Links, AreFoundOutsideOfCode) {
  EXPECT_THAT(Links("[a](one) `f[0](no)` ![`b`](two#x)\n```\n[c](no)\n```\n"
                    "[d\ne](three)\n[f]: four\n"),
              ElementsAre("one", "two#x", "three", "four"));
}

TEST(Links, AnchorsAreThoseOfGitHub) {
  EXPECT_THAT(Anchors("# `a_b`, C-d\n```\n# no\n```\n#no\n## E\n### E\n"),
              ElementsAre("a_b-c-d", "e", "e-1"));
}

TEST(Links, AMissingFileOrHeadingIsNoticed) {
  const fs::path page = Root() / "README.md";
  EXPECT_TRUE(LeadsSomewhere(page, "docs/guide.md#guide"));
  EXPECT_FALSE(LeadsSomewhere(page, "docs/guide.md#absent"));
  EXPECT_FALSE(LeadsSomewhere(page, "docs/absent.md"));
  EXPECT_FALSE(LeadsSomewhere(page, "#absent"));
}

// --- Reference pages ---------------------------------------------------------

// The names that the page at `path` does not show at the beginning of `code`.
Texts MissingIn(const std::string& path, const Texts& names) {
  EXPECT_THAT(names, ::testing::Not(IsEmpty())) << path;
  const std::string page = Read(path);
  Texts missing;
  for (const std::string& name : names) {
    const std::string start = std::string("`").append(name);
    if (page.find(start + "`") == kNowhere &&
        page.find(start + " ") == kNowhere) {
      missing.push_back(name);
    }
  }
  return missing;
}

// The fields of a struct, or the values of an enum, whose body is `body`.
Texts Members(const std::string& body) {
  Texts members;
  for (std::string line : Lines(body)) {
    const size_t end =
        std::min({line.find(" ="), line.find(';'), line.find("//")});
    if (line.find_first_not_of(' ') != 2 || end == 2) continue;
    line = line.substr(0, end);
    const bool is_function_or_type = line.find_first_of("({}") != kNowhere;
    if (!is_function_or_type)
      members.push_back(line.substr(line.rfind(' ') + 1));
  }
  return members;
}

TEST(Reference, NamesEveryOption) {
  Texts fields;
  for (const std::string& body :
       Between(Read("include/lissom/options.h"), "\nstruct ", "\n};")) {
    if (body.starts_with("KeyRange")) continue;
    for (const std::string& field : Members(body)) fields.push_back(field);
  }
  EXPECT_GT(fields.size(), 50u);
  EXPECT_THAT(MissingIn("docs/options.md", fields), IsEmpty());
}

TEST(Reference, NamesEveryKindOfError) {
  const Texts kinds = Members(
      Between(Read("include/lissom/status.h"), "enum class ErrorKind", "};")
          .at(0));
  EXPECT_THAT(MissingIn("docs/errors.md", kinds), IsEmpty());
}

// A block without a name would not run, so it counts as missing if its page
// has named blocks.
TEST(Reference, TheTestOfTheGuideIncludesEveryBlock) {
  Texts blocks;
  for (const auto& file : fs::directory_iterator(Root() / "docs")) {
    if (file.path().extension() != ".md") continue;
    const std::string page = Read(file.path());
    if (!page.contains("```cpp ")) continue;
    for (const char* fence : {"```cpp", "```ini"}) {
      for (std::string& name : Between(page, fence, "\n")) {
        blocks.push_back(name.erase(0, 1));
      }
    }
  }
  EXPECT_THAT(blocks, ::testing::UnorderedElementsAreArray(
                          Between(Read("tests/docs/guide_test.cc"),
                                  "#include \"guide/", ".inc")));
}

}  // namespace
}  // namespace lissom::pages_test
