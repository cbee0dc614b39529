// Cluster makes a program one server of a cluster. The servers share one set of
// keys. A program can read and write every key through any server. This is the
// program on the first of three machines:
//
//   lissom::ClusterOptions options;
//   options.address = "10.0.0.1:7100";
//   options.servers = {"10.0.0.1:7100", "10.0.0.2:7100", "10.0.0.3:7100"};
//   options.trusted_network = true;
//   auto cluster = lissom::Cluster::Open(options, "/var/lib/program/keys");
//   if (!cluster.ok()) return cluster.status();
//   absl::Status s = (*cluster)->Put("otter", "eats urchins");
//
// The programs on the other two have the same list and their own address. A
// cluster can also begin with one server, and grow. examples/cluster_node.cc is
// a program to copy. lissom is installed with this header if it was built with
// -DLISSOM_CLUSTER=ON; link lissom::cluster.
//
// Servers can be added, removed and replaced while the cluster works. The data
// then move automatically, and reads and writes continue:
// - To add a server, start it with the address of any other one in
//   ClusterOptions::join.
// - To remove a server, call Leave at any server. The leaving server transfers
//   its data to the others. When that is complete, its calls return kCancelled,
//   and it can be closed.
// - If a server is lost with its data, call Replace at any other one. New
//   copies are made from those that are left. A new server may join before or
//   after that. If it is to have the same address, it joins after it.
// WaitUntilSettled waits until no data are left to move, and all servers are
// up. Until then a further failure may make some keys unavailable. DescribeJson
// shows the servers, their numbers, and what is left to do.
//
// A server that was replaced may still run, cut off from the others. It is not
// in the cluster any more, and cannot bring old data back: when it reaches the
// others, its calls return kDataLoss, and later starts fail. To use it again,
// start it with its number in ClusterOptions::rejoin. Do the same if only an
// older copy of its directory is left. Never start a server with such a copy
// otherwise: it has forgotten writes that were acknowledged.
//
// Give the same options at every start. With `servers` or `join`, a server
// whose disk is not mounted is refused by the others. Without both, it begins
// as a cluster of its own. So when a cluster has grown from one server, name
// another one in the first server's `join`.
//
// Get, Put and the other calls on strong keys give these guarantees:
// - Each call seems to happen at one moment between its begin and its end, as
//   if there were a single copy of the key (linearizability). This is so even
//   if servers crash or pause, clocks are wrong, and the network fails.
// - An acknowledged write is not lost as long as a majority of the servers that
//   keep the key have intact disks.
// - A key can be read and written as long as a majority of the servers that
//   keep it work and reach each other.
// - A call that fails says whether it certainly wrote nothing.
// Without ClusterOptions::sync_every_write, the first two are not promised
// after a power cut.
//
// GetVersions, PutVersion and DeleteVersions use a second database, the
// eventual one. It has its own keys: Get does not find what PutVersion has put.
// With r and w of 1 in CallOptions, one server is enough to use it, even if all
// others are down or cut off. So two programs may change a key without knowing
// of each other. Then the database keeps both values, which are called
// siblings. A program that reads siblings reconciles them: it makes one value
// of them, and puts that in their place.
//
//   absl::StatusOr<lissom::Versions> cart = (*cluster)->GetVersions("cart");
//   if (!cart.ok()) return cart.status();
//   std::string items = UnionOf(cart->values);  // A function of your own.
//   items += "mussels\n";
//   absl::Status s =
//       (*cluster)->PutVersion("cart", items, cart->context).status();
//
// The context says which values the program has seen. PutVersion replaces only
// these. If another program has put a value since then, the key keeps both
// values.
//
// Keys are any bytes up to 64 KiB, values any bytes up to 16 MiB.
//
// The calls on keys return these errors:
// kUnavailable: nothing was written. Not enough servers answered in time, or
// this server's database refuses writes. The same call may succeed later.
// kUnknown: it may have been written, or it may still be written later.
// kInvalidArgument: the key or a value is too large, or CallOptions has an r or
// w that is not allowed.
// kCancelled: the cluster was closed, and nothing was written.
// kCancelled, too: this server has left the cluster. Close it.
// kDataLoss: this server has stopped for good, and nothing was written. It was
// replaced, or its directory is not the one that it had, or has lost writes.
// The message says what to do.
// kResourceExhausted: there was no memory for the call, and nothing was
// written.
//
// Threads: thread-safe. Calls block, except those whose names end in Async. The
// servers talk to each other in threads of the library. Calls of the cluster
// throw no exceptions.
//
// Forks: a forked child cannot use the cluster of its parent. Its calls return
// kFailedPrecondition, and the destructor does nothing. But the child keeps the
// server's address and connections open until it ends or calls exec. If the
// parent ends first, its server cannot start again at that address before, and
// the other servers notice late that it is gone.
#ifndef LISSOM_CLUSTER_H_
#define LISSOM_CLUSTER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/export.h"
#include "lissom/options.h"
#include "lissom/status.h"

