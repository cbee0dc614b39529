// CertificateWatch raises alarms about the certificates of this server and of
// the authorities that it trusts: from 30 days before one expires. It also logs
// them, because no client can ask a server whose certificate has expired.
//
// Threads: thread-safe, but only the owner may call Start and Stop.
#ifndef LISSOM_SRC_MEMBER_CERTIFICATE_WATCH_H_
#define LISSOM_SRC_MEMBER_CERTIFICATE_WATCH_H_

#include <string>
#include <thread>
#include <vector>

#include "absl/time/time.h"
#include "lissom/clock.h"
#include "lissom/logger.h"
#include "src/member/cluster_status.h"
#include "src/net/tls/tls_context.h"
#include "util/mutex.h"

namespace lissom {

class CertificateWatch {
 public:
  // The arguments outlive it.
  CertificateWatch(const net::TlsContext& tls, Clock& clock, Logger& log)
      : tls_(tls), clock_(clock), log_(log) {}
  ~CertificateWatch() { Stop(); }
  CertificateWatch(const CertificateWatch&) = delete;
  CertificateWatch& operator=(const CertificateWatch&) = delete;

  // Returns at most one alarm for each file, as it was last read. They name no
  // server. certificate_expired means that others now refuse this server. If
  // it does not need an expired certificate, that stays certificate_expiring.
  std::vector<Alarm> Alarms() const;

  // Logs the alarms if they have changed, and again after a day.
  void LogAlarms();

  // Between these two a thread calls LogAlarms every second.
  void Start();
  void Stop();

 private:
  void Run();

  const net::TlsContext& tls_;
  Clock& clock_;
  Logger& log_;

  Mutex mu_;
  CondVar stops_;
  bool is_stopped_ ABSL_GUARDED_BY(mu_) = false;
  std::vector<std::string> logged_ ABSL_GUARDED_BY(mu_);
  absl::Duration logged_at_ ABSL_GUARDED_BY(mu_);
  std::thread thread_;
};

}  // namespace lissom

#endif  // LISSOM_SRC_MEMBER_CERTIFICATE_WATCH_H_
