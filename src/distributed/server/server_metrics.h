// The metrics that lissomd has in addition to those of member_metrics.h: its
// version, its memory, and the commands of its clients.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_SERVER_METRICS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_SERVER_METRICS_H_

#include "src/distributed/member/status/prometheus.h"
#include "src/distributed/server/context/command_stats.h"

namespace lissom::server {

void WriteServerMetrics(const CommandStats::Totals& totals,
                        PrometheusText& out);

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_SERVER_METRICS_H_