namespace lissom {

// When the cluster uses its spare servers (ClusterOptions::spare). Give all
// servers the same values. Load is the percentage of the time in which a
// server's workers are busy, without the work for its busiest partition.
struct ScalingOptions {
  // A spare is taken in when the average load has been above this percentage
  // for `up_after`.
  int up_load = 70;
  // How long the load must have been above `up_load`.
  absl::Duration up_after = absl::Minutes(10);
  // A spare is also taken in when a disk is so many percent full.
  int up_disk = 80;

  // A spare is released when the load of the others would have been below this
  // percentage for `down_after` without it, and their disks have space. It is
  // at least 10 less than `up_load`.
  int down_load = 50;
  // How long the load must have been that low. It is at least `up_after`.
  absl::Duration down_after = absl::Hours(1);

  // A spare replaces a server that has been down for so long, as Replace does.
  // A spare or a leaving server needs no successor if the others are enough.
  // At least 5 seconds. By default that never happens.
  absl::Duration replace_after = absl::InfiniteDuration();
};

// Encrypts the links between servers, and admits only servers that have a
// certificate from a trusted authority. That authority should sign for nothing
// but this cluster, because the names in a certificate are not checked.
struct TlsOptions {
  // A directory with three PEM files: the trusted authorities (ca.crt), the
  // certificate of this server (tls.crt), and its key (tls.key).
  // `lissomd --make-certificates` makes them. Empty: no TLS.
  std::string directory = {};

  // Also link to servers without TLS, and accept them. This is for the time in
  // which a running cluster changes to TLS, and gives no protection.
  bool allow_plain_links = false;

  // Returns whether this server has TLS.
  bool enabled() const { return !directory.empty(); }
  // Returns whether every link is encrypted and authenticated.
  bool required() const { return enabled() && !allow_plain_links; }
};

// The options of one server, for Cluster::Open and Cluster::Restore.
struct ClusterOptions {
  // Where this server listens for the others: a numeric IP address or
  // localhost, and a port. With `advertise` it may be 0.0.0.0 or [::]. A
  // cluster of one server may use port 0 for any that is free. From feature
  // level 2 on, a server may have another address at each start; if all have
  // moved, give them the new addresses in `servers` or `join`.
  std::string address = "127.0.0.1:16379";

  // Creates a cluster of these servers: the addresses of all, this one
  // included. One server, or three and more. All must be started with the same
  // list in the same order. When others have joined or left, the list may stay
  // as it is. Empty: the list from the first start in this directory. In a new
  // directory, and without `join`, this server alone.
  std::vector<std::string> servers = {};

  // Joins the cluster that has a server at this address. If that server does
  // not answer, this one keeps retrying. Ignored if the directory already
  // belongs to a cluster of several servers. If it was alone, the server is not
  // ready until it knows that the other one belongs to no other cluster.
  std::string join = {};

