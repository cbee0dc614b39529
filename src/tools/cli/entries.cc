#include "src/tools/cli/entries.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <optional>
#include <string>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "db/options/option_values.h"
#include "lissom/db.h"
#include "src/tools/cli/expiry.h"
#include "src/tools/cli/merge.h"
#include "src/tools/cli/other_families.h"
#include "src/tools/cli/range_flags.h"
#include "src/tools/formats/expiry_text.h"
#include "src/tools/formats/record_formats.h"
#include "table/format/internal_key.h"
#include "util/os/system/files.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

struct GetFlags {
  std::string key;
  bool raw = false;
  bool number = false;
  bool expiry = false;
};

absl::Status Get(Cli& cli, const GetFlags& flags) {
  LISSOM_ASSIGN_OR_RETURN(const std::string key,
                          cli.ParseBytes("KEY", flags.key));
  if (flags.raw && (cli.json() || cli.hex())) {
    return UsageError("--raw cannot be combined with --hex or --json");
  }
  if (flags.number && (flags.raw || cli.json())) {
    return UsageError("--number cannot be combined with --raw or --json");
  }
  if (flags.expiry && (flags.raw || flags.number)) {
    return UsageError("--expiry cannot be combined with --raw or --number");
  }
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db, cli.OpenToRead());
  LISSOM_ASSIGN_OR_RETURN(const ColumnFamily family, cli.FamilyIn(*db));
  PinnedValue value;
  const ExpiryReader times(cli, *db);
  const absl::Status found =
      db->Get({.snapshot = times.snapshot()}, family, key, &value);
  if (IsNotFound(found)) NameOtherFamilies(cli, *db);
  LISSOM_RETURN_IF_ERROR(found);
  LISSOM_ASSIGN_OR_RETURN(const std::optional<absl::Time> time,
                          times.Of(family, key));
  if (flags.number) {
    LISSOM_ASSIGN_OR_RETURN(const std::string text, NumberText(value.view()));
    cli.out().Write(text + "\n");
  } else if (cli.json()) {
    std::string line;
    AppendJsonRecord(key, value.view(), cli.hex(), &line, time);
    cli.out().Write(line + "\n");
  } else if (flags.expiry) {
    cli.out().Write(ExpiryText(time.value_or(absl::InfiniteFuture())) + "\n");
  } else if (flags.raw) {
    cli.out().Write(value.view());
  } else {
    cli.out().Write(cli.Show(value.view()));
    cli.out().Write("\n");
  }
  return absl::OkStatus();
}

struct PutFlags {
  std::string key;
  std::optional<std::string> value;
  bool from_stdin = false;
  bool create = false;
  std::optional<std::string> expires;
};

// All bytes of stdin, as they are.
absl::StatusOr<std::string> ReadStdin() {
  std::string bytes;
  size_t size = 0;
  while (true) {
    bytes.resize(std::max<size_t>(size * 2, size_t{64} << 10));
    const ssize_t count =
        ::read(STDIN_FILENO, bytes.data() + size,
               std::min(bytes.size() - size, sys::kMaxTransferBytes));
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) {
      const int error = errno;
      return absl::InternalError(absl::StrCat(
          "cannot read stdin: ", std::generic_category().message(error)));
    }
    size += static_cast<size_t>(count);
    if (count == 0 || size > WriteBatch::kMaxValueBytes) break;
  }
  bytes.resize(size);
  return bytes;
}

absl::StatusOr<std::string> ValueOf(const Cli& cli, const PutFlags& flags) {
  if (flags.from_stdin == flags.value.has_value()) {
    return UsageError("give either VALUE or --stdin");
  }
  if (flags.from_stdin) return ReadStdin();
  return cli.ParseBytes("VALUE", *flags.value);
}

absl::StatusOr<absl::Time> TimeOfFlag(const std::string& text) {
  if (const std::optional<absl::Time> time = ParseExpiry(text)) return *time;
  const std::optional<absl::Duration> life = ParseDurationValue(text);
  if (life.has_value() && *life > absl::ZeroDuration())
    return absl::Now() + *life;
  if (LacksTimeZone(text)) {
    return UsageError(absl::StrCat("--expires: ", Quoted(text), kNoTimeZone));
  }
  return UsageError(
      "--expires: give a duration such as 90s or 24h, a time such as "
      "2031-05-01T12:00:00Z, or never");
}

absl::Status Put(Cli& cli, const PutFlags& flags) {
  LISSOM_ASSIGN_OR_RETURN(const std::string key,
                          cli.ParseBytes("KEY", flags.key));
  LISSOM_ASSIGN_OR_RETURN(const std::string value, ValueOf(cli, flags));
  LISSOM_ASSIGN_OR_RETURN(const absl::Time time,
                          TimeOfFlag(flags.expires.value_or("never")));
  LISSOM_ASSIGN_OR_RETURN(
      const std::unique_ptr<DB> db,
      cli.OpenToWrite({.create = flags.create, .log = false}));
  LISSOM_ASSIGN_OR_RETURN(const ColumnFamily family,
                          cli.FamilyIn(*db, flags.create));
  LISSOM_RETURN_IF_ERROR(flags.expires.has_value()
                             ? db->PutWithExpiry({}, family, key, value, time)
                             : db->Put({}, family, key, value));
  // A short duration may be over by now, but that is no mistake.
  if (time <= absl::Now() && ParseExpiry(*flags.expires).has_value()) {
    cli.Warn(
        "--expires: this time is in the past, so the key has no value now");
  }
  return db->Close();  // Close makes the entry durable.
}

struct DeleteFlags {
  std::optional<std::string> key = std::nullopt;
  RangeFlags range = {};
};

