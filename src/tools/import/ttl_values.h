// TtlValues removes the timestamps that RocksDB's DBWithTTL adds to all values.
// Only an OPTIONS file tells that a database has them. That may be missing or
// wrong, so this also notices if all values look as if they had one.
//
// Thread-compatible.
#ifndef LISSOM_SRC_TOOLS_IMPORT_TTL_VALUES_H_
#define LISSOM_SRC_TOOLS_IMPORT_TTL_VALUES_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace lissom::tools {

enum class TtlChoice : uint8_t {
  kUnset,  // A database that is known to have timestamps is refused.
  kStrip,
  kKeep,
};

// A timestamp is the time of the write in seconds since 1970. It ends each
// value and each merge operand. nullopt: `value` cannot end with one.
inline constexpr size_t kTtlTimestampBytes = 4;
std::optional<uint32_t> TtlTimestampOf(std::string_view value);

class TtlValues {
 public:
  // `now` is in seconds since 1970. `options_lost`: the database is one of
  // RocksDB, but has no OPTIONS file.
  TtlValues(TtlChoice choice, int64_t now, bool options_lost)
      : choice_(choice), now_(now), suspect_(options_lost) {}

  // The value to store. kFailedPrecondition: it has no timestamp to strip.
  absl::StatusOr<std::string_view> Convert(std::string_view key,
                                           std::string_view value);

  // What the user must know after the last value. Empty: nothing.
  std::string Note() const;

 private:
  const TtlChoice choice_;
  const int64_t now_;
  // Many texts end with four bytes that could be a time. They alone are no
  // reason to doubt an OPTIONS file.
  bool suspect_;
  bool any_with_timestamp_ = false;
  bool any_without_ = false;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_IMPORT_TTL_VALUES_H_
