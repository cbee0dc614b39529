// Checks that every file includes only files of its own layer or of lower ones.
// For each include line that does not, it says what to do instead. The layers
// (db/README.md describes them):
//
//   7 src/   6 db/*.cc   5 db/options/ to db/repair/   4 db/<path>/
//   3 db/<component>/   2 table/   1 util/   0 include/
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

const std::set<std::string> kComponents = {
    "filename", "wal",     "memtable", "batch",   "tables",
    "version",  "history", "output",   "metrics", "blob"};
// `files` is a component: it keeps state. But it uses other components, so it
// is in the layer of the paths, and their rules hold for it, too.
const std::set<std::string> kPaths = {"write",      "read",     "flush",
                                      "compaction", "recovery", "files"};
// The folders between the paths and the files of db/ itself, from the lowest to
// the highest. They use several paths, which no path may do, and each may
// include those before it. DbImpl uses them, and they do not know DbImpl.
const std::vector<std::string> kAbovePaths = {
    "options",     "sst_file", "keyspace",   "family",  "core",
    "open",        "jobs",     "checkpoint", "control", "tuning",
    "locks",       "close",    "ingest",     "submit",  "indexed",
    "transaction", "follower", "backup",     "repair"};

size_t RankAbovePaths(const std::string& name) {
  return std::find(kAbovePaths.begin(), kAbovePaths.end(), name) -
         kAbovePaths.begin();
}

// The folders of src/cluster from the lowest to the highest. Each may include
// those below it.
const std::vector<std::string> kClusterFolders = {
    "map",      "record",    "store",  "wire",   "calls",    "strong",
    "eventual", "rebalance", "repair", "sweep",  "keyspace", "worker",
    "control",  "backup",    "node",   "restore"};

// Components do not include one another, with these exceptions. (Any may
// include db/filename.h.)
const std::set<std::pair<std::string, std::string>> kComponentMayUse = {
    {"batch", "memtable"},   // A batch is inserted there.
    {"batch", "version"},    // Its header feature.h: what the changes need.
    {"blob", "tables"},      // Blob files are opened and closed like tables.
    {"version", "blob"},     // A Version has the blob files of its tables.
    {"output", "blob"},      // Large values are written there.
    {"metrics", "blob"},     // Properties describe the blob files, too.
    {"version", "tables"},   // It says which ones are on which level.
    {"version", "wal"},      // A manifest is a log.
    {"output", "history"},   // It says which entries a compaction keeps.
    {"output", "tables"},    // A finished table is described as a TableFile.
    {"output", "version"},   // Its levels say what a compaction may drop.
    {"metrics", "version"},  // Properties describe the tree.
};

// The layer that a file belongs to. `folder` is what messages call it; `name`
// tells components and paths apart.
struct Place {
  int layer = 0;
  std::string name;
  std::string folder;
};

bool StartsWith(const std::string& text, const std::string& start) {
  return text.compare(0, start.size(), start) == 0;
}

// The place of a path as include lines write it ("lissom/x.h" is include/'s);
// nullopt: none of our folders.
std::optional<Place> PlaceOf(const std::string& path) {
  if (StartsWith(path, "include/") || StartsWith(path, "lissom/")) {
    return Place{0, "include", "include/"};
  }
  if (StartsWith(path, "util/")) return Place{1, "util", "util/"};
  if (StartsWith(path, "table/")) return Place{2, "table", "table/"};
  if (StartsWith(path, "src/")) return Place{7, "src", "src/"};
  if (!StartsWith(path, "db/")) return std::nullopt;
  const std::string rest = path.substr(3);
  const size_t slash = rest.find('/');
  if (slash == std::string::npos) {
    if (StartsWith(rest, "filename.")) return Place{3, "filename", path};
    if (StartsWith(rest, "db_core.")) return Place{5, "core", path};
    return Place{6, "db", "db/ itself"};
  }
  const std::string name = rest.substr(0, slash);
  const std::string folder = "db/" + name + "/";
  if (kComponents.count(name) != 0) return Place{3, name, folder};
  if (kPaths.count(name) != 0) return Place{4, name, folder};
  if (RankAbovePaths(name) < kAbovePaths.size()) return Place{5, name, folder};
  return std::nullopt;
}

