// A compaction filter that reads its database while a C program closes it.
#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <thread>

#include "src/rocksdb/open/database.h"
#include "tests/src/rocksdb/c_fixture.h"
#include "tests/support/latch.h"

namespace lissom::close_test {
namespace {

using c_helpers::ErrorOf;
using c_helpers::Owned;

class CClose : public c_helpers::CFixture,
               public testing::WithParamInterface<std::string> {
 protected:
  ~CClose() override { Close(); }

  // Returns the handle of the base database, which also closes it.
  rocksdb_t* OpenKind(char** error) {
    const char* const path = path_.c_str();
    if (GetParam() == "ttl")
      return rocksdb_open_with_ttl(options_, path, 3600, error);
    if (GetParam() == "optimistic")
      return rocksdb_optimistictransactiondb_open(options_, path, error);
    if (GetParam() == "plain") return rocksdb_open(options_, path, error);
    const auto locks = Owned(rocksdb_transactiondb_options_create(),
                             rocksdb_transactiondb_options_destroy);
    return rocksdb_transactiondb_open(options_, locks.get(), path, error);
  }

  // Waits until the close has begun, and removes the key if a read fails.
  static unsigned char Filter(void* state, int, const char*, size_t,
                              const char*, size_t, char**, size_t*,
                              unsigned char*) {
    CClose& self = *static_cast<CClose*>(state);
    if (self.calls_++ == 0) self.has_begun_.count_down();
    while (ErrorOf(rocksdb_flush_wal, self.base_, true).empty())
      std::this_thread::yield();
    const std::string value = c_helpers::ValueOf(
        rocksdb_get_cf, self.base_, self.read_, self.meta_, "meta", 4u);
    EXPECT_EQ(value, "1");
    return value != "1";
  }

  rocksdb_t* base_ = nullptr;  // Unlike db_, it stays set during the close.
  rocksdb_column_family_handle_t* meta_ = nullptr;
  Latch has_begun_{1};
  std::atomic<int> calls_ = 0;
};

TEST_P(CClose, AFilterReadsThroughADestroyedHandleUntilItsCompactionEnds) {
  const auto filter = Owned(rocksdb_compactionfilter_create(
                                this, c_helpers::Keep, Filter, c_helpers::Name),
                            rocksdb_compactionfilter_destroy);
  rocksdb_options_set_compaction_filter(options_, filter.get());
  rocksdb_options_set_level0_file_num_compaction_trigger(options_, 2);
  ASSERT_EQ(ErrorOf([&](char** error) { base_ = db_ = OpenKind(error); }), "");
  meta_ = rocksdb_create_column_family(db_, c_helpers::NewOptions().get(),
                                       "meta", nullptr);
  families_ = {meta_};
  ASSERT_EQ(ErrorOf(rocksdb_put_cf, db_, write_, meta_, "meta", 4u, "1", 1u),
            "");
  for (int table = 0; table < 2; ++table) {
    ASSERT_EQ(Put("a", "1"), "");
    ASSERT_EQ(Flush(), "");
  }
  has_begun_.wait();
  Close();
  const auto reader = DB::OpenReadOnly({}, path_);
  ASSERT_TRUE(reader.ok());
  EXPECT_EQ((*reader)->Get("a").value_or("?"), "1");
}

TEST_P(CClose, DestroyedHandlesDoNotPileUp) {
  ASSERT_EQ(ErrorOf([&](char** error) { db_ = OpenKind(error); }), "");
  const auto users = [&] { return db_->default_family.use_count(); };
  const auto before = users();
  for (int i = 0; i < 100; ++i) {
    rocksdb_column_family_handle_destroy(
        rocksdb_get_default_column_family_handle(db_));
  }
  EXPECT_EQ(users(), before + 1);

  auto* const dropped =
      rocksdb_create_column_family(db_, options_, "dropped", nullptr);
  const std::weak_ptr<const rocksdb_c::Family> family = dropped->family;
  EXPECT_EQ(ErrorOf(rocksdb_drop_column_family, db_, dropped), "");
  rocksdb_column_family_handle_destroy(dropped);
  EXPECT_TRUE(family.expired());
}

INSTANTIATE_TEST_SUITE_P(, CClose,
                         testing::Values("plain", "ttl", "locks",
                                         "optimistic"));

}  // namespace
}  // namespace lissom::close_test
