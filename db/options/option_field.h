// OptionField is one option by its name: it refers to a field of an options
// struct, and reads and writes it as text. Options::ToText, Options::FromText
// and DB::SetOptions all use the same lists of fields.
//
// Threads: thread-compatible, like the struct that it refers to.
#ifndef LISSOM_DB_OPTIONS_OPTION_FIELD_H_
#define LISSOM_DB_OPTIONS_OPTION_FIELD_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/options.h"

namespace lissom {

// Where the user's objects are found that a text names. A comparator or a merge
// operator is known by its name, so it may come from either. A factory of
// filters has no name, and comes only from `family`.
struct OptionObjects {
  const ColumnFamilyOptions& family;
  const ColumnFamilyOptions& database;
};

struct OptionField {
  enum class Use : uint8_t {
    kFixed,    // It holds until the database is closed.
    kTunable,  // DB::SetOptions may change it.
    kOneOpen,  // It is meant for one call of Open, so ToText leaves it out.
  };
  struct FileMode {  // Its text is octal.
    int* bits;
  };
  template <typename Number>
  struct OrAuto {  // The text of the largest number is "auto".
    Number* value;
  };
  // std::monostate: an object that has no text, such as the file system.
  // size_t and uint64_t are each one of the two unsigned types.
  using Address = std::variant<
      std::monostate, bool*, int*, unsigned long*, unsigned long long*, double*,
      std::optional<int>*, std::optional<size_t>*, absl::Duration*,
      WalRecoveryMode*, StatisticsLevel*, LogLevel*, FileMode, OrAuto<int>,
      OrAuto<size_t>, MemtableRep*, std::vector<Compression>*, FilterPolicy*,
      PrefixExtractor*, std::shared_ptr<const Comparator>*,
      std::shared_ptr<const MergeOperator>*,
      std::shared_ptr<CompactionFilterFactory>*>;

  std::string_view name;
  Address address = {};
  Use use = Use::kFixed;

  // Does ToText write it?
  bool is_saved() const { return address.index() != 0 && use != Use::kOneOpen; }
  // Requires: is_saved().
  std::string Text() const;
  // kInvalidArgument, which names the option and says what it takes; the field
  // is unchanged then.
  absl::Status Set(std::string_view text, const OptionObjects& objects) const;
};

// The fields of the struct, which outlives them, always in the same order.
std::vector<OptionField> FieldsOfFamily(ColumnFamilyOptions& options);
// Those of DBOptions, and then those of ColumnFamilyOptions.
std::vector<OptionField> FieldsOfDatabase(Options& options);

// Returns the index of the field with this name. kInvalidArgument: it is not
// among `fields`. The message has the nearest name.
absl::StatusOr<size_t> FindOption(const std::vector<OptionField>& fields,
                                  std::string_view name);

}  // namespace lissom

#endif  // LISSOM_DB_OPTIONS_OPTION_FIELD_H_