// The cluster, the programs that run it and the fake file systems use util,
// too, so that mutexes, coding, hashes and random numbers exist once.
bool MayUseUtil(const std::string& file) {
  return StartsWith(file, "src/cluster/") || StartsWith(file, "src/net/") ||
         StartsWith(file, "src/member/") || StartsWith(file, "src/server/") ||
         StartsWith(file, "src/commands/") || StartsWith(file, "src/testing/");
}

// The layer of a file within src/cluster, from 0; nullopt: it is not in one of
// its folders.
std::optional<size_t> ClusterLayer(const std::string& path) {
  for (size_t i = 0; i < kClusterFolders.size(); ++i) {
    if (StartsWith(path, "src/cluster/" + kClusterFolders[i] + "/")) return i;
  }
  return std::nullopt;
}

// What is wrong within src/cluster with `file` including `target`.
std::optional<std::string> ClusterComplaint(const std::string& file,
                                            const std::string& target) {
  if (!StartsWith(file, "src/cluster/")) return std::nullopt;
  const std::optional<size_t> from = ClusterLayer(file);
  if (!from.has_value()) {
    return file +
           ": unknown folder: say in tests/layering_test.cc where it stands "
           "in src/cluster";
  }
  if (!StartsWith(target, "src/")) return std::nullopt;
  const std::optional<size_t> to = ClusterLayer(target);
  if (to.has_value() && *to <= *from) return std::nullopt;
  return file + " includes " + target +
         ": folders of src/cluster include only those below them: move the "
         "type down or pass it in";
}

