// What tests of members share: a directory in memory with the options for the
// server that works in it, and calls as clients make them.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_MEMBER_TEST_MEMBER_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_MEMBER_TEST_MEMBER_H_

#include <future>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "src/distributed/member/member.h"
#include "tests/src/distributed/member/await.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom {

inline cluster::Call Set(std::string key, std::string value) {
  return {.kind = cluster::Call::Kind::kSet,
          .key = std::move(key),
          .value = std::move(value)};
}
inline cluster::Call Get(std::string key) {
  return {
      .kind = cluster::Call::Kind::kGet, .key = std::move(key), .value = {}};
}

inline std::future<absl::StatusOr<cluster::Reply>> Begin(
    Member& member, cluster::Call call, absl::Duration timeout) {
  auto promise =
      std::make_shared<std::promise<absl::StatusOr<cluster::Reply>>>();
  member.Submit(std::move(call), timeout,
                [promise](absl::StatusOr<cluster::Reply> reply) {
                  promise->set_value(std::move(reply));
                });
  return promise->get_future();
}
inline absl::StatusOr<cluster::Reply> CallOnce(
    Member& member, cluster::Call call, absl::Duration timeout = kDeadline) {
  return Begin(member, std::move(call), timeout).get();
}

// As a client does it whose command may run twice: until it succeeds.
inline absl::StatusOr<cluster::Reply> Submit(Member& member,
                                             const cluster::Call& call) {
  absl::StatusOr<cluster::Reply> reply;
  Await([&] {
    reply = CallOnce(member, call, absl::Seconds(2));
    return reply.ok();
  });
  return reply;
}

inline absl::Status Change(Member& member, const cluster::MapChange& change) {
  std::promise<absl::Status> promise;
  member.Change(change, kDeadline, [&promise](const absl::Status& status) {
    promise.set_value(status);
  });
  return promise.get_future().get();
}

struct Directory {
  explicit Directory(std::string address,
                     std::vector<std::string> servers = {}) {
    options.directory = "/db";
    options.address = std::move(address);
    options.servers = std::move(servers);
    options.workers = 2;
    options.db.file_system = std::make_shared<MemoryFileSystem>();
    options.db.info_log = std::make_shared<NullLogger>();
    options.log = std::make_shared<NullLogger>();
  }

  std::unique_ptr<Member> Open() const {
    absl::StatusOr<std::unique_ptr<Member>> member = Member::Open(options);
    EXPECT_OK(member);
    return member.ok() ? *std::move(member) : nullptr;
  }
  // The records that its server has stored, also while that runs.
  std::map<std::string, std::string> Records() const {
    std::map<std::string, std::string> records;
    const absl::StatusOr<std::unique_ptr<DB>> db =
        DB::OpenReadOnly(options.db, options.directory);
    if (!db.ok()) return records;  // It removes files all the time.
    const std::unique_ptr<Iterator> it = (*db)->NewIterator();
    for (it->Seek("d"); it->Valid() && it->key()[0] == 'd'; it->Next()) {
      records.emplace(it->key(), it->value());
    }
    return records;
  }

  MemberOptions options;
};

}  // namespace lissom

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_MEMBER_TEST_MEMBER_H_
