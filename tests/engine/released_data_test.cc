// Databases that released versions wrote open whole. The samples are in
// tests/testdata/released, whose README describes them and their digests.txt.
#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/backup.h"
#include "lissom/compaction_filter.h"
#include "lissom/db.h"
#include "lissom/merge_operator.h"
#include "lissom/repair.h"
#include "lissom/update_iterator.h"
#include "tests/support/expect_ok.h"
#include "tests/support/temporary_directory.h"
#include "util/status_macros.h"

namespace lissom::released_data_test {
namespace {

namespace fs = std::filesystem;
using ::testing::IsEmpty;
using ::testing::Not;

// FNV-1a of a list of strings, each after its size in eight bytes.
class ListHash {
 public:
  void Add(std::string_view text) {
    for (int shift = 0; shift < 64; shift += 8) AddByte(text.size() >> shift);
    for (const char byte : text) AddByte(static_cast<uint8_t>(byte));
  }
  void AddExpiry(absl::Time time) {
    Add(time == absl::InfiniteFuture()
            ? "never"
            : absl::StrCat(absl::ToUnixMicros(time)));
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
  explicit ShorterFirst(bool allows_filters)
      : allows_filters_(allows_filters) {}
  int Compare(std::string_view a, std::string_view b) const override {
    if (a.size() == b.size()) return a.compare(b);
    return a.size() < b.size() ? -1 : 1;
  }
  std::string_view Name() const override { return "released.ByLength"; }
  bool EqualKeysHaveEqualBytes() const override { return allows_filters_; }

 private:
  const bool allows_filters_;
};

std::string Lower(std::string_view key) {
  return absl::AsciiStrToLower(std::string(key));
}

class CaseInsensitive final : public Comparator {
 public:
  int Compare(std::string_view a, std::string_view b) const override {
    return Lower(a).compare(Lower(b));
  }
  std::string_view Name() const override { return "released.IgnoreCase"; }
};

class NoFilters final : public CompactionFilterFactory {
 public:
  std::unique_ptr<CompactionFilter> Create(
      const CompactionFilter::Context&) override {
    return nullptr;
  }
};

// The wall clock stands still, but waits end as usual.
class StoppedClock final : public Clock {
 public:
  explicit StoppedClock(absl::Time now) : now_(now) {}
  absl::Time Now() override { return now_; }
  absl::Duration Monotonic() override { return Clock::System()->Monotonic(); }

 private:
  const absl::Time now_;
};

// A line of digests.txt.
struct Family {
  std::vector<std::string> figures;  // Entries, scan, gets, and perhaps probes.
  std::map<std::string, std::string> fields = {};  // Those with a name.
  std::string order = "unknown";

