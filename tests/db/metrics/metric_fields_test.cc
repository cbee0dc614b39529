// Compares the tables of fields with the text of lissom/metrics.h.
#include "db/metrics/metric_fields.h"

#include <cstddef>
#include <fstream>
#include <string>
#include <type_traits>
#include <variant>
#include <vector>

#include "absl/strings/str_split.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace lissom::metric_fields_test {
namespace {

using Names = std::vector<std::string>;

// Returns the data members that the header declares in this struct, in order.
Names MembersOf(const std::string& name) {
  std::ifstream header(LISSOM_SOURCE_DIR "/include/lissom/metrics.h");
  Names members;
  bool is_inside = false;
  for (std::string line; std::getline(header, line);) {
    if (is_inside && line == "};") break;
    if (line == "struct " + name + " {") is_inside = true;
    // This leaves "TYPE NAME" of a data member.
    line = line.substr(0, line.find_first_of("/=;{"));
    const Names words = absl::StrSplit(line, ' ', absl::SkipEmpty());
    if (is_inside && words.size() >= 2 && words[0] != "struct" &&
        words[0] != "static" && line.find('(') == std::string::npos) {
      members.push_back(words.back());
    }
  }
  return members;
}

// Returns the names of the rows that are data members. Their addresses must
// rise, or a row has the member of another one.
template <typename Struct, size_t kCount>
Names NamesOf(const MetricField<Struct> (&fields)[kCount]) {
  const Struct values;
  const void* previous = nullptr;
  Names names;
  for (const MetricField<Struct>& field : fields) {
    const auto add = [&](auto member) {
      if constexpr (std::is_member_object_pointer_v<decltype(member)>) {
        const void* const address = &(values.*member);
        EXPECT_LT(previous, address) << field.name;
        previous = address;
        names.emplace_back(field.name);
      }
    };
    std::visit(add, field.member);
  }
  return names;
}

TEST(MetricFields, EveryMemberOfMetricsHasARow) {
  Names single;
  Names others;
  for (const std::string& name : MembersOf("Metrics")) {
    const bool is_other =
        name == "levels" || name == "stalls" || name.ends_with("_latency");
    (is_other ? others : single).push_back(name);
  }
  EXPECT_THAT(NamesOf(kMetricFields), ::testing::ContainerEq(single));
  Names listed = {"levels", "stalls"};
  for (const TimedOperation& operation : kTimedOperations) {
    listed.emplace_back(operation.name);
  }
  EXPECT_EQ(listed, others);
}

TEST(MetricFields, EveryMemberOfTheOtherStructsHasARow) {
  EXPECT_EQ(NamesOf(kLevelFields), MembersOf("LevelMetrics"));
  EXPECT_EQ(NamesOf(kStallFields), MembersOf("StallMetrics"));
  EXPECT_EQ(NamesOf(kLatencyFields), MembersOf("LatencySummary"));
}

}  // namespace
}  // namespace lissom::metric_fields_test
