// The native side of NativeOptions and OptionsUtil: options cross as names and
// values of RocksDB's text.
#include <string>

#include "src/java/native/fields.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/options/option_words.h"
#include "src/rocksdb/options/options_text.h"
#include "src/rocksdb/options/saved_options.h"

namespace lissom::java {
namespace {

constexpr const char* kUnknownPrefixes = "may_lack_prefix_extractor";

rocksdb_options_t* NewOptions() {
  auto* const options = new rocksdb_options_t;
  options->saves_tuning_values = true;
  return options;
}

void AssignText(rocksdb_options_t* options, const std::string& name,
                const std::string& value) {
  if (name == kUnknownPrefixes) {
    options->may_lack_prefix_extractor = true;
  } else if (name == "add_db_path") {
    options->db_paths.push_back(value);
  } else if (name == "add_cf_path") {
    options->cf_paths.push_back(value);
  } else {
    c::AssignOption({name, value}, *options);
  }
}

int NumberOfWord(const std::string& word) {
  return c::ValueOfWord(word).value_or(-1);
}

void ChangeDatabaseOptions(rocksdb_t* db, const rocksdb_options_t* options) {
  if (db->is_read_only) return;  // It has no WAL, and saves no options.
  const MutexLock lock(db->options_mu);
  const uint64_t wal_bytes =
      c::TranslateDatabase(*options, {}, db->refusal).max_total_wal_size;
  if (wal_bytes != c::Check(db->db->GetOptions()).max_total_wal_size) {
    c::Check(db->db->SetOptions(
        {{"max_total_wal_size", std::to_string(wal_bytes)}}));
  }
  db->saved_options->SetDatabase(*options);
}

Pairs PairsOf(rocksdb_options_t& options) {
  options.saves_tuning_values = true;
  Pairs pairs;
  for (const auto& [name, value] : c::AssignmentsOf(options)) {
    pairs.emplace_back(c::TextNameOf(name), value);
  }
  return pairs;
}

// Returns the options of the database, and then name and options of each
// family.
Fields LoadSavedOptions(const char* path, const rocksdb_options_t* place,
                        bool lenient) {
  rocksdb_options_t base;
  base.files = place->files;
  const c::LoadedOptions loaded = c::LoadOptions(path, base, lenient);
  Fields fields;
  AddFields(fields, PairsOf(*loaded.database));
  for (size_t i = 0; const auto& family : loaded.families) {
    Pairs pairs = PairsOf(*family);
    // Java has another default.
    pairs.emplace_back("compression", std::to_string(family->compression));
    if (family->may_lack_prefix_extractor) {
      pairs.emplace_back(kUnknownPrefixes, "1");
    }
    AddFields(fields, loaded.names[i++], pairs);
  }
  return fields;
}

const Natives kOptionsNatives("NativeOptions",
                              {Native<NewOptions>("create"),
                               Native<AssignText>("assign"),
                               Native<NumberOfWord>("numberOfWord"),
                               Native<ChangeDatabaseOptions>("changeOptions"),
                               Native<LoadSavedOptions>("loadSaved"),
                               Native<Delete<rocksdb_options_t>>("free")});

}  // namespace
}  // namespace lissom::java
