#include "src/member/numeric_address.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>
#include <optional>
#include <system_error>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "util/strings.h"

namespace lissom {
namespace {

struct Host {
  std::string text;
  bool loopback = false;
};

Host HostOf(const in_addr& address) {
  std::array<char, INET_ADDRSTRLEN> text;
  inet_ntop(AF_INET, &address, text.data(), text.size());
  const uint32_t bits = ntohl(address.s_addr);
  return {.text = text.data(), .loopback = bits >> 24 == IN_LOOPBACKNET};
}

Host HostOf(const in6_addr& address) {
  if (IN6_IS_ADDR_V4MAPPED(&address)) {  // ::ffff:127.0.0.1
    in_addr inner = {};
    std::memcpy(&inner, &address.s6_addr[12], sizeof inner);
    return HostOf(inner);
  }
  std::array<char, INET6_ADDRSTRLEN> text;
  inet_ntop(AF_INET6, &address, text.data(), text.size());
  return {.text = text.data(), .loopback = IN6_IS_ADDR_LOOPBACK(&address) != 0};
}

// Returns nullopt if `text` is not an address.
std::optional<Host> ParseHost(std::string_view text) {
  if (text.starts_with('[') && text.ends_with(']')) {
    in6_addr address = {};
    const std::string inner(text.substr(1, text.size() - 2));
    if (inet_pton(AF_INET6, inner.c_str(), &address) != 1) return std::nullopt;
    return HostOf(address);
  }
  in_addr address = {};
  if (inet_pton(AF_INET, std::string(text).c_str(), &address) != 1) {
    return std::nullopt;
  }
  return HostOf(address);
}

std::optional<uint16_t> ParsePort(std::string_view text) {
  uint16_t port = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, port);
  if (error != std::errc() || stop != end) return std::nullopt;
  return port;
}

absl::StatusOr<NumericAddress> ParseAnyNumeric(std::string_view text) {
  const size_t colon = std::min(text.rfind(':'), text.size());
  const std::optional<Host> host = ParseHost(text.substr(0, colon));
  const std::optional<uint16_t> port =
      ParsePort(text.substr(std::min(colon + 1, text.size())));
  // C functions would not see what follows a NUL.
  const bool has_nul = text.find('\0') != std::string_view::npos;
  if (!host.has_value() || !port.has_value() || has_nul) {
    return absl::InvalidArgumentError(
        absl::StrCat("\"", Escape(text),
                     "\" is not a numeric IP address with a port, such as "
                     "127.0.0.1:6379 or [::1]:6379"));
  }
  return NumericAddress{
      .host = host->text, .port = *port, .loopback = host->loopback};
}

}  // namespace

absl::StatusOr<NumericAddress> NumericAddress::Parse(std::string_view text) {
  absl::StatusOr<NumericAddress> address = ParseAnyNumeric(text);
  if (!address.ok() || !address->IsWildcard()) return address;
  return absl::InvalidArgumentError(absl::StrCat(
      address->host,
      " stands for all addresses of a machine, and other servers cannot "
      "connect to it: advertise the name or address that they use"));
}

absl::StatusOr<NumericAddress> NumericAddress::ParseToListen(
    std::string_view text) {
  if (!absl::StartsWithIgnoreCase(ToAbsl(text), "localhost:")) {
    return ParseAnyNumeric(text);
  }
  return ParseAnyNumeric(
      absl::StrCat("127.0.0.1", ToAbsl(text.substr(text.find(':')))));
}

std::string NumericAddress::ToString() const {
  const bool has_colons = host.find(':') != std::string::npos;
  return has_colons ? absl::StrCat("[", host, "]:", port)
                    : absl::StrCat(host, ":", port);
}

}  // namespace lissom
