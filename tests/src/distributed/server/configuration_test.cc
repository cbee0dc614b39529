#include "src/distributed/server/configuration.h"

#include <string>

#include "gtest/gtest.h"
#include "src/distributed/server/lissomd_options.h"
#include "tests/support/expect_ok.h"
#include "tests/support/temporary_directory.h"

namespace lissom::server::configuration_test {
namespace {

TEST(Configuration, IsReadHoweverItWasSaved) {
  const TemporaryDirectory files("configuration_test");
  for (const char* const text : {
           "dir = /a b\nenable-debug\nmemory = 1.5GiB\n",
           "\uFEFFdir=/a b\r\n\r\nenable_debug=yes\r\nmemory 1536M",
           "# Notes\r  --dir\t'/a b' # Here\renable-debug true\rmemory 1.5 "
           "Gi\r",
           "dir \"/a b\"\nenable-debug # On\nspare = no\nmemory = 1.5g  # "
           "Half\n",
       }) {
    const auto line = ParseCommandLine({"--config", files.Write("conf", text)});
    ASSERT_OK(line) << text << line.status();
    EXPECT_EQ(line->options.member.directory, "/a b");
    EXPECT_TRUE(line->options.debug);
    EXPECT_EQ(line->options.member.db.memory_budget, 1536u << 20);
  }
}

TEST(Configuration, TheCommandLineOverridesIt) {
  const TemporaryDirectory files("configuration_test");
  const std::string path = files.Write(
      "conf", "dir a\nrack \"#7\"\ndc north\nmax-disk 2GB\nfile-mode 640");
  const auto line =
      ParseCommandLine({"--dir", "b", "--config=" + path, "--dc=south"});
  ASSERT_OK(line);
  const MemberOptions& member = line->options.member;
  EXPECT_EQ(member.directory, "b");
  EXPECT_EQ(member.rack, "#7");
  EXPECT_EQ(member.data_center, "south");
  EXPECT_EQ(member.db.max_space_bytes, 2'000'000'000u);
  EXPECT_EQ(member.db.file_mode, 0640);
}

}  // namespace
}  // namespace lissom::server::configuration_test
