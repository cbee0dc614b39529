#include "src/distributed/member/api/call_counts.h"

namespace lissom {

void CallCounts::Note(Function function, const absl::Status& result) {
  calls_[static_cast<size_t>(function)].fetch_add(1, std::memory_order_relaxed);
  if (result.ok() || absl::IsNotFound(result)) return;
  errors_[static_cast<size_t>(result.code())].fetch_add(
      1, std::memory_order_relaxed);
}

void CallCounts::Write(PrometheusText& out) const {
  constexpr const char* kNames[kCalls] = {
      "Get",         "Put",        "Delete",         "PutIf",
      "GetVersions", "PutVersion", "DeleteVersions", "TimeToLive",
      "Increment",   "Update"};
  out.Begin("lissom_calls_total", PrometheusText::Type::kCounter,
            "Calls on keys that have ended.");
  for (size_t i = 0; i < kCalls; ++i) {
    out.Add({{"call", kNames[i]}}, calls_[i].load(std::memory_order_relaxed));
  }
  out.Begin("lissom_errors_total", PrometheusText::Type::kCounter,
            "Errors of calls on keys, by their code.");
  for (size_t i = 0; i < kCodes; ++i) {
    const uint64_t count = errors_[i].load(std::memory_order_relaxed);
    if (count == 0) continue;
    out.Add(
        {{"kind", absl::StatusCodeToString(static_cast<absl::StatusCode>(i))}},
        count);
  }
}

}  // namespace lissom
