// lissom_sim runs simulated clusters, one seed after the other, and checks what
// their clients saw. The answer depends on the flags alone.
//
//   lissom_sim --seeds=64 --seconds=600     # 64 runs of ten virtual minutes
//   lissom_sim --seed=7 --seeds=1           # one of them again
//   lissom_sim --without=B2 --seeds=1000    # a bug that must be found
//   lissom_sim --database=eventual          # with siblings, R and W
//   lissom_sim --values                     # lists, hashes, expiry and tokens
//   lissom_sim --changes                    # servers join and leave meanwhile
//   lissom_sim --changes --voters           # and vote on the maps themselves
//   lissom_sim --changes --calm             # without faults no call may fail
//   lissom_sim --sweeps                     # tombstones are removed meanwhile
//   lissom_sim --voters --spares            # spares come and go
//   lissom_sim --changes --backups          # the cluster pauses for backups
//   lissom_sim --servers=1 --alone          # the short path of one server
//   lissom_sim --servers=1 --alone --early  # another bug that must be found
//   lissom_sim --all                        # each seed draws its features
//   lissom_sim --lasting=link               # calls go on while a fault lasts
//
// Status 0: all was right. 1: something was not; it is printed, with the
// command that repeats it. 2: bad flags.
#include <cstdint>
#include <cstdio>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "benchmarks/bench/flag_parser.h"
#include "tests/src/distributed/cluster/sim/simulation.h"

namespace lissom::cluster {
namespace {

struct Flags {
  uint64_t seed = 1;
  uint64_t seeds = 20;
  uint64_t seconds = 20;
  uint64_t servers = 3;
  uint64_t clients = 4;
  bool values = false;
  bool changes = false;
  bool voters = false;
  bool calm = false;
  bool sweeps = false;
  bool spares = false;
  bool backups = false;
  bool alone = false;
  bool early = false;
  bool all = false;
  std::string lasting = "nothing";
  uint64_t level = kMaxLevel;
  bool upgrades = false;
  std::string database = "strong";
  std::string without = "nothing";

