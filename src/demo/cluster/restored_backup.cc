#include "src/demo/cluster/restored_backup.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "src/demo/cluster/server_changes.h"
#include "src/tools/terminal.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

// The keys of these writers are not checked: the backup has some of them.
absl::Status BackUpUnderWrites(CheckedCluster& cluster) {
  CheckedWriters writers = cluster.StartWriters("backup");
  const Progress progress("backup", 0);
  LISSOM_RETURN_IF_ERROR(Administer({"LISSOM", "BACKUP", "demo"}, cluster));
  PrintFact("backup", absl::StrCat("LISSOM BACKUP returns after ",
                                   HumanSeconds(progress.seconds()),
                                   "; clients keep writing"));
  return absl::OkStatus();
}

}  // namespace

absl::Status BackUpAndRestore(CheckedCluster& cluster) {
  LISSOM_RETURN_IF_ERROR(BackUpUnderWrites(cluster));
  LocalCluster::Options options = {
      .lissomd = cluster.servers().options().lissomd,
      .directory = cluster.servers().options().directory + "/restored",
      .first = cluster.servers().addresses().back(),
      .servers = 3};
  ++options.first.port;
  for (const std::string& directory : cluster.servers().directories()) {
    options.backup.push_back(directory + ".backups/demo");
  }
  LocalCluster restored(options);
  {
    const Progress progress("restore", 0);
    LISSOM_RETURN_IF_ERROR(restored.Create());
    PrintFact("restore",
              absl::StrCat("3 new servers from ", options.first.ToString(),
                           " upwards answer after ",
                           HumanSeconds(progress.seconds())));
  }
  LISSOM_RETURN_IF_ERROR(cluster.ReadOnceAt(restored.addresses()));
  return restored.End();
}

}  // namespace lissom::tools
