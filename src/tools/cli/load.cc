#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "db/options/option_values.h"
#include "src/tools/cli/load_target.h"
#include "src/tools/cli/transfer.h"
#include "src/tools/formats/record.h"
#include "src/tools/signals.h"
#include "src/tools/terminal.h"
#include "util/error.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

constexpr uint64_t kBatchRecords = 1000;
// A batch is in memory twice: here and in the memtable.
constexpr size_t kBatchBytes = size_t{4} << 20;

struct LoadFlags {
  RecordFormat format = {};
  std::vector<std::string> files = {};  // None: stdin.
  std::string encoding = {};
  std::optional<uint64_t> skip = std::nullopt;
  bool create = false;
  bool skip_bad = false;
  std::optional<uint64_t> batch = std::nullopt;
  size_t memory = size_t{64} << 20;
};

// Counter shows on a terminal how many records were read. It is used if the
// length of the input is unknown, as for a pipe. Records may come a second
// apart, so it checks the clock for each.
class Counter {
 public:
  void Disable() { terminal_ = false; }
  void Show(uint64_t records) {
    if (!terminal_) return;
    const auto now = std::chrono::steady_clock::now();
    if (now < next_) return;
    next_ = now + std::chrono::milliseconds(200);
    shown_ = true;
    std::fprintf(stderr, "\rload   %s records", WithCommas(records).c_str());
    std::fflush(stderr);
  }
  void Erase() {
    if (shown_) std::fputs("\r\033[K", stderr);
    shown_ = false;
  }

 private:
  bool terminal_ = isatty(STDERR_FILENO) == 1;
  bool shown_ = false;
  std::chrono::steady_clock::time_point next_;
};

// Reads the files, and gives their records to the target, a batch at a time.
class Loader {
 public:
  Loader(Cli& cli, const LoadFlags& flags)
      : cli_(cli),
        flags_(flags),
        batch_records_(flags.batch.value_or(kBatchRecords)),
        batch_bytes_(flags.batch.has_value() ? WriteBatch::kMaxBatchBytes
                                             : kBatchBytes),
        target_(cli, flags.create, /*may_ingest=*/!flags.batch.has_value(),
                flags.memory) {}

  absl::Status Run() {
    // With --create, the database is opened only when there is something to
    // write. So input that is broken from the start leaves no empty database.
    if (!flags_.create) LISSOM_RETURN_IF_ERROR(target_.Open());
    const uint64_t total = TotalBytes(flags_.files);
    Progress progress("load", total, stderr);
    if (total != 0) counter_.Disable();
    for (const std::string& file : flags_.files) {
      LISSOM_RETURN_IF_ERROR(LoadFile(file, progress));
    }
    LISSOM_RETURN_IF_ERROR(WriteBatchOut());
    if (const absl::Status settled = Settle(); !settled.ok()) {
      return Stopped(settled);
    }
    if (read_ < flags_.skip.value_or(0)) {
      return absl::InvalidArgumentError(
          absl::StrCat("--skip ", *flags_.skip, ": the input ends after ",
                       WithCommas(read_), read_ == 1 ? " record" : " records"));
    }
    if (!target_.has_families()) LISSOM_RETURN_IF_ERROR(OpenWithoutRecords());
    const absl::Status status = target_.Close();
    return status.ok() ? status : Stopped(status);
  }

  uint64_t loaded() const { return loaded_; }
  uint64_t skipped() const { return skipped_ + empty_rows_; }
  // More than skipped() if a quote has joined lines to one broken record.
  uint64_t skipped_lines() const { return skipped_lines_ + empty_rows_; }

  void ReportReplacements() const {
    const Replacements& replaced = target_.replacements();
    if (replaced.count > 0) {
      cli_.Warn(absl::StrCat(
          WithCommas(replaced.count), " of ", WithCommas(loaded_),
          " records replaced a value, because an earlier record or the "
          "database had the same key, such as ",
          Quoted(replaced.example),
          flags_.format.name == "deb822"
              ? "; --key-field A,B makes a key of several fields"
          : flags_.format.name == "csv" || !flags_.format.key_column.empty()
              ? "; --key-column A,B makes a key of several columns"
              : ""));
    }
    if (replaced.unknown > 0) {
      cli_.Warn(absl::StrCat(
          WithCommas(replaced.unknown), " of ", WithCommas(loaded_),
          " records may have replaced a value that could not be read: ",
          replaced.error.message()));
    }
  }

 private:
  // Creates nothing, because an empty pipe usually means that the command which
  // feeds it has failed.
  absl::Status OpenWithoutRecords() {
    if (flags_.create &&
        (!cli_.CheckFamily().ok() ||
         IsNoDatabase(
             DB::ListColumnFamilies(Options(), cli_.directory()).status()))) {
      return absl::InvalidArgumentError("no records; nothing was created");
    }
    LISSOM_RETURN_IF_ERROR(target_.Open());
    if (read_ == 0) cli_.Warn("no records; nothing was loaded");
    return absl::OkStatus();
  }

