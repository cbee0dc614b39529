#include "src/tools/formats/binary_files.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/ascii.h"

namespace lissom::tools {
namespace {

using std::string_view_literals::operator""sv;

struct Binary {
  std::string_view magic;  // A '?' stands for a digit.
  const char* what;
};

constexpr char kBzip2[] =
    "this is compressed with bzip2: bzcat FILE | lissom load ... reads it";
constexpr char kZstd[] =
    "this is compressed with zstd: zstdcat FILE | lissom load ... reads it";

constexpr Binary kBinaries[] = {
    {"\037\213"sv,
     "this is compressed with gzip: zcat FILE | lissom load ... reads it"},
    {"\x28\xB5\x2F\xFD"sv, kZstd},
    {"P*M\x18"sv, kZstd},  // As pzstd writes it.
    {"\3757zXZ"sv,
     "this is compressed with xz: xzcat FILE | lissom load ... reads it"},
    {"BZh?1AY&SY"sv, kBzip2},
    {"BZh?\027rE8P\x90"sv, kBzip2},  // Of an empty file.
    {"\x04\x22\x4D\x18"sv,
     "this is compressed with lz4: lz4cat FILE | lissom load ... reads it"},
    {"PK\x03\x04"sv,
     "this is a ZIP archive, as .xlsx and .ods files are: save the sheet as "
     "CSV, or unpack the archive"},
    {"7z\xBC\xAF\x27\x1C"sv, "this is a 7z archive: unpack it"},
    {"\xD0\xCF\x11\xE0"sv, "this is an old .xls file: save the sheet as CSV"},
    {"PAR1\x15"sv, "this is a Parquet file: export it as CSV"},
    {"SQLite format 3\0"sv,
     "this is an SQLite database: export a table as CSV"},
};

// Returns true if the two match up to the end of the shorter one.
bool AgreesWith(std::string_view head, std::string_view magic) {
  for (size_t i = 0; i < std::min(head.size(), magic.size()); ++i) {
    if (magic[i] == '?' ? !absl::ascii_isdigit(head[i]) : head[i] != magic[i])
      return false;
  }
  return true;
}

// A tar archive begins with a name that is padded with zeros.
bool IsTar(std::string_view head) {
  constexpr size_t kMagicAt = 257;
  return head.size() > kMagicAt && head[kMagicAt - 1] == '\0' &&
         head.substr(kMagicAt).starts_with("ustar");
}

}  // namespace

const char* DescribeBinaryFile(std::string_view head) {
  for (const Binary& binary : kBinaries) {
    if (head.size() >= binary.magic.size() && AgreesWith(head, binary.magic))
      return binary.what;
  }
  return IsTar(head) ? "this is a tar archive: unpack it" : nullptr;
}

bool MayBecomeBinaryFile(std::string_view head) {
  for (const Binary& binary : kBinaries) {
    if (head.size() < binary.magic.size() && AgreesWith(head, binary.magic))
      return true;
  }
  return false;
}

}  // namespace lissom::tools
