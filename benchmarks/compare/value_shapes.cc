#include "benchmarks/compare/value_shapes.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "benchmarks/compare/machine.h"
#include "benchmarks/compare/phase_context.h"

namespace lissom::bench {
namespace {

constexpr size_t kPoolBytes = size_t{24} << 20;
constexpr size_t kRandomKeyBytes = 16;

std::string_view RandomKeyOf(PhaseContext& c, uint64_t number) {
  return c.key.Clear().RandomBytes(number, kRandomKeyBytes).view();
}

// Both pools live in `buffer`.
std::string_view NoisePool(PhaseContext& c, ByteBuilder& buffer) {
  return buffer.RandomBytes(c.random.Next(), kPoolBytes).view();
}
std::string_view TextPool(PhaseContext& c, ByteBuilder& buffer) {
  while (buffer.view().size() < kPoolBytes) {
    buffer.Text(c.records->Value(c.AnyRecord()));
  }
  return buffer.view();
}

std::string_view AnyPieceOf(PhaseContext& c, std::string_view pool,
                            size_t size) {
  return pool.substr(c.random.Uniform(pool.size() - size), size);
}

// Puts text if the shape has a source, and otherwise random bytes. The flush
// counts the bytes of the last memtable for the phase that filled it.
template <typename NumberOf>
void PutAndFlush(PhaseContext& c, uint64_t puts, size_t value_bytes,
                 NumberOf number_of) {
  const std::string_view pool =
      c.records != nullptr ? TextPool(c, c.value) : NoisePool(c, c.value);
  for (uint64_t i = 0; i < puts; ++i) {
    const std::string_view value = AnyPieceOf(c, pool, value_bytes);
    c.db.Put(RandomKeyOf(c, number_of(i)), value);
  }
  c.db.FlushAll();
}

// Values of one size under random keys.
template <size_t kValueBytes, uint64_t kTotalBytes>
class SizedShape {
 public:
  // Only values that do not compress are also read again, and overwritten.
  static Shape Make(std::string name,
                    Shape::Source source = Shape::Source::kNone) {
    Shape shape = {.name = std::move(name),
                   .phases = {{"load", Load},
                              {"gets", Gets},
                              {"ranges", Ranges},
                              {"scan", Scan}},
                   .batch_size = 65'536 / kValueBytes,
                   .source = source,
                   .loaded_records = kValues,
                   .record_bytes = kRandomKeyBytes + kValueBytes};
    if (source == Shape::Source::kNone) {
      shape.phases.insert(shape.phases.end(), {{"rescans", Rescans},
                                               {"later_ranges", Ranges},
                                               {"later_scan", Scan},
                                               {"overwrite", Overwrite}});
    }
    return shape;
  }

 private:
  static constexpr uint64_t kValues = kTotalBytes / kValueBytes;

  static void Load(PhaseContext& c) {
    PutAndFlush(c, c.Scaled(kValues), kValueBytes,
                [](uint64_t i) { return i; });
  }

  static void Gets(PhaseContext& c) {
    for (uint64_t i = 0; i < c.Scaled(kValues / 2); ++i) {
      c.db.Get(RandomKeyOf(c, c.AnyOf(kValues)));
    }
  }

  static void Ranges(PhaseContext& c) {
    for (uint64_t i = 0; i < c.Scaled(kValues / 20); ++i) {
      c.db.Scan({.from = RandomKeyOf(c, c.AnyOf(kValues)), .max_entries = 20});
    }
  }

  static void Scan(PhaseContext& c) { c.db.Scan({}); }

  // These scans pay for the merges of blob files.
  static void Rescans(PhaseContext& c) {
    for (int i = 0; i < 10; ++i) Scan(c);
  }

  static void Overwrite(PhaseContext& c) {
    PutAndFlush(c, 3 * c.Scaled(kValues), kValueBytes,
                [&c](uint64_t) { return c.AnyOf(kValues); });
  }
};

// A search service. One batch stores an item in up to four column families,
// which therefore share their WALs.
namespace library_shape {

constexpr uint64_t kItems = 80'000;
constexpr uint64_t kItemsOfThumbnail = 5;

enum Family : uint8_t { kDocuments, kEmbeddings, kRows, kThumbnails, kCount };

constexpr size_t kDocumentBytes = 3'000;
constexpr size_t kSmallEmbeddingBytes = 1'536;
constexpr size_t kLargeEmbeddingBytes = 6'144;
constexpr size_t kRowBytes = 60;
constexpr size_t kThumbnailBytes = 8'000;
constexpr size_t kItemBytes = 4 * kRandomKeyBytes + kDocumentBytes +
                              kSmallEmbeddingBytes + kLargeEmbeddingBytes +
                              kRowBytes + kThumbnailBytes / kItemsOfThumbnail;

// Selects the family, and returns the key. An item has two embeddings, whose
// keys differ in their suffix.
std::string_view GoToItem(PhaseContext& c, Family family, uint64_t item,
                          std::string_view suffix = "") {
  c.db.UseFamily(family);
  RandomKeyOf(c, item);
  return c.key.Text(suffix).view();
}

class ItemWriter {
 public:
  explicit ItemWriter(PhaseContext& c)
      : c_(c),
        text_(TextPool(c, text_buffer_)),
        noise_(NoisePool(c, noise_buffer_)) {}

