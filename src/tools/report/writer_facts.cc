#include "src/tools/report/writer_facts.h"

#include <cstdint>

#include "absl/strings/str_cat.h"
#include "src/tools/report/html.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

Fact DirectoryFact(const DiskUse& disk) {
  return {
      "directory",
      absl::StrCat(BytesText(disk.total()), ": ", BytesText(disk.data_bytes),
                   " of data files in use, ", BytesText(disk.unused_bytes),
                   " unused, ", BytesText(disk.wal_bytes), " of WAL, ",
                   BytesText(disk.other_bytes), " of other files")};
}

void AddLogged(const LoggedMetrics& logged, std::vector<Fact>* facts) {
  const auto number = [&](const char* name) {
    return logged.Get(name).value_or(0);
  };
  const auto count = [&](const char* name) { return Commas(number(name)); };
  const auto bytes = [&](const char* name) { return BytesText(number(name)); };
  if (logged.Get("open_iterators").has_value()) {
    facts->push_back({"iterators", count("open_iterators") + " open"});
    facts->push_back({"snapshots", count("snapshots") + " open"});
    facts->push_back({"obsolete", bytes("obsolete_bytes") +
                                      " of files that reads still use"});
  }
  facts->push_back({"writes", absl::StrCat("keys: ", count("keys_written"),
                                           " (", bytes("bytes_written"),
                                           "); syncs: ", count("wal_syncs"))});
  facts->push_back({"reads", absl::StrCat("gets: ", count("gets"),
                                          "; seeks: ", count("seeks"))});
  const uint64_t hits = number("block_cache_hits");
  const uint64_t lookups = hits + number("block_cache_misses");
  facts->push_back(
      {"cache",
       absl::StrCat(
           bytes("block_cache_usage"), " of ", bytes("block_cache_capacity"),
           lookups == 0 ? ""
                        : "; hit rate: " + Percent(Ratio(hits, lookups)))});
  facts->push_back(
      {"compactions",
       absl::StrCat(bytes("compaction_read_bytes"), " read, ",
                    bytes("compaction_written_bytes"), " written, ",
                    bytes("pending_compaction_bytes"), " pending")});
  uint64_t stalled = 0;
  for (const auto& [name, value] : logged.numbers) {
    if (name.starts_with("stall_micros_")) stalled += value;
  }
  facts->push_back({"stalls", stalled == 0
                                  ? "none"
                                  : DurationText(absl::Microseconds(stalled))});
}

}  // namespace

std::vector<Fact> WriterFacts(const DiskUse& disk,
                              const std::optional<LoggedMetrics>& logged,
                              absl::Time now) {
  std::vector<Fact> facts = {DirectoryFact(disk)};
  const char* const state = disk.has_writer ? "running" : "not running";
  if (!logged.has_value()) {
    facts.push_back({"writer", absl::StrCat(state, "; LOG has no metrics")});
    return facts;
  }
  facts.push_back(
      {"writer", absl::StrCat(state, "; it logged the following ",
                              AgeText(now - logged->time), " ago")});
  AddLogged(*logged, &facts);
  return facts;
}

}  // namespace lissom::tools
