// Properties are the numbers and texts that DB::GetProperty and
// DB::GetIntProperty return by name. They are pure functions of a
// PropertySource. One table has all names, and "lissom.properties" prints it.
//
// Every name may begin with "lissom.", "rocksdb." or "leveldb.". So users of
// RocksDB and LevelDB find the names that they know, with the same meaning. A
// name that ends in "level<N>" takes a level from 0 to 6.
#ifndef LISSOM_DB_METRICS_PROPERTIES_H_
#define LISSOM_DB_METRICS_PROPERTIES_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "db/version/version.h"
#include "lissom/metrics.h"

namespace lissom {

// The gauges of `metrics` are those of `version`.
struct PropertySource {
  const Metrics& metrics;
  const Version& version;
  // Returns the earliest time of a snapshot. Called only if there are some.
  std::function<ExpiryTime()> earliest_snapshot = nullptr;
};

// Returns the text of a property; if it is a number, its digits.
// kInvalidArgument: there is no such property or level. The message names the
// most similar property, or the valid levels.
absl::StatusOr<std::string> PropertyText(std::string_view name,
                                         const PropertySource& source);

// Returns a property that is a number. kInvalidArgument: as above, or the
// property is a text.
absl::StatusOr<uint64_t> PropertyInt(std::string_view name,
                                     const PropertySource& source);

// True if the property is a number that MetricsRecorder::ReadInto sets. All
// other numbers need only the gauges.
bool IsCounterProperty(std::string_view name);

}  // namespace lissom

#endif  // LISSOM_DB_METRICS_PROPERTIES_H_
