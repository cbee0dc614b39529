// Cluster turns a program into one server of a cluster. The servers share one
// set of keys, and a program can read and write every key through any server.
// This is the program on the first of three machines:
//
//   lissom::ClusterOptions options;
//   options.address = "10.0.0.1:7100";
//   options.servers = {"10.0.0.1:7100", "10.0.0.2:7100", "10.0.0.3:7100"};
//   options.trusted_network = true;
//   auto cluster = lissom::Cluster::Open(options, "/var/lib/program/keys");
//   if (!cluster.ok()) return cluster.status();
//   absl::Status s = (*cluster)->Put("otter", "eats urchins");
//
// The programs on the other two machines use the same list and their own
// address. A cluster can also start with one server and grow later.
// examples/cluster_node.cc is a complete program that you can copy. This header
// is installed if lissom was built with -DLISSOM_CLUSTER=ON; link against
// lissom::cluster.
//
// Servers can be added, removed and replaced while the cluster is running. The
// data then moves automatically, and reads and writes continue:
// - To add a server, start it with the address of any other server in
//   ClusterOptions::join.
// - To remove a server, call Leave on any server. The leaving server transfers
//   its data to the others. When that is complete, its calls return kCancelled,
//   and you can close it.
// - If a server is lost together with its data, call Replace on any other
//   server. New copies (replicas) are made from the remaining ones. A new
//   server may join before or after that call, but if it uses the lost server's
//   address, it must join afterwards.
// WaitUntilSettled waits until no data is left to move and all servers are up.
// Until then, another failure may make some keys unavailable. DescribeJson
// shows the servers, their numbers, and the remaining work.
//
// A server that was replaced may still be running, cut off from the others. It
// is no longer a member, and cannot bring old data back: when it reaches the
// others, its calls return kDataLoss, and later starts fail. To use it again,
// start it with its number in ClusterOptions::rejoin. Also use `rejoin` if only
// an older copy of a server's directory is left. Never start a server from such
// a copy without `rejoin`, because the copy lacks writes that were
// acknowledged.
//
// Pass the same options at every start, because a server whose disk is not
// mounted may otherwise create a new cluster (docs/cluster/options.md).
//
// Get, Put and the other calls on strongly consistent keys (strong keys) give
// these guarantees:
// - Each call appears to take effect at a single moment between its start and
//   its end, as if there were only one copy of the key (linearizability). This
//   holds even if servers crash or pause, clocks are wrong, or the network
//   fails.
// - An acknowledged write is not lost as long as a majority of the servers that
//   store the key have intact disks.
// - A key can be read and written as long as a majority of the servers that
//   store it are running and can reach each other.
// - The error of a failed call tells you whether it definitely wrote nothing.
// Without ClusterOptions::sync_every_write, the first two guarantees do not
// hold after power loss.
//
// GetVersions, PutVersion and DeleteVersions use a second, eventually
// consistent database (the eventual database). It has its own keys, so Get does
// not find what PutVersion wrote. With r and w set to 1 in CallOptions, one
// server is enough to use it, even if all others are down or unreachable. Two
// programs may therefore change a key without seeing each other's change. The
// database then keeps both values, which are called siblings. A program that
// reads siblings reconciles them: it combines them into one value, and writes
// that in their place.
//
//   absl::StatusOr<lissom::Versions> cart = (*cluster)->GetVersions("cart");
//   if (!cart.ok()) return cart.status();
//   std::string items = UnionOf(cart->values);  // A function of your own.
//   items += "mussels\n";
//   absl::Status s =
//       (*cluster)->PutVersion("cart", items, cart->context).status();
//
// The context identifies the values that the program has seen, and PutVersion
// replaces only those. If another program has written a value in the meantime,
// the key keeps both values.
//
// Keys are arbitrary bytes up to 64 KiB, and values are arbitrary bytes up to
// 16 MiB.
//
// Calls on keys return these errors:
// kUnavailable: nothing was written. Too few servers answered in time, or this
// server's database is rejecting writes. The same call may succeed later.
// kUnknown: the write may have taken effect, or may still take effect later.
// kInvalidArgument: the key or a value is too large, or CallOptions has an
// invalid r or w.
// kCancelled: the cluster was closed, and nothing was written. It is also
// returned if this server has left the cluster, in which case you should close
// it.
// kDataLoss: this server has stopped permanently, and nothing was written. The
// server was replaced, or it was started with a different directory than
// before, or its directory has lost writes. The message says what to do.
// kResourceExhausted: the call ran out of memory, and nothing was written.
//
// Threads: thread-safe. Calls block, except those whose names end in Async. The
// servers communicate on threads that the library owns. The functions of
// Cluster throw no exceptions.
//
// Forks: a forked child cannot use its parent's cluster. Its calls return
// kFailedPrecondition, and the destructor does nothing. However, the child
// keeps the server's listening socket and connections open until it exits or
// calls exec. If the parent exits first, its server cannot restart at that
// address until then, and the other servers take longer to notice that it is
// gone.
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

