// WideColumnReader finds the columns that RocksDB's PutEntity has written. The
// C interface shows only the default column of such a key, as if it were the
// whole value. So this calls the virtual function Iterator::columns of the C++
// object behind the C iterator. That is done only with a library whose class
// Iterator has a known layout.
//
// Immutable.
#ifndef LISSOM_SRC_TOOLS_IMPORT_WIDE_COLUMNS_H_
#define LISSOM_SRC_TOOLS_IMPORT_WIDE_COLUMNS_H_

#include <cstddef>
#include <optional>
#include <string_view>

namespace lissom::tools {

class WideColumnReader {
 public:
  // For a handle of dlopen. nullopt: the library's layout is not known.
  static std::optional<WideColumnReader> For(void* library);

  // The same, of the virtual functions of rocksdb::Iterator and the address of
  // its GetProperty, which is one of them.
  static std::optional<WideColumnReader> For(const void* const* functions,
                                             const void* get_property);

  // The name of a column other than the default one, of the entry at which a
  // valid rocksdb_iterator_t stands. Empty: it has none.
  std::string_view NamedColumn(const void* iterator) const;

 private:
  explicit WideColumnReader(size_t slot) : slot_(slot) {}

  size_t slot_;  // Of Iterator::columns, among the virtual functions.
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_IMPORT_WIDE_COLUMNS_H_
