#include "db/read/keys_by_family.h"

#include <algorithm>
#include <numeric>
#include <utility>
#include <vector>

namespace lissom {

void ReadByFamily(
    std::span<const ColumnFamily> families, const KeysAndResults& all,
    absl::FunctionRef<void(const ColumnFamily&, const KeysAndResults&)> read) {
  if (families.empty()) return;
  if (std::ranges::adjacent_find(families, std::not_equal_to()) ==
      families.end()) {
    return read(families.front(), all);
  }
  for (size_t begin = 0; begin < families.size(); begin += kMaxKeysPerStep) {
    std::vector<size_t> places(
        std::min(kMaxKeysPerStep, families.size() - begin));
    std::iota(places.begin(), places.end(), begin);
    std::ranges::stable_sort(places, {},
                             [&](size_t i) { return families[i].id(); });
    for (std::span<const size_t> rest = places; !rest.empty();) {
      const ColumnFamily& family = families[rest.front()];
      std::vector<std::string_view> keys;
      for (const size_t i : rest) {
        if (families[i] != family) break;
        keys.push_back(all.keys[i]);
      }
      std::vector<PinnedValue> values(keys.size());
      std::vector<absl::Status> statuses(keys.size());
      read(family, {keys, values, statuses});
      for (size_t n = 0; n < keys.size(); ++n) {
        all.values[rest[n]] = std::move(values[n]);
        all.statuses[rest[n]] = std::move(statuses[n]);
      }
      rest = rest.subspan(keys.size());
    }
  }
}

}  // namespace lissom
