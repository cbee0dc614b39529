#include "src/distributed/cluster/record/versions.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::cluster::versions_test {
namespace {

constexpr Actor kActor1 = {.server = 1, .number = 300};
constexpr Actor kActor2 = {.server = 2, .number = 400};

// All events that random records can know. They are few, so that two records
// often know the same ones.
std::vector<EventId> AllEvents() {
  std::vector<EventId> events;
  for (const Actor& actor : {Actor{1, 1}, Actor{1, 2}, Actor{2, 1}}) {
    for (uint64_t count = 1; count <= 3; ++count) {
      events.push_back({actor, count});
    }
  }
  return events;
}

// Two of them may have different versions of one event.
VersionedRecord RandomRecord(Random& random) {
  VersionedRecord record;
  for (const EventId& event : AllEvents()) {
    const bool known =
        event.count == 1 || record.clock.Covers({event.actor, event.count - 1});
    if (!known || random.OneIn(3)) continue;
    record.clock.Join(VectorClock(event));
    if (random.OneIn(2)) continue;
    Version& version = record.versions.emplace_back();
    version.event = event;
    version.time_ms = random.Uniform(2);
    if (random.OneIn(3)) continue;
    version.value = std::string(random.Uniform(3), 'x');
    if (random.OneIn(2)) version.expiry_ms = random.Uniform(2);
  }
  return record;
}

VersionedRecord Merged(VersionedRecord a, const VersionedRecord& b) {
  Merge(&a, b);
  return a;
}

std::string Bytes(const VersionedRecord& record) {
  return EncodeVersions({.record = record});
}

TEST(Merge, GivesEqualBytesInAnyOrderAndAsOftenAsYouLike) {
  Random random(TestSeed());
  for (uint64_t i = 0; i < Scaled(50'000); ++i) {
    const VersionedRecord a = RandomRecord(random);
    const VersionedRecord b = RandomRecord(random);
    const VersionedRecord c = RandomRecord(random);
    ASSERT_EQ(Bytes(Merged(a, b)), Bytes(Merged(b, a)));
    ASSERT_EQ(Bytes(Merged(Merged(a, b), c)), Bytes(Merged(a, Merged(b, c))));
    ASSERT_EQ(Bytes(Merged(a, a)), Bytes(a));
  }
}

TEST(Merge, KeepsWhatBothHaveOrOneDoesNotKnow) {
  Random random(TestSeed());
  for (uint64_t i = 0; i < Scaled(20'000); ++i) {
    const VersionedRecord a = RandomRecord(random);
    const VersionedRecord b = RandomRecord(random);
    const VersionedRecord merged = Merged(a, b);
    for (const EventId& event : AllEvents()) {
      const bool in_a = a.Find(event) != nullptr;
      const bool in_b = b.Find(event) != nullptr;
      const bool stays = (in_a && in_b) || (in_a && !b.clock.Covers(event)) ||
                         (in_b && !a.clock.Covers(event));
      ASSERT_EQ(merged.Find(event) != nullptr, stays);
      ASSERT_EQ(merged.clock.Covers(event),
                a.clock.Covers(event) || b.clock.Covers(event));
    }
  }
}

TEST(NewestFirst, GoesByTimeAndThenByEvent) {
  VersionedRecord record;
  record.versions = {{.event = {kActor1, 1}, .time_ms = 5, .value = "a"},
                     {.event = {kActor1, 2}, .time_ms = 7},
                     {.event = {kActor2, 1}, .time_ms = 5, .value = "b"},
                     {.event = {kActor2, 2},
                      .time_ms = 9,
                      .value = "expired",
                      .expiry_ms = 10}};
  const auto times = [&record](uint64_t now_ms) {
    std::vector<uint64_t> found;
    for (const Version* version : NewestFirst(record, now_ms)) {
      found.push_back(uint64_t{version->event.actor.server} * 10 +
                      version->event.count);
    }
    return found;
  };
  EXPECT_EQ(times(9), (std::vector<uint64_t>{22, 12, 21, 11}));
  EXPECT_EQ(times(10), (std::vector<uint64_t>{12, 21, 11}));
}

void ExpectBytes(const StoredVersions& copy, const std::string& hex) {
  const std::string bytes = EncodeVersions(copy);
  EXPECT_EQ(absl::BytesToHexString(bytes), hex);
  const absl::StatusOr<StoredVersions> back = DecodeVersions(bytes);
  ASSERT_OK(back);
  EXPECT_EQ(*back, copy);
}

TEST(VersionsBytes, AreThoseOfFormatMd) {
  StoredVersions copy;
  copy.record.clock.Join(VectorClock(EventId{kActor1, 3}));
  copy.record.clock.Join(VectorClock(EventId{kActor2, 1}));
  copy.record.versions = {
      {.event = {kActor2, 1}, .time_ms = 1000, .value = "otter"}};
  ExpectBytes(copy,
              "00020201ac020302900301"
              "0102900301e80700056f74746572");

  copy.may_continue = true;
  copy.record.clock = VectorClock(EventId{kActor2, 2});
  copy.record.versions = {
      {.event = {kActor2, 1}, .time_ms = 1000, .value = "x", .expiry_ms = 2000},
      {.event = {kActor2, 2}, .time_ms = 1001}};
  ExpectBytes(copy,
              "01020102900302"
              "0202900301e80702d00f0178"
              "02900302e90701");
}

TEST(VersionsBytes, EveryTruncationIsDamage) {
  Random random(TestSeed());
  for (uint64_t i = 0; i < Scaled(2'000); ++i) {
    const std::string bytes = Bytes(RandomRecord(random));
    ASSERT_OK(DecodeVersions(bytes));
    for (size_t size = 0; size < bytes.size(); ++size) {
      ASSERT_TRUE(
          absl::IsDataLoss(DecodeVersions(bytes.substr(0, size)).status()))
          << absl::BytesToHexString(bytes) << " cut at " << size;
    }
  }
}

TEST(VersionsBytes, OneRecordHasOneEncoding) {
  Random random(TestSeed());
  for (uint64_t i = 0; i < Scaled(200'000); ++i) {
    std::string bytes = Bytes(RandomRecord(random));
    for (uint64_t n = 1 + random.Uniform(3); n > 0; --n) {
      // Mostly small numbers: the others are soon found out.
      const uint64_t byte = random.OneIn(4) ? random.Next() : random.Uniform(4);
      bytes[random.Uniform(bytes.size())] = static_cast<char>(byte);
    }
    const absl::StatusOr<StoredVersions> copy = DecodeVersions(bytes);
    if (copy.ok()) {
      ASSERT_EQ(EncodeVersions(*copy), bytes);
    }
  }
}

TEST(VersionsBytes, HaveOneValidForm) {
  const auto decode = [](const std::string& hex) {
    return DecodeVersions(absl::HexStringToBytes("0002" + hex)).status();
  };
  const std::string actors = "02010101020101";
  const std::string versions = "0201010100010201010001";
  EXPECT_OK(decode(actors + versions));
  const std::pair<const char*, std::string> damaged[] = {
      {"actors in another order", "0202010101010100"},
      {"an actor twice", "0201010101010200"},
      {"an event with the count 0", "0101010000"},
      {"a longer form of 1", "010101810000"},
      {"versions in another order", actors + "0202010100010101010001"},
      {"a version twice", actors + "0201010100010101010001"},
      {"a version that the clock does not cover", actors + "010101020001"},
      {"a tombstone with an expiry", actors + "01010101000300"},
      {"bytes after the end", actors + versions + "00"},
      {"more actors than bytes", "ffffffffffffffffff01"},
      {"more versions than bytes", actors + "ffffffffffffffffff01"},
  };
  for (const auto& [what, hex] : damaged) {
    EXPECT_TRUE(absl::IsDataLoss(decode(hex))) << what;
  }
}

TEST(VersionsBytes, AnUnknownKindOrLocalByteIsNotDamage) {
  for (const char* start : {"\0\3", "\2\2"}) {
    EXPECT_TRUE(absl::IsUnimplemented(
        DecodeVersions(std::string(start, 2) + "zzz").status()));
  }
}

}  // namespace
}  // namespace lissom::cluster::versions_test