  // Are the keys with one prefix neighbours?
  bool has_prefixes() const {
    return order == "bytewise" || order == "reverse";
  }
  // A scan may return any spelling of a key, so the digests use this one.
  std::string Spelling(std::string_view key) const {
    return order == "ignore-case" ? Lower(key) : std::string(key);
  }
};

struct Sample {
  Options options;
  std::map<std::string, Family> families;
};

void Configure(const std::string& order, const std::string& merge,
               ColumnFamilyOptions& family) {
  if (order == "reverse") family.comparator = ReverseBytewiseComparator();
  if (order == "by-length") {
    family.comparator = std::make_shared<ShorterFirst>(false);
  }
  if (order == "ignore-case") {
    family.comparator = std::make_shared<CaseInsensitive>();
  }
  const std::map<std::string, std::shared_ptr<const MergeOperator>> operators =
      {{"none", nullptr},
       {"add", MergeOperator::UInt64Add()},
       {"append", MergeOperator::StringAppend(',')},
       {"max", MergeOperator::Max()}};
  family.merge_operator = operators.at(merge);
}

// A field that this test does not know would not be checked.
bool IsKnownField(std::string_view name) {
  const std::set<std::string_view> known = {
      "beside", "compacts", "erased", "expiries", "feed", "filter",
      "gaps",   "id",       "ingest", "kept",     "now",  "refused",
      "saved",  "sequence", "source", "stays"};
  return known.contains(name);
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
      sample.families["default"].figures = {words[1], words[2], words[3]};
      continue;
    }
    std::string name;
    EXPECT_TRUE(absl::CUnescape(
        absl::StrReplaceAll(words.at(5), {{"%", "\\x"}}), &name));
    Family& family = sample.families[name];
    family.figures = {words[1], words[2], words[3], words[4]};
    family.order = words.at(6);
    for (size_t i = 8; i < words.size(); ++i) {
      const size_t sign = words[i].find('=');
      EXPECT_TRUE(IsKnownField(words[i].substr(0, sign))) << words[i];
      family.fields[words[i].substr(0, sign)] = words[i].substr(sign + 1);
    }
    // Saved options bring back all but an order of the program's own.
    if (family.fields.contains("kept")) sample.options.use_saved_options = true;
    if (!family.fields.contains("kept") || words[6] == "by-length") {
      ColumnFamilyOptions& its = name == "default"
                                     ? sample.options
                                     : sample.options.column_families[name];
      Configure(words[6], words.at(7), its);
      // The digests do not say which expire_after the family has saved.
      if (!family.fields.contains("kept")) {
        its.expire_after = absl::InfiniteDuration();
      }
    }
    if (family.fields.contains("feed")) sample.options.keep_wal_bytes = 1 << 30;
    if (family.fields.contains("filter")) {
      sample.options.compaction_filter_factory = std::make_shared<NoFilters>();
    }
    if (family.fields.contains("refused")) {
      sample.options.create_if_missing = true;
    }
    if (family.fields.contains("now")) {
      sample.options.clock = std::make_shared<StoppedClock>(
          absl::FromUnixSeconds(std::stoll(family.fields["now"])));
    }
  }
  return samples;
}

std::string UserKey(int number) { return absl::StrFormat("user%08d", number); }

// Reads keys that exist, that were deleted, and that were never written.
std::string HashOfProbes(DB& db, const ColumnFamily& family) {
  ListHash hash;
  for (int i = 0; i < 4000; ++i) {
    const absl::StatusOr<std::string> value = db.Get(family, UserKey(i));
    EXPECT_TRUE(value.ok() || absl::IsNotFound(value.status()));
    hash.Add(value.ok() ? "+" + *value : "-");
  }
  return hash.Hex();
}

std::vector<std::string> FiguresOf(DB& db, const ColumnFamily& family,
                                   const Family& expected) {
  uint64_t entries = 0;
  ListHash scan;
  ListHash gets;
  const std::unique_ptr<Iterator> it = db.NewIterator({}, family);
  for (it->SeekToFirst(); it->Valid(); it->Next(), ++entries) {
    scan.Add(expected.Spelling(it->key()));
    scan.Add(it->value());
    if (entries % 97 == 0) gets.Add(db.Get(family, it->key()).value_or("?"));
  }
  EXPECT_EQ(it->status(), absl::OkStatus());
  std::vector<std::string> figures = {absl::StrCat(entries), scan.Hex(),
                                      gets.Hex()};
  if (expected.figures.size() == 4) figures.push_back(HashOfProbes(db, family));
  return figures;
}

std::string HashOfExpiries(DB& db, const ColumnFamily& family) {
  ListHash hash;
  const std::unique_ptr<Iterator> it = db.NewIterator({}, family);
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    const absl::StatusOr<absl::Time> expiry =
        db.GetExpiry({}, family, it->key());
    EXPECT_EQ(expiry.status(), absl::OkStatus());
    hash.AddExpiry(expiry.value_or(absl::InfinitePast()));
  }
  return hash.Hex();
}

using Entries = std::vector<std::pair<std::string, std::string>>;

Entries Scan(DB& db, const ColumnFamily& family, const ReadOptions& options) {
  Entries entries;
  const std::unique_ptr<Iterator> it = db.NewIterator(options, family);
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    entries.emplace_back(it->key(), it->value());
  }
  EXPECT_EQ(it->status(), absl::OkStatus());
  return entries;
}