absl::Status DeleteKey(Cli& cli, const std::string& argument) {
  LISSOM_ASSIGN_OR_RETURN(const std::string key,
                          cli.ParseBytes("KEY", argument));
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db,
                          cli.OpenToWrite({.log = false}));
  LISSOM_ASSIGN_OR_RETURN(const ColumnFamily family, cli.FamilyIn(*db));
  if (IsNotFound(db->Get(family, key).status())) NameOtherFamilies(cli, *db);
  LISSOM_RETURN_IF_ERROR(db->Delete(WriteOptions(), family, key));
  return db->Close();
}

// Deletes all keys within `bounds`, which has a lower bound.
absl::Status DeleteWithin(DB& db, const ColumnFamily& family,
                          const ReadOptions& bounds) {
  const std::string& begin = *bounds.iterate_lower_bound;
  const std::optional<std::string>& end = bounds.iterate_upper_bound;
  if (end.has_value() &&
      std::max(begin.size(), end->size()) <= kMaxShortKeyBytes) {
    return db.DeleteRange(WriteOptions(), family, begin, *end);
  }
  // A prefix of 0xFF has no upper bound, and in the reverse order the bounds of
  // a prefix have the maximum length of a key. Such bounds would take megabytes
  // in the WAL and in tables, so use the first and the last existing key.
  ReadOptions keys = bounds;
  keys.allow_unprepared_value = true;
  const std::unique_ptr<Iterator> it = db.NewIterator(keys, family);
  it->SeekToFirst();
  if (!it->Valid()) return it->status();
  const std::string first(it->key());
  it->SeekToLast();
  if (!it->Valid()) return it->status();
  WriteBatch batch;
  batch.DeleteRange(family, first, it->key());
  batch.Delete(family, it->key());
  return db.Write(WriteOptions(), batch);
}

absl::Status Delete(Cli& cli, const DeleteFlags& flags) {
  const RangeFlags& range = flags.range;
  const bool any_bound = range.prefix || range.from || range.to;
  const bool bounded = range.prefix || (range.from && range.to);
  if (flags.key ? any_bound : !bounded) {
    return UsageError("give either KEY, or --prefix, or --from and --to");
  }
  if (flags.key) return DeleteKey(cli, *flags.key);
  // In a script, an empty prefix usually comes from an unset variable.
  if (range.prefix &&
      cli.ParseBytes("--prefix", *range.prefix).value_or("-").empty()) {
    return UsageError("--prefix: an empty prefix would delete all keys");
  }
  LISSOM_ASSIGN_OR_RETURN(const ReadOptions bounds, BoundsOf(cli, range));
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db,
                          cli.OpenToWrite({.log = false}));
  LISSOM_ASSIGN_OR_RETURN(const ColumnFamily family, cli.FamilyIn(*db));
  LISSOM_RETURN_IF_ERROR(DeleteWithin(*db, family, bounds));
  NameOtherFamilies(cli, *db);
  // Once the range delete is in a table, the tables that it hides can go. Close
  // removes them. (WaitForIdle would, too, but it also runs all compactions
  // that are due, however long they take.)
  LISSOM_RETURN_IF_ERROR(db->Flush(FlushOptions(), family));
  return db->Close();
}

}  // namespace

void AddGet(Cli& cli) {
  auto flags = std::make_shared<GetFlags>();
  Arguments verb = cli.AddVerb({.name = "get",
                                .what = "Print the value of a key.",
                                .family = true,
                                .hex = true,
                                .escapes = true,
                                .json = true},
                               [&cli, flags] { return Get(cli, *flags); });
  verb.AddOption("KEY", flags->key, "The key.").Required();
  verb.AddFlag("--raw", flags->raw,
               "Print the value's raw bytes, without a newline.");
  verb.AddFlag("--number", flags->number,
               "Print a counter of lissom.UInt64Add as a signed number.");
  verb.AddFlag("--expiry", flags->expiry,
               "Print when the value expires, instead of the value.");
}

void AddPut(Cli& cli) {
  auto flags = std::make_shared<PutFlags>();
  Arguments verb = cli.AddVerb({.name = "put",
                                .what = "Store a value under a key, durably.",
                                .family = true,
                                .hex = true,
                                .escapes = true,
                                .changes_keys = true},
                               [&cli, flags] { return Put(cli, *flags); });
  verb.AddOption("KEY", flags->key, "The key.").Required();
  verb.AddOption("VALUE", flags->value, "The value.");
  verb.AddFlag("--stdin", flags->from_stdin,
               "Read the value from stdin, byte for byte.");
  verb.AddOption("--expires", flags->expires,
                 "After a duration such as 24h, at a time such as "
                 "2031-05-01T12:00:00Z, or never (default: the column family's "
                 "expire_after).")
      .ValueName("WHEN");
  verb.AddFlag("--create", flags->create,
               "Create the database and the column family if they do not "
               "exist. The parent directory must exist.");
}

void AddDelete(Cli& cli) {
  auto flags = std::make_shared<DeleteFlags>();
  Arguments verb =
      cli.AddVerb({.name = "delete",
                   .what = "Delete a key or a range of keys, durably. A "
                           "missing key is not an error.",
                   .family = true,
                   .hex = true,
                   .escapes = true,
                   .changes_keys = true},
                  [&cli, flags] { return Delete(cli, *flags); });
  verb.AddOption("KEY", flags->key, "The key.");
  verb.AddOption("--from", flags->range.from,
                 "Delete the keys starting at this one (inclusive).")
      .ValueName("KEY");
  verb.AddOption("--to", flags->range.to,
                 "Delete the keys before this one (exclusive).")
      .ValueName("KEY");
  verb.AddOption("--prefix", flags->range.prefix,
                 "Delete the keys that begin with these bytes.")
      .ValueName("BYTES");
}

}  // namespace lissom::tools