// Controls when the cluster uses its spare servers (ClusterOptions::spare).
// Give all servers the same values. Load is the percentage of time that a
// server's worker threads are busy, excluding the work for its busiest
// partition.
struct ScalingOptions {
  // A spare is activated when the average load has been above this percentage
  // for `up_after`.
  int up_load = 70;
  // How long the load must have been above `up_load`.
  absl::Duration up_after = absl::Minutes(10);
  // A spare is also activated when a disk's usage reaches this percentage.
  int up_disk = 80;

  // A spare is released when the other servers have enough disk space, and
  // their load would have been below this percentage for `down_after` even
  // without the spare. It must be at least 10 less than `up_load`.
  int down_load = 50;
  // How long the load must have been that low. It must be at least `up_after`.
  absl::Duration down_after = absl::Hours(1);

  // A spare replaces a server that has been down for this long, as with
  // Replace. If the server that is down is itself a spare or is leaving, and
  // enough other servers remain, it is removed without a successor. The
  // duration must be at least 5 seconds. By default, servers are never replaced
  // automatically.
  absl::Duration replace_after = absl::InfiniteDuration();
};

// Encrypts the connections between servers, and admits only servers that have a
// certificate from a trusted certificate authority. That authority should sign
// certificates only for this cluster, because the names in a certificate are
// not checked.
struct TlsOptions {
  // A directory with three PEM files: the trusted authorities (ca.crt), this
  // server's certificate (tls.crt), and its private key (tls.key).
  // `lissomd --make-certificates` creates them. If empty, TLS is disabled.
  std::string directory = {};

  // Also connect to servers without TLS, and accept connections from them. This
  // is meant for migrating a running cluster to TLS, and gives no protection.
  bool allow_plain_links = false;

  // Returns whether TLS is enabled on this server.
  bool enabled() const { return !directory.empty(); }
  // Returns whether every connection is encrypted and authenticated.
  bool required() const { return enabled() && !allow_plain_links; }
};

// The options of one server, for Cluster::Open and Cluster::Restore.
struct ClusterOptions {
  // The address on which this server listens for the others: a numeric IP
  // address or localhost, and a port. If `advertise` is set, it may be 0.0.0.0
  // or [::]. A cluster of one server may use port 0 to pick any free port. A
  // server may have a different address at each start. If all servers have
  // moved, give them the new addresses in `servers` or `join`.
  std::string address = "127.0.0.1:16379";

  // The addresses of all servers of a new cluster, including this one. There
  // must be one server, or three or more. All must be started with the same
  // list in the same order. The list need not be updated after servers have
  // joined or left. If it is empty, the list from the first start in this
  // directory is used. If the directory is new and `join` is also empty, this
  // server forms a cluster alone.
  std::vector<std::string> servers = {};

  // The address of any server in the cluster to join. If that server does not
  // answer, this one keeps retrying. The option is ignored if the directory
  // already belongs to a cluster of several servers. If this server has been
  // running alone, it does not become ready until it has confirmed that the
  // other server does not belong to a different cluster.
  std::string join = {};

  // The number of a server that should rejoin as a new server without data, or
  // 0 for none. Use it if that server was replaced or has left, or if its
  // directory is an old copy. If `path` is that server's directory, the
  // directory is renamed, for example to PATH.old-1, and the new name is
  // logged. The server then joins its cluster with a new directory, and gets a
  // new number. Because its number has changed, later starts with the same
  // options simply use the new directory.
  //
  // In the background, the server hands over the writes to the eventual
  // database that exist only in the old directory. The file PATH.old-1.kept
  // lists the writes that it could not hand over.
  //
  // If no other server answers, or if the cluster needs the directory's data,
  // the directory is left unchanged, and Open fails with the reason.
  int rejoin = 0;

