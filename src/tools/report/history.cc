#include "src/tools/report/history.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "db/filename.h"
#include "nlohmann/json.hpp"
#include "util/error.h"
#include "util/os/info_log.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

using Json = nlohmann::json;

constexpr size_t kWindowBytes = size_t{1} << 20;
constexpr size_t kMaxLineBytes = 16384;  // InfoLog's own limit is much lower.
// Plotted numbers are doubles, which are not exact above this.
constexpr uint64_t kMaxNumber = uint64_t{1} << 53;

uint64_t AsNumber(const Json& value) {
  if (!value.is_number_unsigned()) return 0;
  return std::min(value.get<uint64_t>(), kMaxNumber);
}

uint64_t NumberOf(const Json& event, const std::string& name) {
  const auto found = event.find(name);
  return found == event.end() ? 0 : AsNumber(*found);
}

std::string TextOf(const Json& event, const std::string& name) {
  const auto found = event.find(name);
  return found == event.end() || !found->is_string()
             ? std::string()
             : found->get<std::string>();
}

bool FlagOf(const Json& event, const std::string& name) {
  const auto found = event.find(name);
  return found != event.end() && found->is_boolean() && found->get<bool>();
}

void LevelsOf(const Json& event, const std::string& name,
              std::array<uint64_t, Metrics::kLevels>* levels) {
  const auto found = event.find(name);
  if (found == event.end() || !found->is_array()) return;
  for (size_t n = 0; n < std::min(levels->size(), found->size()); ++n) {
    (*levels)[n] = AsNumber((*found)[n]);
  }
}

MetricsPoint PointOf(const Json& event, int64_t at) {
  MetricsPoint point{.at = at};
  point.bytes_written = NumberOf(event, "bytes_written");
  point.wal_bytes = NumberOf(event, "wal_bytes");
  point.dead_blob_bytes = NumberOf(event, "dead_blob_bytes");
  point.filter_useful = NumberOf(event, "filter_useful");
  point.filter_false_positives = NumberOf(event, "filter_false_positives");
  point.cache_hits = NumberOf(event, "block_cache_hits");
  point.cache_misses = NumberOf(event, "block_cache_misses");
  LevelsOf(event, "level_bytes", &point.level_bytes);
  LevelsOf(event, "level_written_bytes", &point.level_written);
  for (size_t i = 0; i < kStallCauses; ++i) {
    std::string name = "stall_micros_";
    name += StallCauseName(static_cast<StallCause>(i));
    point.stall_micros[i] = NumberOf(event, name);
  }
  return point;
}

StallCondition ConditionOf(const std::string& name) {
  if (name == "stopped") return StallCondition::kStopped;
  return name == "delayed" ? StallCondition::kDelayed : StallCondition::kNormal;
}

// True if it was one of the events that make the history.
bool AddEvent(const Json& event, int64_t at, Session* session) {
  const std::string kind = TextOf(event, "event");
  if (kind == "metrics") {
    session->points.push_back(PointOf(event, at));
    return true;
  }
  if (kind == "stall_condition_changed") {
    session->stalls.push_back(
        {.at = at, .now = ConditionOf(TextOf(event, "now"))});
    return true;
  }
  if (kind == "background_error") {
    session->failure = {.at = at,
                        .operation = TextOf(event, "operation"),
                        .status = TextOf(event, "status")};
    return true;
  }
  if (kind == "resumed") {
    session->failure.reset();
    return true;
  }
  const bool flush = kind == "flush_completed";
  if (!flush && kind != "compaction_completed") return false;
  if (TextOf(event, "status") != "OK" || FlagOf(event, "move")) return true;
  session->failure.reset();
  const uint64_t level = flush ? 0 : NumberOf(event, "output_level");
  if (level >= Metrics::kLevels) return true;
  session->written.push_back(
      {.end = at,
       .micros = static_cast<int64_t>(NumberOf(event, "micros")),
       .level = static_cast<int>(level),
       .bytes = NumberOf(event, "written_bytes")});
  return true;
}

