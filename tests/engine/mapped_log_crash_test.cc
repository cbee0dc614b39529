// Power loss while a WAL is mapped (Options::map_wal). The
// memory file system of crash_test maps nothing, so here the database writes
// real files, and the test computes what power loss might leave of its WALs.
//
// The kernel may write a mapped page at any moment, even during a store. So
// each page has any of the contents that it had since the last fdatasync of its
// file, or the beginning of one and the rest of an older one. A store may also
// overtake the disk while it reads the page, which leaves old bytes up to the
// end of a cache line, and new ones after it. The file has any
// of its lengths, which are usually far beyond its records.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/open_db.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/temporary_directory.h"
#include "tests/support/test_env.h"
#include "util/os/posix_descriptor.h"
#include "util/os/posix_window.h"
#include "util/random.h"

namespace lissom::mapped_log_crash_test {
namespace {

// What a file contained at its last sync, and at some moments since then.
using States = std::vector<std::string>;

std::map<std::string, States>& LogsByName() {
  static auto* const logs = new std::map<std::string, States>();
  return *logs;
}

std::string Contents(const std::string& path) {
  std::ostringstream bytes;
  bytes << std::ifstream(path, std::ios::binary).rdbuf();
  return std::move(bytes).str();
}

void NoteSync(int fd) {
  const std::string link = "/proc/self/fd/" + std::to_string(fd);
  const std::filesystem::path path = std::filesystem::read_symlink(link);
  if (path.extension() == ".log") {
    LogsByName()[path.filename()] = {Contents(link)};
  }
}

// Most pages are new, or else nearly every cut would lose all unsynced writes.
std::string AfterPowerCut(const States& states, Random& random) {
  constexpr size_t kPage = 4096;
  constexpr size_t kLine = 64;
  const auto draw = [&] {
    return random.OneIn(8) ? random.Uniform(states.size()) : states.size() - 1;
  };
  std::string bytes(states[draw()].size(), '\0');
  const auto copy = [&](size_t state, size_t at, size_t size) {
    if (at >= states[state].size()) return;
    states[state].copy(&bytes[at], std::min(size, bytes.size() - at), at);
  };
  for (size_t at = 0; at < bytes.size(); at += kPage) {
    const size_t state = draw();
    copy(state, at, kPage);
    if (state + 1 < states.size() && random.OneIn(2)) {
      copy(state + 1, at, random.Uniform(kPage));
    } else if (random.OneIn(8)) {
      const size_t end = at + (1 + random.Uniform(kPage / kLine)) * kLine;
      const size_t begin = end - 8 - random.Uniform(kLine - 8);
      if (end > bytes.size()) continue;
      bytes.replace(begin, end - begin, end - begin, '\0');
      copy(0, begin, end - begin);
    }
  }
  return bytes;
}

std::string Key(size_t n) { return std::to_string(1'000'000 + n); }

Options OptionsFor(uint64_t seed) {
  Options options;
  options.create_if_missing = true;
  options.executor = std::make_shared<SimulatedExecutor>(seed);
  options.info_log = std::make_shared<NullLogger>();
  options.compression = {Compression::None()};
  options.write_buffer_size = 400 << 10;
  options.random_seed = seed | 1;
  return options;
}

class MappedLogCrash : public ::testing::Test {
 protected:
  void SetUp() override {
    const Descriptor directory(::open(directory_.path().c_str(), O_RDONLY));
    if (!FileWindow::IsSafeFor(directory.get())) {
      GTEST_SKIP() << "files in " << directory_.path() << " are not mapped";
    }
    LogsByName().clear();
    Options options = OptionsFor(seed_);
    options.map_wal = true;
    db_ = DB::Open(options, path_).value();
  }

  // A few values are too large for the mapping.
  void Write(bool sync) {
    std::string value = Key(values_.size());
    const size_t usual = random_.OneIn(50) ? 9000 : 500;
    value.resize(random_.OneIn(1000) ? 20'000 : random_.Uniform(usual),
                 static_cast<char>(random_.Uniform(256)));
    ASSERT_EQ(db_->Put({.sync = sync}, Key(values_.size()), value),
              absl::OkStatus());
    values_.push_back(std::move(value));
  }
  bool IsMapped() const {
    return Contents("/proc/self/maps").find(kName) != std::string::npos;
  }