  // The number of a server that is to come back as a new one, without data,
  // because it was replaced or has left, or its directory is an old copy. 0:
  // none. If `path` is the directory of that server, it is renamed, for example
  // to PATH.old-1, and the new name is logged. Then the server joins its
  // cluster with a new directory, and gets a new number. So later starts with
  // the same options use the new directory.
  // In the background it hands over the eventual writes that only the old
  // directory has. The file PATH.old-1.kept names those that it must leave out.
  // The directory stays as it is if no other server answers, or if the cluster
  // needs its data: then Open fails, and says why.
  int rejoin = 0;

  // The server's share of the data: a server with weight 2 keeps twice as much
  // as one with weight 1. From 0 to 1000, with up to two decimals. 0: it keeps
  // no data, and forwards all calls. The first server cannot begin with 0.
  // Only the first start counts; later, SetWeight changes the weight.
  double weight = 1;

  // The rack in which the server stands. The copies of a key are placed in
  // different data centres, and in different racks, if there are enough. A
  // later start with other values moves the copies; an empty one keeps the old
  // value, and "-" clears it.
  std::string rack = {};
  std::string data_center = {};  // Its data centre, with the same rules.

  // How many servers keep each key: 1, 3, 5 or 7. With 3 copies one server may
  // fail, with 5 two. A list of servers needs at least so many. A cluster that
  // grows makes more copies as soon as there are enough servers. Until then
  // fewer may fail; with two servers, the first one is needed. Fixed when the
  // cluster is created, so a new server that joins must not set it. Unset: the
  // number from the first start in this directory. In a new directory, 3.
  std::optional<int> copies = std::nullopt;

  // Into how many parts the keys are divided, to spread them over the servers:
  // a power of two from 64 to 16384. Fixed when the cluster is created, like
  // `copies`. Unset: the number from the first start in this directory. In a
  // new directory, 1024.
  std::optional<int> partitions = std::nullopt;

  // Acknowledge a write only when it would survive a power cut. If this is off,
  // writes are faster, but each server that loses power may lose its last
  // second of writes. That suits a cache.
  bool sync_every_write = true;

  // Allow addresses that other machines can reach, although `tls` is off or
  // allows plain links. Then every program that can connect to the port can
  // read and write all keys. Use this only in a network where that is allowed.
  bool trusted_network = false;

  // The options of the database in this server's directory. It is created if it
  // is missing, whatever create_if_missing says. The comparator must be the
  // default; expire_after and compaction_filter_factory are ignored. The
  // messages of the cluster go to info_log, too.
  Options db = {};

  // Joins as a spare: it keeps no data until the cluster needs it, and then has
  // `weight`. SetWeight makes it an ordinary server. Call Leave before you
  // remove its machine.
  bool spare = false;
  ScalingOptions scaling = {};  // When the cluster uses its spares.

  TlsOptions tls = {};  // The encryption of the links between servers.

  // Where this server writes its parts of backups. The directory above it must
  // exist. Servers may share one. Empty: PATH.backups, beside its own
  // directory.
  std::string backup_directory = {};

  // Where the other servers reach this one, if that is not `address`: an IP
  // address or a DNS name, and a port. `servers` and `join` may have names,
  // too. A name is resolved at each attempt to connect.
  std::string advertise = {};

  // Keeps the feature level of the cluster from rising, so that its servers can
  // go back to the previous release. Newer features stay off meanwhile. A
  // cluster that is created with this option begins at level 1.
  bool keep_level = false;

  // How often the cluster sweeps the partitions in which at least 5 % of the
  // records are those of deleted keys: see Sweep. At least a second; infinite:
  // never. Give all servers the same value.
  absl::Duration sweep_interval = absl::Hours(1);
};

// Says from what Cluster::Restore makes a new cluster.
struct RestoreOptions {
  // The parts of one backup, or directories that contain them. Or else the
  // directories that are left of a cluster, whose servers have stopped.
  std::vector<std::string> sources = {};
  // Any word that is the same for all servers of the new cluster, and that no
  // earlier restore had. It is needed if there are several servers.
  std::string id = {};
  // Go on even if acknowledged writes may be missing, and deleted keys may come
  // back, because a part or a directory is missing, old or damaged.
  bool accept_loss = false;
};

// The options of a call on keys.
struct CallOptions {
  // A value for r and w: more than half of the copies of a key.
  static constexpr int kQuorum = 0;
  // A value for r and w: all copies of a key.
  static constexpr int kAll = -1;
  // A value for r and w: more than half of the copies in this server's data
  // centre, or of all copies if it has none. Calls with it return kUnavailable
  // below feature level 2.
  static constexpr int kLocalQuorum = -2;
  // Like kLocalQuorum, but more than half in each data centre that has a copy.
  static constexpr int kEachQuorum = -3;

