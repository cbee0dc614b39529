#include "src/distributed/member/table_format.h"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/table_generation.h"

namespace lissom {
namespace {

// Returns the value for DB::SetOptions.
std::string CompressionText(const std::vector<Compression>& levels) {
  constexpr std::string_view kStart = "\ncompression = ";
  Options options;
  options.compression = levels;
  const std::string text = options.ToText();
  const size_t begin = text.find(kStart) + kStart.size();
  return text.substr(begin, text.find('\n', begin) - begin);
}

absl::Status AllowGeneration(TableGeneration latest, const Options& wanted,
                             DB& db) {
  for (const std::string& name : db.ColumnFamilyNames()) {
    const auto own = wanted.column_families.find(name);
    const std::vector<Compression>& levels = own == wanted.column_families.end()
                                                 ? wanted.compression
                                                 : own->second.compression;
    const std::vector<Compression> allowed = LimitedTo(latest, levels);
    LISSOM_ASSIGN_OR_RETURN(const ColumnFamily family,
                            db.GetColumnFamily(name));
    LISSOM_ASSIGN_OR_RETURN(const ColumnFamilyOptions now,
                            db.GetOptions(family));
    const TableGeneration current = GenerationOf(now.compression);
    const bool is_held_back = current < GenerationOf(allowed) &&
                              now.compression == LimitedTo(current, levels);
    if (!is_held_back) continue;
    LISSOM_RETURN_IF_ERROR(
        db.SetOptions(family, {{"compression", CompressionText(allowed)}}));
  }
  return absl::OkStatus();
}

}  // namespace

void AllowTablesOfLevel(cluster::FeatureLevel level, const Options& wanted,
                        DB& db, Logger& log) {
  const TableGeneration latest = GenerationAtFeatureLevel(level);
  if (latest == TableGeneration::kBlocks) return;
  const absl::Status status =
      Guarded([&] { return AllowGeneration(latest, wanted, db); });
  if (status.ok()) return;
  Quietly([&] {
    log.Log(LogLevel::kWarning,
            absl::StrCat("new tables keep the format of an older release: ",
                         status.ToString()));
  });
}

}  // namespace lissom
