// Checks that every file includes only files of its own folder or of lower
// layers. For each include line that does not, it says what to do instead.
// db/README.md and src/README.md describe the folders.
#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>
#include <regex>
#include <set>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace lissom::layering_test {
namespace {

// All folders, from the lowest layer to the highest.
const std::vector<std::vector<std::string>> kLayers = {
    {"include/"},
    {"util/os/system/"},
    {"util/"},
    {"util/threads/"},
    {"util/memory/"},
    {"util/os/"},
    {"table/format/"},
    {"table/block/", "table/range_delete/"},
    {"table/frames/"},
    {"table/packed/"},
    {"table/"},
    {"db/filename.h", "db/db_mutex.h"},
    // The components, which keep state.
    {"db/wal/", "db/memtable/", "db/history/", "db/data_files/", "db/version/",
     "db/metrics/", "db/batch/", "db/output/"},
    // The paths through them. `files` keeps state, but uses several components.
    {"db/files/", "db/compaction/", "db/read/", "db/write/"},
    {"db/options/"},
    {"db/family/"},
    {"db/core/"},
    {"db/open/"},
    {"db/jobs/"},
    {"db/backup/"},
    {"db/control/"},
    {"db/transaction/", "db/repair/", "db/read_only/", "db/ingest/"},
    {"db/"},
    {"src/text/"},
    {"src/distributed/cluster/map/"},
    {"src/distributed/cluster/record/"},
    {"src/distributed/cluster/store/"},
    {"src/distributed/cluster/wire/"},
    {"src/distributed/cluster/calls/"},
    {"src/distributed/cluster/strong/"},
    {"src/distributed/cluster/eventual/"},
    {"src/distributed/cluster/rebalance/"},
    {"src/distributed/cluster/repair/"},
    {"src/distributed/cluster/sweep/"},
    {"src/distributed/cluster/keys/"},
    {"src/distributed/cluster/worker/"},
    {"src/distributed/cluster/agreement/"},
    {"src/distributed/cluster/backup/"},
    {"src/distributed/cluster/threads/"},
    {"src/distributed/cluster/controller/"},
    {"src/distributed/cluster/node/"},
    {"src/distributed/cluster/restore/"},
    {"src/distributed/net/tls/"},
    {"src/distributed/net/sockets/"},
    {"src/distributed/net/links/", "src/distributed/net/resp/",
     "src/distributed/net/http/"},
    {"src/distributed/types/"},
    {"src/distributed/member/"},
    {"src/distributed/member/status/"},
    {"src/distributed/member/api/"},
    {"src/tools/"},
    {"src/distributed/server/context/"},
    {"src/distributed/server/routing/", "src/distributed/server/scripts/"},
    {"src/distributed/server/commands/"},
    {"src/distributed/server/clients/"},
    {"src/distributed/server/"},
    {"src/tools/formats/", "src/tools/import/", "src/tools/inspect/"},
    {"src/tools/report/"},
    {"src/tools/cli/", "src/demo/"},
    {"src/demo/cluster/", "src/testing/", "src/python/", "src/rocksdb/"},
    {"src/java/native/"},
};

// The folders of one layer do not include one another, with these exceptions.
const std::set<std::pair<std::string, std::string>> kExceptions = {
    {"db/data_files/", "db/wal/"},      // A WAL may become a blob file.
    {"db/version/", "db/data_files/"},  // It says which files a tree has.
    {"db/version/", "db/wal/"},         // A manifest is a log.
    {"db/metrics/", "db/data_files/"},  // Properties describe the files,
    {"db/metrics/", "db/version/"},     // and the tree.
    {"db/batch/", "db/memtable/"},      // A batch is inserted there.
    {"db/batch/", "db/version/"},       // feature.h: what the changes need.
    {"db/output/", "db/data_files/"},   // It writes tables and blob files.
    {"db/output/", "db/history/"},  // It says which entries a compaction keeps.
    {"db/output/", "db/memtable/"},  // A flush reads memtables.
    {"db/output/", "db/version/"},   // Its levels say what may be dropped.
};

// The folder of a path as include lines write it. db/filename.h and
// db/db_mutex.h are below all folders of db/, so each counts as one.
std::string FolderOf(const std::string& path) {
  if (path.starts_with("include/") || path.starts_with("lissom/")) {
    return "include/";
  }
  if (path.starts_with("db/filename.")) return "db/filename.h";
  if (path == "db/db_mutex.h") return path;
  // The folders of a binding are subjects, not layers.
  if (path.starts_with("src/rocksdb/")) return "src/rocksdb/";
  return path.substr(0, path.rfind('/') + 1);
}

// Returns nullopt if kLayers does not have the folder.
std::optional<size_t> LayerOf(const std::string& folder) {
  for (size_t i = 0; i < kLayers.size(); ++i) {
    if (std::count(kLayers[i].begin(), kLayers[i].end(), folder) > 0) return i;
  }
  return std::nullopt;
}

bool IsOfEngine(const std::string& path) {
  return path.starts_with("table/") || path.starts_with("db/");
}

// What is wrong with `file` including `target`; nullopt: nothing.
std::optional<std::string> Complaint(const std::string& file,
                                     const std::string& target) {
  const std::string start = file + " includes " + target + ": ";
  const std::string from = FolderOf(file);
  const std::string to = FolderOf(target);
  const std::optional<size_t> from_layer = LayerOf(from);
  const std::optional<size_t> to_layer = LayerOf(to);
  if (!from_layer.has_value()) {
    return file + ": unknown folder: give it a layer in tests/layering_test.cc";
  }
  if (target.starts_with("lissom/testing/") && !file.starts_with("src/") &&
      !file.starts_with("include/lissom/testing/")) {
    return start +
           "the engine does not link lissom::testing: take a FileSystem as an "
           "argument";
  }
  if (from == to || target.starts_with("absl/")) return std::nullopt;
  // The import writes this format for the C API. The header stands alone.
  if (from == "src/tools/import/" &&
      target == "src/rocksdb/timestamps/layout.h") {
    return std::nullopt;
  }
  if (from == "include/") {
    return start +
           "public headers include only std, absl and lissom/: forward-"
           "declare it, or move what users need into include/lissom/";
  }
  if (target.starts_with("tests/") || target.starts_with("benchmarks/")) {
    return start + "sources may not include tests or benchmarks";
  }
  if (!to_layer.has_value()) {
    const bool is_ours = IsOfEngine(target) || target.starts_with("util/") ||
                         target.starts_with("src/");
    if (!is_ours) return std::nullopt;
    return start +
           "there is no such folder: if it is new, give it a layer in "
           "tests/layering_test.cc";
  }
  const bool is_java = from == "src/java/native/";
  if (is_java && to == "src/rocksdb/") return std::nullopt;
  if (is_java || from == "src/python/" || from == "src/rocksdb/") {
    if (to == "include/" || to.starts_with("util/") ||
        target == "db/bindings.h") {
      return std::nullopt;
    }
    return start +
           "a binding uses only the public headers, util/ and db/bindings.h";
  }
  if (IsOfEngine(target) && file.starts_with("src/") &&
      !file.starts_with("src/tools/") && !file.starts_with("src/demo/")) {
    return start +
           "programs use the public headers only, and util/ (tools may look "
           "inside): extend include/lissom/ if something is missing";
  }
  if (*to_layer > *from_layer) {
    return start + from + " may not include " + to +
           ": move the type down or pass it in";
  }
  if (*to_layer < *from_layer || kExceptions.count({from, to}) != 0) {
    return std::nullopt;
  }
  return start +
         "the folders of one layer may not include one another: move what "
         "both need down, or let a higher layer pass it in";
}

// A public header's #include <target>: only the standard library's, which have
// neither folders nor suffixes.
std::optional<std::string> PublicAngleComplaint(const std::string& file,
                                                const std::string& target) {
  if (target.find_first_of("/.") == std::string::npos) return std::nullopt;
  return file + " includes <" + target +
         ">: public headers include only std, absl and lissom/";
}

using Graph = std::map<std::string, std::vector<std::string>>;

// A cycle as "a.h -> b.h -> a.h"; empty: none.
std::string FindCycle(const Graph& graph) {
  std::set<std::string> done;
  std::vector<std::string> path;
  std::string cycle;
  auto visit = [&](auto&& self, const std::string& node) -> void {
    if (!cycle.empty() || done.count(node) != 0) return;
    auto seen = std::find(path.begin(), path.end(), node);
    if (seen != path.end()) {
      for (; seen != path.end(); ++seen) cycle += *seen + " -> ";
      cycle += node;
      return;
    }
    path.push_back(node);
    if (auto it = graph.find(node); it != graph.end()) {
      for (const std::string& next : it->second) self(self, next);
    }
    path.pop_back();
    done.insert(node);
  };
  for (const auto& [node, targets] : graph) visit(visit, node);
  return cycle;
}

struct Includes {
  std::vector<std::string> quoted;
  std::vector<std::string> angled;
};

Includes ReadIncludes(std::istream& source) {
  static const std::regex pattern(R"(^\s*#\s*include\s*([<"])([^>"]+)[>"])");
  Includes includes;
  std::smatch match;
  for (std::string line; std::getline(source, line);) {
    if (line.find('#') == line.npos) continue;  // The search is slow.
    if (!std::regex_search(line, match, pattern)) continue;
    (match[1] == "\"" ? includes.quoted : includes.angled).push_back(match[2]);
  }
  return includes;
}