  // How many copies must answer a read of the eventual database. It is one of
  // the constants, or a number from 1 to ClusterOptions::copies. With 1 a
  // server can answer even if it reaches no other. While a growing cluster has
  // fewer copies, calls that need more return kUnavailable. Calls on strong
  // keys always need a quorum, and refuse other values.
  int r = kQuorum;
  // How many copies must have stored a write, with the same rules as `r`. Some
  // writes read first, and then need `r` copies, too.
  int w = kQuorum;

  // For the eventual database: only servers that keep the key may answer. If
  // this is off, and one of them does not answer in time, another server acts
  // as its fallback. The fallback accepts writes, and delivers them when that
  // server answers again (hinted handoff). Until then reads may miss them.
  // If all calls on a key are strict, and r + w is more than the number of
  // copies, GetVersions finds every acknowledged write, or what replaced it.
  bool strict = false;

  // How long the call may wait for other servers. It may take longer only while
  // this server's own disk does not answer, or in the queue of asynchronous
  // calls (see Cluster::Callback).
  absl::Duration timeout = absl::Seconds(2);
};

// The values of a key in the eventual database.
struct Versions {
  // The values, the newest first by the clocks of the servers that were called.
  // Several values are siblings. If there is none, there is no such key.
  std::vector<std::string> values = {};
  // Stands for these values, also if there are none. Pass it to the write that
  // replaces them. It has only letters and digits, and is valid for this key at
  // all servers of the cluster.
  std::string context = {};
};

// The options of Cluster::Scan.
struct ScanOptions {
  // If it is not empty, the scan visits only the keys whose first {tag} is
  // this, without the braces. They are stored together, so the scan reads
  // little else.
  std::string tag = {};
  bool eventual = false;  // Scan the eventual database instead.
  // How long the scan may wait for each page of keys.
  absl::Duration timeout = absl::Seconds(2);
};

class LISSOM_EXPORT Cluster final {
 public:
  // Starts this server, with its part of the keys in the directory `path`. The
  // directory above it must exist. It does not wait for the other servers,
  // unless ClusterOptions::rejoin names this one.
  // kInvalidArgument: the options are wrong, or the directory contains other
  // files.
  // kFailedPrecondition: the address or the directory is in use; or the
  // directory belongs to another server, to a cluster with other options, or to
  // a DB.
  // kCancelled: the server has left its cluster.
  // kDataLoss: the directory is damaged or old, has lost keys in a repair, or
  // is a checkpoint. The message says whether to use `rejoin` or Restore.
  // kUnavailable: it is to come back as a new one, and no other server answers.
  // Others: those of DB::Open.
  static absl::StatusOr<std::unique_ptr<Cluster>> Open(
      const ClusterOptions& options, const std::string& path);

  // Writes the directory `path` for one server of a new cluster, which has the
  // keys of `restore.sources`. Then start the server with Open and the same
  // options. Each server in ClusterOptions::servers needs its own call, with
  // equal sources, and takes only its share. Unset numbers of copies and
  // partitions stay as they were. Servers and contexts of the old cluster are
  // refused by the new one. Returns a report for the operator.
  // The sources are not changed, and after an error neither is `path`.
  // kFailedPrecondition: acknowledged writes may be missing, and the message
  // says which; or `path` is not empty; or a server is running in a source.
  // kInvalidArgument: the sources do not belong together, or options are wrong.
  // kDataLoss: a source is incomplete. Of a damaged one it takes the rest.
  static absl::StatusOr<std::string> Restore(const ClusterOptions& options,
                                             const std::string& path,
                                             const RestoreOptions& restore);