  // Without `loses_pages` it is what kill -9 leaves. No job is running, so all
  // other files than the logs are synced.
  std::shared_ptr<MemoryFileSystem> Image(bool loses_pages) {
    auto image = std::make_shared<MemoryFileSystem>();
    EXPECT_OK(image->CreateDirectory("/db"));
    std::vector<std::string> names =
        FileSystem::Posix()->ListDirectory(path_).value();
    std::sort(names.begin(), names.end());
    for (const std::string& name : names) {
      std::string bytes = Contents(path_ + "/" + name);
      if (loses_pages && name.ends_with(".log")) {
        States& states = LogsByName()[name];
        if (states.empty()) states.emplace_back();  // It was never synced.
        states.push_back(std::move(bytes));
        bytes = AfterPowerCut(states, random_);
      }
      EXPECT_OK(image->SetBytes("/db/" + name, bytes));
    }
    return image;
  }

  // Returns how many writes the image has. They must be the first ones.
  size_t Recovered(std::shared_ptr<MemoryFileSystem> image) const {
    Options options = OptionsFor(seed_ + 2);
    options.create_if_missing = false;
    options.file_system = std::move(image);
    const std::unique_ptr<DB> db = OpenDb(options);
    if (db == nullptr) return 0;
    const std::unique_ptr<Iterator> it = db->NewIterator();
    size_t count = 0;
    for (it->SeekToFirst();
         it->Valid() && count < values_.size() && it->key() == Key(count) &&
         it->value() == values_[count];
         it->Next()) {
      ++count;
    }
    EXPECT_FALSE(it->Valid()) << "write " << count << " is missing or wrong";
    EXPECT_EQ(it->status(), absl::OkStatus());
    return count;
  }

  static constexpr char kName[] = "lissom_mapped_log_crash";
  const uint64_t seed_ = TestSeed();
  Random random_{seed_};
  const TemporaryDirectory directory_{kName};
  const std::string path_ = directory_.path() + "/db";
  std::unique_ptr<DB> db_;
  std::vector<std::string> values_;  // Of the acknowledged writes.
};

TEST_F(MappedLogCrash, LeavesTheFirstWritesAndAllSyncedOnes) {
  size_t synced = 0;
  int mapped_syncs = 0;
  int mapped_cuts = 0;  // Those that kept some unsynced writes, and lost some.
  uint64_t cuts = 0;
  for (; cuts < Scaled(100) || mapped_syncs < 2 || mapped_cuts < 5; ++cuts) {
    ASSERT_LT(cuts, Scaled(100) + 300) << "the log is hardly ever mapped";
    for (uint64_t n = random_.Uniform(80); n > 0; --n) Write(/*sync=*/false);
    // A log is mapped only if syncs are far apart.
    if (random_.OneIn(12)) {
      if (IsMapped()) ++mapped_syncs;
      if (random_.OneIn(2)) {
        Write(/*sync=*/true);
      } else {
        ASSERT_EQ(db_->SyncWal(), absl::OkStatus());
      }
      synced = values_.size();
    }
    const bool loses_pages = !random_.OneIn(8);
    const size_t found = Recovered(Image(loses_pages));
    ASSERT_GE(found, loses_pages ? synced : values_.size()) << "cut " << cuts;
    ASSERT_FALSE(HasFailure()) << "cut " << cuts;
    if (IsMapped() && synced < found && found < values_.size()) ++mapped_cuts;
  }
  std::printf("%d cuts, of which %d lost a part of a mapped log\n",
              static_cast<int>(cuts), mapped_cuts);
}

}  // namespace
}  // namespace lissom::mapped_log_crash_test

// Takes the place of the C library's function in this program. So only what the
// library has really synced counts as durable.
extern "C" [[gnu::visibility("default")]] int fdatasync(int fd) {
  lissom::mapped_log_crash_test::NoteSync(fd);
  return 0;
}
