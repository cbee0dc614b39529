// The verdict at the top of a report: is the database healthy, and if not, what
// is wrong, and what to do about it.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "lissom/options.h"
#include "src/tools/report/html.h"
#include "src/tools/report/sections.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

// Below this a database is small, and waste in it does not matter.
constexpr uint64_t kSmallBytes = uint64_t{4} << 20;

std::string Command(const char* verb, const ReportData& data) {
  return absl::StrCat("<code>lissom ", verb, " ", KeyText(data.directory, 200),
                      "</code>");
}

std::string MessageText(absl::string_view message) {
  constexpr size_t kMaxBytes = 500;
  return KeyText(ToStd(message), kMaxBytes);
}

// A column family that was looked into.
struct Part {
  const ReportData::Inside& inside;
  std::string where;  // What its findings begin with.
};

std::vector<Part> PartsOf(const ReportData& data) {
  const auto where = [](const std::string& name) {
    return absl::StrCat("In the column family ", KeyText(name, 80), ": ");
  };
  std::vector<Part> parts;
  for (const ReportData::Other& other : data.others) {
    if (other.inside.has_value())
      parts.push_back({*other.inside, where(other.name)});
  }
  // If no other family was reached, an error may come from opening the
  // database.
  if (data.inside.has_value()) {
    parts.push_back({*data.inside, parts.empty() ? "" : where(data.family)});
  }
  return parts;
}

void AddError(const ReportData& data, const Part& part,
              std::vector<Finding>* findings) {
  const absl::Status& status = part.inside.status;
  if (status.ok()) return;
  const std::string text =
      absl::StrCat(part.where, MessageText(status.message()), ".");
  if (absl::IsDataLoss(status)) {
    findings->push_back(
        {true, "The database is corrupt",
         absl::StrCat(text, " ", Command("verify", data),
                      " reads everything and reports what is corrupt.")});
  } else {
    findings->push_back({true, "The database could not be read", text});
  }
}

void AddFailure(const ReportData& data, std::vector<Finding>* findings) {
  const std::vector<Session>& sessions = data.history.sessions;
  if (sessions.empty() || !sessions.back().failure.has_value()) return;
  const BackgroundFailure& failure = *sessions.back().failure;
  findings->push_back(
      {true, "An error is unresolved",
       absl::StrCat("LOG ends with a failed ", MessageText(failure.operation),
                    ": ", MessageText(failure.status),
                    ". Writes may be rejected until it is resolved.")});
}

// Bytes that compactions should have moved on: those of a level 0 that is due,
// and what other levels hold above their targets.
uint64_t BytesBehind(const Metrics& metrics) {
  uint64_t bytes = metrics.levels[0].score >= 1 ? metrics.levels[0].bytes : 0;
  for (size_t n = 1; n + 1 < metrics.levels.size(); ++n) {
    const LevelMetrics& level = metrics.levels[n];
    if (level.target_bytes == 0) bytes += level.bytes;
    // The score is used because the target weighs blob files differently.
    if (level.target_bytes == 0 || level.score <= 1) continue;
    bytes += static_cast<uint64_t>(static_cast<double>(level.bytes) *
                                   (1 - 1 / level.score));
  }
  return bytes;
}

void AddBacklog(const ReportData& data, const Part& part,
                std::vector<Finding>* findings) {
  const Metrics& metrics = part.inside.metrics;
  const uint64_t behind = BytesBehind(metrics);
  const uint64_t level0 = metrics.levels[0].tables;
  const auto slow =
      static_cast<uint64_t>(Options().level0_slowdown_writes_trigger);
  uint64_t total = 0;
  for (const LevelMetrics& level : metrics.levels) total += level.bytes;
  constexpr uint64_t kWorthIt = 4;  // The threshold is 25% of the total.
  if (level0 < slow && behind < std::max(kSmallBytes, total / kWorthIt)) return;
  std::string text = absl::StrCat(
      part.where, BytesText(behind), " of ", BytesText(total),
      " should be in a deeper level by now, and level 0 has ", Commas(level0),
      level0 == 1 ? " table" : " tables", ". Reads have more tables to search");
  if (level0 >= slow) text += ", and writes may be slowed down";
  absl::StrAppend(&text,
                  ". Compactions run while a program has the database open; ",
                  Command("compact", data), " does them all now.");
  findings->push_back({level0 >= slow, "Compactions are behind", text});
}