  // The server's share of the data: a server with weight 2 stores twice as much
  // as one with weight 1. The range is 0 to 1000, with up to two decimals. With
  // 0, the server stores no data and forwards all calls. The first server
  // cannot start with 0. This option is used only at the first start; call
  // SetWeight to change the weight later.
  double weight = 1;

  // The server's rack. The copies of a key are placed in different data centres
  // and in different racks, if there are enough of them. Restarting the server
  // with a different value moves the copies. An empty string keeps the previous
  // value, and "-" clears it.
  std::string rack = {};
  // The server's data centre. The same rules apply as for `rack`.
  std::string data_center = {};

  // How many servers store each key (the replication factor): 1, 3, 5 or 7.
  // With 3 copies one server may fail, and with 5 copies two may fail. A list
  // in `servers` needs at least this many entries. A growing cluster creates
  // more copies as soon as it has enough servers. Until then it tolerates fewer
  // failures; with two servers, the first one must be up.
  //
  // The number is fixed when the cluster is created, so a new server that joins
  // must not set it. If unset, it is the number from the first start in this
  // directory, or 3 in a new directory.
  std::optional<int> copies = std::nullopt;

  // The number of partitions into which the keys are divided to spread them
  // over the servers: a power of two from 64 to 16384. Like `copies`, it is
  // fixed when the cluster is created. If unset, it is the number from the
  // first start in this directory, or 1024 in a new directory.
  std::optional<int> partitions = std::nullopt;

  // Acknowledge a write only when it would survive power loss. If this is
  // false, writes are faster, but each server that loses power may lose its
  // last second of writes. That can be acceptable for a cache.
  bool sync_every_write = true;

  // Allow addresses that other machines can reach, even though `tls` is
  // disabled or allows unencrypted connections. Every program that can connect
  // to the port can then read and write all keys. Use this only in a network
  // where that is acceptable.
  bool trusted_network = false;

  // The options for the database in this server's directory. The database is
  // created if it is missing, regardless of create_if_missing. The comparator
  // must be the default one; expire_after and compaction_filter_factory are
  // ignored. The cluster's log messages also go to info_log.
  Options db = {};

  // Join as a spare, which stores no data until the cluster needs it, and then
  // gets `weight`. SetWeight turns a spare into an ordinary server. Call Leave
  // before you remove its machine.
  bool spare = false;
  ScalingOptions scaling = {};  // When the cluster uses its spares.

  TlsOptions tls = {};  // The encryption of connections between servers.

  // The directory in which this server writes its parts of backups. Its parent
  // directory must exist. Several servers may share one directory. If empty, it
  // is PATH.backups, next to the server's own directory.
  std::string backup_directory = {};

  // The address at which the other servers reach this one, if that differs from
  // `address`: an IP address or a DNS name, and a port. `servers` and `join`
  // may also contain names. A name is resolved at each connection attempt.
  std::string advertise = {};

  // How often the cluster sweeps the partitions in which at least 5% of the
  // records are tombstones of deleted keys; see Sweep. It must be at least one
  // second, or infinite for never. Give all servers the same value.
  absl::Duration sweep_interval = absl::Hours(1);

  // The number, from 1 to 15, by which the Redis clients of `lissomd` servers
  // in this cluster select the eventual database. The calls of this class do
  // not depend on it. It is fixed when the cluster is created, and a server
  // that sets a different number is rejected. If it is unset at that time, all
  // numbers select strong databases. A cluster that was created below feature
  // level 6 keeps the number that its servers use, which is 1 by default.
  std::optional<int> eventual_db = std::nullopt;
};

// Specifies the data from which Cluster::Restore creates a new cluster.
struct RestoreOptions {
  // The parts of one backup, or directories that contain them. Alternatively,
  // the surviving directories of a cluster whose servers have been stopped.
  std::vector<std::string> sources = {};
  // Any word that is the same for all servers of the new cluster, and that no
  // earlier restore has used. It is required if there are several servers.
  std::string id = {};
  // Continue even if a part or a directory is missing, outdated or corrupt.
  // Acknowledged writes may then be missing, and deleted keys may reappear.
  bool accept_loss = false;
};

