#include "src/distributed/net/sockets/numeric_address.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <charconv>
#include <optional>
#include <system_error>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "src/distributed/net/sockets/address.h"
#include "util/strings.h"

namespace lissom {
namespace {

// Returns the host in canonical form, or nullopt if it is not an IP address.
std::optional<std::string> ParseHost(const net::AddressParts& parts) {
  const std::string host(parts.host);
  const int family = parts.has_brackets ? AF_INET6 : AF_INET;
  in6_addr address = {};
  if (inet_pton(family, host.c_str(), &address) != 1) return std::nullopt;
  // inet_pton accepts only one spelling of each IPv4 address.
  return family == AF_INET ? host : net::HostText(address);
}

std::optional<uint16_t> ParsePort(std::string_view text) {
  uint16_t port = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, port);
  if (error != std::errc() || stop != end) return std::nullopt;
  return port;
}

absl::StatusOr<NumericAddress> ParseAnyNumeric(std::string_view text) {
  const net::AddressParts parts = net::SplitAddress(text);
  const std::optional<std::string> host = ParseHost(parts);
  const std::optional<uint16_t> port = ParsePort(parts.port);
  // C functions would not see what follows a NUL.
  const bool has_nul = text.find('\0') != std::string_view::npos;
  if (!host.has_value() || !port.has_value() || has_nul) {
    return absl::InvalidArgumentError(
        absl::StrCat("\"", Escape(text),
                     "\" is not a numeric IP address with a port, such as "
                     "127.0.0.1:6379 or [::1]:6379"));
  }
  return NumericAddress{
      .host = *host,
      .port = *port,
      .loopback = host->starts_with("127.") || *host == "::1"};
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
  return net::JoinAddress(host, port);
}

}  // namespace lissom
