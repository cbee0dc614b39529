// Removes the orders that were cancelled while compactions rewrite them, which
// needs no scan and no deletes. Run: compaction_filter DIRECTORY
#include "lissom/compaction_filter.h"

#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "lissom/db.h"

namespace {

class DropCancelled final : public lissom::CompactionFilter {
 public:
  Decision Filter(std::string_view /*key*/, std::string_view value,
                  std::string* /*new_value*/) override {
    return value == "cancelled" ? Decision::kRemove : Decision::kKeep;
  }
};

class Factory final : public lissom::CompactionFilterFactory {
 public:
  std::unique_ptr<lissom::CompactionFilter> Create(
      const lissom::CompactionFilter::Context& /*context*/) override {
    return std::make_unique<DropCancelled>();
  }
};

absl::Status Run(const std::string& path) {
  lissom::Options options;
  options.create_if_missing = true;
  options.compaction_filter_factory = std::make_shared<Factory>();
  auto db = lissom::DB::Open(options, path);
  if (!db.ok()) return db.status();

  lissom::WriteBatch batch;
  batch.Put("order/1", "paid");
  batch.Put("order/2", "cancelled");
  absl::Status status = (*db)->Write({}, batch);
  // Without this call the order stays until a compaction comes to it.
  if (status.ok()) status = (*db)->CompactRange({}, std::nullopt, std::nullopt);
  if (!status.ok()) return status;

  const absl::Status second = (*db)->Get("order/2").status();
  std::cout << "order/2: " << second << "\n";
  const bool right = (*db)->Get("order/1").ok() && absl::IsNotFound(second);
  return right ? (*db)->Close() : absl::InternalError("wrong orders");
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status = Run(argc > 1 ? argv[1] : "orders.db");
  if (!status.ok()) {
    std::cerr << status.code() << ": " << status.message() << "\n";
  }
  return status.ok() ? 0 : 1;
}
