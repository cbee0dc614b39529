#include "src/net/sockets/address.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>

#include <cstring>
#include <limits>
#include <memory>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "util/status_macros.h"

namespace lissom::net {
namespace {

struct HostAndPort {
  std::string host;
  std::string port;
};

// "[::1]:7000" has brackets, since the host has colons.
absl::StatusOr<HostAndPort> SplitAddress(const std::string& address) {
  const size_t colon = address.rfind(':');
  int port = 0;
  if (colon == std::string::npos || colon == 0 ||
      !absl::SimpleAtoi(address.substr(colon + 1), &port) || port < 0 ||
      port > std::numeric_limits<uint16_t>::max()) {
    return absl::InvalidArgumentError(
        absl::StrCat("not an address like HOST:PORT: ", address));
  }
  std::string host = address.substr(0, colon);
  if (host.front() == '[' && host.back() == ']') {
    host = host.substr(1, host.size() - 2);
  }
  return HostAndPort{.host = std::move(host), .port = absl::StrCat(port)};
}

// Appends the addresses to `found`. Returns the result of getaddrinfo.
int FindAddresses(const HostAndPort& wanted, int flags,
                  std::vector<SocketAddress>* found) {
  addrinfo hints = {};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICSERV | flags;
  addrinfo* first = nullptr;
  const int error =
      getaddrinfo(wanted.host.c_str(), wanted.port.c_str(), &hints, &first);
  if (error != 0) return error;
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(first,
                                                             freeaddrinfo);
  for (const addrinfo* each = first; each != nullptr; each = each->ai_next) {
    SocketAddress& address = found->emplace_back();
    address.size = each->ai_addrlen;
    std::memcpy(&address.storage, each->ai_addr, each->ai_addrlen);
  }
  return 0;
}

template <typename Form>
Form InForm(const SocketAddress& address) {
  Form form = {};
  std::memcpy(&form, &address.storage, sizeof form);
  return form;
}

}  // namespace

std::string SocketAddress::host() const {
  char text[INET6_ADDRSTRLEN] = {};
  const in_addr four = InForm<sockaddr_in>(*this).sin_addr;
  const in6_addr six = InForm<sockaddr_in6>(*this).sin6_addr;
  if (storage.ss_family != AF_INET6) {
    inet_ntop(AF_INET, &four, text, sizeof text);
  } else if (IN6_IS_ADDR_V4MAPPED(&six)) {  // It has connected to [::].
    inet_ntop(AF_INET, &six.s6_addr[12], text, sizeof text);
  } else {
    inet_ntop(AF_INET6, &six, text, sizeof text);
  }
  return text;
}

uint16_t SocketAddress::port() const {
  return ntohs(storage.ss_family == AF_INET6
                   ? InForm<sockaddr_in6>(*this).sin6_port
                   : InForm<sockaddr_in>(*this).sin_port);
}

std::string SocketAddress::ToString() const {
  const std::string text = host();
  return text.find(':') == std::string::npos
             ? absl::StrCat(text, ":", port())
             : absl::StrCat("[", text, "]:", port());
}

std::optional<Resolved> ResolveAtOnce(const std::string& address) {
  const absl::StatusOr<HostAndPort> parts = SplitAddress(address);
  if (!parts.ok()) return Resolved(parts.status());
  std::vector<SocketAddress> found;
  if (parts->host == "localhost") {
    FindAddresses({"127.0.0.1", parts->port}, AI_NUMERICHOST, &found);
    FindAddresses({"::1", parts->port}, AI_NUMERICHOST, &found);
  } else {
    FindAddresses(*parts, AI_NUMERICHOST, &found);
  }
  if (found.empty()) return std::nullopt;
  return Resolved(std::move(found));
}

Resolved Resolve(const std::string& address) {
  std::optional<Resolved> known = ResolveAtOnce(address);
  if (known.has_value()) return *std::move(known);
  LISSOM_ASSIGN_OR_RETURN(const HostAndPort parts, SplitAddress(address));
  std::vector<SocketAddress> found;
  const int error = FindAddresses(parts, 0, &found);
  if (error == 0) return found;
  return absl::NotFoundError(absl::StrCat(
      "cannot resolve the name \"", parts.host, "\": ", gai_strerror(error)));
}

}  // namespace lissom::net
