// HandOver offers the eventual records of old directories (rejoin.h) to the
// cluster, which takes those that it lacks (record_offers.h). It only reads an
// old directory, and has two files beside it:
//
//   DIRECTORY.old-1.pending   The hand-over has not finished. Each start offers
//                             all records again, with or without --rejoin.
//   DIRECTORY.old-1.kept      What was not handed over, if there is any: lines
//                             "key KEY" and "unreadable slot NUMBER".
//
// Keys whose writes the cluster knows are not named. The log counts the others.
//
// An offer that fails holds up no others: a later attempt repeats its hash
// slot. It holds a few MiB of records at a time. Threads: thread-safe, but only
// the owner may call Start and Stop.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_HAND_OVER_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_HAND_OVER_H_

#include <bitset>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/file_system.h"
#include "src/distributed/cluster/map/hash_slot.h"
#include "src/distributed/cluster/node/node.h"
#include "src/distributed/member/member_options.h"
#include "src/distributed/member/old_directory.h"
#include "util/threads/mutex.h"

namespace lissom {

class HandOver {
 public:
  struct Parts {
    const MemberOptions& options;  // With a file system.
    // As in Node.
    std::function<std::shared_ptr<const cluster::Map>()> map;
    std::function<void(cluster::Call, absl::Duration, cluster::Node::Done)>
        submit;
    std::function<bool()> ready = [] { return true; };
  };

  explicit HandOver(Parts parts) : parts_(std::move(parts)) {}
  ~HandOver() { Stop(); }
  HandOver(const HandOver&) = delete;
  HandOver& operator=(const HandOver&) = delete;

  // Starts a thread if a hand-over is pending, or if that cannot be told yet.
  void Start();
  // Waits for the calls under way, so stop the node first. Logs a warning if
  // the hand-over has not finished.
  void Stop();

  // Says what is left to do. Empty: nothing.
  std::string Describe() const;

 private:
  using Slots = std::bitset<cluster::kHashSlotCount>;

  // What the attempts on one directory have achieved.
  struct Progress {
    bool is_first_attempt = true;
    Slots finished;
    uint64_t taken = 0;
  };
  // The result of one attempt.
  struct Outcome {
    Progress& progress;
    std::unique_ptr<WritableFile> list = nullptr;  // The file *.kept.
    uint64_t kept = 0;
    uint64_t unreadable_slots = 0;
    // The slots in the list are among them, because each attempt writes it
    // anew.
    Slots unfinished = {};
    absl::Status error = {};  // Of the first offer that has failed.
    std::optional<cluster::PartitionNumber> skipped = std::nullopt;
  };

  absl::StatusOr<std::vector<std::string>> FindPending() const;
  bool IsPending() const;
  void Run();
  // Returns OK when another attempt would achieve no more.
  absl::Status Attempt(const std::string& path, Progress& progress);
  absl::Status OfferAll(const OldDirectory& old, Outcome* outcome);
  // Makes each call once, and notes the results. kCancelled: stopped.
  absl::Status Offer(const std::vector<cluster::Call>& calls, Outcome* outcome);
  void LogUnfinished() const;
  void LogOutcome(const std::string& path, const OldDirectory& old,
                  const Outcome& outcome) const;
  // Gives it to Describe, and logs it unless it repeats the last one.
  void NoteObstacle(const absl::Status& error);
  // kCancelled: stopped.
  absl::Status Pause(absl::Duration time = absl::ZeroDuration());

  const Parts parts_;
  mutable Mutex mu_;
  CondVar stops_;
  bool is_stopped_ ABSL_GUARDED_BY(mu_) = false;
  bool is_pending_ ABSL_GUARDED_BY(mu_) = false;
  std::string obstacle_ ABSL_GUARDED_BY(mu_);
  std::thread thread_;
};

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_HAND_OVER_H_
