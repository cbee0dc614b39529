// Event listeners, as a C program sees them.
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "src/rocksdb/open/database.h"
#include "tests/src/rocksdb/c_fixture.h"
#include "tests/support/latch.h"
#include "util/threads/sync_point.h"

namespace lissom::listener_test {
namespace {

// libstdc++ 16 may end a wait in compiled code, where the thread sanitizer does
// not see that the wait orders the threads. It does see the load in try_wait.
void Await(const Latch& latch) {
  latch.wait();
  EXPECT_TRUE(latch.try_wait());
}

using c_helpers::ErrorOf;
using c_helpers::Owned;
using ::testing::HasSubstr;
using ::testing::Not;

template <typename Function, typename... Arguments>
std::string TextOf(Function function, Arguments... arguments) {
  size_t size = 0;
  const char* const text = function(arguments..., &size);
  return {text, size};
}

int NumberOf(const rocksdb_writestallcondition_t* condition) {
  int number = 0;
  std::memcpy(&number, condition, sizeof number);
  return number;
}

// Its listener writes a line for each event.
class CListener : public c_helpers::CFixture {
 protected:
  CListener() {
    rocksdb_options_add_eventlistener(
        options_,
        rocksdb_eventlistener_create(this, nullptr, FlushBegins, Flushed,
                                     CompactionBegins, Compacted, Part, Part,
                                     Ingested, Failed, Stalled, Sealed));
  }
  ~CListener() override { Close(); }

  std::string TakeLines() {
    const std::lock_guard lock(mu_);
    return std::exchange(lines_, "");
  }

  std::function<void(rocksdb_t*)> after_flush_ = [](rocksdb_t*) {};
  std::function<void(rocksdb_t*)> before_compaction_ = [](rocksdb_t*) {};
  std::function<void(rocksdb_status_ptr_t*)> after_error_ = [](auto*) {};

 private:
  template <typename... Parts>
  static CListener& Note(void* state, const Parts&... parts) {
    auto& self = *static_cast<CListener*>(state);
    const std::lock_guard lock(self.mu_);
    absl::StrAppend(&self.lines_, parts..., "\n");
    return self;
  }

  static void Sealed(void* state, const rocksdb_memtableinfo_t* info) {
    Note(state, "sealed ", TextOf(rocksdb_memtableinfo_cf_name, info), " from ",
         rocksdb_memtableinfo_first_seqno(info), ", deletes ",
         rocksdb_memtableinfo_num_deletes(info), " of ",
         rocksdb_memtableinfo_num_entries(info));
  }
  static void FlushBegins(void* state, rocksdb_t*,
                          const rocksdb_flushjobinfo_t* info) {
    Note(state, "flush for ", rocksdb_flushjobinfo_flush_reason(info));
  }
  static void Flushed(void* state, rocksdb_t* db,
                      const rocksdb_flushjobinfo_t* info) {
    Note(state, "flushed ", rocksdb_flushjobinfo_smallest_seqno(info), " to ",
         rocksdb_flushjobinfo_largest_seqno(info), ", file ",
         std::filesystem::exists(TextOf(rocksdb_flushjobinfo_file_path, info)))
        .after_flush_(db);
  }
  static void CompactionBegins(void* state, rocksdb_t* db,
                               const rocksdb_compactionjobinfo_t* info) {
    Note(state, "compaction of ",
         rocksdb_compactionjobinfo_num_input_files(info), " for ",
         rocksdb_compactionjobinfo_compaction_reason(info))
        .before_compaction_(db);
  }
  static void Part(void* state, const rocksdb_subcompactionjobinfo_t* info) {
    Note(state, "part", ErrorOf(rocksdb_subcompactionjobinfo_status, info));
  }
  static void Compacted(void* state, rocksdb_t*,
                        const rocksdb_compactionjobinfo_t* info) {
    Note(state, "compacted ", rocksdb_compactionjobinfo_input_records(info),
         " to ", rocksdb_compactionjobinfo_output_records(info), ", file ",
         std::filesystem::exists(
             TextOf(rocksdb_compactionjobinfo_output_file_at, info, 0u)));
  }
  static void Ingested(void* state, rocksdb_t*,
                       const rocksdb_externalfileingestioninfo_t* info) {
    Note(state, "ingested ",
         TextOf(rocksdb_externalfileingestioninfo_external_file_path, info),
         ", file ",
         std::filesystem::exists(TextOf(
             rocksdb_externalfileingestioninfo_internal_file_path, info)));
  }
  static void Failed(void* state, uint32_t reason,
                     rocksdb_status_ptr_t* error) {
    Note(state, "error ", reason, " ",
         ErrorOf(rocksdb_status_ptr_get_error, error))
        .after_error_(error);
  }
  static void Stalled(void* state, const rocksdb_writestallinfo_t* info) {
    Note(state, "stall of ", TextOf(rocksdb_writestallinfo_cf_name, info),
         " from ", NumberOf(rocksdb_writestallinfo_prev(info)), " to ",
         NumberOf(rocksdb_writestallinfo_cur(info)));
  }

