// BlobOutput is the part of a TableOutput that deals with blob files
// (db/data_files).
//
//   a large value     goes into the blob file of the current table, and the
//                     table gets a reference
//   a logged value    stays in the WAL, if the flush adopts that. The table
//                     gets a reference with the value's checksum.
//   a reference       is copied, and its value is not read, unless the value
//                     has to move
//   a moved value     keeps its sequence. It goes into the blob file of the
//                     current table if it is large, and otherwise into the
//                     table.
//
// A value moves if the caller wants to empty its file. So the new file has the
// values of its table without gaps, in the order of their keys.
//
// It also finds the remains (db/data_files/blob_remains.h) that the job leaves:
// every input in a blob file, or in the adopted WAL, that it does not refer to.
//
// Errors: those of the files. After an error it must be destroyed.
// Threads: thread-compatible.
#ifndef LISSOM_DB_OUTPUT_BLOB_OUTPUT_H_
#define LISSOM_DB_OUTPUT_BLOB_OUTPUT_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/data_files/blob_set.h"
#include "db/data_files/blob_writer.h"
#include "db/data_files/logged_values.h"
#include "lissom/options.h"
#include "table/format/blob_reference.h"
#include "table/format/internal_key.h"

namespace lissom {

// What it points to must outlive the output. Lists of files ascend.
struct BlobOutputOptions {
  size_t min_size = 0;  // Of a large value. 0: no blob file is written.
  // New files are automatic, and get no value that expires. They also get the
  // values that move out of other automatic files.
  bool is_automatic = false;
  // Not null: only its values are large, and they stay in that WAL.
  const LoggedValues* adopted = nullptr;
  uint64_t changes_of_adopted = 0;  // All that it has.
  Compression compression = Compression::None();
  const BlobSet* files = nullptr;  // Has those that the references name.
  std::span<const uint64_t> emptied = {};  // Their values move.
  std::span<const uint64_t> damaged = {};  // Their values are never read.
};

class BlobOutput {
 public:
  using NewWriter =
      std::function<absl::StatusOr<std::unique_ptr<BlobWriter>>()>;
  // Gives the adopted WAL its name as a blob file, and returns that file.
  using Adopt = std::function<absl::StatusOr<BlobFileInfo>(
      const BlobReference& first_reference)>;
  using AddEntry =
      absl::FunctionRef<absl::Status(EntryKind kind, std::string_view value)>;

  // `order` must outlive the output.
  BlobOutput(const KeyOrder& order, const BlobOutputOptions& options,
             NewWriter new_writer, Adopt adopt = nullptr);

  // If this is true, call NoteInput for each entry before it is added or
  // dropped, and TakeRemains at the end.
  bool finds_remains() const {
    return options_.adopted != nullptr ||
           (options_.files != nullptr && !options_.files->empty());
  }
  void NoteInput(const InternalKeyView& key, std::string_view value);
  RemainsByFile TakeRemains();  // They have no times.

  // Calls `add` with what the table gets for an entry of any kind.
  // `sequence` is the one with which it was logged.
  absl::Status Add(EntryKind kind, std::string_view value, AddEntry add,
                   SequenceNumber sequence = 0);
  // Makes the blob file of the current table durable, if it has one. Returns
  // the files that the table refers to, and goes on to the next table.
  absl::StatusOr<std::vector<BlobUse>> FinishTable();
  // Closes the current file, so that it can be removed.
  void Abandon() { writer_.reset(); }

  // Returns a value for a merge operator or a filter. Null: its file is known
  // to be damaged, and the caller must keep the reference.
  absl::StatusOr<Ref<const BlobValue>> Load(const BlobReference& reference);

  // The size of the records that the current table refers to.
  uint64_t table_bytes() const { return table_bytes_; }
  uint64_t bytes_read() const { return bytes_read_; }

 private:
  bool IsLarge(size_t size) const {
    return options_.min_size != 0 && size >= options_.min_size;
  }
  void EndInput();
  absl::StatusOr<const BlobFile*> FileOf(const BlobReference& reference) const;
  absl::Status AddReference(std::string_view value, AddEntry add);
  absl::Status AddLogged(std::string_view value, uint64_t offset, AddEntry add);
  void ReadAround(const BlobFile& file, const BlobReference& reference);
  absl::Status Move(const BlobFile& file, const BlobReference& reference,
                    AddEntry add);
  absl::Status OpenWriter();
  absl::Status AddWritten(absl::StatusOr<BlobReference> written,
                          ExpiryTime expiry, AddEntry add);

  const KeyOrder& order_;
  const BlobOutputOptions options_;
  const NewWriter new_writer_;
  const Adopt adopt_;
  std::unique_ptr<BlobWriter> writer_;  // Of the current table, or null.
  std::vector<BlobUse> uses_;           // The same, without writer_'s file.
  uint64_t table_bytes_ = 0;
  uint64_t bytes_read_ = 0;
  uint64_t logged_values_ = 0;
  // Hashes of the chunks that ReadAround has requested for the current table.
  std::unordered_set<uint64_t> requested_;
  std::string encoded_;  // Scratch: a reference.
  // The file and the offset of the last input, until the table refers to it.
  // The adopted WAL has no number at first, so it is file 0 here.
  std::optional<std::pair<uint64_t, uint64_t>> input_;
  std::string input_key_;
  RemainsByFile remains_;
  uint64_t adopted_number_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_DB_OUTPUT_BLOB_OUTPUT_H_