  void Store(uint64_t item) {
    Put(GoToItem(c_, kDocuments, item), text_, kDocumentBytes);
    Put(GoToItem(c_, kEmbeddings, item, "s"), noise_, kSmallEmbeddingBytes);
    Put(GoToItem(c_, kEmbeddings, item, "l"), noise_, kLargeEmbeddingBytes);
    Put(GoToItem(c_, kRows, item), text_, kRowBytes);
    if (item % kItemsOfThumbnail == 0) {
      Put(GoToItem(c_, kThumbnails, item), noise_, kThumbnailBytes);
    }
    c_.db.Commit();
  }

 private:
  void Put(std::string_view key, std::string_view pool, size_t size) {
    c_.db.Put(key, AnyPieceOf(c_, pool, size));
  }

  PhaseContext& c_;
  ByteBuilder text_buffer_;
  ByteBuilder noise_buffer_;
  const std::string_view text_;
  const std::string_view noise_;
};

void Load(PhaseContext& c) {
  ItemWriter writer(c);
  for (uint64_t item = 0; item < c.Scaled(kItems); ++item) writer.Store(item);
  c.db.FlushAll();
}

void Gets(PhaseContext& c) {
  for (uint64_t i = 0; i < c.Scaled(kItems / 2); ++i) {
    c.db.Get(GoToItem(c, kDocuments, c.AnyOf(kItems)));
    c.db.Get(GoToItem(c, kEmbeddings, c.AnyOf(kItems), "l"));
  }
}

// Each night, 5% of the items are replaced, and then a job reads everything.
void Nights(PhaseContext& c) {
  ItemWriter writer(c);
  for (int night = 0; night < 3; ++night) {
    for (uint64_t i = 0; i < c.Scaled(kItems / 20); ++i) {
      writer.Store(c.AnyOf(kItems));
    }
    for (size_t family = 0; family < kCount; ++family) {
      c.db.UseFamily(family);
      c.db.Scan({});
    }
  }
}

Shape Make() {
  return {.name = "library",
          .phases = {{"load", Load}, {"gets", Gets}, {"nights", Nights}},
          .source = Shape::Source::kPackages,
          .settings = {.column_families = kCount},
          .loaded_records = kItems,
          .record_bytes = kItemBytes};
}

}  // namespace library_shape

// Values that do not compress, and that have 25% more bytes than the machine
// has memory.
namespace huge_shape {

constexpr size_t kValueBytes = 4'000;

uint64_t Values() {
  static const uint64_t values =
      DescribeMachine().memory_bytes / 4 * 5 / kValueBytes;
  return values;
}

void Load(PhaseContext& c) {
  PutAndFlush(c, c.Scaled(Values()), kValueBytes, [](uint64_t i) { return i; });
}

void Gets(PhaseContext& c) {
  for (uint64_t i = 0; i < c.Scaled(30'000); ++i) {
    c.db.Get(RandomKeyOf(c, c.AnyOf(Values())));
  }
}

void Ranges(PhaseContext& c) {
  for (uint64_t i = 0; i < c.Scaled(3'000); ++i) {
    c.db.Scan({.from = RandomKeyOf(c, c.AnyOf(Values())), .max_entries = 20});
  }
}

void Scan(PhaseContext& c) {
  c.db.Scan({.max_entries = c.Scaled(Values() / 50)});
}

void Overwrite(PhaseContext& c) {
  PutAndFlush(c, c.Scaled(Values() / 4), kValueBytes,
              [&c](uint64_t) { return c.AnyOf(Values()); });
}

Shape Make() {
  constexpr bool kCold = true;
  return {.name = "huge",
          .phases = {{"load", Load},
                     {"gets", Gets, kCold},
                     {"ranges", Ranges, kCold},
                     {"scan", Scan, kCold},
                     {"overwrite", Overwrite}},
          .batch_size = 32,
          .cache_size = 256 << 20,
          .loaded_records = Values(),
          .record_bytes = kRandomKeyBytes + kValueBytes};
}

}  // namespace huge_shape

}  // namespace

const std::vector<Shape>& ValueShapes() {
  constexpr uint64_t kNoiseBytes = 1'000'000'000;
  constexpr uint64_t kTextBytes = 400'000'000;
  using Source = Shape::Source;
  static const std::vector<Shape>& shapes = *new std::vector<Shape>{
      SizedShape<1'000, kNoiseBytes>::Make("sized_1kb"),
      SizedShape<4'000, kNoiseBytes>::Make("sized_4kb"),
      SizedShape<10'000, kNoiseBytes>::Make("sized_10kb"),
      SizedShape<600, kTextBytes>::Make("text_600b", Source::kPackages),
      SizedShape<5'000, kTextBytes>::Make("text_5kb", Source::kDocuments),
      SizedShape<10'000, kTextBytes>::Make("text_10kb", Source::kPackages),
      library_shape::Make(),
      huge_shape::Make()};
  return shapes;
}

}  // namespace lissom::bench