  std::mutex mu_;
  std::string lines_;  // Guarded by mu_.
};

TEST_F(CListener, HasHeardOfAFlushOrACompactionWhenTheCallReturns) {
  rocksdb_options_set_disable_auto_compactions(options_, 1);
  ASSERT_EQ(OpenWith({"a", "b"}), "");
  ASSERT_EQ(Flush(), "");
  EXPECT_EQ(TakeLines(),
            "sealed default from 1, deletes 0 of 2\nflush for 10\n"
            "flushed 1 to 2, file 1\n");
  ASSERT_EQ(Delete("a"), "");
  Compact();
  const std::string lines = TakeLines();
  EXPECT_THAT(lines, HasSubstr("from 3, deletes 1 of 1\nflush for 4\n"));
  EXPECT_THAT(lines, HasSubstr("compaction of 2 for 9\n"));
  EXPECT_THAT(lines, HasSubstr("part\ncompacted 3 to 1, file 1\n"));
}

TEST_F(CListener, HearsOfAnIngestedFile) {
  ASSERT_EQ(Open(), "");
  const std::string file = directory_.path() + "/new.sst";
  const char* const name = file.c_str();
  const auto writer = Owned(rocksdb_sstfilewriter_create(nullptr, options_),
                            rocksdb_sstfilewriter_destroy);
  ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_open, writer.get(), name), "");
  ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_put, writer.get(), "a", 1u, "", 0u),
            "");
  ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_finish, writer.get()), "");
  const auto how = Owned(rocksdb_ingestexternalfileoptions_create(),
                         rocksdb_ingestexternalfileoptions_destroy);
  ASSERT_EQ(ErrorOf(rocksdb_ingest_external_file, db_, &name, 1u, how.get()),
            "");
  EXPECT_EQ(TakeLines(), "ingested " + file + ", file 1\n");
}

TEST_F(CListener, MayWriteAndFlush) {
  Latch done(2);
  after_flush_ = [&, is_first = true](rocksdb_t* db) mutable {
    EXPECT_EQ(db, db_);
    if (std::exchange(is_first, false)) {
      EXPECT_EQ(Put("b", ""), "");
      EXPECT_EQ(Flush(), "");
    }
    done.count_down();
  };
  ASSERT_EQ(OpenWith({"a"}), "");
  ASSERT_EQ(Flush(), "");
  Await(done);
  Close();
}

TEST_F(CListener, MayWaitForTheCallerOfAFlushAndWriteDuringTheClose) {
  Latch flushed(1);
  after_flush_ = [&](rocksdb_t* db) {
    Await(flushed);
    while (ErrorOf(rocksdb_put, db, write_, "b", 1u, "", 0u).empty()) {
      std::this_thread::yield();
    }
  };
  ASSERT_EQ(OpenWith({"a"}), "");
  EXPECT_EQ(Flush(), "");
  flushed.count_down();
  Close();
}

