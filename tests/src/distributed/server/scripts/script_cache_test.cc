// It also tests script.cc.
#include "src/distributed/server/scripts/script_cache.h"

#include <memory>
#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "src/distributed/server/scripts/script.h"

namespace lissom::scripts::script_cache_test {
namespace {

std::shared_ptr<const Script> Numbered(int number) {
  return ParseScript(std::string(1000, ' ') + std::to_string(number)).value();
}

TEST(Script, HasItsHashAsItsNameAndKeepsItsLineNumbers) {
  EXPECT_EQ(Sha1Hex("abc"), "a9993e364706816aba3e25717850c26c9cd0d89d");
  const std::string text = "#!lua flags=allow-oom,no-writes\nreturn 1";
  const std::shared_ptr<const Script> script = ParseScript(text).value();
  EXPECT_EQ(script->sha, Sha1Hex(text));
  EXPECT_EQ(script->code, "\nreturn 1");
  EXPECT_TRUE(script->no_writes);
}

TEST(Script, AWrongFirstLineOrSizeIsRefused) {
  const std::pair<std::string, std::string> cases[] = {
      {"#!lua", "ERR Invalid script shebang"},
      {"#!py\n", "ERR Unexpected engine in script shebang: #!py"},
      {"#!lua a=b\n", "ERR Unknown lua shebang option: a=b"},
      {"#!lua flags=x\n", "ERR Unexpected flag in script shebang: x"},
      {std::string(kMaxScriptBytes + 1, ' '),
       "ERR a script may have at most 1 MiB"}};
  for (const auto& [text, error] : cases) {
    EXPECT_EQ(std::string(ParseScript(text).status().message()), error);
  }
}

TEST(ScriptCache, DropsTheLeastRecentlyUsedButNoLoadedScriptForOthers) {
  ScriptCache cache(10'000);
  cache.Add(Numbered(0), /*is_loaded=*/true);
  cache.Add(Numbered(0), /*is_loaded=*/false);
  for (int i = 1; i < 100; ++i) {
    cache.Add(Numbered(i), /*is_loaded=*/false);
    ASSERT_NE(cache.Find(Numbered(1)->sha), nullptr);
  }
  const auto known = [&] {
    std::string numbers;
    for (const int i : {0, 1, 2, 80, 99}) {
      if (cache.Find(Numbered(i)->sha) != nullptr)
        numbers += " " + std::to_string(i);
    }
    return numbers;
  };
  EXPECT_EQ(known(), " 0 1 99");
  cache.Remove(Numbered(1)->sha);
  EXPECT_EQ(known(), " 0 99");
  cache.Clear();
  EXPECT_EQ(known(), "");
}

}  // namespace
}  // namespace lissom::scripts::script_cache_test
