#include "benchmarks/compare/compare_flags.h"

#include <algorithm>
#include <cstddef>
#include <functional>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "benchmarks/compare/engines.h"
#include "benchmarks/compare/shapes.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::bench {
namespace {

struct Flag {
  std::string name;
  std::string wants;  // The value, for the help; empty: it takes none.
  std::string help;
  std::function<bool(const std::string& value)> set;
};

Flag Text(std::string name, std::string wants, std::string help,
          std::string* to) {
  return {std::move(name), std::move(wants), std::move(help),
          [to](const std::string& value) {
            *to = value;
            return !value.empty();
          }};
}

// A flag that may be given several times.
Flag Texts(std::string name, std::string wants, std::string help,
           std::vector<std::string>* to) {
  return {std::move(name), std::move(wants), std::move(help),
          [to](const std::string& value) {
            to->push_back(value);
            return !value.empty();
          }};
}

Flag Switch(std::string name, std::string help, std::function<void()> set) {
  return {std::move(name), "", std::move(help),
          [set = std::move(set)](const std::string&) {
            set();
            return true;
          }};
}

Flag Number(std::string name, std::string help, uint64_t least, uint64_t most,
            uint64_t* to) {
  return {std::move(name), absl::StrCat("a number from ", least, " to ", most),
          std::move(help), [=](const std::string& value) {
            return absl::SimpleAtoi(value, to) && *to >= least && *to <= most;
          }};
}

Flag Factor(std::string name, std::string help, double min, double max,
            double* to) {
  return {std::move(name), absl::StrCat("a number from ", min, " to ", max),
          std::move(help), [=](const std::string& value) {
            return absl::SimpleAtod(value, to) && *to >= min && *to <= max;
          }};
}

bool Has(const std::vector<std::string>& words, const std::string& word) {
  return std::find(words.begin(), words.end(), word) != words.end();
}

// A list with commas, of the words that there are.
Flag List(std::string name, std::string help,
          const std::vector<std::string>& known, std::vector<std::string>* to) {
  return {std::move(name), "some of " + absl::StrJoin(known, ","),
          std::move(help), [=](const std::string& value) {
            *to = absl::StrSplit(value, ',');
            return std::all_of(to->begin(), to->end(), [&](const auto& word) {
              return Has(known, word) &&
                     std::count(to->begin(), to->end(), word) == 1;
            });
          }};
}

constexpr uint64_t kMaxKeyCount = 1'000'000'000;
constexpr uint64_t kMegabyte = 1'000'000;

// The last seven are those of --full; the standard comparison has `large`, too.
const std::vector<std::string>& PartNames() {
  static const std::vector<std::string>& names = *new std::vector<std::string>{
      "write",     "read",  "latency", "local_latency", "transactions",
      "uncached",  "real",  "shapes",  "deep",          "cold",
      "writers",   "ycsb",  "sized",   "text",          "library",
      "sustained", "large", "beyond",  "features",      "sizes",
      "tails",     "huge"};
  return names;
}
constexpr size_t kPartsOfAll = 15;

std::vector<Flag> TableOf(CompareFlags& flags) {
  const auto mode = [&flags](Mode mode) {
    return [&flags, mode] { flags.mode = mode; };
  };
  return {
      Switch("quick", "1 M keys, about 5 minutes", mode(Mode::kQuick)),
      Switch("full",
             "adds 10 minutes of overwriting, up to 9 GB of records, data "
             "larger than memory, ingestion, backups, and latency on the local "
             "disk; hours",
             mode(Mode::kFull)),
      Switch("ci", "50 k keys: does everything run and agree?",
             mode(Mode::kCi)),
      Text("dir", "a directory", "for the databases; default: $TMPDIR or /tmp",
           &flags.dir),
      Text("json", "a file", "writes all samples", &flags.json),
      Text("summary", "a file", "writes the medians and ratios as JSON",
           &flags.summary),
      Text("html", "a file", "writes the page", &flags.html),
      Text("svg", "a file", "writes the headline's picture", &flags.svg),
      Text("markdown", "a file", "writes the tables for the manual",
           &flags.markdown),
      Text("latency_svg", "a file",
           "writes the picture of the part tails, or else of latency",
           &flags.latency_svg),
      Text("growth_svg", "a file", "writes the picture of the part sizes",
           &flags.growth_svg),
      Texts("render", "a JSON file",
            "draws it instead of measuring; repeat it to merge several",
            &flags.render),
      Text("java_jobs", "a file",
           "with --render: the output of benchmarks/java/compare.sh, for --svg",
           &flags.java_jobs),
      List("engines", "engines to run; the first two run in every round",
           EngineNames(), &flags.engines),
      List("parts",
           "parts to run, with their extra rows; default: depends on the mode",
           PartNames(), &flags.parts),
      Number("read_keys", "keys that are read", 1'000, kMaxKeyCount,
             &flags.read_keys),
      Number("write_keys", "keys that are written", 1'000, kMaxKeyCount,
             &flags.write_keys),
      Number("real_megabytes", "megabytes of each kind of real data", 1,
             kMaxRealBytes / kMegabyte, &flags.real_megabytes),
      List("shapes",
           "application workloads to run in the part shapes; default: all",
           ShapeNames(), &flags.shapes),
      Factor(
          "shape_scale",
          "multiplies the counts of shapes, deep, cold, writers, ycsb, sized, "
          "text, library, sizes, tails and huge; the standard is 1",
          0.001, 100, &flags.shape_scale),
      Text("contents", "a file",
           "Debian's Contents index, unpacked, for the shape paths",
           &flags.contents),
      Number("rounds", "rounds of each measurement", 1, 1'000, &flags.rounds),
      Switch("every_round", "LevelDB and LMDB take part in every round, too",
             [&flags] { flags.every_round = true; }),
      Number("tails_rate",
             "Gets per second in the part tails, and as many puts", 100,
             1'000'000, &flags.tails_rate),
      Number("slice_seconds", "seconds of each slice of reads", 1, 3'600,
             &flags.slice_seconds),
      Text("commit", "a text", "lissom's commit, for the result",
           &flags.commit),
      Switch("calibrate", "compares the RocksDB adapter with db_bench instead",
             [&flags] { flags.calibrate = true; }),
      Number("pairs", "paired runs of --calibrate", 1, 1'000, &flags.pairs),
      Text("db_bench", "a program", "RocksDB's db_bench, for --calibrate",
           &flags.db_bench),
      Switch("quiet", "prints only the result",
             [&flags] { flags.quiet = true; }),
      Switch("help", "shows this", [&flags] { flags.help = true; }),
  };
}

absl::Status ParseOne(const std::string& argument,
                      const std::vector<Flag>& table) {
  const size_t equals = std::min(argument.find('='), argument.size());
  const bool has_value = equals < argument.size();
  const std::string value = has_value ? argument.substr(equals + 1) : "";
  for (const Flag& flag : table) {
    if (argument.substr(0, equals) != "--" + flag.name) continue;
    if (flag.wants.empty() && has_value) {
      return absl::InvalidArgumentError(
          absl::StrCat("--", flag.name, " takes no value"));
    }
    if (!flag.wants.empty() && !has_value) {
      return absl::InvalidArgumentError(absl::StrCat(
          "--", flag.name, " wants ", flag.wants, ": --", flag.name, "=..."));
    }
    if (flag.set(value)) return absl::OkStatus();
    return absl::InvalidArgumentError(absl::StrCat(
        "--", flag.name, " wants ", flag.wants, ", not '", value, "'"));
  }
  return absl::InvalidArgumentError(
      absl::StrCat("unknown flag '", argument, "'; --help lists the flags"));
}

// The first of the flags that was given, as "--name"; empty: none was.
std::string FirstOf(const std::vector<std::string>& names,
                    const std::vector<std::string>& arguments) {
  for (const std::string& name : names) {
    for (const std::string& argument : arguments) {
      if (argument == name || argument.starts_with(name + "=")) return name;
    }
  }
  return "";
}

// What each flag says alone is right; do they go together?
absl::Status CheckTogether(const CompareFlags& flags,
                           const std::vector<std::string>& arguments) {
  const auto modes =
      std::count_if(arguments.begin(), arguments.end(), [](const auto& one) {
        return one == "--quick" || one == "--full" || one == "--ci";
      });
  if (modes > 1) {
    return absl::InvalidArgumentError(
        "--quick, --full and --ci exclude each other");
  }
  const std::vector<std::string> of_a_comparison = {
      "--quick",         "--full",           "--ci",         "--engines",
      "--parts",         "--read_keys",      "--write_keys", "--rounds",
      "--slice_seconds", "--real_megabytes", "--shapes",     "--shape_scale",
      "--contents",      "--every_round",    "--tails_rate"};
  if (flags.calibrate) {
    std::vector<std::string> others = of_a_comparison;
    std::erase(others, "--read_keys");  // It is of a size, too.
    others.insert(others.end(),
                  {"--render", "--json", "--summary", "--html", "--svg",
                   "--markdown", "--latency_svg", "--growth_svg"});
    const std::string other = FirstOf(others, arguments);
    if (!other.empty()) {
      return absl::InvalidArgumentError(absl::StrCat(
          "--calibrate is a measurement of its own, without ", other));
    }
  } else if (const std::string other =
                 FirstOf({"--pairs", "--db_bench"}, arguments);
             !other.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat(other, " is --calibrate's: give both"));
  }
  if (!flags.render.empty()) {
    const std::string other = FirstOf(of_a_comparison, arguments);
    if (!other.empty()) {
      return absl::InvalidArgumentError(
          absl::StrCat("--render draws what was measured, without ", other));
    }
    if (FirstOf({"--summary", "--html", "--svg", "--markdown", "--latency_svg",
                 "--growth_svg"},
                arguments)
            .empty()) {
      return absl::InvalidArgumentError(
          "--render wants --html=FILE, --svg=FILE or --markdown=FILE");
    }
  } else if (!flags.java_jobs.empty()) {
    return absl::InvalidArgumentError("--java_jobs is --render's: give both");
  }
  for (size_t i = kPartsOfAll; i < PartNames().size(); ++i) {
    const std::string& part = PartNames()[i];
    if (flags.mode == Mode::kStandard && part == "large") continue;
    if (flags.mode != Mode::kFull && Has(flags.parts, part)) {
      return absl::InvalidArgumentError(
          absl::StrCat("--parts=", part, " is a part of --full: give both"));
    }
  }
  return absl::OkStatus();
}

void PlanShapes(const CompareFlags& flags, Plan& plan) {
  if (!flags.shapes.empty()) plan.shapes = flags.shapes;
  if (flags.shape_scale > 0) plan.shape_scale = flags.shape_scale;
  if (flags.rounds > 0) plan.shape_rounds = flags.rounds;
  plan.contents_index = flags.contents;
  if (plan.tails_rate > 0 && flags.tails_rate > 0)
    plan.tails_rate = flags.tails_rate;
  if (flags.engines.empty()) return;
  plan.shape_engines = {"lissom", "rocksdb", "rocksdb-tuned"};
  std::erase_if(plan.shape_engines, [&plan](const std::string& engine) {
    return !Has(plan.engines, engine);
  });
}

}  // namespace

absl::StatusOr<CompareFlags> ParseCompareFlags(
    const std::vector<std::string>& arguments) {
  CompareFlags flags;
  // Not among the flags: only this program says it, to itself.
  if (arguments == std::vector<std::string>{"--serve"}) {
    flags.serve = true;
    return flags;
  }
  const std::vector<Flag> table = TableOf(flags);
  for (const std::string& argument : arguments) {
    LISSOM_RETURN_IF_ERROR(ParseOne(argument, table));
  }
  LISSOM_RETURN_IF_ERROR(CheckTogether(flags, arguments));
  return flags;
}

std::string CompareHelp() {
  CompareFlags unused;
  std::string help =
      "lissom_compare: compares lissom with RocksDB, LevelDB and LMDB\n\n"
      "Without a mode: 10 M keys to read, 3 M to write, 5 rounds.\n\n";
  for (const Flag& flag : TableOf(unused)) {
    const std::string left =
        absl::StrCat("  --", flag.name, flag.wants.empty() ? "" : "=...");
    const size_t pad = left.size() < 22 ? 22 - left.size() : 1;
    absl::StrAppend(&help, left, std::string(pad, ' '), flag.help, "\n");
  }
  return help;
}

Plan PlanOf(const CompareFlags& flags) {
  Plan plan = PlanFor(flags.mode);
  if (!flags.engines.empty()) {
    plan.engines = plan.ycsb_engines = plan.real_engines = flags.engines;
    plan.readers.clear();
    plan.uncached_readers.clear();
    plan.writers.clear();
    std::erase_if(plan.paired_engines, [&flags](const std::string& engine) {
      return !Has(flags.engines, engine);
    });
  }
  const bool has_fewer_rounds = flags.rounds > 0 && flags.rounds < plan.rounds;
  plan.altered = flags.read_keys > 0 || flags.write_keys > 0 ||
                 flags.real_megabytes > 0 || has_fewer_rounds ||
                 flags.slice_seconds > 0 || flags.shape_scale > 0 ||
                 !flags.shapes.empty();
  if (flags.read_keys > 0) plan.read_keys = flags.read_keys;
  if (flags.write_keys > 0) plan.write_keys = flags.write_keys;
  if (flags.real_megabytes > 0) {
    plan.real_bytes = flags.real_megabytes * kMegabyte;
  }
  if (flags.rounds > 0) {
    plan.rounds = plan.full_rounds = plan.volume.rounds = flags.rounds;
    plan.latency_rounds = plan.put_latency_rounds = flags.rounds;
  }
  if (flags.every_round) plan.others_read_every = plan.others_write_every = 1;
  if (flags.slice_seconds > 0) {
    plan.slice_seconds = static_cast<double>(flags.slice_seconds);
  }
  PlanShapes(flags, plan);
  if (!flags.parts.empty()) {
    const auto has = [&flags](const std::string& part) {
      return Has(flags.parts, part);
    };
    plan.extra_rows = true;
    plan.write = has("write");
    // These parts use the databases that the part `read` has loaded.
    plan.read = has("read") || has("local_latency") || has("sustained");
    plan.local_latency = has("local_latency");
    plan.transactions = has("transactions");
    if (!has("latency")) plan.volume.rounds = 0;
    if (!has("uncached")) plan.uncached_keys = 0;
    if (!has("real")) plan.real_bytes = 0;
    if (!has("shapes")) plan.shapes.clear();
    plan.server_parts = ServerParts();
    plan.server_parts.emplace_back("huge");
    std::erase_if(plan.server_parts, std::not_fn(has));
    if (!has("sizes")) plan.size_factors.clear();
    if (!has("tails")) plan.tails_rate = 0;
    if (!has("sustained")) plan.sustained_seconds = 0;
    if (!has("large")) plan.large_bytes = 0;
    if (!has("features")) plan.feature_keys = 0;
    if (!has("beyond")) plan.beyond_left_bytes = 0;
  }
  return plan;
}

}  // namespace lissom::bench
