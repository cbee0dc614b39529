// Makes the certificates of a cluster:
//
//   DIR/ca.crt, ca.key                    the authority
//   DIR/NAME/ca.crt, tls.crt, tls.key     for each server:
//   TlsOptions::directory
//
// The keys are on the curve P-256, and only their owner can read them.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_TLS_CERTIFICATES_H_
#define LISSOM_SRC_DISTRIBUTED_NET_TLS_CERTIFICATES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace lissom::net {

struct CertificateOrder {
  std::string directory = {};  // It is created if it is missing.
  // For each server the DNS names and IP addresses by which clients reach it.
  // The first one also names its folder. Later ones may begin with "*.".
  // localhost, 127.0.0.1 and ::1 are added.
  std::vector<std::vector<std::string>> servers = {};
  absl::Time now = {};
  // Of the servers' certificates. A new authority always lasts 20 years.
  // Apple's systems refuse a server whose certificate is valid for over 825
  // days.
  absl::Duration lifetime = absl::Hours(800 * 24);
};

// Uses the authority in the directory, or creates one if there is none. Returns
// the paths that it has created. It never overwrites a file, and after an error
// it has removed what it created.
// kInvalidArgument: a name is invalid, a server's folder exists, or the
// authority is incomplete, damaged or expired, or is missing beside the
// certificates of servers. Other codes: an I/O error.
absl::StatusOr<std::vector<std::string>> MakeCertificates(
    const CertificateOrder& order);

}  // namespace lissom::net

#endif  // LISSOM_SRC_DISTRIBUTED_NET_TLS_CERTIFICATES_H_
