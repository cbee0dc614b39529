// OptionsFile keeps the file OPTIONS of an open database up to date. A failure
// to write it is only a line in the log, except in SaveFamily; the next change
// and Close try again.
//
//   OPTIONS.tmp: written, synced --> renamed to OPTIONS
//
// After power loss the file is valid. Without `use_saved_options` it may be an
// older one, which differs only in settings that change no results.
//
// The file has a section for each column family. If every change wrote it,
// changing n families would write n * n sections. So it is written at once only
// if there are at most 16 families. Otherwise a timer writes it a second after
// the first change. A new family that cannot wait for that is appended
// (options_io.h). Release 0.4.0 refuses such a file, so the timer replaces it
// after a second without a new family.
//
// Threads: thread-safe. One thread at a time writes, without a lock; the others
//   leave their changes to its timer. Only SaveFamily throws exceptions.
#ifndef LISSOM_DB_CONTROL_OPTIONS_FILE_H_
#define LISSOM_DB_CONTROL_OPTIONS_FILE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "db/core/db_deps.h"
#include "db/jobs/db_state.h"
#include "lissom/file_system.h"
#include "lissom/options.h"

namespace lissom {

using OptionsFileDeps =
    DepsOn<part::Options, part::Directory, part::State, part::Families>;

class OptionsFile {
 public:
  // `options` returns those to save. It is called without the mutex.
  OptionsFile(const OptionsFileDeps& deps, std::function<Options()> options)
      : deps_(deps),
        files_(*deps.options.file_system),
        options_(std::move(options)) {}

  // Call SaveSoon afterwards. The other functions require that the database's
  // mutex is not held.
  void NoteChange() LISSOM_DB_LOCKED { ++unsaved_; }
  void SaveSoon() { Save(When::kSoon); }
  // OK: the file has the options of a new family, which are among those to
  // save. `alone` returns the same without all other families.
  // kAlreadyExists: a file of the user has the name OPTIONS.
  absl::Status SaveFamily(absl::FunctionRef<Options()> alone);
  // Saves at once, unless the file has these options already.
  void Start() { Save(When::kNow); }
  // Saves what is left. Requires: the database closes, so nothing is written
  // afterwards.
  void Close();

 private:
  enum class When : uint8_t { kSoon, kNow, kAtClose };

  void Save(When when);
  // Requires: this thread has set is_saving_.
  absl::Status FinishSave(absl::FunctionRef<absl::Status()> write);
  void SetTimer() LISSOM_DB_LOCKED;
  void OnTimer();
  bool Append(const Options& alone);  // False: the file must be replaced.
  absl::Status Replace(bool stays_open, bool is_durable);
  bool FileHas(const std::string& text);

  const OptionsFileDeps deps_;
  FileSystem& files_;
  const std::function<Options()> options_;
  // Null: nothing can be appended. It belongs to the thread that saves.
  std::unique_ptr<WritableFile> file_;
  bool is_open_ ABSL_GUARDED_BY(db_mutex) = false;     // There is a file_.
  bool has_grown_ ABSL_GUARDED_BY(db_mutex) = false;   // Since the last timer.
  size_t unsaved_ ABSL_GUARDED_BY(db_mutex) = 1;       // Changes, or the open.
  bool has_failed_ ABSL_GUARDED_BY(db_mutex) = false;  // The last attempt.
  bool is_saving_ ABSL_GUARDED_BY(db_mutex) = false;
  bool has_timer_ ABSL_GUARDED_BY(db_mutex) = false;
};

}  // namespace lissom

#endif  // LISSOM_DB_CONTROL_OPTIONS_FILE_H_
