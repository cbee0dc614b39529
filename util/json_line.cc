#include "util/json_line.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "util/strings.h"

namespace lissom {
namespace {

constexpr uint32_t kReplacement = 0xfffd;  // Replaces bytes that are not UTF-8.

void AppendUnit(std::string* to, uint32_t unit) {
  absl::StrAppend(to, "\\u", absl::Hex(unit, absl::kZeroPad4));
}

}  // namespace

void AppendJsonString(std::string* to, std::string_view bytes) {
  *to += '"';
  while (!bytes.empty()) {
    const uint32_t code = TakeUtf8(&bytes).value_or(kReplacement);
    if (code == '"' || code == '\\') {
      *to += '\\';
      *to += static_cast<char>(code);
    } else if (code >= 0x20 && code < 0x7f) {
      *to += static_cast<char>(code);
    } else if (code < 0x10000) {
      AppendUnit(to, code);
    } else {  // A pair of surrogates.
      AppendUnit(to, 0xd800 + ((code - 0x10000) >> 10));
      AppendUnit(to, 0xdc00 + ((code - 0x10000) & 0x3ff));
    }
  }
  *to += '"';
}

JsonLine& JsonLine::Add(std::string_view name,
                        std::span<const uint64_t> values) {
  Name(name);
  absl::StrAppend(&text_, "[", absl::StrJoin(values, ","), "]");
  return *this;
}

}  // namespace lissom
