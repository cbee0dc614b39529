// Databases that released versions wrote open whole. The samples are in
// tests/testdata/released: format-0 is of version 0.1.0, format-0.2 of 0.2.0.
// Never write them again; a new release adds a folder.
//
// A line of digests.txt describes one column family:
//
//   database entries scan gets [probes family order merge_operator]
//
// scan, gets and probes are hashes. They were computed from a model of what was
// written, not from the answers of the database.
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "gtest/gtest.h"
#include "lissom/db.h"

namespace lissom::released_data_test {
namespace {

namespace fs = std::filesystem;

// FNV-1a of a list of strings, each after its size in eight bytes.
class ListHash {
 public:
  void Add(std::string_view text) {
    for (int shift = 0; shift < 64; shift += 8) AddByte(text.size() >> shift);
    for (const char byte : text) AddByte(static_cast<uint8_t>(byte));
  }
  std::string Hex() const { return absl::StrFormat("%016x", hash_); }

 private:
  void AddByte(uint64_t byte) {
    hash_ = (hash_ ^ (byte & 0xff)) * 0x100000001b3;
  }
  uint64_t hash_ = 0xcbf29ce484222325;
};

class ShorterFirst final : public Comparator {
 public:
  int Compare(std::string_view a, std::string_view b) const override {
    if (a.size() == b.size()) return a.compare(b);
    return a.size() < b.size() ? -1 : 1;
  }
  std::string_view Name() const override { return "released.ByLength"; }
};

struct Sample {
  Options options;
  // By the name of the family: entries, scan, gets, and perhaps probes.
  std::map<std::string, std::vector<std::string>> figures;
};

void Configure(const std::string& order, const std::string& merge,
               ColumnFamilyOptions& family) {
  if (order == "reverse") family.comparator = ReverseBytewiseComparator();
  if (order == "by-length") {
    family.comparator = std::make_shared<ShorterFirst>();
  }
  const std::map<std::string, std::shared_ptr<const MergeOperator>> operators =
      {{"none", nullptr},
       {"add", MergeOperator::UInt64Add()},
       {"append", MergeOperator::StringAppend(',')},
       {"max", MergeOperator::Max()}};
  family.merge_operator = operators.at(merge);
}

std::map<std::string, Sample> SamplesIn(const fs::path& folder) {
  std::map<std::string, Sample> samples;
  std::ifstream file(folder / "digests.txt");
  for (std::string line; std::getline(file, line);) {
    const std::vector<std::string> words = absl::StrSplit(line, ' ');
    Sample& sample = samples[words.at(0)];
    if (words.size() == 4) {  // Version 0.1.0 had no column families.
      Configure(words[0] == "reverse-order" ? "reverse" : "bytewise", "none",
                sample.options);
      sample.figures["default"] = {words[1], words[2], words[3]};
      continue;
    }
    std::string name;
    EXPECT_TRUE(absl::CUnescape(
        absl::StrReplaceAll(words.at(5), {{"%", "\\x"}}), &name));
    Configure(words.at(6), words.at(7),
              name == "default" ? sample.options
                                : sample.options.column_families[name]);
    sample.figures[name] = {words[1], words[2], words[3], words[4]};
  }
  return samples;
}

// Reads keys that exist, that were deleted, and that were never written.
std::string HashOfProbes(DB& db, const ColumnFamily& family) {
  ListHash hash;
  for (int i = 0; i < 4000; ++i) {
    const absl::StatusOr<std::string> value =
        db.Get(family, absl::StrFormat("user%08d", i));
    EXPECT_TRUE(value.ok() || absl::IsNotFound(value.status()));
    hash.Add(value.ok() ? "+" + *value : "-");
  }
  return hash.Hex();
}

std::vector<std::string> FiguresOf(DB& db, const ColumnFamily& family,
                                   bool with_probes) {
  uint64_t entries = 0;
  ListHash scan;
  ListHash gets;
  const std::unique_ptr<Iterator> it = db.NewIterator({}, family);
  for (it->SeekToFirst(); it->Valid(); it->Next(), ++entries) {
    scan.Add(it->key());
    scan.Add(it->value());
    if (entries % 97 == 0) gets.Add(db.Get(family, it->key()).value_or("?"));
  }
  EXPECT_EQ(it->status(), absl::OkStatus());
  std::vector<std::string> figures = {absl::StrCat(entries), scan.Hex(),
                                      gets.Hex()};
  if (with_probes) figures.push_back(HashOfProbes(db, family));
  return figures;
}

void ExpectWhole(const absl::StatusOr<std::unique_ptr<DB>>& opened,
                 const Sample& sample, bool compact_first = false) {
  ASSERT_EQ(opened.status(), absl::OkStatus());
  DB& db = **opened;
  EXPECT_EQ(db.ColumnFamilyNames().size(), sample.figures.size());
  for (const auto& [name, figures] : sample.figures) {
    const absl::StatusOr<ColumnFamily> family = db.GetColumnFamily(name);
    ASSERT_EQ(family.status(), absl::OkStatus());
    if (compact_first) {
      EXPECT_EQ(db.CompactRange({.rewrite_last_level = true}, *family,
                                std::nullopt, std::nullopt),
                absl::OkStatus());
    }
    EXPECT_EQ(FiguresOf(db, *family, figures.size() == 4), figures) << name;
  }
  EXPECT_EQ(db.VerifyChecksums(), absl::OkStatus());
  EXPECT_EQ(db.Close(), absl::OkStatus());
}

void ExpectAllWhole(const std::string& format, size_t databases) {
  const fs::path folder = fs::path(LISSOM_RELEASED_DATA) / format;
  const std::map<std::string, Sample> samples = SamplesIn(folder);
  EXPECT_EQ(samples.size(), databases);
  for (const auto& [name, sample] : samples) {
    SCOPED_TRACE(name);
    std::string copy = testing::TempDir() + "/lissom_released_XXXXXX";
    ASSERT_NE(::mkdtemp(copy.data()), nullptr);
    fs::copy(folder / name, copy);
    ExpectWhole(DB::OpenReadOnly(sample.options, copy), sample);
    ExpectWhole(DB::Open(sample.options, copy), sample);
    ExpectWhole(DB::Open(sample.options, copy), sample, /*compact_first=*/true);
    fs::remove_all(copy);
  }
}

TEST(ReleasedData, OfVersion010OpenWhole) { ExpectAllWhole("format-0", 6); }

TEST(ReleasedData, OfVersion020OpenWhole) { ExpectAllWhole("format-0.2", 11); }

}  // namespace
}  // namespace lissom::released_data_test