// Scans backwards and scans of prefixes must agree with a whole scan. The
// prefixes are shorter than those in the filters, as long, and longer.
void ExpectScansAgree(DB& db, const ColumnFamily& family, const Family& of) {
  const Entries all = Scan(db, family, {});
  const std::unique_ptr<Iterator> it = db.NewIterator({}, family);
  it->SeekToLast();
  for (auto entry = all.rbegin(); entry != all.rend(); ++entry, it->Prev()) {
    ASSERT_TRUE(it->Valid());
    ASSERT_EQ(of.Spelling(it->key()), of.Spelling(entry->first));
    ASSERT_EQ(it->value(), entry->second);
  }
  EXPECT_FALSE(it->Valid());
  if (!of.has_prefixes()) return;
  for (int i = 0; i < 4000; i += 41) {
    const std::string prefix = UserKey(i).substr(0, 9 + i % 4);
    Entries expected;
    for (const auto& entry : all) {
      if (entry.first.starts_with(prefix)) expected.push_back(entry);
    }
    ASSERT_EQ(Scan(db, family, {.prefix = prefix}), expected) << prefix;
  }
}

// Hashes the kind, family, key and value of each change.
class ChangeHash final : public WriteBatch::Handler {
 public:
  using Text = std::string_view;

  absl::Status Add(Text kind, uint32_t family = 0, Text key = "",
                   Text value = "") {
    hash_.Add(kind);
    hash_.Add(absl::StrCat(family));
    hash_.Add(key);
    hash_.Add(value);
    return absl::OkStatus();
  }
  std::string Hex() const { return hash_.Hex(); }

  absl::Status Put(Text key, Text value) override {
    return PutCF(0, key, value);
  }
  absl::Status Delete(Text key) override { return DeleteCF(0, key); }
  absl::Status DeleteRange(Text begin, Text end) override {
    return DeleteRangeCF(0, begin, end);
  }
  absl::Status Merge(Text key, Text operand) override {
    return MergeCF(0, key, operand);
  }
  absl::Status PutWithExpiry(Text key, Text value, absl::Time expiry) override {
    return PutWithExpiryCF(0, key, value, expiry);
  }
  absl::Status PutCF(uint32_t family, Text key, Text value) override {
    return Add("put", family, key, value);
  }
  absl::Status DeleteCF(uint32_t family, Text key) override {
    return Add("delete", family, key);
  }
  absl::Status DeleteRangeCF(uint32_t family, Text begin, Text end) override {
    return Add("range", family, begin, end);
  }
  absl::Status MergeCF(uint32_t family, Text key, Text operand) override {
    return Add("merge", family, key, operand);
  }
  absl::Status PutWithExpiryCF(uint32_t family, Text key, Text value,
                               absl::Time expiry) override {
    hash_.AddExpiry(expiry);
    return PutCF(family, key, value);
  }

 private:
  ListHash hash_;
};

// Returns the hash of the feed from its start, or the text of an error. With
// `with_gaps` it includes the places where writes without the log may be.
std::string HashOfFeed(DB& db, bool with_gaps) {
  const auto feed = db.GetUpdatesSince(1);
  if (!feed.ok()) return feed.status().ToString();
  ChangeHash hash;
  bool in_gap = false;  // Several updates may describe one gap.
  for (Update update;;) {
    const absl::StatusOr<bool> found = (*feed)->Next(&update);
    if (!found.ok()) return found.status().ToString();
    if (!*found) return hash.Hex();
    if (update.kind == Update::Kind::kNotLogged) {
      if (with_gaps && update.may_have_writes && !in_gap) {
        EXPECT_OK(hash.Add("not logged"));
        in_gap = true;
      }
      continue;
    }
    in_gap = false;
    absl::Status status =
        hash.Add(update.kind == Update::Kind::kBatch ? "batch" : "ingestion");
    status.Update(update.batch.Iterate(&hash));
    if (!status.ok()) return status.ToString();
  }
}

ColumnFamilyOptions& OptionsOf(const std::string& family, Options& db) {
  const auto own = db.column_families.find(family);
  return own == db.column_families.end() ? db : own->second;
}

