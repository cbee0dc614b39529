// The words of RocksDB's options as text that functions.txt does not have.
#ifndef LISSOM_SRC_ROCKSDB_OPTIONS_OPTION_WORDS_H_
#define LISSOM_SRC_ROCKSDB_OPTIONS_OPTION_WORDS_H_

#include <optional>
#include <string>
#include <string_view>

namespace lissom::rocksdb_c {

inline constexpr int kNoCompactionStyle = 3;  // The C header lacks it.

// Returns the number that a word such as "true" or "kZSTD" stands for.
std::optional<int> ValueOfWord(std::string_view word);
// Returns the name that the C functions have for an option.
std::string_view SettingNameOf(std::string_view name);
// The reverse. The name may follow that of its struct and a dot.
std::string TextNameOf(const std::string& name);
// If `name` is an option that has no setting and changes no key or value,
// returns it as a view that is always valid. Otherwise the result is empty.
std::string_view FindTuningOption(std::string_view name);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_OPTIONS_OPTION_WORDS_H_
