// Counts the visits of pages, and keeps the last visitor of each. Merge writes
// only the change, so several threads can count without a lock, and no value is
// read first. Run: merge_counter DIRECTORY
#include <iostream>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "lissom/db.h"

namespace {

// A value is "COUNT LAST", for example "12 ada". An operand has the same form:
// "1 ada" is a visit of Ada, "3 bob" stands for three visits, the last one by
// Bob.
class Visits final : public lissom::MergeOperator {
 public:
  // Stored in the database, which opens only with an operator of this name.
  std::string_view Name() const override { return "example.Visits"; }

  bool FullMerge(const Input& input, std::string* result) const override {
    long count = 0;
    std::string_view last;
    if (input.existing.has_value() && !Add(*input.existing, &count, &last)) {
      return false;
    }
    for (std::string_view operand : input.operands) {
      if (!Add(operand, &count, &last)) return false;
    }
    *result = std::to_string(count) + " " + std::string(last);
    return true;
  }

  // Several operands can become one while the value is not known. This saves
  // space, and time when the key is read.
  bool PartialMerge(std::string_view key,
                    std::span<const std::string_view> operands,
                    std::string* result) const override {
    return FullMerge({.key = key, .operands = operands}, result);
  }

 private:
  static bool Add(std::string_view visits, long* count,
                  std::string_view* last) {
    const size_t space = visits.find(' ');
    if (space == std::string_view::npos) return false;
    long more = 0;
    for (char digit : visits.substr(0, space)) {
      if (digit < '0' || digit > '9' || more > 100'000'000) return false;
      more = 10 * more + (digit - '0');
    }
    *count += more;
    *last = visits.substr(space + 1);
    return true;
  }
};

absl::Status Run(const std::string& path) {
  lissom::Options options;
  options.create_if_missing = true;
  options.merge_operator = std::make_shared<Visits>();
  auto db = lissom::DB::Open(options, path);
  if (!db.ok()) return db.status();

  // An earlier run may have counted already.
  absl::Status deleted = (*db)->Delete({}, "/index.html");
  if (!deleted.ok()) return deleted;

  constexpr int kVisitsOfEach = 1000;
  std::vector<std::string> visitors = {"ada", "bob", "eve"};
  std::vector<absl::Status> results(visitors.size());
  std::vector<std::thread> threads;
  threads.reserve(visitors.size());
  for (size_t i = 0; i < visitors.size(); ++i) {
    threads.emplace_back([&, i] {
      for (int n = 0; n < kVisitsOfEach && results[i].ok(); ++n) {
        results[i] = (*db)->Merge({}, "/index.html", "1 " + visitors[i]);
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  for (const absl::Status& result : results) {
    if (!result.ok()) return result;
  }

  auto value = (*db)->Get("/index.html");
  if (!value.ok()) return value.status();
  std::cout << "/index.html: " << *value << "\n";
  const bool right = value->starts_with("3000 ");
  return right ? (*db)->Close() : absl::InternalError("the count is wrong");
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status = Run(argc > 1 ? argv[1] : "visits.db");
  if (!status.ok()) {
    std::cerr << status.code() << ": " << status.message() << "\n";
  }
  return status.ok() ? 0 : 1;
}