  ~Cluster();  // Calls Close(). If that fails, it logs the error.
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  // Stops this server. It stays a member of its cluster, and the others go on
  // without it. It first finishes the calls under way and passes the lead of
  // its partitions on. Calls that need more than 3 seconds end with kCancelled,
  // or with kUnknown if they had begun to write. All later calls return
  // kCancelled; only Close can be called again, and returns the first result.
  // Queued calls first get 3 seconds to begin, or else end with kCancelled.
  // It returns when the callbacks of all calls have returned.
  // kFailedPrecondition: it was called by a callback, and has done nothing.
  // Errors: those of DB::Close.
  absl::Status Close();

  // Returns the value of a strong key. The error is never kUnknown.
  // kNotFound: there is no such key.
  // kFailedPrecondition: a Redis client has made it a list, hash, set or sorted
  // set.
  absl::StatusOr<std::string> Get(std::string_view key,
                                  const CallOptions& options = {});
  // Sets the value of a strong key, and removes its expiry.
  absl::Status Put(std::string_view key, std::string_view value,
                   const CallOptions& options = {});
  // Deletes a strong key. It is no error if there is no such key.
  absl::Status Delete(std::string_view key, const CallOptions& options = {});

  // Does a Put only if the key has the value `expected`, or, with nullopt, if
  // there is no such key. Returns false, and writes nothing, if the key has
  // another value. So a program can read a value and change it without losing
  // what others write meanwhile.
  // After kUnknown the same call may return false because the first one has
  // written the value.
  absl::StatusOr<bool> PutIf(std::string_view key,
                             std::optional<std::string_view> expected,
                             std::string_view value,
                             const CallOptions& options = {});

  // Returns the result of Get for each key, in their order. The keys are read
  // at the same time, but not at one moment. The result is empty only if there
  // was no memory for it, or `keys` is empty.
  std::vector<absl::StatusOr<std::string>> MultiGet(
      const std::vector<std::string_view>& keys,
      const CallOptions& options = {});

  // Puts a key that is deleted after `time_to_live`, by the clock of the server
  // that orders its writes. The time is rounded up to milliseconds. If it is
  // infinite, this is a Put; otherwise it needs feature level 2.
  // kInvalidArgument: the time is not positive, or over a million years.
  absl::Status PutWithExpiry(std::string_view key, std::string_view value,
                             absl::Duration time_to_live,
                             const CallOptions& options = {});
  // Returns the time until the key expires, which is infinite if it never does.
  // It needs feature level 2. kNotFound: there is no such key.
  absl::StatusOr<absl::Duration> TimeToLive(std::string_view key,
                                            const CallOptions& options = {});

  // Adds `amount` to the decimal number in the key, and returns the sum. An
  // absent key counts as 0. The expiry stays. After kUnknown the same call may
  // count twice. Other amounts than 1 need feature level 2.
  // kFailedPrecondition: the value is not such a number, or would overflow.
  absl::StatusOr<int64_t> Increment(std::string_view key, int64_t amount = 1,
                                    const CallOptions& options = {});

  // A key as Cluster::Update shows it.
  struct Entry {
    // Its value; nullopt: there is no such key, or it is to be deleted.
    std::optional<std::string> value = std::nullopt;
    // The time until it expires. If it is set to zero or less, the key is
    // deleted.
    absl::Duration time_to_live = absl::InfiniteDuration();
  };
  // Changes an entry for Cluster::Update.
  using UpdateFunction = std::function<absl::Status(Entry& entry)>;

  // Reads the key, lets `function` change the entry, and writes that, all as
  // one step. If another write comes between, it begins again. So `function`
  // may be called several times, in this thread, and only its last call counts.
  // If it returns an error, nothing is written, and that is the result.
  // It needs feature level 2. After kUnknown the change was made once or not at
  // all. kFailedPrecondition: as for Get. kInternal: `function` has thrown.
  absl::Status Update(std::string_view key, const UpdateFunction& function,
                      const CallOptions& options = {});