std::map<std::string, Includes> ReadSources() {
  namespace fs = std::filesystem;
  const fs::path root = LISSOM_SOURCE_DIR;
  std::map<std::string, Includes> sources;
  for (const char* folder : {"include", "util", "table", "db", "src"}) {
    if (!fs::exists(root / folder)) continue;
    for (const auto& entry : fs::recursive_directory_iterator(root / folder)) {
      const std::string extension = entry.path().extension();
      if (extension != ".h" && extension != ".cc") continue;
      std::ifstream file(entry.path());
      sources[fs::relative(entry.path(), root)] = ReadIncludes(file);
    }
  }
  return sources;
}

TEST(Layering, IncludesPointDown) {
  const std::map<std::string, Includes> sources = ReadSources();
  ASSERT_GT(sources.size(), 50u) << "not the source tree: " LISSOM_SOURCE_DIR;
  for (const auto& [file, includes] : sources) {
    for (const std::string& target : includes.quoted) {
      const auto complaint = Complaint(file, target);
      EXPECT_FALSE(complaint.has_value()) << *complaint;
    }
    if (!file.starts_with("include/")) continue;
    for (const std::string& target : includes.angled) {
      const auto complaint = PublicAngleComplaint(file, target);
      EXPECT_FALSE(complaint.has_value()) << *complaint;
    }
  }
}