// The options of a call on keys.
struct CallOptions {
  // A value for r and w: more than half of the copies of a key.
  static constexpr int kQuorum = 0;
  // A value for r and w: all copies of a key.
  static constexpr int kAll = -1;
  // A value for r and w: more than half of the copies in this server's data
  // centre, or of all copies if that data centre has no copy.
  static constexpr int kLocalQuorum = -2;
  // Like kLocalQuorum, but more than half in each data centre that has a copy.
  static constexpr int kEachQuorum = -3;

  // How many copies must answer a read of the eventual database. It is one of
  // the constants, or a number from 1 to ClusterOptions::copies. With 1, a
  // server can answer even if it cannot reach any other. While a growing
  // cluster still has fewer copies than a call requires, that call returns
  // kUnavailable. Calls on strong keys always need a quorum, and reject other
  // values.
  int r = kQuorum;
  // How many copies must have stored a write, with the same rules as `r`. Some
  // writes read first, and then need `r` copies, too.
  int w = kQuorum;

  // For the eventual database, allow only the servers that store the key to
  // answer. If this is false and one of them does not answer in time, another
  // server acts as its fallback. The fallback accepts writes, and delivers them
  // when that server responds again (hinted handoff). Until then, reads may
  // miss those writes.
  //
  // If all calls on a key are strict, and r + w is greater than the number of
  // copies, GetVersions finds every acknowledged write, or the write that
  // replaced it.
  bool strict = false;

  // How long the call may wait for other servers. The call can take longer only
  // if this server's own disk is not responding, or while it waits in the queue
  // of asynchronous calls (see Cluster::Callback).
  absl::Duration timeout = absl::Seconds(2);
};

// The values of a key in the eventual database.
struct Versions {
  // The values, newest first according to the clocks of the servers that
  // received the writes. If there are several, they are siblings. If there are
  // none, the key does not exist.
  std::vector<std::string> values = {};
  // A token that identifies these values, even if there are none. Pass it to
  // the write that replaces them. It contains only letters and digits, and is
  // valid for this key on all servers of the cluster.
  std::string context = {};
};

// The options of Cluster::Scan.
struct ScanOptions {
  // If not empty, the scan visits only the keys whose first {tag} equals this
  // string, without the braces. Such keys are stored together, so the scan
  // reads little else.
  std::string tag = {};
  bool eventual = false;  // Scan the eventual database instead.
  // How long the scan may wait for each page of keys.
  absl::Duration timeout = absl::Seconds(2);
};

class LISSOM_EXPORT Cluster final {
 public:
  // Starts this server, which stores its share of the keys in the directory
  // `path`. The parent directory must exist. Open does not wait for the other
  // servers, unless ClusterOptions::rejoin names this server. It can return any
  // error of DB::Open, and the following ones.
  // kInvalidArgument: the options are invalid, or the directory contains other
  // files.
  // kFailedPrecondition: the address or the directory is in use; or the
  // directory belongs to another server, to a cluster with different options,
  // or to a plain DB.
  // kCancelled: the server has left its cluster.
  // kDataLoss: the directory is corrupt or outdated, has lost keys in a repair,
  // or is a checkpoint. The message says whether to use `rejoin` or Restore.
  // kUnavailable: the server is supposed to rejoin as a new one, but no other
  // server answers.
  static absl::StatusOr<std::unique_ptr<Cluster>> Open(
      const ClusterOptions& options, const std::string& path);

  // Creates the directory `path` for one server of a new cluster that contains
  // the keys from `restore.sources`. Afterwards, start the server with Open and
  // the same options. Each server in ClusterOptions::servers needs its own call
  // with the same sources, and takes only its share of the keys. If `copies` or
  // `partitions` is unset, it keeps the old cluster's value. The new cluster
  // rejects servers and contexts from the old one. Returns a report for the
  // operator.
  //
  // The sources are never modified, and after an error `path` is unchanged too.
  // kFailedPrecondition: acknowledged writes may be missing, and the message
  // says which; or `path` is not empty; or a server is running in a source
  // directory.
  // kInvalidArgument: the sources do not belong together, or the options are
  // invalid.
  // kDataLoss: a source is incomplete. If a source is corrupt instead, the
  // restore uses its intact data.
  static absl::StatusOr<std::string> Restore(const ClusterOptions& options,
                                             const std::string& path,
                                             const RestoreOptions& restore);

