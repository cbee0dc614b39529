#include "src/distributed/server/process.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "util/strings.h"

namespace lissom::server {

// The second number in the file is the resident size in pages.
uint64_t ResidentBytes() {
  const int file = open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
  if (file < 0) return 0;
  char text[128] = {};
  const bool has_text = read(file, text, sizeof(text) - 1) > 0;
  close(file);
  const char* const second = has_text ? std::strchr(text, ' ') : nullptr;
  if (second == nullptr) return 0;
  return std::strtoull(second, nullptr, 10) *
         static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
}

absl::Status NotifyServiceManager(std::string_view address,
                                  std::string_view state) {
  if (address.empty()) return absl::OkStatus();
  sockaddr_un to = {};
  to.sun_family = AF_UNIX;
  if ((address[0] != '/' && address[0] != '@') ||
      address.size() >= sizeof(to.sun_path)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "NOTIFY_SOCKET is not a local socket: \"", Escape(address), "\""));
  }
  address.copy(to.sun_path, address.size());
  if (address[0] == '@') to.sun_path[0] = '\0';
  const auto size =
      static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + address.size());
  const int from = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  // When a machine boots, the manager's queue may be full for a moment.
  const timeval limit = {.tv_sec = 10, .tv_usec = 0};
  const bool is_sent =
      from >= 0 &&
      setsockopt(from, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)) == 0 &&
      sendto(from, state.data(), state.size(), MSG_NOSIGNAL,
             reinterpret_cast<const sockaddr*>(&to), size) >= 0;
  const int error = errno;
  if (from >= 0) close(from);
  if (is_sent) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(
      "cannot notify the service manager at ", PrintableText(address), ": ",
      std::generic_category().message(error)));
}

}  // namespace lissom::server
