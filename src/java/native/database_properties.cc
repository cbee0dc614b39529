// The native methods of DatabaseProperties.java.
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "src/java/native/arguments.h"
#include "src/java/native/fields.h"
#include "src/rocksdb/metrics/figures.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/written.h"

namespace lissom::java {
namespace {

[[noreturn]] void ThrowNoProperty(const std::string& name) {
  throw c::Error("NotFound: lissom has no property " + name);
}

std::string TextProperty(rocksdb_t* db, rocksdb_column_family_handle_t* family,
                         const char* name) {
  const std::unique_ptr<char, void (*)(void*)> text(
      c::PropertyValueCf(db, family, name), c::Free);
  if (text == nullptr) ThrowNoProperty(name);
  return text.get();
}

uint64_t NumberProperty(rocksdb_t* db, rocksdb_column_family_handle_t* family,
                        const char* name) {
  uint64_t number = 0;
  if (c::PropertyIntCf(db, family, name, &number) != 0) ThrowNoProperty(name);
  return number;
}

uint64_t SumOfProperty(rocksdb_t* db, const char* name) {
  uint64_t sum = NumberProperty(db, nullptr, name);
  // A cache that several families share counts once.
  const bool is_of_cache =
      std::string_view(name).starts_with("rocksdb.block-cache-");
  std::set<std::shared_ptr<BlockCache>> caches = {
      db->memory->CacheOf("default")};
  for (const auto& family : db->families.All()) {
    if (family == db->default_family) continue;
    const std::string its_name(family->handle.name());
    if (is_of_cache && !caches.insert(db->memory->CacheOf(its_name)).second)
      continue;
    rocksdb_column_family_handle_t handle = {family};
    uint64_t number = 0;  // It stays so if the family was just dropped.
    c::PropertyIntCf(db, &handle, name, &number);
    sum += number;
  }
  return sum;
}

Fields MapProperty(rocksdb_t* db, rocksdb_column_family_handle_t* family,
                   const std::string& name) {
  const Pairs pairs = c::MapPropertyOf(*db, family, name);
  if (pairs.empty()) ThrowNoProperty(name + " as a map");
  Fields fields;
  AddFields(fields, pairs);
  return fields;
}

const Natives kDatabasePropertiesNatives(
    "DatabaseProperties",
    {Native<TextProperty>("text"), Native<NumberProperty>("number"),
     Native<SumOfProperty>("sum"), Native<MapProperty>("map"),
     Native<c::SizeInTables>("sizeInTables"),
     Native<c::SizeInMemtables>("sizeInMemtables"),
     Native<c::GetLatestSequenceNumber>("sequence")});

}  // namespace
}  // namespace lissom::java
