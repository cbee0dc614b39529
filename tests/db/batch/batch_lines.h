// A batch as text, and bytes to fill one with, for the tests of batches.
#ifndef LISSOM_TESTS_DB_MEMTABLE_BATCH_LINES_H_
#define LISSOM_TESTS_DB_MEMTABLE_BATCH_LINES_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/write_batch.h"
#include "tests/support/expect_ok.h"
#include "util/random.h"

namespace lissom {

// The changes of a batch as lines: P"key"="value", D"key", R"begin"="end",
// M"key"="operand", L"note", and E"key"="value" for a put that expires. Those
// of a column family end with its id: D"key" in 3.
class Lines final : public WriteBatch::Handler {
 public:
  absl::Status Put(std::string_view key, std::string_view value) override {
    return Add('P', key, value);
  }
  absl::Status Delete(std::string_view key) override {
    return Add('D', key, {});
  }
  absl::Status DeleteRange(std::string_view begin,
                           std::string_view end) override {
    return Add('R', begin, end);
  }
  absl::Status Merge(std::string_view key, std::string_view operand) override {
    return Add('M', key, operand);
  }
  absl::Status PutWithExpiry(std::string_view key, std::string_view value,
                             absl::Time /*expires_at*/) override {
    return Add('E', key, value);
  }
  absl::Status LogData(std::string_view blob) override {
    return Add('L', blob, {});
  }

  absl::Status PutCF(uint32_t family, std::string_view key,
                     std::string_view value) override {
    return In(family, Add('P', key, value));
  }
  absl::Status DeleteCF(uint32_t family, std::string_view key) override {
    return In(family, Add('D', key, {}));
  }
  absl::Status DeleteRangeCF(uint32_t family, std::string_view begin,
                             std::string_view end) override {
    return In(family, Add('R', begin, end));
  }
  absl::Status MergeCF(uint32_t family, std::string_view key,
                       std::string_view operand) override {
    return In(family, Add('M', key, operand));
  }
  absl::Status PutWithExpiryCF(uint32_t family, std::string_view key,
                               std::string_view value,
                               absl::Time /*expires_at*/) override {
    return In(family, Add('E', key, value));
  }

  std::vector<std::string> lines;
  size_t fail_after = SIZE_MAX;

 private:
  // `status` is that of the last line.
  absl::Status In(uint32_t family, absl::Status status) {
    if (status.ok()) lines.back() += " in " + std::to_string(family);
    return status;
  }
  absl::Status Add(char kind, std::string_view key, std::string_view value) {
    if (lines.size() == fail_after) return absl::AbortedError("enough");
    std::string line(1, kind);
    line += '"';
    line += key;
    line += '"';
    if (kind != 'D' && kind != 'L') {
      line += "=\"";
      line += value;
      line += '"';
    }
    lines.push_back(line);
    return absl::OkStatus();
  }
};

inline std::vector<std::string> LinesOf(const WriteBatch& batch) {
  Lines lines;
  const absl::Status status = batch.Iterate(&lines);
  EXPECT_OK(status);
  return lines.lines;
}

// At most so many bytes, of any kind.
inline std::string RandomUpTo(Random& random, size_t most) {
  std::string bytes(random.Uniform(most + 1), '\0');
  for (char& c : bytes) c = static_cast<char>(random.Next());
  return bytes;
}

}  // namespace lissom

#endif  // LISSOM_TESTS_DB_MEMTABLE_BATCH_LINES_H_
