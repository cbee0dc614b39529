// The weight of a server as people write it: a number from 0 to 1000 with up to
// two decimals. The map has it in hundredths.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_WEIGHT_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_WEIGHT_H_

#include <charconv>
#include <cmath>
#include <cstdint>
#include <string_view>
#include <system_error>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/distributed/cluster/map/map.h"

namespace lissom {

// Both functions return hundredths. kInvalidArgument: the weight is not valid.
inline absl::StatusOr<uint32_t> ToHundredths(double weight) {
  const double exact = weight * cluster::Server::kUsualWeight;
  const double rounded = std::round(exact);
  // A double cannot represent 0.07 exactly. The error is less than this.
  constexpr double kInexact = 1e-6;
  if (rounded >= 0 && rounded <= cluster::Server::kMaxWeight &&
      std::abs(exact - rounded) < kInexact) {
    return static_cast<uint32_t>(rounded);
  }
  return absl::InvalidArgumentError(
      "a weight is a number from 0 to 1000 with up to two decimals");
}

inline absl::StatusOr<uint32_t> ParseWeight(std::string_view text) {
  double weight = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, error] =
      std::from_chars(text.data(), end, weight, std::chars_format::fixed);
  const bool is_number = error == std::errc() && stop == end;
  return ToHundredths(is_number ? weight : -1);
}

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_WEIGHT_H_