TEST_F(CListener, HearsOfStallsWhoseTimeIsInTheStatistics) {
  rocksdb_options_enable_statistics(options_);
  rocksdb_options_set_write_buffer_size(options_, size_t{64} << 10);
  ASSERT_EQ(Open(), "");
  constexpr uint32_t kStallMicros = 76;
  std::string lines;
  const auto has_stalled = [&] {
    return lines.find("stall of default from 2 to") != std::string::npos &&
           rocksdb_options_statistics_get_ticker_count(options_, kStallMicros) >
               0;
  };
  for (int i = 0; !has_stalled(); ++i) {
    ASSERT_LT(i, 10'000);
    ASSERT_EQ(Put(std::to_string(i % 10), std::string(60'000, 'v')), "");
    lines += TakeLines();
  }
  ASSERT_EQ(Flush(), "");
  EXPECT_THAT(lines + TakeLines(), HasSubstr("flush for 6\n"));
}

TEST_F(CListener, HearsOfTheStallsOfEachFamily) {
  // A value is the number of its family, whose compactions wait for its latch.
  std::array<Latch, 3> released = {Latch(0), Latch(1), Latch(1)};
  const auto filter =
      Owned(rocksdb_compactionfilter_create(
                released.data(), c_helpers::Keep,
                [](void* latches, int, const char*, size_t, const char* value,
                   size_t, char**, size_t*, unsigned char*) -> unsigned char {
                  Await(static_cast<Latch*>(latches)[value[0] - '0']);
                  return 0;
                },
                c_helpers::Name),
            rocksdb_compactionfilter_destroy);
  rocksdb_options_set_compaction_filter(options_, filter.get());
  ASSERT_EQ(c_helpers::Set(options_,
                           "level0_file_num_compaction_trigger=2;"
                           "level0_slowdown_writes_trigger=4;"
                           "level0_stop_writes_trigger=8;"
                           "max_background_jobs=8"),
            "");
  ASSERT_EQ(OpenFamilies({options_, options_}), "");
  const auto how =
      Owned(rocksdb_flushoptions_create(), rocksdb_flushoptions_destroy);
  const auto fill_level0 = [&](int number, uint64_t wanted) {
    rocksdb_column_family_handle_t* const family = families_[number];
    for (uint64_t tables = 0; tables < wanted; rocksdb_property_int_cf(
             db_, family, "rocksdb.num-files-at-level0", &tables)) {
      for (const char* const key : {"a", "z"}) {
        EXPECT_EQ(ErrorOf(rocksdb_put_cf, db_, write_, family, key, 1u,
                          &"012"[number], 1u),
                  "");
      }
      EXPECT_EQ(ErrorOf(rocksdb_flush_cf, db_, how.get(), family), "");
    }
  };
  fill_level0(1, 5);
  fill_level0(2, 5);
  std::string lines = TakeLines();
  EXPECT_THAT(lines, HasSubstr("stall of f1 from 2 to 0"));
  EXPECT_THAT(lines, HasSubstr("stall of f2 from 2 to 0"));
  EXPECT_GT(Property("actual-delayed-write-rate"), 0u);
  EXPECT_EQ(Property("is-write-stopped"), 0u);
  fill_level0(2, 8);
  EXPECT_THAT(TakeLines(), HasSubstr("stall of f2 from 0 to 1"));
  EXPECT_EQ(Property("is-write-stopped"), 1u);
  released[1].count_down();
  released[2].count_down();
  const auto wait = Owned(rocksdb_wait_for_compact_options_create(),
                          rocksdb_wait_for_compact_options_destroy);
  EXPECT_EQ(ErrorOf(rocksdb_wait_for_compact, db_, wait.get()), "");
  EXPECT_EQ(
      Property("is-write-stopped") + Property("actual-delayed-write-rate"), 0u);
  Close();
  lines = TakeLines();
  for (const std::string family : {"stall of f1", "stall of f2"}) {
    const size_t last = lines.rfind(family);
    ASSERT_NE(last, std::string::npos) << lines;
    EXPECT_THAT(lines.substr(last, lines.find('\n', last) - last),
                testing::EndsWith("to 2"));
  }
}

TEST_F(CListener, CanResetTheErrorOfAFlush) {
  const auto faulty =
      std::make_shared<FaultInjectionFileSystem>(options_->files);
  options_->files = faulty;
  Latch flush_has_failed(1);
  Latch is_reset(1);
  after_error_ = [&](rocksdb_status_ptr_t* error) {
    Await(flush_has_failed);
    faulty->DisarmAll();
    rocksdb_reset_status(error);
    is_reset.count_down();
  };
  ASSERT_EQ(OpenWith({"a"}), "");
  faulty->Arm({.op = FileOp::kCreate,
               .path_contains = ".sst",
               .sticky = true,
               .error_number = EACCES});
  EXPECT_NE(Flush(), "");
  flush_has_failed.count_down();
  Await(is_reset);
  const std::string lines = TakeLines();
  EXPECT_THAT(lines, testing::ContainsRegex("error 0 .*sst"));
  EXPECT_THAT(lines, Not(HasSubstr("flushed")));
  Compact();  // It waits for the listener.
  EXPECT_EQ(Put("b", ""), "");
  Close();
}

// The opener may hold a mutex that the callbacks take.
TEST_F(CListener, HearsOfWorkDuringTheOpenOnAnotherThread) {
  rocksdb_options_set_disable_auto_compactions(options_, 1);
  for (int i = 0; i < 5; ++i) {
    ASSERT_EQ(OpenWith({"a"}), "");
    ASSERT_EQ(Flush(), "");
  }
  rocksdb_options_set_disable_auto_compactions(options_, 0);
  Latch is_open(1);
  Latch is_heard(1);
  std::once_flag once;
  before_compaction_ = [&](rocksdb_t* db) {
    Await(is_open);
    std::call_once(once, [&] {
      EXPECT_EQ(db, db_);
      is_heard.count_down();
    });
  };
  // The compaction runs while the open creates these families.
  ASSERT_EQ(OpenFamilies(std::vector<const rocksdb_options_t*>(50, options_)),
            "");
  is_open.count_down();
  Await(is_heard);
  Close();
}

TEST_F(CListener, HearsNothingAfterItHasClosedTheDatabase) {
  Latch has_returned(1);
  std::promise<void> has_ended;
  const std::future<void> end = has_ended.get_future();
  after_flush_ = [&](rocksdb_t*) {
    Await(has_returned);
    EXPECT_EQ(Put("b", ""), "");
    EXPECT_EQ(Flush(), "");  // Its events stay in the queue.
    TakeLines();
    Close();
    // The pool has no other database, so this thread ends. TSan would not see
    // the order that set_value_at_thread_exit gives.
    thread_local const absl::Cleanup at_exit =
        [ended = std::move(has_ended)]() mutable { ended.set_value(); };
  };
  rocksdb_options_add_eventlistener(
      options_, rocksdb_eventlistener_create(
                    {}, {}, {},
                    [](void*, rocksdb_t*, const rocksdb_flushjobinfo_t*) {
                      ADD_FAILURE();
                    },
                    {}, {}, {}, {}, {}, {}, {}, {}));
  ASSERT_EQ(OpenWith({"a"}), "");
  EXPECT_TRUE(db_->db->Flush().ok());  // It does not wait for the listeners.
  has_returned.count_down();
  end.wait();
  EXPECT_EQ(TakeLines(), "");
  ASSERT_EQ(Open(), "");
  EXPECT_EQ(Get("a"), "a");
}

#ifdef LISSOM_CHECKS
// The test passes the events on in place of the engine, to make them late.
TEST_F(CListener, IsAwaitedAgainAfterAWaitHasGivenUp) {
  auto listeners = std::exchange(options_->listeners, {});
  ASSERT_EQ(OpenWith({"a"}), "");
  rocksdb_c::EventRelay relay(*db_, std::move(listeners));
  relay.Start();
  ASSERT_EQ(Flush(), "");
  after_flush_ = [&](rocksdb_t*) {
    std::thread([&] { relay.AwaitListeners(); }).join();
  };
  relay.OnFlushCompleted({});
  after_flush_ = [](rocksdb_t*) {};
  TakeLines();

  ASSERT_EQ(Put("b", ""), "");
  ASSERT_EQ(Flush(), "");
  std::future<void> event;
  SyncPoints::Set("EventRelay:Waits", [&] {
    if (event.valid()) return;
    event = std::async(std::launch::async, [&] { relay.OnFlushCompleted({}); });
  });
  relay.AwaitListeners();
  SyncPoints::ClearAll();
  EXPECT_THAT(TakeLines(), HasSubstr("flushed"));
}
#endif  // LISSOM_CHECKS

TEST_F(CListener, EndsWithItsLastUser) {
  int ends = 0;
  rocksdb_options_add_eventlistener(
      options_, rocksdb_eventlistener_create(
                    &ends, [](void* count) { ++*static_cast<int*>(count); }, {},
                    {}, {}, {}, {}, {}, {}, {}, {}, {}));
  EXPECT_EQ(OpenWith({"a"}), "");
  rocksdb_options_destroy(std::exchange(options_, nullptr));
  EXPECT_EQ(Flush(), "");
  EXPECT_EQ(ends, 0);
  Close();
  EXPECT_EQ(ends, 1);
}

}  // namespace
}  // namespace lissom::listener_test