// Reads the file from offset `from` in chunks, and calls `take` for each line.
template <typename Take>
absl::Status ForEachLine(const RandomAccessFile& file, uint64_t from,
                         uint64_t size, Take take) {
  const IoContext context = {.kind = IoContext::Kind::kInfoLog};
  std::string pending;
  bool skipping = from > 0;  // Skip the first line, which may be partial.
  const auto buffer = std::make_unique<char[]>(kWindowBytes);
  for (uint64_t at = from; at < size;) {
    const size_t want =
        static_cast<size_t>(std::min<uint64_t>(kWindowBytes, size - at));
    LISSOM_ASSIGN_OR_RETURN(std::string_view bytes,
                            file.Read(at, want, buffer.get(), context));
    if (bytes.empty()) break;
    at += bytes.size();
    while (!bytes.empty()) {
      const size_t end = bytes.find('\n');
      const std::string_view piece = bytes.substr(0, end);
      skipping = skipping || pending.size() + piece.size() > kMaxLineBytes;
      if (!skipping) pending += piece;
      if (end == std::string_view::npos) break;
      if (!skipping) take(std::string_view(pending));
      pending.clear();
      skipping = false;
      bytes.remove_prefix(end + 1);
    }
  }
  return absl::OkStatus();
}

std::optional<LoggedMetrics> LoggedMetricsOf(const std::string& line) {
  const Json event = Json::parse(line, nullptr, /*allow_exceptions=*/false);
  if (!event.is_object()) return std::nullopt;
  LoggedMetrics logged = {.time = absl::FromUnixMicros(static_cast<int64_t>(
                              NumberOf(event, "time_micros")))};
  for (const auto& [name, value] : event.items()) {
    if (value.is_number_unsigned()) logged.numbers[name] = AsNumber(value);
  }
  return logged;
}

// The part of a file that is to be read.
struct LogPart {
  std::string path;
  uint64_t from = 0;
  uint64_t to = 0;
};

absl::Status ReadLog(FileSystem& files, const LogPart& part,
                     std::vector<Session>& sessions) {
  const auto file =
      files.OpenForRead(part.path, {.kind = IoContext::Kind::kInfoLog});
  // A writer may just have renamed it.
  if (IsMissingFile(file.status())) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(file.status());
  sessions.push_back({.cut = part.from > 0});
  return ForEachLine(**file, part.from, part.to, [&](std::string_view line) {
    if (sessions.back().begin != 0 || !line.ends_with(kLogContinues)) {
      AddLine(line, &sessions.back());
    } else if (sessions.size() > 1) {
      sessions.pop_back();
    } else {
      sessions.back().cut = true;
    }
  });
}

}  // namespace

bool AddLine(std::string_view line, Session* session) {
  const size_t begin = line.find("{\"event\":\"");
  if (begin == std::string_view::npos) return false;
  line.remove_prefix(begin);
  const Json event = Json::parse(line.begin(), line.end(), nullptr,
                                 /*allow_exceptions=*/false);
  if (!event.is_object()) return false;
  const auto at = static_cast<int64_t>(NumberOf(event, "time_micros"));
  if (at <= 0) return false;
  // The wall clock may be set back. Then keep the latest time until the clock
  // reaches it again.
  const int64_t time = std::max(at, session->end);
  if (!AddEvent(event, time, session)) return false;
  if (TextOf(event, "event") == "metrics") session->last_metrics = line;
  if (session->begin == 0) session->begin = time;
  session->end = time;
  return true;
}

absl::StatusOr<History> ReadHistory(FileSystem& files,
                                    const std::string& directory,
                                    uint64_t max_bytes) {
  std::vector<LogPart> parts;  // Newest first.
  uint64_t left = max_bytes;
  // One name is free while the files move on, and after a crash at that time.
  for (int age = 0, missing = 0; missing < 2 && left > 0; ++age) {
    std::string path = OlderLogName(InfoLogFileName(directory), age);
    LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(path));
    if (info.type != FileInfo::Type::kFile) {
      ++missing;
      continue;
    }
    const uint64_t bytes = std::min(info.size, left);
    parts.push_back({std::move(path), info.size - bytes, info.size});
    left -= bytes;
  }
  History history;
  for (; !parts.empty(); parts.pop_back()) {
    LISSOM_RETURN_IF_ERROR(ReadLog(files, parts.back(), history.sessions));
  }
  if (!history.sessions.empty()) {
    history.latest = LoggedMetricsOf(history.sessions.back().last_metrics);
  }
  history.cut = !history.sessions.empty() && history.sessions.front().cut;
  std::erase_if(history.sessions,
                [](const Session& its) { return its.begin == 0; });
  return history;
}

}  // namespace lissom::tools