// util/memory/prefetch.h says why.
TEST(Layering, OnlyOneFileUsesTheCompilersPrefetch) {
  std::vector<std::string> users;
  for (const auto& [file, includes] : ReadSources()) {
    std::ostringstream text;
    text << std::ifstream(LISSOM_SOURCE_DIR "/" + file).rdbuf();
    if (text.str().find("__builtin_prefetch") != std::string::npos) {
      users.push_back(file);
    }
  }
  EXPECT_THAT(users, testing::ElementsAre("util/memory/prefetch.h"));
}

// The sources that have `pattern` outside of a comment. `word` is a part of
// every match, and saves most of the slow searches.
std::set<std::string> SourcesWith(const std::string& word,
                                  const char* pattern) {
  static const auto sources = ReadSources();
  const std::regex wanted(pattern);
  std::set<std::string> found;
  for (const auto& [file, includes] : sources) {
    std::ifstream source(LISSOM_SOURCE_DIR "/" + file);
    for (std::string line; std::getline(source, line);) {
      if (line.find(word) == line.npos) continue;
      line = line.substr(0, line.find("//"));
      if (std::regex_search(line, wanted)) found.insert(file);
    }
  }
  return found;
}

// On macOS an fsync compiles and succeeds, but the data is not durable. Call
// sys::file::Sync instead.
TEST(Layering, NoSourceCallsABareFsync) {
  EXPECT_THAT(SourcesWith("sync", R"(\bf(data)?sync\b(?!"))"),
              testing::ElementsAre("util/os/system/files_linux.cc",
                                   "util/os/system/files_portable.cc"));
}

// With some standard libraries these calls wait on the wall clock, even if they
// are given a duration. Abseil's always do. Use CondVar::WaitFor instead.
TEST(Layering, NoSourceHasATimedWaitOnTheWallClock) {
  for (const char* const word : {"_for", "_until"}) {
    EXPECT_THAT(
        SourcesWith(word,
                    R"(\b(wait|try_lock|try_acquire)(_shared)?_(for|until)\()"),
        testing::IsEmpty());
  }
  EXPECT_THAT(
      SourcesWith(
          "With",
          R"(\b(Wait|Await|(Reader|Writer)?LockWhen|WaitForNotification)With(Timeout|Deadline)\b)"),
      testing::IsEmpty());
  EXPECT_THAT(
      SourcesWith("timed", R"(\b(pthread|sem|cnd|mtx)_\w*timed|timed_mutex)"),
      testing::ElementsAre("util/os/system/process.h"));
}

