#include "benchmarks/compare/shapes.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <limits>

#include "absl/strings/str_cat.h"
#include "benchmarks/compare/byte_builder.h"
#include "benchmarks/compare/phase_context.h"
#include "benchmarks/compare/shuffle.h"
#include "benchmarks/compare/value_shapes.h"
#include "util/hash.h"
#include "util/random.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::bench {
namespace {

constexpr uint64_t kStartSeconds = 1'790'000'000;  // Since 1970.

// A blockchain's state: each transaction spends one entry and adds another.
namespace chain_shape {

constexpr uint64_t kEntries = 3'000'000;
constexpr size_t kHashBytes = 32;

void AddEntry(PhaseContext& c, uint64_t entry, size_t value_size) {
  c.key.Clear().RandomBytes(entry, kHashBytes);
  c.value.Clear().RandomBytes(c.random.Next(), value_size);
  c.Put();
}

void Load(PhaseContext& c) {
  for (uint64_t i = 0; i < c.Scaled(kEntries); ++i) AddEntry(c, i, 60 + i % 60);
}

void Mixed(PhaseContext& c) {
  for (uint64_t i = 0; i < c.Scaled(300'000); ++i) {
    const uint64_t entries = c.Scaled(kEntries) + i;
    c.key.Clear().RandomBytes(c.random.Uniform(entries), kHashBytes);
    c.db.Get(c.key.view());
    c.db.Delete(c.key.view());
    AddEntry(c, entries, 90);
  }
}

}  // namespace chain_shape

// Time series: every 15 seconds each counter gets a point.
namespace metrics_shape {

constexpr uint64_t kSeries = 10'000;
constexpr uint64_t kPoints = 600;

uint64_t TimeOf(uint64_t point) { return kStartSeconds + 15 * point; }

std::vector<std::string> SeriesNames() {
  constexpr const char* kCounters[] = {"node_network_receive_bytes",
                                       "node_cpu_seconds_total"};
  std::vector<std::string> names(kSeries);
  for (uint64_t i = 0; i < kSeries; ++i) {
    names[i] = absl::StrCat(kCounters[i % 2], "{dc=eu-", i % 3, ",host=web-",
                            i / 10, ",unit=", i % 10, "}");
  }
  return names;
}

void Load(PhaseContext& c) {
  constexpr uint64_t kIncrease = 900;
  const std::vector<std::string> names = SeriesNames();
  for (uint64_t point = 0; point < c.Scaled(kPoints); ++point) {
    for (const std::string& name : names) {
      c.key.Clear().Text(name).BigEndian(TimeOf(point));
      c.value.Clear().BigEndian(point * kIncrease +
                                c.random.Uniform(kIncrease));
      c.Put();
    }
  }
}

void Ranges(PhaseContext& c) {
  const std::vector<std::string> names = SeriesNames();
  for (uint64_t i = 0; i < c.Scaled(30'000); ++i) {
    const std::string& name = names[c.random.Uniform(kSeries)];
    c.key.Clear().Text(name).BigEndian(TimeOf(c.AnyOf(kPoints)));
    c.db.Scan({.from = c.key.view(), .prefix = name, .max_entries = 100});
  }
}

void Latest(PhaseContext& c) {
  const std::vector<std::string> names = SeriesNames();
  for (uint64_t i = 0; i < c.Scaled(100'000); ++i) {
    const std::string& name = names[c.random.Uniform(kSeries)];
    c.key.Clear().Text(name).BigEndian(std::numeric_limits<uint64_t>::max());
    c.db.Scan({.from = c.key.view(),
               .prefix = name,
               .max_entries = 1,
               .direction = Direction::kBackward});
  }
}

}  // namespace metrics_shape

// A file system's metadata. The records are paths with their packages.
namespace paths_shape {

void Load(PhaseContext& c) {
  const Shuffle shuffle(c.records->records(), c.random.Next());
  for (uint64_t i = 0; i < c.records->records(); ++i) {
    const uint64_t record = shuffle(i);
    c.db.Put(c.records->RecordKey(record), c.records->Value(record));
  }
}

void Gets(PhaseContext& c) {
  for (uint64_t i = 0; i < c.Scaled(300'000); ++i) {
    c.db.Get(c.records->RecordKey(c.AnyRecord()));
  }
}

void Lists(PhaseContext& c) {
  for (uint64_t i = 0; i < c.Scaled(50'000); ++i) {
    const std::string_view path = c.records->RecordKey(c.AnyRecord());
    const std::string_view folder = path.substr(0, path.rfind('/') + 1);
    c.db.Scan({.from = folder, .prefix = folder, .max_entries = 30});
  }
}

void Scan(PhaseContext& c) { c.db.Scan({}); }

}  // namespace paths_shape

// A graph. A key is an edge: its source node, its kind and its target.
namespace edges_shape {

constexpr uint64_t kNodes = 1'000'000;
constexpr size_t kNodeBytes = 8;

// Each node gets four edges at a time, twice.
void Load(PhaseContext& c) {
  const uint64_t nodes = c.Scaled(kNodes);
  for (uint64_t i = 0; i < 8 * nodes; ++i) {
    c.key.Clear().RandomBytes(i / 4 % nodes, kNodeBytes);
    c.key.BigEndian(i % 3).BigEndian(c.AnyOf(kNodes));
    c.db.Put(c.key.view(), "");
  }
}

// Half of these nodes do not exist.
void Prefixes(PhaseContext& c) {
  for (uint64_t i = 0; i < c.Scaled(200'000); ++i) {
    const std::string_view node =
        c.key.Clear().RandomBytes(c.AnyOf(2 * kNodes), kNodeBytes).view();
    c.db.Scan({.from = node, .prefix = node, .use_prefix_filter = true});
  }
}

}  // namespace edges_shape

// Queues of messages, whose consumers lag behind. A consumer seeks to the
// message that it deleted last.
namespace queue_shape {

void Mixed(PhaseContext& c) {
  std::array<std::string, 16> positions;
  ByteBuilder prefix;
  ByteBuilder common;
  common.RandomBytes(c.random.Next(), 200);
  for (uint64_t i = 0; i < c.Scaled(600'000); ++i) {
    const uint64_t queue = i % positions.size();
    prefix.Clear().Text("queue/").BigEndian(queue);
    c.key.Clear().Text(prefix.view()).BigEndian(i);
    c.value.Clear().RandomBytes(i, 100).Text(common.view());
    c.Put();
    if (i < c.Scaled(50'000)) continue;
    std::string& position = positions[queue];
    if (position.empty()) position = prefix.view();
    c.db.Scan({.from = position,
               .prefix = prefix.view(),
               .max_entries = 1,
               .last_key = &position});
    c.db.Delete(position);
  }
}

}  // namespace queue_shape

// A stream processor, which counts the visits of each user.
namespace state_shape {

constexpr std::string_view kBeforeCount = R"({"count":)";

uint64_t AnyUser(PhaseContext& c) {
  return Random(c.SkewedRank(5'000'000)).Uniform(1'000'000'000);
}

uint64_t CountIn(std::string_view value) {
  uint64_t count = 0;
  if (value.starts_with(kBeforeCount)) {
    std::from_chars(value.data() + kBeforeCount.size(),
                    value.data() + value.size(), count);
  }
  return count;
}

void Mixed(PhaseContext& c) {
  for (uint64_t i = 0; i < c.Scaled(2'000'000); ++i) {
    c.key.Clear().Text("sessions|user-").Decimal(AnyUser(c));
    const uint64_t count = CountIn(c.db.Get(c.key.view()));
    c.value.Clear().Text(kBeforeCount).Decimal(count + 1);
    c.value.Text(R"(,"last_seen":)").Decimal(kStartSeconds * 1000 + i);
    c.value.Text(R"(,"page":"/products/)").Decimal(c.random.Uniform(9999));
    c.value.Text(R"(","country":"DE"})");
    c.Put();
  }
}

}  // namespace state_shape

// The rows of four SQL tables, in the order of CompareVersionedKeys.
namespace versions_shape {

constexpr uint64_t kVersions = 2'500'000;

ByteBuilder& AnyRow(PhaseContext& c) {
  c.key.Clear().Text("t").BigEndian(c.random.Uniform(4));
  return c.key.Text("_r").BigEndian(c.AnyOf(200'000));
}

void Load(PhaseContext& c) {
  for (uint64_t version = 0; version < c.Scaled(kVersions); ++version) {
    AnyRow(c).BigEndian(version);
    c.value.Clear().Text("status=shipped;warehouse=").Decimal(version % 40);
    c.value.Text(";note=leave at the door;token=").RandomBytes(version, 24);
    c.Put();
  }
}

// Reads rows as they were at some version.
void Seeks(PhaseContext& c) {
  for (uint64_t i = 0; i < c.Scaled(150'000); ++i) {
    const size_t row_size = AnyRow(c).view().size();
    const std::string_view key = c.key.BigEndian(c.AnyOf(kVersions)).view();
    c.db.Scan(
        {.from = key, .prefix = key.substr(0, row_size), .max_entries = 1});
  }
}

}  // namespace versions_shape

// A store of documents. Some ids are written several times, and some never.
namespace documents_shape {

std::string_view AnyId(PhaseContext& c) {
  return c.key.Clear().RandomBytes(c.AnyOf(60'000), 16).view();
}

void Load(PhaseContext& c) {
  for (uint64_t i = 0; i < c.Scaled(80'000); ++i) {
    const std::string_view id = AnyId(c);
    c.db.Put(id, c.records->Value(c.AnyRecord()));
  }
}

void Gets(PhaseContext& c) {
  for (uint64_t i = 0; i < c.Scaled(100'000); ++i) c.db.Get(AnyId(c));
}

}  // namespace documents_shape

// Returns an event of about 220 bytes in the manner of JSON. Half of it is real
// text, from the start of a package's entry.
std::string_view Event(PhaseContext& c, uint64_t number) {
  std::string_view text = c.records->Value(c.AnyRecord());
  text = text.substr(text.find(' ') + 1, 120);
  c.value.Clear().Text(R"({"id":")").Hex(c.random.Next()).Hex(c.random.Next());
  c.value.Text(R"(","at":)").Decimal(kStartSeconds * 1000 + 7 * number);
  c.value.Text(R"(,"user":)").Decimal(c.random.Uniform(900'000));
  c.value.Text(R"(,"kind":")").Text(number % 5 == 0 ? "purchase" : "view");
  return c.value.Text(R"(","text":")").Text(text).Text(R"("})").view();
}

// A stream processor, which collects each user's events by windows of time. It
// has a database for each partition, and flushes them instead of having a log.
namespace windows_shape {

constexpr size_t kPartitions = 12;
constexpr uint64_t kEventsOfUser = 10;  // In one window, on average.
constexpr uint64_t kOpenWindows = 2;
constexpr uint64_t kEventsOfFlush = 60'000;  // At any scale, like a memtable.

// Selects the user's partition, and returns the prefix of the window's keys.
ByteBuilder& GoToWindow(PhaseContext& c, uint64_t user, uint64_t window) {
  c.db.UsePartition(user % kPartitions);
  return c.key.Clear().BigEndian(user).BigEndian(window);
}

void Mixed(PhaseContext& c) {
  const uint64_t users = c.Scaled(24'000);
  std::vector<std::string> keys;
  for (uint64_t i = 0; i < c.Scaled(1'000'000); ++i) {
    const uint64_t turn = i / kEventsOfUser;
    const uint64_t window = turn / users;
    GoToWindow(c, c.random.Uniform(users), window).BigEndian(i);
    c.db.Put(c.key.view(), Event(c, i));
    if (window >= kOpenWindows && i % kEventsOfUser == 0) {
      const std::string_view closed =
          GoToWindow(c, turn % users, window - kOpenWindows).view();
      keys.clear();
      c.db.Scan({.from = closed, .prefix = closed, .keys = &keys});
      for (const std::string& key : keys) c.db.Delete(key);
    }
    if ((i + 1) % kEventsOfFlush == 0) c.db.FlushAll();
  }
}

}  // namespace windows_shape

// A replicated log. Each cut begins at position 0, so it covers the older cuts.
namespace journal_shape {

void Append(PhaseContext& c) {
  const uint64_t kept = c.Scaled(1'000'000);
  ByteBuilder start;
  start.BigEndian(0);
  for (uint64_t i = 0; i < c.Scaled(2'000'000); ++i) {
    c.db.Put(c.key.Clear().BigEndian(i).view(), Event(c, i));
    if (i > kept && i % c.Scaled(200'000) == 0) {
      c.db.DeleteRange(start.view(), c.key.Clear().BigEndian(i - kept).view());
    }
  }
}

void Replay(PhaseContext& c) {
  for (int follower = 0; follower < 3; ++follower) c.db.Scan({});
}

}  // namespace journal_shape

// A store of pictures and other large values that do not compress.
namespace objects_shape {

constexpr uint64_t kObjects = 10'000;
constexpr size_t kMinBytes = 16'000;
constexpr size_t kMaxBytes = 256'000;

std::string_view IdOf(PhaseContext& c, uint64_t object) {
  return c.key.Clear().RandomBytes(object, 32).view();
}

// The values are cut from a pool, so that making them takes no time.
void Load(PhaseContext& c) {
  const std::string_view pool =
      c.value.RandomBytes(c.random.Next(), size_t{7} << 20).view();
  for (uint64_t i = 0; i < c.Scaled(kObjects); ++i) {
    const size_t size = kMinBytes + c.random.Uniform(kMaxBytes - kMinBytes);
    c.db.Put(IdOf(c, i),
             pool.substr(c.random.Uniform(pool.size() - size), size));
  }
}

void Gets(PhaseContext& c) {
  for (uint64_t i = 0; i < c.Scaled(15'000); ++i) {
    c.db.Get(IdOf(c, c.AnyOf(kObjects)));
  }
}

}  // namespace objects_shape

// The profiles of users. Each is a real record.
namespace profiles_shape {

constexpr uint64_t kUsers = 600'000;

std::string_view IdOf(PhaseContext& c, uint64_t user) {
  return c.key.Clear().Text("user").Decimal(Random(user).Next()).view();
}

void Save(PhaseContext& c, uint64_t user) {
  c.db.Put(IdOf(c, user), c.records->Value(c.AnyRecord()));
}

void Load(PhaseContext& c) {
  for (uint64_t user = 1; user <= c.Scaled(kUsers); ++user) Save(c, user);
}

void Mixed(PhaseContext& c) {
  for (uint64_t i = 0; i < c.Scaled(300'000); ++i) {
    c.db.Get(IdOf(c, c.SkewedRank(kUsers)));
    Save(c, c.SkewedRank(kUsers));
    c.db.Commit();
  }
}

}  // namespace profiles_shape

// The tree of a database of 32 GB, with all sizes divided by 64.
namespace deep_shape {

using profiles_shape::IdOf;
using profiles_shape::kUsers;

// A server's load is usually below its limit, so its compactions keep up. At
// full speed they would fall behind, which makes them write less.
void SaveAndPause(PhaseContext& c, uint64_t user, uint64_t saved) {
  constexpr uint64_t kRecordsBetweenPauses = 2'500;  // About two memtables.
  profiles_shape::Save(c, user);
  if (saved % kRecordsBetweenPauses == 0) c.db.AwaitRunningJobs();
}

void Load(PhaseContext& c) {
  for (uint64_t i = 1; i <= c.Scaled(kUsers); ++i) SaveAndPause(c, i, i);
}

void Overwrite(PhaseContext& c) {
  for (uint64_t i = 1; i <= c.Scaled(kUsers); ++i) {
    SaveAndPause(c, 1 + c.AnyOf(kUsers), i);
  }
}

void Gets(PhaseContext& c) {
  for (uint64_t i = 0; i < c.Scaled(100'000); ++i) {
    c.db.Get(IdOf(c, 1 + c.AnyOf(kUsers)));
  }
}

template <uint64_t kSeeks>
void Seeks(PhaseContext& c) {
  for (uint64_t i = 0; i < c.Scaled(kSeeks); ++i) {
    c.db.Scan({.from = IdOf(c, 1 + c.AnyOf(kUsers)),
               .prefix = "user",
               .max_entries = 5});
  }
}

}  // namespace deep_shape

// A database whose data blocks are in neither the engine's nor the kernel's
// cache.
namespace cold_shape {

using profiles_shape::IdOf;

constexpr uint64_t kUsers = 3'000'000;

void Load(PhaseContext& c) {
  for (uint64_t user = 1; user <= c.Scaled(kUsers); ++user) {
    profiles_shape::Save(c, user);
  }
  c.db.FlushAll();
}

// Brings the filters and indexes into the block cache, as in a server that has
// run for a while. Only 10% of the keys exist.
void WarmUp(PhaseContext& c) {
  for (uint64_t i = 0; i < c.Scaled(300'000); ++i) {
    const uint64_t first = i % 10 == 0 ? 1 : 1 + c.Scaled(kUsers);
    c.db.Get(IdOf(c, first + c.AnyOf(kUsers)));
  }
}

std::vector<std::string> AnyIds(PhaseContext& c, uint64_t count) {
  std::vector<std::string> ids(count);
  for (std::string& id : ids) id = IdOf(c, 1 + c.AnyOf(kUsers));
  return ids;
}

template <uint64_t kThreads>
void Gets(PhaseContext& c) {
  const std::vector<std::string> ids = AnyIds(c, c.Scaled(16'000));
  c.db.InThreads(kThreads, [&ids](uint64_t thread, ShapeClient& client) {
    for (size_t i = thread; i < ids.size(); i += kThreads) client.Get(ids[i]);
  });
}

void MultiGets(PhaseContext& c) {
  for (uint64_t i = 0; i < c.Scaled(500); ++i) {
    const std::vector<std::string> ids = AnyIds(c, 32);
    c.db.MultiGet(std::vector<std::string_view>(ids.begin(), ids.end()));
  }
}

template <uint64_t kRanges, uint64_t kEntries, Direction kDirection>
void Ranges(PhaseContext& c) {
  for (const std::string& id : AnyIds(c, c.Scaled(kRanges))) {
    c.db.Scan({.from = id,
               .prefix = "user",
               .max_entries = kEntries,
               .direction = kDirection});
  }
}

void Scan(PhaseContext& c) { c.db.Scan({.max_entries = c.Scaled(kUsers / 4)}); }

}  // namespace cold_shape

}  // namespace

const std::vector<Shape>& Shapes() {
  static const std::vector<Shape>& shapes = *new std::vector<Shape>{
      {.name = "chain",
       .phases = {{"load", chain_shape::Load}, {"mixed", chain_shape::Mixed}}},
      {.name = "metrics",
       .phases = {{"load", metrics_shape::Load},
                  {"ranges", metrics_shape::Ranges},
                  {"latest", metrics_shape::Latest}}},
      {.name = "paths",
       .phases = {{"load", paths_shape::Load},
                  {"gets", paths_shape::Gets},
                  {"lists", paths_shape::Lists},
                  {"scan", paths_shape::Scan}},
       .source = Shape::Source::kPaths},
      {.name = "edges",
       .phases = {{"load", edges_shape::Load},
                  {"prefixes", edges_shape::Prefixes}},
       .settings = {.prefix_bytes = edges_shape::kNodeBytes}},
      {.name = "queue",
       .phases = {{"mixed", queue_shape::Mixed}},
       .batch_size = 1},
      {.name = "state",
       .phases = {{"mixed", state_shape::Mixed}},
       .batch_size = 1,
       .settings = {.disable_wal = true}},
      {.name = "versions",
       .phases = {{"load", versions_shape::Load},
                  {"seeks", versions_shape::Seeks}},
       .settings = {.versioned_keys = true}},
      {.name = "documents",
       .phases = {{"load", documents_shape::Load},
                  {"gets", documents_shape::Gets}},
       .batch_size = 1,
       .source = Shape::Source::kDocuments},
      {.name = "windows",
       .phases = {{"mixed", windows_shape::Mixed}},
       .batch_size = 1,
       .source = Shape::Source::kPackages,
       .settings = {.disable_wal = true, .write_buffer_size = size_t{16} << 20},
       .partitions = windows_shape::kPartitions},
      {.name = "journal",
       .phases = {{"append", journal_shape::Append},
                  {"replay", journal_shape::Replay}},
       .batch_size = 16,
       .source = Shape::Source::kPackages},
      {.name = "objects",
       .phases = {{"load", objects_shape::Load}, {"gets", objects_shape::Gets}},
       .batch_size = 1},
  };
  return shapes;
}

std::vector<std::string> ShapeNames() {
  std::vector<std::string> names;
  for (const Shape& shape : Shapes()) names.push_back(shape.name);
  return names;
}

const Shape& ProfilesShape() {
  static const Shape& shape =
      *new Shape{.name = "profiles",
                 .phases = {{"load", profiles_shape::Load},
                            {"mixed", profiles_shape::Mixed}},
                 .batch_size = 200,
                 .source = Shape::Source::kPackages,
                 .loaded_records = profiles_shape::kUsers};
  return shape;
}

const Shape& YcsbShape() {
  static const Shape& shape = *new Shape{.name = "ycsb", .phases = {}};
  return shape;
}

// The keys of the records are about as long as those of the users.
uint64_t LoadedBytes(const Shape& shape, const RealData* records,
                     double scale) {
  const uint64_t count = ScaledCount(shape.loaded_records, scale);
  return shape.record_bytes != 0 ? count * shape.record_bytes
                                 : records->BytesOf(count);
}

namespace {

const std::vector<Shape>& ServerShapes() {
  constexpr Direction kForward = Direction::kForward;
  constexpr bool kCold = true;
  static const std::vector<Shape>& shapes = *new std::vector<Shape>{
      {.name = "deep",
       .phases = {{"load", deep_shape::Load},
                  {"overwrite", deep_shape::Overwrite},
                  {"gets", deep_shape::Gets},
                  {"first_seeks", deep_shape::Seeks<300'000>},
                  {"later_seeks", deep_shape::Seeks<100'000>},
                  {"more_seeks", deep_shape::Seeks<800'000>},
                  {"last_seeks", deep_shape::Seeks<100'000>}},
       .batch_size = 100,
       .source = Shape::Source::kPackages,
       .settings = {.write_buffer_size = 1 << 20, .table_size = 1 << 20},
       .cache_size = 16 << 20,
       .loaded_records = deep_shape::kUsers},
      {.name = "cold",
       .phases = {{"load", cold_shape::Load},
                  {"warm_up", cold_shape::WarmUp},
                  {"gets", cold_shape::Gets<1>, kCold},
                  {"gets_of_16_threads", cold_shape::Gets<16>, kCold},
                  {"multigets", cold_shape::MultiGets, kCold},
                  {"seeks", cold_shape::Ranges<2'000, 1, kForward>, kCold},
                  {"ranges", cold_shape::Ranges<1'000, 100, kForward>, kCold},
                  {"backward_ranges",
                   cold_shape::Ranges<1'000, 100, Direction::kBackward>, kCold},
                  {"scan", cold_shape::Scan, kCold}},
       .batch_size = 100,
       .source = Shape::Source::kPackages,
       .cache_size = 64 << 20,
       .loaded_records = cold_shape::kUsers}};
  return shapes;
}

}  // namespace

std::vector<const Shape*> ShapesOfPart(std::string_view part) {
  std::vector<const Shape*> found;
  for (const auto* shapes : {&ServerShapes(), &ValueShapes()}) {
    for (const Shape& shape : *shapes) {
      if (shape.name.substr(0, shape.name.find('_')) == part)
        found.push_back(&shape);
    }
  }
  return found;
}

absl::StatusOr<const Shape*> FindShape(std::string_view name) {
  if (name == ProfilesShape().name) return &ProfilesShape();
  if (name == YcsbShape().name) return &YcsbShape();
  for (const auto* shapes : {&Shapes(), &ServerShapes(), &ValueShapes()}) {
    for (const Shape& shape : *shapes) {
      if (shape.name == name) return &shape;
    }
  }
  return absl::InvalidArgumentError(
      absl::StrCat("unknown shape '", ToAbsl(name), "'"));
}

uint64_t ScaledCount(uint64_t count, double scale) {
  return static_cast<uint64_t>(
      std::max(static_cast<double>(count) * scale, 1.0));
}

absl::Status RunPhase(const Partitions& partitions, const RealData* records,
                      const Request& request, Reply* reply) {
  LISSOM_ASSIGN_OR_RETURN(const Shape* shape, FindShape(request.shape));
  if (shape->source != Shape::Source::kNone && records == nullptr) {
    return absl::InvalidArgumentError(shape->name + " needs real data");
  }
  if (partitions.size() != shape->partitions) {
    return absl::InvalidArgumentError("the engine was not opened for " +
                                      shape->name);
  }
  for (const Shape::Phase& phase : shape->phases) {
    if (phase.name != request.workload) continue;
    PhaseContext context{.db = ShapeClient(partitions, shape->batch_size),
                         .scale = request.scale,
                         .records = records,
                         .random = Random(Hash64(phase.name))};
    phase.run(context);
    LISSOM_RETURN_IF_ERROR(context.db.Finish(reply));
    for (const auto& partition : partitions) {
      LISSOM_RETURN_IF_ERROR(partition->Settle());
    }
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      absl::StrCat("unknown phase '", request.workload, "'"));
}

}  // namespace lissom::bench
