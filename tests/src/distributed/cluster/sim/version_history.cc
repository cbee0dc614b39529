#include "tests/src/distributed/cluster/sim/version_history.h"

#include <algorithm>
#include <map>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace lissom::cluster {

// New owners get their copies from a majority, so majorities still overlap.
// With an even N, a majority would also be taken to overlap with a half.
size_t VersionHistory::CountOf(size_t copies, size_t present_owners) const {
  if (present_owners == owners_) return copies;
  return 2 * copies > present_owners && owners_ % 2 == 1 ? owners_ / 2 + 1 : 0;
}

// For all calls that have an owner in common with one that reached `copies`.
void VersionHistory::Note(size_t copies, uint64_t end,
                          Timestamps* since) const {
  for (size_t other = 0; other < since->size(); ++other) {
    if (copies + other > owners_) {
      (*since)[other] = std::min((*since)[other], end);
    }
  }
}

VersionHistory::Timestamps VersionHistory::KnownSince(
    const VersionPut& put, uint64_t read_from) const {
  Timestamps known(owners_ + 2, VersionPut::kNoEnd);
  Note(put.copies, put.end, &known);
  for (const VersionRead& read : reads_) {
    if (read.begin >= read_from && read.values.contains(put.number)) {
      Note(read.copies, read.end, &known);
    }
  }
  return known;
}

// A plain put may write its value a second time. So only who has read the value
// after the end of the put, and from enough owners, has certainly seen all of
// it.
VersionHistory::Timestamps VersionHistory::GoneSince(
    const VersionPut& put) const {
  const uint64_t last_write = put.is_plain ? put.end : 0;
  const Timestamps known = KnownSince(put, last_write);
  const auto has_seen_all = [&](const VersionPut& other) {
    return !put.is_plain || (other.seen_at >= last_write &&
                             other.seen_copies + put.copies > owners_);
  };
  Timestamps gone(owners_ + 2, VersionPut::kNoEnd);
  for (const VersionPut& other : puts_) {
    if (other.number == put.number || other.begin < last_write) continue;
    const bool if_known = other.is_plain || other.own == put.number;
    if ((other.seen.contains(put.number) && has_seen_all(other)) ||
        (if_known && known[other.copies] < other.begin)) {
      Note(other.copies, other.end, &gone);
    }
  }
  for (const VersionRead& read : reads_) {
    if (!read.values.contains(put.number) && read.begin > last_write &&
        known[read.copies] < read.begin) {
      Note(read.copies, read.end, &gone);
    }
  }
  return gone;
}

bool VersionHistory::MayBeReplaced(const VersionPut& put,
                                   uint64_t before) const {
  return std::any_of(puts_.begin(), puts_.end(), [&](const VersionPut& other) {
    if (other.number == put.number || other.begin > before) return false;
    return other.is_plain
               ? other.end > put.begin
               : other.seen.contains(put.number) || other.own == put.number;
  });
}

std::string VersionHistory::FindErrorOf(const VersionPut& put) const {
  const Timestamps known = KnownSince(put, 0);
  const Timestamps gone = GoneSince(put);
  for (const VersionRead& read : reads_) {
    const bool shown = read.values.contains(put.number);
    if (shown && gone.at(read.copies) < read.begin) {
      return absl::StrCat(put.number, " came back at ", read.begin);
    }
    if (!shown && !put.deletes && known[read.copies] < read.begin &&
        !MayBeReplaced(put, read.end)) {
      return absl::StrCat(put.number, " was lost at ", read.begin);
    }
  }
  return "";
}

std::string VersionHistory::FindWrongContext() const {
  std::map<std::string, std::set<int64_t>> values;
  for (const VersionRead& read : reads_) {
    const auto [it, is_new] = values.try_emplace(read.context, read.values);
    if (it->second == read.values) continue;
    return absl::StrCat("the read at ", read.begin,
                        " has the context of other versions");
  }
  return "";
}

std::string VersionHistory::FindUnknownValue() const {
  for (const VersionRead& read : reads_) {
    for (const int64_t value : read.values) {
      if (std::any_of(puts_.begin(), puts_.end(), [&](const VersionPut& put) {
            return put.number == value && put.begin < read.end;
          })) {
        continue;
      }
      return absl::StrCat(value, " was not written, and shown at ", read.begin);
    }
  }
  return "";
}

std::string VersionHistory::FindError() const {
  std::string error = FindUnknownValue();
  if (error.empty()) error = FindWrongContext();
  for (auto put = puts_.begin(); error.empty() && put != puts_.end(); ++put) {
    error = FindErrorOf(*put);
  }
  return error;
}

std::string VersionHistory::ToString() const {
  std::map<uint64_t, std::string> lines;  // By begin.
  for (const VersionPut& put : puts_) {
    lines[put.begin] = absl::StrCat(
        put.deletes ? "DEL " : "SET ", put.number,
        put.is_plain ? ""
                     : absl::StrCat(" seen ", absl::StrJoin(put.seen, " ")),
        put.own.has_value() ? absl::StrCat(" own ", *put.own) : "", ", until ",
        put.end == VersionPut::kNoEnd ? "?" : absl::StrCat(put.end), " on ",
        put.copies);
  }
  for (const VersionRead& read : reads_) {
    lines[read.begin] = absl::StrCat("GET ", absl::StrJoin(read.values, " "),
                                     ", until ", read.end, " on ", read.copies);
  }
  std::string text;
  for (const auto& [begin, line] : lines) {
    absl::StrAppend(&text, begin, ": ", line, "\n");
  }
  return text;
}

}  // namespace lissom::cluster
