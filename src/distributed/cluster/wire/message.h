// The messages between servers, and between the workers inside them. Each
// message is about one partition. An answer carries the CallId of its request.
// Any message may be lost, and idempotent requests are resent.
//
//   to an owner   Promise, Write, Copy     answered by  Done, Refused
//                 Read                                  Found, Refused
//                 List                                  Listed, Refused
//   to a leader   ClientCall                            ClientAnswer, Refused
//                 Finished                              nothing
//   to any server Probe                                 Probed
//
// On the eventual database, where any server may get them:
//
//   MergeRequest  answered by  Merged
//   ClientCall    answered by  ClientAnswer, Refused
//
// Heartbeats, and the messages of map_messages.h, are about no partition, and
// no worker gets them.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_MESSAGE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_MESSAGE_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/record/ballot.h"
#include "src/distributed/cluster/record/database.h"
#include "src/distributed/cluster/record/key_state.h"
#include "src/distributed/cluster/record/strong_record.h"
#include "src/distributed/cluster/record/versions.h"
#include "src/distributed/cluster/wire/backup_message.h"
#include "src/distributed/cluster/wire/health_check.h"
#include "src/distributed/cluster/wire/heartbeats.h"
#include "src/distributed/cluster/wire/key_page.h"
#include "src/distributed/cluster/wire/map_messages.h"
#include "src/distributed/cluster/wire/sweep_messages.h"

namespace lissom::cluster {

// Identifies a request of a server. It is never reused, because a worker never
// has the start number of an earlier one.
struct CallId {
  uint64_t start = 0;   // Of the worker that asks.
  uint64_t number = 0;  // Increasing.

  auto operator<=>(const CallId&) const = default;
};

// A server's Bypass forwards calls while its workers do, so the two have no
// common order. These numbers are those of the bypass.
inline constexpr uint64_t kFirstOfBypass = uint64_t{1} << 62;
inline bool IsOfBypass(const CallId& id) {
  return id.number / kFirstOfBypass == 1;
}

inline constexpr size_t kMaxKeyBytes = size_t{64} << 10;
// With the hash slot and the database in front: see record/FORMAT.md.
inline constexpr size_t kMaxStoredKeyBytes = kMaxKeyBytes + 4;

// How many copies must answer a call on the eventual database.
struct Consistency {
  static constexpr int kQuorum = 0;  // A majority.
  static constexpr int kAll = -1;
  // See eventual/quorum.h.
  static constexpr int kLocalQuorum = -2;
  static constexpr int kEachQuorum = -3;

  int read = kQuorum;  // R: 1 to N, or one of the above.
  int write = kQuorum;
  bool strict = false;  // Only owners of the key may answer, no fallbacks.

  bool operator==(const Consistency&) const = default;
};

// A kList call with this level misses no acknowledged write (KeyPages), and a
// delete without a context replaces all of them.
inline constexpr Consistency kEveryCopy = {
    .read = Consistency::kAll, .write = Consistency::kAll, .strict = true};

// What a client wants of one key, and what it gets.
struct Call {
  enum class Kind : uint8_t {
    // The eventual database has only the first three.
    kGet,
    kSet,
    kDelete,
    kIncrement,
    // `value` is a request for RunRequest, and Reply::value is its reply. A
    // kRead does not change the key. A kWrite may.
    kRead,
    kWrite,
    // Like kGet, but the leader answers, and adds its time and a token.
    kFetch,
    // Reply::page has the keys of the hash slots of `page`, from `key` on. With
    // `all_versions` it also has those that only expired or hidden values keep.
    // It is never forwarded.
    kList,
    // See OfferCall in eventual/record_offers.h. It is never forwarded.
    kOffer,
  };
  enum class Condition : uint8_t {
    kNone,
    // For kSet.
    kIfAbsent,
    kIfPresent,
    kIfEqual,
    // For kSet, kDelete and kWrite; `expected` is the token of a kFetch.
    kIfUntouched,  // No write has come since, and the value has not expired.
    kIfSame,       // The value, its type and its expiry are as they were.
  };

  Kind kind = Kind::kGet;
  // Strong only. If it is not met, the call does nothing.
  Condition condition = Condition::kNone;
  std::string key;
  std::string value;          // kSet.
  std::string expected = {};  // kIfEqual: the value that the key must have.

  Database database = Database::kStrong;
  // The rest is for the eventual database.
  Consistency level = {};
  bool all_versions = false;  // kGet: not only the newest one.
  // kSet and kDelete: what the client has seen, and replaces. nullopt: whatever
  // its write quorum knows.
  std::optional<std::string> context = std::nullopt;
  // The wall clock of the server that the client has called, since 1970.
  uint64_t time_ms = 0;

