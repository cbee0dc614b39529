#include "src/distributed/cluster/controller/address_book.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/map/change.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::cluster {

void AddressBook::SetMap(std::shared_ptr<const Map> map, ServerNumber self) {
  map_ = std::move(map);
  self_ = self;
  UpdateServers();
}

// The own address comes last, so that no link ever goes there.
void AddressBook::UpdateServers() {
  std::vector<Server> servers = map_->servers;
  for (const auto& [server, address] : said_) {
    SetAddress(server, address, &servers);
  }
  for (const auto& [server, offer] : offers_) {
    SetAddress(server, offer.address, &servers);
  }
  if (!options_.address.empty()) SetAddress(self_, options_.address, &servers);
  servers_ = std::move(servers);
}

std::vector<Server> AddressBook::Links() const {
  if (!only_asked_.empty()) return {{.number = 0, .address = only_asked_}};
  std::vector<Server> links;
  for (const Server& server : servers_) {
    if (IsOther(server)) links.push_back(server);
  }
  if (!contact_.empty()) links.push_back({.number = 0, .address = contact_});
  return links;
}

void AddressBook::Step(absl::Duration now) {
  constexpr absl::Duration kTimeToAnswer = absl::Seconds(1);
  if (map_ == nullptr || now < next_contact_) return;
  next_contact_ = now + kTimeToAnswer;
  const auto has_ended = [now](const auto& offer) {
    return now - offer.second.renewed > HeartbeatTable::kSilence;
  };
  if (std::erase_if(offers_, has_ended) > 0) {
    UpdateServers();
    ++changes_;
  }
  if (std::string next = NextContact(); next != contact_) {
    contact_ = std::move(next);
    ++changes_;
  }
}

// The address of a known server gets handshakes anyway, and that of a server
// that is gone may belong to another cluster by now.
std::string AddressBook::NextContact() {
  const auto is_missing = [this](const Server& server) {
    return IsOther(server) && !said_.contains(server.number) &&
           !offers_.contains(server.number);
  };
  if (map_->cluster == 0 ||
      std::none_of(servers_.begin(), servers_.end(), is_missing)) {
    return "";
  }
  const std::vector<std::string>& contacts = options_.contacts;
  for (size_t left = contacts.size(); left > 0; --left) {
    const std::string& contact = contacts[contacts_tried_++ % contacts.size()];
    const auto is_there = [&](const Server& server) {
      return server.address == contact;
    };
    if (std::none_of(servers_.begin(), servers_.end(), is_there)) {
      return contact;
    }
  }
  return "";
}

// --- Handshakes --------------------------------------------------------------

void AddressBook::AddOwnAddress(Hello* hello) const {
  if (map_ == nullptr || map_->cluster == 0) return;
  hello->address = options_.address;
  hello->is_waiting = is_waiting();
}

absl::Status AddressBook::Take(const Hello& peer,
                               const HeartbeatTable& heartbeats,
                               absl::Duration now) {
  if (peer.address.empty()) return absl::OkStatus();
  const ServerNumber wanted = peer.wanted.value_or(self_);
  if (wanted == self_) {
    accepted_by_.Insert(peer.server);
    first_accepted_ = std::min(first_accepted_, now);
  }
  const size_t row = peer.server - 1;
  const bool is_old =
      row >= peer.heartbeats.newest.size() ||
      peer.heartbeats.newest[row] < heartbeats.Known().newest[row];
  if (is_old && peer.is_waiting) {
    return absl::OutOfRangeError(absl::StrCat(
        "the directory of server ", peer.server, " at ", peer.address,
        " is an old copy: server ", self_,
        " has heard a later heartbeat of server ", peer.server,
        ", which was at ", servers_[row].address,
        ". Use the directory that it had there. If that is lost, start it with "
        "--rejoin ",
        peer.server));
  }
  LISSOM_RETURN_IF_ERROR(CheckNewAddress(peer, heartbeats, now));
  // A server that works may seem old because its heartbeat has overtaken its
  // handshake. If it is old, its new link closes that of the true server, whose
  // next handshake corrects the address.
  if (!is_old || wanted == self_) Note(peer, now);
  if (wanted != self_ && wanted != 0) {
    return absl::FailedPreconditionError(
        absl::StrCat("server ", self_, " is at the address of server ", wanted,
                     ", ", options_.address));
  }
  if (wanted == self_ && !peer.is_waiting) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(
      "server ", self_, " has noted the address of server ", peer.server));
}

absl::Status AddressBook::CheckNewAddress(const Hello& peer,
                                          const HeartbeatTable& heartbeats,
                                          absl::Duration now) const {
  const std::string& known = servers_[peer.server - 1].address;
  if (peer.address == known) return absl::OkStatus();
  const std::vector<ServerNumber> down = heartbeats.Down(now);
  // A server that works has been accepted by others, and has its own heartbeat.
  const auto objects = [&](ServerNumber server) {
    return peer.is_waiting &&
           (!Contains(down, server) || offers_.contains(server));
  };
  if (objects(peer.server)) {
    return absl::AlreadyExistsError(absl::StrCat(
        "server ", peer.server, " may still run at ", known,
        ", and must be silent there for 5 seconds before it is accepted at ",
        peer.address, ". Never start two servers with copies of a directory"));
  }
  for (const Server& server : servers_) {
    if (server.address == peer.address &&
        server.state != Server::State::kGone &&
        (server.number == self_ || objects(server.number))) {
      return absl::AlreadyExistsError(absl::StrCat(
          "server ", peer.server, " cannot have the address ", peer.address,
          " while server ", server.number, " may still run there"));
    }
  }
  return absl::OkStatus();
}

void AddressBook::Note(const Hello& peer, absl::Duration now) {
  if (peer.is_waiting) {
    offers_[peer.server] = {.address = peer.address, .renewed = now};
  } else {
    std::erase_if(offers_, [&](const auto& offer) {
      return offer.first == peer.server || offer.second.address == peer.address;
    });
    std::erase_if(
        said_, [&](const auto& said) { return said.second == peer.address; });
    said_[peer.server] = peer.address;
  }
  if (servers_[peer.server - 1].address == peer.address) return;
  UpdateServers();
  ++changes_;
}

// --- This server has moved ---------------------------------------------------

// Those that have accepted the address go on sending handshakes to it.
void AddressBook::TakeRefusal(const absl::Status& why) {
  if (!absl::IsAlreadyExists(why)) return;
  accepted_by_ = {};
  first_accepted_ = absl::InfiniteDuration();
  objection_ = PrintableText(ToStd(why.message()));
}

bool AddressBook::is_waiting() const {
  return !has_begun_ && !options_.address.empty() && map_ != nullptr &&
         map_->cluster != 0 &&
         map_->servers[self_ - 1].address != options_.address;
}

bool AddressBook::MayBegin(absl::Duration now,
                           absl::Duration handshake_time) const {
  return now >= first_accepted_ + handshake_time ||
         std::all_of(
             servers_.begin(), servers_.end(), [this](const auto& each) {
               return !IsOther(each) || accepted_by_.Contains(each.number);
             });
}

std::string AddressBook::WhyWaiting() const {
  const bool has_objection = accepted_by_.empty() && !objection_.empty();
  return absl::StrCat("server ", self_, " has moved to ", options_.address,
                      ", and waits for the others to accept that",
                      has_objection ? absl::StrCat(": ", objection_) : "");
}

}  // namespace lissom::cluster