TEST(Layering, OnlyOneFolderAsksWhichSystemItIs) {
  const auto sources = SourcesWith("__", "__(APPLE|linux|GLIBC)__");
  EXPECT_FALSE(sources.empty());
  EXPECT_THAT(sources, testing::Each(testing::StartsWith("util/os/system/")));
}

TEST(Layering, HeadersFormNoCycle) {
  Graph graph;
  for (const auto& [file, includes] : ReadSources()) {
    const bool is_public = file.starts_with("include/");
    graph[is_public ? file.substr(8) : file] = includes.quoted;
  }
  EXPECT_EQ(FindCycle(graph), "");
}

TEST(Layering, TheExceptionsFormNoCycle) {
  Graph graph;
  for (const auto& [from, to] : kExceptions) graph[from].push_back(to);
  EXPECT_EQ(FindCycle(graph), "");
}

TEST(Layering, TheLayersHaveExactlyTheFoldersOfTheTree) {
  std::set<std::string> listed;
  for (const auto& layer : kLayers) listed.insert(layer.begin(), layer.end());
  std::set<std::string> found;
  for (const auto& source : ReadSources()) found.insert(FolderOf(source.first));
  EXPECT_EQ(listed, found);
}

// The checker itself, with made-up lines.
using ::testing::HasSubstr;
using ::testing::Optional;

TEST(LayeringRules, AllowWhatPointsDown) {
  for (const auto& [file, target] :
       std::vector<std::pair<std::string, std::string>>{
           {"include/lissom/a.h", "lissom/b.h"},
           {"include/lissom/a.h", "absl/status/status.h"},
           {"util/a.cc", "util/a.h"},
           {"util/a.cc", "lissom/b.h"},
           {"util/a.cc", "absl/strings/str_cat.h"},
           {"table/a.cc", "util/b.h"},
           {"db/wal/a.cc", "db/wal/b.h"},
           {"db/wal/a.cc", "db/filename.h"},
           {"db/wal/a.cc", "table/b.h"},
           {"db/version/a.cc", "db/wal/b.h"},
           {"db/output/a.cc", "db/version/b.h"},
           {"db/metrics/a.cc", "db/version/b.h"},
           {"db/write/a.cc", "db/metrics/b.h"},
           {"db/compaction/a.cc", "db/output/b.h"},
           {"db/compaction/a.cc", "db/compaction/b.h"},
           {"db/compaction/a.cc", "db/filename.h"},
           {"db/family/a.cc", "db/read/b.h"},
           {"db/family/a.cc", "db/compaction/b.h"},
           {"db/family/a.cc", "db/version/b.h"},
           {"db/family/a.cc", "db/family/b.h"},
           {"db/db.cc", "db/family/b.h"},
           {"db/db.cc", "db/compaction/b.h"},
           {"db/db.cc", "db/db_impl.h"},
           {"db/control/a.cc", "db/jobs/b.h"},
           {"src/distributed/server/a.cc", "lissom/db.h"},
           {"src/distributed/server/a.cc", "src/distributed/net/sockets/b.h"},
           {"src/distributed/server/a.cc", "util/b.h"},
           {"src/distributed/member/a.cc", "util/b.h"},
           {"src/testing/a.cc", "util/b.h"},
           {"src/testing/a.cc", "lissom/testing/b.h"},
           {"include/lissom/testing/a.h", "lissom/testing/b.h"},
           {"src/distributed/cluster/worker/a.cc",
            "src/distributed/cluster/map/b.h"},
           {"src/distributed/cluster/worker/a.cc", "util/b.h"},
           {"src/distributed/cluster/store/a.cc", "lissom/db.h"},
           {"src/python/a.cc", "util/b.h"},
           {"src/rocksdb/open/a.cc", "db/bindings.h"},
           {"src/java/native/a.cc", "src/rocksdb/open/b.h"},
           {"src/demo/a.cc", "db/version/b.h"},
           {"src/tools/a.cc", "db/wal/b.h"}}) {
    EXPECT_EQ(Complaint(file, target), std::nullopt);
  }
}

TEST(LayeringRules, SayWhatToDoInstead) {
  EXPECT_THAT(Complaint("util/x.cc", "table/y.h"),
              Optional(std::string("util/x.cc includes table/y.h: util/ may "
                                   "not include table/: move the type down or "
                                   "pass it in")));
}

