#include "src/distributed/member/status/prometheus.h"

#include <cstddef>

#include "absl/strings/str_replace.h"
#include "util/strings.h"

namespace lissom {

void PrometheusText::Begin(const char* name, Type type, const char* help) {
  constexpr const char* kTypes[] = {"counter", "gauge", "histogram"};
  name_ = name;
  absl::StrAppend(&text_, "# HELP ", name, " ", help, "\n# TYPE ", name, " ",
                  kTypes[static_cast<size_t>(type)], "\n");
}

void PrometheusText::Add(Labels labels, const absl::AlphaNum& value,
                         const char* suffix) {
  absl::StrAppend(&text_, name_, suffix);
  const char* separator = "{";
  for (const auto& [name, bytes] : labels) {
    // Prometheus refuses all metrics if one label is not UTF-8. PrintableText
    // also removes the line ends.
    absl::StrAppend(&text_, std::exchange(separator, ","), name, "=\"",
                    absl::StrReplaceAll(PrintableText(bytes),
                                        {{"\\", "\\\\"}, {"\"", "\\\""}}),
                    "\"");
  }
  absl::StrAppend(&text_, labels.size() == 0 ? " " : "} ", value, "\n");
}

void PrometheusText::Counter(const char* name, const char* help,
                             const absl::AlphaNum& value) {
  Begin(name, Type::kCounter, help);
  Add({}, value);
}

void PrometheusText::Gauge(const char* name, const char* help,
                           const absl::AlphaNum& value) {
  Begin(name, Type::kGauge, help);
  Add({}, value);
}

std::string PrometheusText::Seconds(uint64_t micros) {
  return absl::StrCat(micros / 1'000'000, ".",
                      absl::Dec(micros % 1'000'000, absl::kZeroPad6));
}

}  // namespace lissom