// Returns options in the notation of the fields `saved` and `kept`.
std::string Describe(const Options& db, const ColumnFamilyOptions& family) {
  std::string text = absl::StrCat(
      "keep_wal_bytes:", db.keep_wal_bytes, ",map_wal:", db.map_wal ? 1 : 0,
      ",max_space_bytes:", db.max_space_bytes,
      ",write_buffer_size:", family.write_buffer_size.value_or(0),
      ",block_size:", family.block_size, ",min_blob_size:",
      family.min_blob_size == Options::kAutoBlobSize
          ? "auto"
          : absl::StrCat(family.min_blob_size),
      ",prefix:", family.prefix_extractor.length(),
      ",bloom:", family.filter_policy.bits_per_key(),
      ",ttl:", absl::ToInt64Seconds(family.ttl),
      ",expire_after:", absl::ToInt64Seconds(family.expire_after),
      ",multiplier:", family.max_bytes_for_level_multiplier,
      ",paused:", family.disable_auto_compactions ? 1 : 0,
      ",order:", std::string(family.comparator->Name()), ",operator:");
  text += family.merge_operator ? family.merge_operator->Name() : "none";
  text += ",compression";
  for (const Compression& level : family.compression) {
    if (level.automatic()) {
      text += level.packs_values() ? ":packed" : ":auto";
    } else if (level.enabled()) {
      absl::StrAppend(&text, ":", level.level(), "/", level.dictionary_bytes());
    } else {
      text += ":none";
    }
  }
  return family.adaptive_compaction ? text : text + ",not-adaptive";
}

std::string ReadFile(const fs::path& path) {
  std::ostringstream bytes;
  bytes << std::ifstream(path).rdbuf();
  return bytes.str();
}

void ExpectSavedOptions(const fs::path& path, const Sample& sample) {
  const std::string text = ReadFile(path / "OPTIONS");
  for (const auto& [name, family] : sample.families) {
    if (!family.fields.contains("saved")) continue;
    absl::StatusOr<Options> saved = Options::FromText(text, sample.options);
    ASSERT_EQ(saved.status(), absl::OkStatus());
    EXPECT_EQ(Describe(*saved, OptionsOf(name, *saved)),
              family.fields.at("saved"));
  }
}

// Describes the options of an open database, without those that belong to one
// run of a program: use_saved_options does not bring these back.
std::string KeptOptions(DB& db, const std::string& name, bool has_filter) {
  absl::StatusOr<Options> options = db.GetOptions();
  if (!options.ok()) return options.status().ToString();
  ColumnFamilyOptions& family = OptionsOf(name, *options);
  EXPECT_EQ(family.compaction_filter_factory != nullptr, has_filter);
  options->map_wal = false;
  family.write_buffer_size.reset();
  family.disable_auto_compactions = false;
  return Describe(*options, family);
}

enum class Opening : uint8_t { kReadOnly, kWritable, kMapped, kCompacted };

// Checks the fields that need an open database.
void ExpectFields(DB& db, const ColumnFamily& family, const std::string& name,
                  const Family& expected, Opening opening) {
  for (const auto& [field, value] : expected.fields) {
    if (field == "expiries") {
      EXPECT_EQ(HashOfExpiries(db, family), value);
    } else if (field == "kept") {
      EXPECT_EQ(KeptOptions(db, name, expected.fields.contains("filter")),
                value);
    } else if (field == "id") {
      EXPECT_EQ(db.GetProperty("lissom.database-id").value_or(""), value);
    } else if (field == "sequence") {
      EXPECT_EQ(absl::StrCat(db.LatestSequence()), value);
    } else if (field == "feed" && opening != Opening::kReadOnly) {
      EXPECT_EQ(HashOfFeed(db, expected.fields.contains("gaps")), value);
    }
  }
}

// An automatic compaction copies packed values, while CompactRange decodes them
// and writes frames. So the samples with packed values get both.
void CompactLevel0Automatically(DB& db, const ColumnFamily& family) {
  ASSERT_OK(
      db.SetOptions(family, {{"level0_file_num_compaction_trigger", "1"}}));
  ASSERT_OK(db.WaitForIdle());
  const absl::StatusOr<Metrics> metrics = db.GetMetrics(family);
  ASSERT_OK(metrics);
  EXPECT_EQ(metrics->levels[0].tables, 0);
}

