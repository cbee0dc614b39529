#include "src/tools/arguments.h"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace lissom::tools::arguments_test {
namespace {

using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ParseKind = ArgumentParser::Result::Kind;

TEST(ArgumentParser, GivesVariablesTheirValues) {
  std::string format;
  std::optional<std::string> from;
  std::vector<std::string> files;
  size_t count = 0;
  double seconds = 0;
  bool force = false;
  ArgumentParser parser("program", "Does it.");
  Arguments arguments = parser.arguments();
  arguments.AddOption("-f,--format", format, "");
  arguments.AddOption("--from", from, "");
  arguments.AddOption("FILE", files, "");
  arguments.AddOption("--count", count, "");
  arguments.AddOption("--seconds", seconds, "");
  arguments.AddFlag("--force", force, "");
  const auto result = parser.Parse(
      {"-f", "csv", "--count=3", "--seconds", "0.5", "--force", "a", "b"});
  ASSERT_EQ(result.kind, ParseKind::kAccepted) << result.text;
  EXPECT_EQ(format, "csv");
  EXPECT_FALSE(from.has_value());
  EXPECT_THAT(files, ElementsAre("a", "b"));
  EXPECT_EQ(count, 3u);
  EXPECT_EQ(seconds, 0.5);
  EXPECT_TRUE(force);

  const ArgumentInfo info = arguments.List().at(1);  // Behind --help.
  EXPECT_EQ(info.name, "--format");
  EXPECT_EQ(info.all_names, "-f,--format");
  EXPECT_THAT(info.values, ElementsAre("csv"));
  EXPECT_TRUE(arguments.NeedsValue("-f"));
  EXPECT_FALSE(arguments.NeedsValue("--force"));
  EXPECT_FALSE(arguments.Has("--other"));
}

TEST(ArgumentParser, AnswersHelpAndVersion) {
  std::string listen = "here";
  ArgumentParser parser("program", "Does it.");
  parser.AddVersion("program 1.0");
  parser.arguments()
      .AddOption("--listen", listen, "Where.")
      .ValueName("ADDRESS")
      .ShowDefault();
  const auto help = parser.Parse({"--help"});
  EXPECT_EQ(help.kind, ParseKind::kAnswered);
  EXPECT_THAT(help.text, HasSubstr("--listen ADDRESS=here"));
  EXPECT_EQ(parser.Parse({"--version"}).text, "program 1.0\n");
}

TEST(ArgumentParser, RefusesWrongCalls) {
  std::string directory;
  ArgumentParser parser("program", "Does it.");
  Arguments arguments = parser.arguments();
  arguments.AddOption("--dir", directory, "").Required();
  arguments.AddOptionCallback(
      "--odd",
      [](const std::string& value) {
        return absl::InvalidArgumentError(value + " is even");
      },
      "");
  const auto result = parser.Parse({});
  EXPECT_EQ(result.kind, ParseKind::kRefused);
  EXPECT_EQ(result.text, "--dir is required");
  EXPECT_NE(result.exit_code, 0);
  EXPECT_EQ(parser.Parse({"--dir=d", "--odd=2"}).text, "--odd: 2 is even");
  EXPECT_EQ(parser.Parse({"--dir=d", "more"}).kind, ParseKind::kRefused);
  EXPECT_THAT(arguments.Unexpected(), ElementsAre("more"));
}

TEST(ArgumentParser, ChoosesOneVerb) {
  std::string chosen;
  bool reverse = false;
  ArgumentParser parser("program", "Does it.");
  parser.RequireVerb("Exit codes.");
  parser.AddVerb("get", "Gets.", [&chosen] { chosen = "get"; });
  parser.AddVerb("scan", "Scans.", [&chosen] { chosen = "scan"; })
      .AddFlag("--reverse", reverse, "");
  EXPECT_FALSE(parser.FindVerb("put").has_value());
  EXPECT_EQ(parser.Parse({}).kind, ParseKind::kRefused);
  EXPECT_THAT(parser.Parse({"get", "--help"}).text, EndsWith("Exit codes.\n"));

  EXPECT_EQ(parser.Parse({"scan", "--reverse=2"}).kind, ParseKind::kRefused);
  EXPECT_EQ(parser.GivenVerb().value().name(), "scan");
  EXPECT_EQ(chosen, "");

  EXPECT_EQ(parser.Parse({"scan", "--reverse"}).kind, ParseKind::kAccepted);
  EXPECT_EQ(chosen, "scan");
  EXPECT_TRUE(reverse);
}

}  // namespace
}  // namespace lissom::tools::arguments_test
