// The timestamps that RocksDB's DBWithTTL adds to all values. Only an OPTIONS
// file tells that a database has them, and it may be missing or wrong.
#ifndef LISSOM_SRC_TOOLS_IMPORT_TTL_VALUES_H_
#define LISSOM_SRC_TOOLS_IMPORT_TTL_VALUES_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace lissom::tools {

enum class TtlChoice : uint8_t {
  kUnset,  // A database that has timestamps, or may have, is rejected.
  kNone,   // The database has no TTL, whatever its files say.
  kStrip,
  kKeep,
};

// A timestamp is the time of the write in seconds since 1970. It ends each
// value and each merge operand. nullopt: `value` cannot end with one.
inline constexpr size_t kTtlTimestampBytes = 4;
std::optional<uint32_t> TtlTimestampOf(std::string_view value);

// TtlSigns notices if all values look as if they ended with a timestamp.
// Thread-compatible.
class TtlSigns {
 public:
  // `now` is in seconds since 1970. `options_lost`: there is no OPTIONS file.
  TtlSigns(int64_t now, bool options_lost)
      : now_(now), suspect_(options_lost) {}

  void Add(std::string_view value);
  bool all_may_have_one() const {
    return suspect_ && any_with_ && !any_without_;
  }

 private:
  const int64_t now_;
  // Many texts end with four bytes that could be a time. They alone are no
  // reason to doubt an OPTIONS file.
  bool suspect_;
  bool any_with_ = false;
  bool any_without_ = false;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_IMPORT_TTL_VALUES_H_
