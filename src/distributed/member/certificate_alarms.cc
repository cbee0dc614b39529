#include "src/distributed/member/certificate_alarms.h"

#include "absl/strings/str_cat.h"

namespace lissom {

std::vector<Alarm> FindCertificateAlarms(const net::TlsContext& tls,
                                         absl::Time now) {
  constexpr absl::Duration kNotice = absl::Hours(30 * 24);
  const net::TlsContext::Ends ends = tls.ends();
  std::vector<Alarm> alarms;
  const auto check = [&](const char* file, absl::Time end, const char* cure) {
    if (end - now > kNotice) return;
    const bool is_over = now >= end;
    alarms.push_back(
        {.name = is_over && now >= ends.needed ? "certificate_expired"
                                               : "certificate_expiring",
         .text = absl::StrCat("a certificate in ", tls.directory(), "/", file,
                              is_over ? " expired on " : " expires on ",
                              absl::FormatTime("%Y-%m-%d at %H:%M UTC", end,
                                               absl::UTCTimeZone())),
         .advice = absl::StrCat(cure,
                                "; then send SIGHUP to this server, or "
                                "call ReloadCertificates")});
  };
  check("tls.crt", ends.own,
        "put a new certificate there; lissomd --make-certificates creates one");
  check("ca.crt", ends.authorities,
        "change to a new authority, and remove the old one from that file");
  return alarms;
}

}  // namespace lissom
