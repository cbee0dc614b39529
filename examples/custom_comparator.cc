// Keys in an order of your own: version numbers, so that "v9" comes before
// "v10". Run: custom_comparator DIRECTORY
#include <iostream>
#include <memory>
#include <string>
#include <string_view>

#include "lissom/db.h"

namespace {

bool IsDigit(char c) { return c >= '0' && c <= '9'; }

// Removes the number at the beginning of `text` and returns it without leading
// zeros.
std::string_view TakeNumber(std::string_view& text) {
  size_t length = 0;
  while (length < text.size() && IsDigit(text[length])) ++length;
  std::string_view number = text.substr(0, length);
  while (!number.empty() && number[0] == '0') number.remove_prefix(1);
  text.remove_prefix(length);
  return number;
}

// Compares digits as numbers and everything else byte by byte. Keys that are
// still equal ("v1", "v01") are compared by their bytes, because only identical
// keys may be equal.
class VersionOrder : public lissom::Comparator {
 public:
  // Stored in the database, which opens only with a comparator of this name.
  std::string_view Name() const override { return "example.VersionOrder"; }
  // Compare breaks ties by the bytes, so lissom may use Bloom filters.
  bool EqualKeysHaveEqualBytes() const override { return true; }

  int Compare(std::string_view a, std::string_view b) const override {
    std::string_view x = a;
    std::string_view y = b;
    while (!x.empty() && !y.empty()) {
      if (IsDigit(x[0]) && IsDigit(y[0])) {
        const std::string_view m = TakeNumber(x);
        const std::string_view n = TakeNumber(y);
        if (m.size() != n.size()) return m.size() < n.size() ? -1 : 1;
        if (const int order = m.compare(n); order != 0) return order;
      } else {
        const int order = x.substr(0, 1).compare(y.substr(0, 1));
        if (order != 0) return order;
        x.remove_prefix(1);
        y.remove_prefix(1);
      }
    }
    if (x.empty() && y.empty()) return a.compare(b);
    return x.empty() ? -1 : 1;
  }
};

absl::Status Run(const std::string& path) {
  lissom::Options options;
  options.create_if_missing = true;
  options.comparator = std::make_shared<VersionOrder>();
  auto db = lissom::DB::Open(options, path);
  if (!db.ok()) return db.status();

  for (const char* key : {"v10", "v9", "v9.12", "v9.2", "v100"}) {
    absl::Status s = (*db)->Put({}, key, "");
    if (!s.ok()) return s;
  }
  std::string order;
  absl::Status s = lissom::ForEach(**db, {}, [&](auto key, auto) {
    order += std::string(key) + " ";
    return true;
  });
  if (!s.ok()) return s;
  std::cout << order << "\n";
  const bool right = order == "v9 v9.2 v9.12 v10 v100 ";
  return right ? (*db)->Close() : absl::InternalError("the order is wrong");
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status = Run(argc > 1 ? argv[1] : "versions.db");
  if (!status.ok()) {
    std::cerr << status.code() << ": " << status.message() << "\n";
  }
  return status.ok() ? 0 : 1;
}
