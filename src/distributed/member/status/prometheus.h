// PrometheusText writes metrics in the text format of Prometheus, version
// 0.0.4.
//
//   text.Begin("lissom_servers", Type::kGauge, "Servers, by their state.");
//   text.Add({{"state", "up"}}, 3);
//
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_STATUS_PROMETHEUS_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_STATUS_PROMETHEUS_H_

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"

namespace lissom {

class PrometheusText {
 public:
  enum class Type : uint8_t { kCounter, kGauge, kHistogram };
  // Names and values. A value may have any bytes.
  using Labels =
      std::initializer_list<std::pair<const char*, std::string_view>>;

  // Begins a metric. Requires: `name` is new, and `help` is one line without
  // backslashes.
  void Begin(const char* name, Type type, const char* help);
  // Adds a sample to the metric that was begun last. `suffix` follows its name,
  // as "_bucket" does in a histogram.
  void Add(Labels labels, const absl::AlphaNum& value, const char* suffix = "");

  // These write a metric with one sample.
  void Counter(const char* name, const char* help, const absl::AlphaNum& value);
  void Gauge(const char* name, const char* help, const absl::AlphaNum& value);

  // Keeps all digits. AlphaNum would round a double to six.
  static std::string Seconds(uint64_t micros);

  const std::string& text() const { return text_; }

 private:
  const char* name_ = "";
  std::string text_;
};

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_STATUS_PROMETHEUS_H_
