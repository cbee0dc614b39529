// OptionalKey is a key that may be absent, such as the bound of a range. It is
// a std::optional<std::string> that also accepts a std::string_view and, as in
// RocksDB, takes a null pointer to mean that there is no key.
#ifndef LISSOM_OPTIONAL_KEY_H_
#define LISSOM_OPTIONAL_KEY_H_

#include <concepts>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

namespace lissom {

class OptionalKey : public std::optional<std::string> {
 public:
  OptionalKey() = default;
  // Copies a C string. If `key` is null, there is no key.
  OptionalKey(const char* key) {  // NOLINT(google-explicit-constructor)
    if (key != nullptr) emplace(key);
  }
  // Takes a string, a string view, an optional of either, or std::nullopt.
  template <typename Key,
            typename = std::enable_if_t<
                !std::is_convertible_v<Key, const char*> &&
                !std::is_same_v<std::remove_cvref_t<Key>, OptionalKey> &&
                std::is_constructible_v<std::optional<std::string>, Key>>>
  OptionalKey(Key&& key)  // NOLINT(google-explicit-constructor)
      : optional(std::forward<Key>(key)) {}
};

// Compares two optional keys. The operators of std::optional would mistake an
// OptionalKey without a key for a value.
template <typename T>
bool operator==(const OptionalKey& a, const std::optional<T>& b) {
  return a ? b && *a == *b : !b;
}
// Compares two optional keys, with the OptionalKey on the right.
template <typename T>
bool operator==(const std::optional<T>& a, const OptionalKey& b) {
  return a ? b && *a == *b : !b;
}
// Compares two OptionalKeys.
template <std::same_as<OptionalKey> Key>
bool operator==(const Key& a, const Key& b) {
  return a ? b && *a == *b : !b;
}

}  // namespace lissom

#endif  // LISSOM_OPTIONAL_KEY_H_
