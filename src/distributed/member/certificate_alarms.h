// The alarms about the certificates of this server and of the authorities that
// it trusts: from 30 days before one expires.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_CERTIFICATE_ALARMS_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_CERTIFICATE_ALARMS_H_

#include <vector>

#include "absl/time/time.h"
#include "src/distributed/member/cluster_status.h"
#include "src/distributed/net/tls/tls_context.h"

namespace lissom {

// Returns at most one alarm for each file, as it was last read. They name no
// server. certificate_expired means that others now refuse this server. If it
// does not need an expired certificate, that stays certificate_expiring.
std::vector<Alarm> FindCertificateAlarms(const net::TlsContext& tls,
                                         absl::Time now);

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_CERTIFICATE_ALARMS_H_
