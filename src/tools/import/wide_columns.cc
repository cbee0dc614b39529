#include "src/tools/import/wide_columns.h"

#include <dlfcn.h>

#include <cstring>
#include <string>

namespace lissom::tools {
namespace {

// The virtual functions of rocksdb::Iterator between the destructors and
// GetProperty. A 'p' is a pure one, and a '-' one with a body. Most have no
// symbol, so this pattern is what tells one layout from another.
struct IteratorLayout {
  std::string_view pattern;
  size_t columns;  // The place of Iterator::columns in the pattern.
};
constexpr IteratorLayout kIteratorLayouts[] = {
    {"ppppppppp-p-", 9},     // As in RocksDB 7.8 to 8.5.
    {"ppppppppp-p--", 9},    // As in RocksDB 8.9 to 9.1.
    {"ppppppp--ppp-", 12},   // As in RocksDB 9.7.
    {"ppppppp---ppp-", 13},  // As in RocksDB 9.11 to 11.8.
};
constexpr size_t kDestructorSlots = 2;
constexpr size_t kMaxPatternSlots = 32;

// A rocksdb::WideColumn is two slices.
struct SourceColumn {
  const char* name;
  size_t name_size;
  const char* value;
  size_t value_size;
};

// The beginning of a std::vector of them.
struct SourceColumns {
  const SourceColumn* begin;
  const SourceColumn* end;
};

template <typename Member>
Member FirstMemberOf(const void* object) {
  Member member = {};
  std::memcpy(static_cast<void*>(&member), object, sizeof(Member));
  return member;
}

}  // namespace

std::optional<WideColumnReader> WideColumnReader::For(void* library) {
  const void* const table = ::dlsym(library, "_ZTVN7rocksdb8IteratorE");
  const void* get_property =
      ::dlsym(library,
              "_ZN7rocksdb8Iterator11GetPropertyENSt7__cxx1112basic_"
              "stringIcSt11char_traitsIcESaIcEEEPS6_");
  if (get_property == nullptr) {  // RocksDB's jars use the older std::string.
    get_property = ::dlsym(library, "_ZN7rocksdb8Iterator11GetPropertyESsPSs");
  }
  if (table == nullptr || get_property == nullptr) return std::nullopt;
  // The functions follow an offset and the address of the type's description.
  return For(static_cast<const void* const*>(table) + 2, get_property);
}

std::optional<WideColumnReader> WideColumnReader::For(
    const void* const* functions, const void* get_property) {
  functions += kDestructorSlots;
  std::string pattern;
  for (size_t i = 0; i < kMaxPatternSlots && functions[i] != get_property;
       ++i) {
    // The first is Valid, and all pure functions have the same address.
    pattern += functions[i] == functions[0] ? 'p' : '-';
  }
  for (const IteratorLayout& layout : kIteratorLayouts) {
    if (layout.pattern == pattern) {
      return WideColumnReader(kDestructorSlots + layout.columns);
    }
  }
  return std::nullopt;
}

std::string_view WideColumnReader::NamedColumn(const void* iterator) const {
  using Function = const void* (*)(const void* object);
  const void* const object = FirstMemberOf<const void*>(iterator);
  const Function function = FirstMemberOf<const Function*>(object)[slot_];
  const auto columns = FirstMemberOf<SourceColumns>(function(object));
  for (const SourceColumn* at = columns.begin; at != columns.end; ++at) {
    if (at->name_size > 0) return {at->name, at->name_size};
  }
  return {};
}

}  // namespace lissom::tools