  bool operator==(const Flags&) const = default;
};

bench::FlagTable TableOf(Flags& f) {
  return {
      .program = "lissom_sim",
      .flags = {
          {"seed", &f.seed, 0, UINT64_MAX, "the first one"},
          {"seeds", &f.seeds, 1, UINT64_MAX, "how many runs"},
          {"seconds", &f.seconds, 1, 1'000'000, "virtual ones, of each run"},
          {"servers", &f.servers, 1, 100, "how many; not 2"},
          {"clients", &f.clients, 1, 7, "that call at once"},
          {"values", &f.values, 0, 1,
           "lists, hashes, expiry, tokens and bursts on one key"},
          {"changes", &f.changes, 0, 1,
           "of the map: servers join, leave and are replaced"},
          {"voters", &f.voters, 0, 1,
           "the servers decide on the maps, and send heartbeats"},
          {"calm", &f.calm, 0, 1, "no faults, so that every call must succeed"},
          {"sweeps", &f.sweeps, 0, 1, "frequent ones, and many deletes"},
          {"spares", &f.spares, 0, 1,
           "they come and go with the load; needs --voters"},
          {"backups", &f.backups, 0, 1, "the cluster pauses for them"},
          {"alone", &f.alone, 0, 1,
           "calls take the short path until others join; needs --servers=1"},
          {"early", &f.early, 0, 1, "a bug: answers leave before the commit"},
          {"all", &f.all, 0, 1, "each seed draws its own servers and features"},
          {"lasting", &f.lasting, 1, 0, "the only fault, which never ends",
           "nothing|link|pauses|worker|death|slow_disk|hanging_disk|slow_links|"
           "starved"},
          {"level", &f.level, kFirstLevel, kMaxLevel,
           "of features, in the first map"},
          {"upgrades", &f.upgrades, 0, 1,
           "the level rises; needs --voters and a lower --level"},
          {"database", &f.database, 1, 0,
           "that clients use; without V1 the eventual one", "strong|eventual"},
          {"without", &f.without, 1, 0, "a rule that is left out",
           "nothing|S1|S2|S3|S4|S5|S6|S7|B1|B2|B3|B4|B5|B6|V1|T1|T2|T3|T4|T5|"
           "T6|T7|G1|G2|E1|E2|W1|W2|W3"},
      }};
}

void Print(const std::string& text) { std::printf("%s\n", text.c_str()); }

SimulationOptions OptionsOf(const Flags& flags, uint64_t seed) {
  if (flags.all) return DrawOptions(seed, absl::Seconds(flags.seconds));
  const Rule left_out = RuleOf(flags.without);
  const bool eventual = flags.database == "eventual" || left_out == Rule::kV1;
  return {.seed = seed,
          .servers = flags.servers,
          .clients = flags.clients,
          .length = absl::Seconds(flags.seconds),
          .faults = !flags.calm && flags.lasting == "nothing",
          .changes = flags.changes,
          .voters = flags.voters || LastingFaultOf(flags.lasting) >=
                                        LastingFault::Kind::kSlowDisk,
          .database = eventual ? Database::kEventual : Database::kStrong,
          .values = flags.values,
          .left_out = left_out,
          .level = static_cast<FeatureLevel>(flags.level),
          .lasting = LastingFaultOf(flags.lasting),
          .sweeps = flags.sweeps,
          .upgrades = flags.upgrades,
          .spares = flags.spares,
          .backups = flags.backups,
          .alone = flags.alone,
          .answers_early = flags.early};
}

int Run(const Flags& flags) {
  SimulationResult sum;
  uint64_t servers = 0;  // At the start of each run.
  for (uint64_t i = 0; i < flags.seeds; ++i) {
    const SimulationOptions options = OptionsOf(flags, flags.seed + i);
    servers += options.servers;
    const SimulationResult result = Simulation(options).Run();
    sum.answered += result.answered;
    sum.refused += result.refused;
    sum.unknown += result.unknown;
    sum.kills += result.kills;
    sum.power_cuts += result.power_cuts;
    sum.paths.Add(result.paths);
    sum.maps += result.maps;
    sum.swept += result.swept;
    sum.spares.taken_in += result.spares.taken_in;
    sum.spares.released += result.spares.released;
    sum.spares.replaced += result.spares.replaced;
    sum.server_seconds += result.server_seconds;
    sum.backups += result.backups;
    sum.refused_directories += result.refused_directories;
    // With a planted bug other things go wrong, too: only an answer counts.
    const bool has_bug = flags.without != "nothing" || flags.early;
    if (result.error.empty() || (has_bug && !result.wrong_history)) continue;
    Print(absl::StrCat(result.error, "\nAfter ", i + 1,
                       " runs. To see it again:\n  ", CallOf(options)));
    return 1;
  }
  const double hours = static_cast<double>(servers * flags.seconds) / 3600;
  Print(absl::StrCat(
      flags.seeds, " runs, all right: ", sum.answered, " calls answered, ",
      sum.refused, " refused, ", sum.unknown, " unknown; ",
      sum.paths.before_sync, " answered before the sync, ", sum.paths.ordered,
      " run in order, ", sum.paths.alone, " of these on the short path; ",
      sum.kills, " kills, ", sum.power_cuts, " of these power cuts, ", sum.maps,
      " maps, ", sum.refused_directories, " old directories refused, ",
      sum.swept, " tombstones swept; ", sum.spares.taken_in,
      " spares taken in, ", sum.spares.released, " released, ",
      sum.spares.replaced, " servers replaced by spares; ", sum.backups,
      " pauses for backups; ",
      absl::StrFormat("%.1f server-hours of the first servers, %.1f of all",
                      hours, static_cast<double>(sum.server_seconds) / 3600)));
  return 0;
}

int Main(int argc, char** argv) {
  Flags flags;
  const absl::Status parsed = TableOf(flags).Parse(argc, argv);
  if (absl::IsCancelled(parsed)) {  // --help.
    Print(std::string(parsed.message()));
    return 0;
  }
  std::string bad(parsed.message());
  if (flags.servers == 2) bad = "two servers cannot form a cluster";
  if (flags.voters && flags.without == "S1") {
    bad = "real voters always keep rule S1";
  }
  if (flags.lasting != "nothing" &&
      (flags.servers < 3 || flags.changes || flags.spares)) {
    bad = "a lasting fault needs three servers, and a map that does not change";
  }
  if (flags.level < kMinLevel && !flags.upgrades) {
    bad = "a --level below 5 needs --upgrades";
  }
  if (flags.alone && flags.servers != 1) bad = "--alone needs --servers=1";
  if (flags.spares && !flags.voters) bad = "--spares needs --voters";
  if (flags.upgrades && (!flags.voters || flags.level == kMaxLevel)) {
    bad = "--upgrades needs --voters and a lower --level";
  }
  const Flags only_all = {.seed = flags.seed,
                          .seeds = flags.seeds,
                          .seconds = flags.seconds,
                          .all = true};
  if (flags.all && flags != only_all) {
    bad = "--all goes only with --seed, --seeds and --seconds";
  }
  if (!bad.empty()) {
    std::fprintf(stderr, "lissom_sim: %s\n", bad.c_str());
    return 2;
  }
  return Run(flags);
}

}  // namespace
}  // namespace lissom::cluster

// NOLINTNEXTLINE(bugprone-exception-escape): a flag always has a value.
int main(int argc, char** argv) { return lissom::cluster::Main(argc, argv); }
