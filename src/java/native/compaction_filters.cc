// The two compaction filters that Java programs can have. Each compaction asks
// Java for a FilterRule, and then decides most values without Java. If Java
// throws, the compaction fails and changes nothing.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "lissom/compaction_filter.h"
#include "src/java/native/java_method.h"
#include "src/rocksdb/options/options.h"
#include "util/binding_filter.h"

namespace lissom::java {
namespace {

class EmptyValueFilter final : public CompactionFilter {
 public:
  Decision Filter(std::string_view /*key*/, std::string_view value,
                  std::string* /*new_value*/) override {
    return value.empty() ? Decision::kRemove : Decision::kKeep;
  }
};

// A value of Flink has the time of its last access, in eight bytes with the
// highest first. In a list each element has one, and the oldest comes first.
class ExpiredStateFilter final : public OperandAwareFilter {
 public:
  ExpiredStateFilter(jobject rule, const std::vector<int64_t>& settings)
      : ask_time_(rule, "now"),
        ask_list_(rule, "expiredBytes"),
        time_offset_(static_cast<size_t>(settings.at(0))),
        ttl_(settings.at(1)),
        values_per_time_(settings.at(2)),
        element_bytes_(settings.at(3)) {}

  Decision Filter(std::string_view /*key*/, std::string_view value,
                  std::string* new_value) override {
    if (values_left_ <= 0) {
      now_ = ask_time_();
      values_left_ = std::max<int64_t>(values_per_time_, 1);
    }
    --values_left_;
    const size_t expired = BeginsExpired(value) ? ExpiredBytes(value) : 0;
    if (expired == 0) return Decision::kKeep;
    if (expired >= value.size()) return Decision::kRemove;
    *new_value = value.substr(expired);
    return Decision::kChangeValue;
  }

  // Flink appends to a list with merges, and each operand is a list itself.
  bool FiltersOperands() const override { return element_bytes_ != 0; }
  Decision FilterOperand(std::string_view key, std::string_view operand,
                         std::string* new_operand) override {
    return Filter(key, operand, new_operand);
  }

 private:
  bool BeginsExpired(std::string_view value) const {
    if (value.size() < time_offset_ + sizeof(int64_t)) return false;
    uint64_t time = 0;
    for (const char byte : value.substr(time_offset_, sizeof(time))) {
      time = time << 8 | static_cast<uint8_t>(byte);
    }
    int64_t end = 0;
    if (__builtin_add_overflow(static_cast<int64_t>(time), ttl_, &end)) {
      end = INT64_MAX;
    }
    return end <= now_;
  }

  size_t ExpiredBytes(std::string_view value) const {
    if (element_bytes_ == 0) return value.size();
    if (element_bytes_ < 0) {
      return static_cast<size_t>(std::max(ask_list_(Bytes(value), now_), 0));
    }
    size_t expired = 0;
    while (expired < value.size() && BeginsExpired(value.substr(expired))) {
      expired += static_cast<size_t>(element_bytes_);
    }
    return expired;
  }

  const JavaMethod<int64_t()> ask_time_;
  const JavaMethod<int(Bytes, int64_t)> ask_list_;
  const size_t time_offset_;
  const int64_t ttl_;
  const int64_t values_per_time_;
  const int64_t element_bytes_;  // 0: it is no list. Negative: they vary.
  int64_t now_ = 0;
  int64_t values_left_ = 0;  // Until Java is asked for the time again.
};

class JavaFilterFactory final : public CompactionFilterFactory {
 public:
  explicit JavaFilterFactory(jobject source)
      : ask_rule_(source, "ruleForCompaction") {}

  std::unique_ptr<CompactionFilter> Create(
      const CompactionFilter::Context& context) override {
    const GlobalReference rule =
        ask_rule_(BindingFilterContext::Of(context).is_full, context.manual);
    if (rule == nullptr) return nullptr;
    const std::vector<int64_t> settings =
        JavaMethod<std::vector<int64_t>()>(rule.get(), "settings")();
    if (settings.empty()) return std::make_unique<EmptyValueFilter>();
    return std::make_unique<ExpiredStateFilter>(rule.get(), settings);
  }
  bool IgnoresSnapshots() const override { return true; }

 private:
  const JavaMethod<GlobalReference(bool, bool)> ask_rule_;
};

void AttachFilter(jobject source, rocksdb_options_t* options) {
  options->filter_factory = std::make_shared<JavaFilterFactory>(source);
}

const Natives kFilterNatives("AbstractCompactionFilter",
                             {Native<AttachFilter>("attach")});

}  // namespace
}  // namespace lissom::java