TEST(LayeringRules, RefuseWhatPointsUpOrAside) {
  for (const auto& [file, target, words] :
       std::vector<std::array<std::string, 3>>{
           {"include/lissom/a.h", "util/b.h", "public headers"},
           {"include/lissom/a.h", "gtest/gtest.h", "public headers"},
           {"util/a.cc", "db/filename.h", "may not include db/filename.h"},
           {"table/a.cc", "db/wal/b.h", "may not include db/wal/"},
           {"db/filename.cc", "db/wal/b.h", "may not include db/wal/"},
           {"db/wal/a.cc", "db/version/b.h", "one layer"},
           {"db/memtable/a.cc", "db/wal/b.h", "one layer"},
           {"db/version/a.cc", "db/output/b.h", "one layer"},
           {"db/version/a.cc", "db/metrics/b.h", "one layer"},
           {"db/wal/a.cc", "db/write/b.h", "may not include db/write/"},
           {"db/read/a.cc", "db/compaction/b.h", "one layer"},
           {"db/compaction/a.cc", "db/db_impl.h", "may not include db/:"},
           {"db/wal/a.cc", "db/db_impl.h", "may not include db/:"},
           {"db/read/a.cc", "db/family/b.h", "may not include db/family/"},
           {"db/family/a.cc", "db/db_impl.h", "may not include db/:"},
           {"db/jobs/a.cc", "db/control/b.h", "may not include db/control/"},
           {"db/db.cc", "src/tools/b.h", "may not include src/"},
           {"util/a.cc", "src/tools/b.h", "may not include src/"},
           {"util/a.cc", "tests/support/b.h", "may not include tests"},
           {"db/db.cc", "lissom/testing/b.h", "does not link"},
           {"include/lissom/a.h", "lissom/testing/b.h", "does not link"},
           {"src/testing/a.cc", "db/db_impl.h", "public headers only"},
           {"src/python/a.cc", "db/db_impl.h", "only the public headers"},
           {"src/rocksdb/open/a.cc", "db/open/b.h", "only the public headers"},
           {"src/rocksdb/a.cc", "src/python/b.h", "only the public headers"},
           {"src/java/native/a.cc", "db/open/b.h", "only the public headers"},
           {"src/rocksdb/a.cc", "src/java/native/b.h", "only the public"},
           {"src/viewer/a.cc", "util/b.h", "unknown folder"},
           {"src/distributed/server/a.cc", "table/b.h", "public headers only"},
           {"src/distributed/cluster/store/a.cc", "db/db_impl.h",
            "public headers only"},
           {"src/distributed/cluster/map/a.cc",
            "src/distributed/cluster/worker/b.h", "may not include src/"},
           {"src/distributed/cluster/worker/a.cc",
            "src/distributed/net/sockets/b.h", "may not include src/"},
           {"src/distributed/cluster/attic/a.cc", "util/b.h", "unknown folder"},
           {"util/a.cc", "util/os/b.h", "may not include util/os/"},
           {"table/block/a.cc", "table/b.h", "may not include table/:"},
           {"src/tools/report/a.cc", "src/tools/cli/b.h", "may not include"},
           {"src/distributed/server/scripts/a.cc", "src/distributed/server/b.h",
            "may not include"},
           {"db/attic/a.cc", "util/b.h", "unknown folder"},
           {"db/db.cc", "db/attic/b.h", "no such folder"}}) {
    EXPECT_THAT(Complaint(file, target), Optional(HasSubstr(words)));
  }
  EXPECT_TRUE(PublicAngleComplaint("include/lissom/a.h", "zstd.h"));
  EXPECT_TRUE(PublicAngleComplaint("include/lissom/a.h", "sys/types.h"));
  EXPECT_FALSE(PublicAngleComplaint("include/lissom/a.h", "vector"));
}

TEST(LayeringRules, FindCycles) {
  EXPECT_EQ(FindCycle({{"a", {"b", "c"}}, {"b", {"d"}}, {"c", {"d"}}}), "");
  EXPECT_EQ(FindCycle({{"a", {"b"}}, {"b", {"c"}}, {"c", {"b"}}}),
            "b -> c -> b");
  EXPECT_EQ(FindCycle({{"a", {"a"}}}), "a -> a");
}

TEST(LayeringRules, ReadIncludeLines) {
  std::istringstream source(
      "#include <vector>\n  #  include \"util/a.h\"  // why\n"
      "// #include \"util/b.h\"\n#include\"util/c.h\"\nint x;\n");
  const Includes includes = ReadIncludes(source);
  EXPECT_THAT(includes.quoted, testing::ElementsAre("util/a.h", "util/c.h"));
  EXPECT_THAT(includes.angled, testing::ElementsAre("vector"));
}

}  // namespace
}  // namespace lissom::layering_test