  // Receives the result of a function whose name ends in Async. These functions
  // begin a call and return at once, so that one thread can keep many calls
  // under way. They copy their arguments. Calls that are under way together may
  // take effect in any order, even on one key. They do not wait until the
  // server is ready, and end with kUnavailable if it is not.
  //
  // About 256 calls run at a time, or fewer if they are large. The others wait
  // in a queue of 256 MiB, where each takes 1 KiB more than its key and values.
  // If that is full, a call ends with kUnavailable. Waiting behind calls that
  // are answered does not count towards the timeout. If the cluster does not
  // answer, all waiting calls end after about their timeout.
  //
  // `done` gets the result exactly once, also if the cluster is closed. One
  // thread of the library runs all callbacks, and the functions of UpdateAsync.
  // Only if a call cannot begin, `done` runs in the caller's thread. A callback
  // may make further calls, but the other callbacks wait while it blocks. It
  // must not destroy the Cluster. Its exceptions are ignored.
  template <typename Result>
  using Callback = std::function<void(Result)>;
  // Begins a Get. Callback has the rules for all such functions.
  void GetAsync(std::string_view key,
                const Callback<absl::StatusOr<std::string>>& done,
                const CallOptions& options = {});
  // Begins a Put; see Callback.
  void PutAsync(std::string_view key, std::string_view value,
                const Callback<absl::Status>& done,
                const CallOptions& options = {});
  // Begins a PutWithExpiry; see Callback.
  void PutWithExpiryAsync(std::string_view key, std::string_view value,
                          absl::Duration time_to_live,
                          const Callback<absl::Status>& done,
                          const CallOptions& options = {});
  // Begins a TimeToLive; see Callback.
  void TimeToLiveAsync(std::string_view key,
                       const Callback<absl::StatusOr<absl::Duration>>& done,
                       const CallOptions& options = {});
  // Begins a Delete; see Callback.
  void DeleteAsync(std::string_view key, const Callback<absl::Status>& done,
                   const CallOptions& options = {});
  // Begins a PutIf; see Callback.
  void PutIfAsync(std::string_view key,
                  std::optional<std::string_view> expected,
                  std::string_view value,
                  const Callback<absl::StatusOr<bool>>& done,
                  const CallOptions& options = {});
  // Begins an Increment; see Callback.
  void IncrementAsync(std::string_view key, int64_t amount,
                      const Callback<absl::StatusOr<int64_t>>& done,
                      const CallOptions& options = {});
  // Begins a Cluster::Update. `function` runs in the thread of the callbacks.
  void UpdateAsync(std::string_view key, const UpdateFunction& function,
                   const Callback<absl::Status>& done,
                   const CallOptions& options = {});

  // Returns the values of a key in the eventual database. If there is no such
  // key, the result has no values. The error is never kNotFound or kUnknown.
  absl::StatusOr<Versions> GetVersions(std::string_view key,
                                       const CallOptions& options = {});

  // Puts `value` into the eventual database, in place of the values that
  // `context` stands for. Other values of the key stay. If `context` is
  // nullopt, all values that the answering copies have are replaced. The
  // context "damaged" replaces only this server's copy, if that is damaged: use
  // it for a key that is damaged on a majority of its servers. It returns the
  // context for this program's next write to the key. It stands for the new
  // value, too.
  // If a call with a context is repeated after kUnknown, the key may have the
  // new value twice.
  // kInvalidArgument: the context is damaged, or of another key or cluster.
  // kFailedPrecondition: nothing was written, because the key would have more
  // than 64 siblings, deletions included, or more than 32 MiB of values.
  // Reconcile them first.
  absl::StatusOr<std::string> PutVersion(
      std::string_view key, std::string_view value,
      std::optional<std::string_view> context, const CallOptions& options = {});
  // Removes the values that `context` stands for, as PutVersion does, but puts
  // none. It is no error if there is no such key. A deleted key takes a little
  // space on disk until the next sweep.
  absl::StatusOr<std::string> DeleteVersions(
      std::string_view key, std::optional<std::string_view> context,
      const CallOptions& options = {});

