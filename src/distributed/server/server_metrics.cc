#include "src/distributed/server/server_metrics.h"

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "lissom/version.h"
#include "src/distributed/server/process.h"

namespace lissom::server {
namespace {

void WriteCommandTimes(const CommandStats::Totals& totals,
                       PrometheusText& out) {
  out.Begin("lissom_command_seconds", PrometheusText::Type::kHistogram,
            "The time from reading a command on keys to having its answer.");
  uint64_t count = 0;
  for (size_t i = 0; i < CommandStats::kBuckets; ++i) {
    count += totals.buckets[i];
    const std::string bound =
        i + 1 == CommandStats::kBuckets
            ? "+Inf"
            : absl::StrCat(static_cast<double>(CommandStats::kBucketMicros[i]) /
                           1e6);
    out.Add({{"le", bound}}, count, "_bucket");
  }
  out.Add({}, PrometheusText::Seconds(totals.bucket_micros), "_sum");
  out.Add({}, count, "_count");
}

}  // namespace

void WriteServerMetrics(const CommandStats::Totals& totals,
                        PrometheusText& out) {
  using Type = PrometheusText::Type;
  out.Begin("lissom_build_info", Type::kGauge, "The version of lissomd.");
  out.Add({{"version", LISSOM_VERSION}}, 1);
  out.Gauge("process_resident_memory_bytes", "Memory of the process in RAM.",
            ResidentBytes());
  out.Gauge("lissom_clients", "Clients that are connected.", totals.clients);
  out.Begin("lissom_commands_total", Type::kCounter, "Commands that were run.");
  for (const CommandStats::Row& row : totals.rows) {
    out.Add({{"command", row.command}}, row.calls);
  }
  out.Begin("lissom_errors_total", Type::kCounter,
            "Errors that clients got, by their first word.");
  for (const auto& [kind, count] : totals.errors) {
    out.Add({{"kind", kind}}, count);
  }
  WriteCommandTimes(totals, out);
}

}  // namespace lissom::server
