// RecordOffers takes the eventual records of a server that is gone, and sends
// the owners those that they lack:
//
//   read a majority of the owners --> decide --> send until a majority has it
//
// A record is merged as it is. No version is made, so rule V1 holds, and a
// repeated offer changes nothing.
//
// A sweep that did not ask that server may have removed the tombstone or the
// clock entry that beats its record (sweeper.h). So the owners get a version
// that they do not know only in two cases:
//
// - The partition has had no such sweep.
// - It is the record's only version, and replaces a value that an owner still
//   has. By rule T1, no sweep has then removed anything that knew the version.
//
// A decision holds for one epoch. A sweep begins a new one, in which earlier
// messages are ignored (S1) and the offer begins again.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_EVENTUAL_RECORD_OFFERS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_EVENTUAL_RECORD_OFFERS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/eventual/copy_calls.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

// Returns the call that offers `record`, which is in its stored form. Its
// server has taken part in all sweeps up to `last_epoch`. nullopt: the record
// cannot be trusted, and is only compared.
Call OfferCall(std::string_view key, std::string_view record,
               std::optional<Epoch> last_epoch);

// Reply::number of that call. kRefused: the record is damaged, or the owners
// may lack a write of it and must not get it.
enum class OfferResult : uint8_t { kNotNeeded, kTaken, kRefused };

class RecordOffers {
 public:
  // The arguments must outlive this object.
  RecordOffers(CopyCalls& copies, Turn& turn) : copies_(copies), turn_(turn) {}

  // Answers the client's OfferCall. After an error it may be repeated.
  void Begin(PartitionNumber partition, CallId id, const ClientCall& request);
  // The map has changed. Call this before CopyCalls::Adopt, which would send
  // the records again under the new epoch.
  void Adopt(const Map& before);

 private:
  struct Offer {
    PartitionNumber partition = 0;
    std::string key;
    VersionedRecord record;
    std::optional<Epoch> last_epoch;
    CallId asked;  // The request in flight.
    Timers::Id expiry = {};
  };

  // An empty record reads the copies. Any other ends the offer when a majority
  // has it, or at once if it has a value and too many disks are full.
  void Send(CallId id, VersionedRecord record);
  // False: it needs more answers.
  bool Decide(CallId id, const CopyAnswers& answers);
  void End(CallId id, absl::StatusOr<Reply> reply);

  CopyCalls& copies_;
  Turn& turn_;
  std::map<CallId, Offer> offers_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_EVENTUAL_RECORD_OFFERS_H_