  // Calls `visit` in this thread for the keys of the whole cluster, in no
  // particular order, until it returns false. It may call other functions of
  // the cluster. A key that exists during the whole scan is visited once, also
  // while copies move; others may be visited or not. kUnavailable: a majority
  // of some keys' servers does not answer, so only a part was visited.
  // kFailedPrecondition: it needs feature level 2.
  absl::Status Scan(const std::function<bool(std::string_view key)>& visit,
                    const ScanOptions& options = {});

  // Waits until this server can answer calls. After each start it first asks
  // the others whether its directory is up to date. That takes up to 5 seconds
  // if one of them is down. The first start takes until all servers have met:
  // then the cluster is created. Calls wait, too, but not longer than their
  // timeout.
  // kUnavailable: not ready yet; the message says why. Try again.
  // kDataLoss, kCancelled: it will never be ready; see the calls on keys.
  absl::Status WaitUntilReady(absl::Duration timeout);

  // Returns the addresses of the servers that this one is not connected to, in
  // the order of their numbers.
  std::vector<std::string> MissingServers() const;

  // Returns what this server knows of the cluster, as JSON. LISSOM STATUS of
  // lissomd shows the same.
  //   version      of the map, which says who keeps what; changes add one
  //   server       the number of this server; 0: it has not joined yet
  //   ready        whether it can answer calls; if not, `problem` says why
  //   settled      whether WaitUntilSettled would return OK, as far as this
  //                server knows; if not, `to_do` says what is left, unless
  //                there is a `problem`
  //   copies       ClusterOptions::copies
  //   partitions   ClusterOptions::partitions
  //   open_moves   how many copies of partitions are not where they belong
  //   level        the feature level; its rise waits for `level_held_back_by`
  //   voters       the servers that decide changes of the cluster
  //   alarms       each has a `name`, a `server` (0: none), a `text`, and
  //                what to do in `advice`
  //   servers      all that the cluster has had, in order
  // Each server has:
  //   number                for Leave, Replace and SetWeight
  //   address_for_clients   where Redis clients connect, if it runs lissomd
  //   address_for_servers   ClusterOptions::advertise, or else address
  //   data_center, rack, weight
  //   state                 "member", "leaving" or "gone"
  // and, if it is not gone:
  //   down                  whether no server has heard it for some seconds
  //   connected             whether this server can send to it
  //   link_problem          why it cannot, if that is known
  //   partitions            how many it keeps
  //   partitions_to_come    of how many it has a copy that does not count yet:
  //                         because it is being made, or because there are
  //                         only two servers
  //   report                if there is a recent one: load_percent,
  //                         hottest_percent, disk_percent, data_percent,
  //                         refuses_writes, disk_full, partitions_to_repair,
  //                         damaged_records, unreadable_slots, silent_servers
  //                         and conflicts
  // "{}": the cluster is closed.
  std::string DescribeJson() const;

  // Returns the status page of lissomd, for programs with an HTTP server. It is
  // empty if the cluster is closed.
  std::string DescribeHtml() const;
  // Returns the metrics of lissomd in the text format of Prometheus. They count
  // the calls on keys and their errors in place of those of Redis clients. The
  // result is empty if the cluster is closed.
  std::string DescribeMetrics() const;

  // Waits until all data are where they belong, no server is leaving, and all
  // work and have the writes that they missed. Then one more server may fail or
  // be stopped, if there are enough. It covers earlier changes at any server,
  // because it asks the voters before it returns OK. They get 2 seconds to
  // answer, even if `timeout` is shorter.
  // kUnavailable: not settled yet. The message says what is left, which servers
  // are down, and what to do about them. Try again.
  // kDataLoss, kCancelled: waiting will not help; see the calls on keys.
  absl::Status WaitUntilSettled(absl::Duration timeout);