  // kSet: the type (strong only), and when the value expires, since 1970.
  ValueType type = ValueType::kString;
  std::optional<uint64_t> expiry_ms = std::nullopt;
  // kGet and kRead, strong: one replica may answer, with an older value.
  bool any_replica = false;
  // kFetch: the token is for kIfUntouched.
  bool watches = false;
  // kFetch: other writes of the key wait for a moment, until a call with the
  // token has come.
  bool reserves = false;
  PageRequest page = {};  // kList.

  HashSlot slot() const {
    return kind == Kind::kList ? page.first_slot : HashSlotOf(key);
  }
  bool only_reads() const {
    return kind == Kind::kGet || kind == Kind::kRead || kind == Kind::kFetch ||
           (kind == Kind::kList && !page.deletes);
  }

  bool operator==(const Call&) const = default;
};
struct Reply {
  // kGet and kFetch: the value of any type; nullopt: absent or expired.
  // kRead and kWrite: the reply; nullopt: the condition was not met.
  std::optional<std::string> value = std::nullopt;
  // kSet: 1 if it set the value. kIncrement: the new value. kDelete: how many
  // keys there were, or with a condition 1 if that was met.
  int64_t number = 0;

  // With all_versions: their values, newest first. More than one: siblings.
  std::vector<std::string> values = {};
  // What the client has seen now: of kGet with all_versions, and of writes to
  // the eventual database. kFetch: the token.
  std::string context = {};
  // A fallback has answered for an owner that was not reached.
  bool has_fallback = false;

  // kGet and kFetch: these describe `value`.
  ValueType type = ValueType::kString;
  std::optional<uint64_t> expiry_ms = std::nullopt;
  uint64_t time_ms = 0;  // kFetch: the leader's clock, since 1970.
  // kFetch. It is not sent, because only a server that works alone has any.
  UnconfirmedTimes unconfirmed = {};
  std::shared_ptr<const KeyPage> page = nullptr;  // kList.

  bool operator==(const Reply&) const = default;
};

// Requests to an owner. It refuses ballots below the one that it has promised;
// a higher one raises the promise.
struct Promise {
  Ballot ballot;

  bool operator==(const Promise&) const = default;
};
struct Write {
  std::string key;
  StrongRecord record;
  Database database = Database::kStrong;

  bool operator==(const Write&) const = default;
};
struct Read {
  std::string key;
  Ballot ballot;  // All zero: only reads, whatever was promised.
  Database database = Database::kStrong;

  bool operator==(const Read&) const = default;
};

// Merges a record of the eventual database into the receiver's copy. An empty
// record only reads it.
struct MergeRequest {
  std::string key;
  VersionedRecord record = {};

  bool operator==(const MergeRequest&) const = default;
};

// Carries finished writes that the receiver may lack.
struct Copy {
  Ballot ballot;
  std::vector<Write> records;

  bool operator==(const Copy&) const = default;
};

// Asks an owner what it has in all databases, one level of a Merkle tree at a
// time: the hash slots of the partition, the 256 buckets of each hash slot, and
// the keys of each bucket. A server that gets a copy asks for whole records.
// A scan asks for the names of one database.
struct List {
  enum class Level : uint8_t { kSlots, kBuckets, kKeys, kRecords, kNames };

  Level level = Level::kSlots;
  // kBuckets: the hash slots whose buckets are wanted. kKeys: the buckets, each
  // as 256 * its hash slot + its number. kRecords: the hash slots. They
  // increase. kNames: the first hash slot and the last one.
  std::vector<uint32_t> parts = {};
  // Where to begin, in the order of stored keys: Listed::next.
  std::optional<std::string> from = std::nullopt;
  Ballot highest = {};  // The highest one that the sender knows.
  // The silent leader that the sender substitutes for in this anti-entropy
  // exchange; 0: the sender is the leader.
  ServerNumber instead_of = 0;
  // kNames.
  Database database = Database::kStrong;
  uint32_t max_records = 0;

  bool operator==(const List&) const = default;
};

// A call that comes from a client, or is forwarded by the client's server.
struct ClientCall {
  Call call;
  absl::Duration timeout;  // How long the caller still waits for the answer.
  // A server that forwards the call sets these: the highest ballot that it
  // knows, and whether it has found the leader of that ballot silent and asks
  // the receiver to take over.
  Ballot highest = {};
  bool take_over = false;
  // Not 0: the receiver is only to relay the call to this leader.
  ServerNumber relay_to = 0;