  ~Cluster();  // Calls Close(). If that fails, it logs the error.
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  // Stops this server. It remains a member of its cluster, and the other
  // servers continue without it. Close first finishes the calls in progress,
  // and hands the leadership of this server's partitions to other servers.
  // Queued calls get 3 seconds to start, and otherwise fail with kCancelled.
  // Running calls then get 3 seconds to finish, and otherwise fail with
  // kCancelled, or with kUnknown if they had started to write. Close returns
  // once the callbacks of all calls have returned.
  //
  // All later calls return kCancelled. Only Close may be called again, and it
  // then returns the result of the first call. It can return any error of
  // DB::Close.
  // kFailedPrecondition: Close was called from a callback, and did nothing.
  absl::Status Close();

  // Returns the value of a strong key. It never returns kUnknown.
  // kNotFound: the key does not exist.
  // kFailedPrecondition: a Redis client has stored a list, hash, set or sorted
  // set in the key.
  absl::StatusOr<std::string> Get(std::string_view key,
                                  const CallOptions& options = {});
  // Sets the value of a strong key, and removes its expiry.
  absl::Status Put(std::string_view key, std::string_view value,
                   const CallOptions& options = {});
  // Deletes a strong key. It is not an error if the key does not exist.
  absl::Status Delete(std::string_view key, const CallOptions& options = {});

  // Does a Put only if the key has the value `expected` (compare-and-set). With
  // nullopt, the key must not exist. Otherwise it returns false, and writes
  // nothing. This lets a program read a value and change it without losing
  // concurrent writes.
  //
  // If you repeat the call after kUnknown, it may return false because the
  // first call did write the value.
  absl::StatusOr<bool> PutIf(std::string_view key,
                             std::optional<std::string_view> expected,
                             std::string_view value,
                             const CallOptions& options = {});

  // Returns the result of Get for each key, in the order of the keys. The keys
  // are read concurrently, but not as an atomic snapshot. The result is empty
  // only if `keys` is empty, or if there was not enough memory for it.
  std::vector<absl::StatusOr<std::string>> MultiGet(
      const std::vector<std::string_view>& keys,
      const CallOptions& options = {});

  // Puts a key that is deleted after `time_to_live`, measured by the clock of
  // the server that orders the key's writes. The time is rounded up to
  // milliseconds. If it is infinite, this is a plain Put.
  // kInvalidArgument: the time is not positive, or exceeds a million years.
  absl::Status PutWithExpiry(std::string_view key, std::string_view value,
                             absl::Duration time_to_live,
                             const CallOptions& options = {});
  // Returns the time until the key expires, which is infinite if it never does.
  // kNotFound: the key does not exist.
  absl::StatusOr<absl::Duration> TimeToLive(std::string_view key,
                                            const CallOptions& options = {});

  // Adds `amount` to the decimal number that is stored in the key, and returns
  // the sum. A missing key counts as 0. The key keeps its expiry. If you repeat
  // the call after kUnknown, the amount may be added twice.
  // kFailedPrecondition: the value is not a decimal number, or the sum would
  // overflow.
  absl::StatusOr<int64_t> Increment(std::string_view key, int64_t amount = 1,
                                    const CallOptions& options = {});

  // The state of a key, as Cluster::Update passes it to your function.
  struct Entry {
    // The value, or nullopt if the key does not exist or should be deleted.
    std::optional<std::string> value = std::nullopt;
    // The time until the key expires. If it is set to zero or less, the key is
    // deleted.
    absl::Duration time_to_live = absl::InfiniteDuration();
  };
  // Changes an entry for Cluster::Update.
  using UpdateFunction = std::function<absl::Status(Entry& entry)>;

  // Reads the key, lets `function` change the entry, and writes the result, all
  // as one atomic step. If another write intervenes, Update starts over.
  // `function` may therefore be called several times, on this thread, and only
  // the result of its last call is written. If it returns an error, nothing is
  // written, and Update returns that error.
  //
  // After kUnknown, the change was applied once or not at all.
  // kFailedPrecondition: as for Get.
  // kInternal: `function` threw an exception.
  absl::Status Update(std::string_view key, const UpdateFunction& function,
                      const CallOptions& options = {});

