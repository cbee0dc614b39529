// Columns says which columns of a table make the key and the value of a record.
//
// Thread-compatible.
#ifndef LISSOM_SRC_TOOLS_FORMATS_COLUMNS_H_
#define LISSOM_SRC_TOOLS_FORMATS_COLUMNS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/tools/formats/first_row.h"
#include "src/tools/formats/record.h"
#include "src/tools/formats/row.h"

namespace lissom::tools {

class Columns {
 public:
  // Two columns without a header: the key and the value.
  Columns() = default;
  // Applies the options of `format` to the first row of a table.
  // kInvalidArgument: they do not fit.
  static absl::StatusOr<Columns> Choose(const RecordFormat& format, Cells first,
                                        bool is_header);

  // Without a header, the names are the numbers of the columns.
  const std::vector<std::string>& names() const { return names_; }
  // Returns the number of columns up to the last one with a name.
  size_t named() const { return named_; }
  // Returns the names of the columns that are not stored although no option
  // says so, for a message.
  const std::string& left_out() const { return left_out_; }

  // Returns false if all columns of the key are empty and not quoted.
  bool HasKey(const Row& row) const;
  // It may take the text of the fields. kInvalidArgument: they cannot be the
  // members of an object.
  absl::Status MakeRecord(Row& row, Record* record) const;

 private:
  bool InKey(size_t column) const;
  size_t Others() const;
  void UseKeyAndValue(const RecordFormat& format, KeyAndValue found);
  absl::Status ChooseKey(const std::string& option);
  absl::StatusOr<size_t> ColumnOf(const char* option, const std::string& name);
  absl::Status CheckNames() const;
  absl::Status AppendObject(const Row& row, std::string* json) const;

  std::vector<std::string> names_ = {"1", "2"};
  size_t named_ = 2;
  std::vector<size_t> key_ = {0};
  // None: the value is an object of all columns but those of the key.
  std::optional<size_t> value_ = 1;
  std::string left_out_;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_FORMATS_COLUMNS_H_