  bool operator==(const ClientCall&) const = default;
};

struct Merged {
  // The receiver's record after the merge, if it differs from the record that
  // was sent.
  std::optional<VersionedRecord> other = std::nullopt;

  bool operator==(const Merged&) const = default;
};
struct Done {
  bool operator==(const Done&) const = default;
};
struct Found {
  StrongRecord record;  // With a stamp of zeros if there is none.
  // The ballot that the owner has promised. A leader that was replaced without
  // noticing learns of that from any read, before it tries to write.
  Ballot promised;

  bool operator==(const Found&) const = default;
};
struct PartHash {
  uint32_t part = 0;  // As in List.
  uint64_t hash = 0;  // XOR of the hashes of its records.

  bool operator==(const PartHash&) const = default;
};
// Describes a record of the eventual database.
struct ListedVersions {
  std::string key;
  uint64_t hash = 0;  // Of the record.
  uint64_t size = 0;

  bool operator==(const ListedVersions&) const = default;
};
struct Listed {
  // False: the owner still computes the hashes of its hash slots.
  bool known = true;
  // The hashes of the hash slots or buckets that have records.
  std::vector<PartHash> hashes = {};
  // kKeys: strong records without their values. kRecords: complete ones.
  // kNames: here and in `records`, all values are empty.
  std::vector<Write> stamps = {};
  std::vector<ListedVersions> versions = {};  // kKeys.
  std::vector<MergeRequest> records = {};     // kRecords: the eventual ones.
  // The answer is full: more follows from this stored key on.
  std::optional<std::string> next = std::nullopt;
  bool has_other_databases = false;  // kNames: as in KeyPage.

  bool operator==(const Listed&) const = default;
};
// The receiver of the request did nothing. The server of `promised` is the
// leader, as far as the receiver knows.
struct Refused {
  Ballot promised;

  bool operator==(const Refused&) const = default;
};
// The sender led the partition under this ballot until its copy moved away. It
// has no more writes in flight, so the next leader need not wait for them.
struct Finished {
  Ballot ballot;
  // Not 0: it only says that a majority has stored the first so many writes of
  // the ballot.
  uint64_t count = 0;

  bool operator==(const Finished&) const = default;
};
// Asks for a sign of life from the worker that has the partition.
struct Probe {
  ServerNumber about = 0;  // Not 0: does the receiver hear this leader?
  bool retires = false;    // The sender is about to stop, and wants no calls.

  bool operator==(const Probe&) const = default;
};
struct Probed {
  enum class Contact : uint8_t { kUnsure, kHeard, kSilent };

  ServerNumber about = 0;  // As in the Probe.
  Contact contact = Contact::kUnsure;
  Ballot highest = {};   // The highest one that the sender knows.
  bool retires = false;  // As in a Probe.

  bool operator==(const Probed&) const = default;
};
// kUnknown: the value may have been written. Any other error: certainly not.
// kUnavailable: it may work if it is tried again.
struct ClientAnswer {
  absl::StatusOr<Reply> reply;

  bool operator==(const ClientAnswer&) const = default;
};

// One of the messages above. It is used like the variant that it is. Its
// members are defined in message.cc, because each of them has code for every
// alternative, which each source would otherwise compile again.
struct Body : std::variant<Promise, Write, Read, Copy, List, MergeRequest,
                           ClientCall, Done, Found, Listed, Merged, Refused,
                           Finished, Probe, Probed, ClientAnswer, Heartbeats,
                           MapMessage, CaughtUp, BackupMessage, SweepQuestion,
                           SweepAnswer, SweepPoll, SweepReport, HealthCheck> {
  using variant::variant;
  Body() = default;
  Body(const Body& other);
  Body(Body&& other) noexcept;
  Body& operator=(const Body& other);
  Body& operator=(Body&& other) noexcept;
  ~Body();

  bool operator==(const Body& other) const;
};

struct Message {
  PartitionNumber partition = 0;
  Epoch epoch = 0;  // Of the partition, in the sender's map.
  CallId call;
  // When the request was sent, by the clock of its sender. Owners echo it in
  // their answers, so the sender can measure the round trip.
  absl::Duration sent = absl::ZeroDuration();
  Body body;

  bool operator==(const Message&) const = default;
};

struct Event {
  ServerNumber from = 0;  // 0: a client of this server.
  Message message;
};
struct Outgoing {
  ServerNumber to = 0;  // 0: a client of this server.
  Message message;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_MESSAGE_H_
