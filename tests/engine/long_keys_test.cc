// Keys of kilobytes up to hundreds of kilobytes: they are read as others are,
// and take little more memory and disk space than values of that size.
#include <unistd.h>

#include <algorithm>
#include <cinttypes>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/random.h"

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define LISSOM_TEST_SANITIZED 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define LISSOM_TEST_SANITIZED 1
#endif
#endif

namespace lissom::long_keys_test {
namespace {

// Bytes that do not compress, the same for the same seed.
std::string Noise(uint64_t seed, size_t size) {
  Random random(seed);
  std::string bytes;
  while (bytes.size() < size) {
    const uint64_t word = random.Next();
    bytes.append(reinterpret_cast<const char*>(&word), sizeof word);
  }
  bytes.resize(size);
  return bytes;
}

#ifndef LISSOM_TEST_SANITIZED
// The most memory that the process has had so far.
uint64_t PeakBytes() {
  std::FILE* const file = std::fopen("/proc/self/status", "re");
  if (file == nullptr) return 0;
  char line[256];
  uint64_t kib = 0;
  while (std::fgets(line, sizeof line, file) != nullptr) {
    if (std::sscanf(line, "VmHWM: %" SCNu64, &kib) == 1) break;
  }
  std::fclose(file);
  return kib * 1024;
}

// The first test of this program: the peak of another would hide its own.
TEST(LongKeys, KeepTheProcessWithinItsBudget) {
  constexpr size_t kBudget = size_t{64} << 20;
  constexpr size_t kKeyBytes = 900'000;
  constexpr uint64_t kKeys = 150;
  std::string root =
      std::filesystem::temp_directory_path() / "lissom-long-keys-XXXXXX";
  ASSERT_NE(::mkdtemp(root.data()), nullptr);
  const uint64_t before = PeakBytes();
  if (before == 0) GTEST_SKIP() << "there is no /proc";
  {
    Options options;
    options.create_if_missing = true;
    options.memory_budget = kBudget;
    auto db = DB::Open(options, root + "/db");
    ASSERT_OK(db);
    for (uint64_t i = 0; i < kKeys; ++i) {
      ASSERT_OK((*db)->Put({}, Noise(i, kKeyBytes), "row"));
    }
    ASSERT_OK((*db)->CompactRange({}, std::nullopt, std::nullopt));
    for (uint64_t i = 0; i < kKeys; ++i) {
      EXPECT_EQ(*(*db)->Get(Noise(i, kKeyBytes)), "row");
    }
    EXPECT_LE(PeakBytes() - before, kBudget + kBudget / 2 + 2 * kKeyBytes);
  }
  std::filesystem::remove_all(root);
}
#endif

class LongKeysModel : public testing::TestWithParam<bool> {
 protected:
  void Open() {
    db_.reset();
    Options options;
    options.create_if_missing = true;
    options.file_system = file_system_;
    options.info_log = std::make_shared<NullLogger>();
    if (GetParam()) options.comparator = ReverseBytewiseComparator();
    // Many tables on several levels.
    options.write_buffer_size = size_t{64} << 10;
    options.target_file_size_base = size_t{64} << 10;
    options.max_bytes_for_level_base = size_t{256} << 10;
    options.max_subcompactions = 2;
    auto opened = DB::Open(options, "/db");
    ASSERT_OK(opened);
    db_ = *std::move(opened);
  }

  // Some share more bytes than the manifest keeps of a key.
  std::string Key(uint64_t i) {
    const size_t shared[] = {0, 900, 1030, 5000};
    std::string key(shared[i % 4], i % 3 == 0 ? '\xff' : 'k');
    return key + Noise(i, 1 + i * 37 % 6000);
  }

  void Check() {
    auto it = db_->NewIterator();
    it->SeekToFirst();
    const auto step = [&](const auto& entry) {
      ASSERT_TRUE(it->Valid());
      ASSERT_TRUE(it->key() == entry.first);
      ASSERT_EQ(it->value(), entry.second);
      it->Next();
    };
    if (GetParam()) {
      std::for_each(model_.rbegin(), model_.rend(), step);
    } else {
      std::for_each(model_.begin(), model_.end(), step);
    }
    EXPECT_FALSE(it->Valid());
    EXPECT_OK(it->status());
  }

  const std::shared_ptr<MemoryFileSystem> file_system_ =
      std::make_shared<MemoryFileSystem>(
          MemoryFileSystem::Options{.record_operations = false});
  std::map<std::string, std::string> model_;
  std::unique_ptr<DB> db_;
};

TEST_P(LongKeysModel, ReadsWhatWasWritten) {
  constexpr uint64_t kKeys = 600;
  Random random(TestSeed());
  Open();
  const uint64_t steps = Scaled(6000);
  for (uint64_t i = 1; i <= steps && !HasFatalFailure(); ++i) {
    const std::string key = Key(random.Uniform(kKeys));
    if (random.OneIn(3)) {
      ASSERT_OK(db_->Delete({}, key));
      model_.erase(key);
    } else {
      model_[key] = std::to_string(i);
      ASSERT_OK(db_->Put({}, key, model_[key]));
    }
    const std::string other = Key(random.Uniform(kKeys));
    const auto found = db_->Get(other);
    ASSERT_EQ(found.ok(), model_.contains(other)) << found.status();
    if (found.ok()) {
      ASSERT_EQ(*found, model_[other]);
    }
    if (i % 1500 == 0) Check();
    if (i % 2000 == 0) {
      ASSERT_OK(db_->VerifyChecksums());
      Open();
    }
  }
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  Check();
  const absl::Status verified = db_->VerifyChecksums();
  EXPECT_OK(verified);
}

// Its keys begin with a number of eight bytes, which it relies on.
class ByNumber final : public Comparator {
 public:
  int Compare(std::string_view a, std::string_view b) const override {
    return a.compare(b);
  }
  std::string_view Name() const override { return "test.ByNumber"; }
  void FindShortestSeparator(std::string* start,
                             std::string_view) const override {
    Check(*start);
  }
  void FindShortSuccessor(std::string* key) const override {
    Check(*key);
    key->resize(8);
    ++key->back();
  }

 private:
  static void Check(const std::string& key) {
    if (!key.starts_with("number ")) throw std::invalid_argument(key);
  }
};

TEST(LongKeys, AreWholeForAComparatorOfTheUser) {
  Options options;
  options.create_if_missing = true;
  options.file_system = std::make_shared<MemoryFileSystem>(
      MemoryFileSystem::Options{.record_operations = false});
  options.comparator = std::make_shared<ByNumber>();
  const std::unique_ptr<DB> db = *DB::Open(options, "/db");
  for (int i = 0; i < 10; ++i) {
    const std::string key = "number 1" + std::string(500, 'p') + char('0' + i);
    ASSERT_OK(db->Put({}, key, "v"));
  }
  const absl::Status flushed = db->Flush();
  ASSERT_OK(flushed);
  EXPECT_OK(db->Get("number 1" + std::string(500, 'p') + "9"));
}

INSTANTIATE_TEST_SUITE_P(Orders, LongKeysModel, testing::Bool(),
                         [](const auto& info) {
                           return info.param ? "Reverse" : "Bytewise";
                         });

}  // namespace
}  // namespace lissom::long_keys_test
