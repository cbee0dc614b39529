#include "src/rocksdb/missing_operator.h"

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "lissom/status.h"

namespace lissom::rocksdb_c {
namespace {

class MissingOperator final : public MergeOperator {
 public:
  explicit MissingOperator(std::string name) : name_(std::move(name)) {}

  bool FullMerge(const Input& /*input*/,
                 std::string* /*result*/) const override {
    return false;
  }
  std::string_view Name() const override { return name_; }

 private:
  const std::string name_;
};

// Returns the name of a family as lissom's messages have it.
std::string AsInMessage(std::string_view name) {
  constexpr size_t kMaxBytes = 64;
  std::string text;
  for (const char c : name.substr(0, kMaxBytes)) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte >= ' ' && byte <= '~' && byte != '\\') {
      text += c;
    } else {
      absl::StrAppend(&text, "\\x", absl::Hex(byte, absl::kZeroPad2));
    }
  }
  return name.size() > kMaxBytes ? text + "..." : text;
}

}  // namespace

// Only the message says which family it is, and what its operator was called.
bool ReplaceMissingOperator(const absl::Status& status, Options& options) {
  absl::string_view message = status.message();
  if (DetailOf(status).value_or(ErrorDetail()).kind !=
          ErrorKind::kMergeOperator ||
      !absl::ConsumeSuffix(&message,
                           ", and is opened without a merge operator")) {
    return false;
  }
  const auto replace = [&](const std::string& which, ColumnFamilyOptions& its) {
    const std::string before = ": " + which + "has data of the merge operator ";
    const size_t found = message.find(before);
    if (found == absl::string_view::npos || its.merge_operator != nullptr ||
        its.expire_after != absl::ZeroDuration()) {
      return false;
    }
    its.merge_operator = std::make_shared<MissingOperator>(
        std::string(message.substr(found + before.size())));
    return true;
  };
  for (auto& [name, its] : options.column_families) {
    if (replace("column family " + AsInMessage(name) + " ", its)) return true;
  }
  return replace("", options);
}

}  // namespace lissom::rocksdb_c