void ExpectWhole(const std::string& path, const Sample& sample,
                 Opening opening) {
  Options options = sample.options;
  options.map_tables = opening == Opening::kMapped;
  // A program may change from one open to the next whether it allows filters.
  for (const auto& [name, family] : sample.families) {
    if (family.order != "by-length") continue;
    OptionsOf(name, options).comparator =
        std::make_shared<ShorterFirst>(opening != Opening::kWritable);
  }
  const absl::StatusOr<std::unique_ptr<DB>> opened =
      opening == Opening::kReadOnly ? DB::OpenReadOnly(options, path)
                                    : DB::Open(options, path);
  if (sample.families.at("default").fields.contains("refused")) {
    EXPECT_EQ(opened.status().code(), absl::StatusCode::kDataLoss)
        << opened.status();
    return;
  }
  ASSERT_EQ(opened.status(), absl::OkStatus());
  DB& db = **opened;
  EXPECT_EQ(db.ColumnFamilyNames().size(), sample.families.size());
  for (const auto& [name, expected] : sample.families) {
    SCOPED_TRACE(name);
    const absl::StatusOr<ColumnFamily> family = db.GetColumnFamily(name);
    ASSERT_EQ(family.status(), absl::OkStatus());
    if (opening == Opening::kMapped && expected.fields.contains("compacts")) {
      CompactLevel0Automatically(db, *family);
    }
    if (opening == Opening::kCompacted) {
      EXPECT_EQ(db.CompactRange({.rewrite_last_level = true}, *family,
                                std::nullopt, std::nullopt),
                absl::OkStatus());
    }
    EXPECT_EQ(FiguresOf(db, *family, expected), expected.figures);
    ExpectScansAgree(db, *family, expected);
    ExpectFields(db, *family, name, expected, opening);
  }
  EXPECT_EQ(db.VerifyChecksums(), absl::OkStatus());
  EXPECT_EQ(db.Close(), absl::OkStatus());
}

// Restores backup `id`, one of `count`, after it has deleted the others, with
// which it shares files.
absl::Status Restore(const std::string& backups, size_t count, uint64_t id,
                     const Family& family, const std::string& path) {
  LISSOM_ASSIGN_OR_RETURN(
      const std::unique_ptr<BackupEngine> engine,
      BackupEngine::Open({.create_if_missing = false}, backups));
  // Such backups are of different databases, so a purge must keep them all.
  const bool has_source = family.fields.contains("source");
  if (has_source) LISSOM_RETURN_IF_ERROR(engine->PurgeOldBackups(1));
  LISSOM_ASSIGN_OR_RETURN(const std::vector<BackupInfo> listed,
                          engine->ListBackups());
  EXPECT_EQ(listed.size(), count);
  for (const BackupInfo& backup : listed) {
    LISSOM_RETURN_IF_ERROR(backup.status);
    if (backup.id != id) {
      LISSOM_RETURN_IF_ERROR(engine->DeleteBackup(backup.id));
    } else if (has_source) {
      EXPECT_EQ(backup.database_id + "," + backup.database_path,
                family.fields.at("source"));
    }
  }
  LISSOM_RETURN_IF_ERROR(engine->PurgeOldBackups(1));
  LISSOM_RETURN_IF_ERROR(engine->VerifyBackup(id));
  return engine->RestoreBackup(id, path);
}

// Ingests the files that the sample names. They are in `folder`.
absl::Status Ingest(const fs::path& folder, const Sample& sample,
                    const std::string& path) {
  for (const auto& [name, expected] : sample.families) {
    if (!expected.fields.contains("ingest")) continue;
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db,
                            DB::Open(sample.options, path));
    LISSOM_ASSIGN_OR_RETURN(const ColumnFamily family,
                            db->GetColumnFamily(name));
    // An ingestion may link the file, so it gets a copy, too.
    const std::string file = path + "-" + expected.fields.at("ingest");
    fs::copy(folder / expected.fields.at("ingest"), file);
    const std::pair<ColumnFamily, std::string> files[] = {{family, file}};
    LISSOM_RETURN_IF_ERROR(db->IngestExternalFiles({}, files));
  }
  return absl::OkStatus();
}

