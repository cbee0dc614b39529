// lissom, the command line program: docs/cli.md shows every verb, verb.h how
// one is added.
#include "src/tools/cli/dumps.h"
#include "src/tools/cli/entries.h"
#include "src/tools/cli/expiry.h"
#include "src/tools/cli/import_verb.h"
#include "src/tools/cli/merge.h"
#include "src/tools/cli/report_verb.h"
#include "src/tools/cli/shell.h"
#include "src/tools/cli/state.h"
#include "src/tools/cli/stats.h"
#include "src/tools/cli/transfer.h"
#include "src/tools/cli/verb.h"

namespace lissom::tools {
namespace {

// In the order in which --help lists them.
constexpr void (*kVerbs[])(Cli&) = {
    AddGet,          AddPut,          AddDelete,     AddMerge,
    AddScan,         AddLoad,         AddDump,       AddFamilies,
    AddCreateFamily, AddDropFamily,   AddStats,      AddShape,
    AddProperty,     AddVerify,       AddCompact,    AddCheckpoint,
    AddBackup,       AddRepair,       AddResetClock, AddShell,
    AddWalDump,      AddManifestDump, AddTableDump,  AddBlobDump,
    AddReport,       AddImport,
};

int Main(int argc, char** argv) {
  Cli cli;
  for (const auto add : kVerbs) add(cli);
  return cli.Main(argc, argv);
}

}  // namespace
}  // namespace lissom::tools

int main(int argc, char** argv) { return lissom::tools::Main(argc, argv); }
