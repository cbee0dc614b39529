// The metrics of one server of a cluster, for Prometheus. They describe this
// server, and the cluster as it sees it. They have no samples for each other
// server, so their number grows only in proportion to the cluster.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_STATUS_MEMBER_METRICS_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_STATUS_MEMBER_METRICS_H_

#include "lissom/metrics.h"
#include "src/distributed/member/cluster_status.h"
#include "src/distributed/member/member.h"
#include "src/distributed/member/status/prometheus.h"

namespace lissom {

// Writes all of them. `passes_probe` is false while the caller's own check
// finds the server not ready. Without `names_keys`, it leaves out the metric
// that has the names of large keys.
void WriteMemberMetrics(Member& member, PrometheusText& out,
                        bool passes_probe = true, bool names_keys = true);

// Its parts, for tests.
void WriteClusterMetrics(const ClusterStatus& status, PrometheusText& out,
                         bool passes_probe = true);
void WriteEngineMetrics(const Metrics& engine, PrometheusText& out);

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_STATUS_MEMBER_METRICS_H_
