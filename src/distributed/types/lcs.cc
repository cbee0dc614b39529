#include "src/distributed/types/lcs.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "src/distributed/types/replies.h"

namespace lissom::commands {
namespace {

// Time and memory grow with the product of the lengths. The shorter string has
// at most 8,192 bytes within this limit, so a length fits 16 bits.
constexpr uint64_t kMaxLcsCells = uint64_t{64} << 20;

// Bytes that are adjacent in both strings.
struct CommonRun {
  size_t in_a = 0;
  size_t in_b = 0;
  size_t size = 0;
};

// Returns the runs of the subsequence that Redis chooses, the last one first.
std::vector<CommonRun> FindCommonRuns(std::string_view a, std::string_view b) {
  if (a.empty() || b.empty()) return {};
  if (a == b) return {{.size = a.size()}};
  const size_t width = b.size() + 1;
  std::vector<uint16_t> lengths((a.size() + 1) * width);
  const auto length = [&](size_t i, size_t j) -> uint16_t& {
    return lengths[i * width + j];
  };
  for (size_t i = 1; i <= a.size(); ++i) {
    for (size_t j = 1; j <= b.size(); ++j) {
      length(i, j) = a[i - 1] == b[j - 1]
                         ? static_cast<uint16_t>(length(i - 1, j - 1) + 1)
                         : std::max(length(i - 1, j), length(i, j - 1));
    }
  }
  std::vector<CommonRun> runs;
  for (size_t i = a.size(), j = b.size(); i > 0 && j > 0;) {
    if (a[i - 1] != b[j - 1]) {
      --(length(i - 1, j) > length(i, j - 1) ? i : j);
      continue;
    }
    if (runs.empty() || runs.back().in_a != i || runs.back().in_b != j)
      runs.emplace_back();
    runs.back() = {.in_a = --i, .in_b = --j, .size = runs.back().size + 1};
  }
  return runs;
}

struct LcsOptions {
  bool only_length = false;
  bool positions = false;
  bool run_lengths = false;
  int64_t min_run = 0;
};

bool ReadLcsOptions(Arguments words, Writer& out, LcsOptions* options) {
  for (size_t i = 0; i < words.size(); ++i) {
    if (IsWord(words[i], "len")) {
      options->only_length = true;
    } else if (IsWord(words[i], "idx")) {
      options->positions = true;
    } else if (IsWord(words[i], "withmatchlen")) {
      options->run_lengths = true;
    } else if (IsWord(words[i], "minmatchlen") && i + 1 < words.size()) {
      const std::optional<int64_t> min_run = ReadInteger(words[++i], out);
      if (!min_run.has_value()) return false;
      options->min_run = *min_run;
    } else {
      out.Error(kSyntaxError);
      return false;
    }
  }
  if (!options->only_length || !options->positions) return true;
  out.Error(
      "ERR If you want both the length and indexes, please just use IDX.");
  return false;
}

void WriteCommonRuns(std::vector<CommonRun> runs, const LcsOptions& options,
                     Writer& out) {
  std::erase_if(runs, [&](const CommonRun& run) {
    return static_cast<int64_t>(run.size) < options.min_run;
  });
  out.Array(runs.size());
  for (const CommonRun& run : runs) {
    out.Array(options.run_lengths ? 3 : 2);
    for (const size_t first : {run.in_a, run.in_b}) {
      out.Array(2);
      out.Integer(static_cast<int64_t>(first));
      out.Integer(static_cast<int64_t>(first + run.size - 1));
    }
    if (options.run_lengths) out.Integer(static_cast<int64_t>(run.size));
  }
}

}  // namespace

void Lcs(std::span<Key* const> keys, Arguments args, Writer& out) {
  if (keys[0]->type() != ValueType::kString ||
      keys[1]->type() != ValueType::kString) {
    return out.Error("ERR The specified keys must contain string values");
  }
  LcsOptions options;
  if (!ReadLcsOptions(args.subspan(3), out, &options)) return;
  const std::string_view a = keys[0]->bytes();
  const std::string_view b = keys[1]->bytes();
  if (a != b && uint64_t{a.size() + 1} * (b.size() + 1) > kMaxLcsCells) {
    return out.Error(
        "ERR the strings are too long for LCS: the product of their "
        "lengths may be at most 67 million");
  }
  const std::vector<CommonRun> runs = FindCommonRuns(a, b);
  std::string common;
  for (auto run = runs.rbegin(); run != runs.rend(); ++run) {
    common += a.substr(run->in_a, run->size);
  }
  if (!options.only_length && !options.positions) return out.String(common);
  if (options.positions) {
    out.Map(2);
    out.String("matches");
    WriteCommonRuns(runs, options, out);
    out.String("len");
  }
  out.Integer(static_cast<int64_t>(common.size()));
}

}  // namespace lissom::commands
