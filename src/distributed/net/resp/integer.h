// Whole numbers as Redis reads them.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_RESP_INTEGER_H_
#define LISSOM_SRC_DISTRIBUTED_NET_RESP_INTEGER_H_

#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>
#include <system_error>

namespace lissom::resp {

// Returns the number in `text`, or nullopt if it is malformed or does not fit.
// Accepts only the form that Redis prints, so not "+5", "05", "-0" or " 5".
inline std::optional<int64_t> ParseInteger(std::string_view text) {
  const std::string_view digits = text.substr(text.starts_with('-') ? 1 : 0);
  if (digits.starts_with('0') && text != "0") return std::nullopt;
  int64_t number = 0;
  const char* const end = text.data() + text.size();
  const std::from_chars_result result =
      std::from_chars(text.data(), end, number);
  if (result.ec != std::errc() || result.ptr != end) return std::nullopt;
  return number;
}

}  // namespace lissom::resp

#endif  // LISSOM_SRC_DISTRIBUTED_NET_RESP_INTEGER_H_