  // Receives the result of a function whose name ends in Async. These functions
  // start a call and return immediately, so that one thread can keep many calls
  // in flight. They copy their arguments. Calls that are in flight together may
  // take effect in any order, even on the same key. They do not wait for the
  // server to become ready, and fail with kUnavailable if it is not.
  //
  // About 256 calls run at a time, or fewer if they are large. The others wait
  // in a queue of 256 MiB, in which each call takes 1 KiB in addition to its
  // key and values. If the queue is full, a call fails with kUnavailable. Time
  // in the queue does not count towards the timeout as long as the calls ahead
  // are being answered. If the cluster does not answer, all waiting calls fail
  // after roughly their timeout.
  //
  // `done` receives the result exactly once, even if the cluster is closed. A
  // single library thread runs all callbacks, and also the functions passed to
  // UpdateAsync. `done` runs on the caller's thread only if the call cannot be
  // started. A callback may make further calls, but other callbacks wait while
  // it blocks. It must not destroy the Cluster. Exceptions that it throws are
  // ignored.
  template <typename Result>
  using Callback = std::function<void(Result)>;
  // Starts a Get. See Callback for the rules that apply to all asynchronous
  // functions.
  void GetAsync(std::string_view key,
                const Callback<absl::StatusOr<std::string>>& done,
                const CallOptions& options = {});
  // Starts a Put; see Callback.
  void PutAsync(std::string_view key, std::string_view value,
                const Callback<absl::Status>& done,
                const CallOptions& options = {});
  // Starts a PutWithExpiry; see Callback.
  void PutWithExpiryAsync(std::string_view key, std::string_view value,
                          absl::Duration time_to_live,
                          const Callback<absl::Status>& done,
                          const CallOptions& options = {});
  // Starts a TimeToLive; see Callback.
  void TimeToLiveAsync(std::string_view key,
                       const Callback<absl::StatusOr<absl::Duration>>& done,
                       const CallOptions& options = {});
  // Starts a Delete; see Callback.
  void DeleteAsync(std::string_view key, const Callback<absl::Status>& done,
                   const CallOptions& options = {});
  // Starts a PutIf; see Callback.
  void PutIfAsync(std::string_view key,
                  std::optional<std::string_view> expected,
                  std::string_view value,
                  const Callback<absl::StatusOr<bool>>& done,
                  const CallOptions& options = {});
  // Starts an Increment; see Callback.
  void IncrementAsync(std::string_view key, int64_t amount,
                      const Callback<absl::StatusOr<int64_t>>& done,
                      const CallOptions& options = {});
  // Starts a Cluster::Update. `function` runs on the callback thread.
  void UpdateAsync(std::string_view key, const UpdateFunction& function,
                   const Callback<absl::Status>& done,
                   const CallOptions& options = {});

  // Returns the values of a key in the eventual database. If the key does not
  // exist, the result has no values. It never returns kNotFound or kUnknown.
  absl::StatusOr<Versions> GetVersions(std::string_view key,
                                       const CallOptions& options = {});

  // Puts `value` into the eventual database, replacing the values that
  // `context` identifies. Other values of the key remain. If `context` is
  // nullopt, it replaces all values that the responding copies have. Returns
  // the context for this program's next write to the key, which also covers the
  // new value.
  //
  // The special context "damaged" replaces only this server's copy, and only if
  // that copy is corrupt. Use it for a key that is corrupt on a majority of its
  // servers.
  //
  // If you repeat a call with a context after kUnknown, the key may end up with
  // the new value twice.
  // kInvalidArgument: the context is malformed, or belongs to another key or
  // cluster.
  // kFailedPrecondition: nothing was written, because the key would have more
  // than 64 siblings, including deletions, or more than 32 MiB of values.
  // Reconcile the siblings first.
  absl::StatusOr<std::string> PutVersion(
      std::string_view key, std::string_view value,
      std::optional<std::string_view> context, const CallOptions& options = {});
  // Removes the values that `context` identifies, like PutVersion, but writes
  // no new value. It is not an error if the key does not exist. A deleted key
  // takes a little disk space until the next sweep.
  absl::StatusOr<std::string> DeleteVersions(
      std::string_view key, std::optional<std::string_view> context,
      const CallOptions& options = {});