  // Removes the records of deleted keys, and the unused entries of vector
  // clocks, from all servers. Returns when that is done and, where a partition
  // has lost a tenth of its records, their space is free. Reads and writes go
  // on. A delete that has not reached all copies yet stays for a later sweep.
  // kUnavailable: the message names the server, move or backup that prevents
  // it; or the sweep has not ended within `timeout`, and may go on.
  // kFailedPrecondition: the cluster still has feature level 1.
  // kDataLoss, kCancelled: as for the calls on keys.
  absl::Status Sweep(absl::Duration timeout = absl::Hours(1));

  // Moves the data of a server to the others, and then removes it from the
  // cluster. It is refused if the server is down, or if there would be too few
  // servers or too little space for the copies.
  // Leave, Replace and SetWeight can be called at any server. They return when
  // the change is decided, after 2 seconds at most. The data move later: see
  // WaitUntilSettled. They also return OK if the change was already made.
  // kNotFound: the cluster has never had a server with this number.
  // kFailedPrecondition: it cannot be done now. The message says why, and what
  // to do instead.
  // kUnavailable: the servers have not agreed in time. The change may still
  // take effect, and the same call can be made again.
  // kDataLoss, kCancelled: as for the calls on keys. But the change may still
  // take effect.
  absl::Status Leave(int server);

  // Removes a server that is lost with its data. Others make new copies from
  // those that are left. It is refused while the server is up, if it is the
  // only voter, or if it may have the only copy of some data. If some
  // partitions have no majority without it, it is replaced only in the others,
  // and DescribeJson shows it as "leaving"; it is refused if there are no
  // others, or at feature level 1.
  // If the server is only cut off, programs that still reach it may read old
  // values there, if they call with an r below a quorum. The errors are those
  // of Cluster::Leave.
  absl::Status Replace(int server);

  // Gives a server another share of the data: see ClusterOptions::weight. This
  // calls its leave off, if it still has copies. The errors are those of
  // Cluster::Leave, and this one: kInvalidArgument: `weight` is not a valid
  // weight.
  absl::Status SetWeight(int server, double weight);

  // Has each server write its part of a backup to NAME/server-N in its
  // ClusterOptions::backup_directory. Together the parts have every write that
  // was acknowledged before this call. Reads and writes go on meanwhile. A
  // router or spare that never had data need not be up.
  // kInvalidArgument: `name` is not up to 64 letters, digits, '-', '_' and '.'.
  // kFailedPrecondition: no part was written, because a server is down or
  // refuses writes, the name exists, another backup is being made, or the
  // feature level is too low.
  // kAborted: a part is missing, and the others are removed, which may take 10
  // seconds more. The message names its server, and any that has kept a part.
  // kUnavailable: the servers have not agreed to begin; try again.
  // kDataLoss, kCancelled: as for the calls on keys.
  absl::Status Backup(const std::string& name,
                      absl::Duration timeout = absl::Hours(1));
  // Makes a backup as Backup does, but leaves out the servers that are down or
  // refuse writes, and returns those of them that may have data. If there are
  // any, the backup has every acknowledged write to strong keys, but may lack
  // eventual writes and deletes, and its restore needs
  // RestoreOptions::accept_loss.
  // kFailedPrecondition: also if the others are no majority of some partition.
  absl::StatusOr<std::vector<int>> BackupMajority(
      const std::string& name, absl::Duration timeout = absl::Hours(1));

  // Reads the files of ClusterOptions::tls again. New links use them. If an
  // authority was removed, all links are opened anew.
  // kInvalidArgument: the files are wrong, and the old ones stay in use.
  // kFailedPrecondition: this server has no TLS.
  absl::Status ReloadCertificates();

 private:
  class Impl;
  explicit Cluster(std::unique_ptr<Impl> impl);

  std::unique_ptr<Impl> impl_;
};

}  // namespace lissom

#endif  // LISSOM_CLUSTER_H_