void DamageAndRepair(const std::string& path, const Sample& sample,
                     const std::string& lost) {
  const std::string zeros(12 << 10, '\0');
  for (const auto& entry : fs::directory_iterator(path)) {
    const fs::path& file = entry.path();
    if (lost == "tails" && file.extension() == ".sst") {
      std::fstream(file).seekp(-std::ssize(zeros), std::ios::end) << zeros;
    } else if (lost == "manifest" &&
               file.stem().string().starts_with("MANIFEST")) {
      fs::remove(file);
    }
  }
  const absl::StatusOr<RepairReport> report = DB::Repair(sample.options, path);
  ASSERT_OK(report);
  EXPECT_TRUE(report->repaired);
}

// Returns the names of the files that contain the text of a field `erased`.
std::set<std::string> FilesWithErasedText(const fs::path& path,
                                          const Sample& sample) {
  std::set<std::string> names;
  for (const auto& [name, family] : sample.families) {
    const auto text = family.fields.find("erased");
    if (text == family.fields.end()) continue;
    for (const auto& entry : fs::recursive_directory_iterator(path)) {
      if (entry.is_regular_file() &&
          ReadFile(entry.path()).find(text->second) != std::string::npos) {
        names.insert(entry.path().filename());
      }
    }
  }
  return names;
}

// Erases the first 2,000 keys of each family with the calls that the manual of
// 0.7.0 prescribes. The tables of the other keys are outside the compacted
// range, but their dictionaries contain text from the erased values.
void EraseFirstKeys(const std::string& path, const Sample& sample) {
  ASSERT_THAT(FilesWithErasedText(path, sample), Not(IsEmpty()));
  const absl::StatusOr<std::unique_ptr<DB>> opened =
      DB::Open(sample.options, path);
  ASSERT_OK(opened);
  DB& db = **opened;
  for (const auto& [name, expected] : sample.families) {
    const absl::StatusOr<ColumnFamily> family = db.GetColumnFamily(name);
    ASSERT_OK(family);
    const std::string first = UserKey(expected.order == "reverse" ? 1999 : 0);
    const std::string last = UserKey(expected.order == "reverse" ? 0 : 1999);
    ASSERT_OK(db.DeleteRange({}, *family, first, last));
    ASSERT_OK(db.Delete({}, *family, last));
    ASSERT_OK(db.Flush());
    ASSERT_OK(
        db.CompactRange({.rewrite_last_level = true}, *family, first, last));
  }
  ASSERT_OK(db.Close());
}

// `path` is a copy of the sample `original`.
void ExpectFilesOfUser(const fs::path& original, const fs::path& path,
                       const Family& family) {
  for (const auto& [field, value] : family.fields) {
    if (field != "beside" && field != "stays") continue;
    const std::vector<std::string> names = absl::StrSplit(value, ',');
    for (const std::string& name : names) {
      EXPECT_TRUE(fs::exists(path / name)) << name;
      EXPECT_EQ(ReadFile(path / name), ReadFile(original / name)) << name;
    }
  }
}

void ExpectAllWhole(const std::string& format, size_t databases) {
  const fs::path folder = fs::path(LISSOM_RELEASED_DATA) / format;
  const std::map<std::string, Sample> samples = SamplesIn(folder);
  EXPECT_EQ(samples.size(), databases);
  for (const auto& [name, sample] : samples) {
    SCOPED_TRACE(name);
    const TemporaryDirectory scratch("released_data_test");
    const std::string path = scratch.path() + "/db";
    const fs::path original = folder / name.substr(0, name.find_first_of("@+"));
    const Family& first = sample.families.at("default");
    const size_t at = name.find('@');
    if (at == std::string::npos) {
      fs::copy(original, path, fs::copy_options::recursive);
      if (name.ends_with("+erasure")) {
        EraseFirstKeys(path, sample);
      } else if (name.ends_with("+options")) {
        ASSERT_TRUE(fs::remove(path + "/OPTIONS"));
      } else if (name.contains('+')) {
        DamageAndRepair(path, sample, name.substr(name.find('+') + 1));
      }
    } else {
      const std::string backups = scratch.path() + "/backups";
      fs::copy(original, backups, fs::copy_options::recursive);
      size_t count = 0;
      for (const auto& other : samples) {
        if (other.first.starts_with(name.substr(0, at + 1))) ++count;
      }
      ASSERT_OK(Restore(backups, count, std::stoull(name.substr(at + 1)), first,
                        path));
    }
    EXPECT_THAT(FilesWithErasedText(path, sample), IsEmpty());
    ExpectSavedOptions(path, sample);  // A writable open replaces the file.
    ASSERT_EQ(Ingest(folder, sample, path), absl::OkStatus());
    for (const Opening opening : {Opening::kReadOnly, Opening::kWritable,
                                  Opening::kMapped, Opening::kCompacted}) {
      ExpectWhole(path, sample, opening);
    }
    ExpectFilesOfUser(original, path, first);
  }
}