void AddWaste(const ReportData& data, const Part& part,
              std::vector<Finding>* findings) {
  if (!part.inside.live.has_value()) return;
  const LiveData& live = *part.inside.live;
  constexpr double kWorthIt = 0.3;
  const uint64_t dead = live.file_bytes - live.bytes;
  if (live.DeadShare() < kWorthIt || dead < kSmallBytes) return;
  const std::optional<LoggedMetrics>& logged = data.history.latest;
  const uint64_t snapshots =
      data.disk.has_writer && logged ? logged->Get("snapshots").value_or(0) : 0;
  const std::string remedy =
      snapshots == 0
          ? absl::StrCat("Compactions remove it eventually; ",
                         Command("compact", data), " removes it now.")
          : absl::StrCat(
                "Snapshots may keep it: ", AgeText(data.made - logged->time),
                " ago, the writer had ", Commas(snapshots),
                ". Compactions can remove it once the program has "
                "released its old snapshots.");
  findings->push_back(
      {false, "Disk space can be freed",
       absl::StrCat(part.where, live.exact ? "" : "About ", BytesText(dead),
                    " of ", BytesText(live.file_bytes),
                    " is deleted or overwritten data. ", remedy)});
}

void AddUnusedFiles(const ReportData& data, std::vector<Finding>* findings) {
  const std::string text =
      ExplainUnusedFiles(data.disk, data.history.latest, data.made);
  if (text.empty()) return;
  findings->push_back({false, "Unused files take disk space", text});
}

// What was looked at, when nothing is wrong.
std::string HealthyText(const ReportData& data) {
  if (!data.inside.has_value()) {
    return "The manifest and LOG show no problem. The entries were not read, "
           "because the order of the keys is the program\u2019s own.";
  }
  const std::vector<Part> parts = PartsOf(data);
  LiveData all;
  size_t unread = 0;
  for (const Part& part : parts) {
    if (!part.inside.live.has_value()) {
      ++unread;
      continue;
    }
    all.keys += part.inside.live->keys;
    all.exact = all.exact && part.inside.live->exact;
  }
  if (unread > 0) {
    return absl::StrCat(
        "Nothing that was read shows a problem. The entries of ",
        Commas(unread), unread == 1 ? " column family" : " column families",
        " were not read, because the merge operator is the program\u2019s "
        "own. ",
        Command("verify", data), " checks every byte.");
  }
  return absl::StrCat(
      KeysText(all),
      parts.size() == 1
          ? ""
          : absl::StrCat(" in ", Commas(parts.size()), " column families"),
      ". The database can be read, compactions are up to date, "
      "and LOG ends without an "
      "error. ",
      Command("verify", data), " checks every byte.");
}

}  // namespace

std::vector<Finding> FindingsOf(const ReportData& data) {
  std::vector<Finding> findings;
  const std::vector<Part> parts = PartsOf(data);
  for (const Part& part : parts) AddError(data, part, &findings);
  AddFailure(data, &findings);
  AddUnusedFiles(data, &findings);
  for (const Part& part : parts) AddBacklog(data, part, &findings);
  for (const Part& part : parts) AddWaste(data, part, &findings);
  std::stable_partition(findings.begin(), findings.end(),
                        [](const Finding& finding) { return finding.severe; });
  constexpr size_t kMaxFindings = 10;  // There may be thousands of families.
  if (findings.size() > kMaxFindings + 1) {
    const size_t rest = findings.size() - kMaxFindings;
    findings.resize(kMaxFindings);
    findings.push_back(
        {false, "And more",
         absl::StrCat(Commas(rest), " more findings are not shown.")});
  }
  return findings;
}

std::string VerdictSection(const ReportData& data) {
  std::vector<Finding> findings = FindingsOf(data);
  const char* look = "good";
  if (findings.empty()) {
    findings.push_back({false, "Healthy", HealthyText(data)});
  } else {
    look = findings.front().severe ? "bad" : "warn";
  }
  std::string html =
      absl::StrCat("<section id=\"verdict\" class=\"", look, "\">\n");
  for (const Finding& finding : findings) {
    absl::StrAppend(&html, "<h2>", finding.title, "</h2><p>", finding.text,
                    "</p>\n");
  }
  return html + "</section>\n";
}

}  // namespace lissom::tools
