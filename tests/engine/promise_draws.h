// OrderDraws makes the keys, values and writes of promises_test. Each column
// family holds the orders of a few customers:
//
//   key     customer/5001/<secret of the customer>/order/1042/<secret>
//   value   <secret> <address of the customer> filler <the same secret>
//
// The address contains a secret too. Many values share it, so it gets into
// dictionaries. If a family's comparator allows it, a key is spelled in another
// way each time.
//
// Thread-compatible. The functions report failures to gtest.
#ifndef LISSOM_TESTS_ENGINE_PROMISE_DRAWS_H_
#define LISSOM_TESTS_ENGINE_PROMISE_DRAWS_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "lissom/write_batch.h"
#include "tests/engine/model.h"
#include "tests/engine/model_common_draws.h"
#include "tests/engine/promise_db.h"
#include "tests/engine/secret_search.h"
#include "tests/support/operations/batch_changes.h"
#include "tests/support/operations/write_ways.h"
#include "tests/support/records.h"
#include "util/random.h"

namespace lissom::model {

struct Customer {
  int number = 0;
  size_t orders = 0;
  uint64_t seed = 0;  // For the secrets in its keys.
  std::string address = {};
  size_t value_bytes = 0;  // The usual size of its values.
  bool compresses = true;  // Whether its values usually do.
};

class OrderDraws final : public CommonDraws {
 public:
  static constexpr size_t kMaxValueBytes = size_t{1} << 20;

  // Both are borrowed.
  OrderDraws(PromiseDb& db, Random& random)
      : CommonDraws(db, random), setups_(db) {}

  // --- Customers

  const std::vector<Customer>& customers(size_t f) const {
    return customers_[f];
  }

  Customer DrawCustomer(size_t f) {
    return customers_[f][random_.Uniform(customers_[f].size())];
  }

  // Its keys come before or after those of all customers so far.
  Customer AddCustomer(size_t f, size_t orders, size_t value_bytes,
                       bool compresses) {
    ++added_;
    customers_[f].push_back(
        {.number = 5000 + (random_.OneIn(2) ? added_ : -added_),
         .orders = orders,
         .seed = random_.Next(),
         .address = "{address: " + NewSecret(random_) + " Street 7, London}",
         .value_bytes = value_bytes,
         .compresses = compresses});
    return customers_[f].back();
  }

  // Later draws do not use this customer. Requires: the family has two or more.
  void RemoveCustomer(size_t f, int number) {
    std::erase_if(customers_[f], [number](const Customer& customer) {
      return customer.number == number;
    });
  }

  // --- Keys

  std::string KeyOf(size_t f, const Customer& customer, size_t order) {
    Random of_customer(customer.seed);
    Random of_order(customer.seed + 1 + order);
    const Ordering ordering = setups_.setup(f).ordering;
    std::string key =
        absl::StrCat("customer/", customer.number, "/", NewSecret(of_customer),
                     "/order/", 1000 + order, "/", NewSecret(of_order));
    if (ordering == Ordering::kIgnoringPadding) {
      key.append(random_.Uniform(3) * 5, ' ');
    } else if (ordering == Ordering::kIgnoringCase) {
      if (random_.OneIn(2)) key.replace(0, 4, "CUST");
      if (random_.OneIn(2)) key[key.rfind("/order/") + 1] = 'O';
    }
    return key;
  }

  // Returns two keys that enclose a customer's keys in the family's order. They
  // contain no secret.
  std::pair<std::string, std::string> RangeOf(size_t f,
                                              const Customer& customer) {
    const std::string prefix = absl::StrCat("customer/", customer.number);
    return Ordered(f, prefix + "/", prefix + "0");
  }

  std::pair<std::string, std::string> Ordered(size_t f, std::string a,
                                              std::string b) {
    if (db_.model().order(f)(b, a)) a.swap(b);
    return {std::move(a), std::move(b)};
  }

