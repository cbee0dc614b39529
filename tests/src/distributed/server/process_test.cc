#include "src/distributed/server/process.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <string>

#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"
#include "tests/support/temporary_directory.h"

namespace lissom::server::process_test {
namespace {

// Binds a socket as a service manager does, and returns what it is told.
std::string NotifyAt(const std::string& address) {
  sockaddr_un own = {};
  own.sun_family = AF_UNIX;
  address.copy(own.sun_path, sizeof(own.sun_path) - 1);
  if (address[0] == '@') own.sun_path[0] = '\0';
  const int manager = socket(AF_UNIX, SOCK_DGRAM, 0);
  if (bind(manager, reinterpret_cast<const sockaddr*>(&own),
           static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) +
                                  address.size())) == 0) {
    EXPECT_EQ(NotifyServiceManager(address, "READY=1"), absl::OkStatus());
  }
  char text[64] = {};
  EXPECT_GT(recv(manager, text, sizeof(text) - 1, MSG_DONTWAIT), 0);
  close(manager);
  return text;
}

TEST(Process, NotifiesTheServiceManager) {
  const TemporaryDirectory files("process_test");
  EXPECT_EQ(NotifyAt(files.path() + "/notify"), "READY=1");
  EXPECT_EQ(NotifyAt("@" + files.path()), "READY=1");
  EXPECT_OK(NotifyServiceManager("", "READY=1"));
  EXPECT_TRUE(absl::IsUnavailable(
      NotifyServiceManager(files.path() + "/missing", "READY=1")));
  EXPECT_TRUE(absl::IsInvalidArgument(NotifyServiceManager("x", "READY=1")));
  EXPECT_TRUE(absl::IsInvalidArgument(NotifyServiceManager(
      files.path() + "/" + std::string(200, 'x'), "READY=1")));
}

TEST(Process, KnowsItsMemory) { EXPECT_GT(ResidentBytes(), 1'000'000u); }

}  // namespace
}  // namespace lissom::server::process_test