TEST(ReleasedData, OfVersion010OpenWhole) { ExpectAllWhole("format-0", 6); }

TEST(ReleasedData, OfVersion020OpenWhole) { ExpectAllWhole("format-0.2", 11); }

TEST(ReleasedData, OfVersion030OpenWhole) { ExpectAllWhole("format-0.3", 14); }

TEST(ReleasedData, OfVersion040OpenWhole) { ExpectAllWhole("format-0.4", 11); }

TEST(ReleasedData, OfVersion050OpenWhole) { ExpectAllWhole("format-0.5", 19); }

TEST(ReleasedData, OfVersion060OpenWhole) { ExpectAllWhole("format-0.6", 23); }

// Its dictionaries have no origins, so only a thorough call erases them all.
TEST(ReleasedData, OfVersion060StayOutsideTheRangeOfAPlainCompactRange) {
  const TemporaryDirectory scratch("released_data_test");
  const fs::path path = fs::path(scratch.path()) / "db";
  fs::copy(fs::path(LISSOM_RELEASED_DATA) / "format-0.6/packed-one-dictionary",
           path, fs::copy_options::recursive);
  Options options;
  options.use_saved_options = true;
  options.disable_auto_compactions = true;
  const auto db = DB::Open(options, path.string());
  ASSERT_OK(db);
  ASSERT_OK((*db)->CompactRange({}, "\xff", "\xff"));
  EXPECT_TRUE(fs::exists(path / "000003.sst"));
  ASSERT_OK((*db)->CompactRange({.rewrite_last_level = true}, "\xff", "\xff"));
  EXPECT_FALSE(fs::exists(path / "000003.sst"));
}

// Releases up to 0.7.0 gave their ingested tables no marks.
TEST(ReleasedData, KeepIngestedTablesInARepairWithoutAManifest) {
  Options options;
  options.merge_operator = MergeOperator::StringAppend(',');
  const auto keys_in = [&](const fs::path& path) {
    std::vector<std::string> keys;
    const auto db = DB::OpenReadOnly(options, path.string());
    EXPECT_OK(db);
    if (!db.ok()) return keys;
    const auto it = (*db)->NewIterator({});
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      keys.emplace_back(it->key());
    }
    EXPECT_OK(it->status());
    return keys;
  };
  for (const char* const name :
       {"format-0.5/amid-writes-killed", "format-0.5/trimmed-killed"}) {
    SCOPED_TRACE(name);
    const TemporaryDirectory scratch("released_data_test");
    const fs::path path = fs::path(scratch.path()) / "db";
    fs::copy(fs::path(LISSOM_RELEASED_DATA) / name, path,
             fs::copy_options::recursive);
    const std::vector<std::string> keys = keys_in(path);
    ASSERT_FALSE(keys.empty());
    ASSERT_TRUE(fs::remove(path / "MANIFEST-000001"));
    ASSERT_OK(DB::Repair(options, path.string()));
    // Keys may come back that an ingested file had deleted.
    EXPECT_TRUE(std::ranges::includes(keys_in(path), keys));
  }
}

TEST(ReleasedData, OfVersion070OpenWhole) { ExpectAllWhole("format-0.7", 7); }

TEST(ReleasedData, OfVersion080OpenWhole) { ExpectAllWhole("format-0.8", 27); }

}  // namespace
}  // namespace lissom::released_data_test
