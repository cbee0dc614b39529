#include "src/tools/cli/other_families.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/tools/terminal.h"
#include "src/tools/text.h"
#include "util/strings.h"

namespace lissom::tools {

std::string OtherFamilies(const Cli& cli, const DB& db) {
  if (cli.one_family()) return "";
  std::vector<std::string> names = db.ColumnFamilyNames();
  std::erase(names, cli.family());
  const size_t named = std::min<size_t>(names.size(), 10);
  std::string list;
  for (size_t i = 0; i < named; ++i) {
    absl::StrAppend(&list, i == 0 ? "" : ", ", ToReadable(names[i], 64));
  }
  if (named < names.size()) {
    absl::StrAppend(&list, " and ", WithCommas(names.size() - named), " more");
  }
  return list;
}

void NameOtherFamilies(const Cli& cli, const DB& db, std::string_view advice) {
  const std::string list = OtherFamilies(cli, db);
  if (list.empty()) return;
  cli.Warn(absl::StrCat("only the column family ", cli.family(),
                        " was used, not ", list, "; ", ToAbsl(advice)));
}

}  // namespace lissom::tools
