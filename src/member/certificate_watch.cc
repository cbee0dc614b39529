#include "src/member/certificate_watch.h"

#include <cstddef>

#include "absl/strings/str_cat.h"
#include "util/background_thread.h"
#include "util/guarded.h"

namespace lissom {

std::vector<Alarm> CertificateWatch::Alarms() const {
  constexpr absl::Duration kNotice = absl::Hours(30 * 24);
  const net::TlsContext::Ends ends = tls_.ends();
  const absl::Time now = clock_.Now();
  std::vector<Alarm> alarms;
  const auto check = [&](const char* file, absl::Time end, const char* cure) {
    if (end - now > kNotice) return;
    const bool is_over = now >= end;
    alarms.push_back(
        {.name = is_over && now >= ends.needed ? "certificate_expired"
                                               : "certificate_expiring",
         .text = absl::StrCat("a certificate in ", tls_.directory(), "/", file,
                              is_over ? " expired on " : " expires on ",
                              absl::FormatTime("%Y-%m-%d at %H:%M UTC", end,
                                               absl::UTCTimeZone())),
         .advice = absl::StrCat(cure,
                                "; then send SIGHUP to this server, or "
                                "call ReloadCertificates")});
  };
  check("tls.crt", ends.own,
        "put a new certificate there, which lissomd --make-certificates makes");
  check("ca.crt", ends.authorities,
        "change to a new authority, and remove the old one from that file");
  return alarms;
}

void CertificateWatch::LogAlarms() {
  const std::vector<Alarm> alarms = Alarms();
  std::vector<std::string> lines;
  lines.reserve(alarms.size());
  for (const Alarm& alarm : alarms) {
    lines.push_back(absl::StrCat("ALARM ", alarm.name, ": ", alarm.text, ": ",
                                 alarm.advice));
  }
  const absl::Duration now = clock_.Monotonic();
  {
    MutexLock lock(mu_);
    if (lines == logged_ &&
        (lines.empty() || now - logged_at_ < absl::Hours(24))) {
      return;
    }
    logged_ = lines;
    logged_at_ = now;
  }
  if (lines.empty()) {
    log_.Log(LogLevel::kInfo, "no certificate expires within 30 days any more");
  }
  for (size_t i = 0; i < lines.size(); ++i) {
    log_.Log(alarms[i].name == "certificate_expired" ? LogLevel::kError
                                                     : LogLevel::kWarning,
             lines[i]);
  }
}

void CertificateWatch::Start() {
  thread_ = StartBackgroundThread("lissom-certs", [this] { Run(); });
}

void CertificateWatch::Stop() {
  {
    MutexLock lock(mu_);
    is_stopped_ = true;
    stops_.Signal();
  }
  if (thread_.joinable()) thread_.join();
}

// The wall clock may jump, so the thread cannot sleep until the next alarm.
void CertificateWatch::Run() {
  while (true) {
    Quietly([this] { LogAlarms(); });
    MutexLock lock(mu_);
    if (!is_stopped_) stops_.WaitFor(mu_, absl::Seconds(1));
    if (is_stopped_) return;
  }
}

}  // namespace lissom
