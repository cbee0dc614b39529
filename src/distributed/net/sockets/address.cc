#include "src/distributed/net/sockets/address.h"

#include <arpa/inet.h>
#include <netdb.h>

#include <algorithm>
#include <cstring>
#include <limits>
#include <memory>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::net {
namespace {

struct HostAndPort {
  std::string host;
  std::string port;
};

absl::StatusOr<HostAndPort> ParseAddress(const std::string& address) {
  const AddressParts parts = SplitAddress(address);
  int port = 0;
  if ((parts.host.empty() && !parts.has_brackets) ||
      !absl::SimpleAtoi(ToAbsl(parts.port), &port) || port < 0 ||
      port > std::numeric_limits<uint16_t>::max()) {
    return absl::InvalidArgumentError(
        absl::StrCat("not an address like HOST:PORT: ", address));
  }
  return HostAndPort{std::string(parts.host), absl::StrCat(port)};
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

std::string TextOf(int family, const void* address) {
  char text[INET6_ADDRSTRLEN] = {};
  inet_ntop(family, address, text, sizeof text);
  return text;
}

}  // namespace

AddressParts SplitAddress(std::string_view address) {
  const size_t colon = std::min(address.rfind(':'), address.size());
  const std::string_view host = address.substr(0, colon);
  const bool has_brackets = host.starts_with('[') && host.ends_with(']');
  return {.host = has_brackets ? host.substr(1, host.size() - 2) : host,
          .port = address.substr(std::min(colon + 1, address.size())),
          .has_brackets = has_brackets};
}

std::string JoinAddress(const std::string& host, uint16_t port) {
  return host.find(':') == std::string::npos
             ? absl::StrCat(host, ":", port)
             : absl::StrCat("[", host, "]:", port);
}

std::string HostText(const in6_addr& address) {
  return IN6_IS_ADDR_V4MAPPED(&address) ? TextOf(AF_INET, &address.s6_addr[12])
                                        : TextOf(AF_INET6, &address);
}

std::string SocketAddress::host() const {
  if (storage.ss_family == AF_INET6) {
    return HostText(InForm<sockaddr_in6>(*this).sin6_addr);
  }
  const in_addr address = InForm<sockaddr_in>(*this).sin_addr;
  return TextOf(AF_INET, &address);
}

uint16_t SocketAddress::port() const {
  return ntohs(storage.ss_family == AF_INET6
                   ? InForm<sockaddr_in6>(*this).sin6_port
                   : InForm<sockaddr_in>(*this).sin_port);
}

std::optional<Resolved> ResolveAtOnce(const std::string& address) {
  const absl::StatusOr<HostAndPort> parts = ParseAddress(address);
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
  LISSOM_ASSIGN_OR_RETURN(const HostAndPort parts, ParseAddress(address));
  std::vector<SocketAddress> found;
  const int error = FindAddresses(parts, 0, &found);
  if (error == 0) return found;
  return absl::NotFoundError(absl::StrCat(
      "cannot resolve the name \"", parts.host, "\": ", gai_strerror(error)));
}

}  // namespace lissom::net
