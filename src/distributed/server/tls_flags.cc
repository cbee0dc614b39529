#include "src/distributed/server/tls_flags.h"

#include <algorithm>
#include <cstdio>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "lissom/clock.h"
#include "src/distributed/net/tls/certificates.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::server {

absl::Status ParseTls(const Flags& flags, LissomdOptions* options) {
  if (!flags.names.empty() || !flags.valid_days.empty()) {
    return UsageError(flags.names.empty() ? "--valid-days" : "--names",
                      "it needs --make-certificates");
  }
  if (flags.tls_dir.empty() &&
      (flags.allow_plain_links || flags.allow_plain_clients)) {
    return UsageError(flags.allow_plain_links ? "--allow-plain-links"
                                              : "--allow-plain-clients",
                      "it needs --tls-dir");
  }
  options->member.tls = {.directory = flags.tls_dir,
                         .allow_plain_links = flags.allow_plain_links};
  options->allow_plain_clients = flags.allow_plain_clients;
  return absl::OkStatus();
}

absl::StatusOr<std::string> RunMakeCertificates(const Flags& flags) {
  if (flags.names.empty()) {
    return UsageError("--make-certificates",
                      "name the servers, as in --names db1,db2,db3");
  }
  net::CertificateOrder order = {.directory = flags.make_certificates,
                                 .now = Clock::System()->Now()};
  if (!flags.valid_days.empty()) {
    constexpr int kMaxDays = 20 * 365;  // The life of an authority.
    int days = 0;
    if (!absl::SimpleAtoi(flags.valid_days, &days) || days < 1 ||
        days > kMaxDays) {
      return UsageError(
          "--valid-days",
          absl::StrCat("\"", Escape(flags.valid_days),
                       "\" is not a whole number from 1 to ", kMaxDays));
    }
    order.lifetime = days * absl::Hours(24);
  }
  for (const absl::string_view server : absl::StrSplit(flags.names, ',')) {
    const std::vector<std::string> names = absl::StrSplit(server, '+');
    order.servers.push_back(names);
  }
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> paths,
                          net::MakeCertificates(order));
  if (std::ranges::count(paths, order.directory + "/ca.key") != 0) {
    std::fputs("lissomd: made a new authority, which no server trusts yet\n",
               stderr);
  }
  return absl::StrJoin(paths, "\n") + "\n";
}

}  // namespace lissom::server