  // Half of the draws go to a few keys, so that these get many versions.
  std::string KeyIn(size_t f) override {
    const Customer customer = DrawCustomer(f);
    const size_t among = random_.OneIn(2) ? 4 : customer.orders;
    return KeyOf(f, customer, random_.Uniform(among));
  }
  std::string LoggedKeyIn(size_t f) override { return KeyIn(f); }

  // --- Values

  // Puts a value of the customer's usual kind.
  BatchChange UsualValue(size_t f, const Customer& customer, size_t order) {
    const size_t bytes =
        customer.value_bytes + random_.Uniform(customer.value_bytes / 2);
    return {What::kPut, static_cast<uint32_t>(f), KeyOf(f, customer, order),
            MakeValue(bytes, customer.address, customer.compresses)};
  }

  BatchChange Value(size_t f, const std::string& key, bool special) override {
    const bool is_merge = special && setups_.setup(f).merging != Merging::kNone;
    // Appended operands add up, so most of them are small.
    const size_t bytes = DrawSize(/*large_one_in=*/is_merge ? 200 : 25);
    BatchChange change{is_merge ? What::kMerge : What::kPut,
                       static_cast<uint32_t>(f), key,
                       MakeValue(bytes, AddressOf(f, key), random_.OneIn(2))};
    if (special && !is_merge) {
      change.kind = What::kExpiring;
      change.expires_at = db_.wall().Now() + absl::Seconds(random_.Uniform(6)) -
                          absl::Seconds(1);
    }
    return change;
  }

  // --- Writes

  void Write() override {
    const WriteWay way = DrawWriteWay(random_, /*ingest_one_in=*/15);
    WriteBatch batch;
    for (uint64_t i = random_.OneIn(4) ? 1 + random_.Uniform(12) : 1; i > 0;
         --i) {
      AddChange(batch, random_.Uniform(kFamilies.size()), way);
    }
    db_.Write({.sync = random_.OneIn(20)}, batch, way);
  }

  // Writes a batch with a few changes of one family.
  void WriteTo(size_t f) {
    WriteBatch batch;
    for (uint64_t i = 1 + random_.Uniform(4); i > 0; --i) {
      AddChange(batch, f, WriteWay::kBatch);
    }
    db_.Write({}, batch);
  }

 private:
  void AddChange(WriteBatch& batch, size_t f, WriteWay way) {
    const std::string key = KeyIn(f);
    if (random_.OneIn(10)) return db_.Add(batch, ChangeOf(f, key, way));
    if (random_.OneIn(4)) {
      return db_.Add(batch, {What::kDelete, static_cast<uint32_t>(f), key});
    }
    const bool special = way != WriteWay::kIngestion && random_.OneIn(3);
    db_.Add(batch, Value(f, key, special));
  }

  // Within the small and within the large sizes, each power of two is equally
  // likely.
  size_t DrawSize(uint64_t large_one_in) {
    const size_t limit = random_.OneIn(large_one_in)
                             ? kMaxValueBytes >> random_.Uniform(9)
                             : size_t{2048} >> random_.Uniform(8);
    return std::max(kSecretBytes, limit - random_.Uniform(limit / 2));
  }

  std::string AddressOf(size_t f, const std::string& key) const {
    for (const Customer& customer : customers_[f]) {
      const std::string part = absl::StrCat("/", customer.number, "/#");
      if (key.find(part) != std::string::npos) return customer.address;
    }
    return {};
  }

  std::string MakeValue(size_t bytes, const std::string& address,
                        bool compresses) {
    const std::string secret = NewSecret(random_);
    std::string value = secret;
    const bool is_whole = bytes >= 2 * kSecretBytes + address.size();
    if (is_whole) value += address;
    const size_t filler = bytes - value.size() - (is_whole ? kSecretBytes : 0);
    value += compresses ? RandomRecord(random_, 0, filler)
                        : IncompressibleBytes(random_, filler);
    if (is_whole) value += secret;
    return value;
  }

  const PromiseDb& setups_;
  std::array<std::vector<Customer>, kFamilies.size()> customers_;
  int added_ = 0;
};

}  // namespace lissom::model

#endif  // LISSOM_TESTS_ENGINE_PROMISE_DRAWS_H_