  // Calls `visit` on this thread for the keys of the whole cluster, in no
  // particular order, until it returns false. `visit` may call other functions
  // of the cluster. A key that exists for the whole duration of the scan is
  // visited exactly once, even while copies are moving. Other keys may or may
  // not be visited.
  // kUnavailable: for some keys, a majority of the servers did not answer, so
  // only some of the keys were visited.
  absl::Status Scan(const std::function<bool(std::string_view key)>& visit,
                    const ScanOptions& options = {});

  // Waits until this server can answer calls. After each start, a server first
  // asks the others whether its directory is up to date. That takes up to 5
  // seconds if one of them is down. At the first start, the server becomes
  // ready only after all servers have connected and created the cluster. Calls
  // on keys also wait for the server to be ready, but no longer than their
  // timeout.
  // kUnavailable: the server is not ready yet, and the message says why. Try
  // again.
  // kDataLoss, kCancelled: the server will never be ready; see the errors of
  // calls on keys.
  absl::Status WaitUntilReady(absl::Duration timeout);

  // Returns the addresses of the servers that this one is not connected to, in
  // the order of their numbers.
  std::vector<std::string> MissingServers() const;

  // Returns this server's view of the cluster, as JSON. The lissomd command
  // LISSOM STATUS shows the same information. The result is "{}" if the cluster
  // is closed. Otherwise it has these fields:
  //   version      the version of the cluster map, which says which server
  //                stores what; each change increments it
  //   server       this server's number, or 0 if it has not joined yet
  //   ready        whether it can answer calls; if not, `problem` says why
  //   settled      whether WaitUntilSettled would return OK, as far as this
  //                server knows; if not, `to_do` lists the remaining work,
  //                unless there is a `problem`
  //   copies       ClusterOptions::copies
  //   partitions   ClusterOptions::partitions
  //   eventual_db  the number by which Redis clients select the eventual
  //                database, or null if all numbers are strong
  //   open_moves   how many copies of partitions are not where they belong
  //   level        the feature level; `level_held_back_by` lists the servers
  //                that keep it from rising
  //   voters       the servers that vote on changes to the cluster
  //   alarms       each has a `name`, a `server` (0 for none), a `text`, and
  //                the recommended action in `advice`
  //   servers      all servers that the cluster has ever had, in order
  // Each server has these fields:
  //   number                the argument for Leave, Replace and SetWeight
  //   address_for_clients   where Redis clients connect, if it runs lissomd
  //   address_for_servers   ClusterOptions::advertise, or else address
  //   data_center, rack, weight
  //   state                 "member", "leaving" or "gone"
  // A server that is not gone also has these fields:
  //   down                  whether no server has heard from it for several
  //                         seconds
  //   connected             whether this server can send to it
  //   link_problem          why it cannot, if that is known
  //   partitions            how many partitions it stores
  //   partitions_to_come    how many of its copies do not count yet, because
  //                         they are still being made, or because there are
  //                         only two servers
  //   report                if there is a recent one: load_percent,
  //                         hottest_percent, disk_percent, data_percent,
  //                         refuses_writes, disk_full, partitions_to_repair,
  //                         damaged_records, unreadable_slots, silent_servers
  //                         and conflicts
  std::string DescribeJson() const;

  // Returns lissomd's status page, for programs that have their own HTTP
  // server. The result is empty if the cluster is closed.
  std::string DescribeHtml() const;
  // Returns lissomd's metrics in the Prometheus text format. Where lissomd
  // counts the commands and errors of Redis clients, these metrics count the
  // calls on keys and their errors. The result is empty if the cluster is
  // closed.
  std::string DescribeMetrics() const;

  // Waits until all data is where it belongs, no server is leaving, and all
  // servers are working and have caught up on the writes that they missed.
  // After that, one more server may fail or be stopped, provided that there are
  // enough servers. The result covers changes that were made earlier on any
  // server, because the call asks the voters before it returns OK. The voters
  // get 2 seconds to answer, even if `timeout` is shorter.
  //
  // The call does not wait for writes that were dropped because a connection
  // between two servers was overloaded. Those reach their server only with the
  // hourly comparison of the copies (anti-entropy).
  // kUnavailable: the cluster has not settled yet. The message says what work
  // remains, which servers are down, and what to do about them. Try again.
  // kDataLoss, kCancelled: waiting will not help; see the errors of calls on
  // keys.
  absl::Status WaitUntilSettled(absl::Duration timeout);