  // Returns the total size of the files. If one is a pipe, it returns 0, which
  // turns the progress bar off.
  static uint64_t TotalBytes(const std::vector<std::string>& files) {
    uint64_t total = 0;
    for (const std::string& file : files) {
      struct stat info = {};
      const int found = file == "-" ? ::fstat(STDIN_FILENO, &info)
                                    : ::stat(file.c_str(), &info);
      if (found != 0 || !S_ISREG(info.st_mode)) return 0;
      total += static_cast<uint64_t>(info.st_size);
    }
    return total;
  }

  absl::Status LoadFile(const std::string& file, Progress& progress) {
    const bool is_stdin = file == "-";
    const int fd =
        is_stdin ? STDIN_FILENO : ::open(file.c_str(), O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
      const int error = errno;
      LISSOM_RETURN_IF_ERROR(
          CheckSignals());  // A signal may interrupt the open of a named pipe.
      return Stopped(absl::InternalError(absl::StrCat(
          "cannot open ", file, ": ", std::generic_category().message(error))));
    }
    const auto close = absl::MakeCleanup([&] {
      if (!is_stdin) ::close(fd);
    });
    LineReader lines(fd, is_stdin ? "stdin" : file,
                     TextOptionsFor(flags_.format, flags_.encoding));
    const std::unique_ptr<RecordReader> reader =
        NewRecordReader(flags_.format, lines);
    absl::Status status = LoadRecords(lines, *reader, progress);
    progress.Erase();
    counter_.Erase();
    if (!status.ok()) return status;
    empty_rows_ += reader->empty_rows();
    // An error at the end may stand for many records: a quote without an end
    // has taken all that follow it, or the file was cut short.
    if (!unshown_.empty()) cli_.Warn(std::exchange(unshown_, ""));
    if (const std::string note = reader->Note(); !note.empty()) cli_.Warn(note);
    return absl::OkStatus();
  }

  absl::Status LoadRecords(const LineReader& lines, RecordReader& reader,
                           Progress& progress) {
    uint64_t shown = 0;
    Record record;
    while (true) {
      counter_.Show(read_);
      const absl::StatusOr<bool> more = reader.Next(&record);
      progress.Add(lines.bytes_read() -
                   std::exchange(shown, lines.bytes_read()));
      LISSOM_RETURN_IF_ERROR(CheckSignals());
      if (more.ok() && !*more) return absl::OkStatus();
      if (more.ok() && record.comparator.has_value()) {
        // This record is not an entry, so --skip neither counts nor skips it.
        LISSOM_RETURN_IF_ERROR(Add(record));
        continue;
      }
      const bool skip = read_ < flags_.skip.value_or(0) &&
                        (more.ok() || absl::IsInvalidArgument(more.status()) ||
                         absl::IsAborted(more.status()));
      if (!skip && !more.ok()) {
        progress.Erase();
        counter_.Erase();
        LISSOM_RETURN_IF_ERROR(Broken(more.status(), reader.lines_of_error()));
      }
      ++read_;
      if (more.ok()) unshown_.clear();
      if (skip || !more.ok() || record.is_header) continue;
      LISSOM_RETURN_IF_ERROR(Add(record));
    }
  }

  absl::Status Add(const Record& record) {
    const absl::Status added = target_.Add(record);
    if (!added.ok()) return Stopped(added);
    const WriteBatch& batch = target_.batch();
    if (batch.Count() < batch_records_ && batch.ByteSize() < batch_bytes_) {
      return absl::OkStatus();
    }
    return WriteBatchOut();
  }

  absl::Status WriteBatchOut() {
    // Validate first: a batch is empty if it had no memory for its only record.
    const absl::Status complete = target_.batch().Validate();
    if (!complete.ok()) return Stopped(complete);
    if (!target_.has_families()) return absl::OkStatus();
    const absl::Status opened = target_.Open();
    if (!opened.ok()) return loaded_ == 0 ? opened : Stopped(opened);
    const size_t records = target_.batch().Count();
    const absl::Status written = target_.Write();
    if (!written.ok()) return Stopped(written);
    accepted_ += records;
    read_and_accepted_ = read_;
    NoteStored();
    return absl::OkStatus();
  }

  // Stores the batches that the target has only collected so far.
  absl::Status Settle() {
    absl::Status status = target_.Settle();
    NoteStored();
    return status;
  }

  void NoteStored() {
    if (target_.stored() != accepted_) return;
    loaded_ = accepted_;
    read_and_written_ = read_and_accepted_;
  }

  // Skips a broken record if the user asked for that. Any other error stops the
  // load.
  absl::Status Broken(const absl::Status& status, uint64_t lines) {
    if (!flags_.skip_bad || !absl::IsInvalidArgument(status)) {
      return Stopped(status);
    }
    skipped_lines_ += lines;
    unshown_ = absl::StrCat("skipped: ", status.message());
    if (++skipped_ <= kWarnings) cli_.Warn(std::exchange(unshown_, ""));
    return absl::OkStatus();
  }

  absl::Status CheckSignals() {
    const absl::Status status = signals_.Check();
    return status.ok() ? status : Stopped(status);
  }

