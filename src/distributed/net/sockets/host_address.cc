#include "src/distributed/net/sockets/host_address.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "src/distributed/net/sockets/numeric_address.h"
#include "util/strings.h"

namespace lissom {
namespace {

// The names of containers may have underscores.
bool IsDnsLabel(absl::string_view label) {
  constexpr size_t kMaxLabelBytes = 63;
  return !label.empty() && label.size() <= kMaxLabelBytes &&
         label.front() != '-' && label.back() != '-' &&
         std::all_of(label.begin(), label.end(), [](char c) {
           return absl::ascii_isalnum(c) || c == '-' || c == '_';
         });
}

// The resolver reads 127.1 and 0x7f000001 as IP addresses, so the last label
// must not be a number. Requires: `name` is in lower case.
bool IsDnsName(absl::string_view name) {
  // With a port, it must fit into the 255 bytes that a handshake allows.
  constexpr size_t kMaxNameBytes = 249;
  if (name.size() > kMaxNameBytes) return false;
  absl::ConsumeSuffix(&name, ".");
  absl::string_view last;
  for (const absl::string_view label : absl::StrSplit(name, '.')) {
    if (!IsDnsLabel(label)) return false;
    last = label;
  }
  const bool is_hex = absl::ConsumePrefix(&last, "0x");
  return last.find_first_not_of(is_hex ? "0123456789abcdef" : "0123456789") !=
         absl::string_view::npos;
}

}  // namespace

absl::StatusOr<HostAddress> HostAddress::Parse(std::string_view text) {
  const size_t colon = std::min(text.rfind(':'), text.size());
  std::string name = absl::AsciiStrToLower(ToAbsl(text.substr(0, colon)));
  // The port of a name has the same form as any other.
  const absl::StatusOr<NumericAddress> port = NumericAddress::Parse(
      absl::StrCat("127.0.0.1", ToAbsl(text.substr(colon))));
  if (port.ok() && IsDnsName(name)) {
    const Reach reach =
        name == "localhost" ? Reach::kThisMachine : Reach::kUnknown;
    return HostAddress{
        .host = std::move(name), .port = port->port, .reach = reach};
  }
  if (!NumericAddress::ParseToListen(text).ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat("\"", Escape(text),
                     "\" is not an IP address or a name with a port, such as "
                     "127.0.0.1:6379, [::1]:6379 or db-1.example.org:6379"));
  }
  const absl::StatusOr<NumericAddress> numeric = NumericAddress::Parse(text);
  if (!numeric.ok()) return numeric.status();
  return HostAddress{
      .host = numeric->host,
      .port = numeric->port,
      .reach = numeric->loopback ? Reach::kThisMachine : Reach::kOthers};
}

std::string HostAddress::ToString() const {
  return NumericAddress{.host = host, .port = port}.ToString();
}

}  // namespace lissom