  // Removes the tombstones of deleted keys, and unused vector clock entries,
  // from all servers. Returns when that is done, and when the disk space has
  // been freed in partitions that lost 10% of their records or more. Reads and
  // writes continue. A delete that has not reached all copies yet is left for a
  // later sweep.
  // kUnavailable: a server, a move of data or a backup prevents the sweep, and
  // the message names it; or the sweep did not finish within `timeout`, and may
  // still be running.
  // kDataLoss, kCancelled: as for calls on keys.
  absl::Status Sweep(absl::Duration timeout = absl::Hours(1));

  // Moves a server's data to the other servers, and then removes the server
  // from the cluster. The call is rejected if the server is down, or if too few
  // servers or too little disk space would remain for the copies.
  //
  // Leave, Replace and SetWeight can be called on any server. They return when
  // the cluster has agreed on the change, after 2 seconds at most. The data
  // moves later; see WaitUntilSettled. They also return OK if the change had
  // already been made.
  // kNotFound: the cluster has never had a server with this number.
  // kFailedPrecondition: the change cannot be made now. The message says why,
  // and what to do instead.
  // kUnavailable: the servers did not agree in time. The change may still take
  // effect, and it is safe to repeat the call.
  // kDataLoss, kCancelled: as for calls on keys, except that the change may
  // still take effect.
  absl::Status Leave(int server);

  // Removes a server that is lost together with its data. The other servers
  // make new copies from the remaining ones. The call is rejected if the server
  // is up, if it is the only voter, or if it may have the only copy of some
  // data.
  //
  // If some partitions have no majority without the server, it is replaced only
  // in the other partitions, and DescribeJson shows it as "leaving". Such a
  // partial replacement is rejected if there are no other partitions.
  //
  // If the server is still running and is only cut off from the others,
  // programs that can reach it may read stale values from it when
  // CallOptions::r is less than a quorum. Replace returns the same errors as
  // Cluster::Leave.
  absl::Status Replace(int server);

  // Changes a server's share of the data; see ClusterOptions::weight. If the
  // server is leaving and still has copies, this cancels the leave. It returns
  // the same errors as Cluster::Leave, and one more.
  // kInvalidArgument: `weight` is not a valid weight.
  absl::Status SetWeight(int server, double weight);

  // Makes each server write its part of a backup to NAME/server-N in its
  // ClusterOptions::backup_directory. Together, the parts contain every write
  // that was acknowledged before this call. Reads and writes continue during
  // the backup. A router (a server with weight 0) or a spare need not be up if
  // it has never stored data.
  // kInvalidArgument: `name` does not consist of at most 64 letters, digits,
  // '-', '_' and '.'.
  // kFailedPrecondition: no part was written, because a server is down or is
  // rejecting writes, the name is in use, or another backup is in progress.
  // kAborted: a part is missing. The other parts are removed, which may take
  // another 10 seconds. The message names the server whose part is missing, and
  // any server that has kept its part.
  // kUnavailable: the servers did not agree to start the backup. Try again.
  // kDataLoss, kCancelled: as for calls on keys.
  absl::Status Backup(const std::string& name,
                      absl::Duration timeout = absl::Hours(1));
  // Creates a backup like Backup, but leaves out the servers that are down or
  // are rejecting writes. Returns the servers that were left out and may hold
  // data. If there are any, the backup still contains every acknowledged write
  // to strong keys, but it may lack writes and deletes in the eventual
  // database, and restoring it requires RestoreOptions::accept_loss.
  // kFailedPrecondition: as for Backup, and also if the remaining servers are
  // not a majority for some partition.
  absl::StatusOr<std::vector<int>> BackupMajority(
      const std::string& name, absl::Duration timeout = absl::Hours(1));

  // Reloads the files of ClusterOptions::tls. New connections use the new
  // files. If a certificate authority was removed, all connections are
  // re-established.
  // kInvalidArgument: the files are invalid. The old ones stay in use.
  // kFailedPrecondition: TLS is not enabled on this server.
  absl::Status ReloadCertificates();

 private:
  class Impl;
  explicit Cluster(std::unique_ptr<Impl> impl);

  std::unique_ptr<Impl> impl_;
};

}  // namespace lissom

#endif  // LISSOM_CLUSTER_H_
