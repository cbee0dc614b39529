// Does the manual name every command of the table?
#include <fstream>
#include <sstream>
#include <string>

#include "gtest/gtest.h"
#include "src/distributed/server/context/command_info.h"

namespace lissom::server::command_table_test {
namespace {

TEST(CommandTable, TheManualNamesEveryCommand) {
  std::ostringstream text;
  text << std::ifstream(LISSOM_SOURCE_DIR "/docs/cluster/commands.md").rdbuf();
  const std::string page = text.str();
  std::string missing;
  for (const CommandInfo& command : AllCommands()) {
    const std::string name = TypedName(command);
    // For the other subcommands the page refers to HELP.
    if (name.find(' ') != std::string::npos && command.on_keys == nullptr &&
        !name.starts_with("LISSOM ")) {
      continue;
    }
    const std::string start = std::string("`").append(name);
    if (page.find(start + "`") == std::string::npos &&
        page.find(start + " ") == std::string::npos) {
      missing.append(name).append(", ");
    }
  }
  EXPECT_GT(AllCommands().size(), 150u);
  EXPECT_EQ(missing, "");
}

}  // namespace
}  // namespace lissom::server::command_table_test