// What is wrong with `file` including `target`; nullopt: nothing.
std::optional<std::string> Complaint(const std::string& file,
                                     const std::string& target) {
  const std::string start = file + " includes " + target + ": ";
  const std::optional<Place> from = PlaceOf(file);
  const std::optional<Place> to = PlaceOf(target);
  if (!from.has_value()) {
    return file +
           ": unknown folder: say in tests/layering_test.cc which layer "
           "it belongs to, and whether it is a component or a path";
  }
  if (StartsWith(target, "lissom/testing/") && from->layer != 7 &&
      !StartsWith(file, "include/lissom/testing/")) {
    return start +
           "the engine does not link lissom::testing: take a FileSystem as an "
           "argument";
  }
  if (from->layer == 0) {
    if (StartsWith(target, "lissom/") || StartsWith(target, "absl/")) {
      return std::nullopt;
    }
    return start +
           "public headers include only std, absl and lissom/: forward-"
           "declare it, or move what users need into include/lissom/";
  }
  if (!to.has_value()) {
    if (StartsWith(target, "db/")) {
      return start +
             "there is no such folder: if it is new, say in "
             "tests/layering_test.cc whether it is a component or a path";
    }
    if (StartsWith(target, "tests/") || StartsWith(target, "benchmarks/")) {
      return start + "sources may not include tests or benchmarks";
    }
    return std::nullopt;  // Somebody else's header.
  }
  if (from->layer == 7) {
    if (auto complaint = ClusterComplaint(file, target)) return complaint;
    if (to->layer == 7 || to->layer == 0) return std::nullopt;
    if (to->layer == 1 && MayUseUtil(file)) return std::nullopt;
    if (StartsWith(file, "src/tools/") || StartsWith(file, "src/demo/")) {
      return std::nullopt;
    }
    return start +
           "programs use the public headers only (tools may look "
           "inside): extend include/lissom/ if something is missing";
  }
  if (to->layer == 7) return start + "nothing may include src/";
  if (to->layer > from->layer ||
      (from->layer == 5 && to->layer == 5 &&
       RankAbovePaths(to->name) > RankAbovePaths(from->name))) {
    return start + from->folder + " may not include " + to->folder +
           ": move the type down or pass it in";
  }
  if (to->layer < from->layer || to->name == from->name || from->layer == 5) {
    return std::nullopt;
  }
  if (from->layer == 4) {
    return start +
           "one path may not include another: move what both need to a "
           "component, or let db/ pass it in";
  }
  if (to->name == "filename" ||
      kComponentMayUse.count({from->name, to->name}) != 0) {
    return std::nullopt;
  }
  return start +
         "one component may not include another: move the type to table/ "
         "or util/, or do this in a path";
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
    if (!StartsWith(file, "include/")) continue;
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

TEST(Layering, HeadersFormNoCycle) {
  Graph graph;
  for (const auto& [file, includes] : ReadSources()) {
    const bool is_public = StartsWith(file, "include/");
    graph[is_public ? file.substr(8) : file] = includes.quoted;
  }
  EXPECT_EQ(FindCycle(graph), "");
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
           {"db/flush/a.cc", "db/output/b.h"},
           {"db/flush/a.cc", "db/flush/b.h"},
           {"db/flush/a.cc", "db/filename.h"},
           {"db/keyspace/a.cc", "db/read/b.h"},
           {"db/keyspace/a.cc", "db/compaction/b.h"},
           {"db/keyspace/a.cc", "db/version/b.h"},
           {"db/keyspace/a.cc", "db/keyspace/b.h"},
           {"db/db.cc", "db/keyspace/b.h"},
           {"db/db.cc", "db/flush/b.h"},
           {"db/db.cc", "db/db_impl.h"},
           {"db/control/a.cc", "db/jobs/b.h"},
           {"src/server/a.cc", "lissom/db.h"},
           {"src/server/a.cc", "src/net/b.h"},
           {"src/server/a.cc", "util/b.h"},
           {"src/member/a.cc", "util/b.h"},
           {"src/testing/a.cc", "util/b.h"},
           {"src/testing/a.cc", "lissom/testing/b.h"},
           {"include/lissom/testing/a.h", "lissom/testing/b.h"},
           {"src/cluster/worker/a.cc", "src/cluster/map/b.h"},
           {"src/cluster/worker/a.cc", "util/b.h"},
           {"src/cluster/store/a.cc", "lissom/db.h"},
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
           {"db/filename.cc", "db/wal/b.h", "one component"},
           {"db/wal/a.cc", "db/version/b.h", "one component"},
           {"db/memtable/a.cc", "db/wal/b.h", "one component"},
           {"db/version/a.cc", "db/output/b.h", "one component"},
           {"db/version/a.cc", "db/metrics/b.h", "one component"},
           {"db/wal/a.cc", "db/write/b.h", "may not include db/write/"},
           {"db/flush/a.cc", "db/compaction/b.h", "one path"},
           {"db/flush/a.cc", "db/db_impl.h", "may not include db/ itself"},
           {"db/wal/a.cc", "db/db_impl.h", "may not include db/ itself"},
           {"db/read/a.cc", "db/keyspace/b.h", "may not include db/keyspace/"},
           {"db/keyspace/a.cc", "db/db_impl.h", "may not include db/ itself"},
           {"db/jobs/a.cc", "db/control/b.h", "may not include db/control/"},
           {"db/db.cc", "src/tools/b.h", "nothing may include src/"},
           {"util/a.cc", "src/tools/b.h", "nothing may include src/"},
           {"util/a.cc", "tests/support/b.h", "may not include tests"},
           {"db/db.cc", "lissom/testing/b.h", "does not link"},
           {"include/lissom/a.h", "lissom/testing/b.h", "does not link"},
           {"src/testing/a.cc", "db/db_impl.h", "public headers only"},
           {"src/viewer/a.cc", "util/b.h", "public headers only"},
           {"src/server/a.cc", "table/b.h", "public headers only"},
           {"src/cluster/store/a.cc", "db/db_impl.h", "public headers only"},
           {"src/cluster/map/a.cc", "src/cluster/worker/b.h", "below them"},
           {"src/cluster/worker/a.cc", "src/net/b.h", "below them"},
           {"src/cluster/attic/a.cc", "util/b.h", "unknown folder"},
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