  // Stores the complete batches. Says how far the load came, and how to go on
  // from there.
  absl::Status Stopped(const absl::Status& status) {
    if (const absl::Status settled = Settle(); !settled.ok()) {
      cli_.Warn(MessageOf(settled));
    }
    return Reworded(
        status, absl::StrCat(status.message(), "; ",
                             loaded_ == 0
                                 ? "nothing was loaded"
                                 : absl::StrCat("records loaded before: ",
                                                WithCommas(loaded_),
                                                "; '--skip ", read_and_written_,
                                                "' resumes from there")));
  }

  // More warnings would hide the other messages.
  static constexpr uint64_t kWarnings = 10;

  Cli& cli_;
  const LoadFlags& flags_;
  const uint64_t batch_records_;
  const size_t batch_bytes_;
  const Signals signals_;
  LoadTarget target_;
  uint64_t read_ = 0;  // Records, with those that were broken or skipped.
  // The same when the target accepted the last batch, and when it accepted the
  // last one that it has stored.
  uint64_t read_and_accepted_ = 0;
  uint64_t read_and_written_ = 0;
  uint64_t accepted_ = 0;  // The records of these batches.
  uint64_t loaded_ = 0;
  uint64_t skipped_ = 0;
  uint64_t skipped_lines_ = 0;
  uint64_t empty_rows_ = 0;  // Those that have only delimiters.
  std::string unshown_;  // The error of the last record, if it was not shown.
  Counter counter_;
};

void Summarize(Cli& cli, const Loader& loader) {
  std::string json = absl::StrCat("{\"loaded\":", loader.loaded(),
                                  ",\"skipped\":", loader.skipped());
  std::string text = absl::StrCat(WithCommas(loader.loaded()), " loaded, ",
                                  WithCommas(loader.skipped()), " skipped");
  if (loader.skipped_lines() > loader.skipped()) {
    absl::StrAppend(&json, ",\"skipped_lines\":", loader.skipped_lines());
    absl::StrAppend(&text, " (", WithCommas(loader.skipped_lines()), " lines)");
  }
  if (cli.json()) cli.out().Write(json + "}\n");
  if (loader.skipped() > 0 || isatty(STDERR_FILENO) == 1) cli.Warn(text);
}

absl::Status Load(Cli& cli, LoadFlags& flags) {
  if (flags.files.empty()) flags.files = {"-"};
  LISSOM_RETURN_IF_ERROR(
      ChooseFormat(cli, Direction::kLoad, flags.files, &flags.format));
  flags.format.escapes = cli.escapes();
  if (flags.batch == 0) return UsageError("--batch: must be at least 1");
  if (!flags.encoding.empty() && !IsEncoding(flags.encoding)) {
    return UsageError(absl::StrCat("--encoding: '", Escape(flags.encoding),
                                   "' is neither 'bytes' nor an encoding that "
                                   "'iconv -l' lists"));
  }
  Loader loader(cli, flags);
  const absl::Status status = loader.Run();
  loader.ReportReplacements();
  // Main prints no message for a signal, so print it here.
  if (absl::IsCancelled(status)) cli.Warn(MessageOf(status));
  LISSOM_RETURN_IF_ERROR(status);
  Summarize(cli, loader);
  return absl::OkStatus();
}

}  // namespace

void AddLoad(Cli& cli) {
  auto flags = std::make_shared<LoadFlags>();
  Arguments verb = cli.AddVerb(
      {.name = "load",
       .what = "Store the records of files or of a pipe.",
       .footer = "An invalid or ambiguous record stops the load, and the error "
                 "names its line. Its\nbatch is not written, but earlier "
                 "batches are. Everything is durable when the\ncommand exits. "
                 "Records that replace a value are counted on stderr.\nIn tsv, "
                 "--escapes says that every backslash begins an escape.",
       .family = true,
       .json = true,
       .tables = true,
       .changes_keys = true},
      [&cli, flags] { return Load(cli, *flags); });
  verb.AddOption("FILE", flags->files,
                 "The files to read (default, or -: stdin).");
  AddFormat(verb, flags->format);
  AddReading(verb, flags->format, flags->encoding);
  verb.AddFlag("--create", flags->create,
               "Create the database and the column family if they do not "
               "exist. The parent directory must exist.");
  verb.AddFlag("--skip-bad", flags->skip_bad,
               "Skip invalid records, and report how many there were.");
  AddNumber(verb, "--skip", flags->skip,
            "Skip the first N records, for example those that an earlier load "
            "stored before it stopped.");
  AddNumber(verb, "--batch", flags->batch,
            "How many records are written in one atomic batch (default: 1000, "
            "or 4 MiB of them).");
  verb.AddOptionCallback(
          "--memory",
          [flags](const std::string& text) {
            flags->memory = ParseSizeValue(text).value_or(0);
            return flags->memory >= size_t{4} << 20 &&
                           flags->memory <= size_t{1} << 46
                       ? absl::OkStatus()
                       : absl::InvalidArgumentError(
                             "give a size from 4MiB to 64TiB");
          },
          "The memory budget of the database (default: 64MiB).")
      .ValueName("SIZE");
}

}  // namespace lissom::tools
