#include "tests/src/distributed/cluster/sim/simulation_options.h"

#include "absl/strings/str_cat.h"
#include "util/random.h"

namespace lissom::cluster {

SimulationOptions DrawOptions(uint64_t seed, absl::Duration length) {
  Random random(~seed);  // The run draws other numbers.
  SimulationOptions options = {.seed = seed, .length = length};
  options.servers = 3 + random.Uniform(5);
  options.database = random.OneIn(2) ? Database::kEventual : Database::kStrong;
  options.values = IsStrong(options.database) && seed % 3 != 1;
  options.changes = !random.OneIn(3);
  options.sweeps = !random.OneIn(4);
  options.voters = !random.OneIn(8);
  options.spares = options.voters && !random.OneIn(4);
  options.upgrades = options.voters && random.OneIn(2);
  if (options.upgrades) options.level = kFirstLevel + seed % (kMaxLevel - 1);
  options.backups = random.OneIn(2);
  options.alone = random.OneIn(6);
  if (options.alone) options.servers = 1;
  return options;
}

std::string CallOf(const SimulationOptions& options) {
  return absl::StrCat(
      "lissom_sim --seeds=1 --seed=", options.seed,
      " --seconds=", absl::ToInt64Seconds(options.length),
      " --servers=", options.servers, " --clients=", options.clients,
      options.changes ? " --changes" : "", options.voters ? " --voters" : "",
      options.database == Database::kEventual ? " --database=eventual" : "",
      options.values ? " --values" : "", options.faults ? "" : " --calm",
      " --lasting=", ToString(options.lasting),
      options.sweeps ? " --sweeps" : "", " --level=", options.level,
      options.upgrades ? " --upgrades" : "", options.spares ? " --spares" : "",
      options.backups ? " --backups" : "", options.alone ? " --alone" : "",
      options.answers_early ? " --early" : "",
      " --without=", ToString(options.left_out));
}

std::string ToString(Rule rule) {
  switch (rule) {
    case Rule::kNone:
      break;
    case Rule::kS1:
      return "S1";
    case Rule::kS2:
      return "S2";
    case Rule::kS3:
      return "S3";
    case Rule::kS4:
      return "S4";
    case Rule::kS5:
      return "S5";
    case Rule::kS6:
      return "S6";
    case Rule::kS7:
      return "S7";
    case Rule::kB1:
      return "B1";
    case Rule::kB2:
      return "B2";
    case Rule::kB3:
      return "B3";
    case Rule::kB4:
      return "B4";
    case Rule::kB5:
      return "B5";
    case Rule::kB6:
      return "B6";
    case Rule::kP1:
      return "P1";
    case Rule::kP2:
      return "P2";
    case Rule::kP3:
      return "P3";
    case Rule::kV1:
      return "V1";
    case Rule::kT1:
      return "T1";
    case Rule::kT2:
      return "T2";
    case Rule::kT3:
      return "T3";
    case Rule::kT4:
      return "T4";
    case Rule::kT5:
      return "T5";
    case Rule::kT6:
      return "T6";
    case Rule::kT7:
      return "T7";
    case Rule::kG1:
      return "G1";
    case Rule::kG2:
      return "G2";
    case Rule::kE1:
      return "E1";
    case Rule::kE2:
      return "E2";
    case Rule::kE3:
      return "E3";
    case Rule::kE4:
      return "E4";
    case Rule::kW1:
      return "W1";
    case Rule::kW2:
      return "W2";
    case Rule::kW3:
      return "W3";
    case Rule::kL1:
      return "L1";
  }
  return "nothing";
}

Rule RuleOf(const std::string& name) {
  for (int number = 1; number <= UINT8_MAX; ++number) {
    const auto rule = static_cast<Rule>(number);
    if (name != "nothing" && ToString(rule) == name) return rule;
  }
  return Rule::kNone;
}

}  // namespace lissom::cluster
