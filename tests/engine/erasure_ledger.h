// ErasureLedger knows in which kinds of storage each secret (secret_search.h)
// may still be. It states what CompactRange promises:
//
// - Any call erases from the tables and the blob files what was
//   deleted, was overwritten or had expired in its range before the call.
// - A *thorough* call, which has no bounds or has rewrite_last_level, also
//   erases that from all other storage.
// - If several keys shared a secret, it is enough that calls have erased all of
//   them, and that the last call is thorough.
//
// A snapshot holds what it sees, and everything that has changed since it was
// taken. What it has kept from a call must be erased after its release. The
// operands of a value count as live until the value is replaced.
//
// Thread-compatible.
#ifndef LISSOM_TESTS_ENGINE_ERASURE_LEDGER_H_
#define LISSOM_TESTS_ENGINE_ERASURE_LEDGER_H_

#include <algorithm>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/engine/model.h"
#include "tests/engine/secret_search.h"
#include "tests/support/operations/batch_changes.h"
#include "util/strings.h"

namespace lissom::model {

// The arguments of a call of CompactRange.
struct RangeCall {
  size_t family = 0;
  std::optional<std::string> begin = std::nullopt;
  std::optional<std::string> end = std::nullopt;  // Inclusive.
  bool rewrite_last_level = false;

  bool IsThorough() const {
    return rewrite_last_level || (!begin.has_value() && !end.has_value());
  }
  std::string ToString() const {
    return absl::StrCat("CompactRange of ", kFamilies[family].name, " from ",
                        Escape(begin.value_or("the start")), " to ",
                        Escape(end.value_or("the end")),
                        rewrite_last_level ? " with rewrite_last_level" : "");
  }
};

class ErasureLedger {
 public:
  // The model is borrowed.
  explicit ErasureLedger(const Model& model) : model_(model) {}

  // The change is part of the model's next write.
  void NoteChange(const BatchChange& change) {
    const bool is_range = change.kind == BatchChange::Kind::kRangeDelete;
    const std::string& last = is_range ? change.value : change.key;
    const Part key_part = is_range ? Part::kBound : Part::kKey;
    const Part value_part = is_range ? Part::kBound : Part::kValue;
    for (const Secret secret : SecretsIn(change.key)) {
      Note(change, {.secret = secret, .part = key_part, .last = last});
    }
    for (const Secret secret : SecretsIn(change.value)) {
      Note(change, {.secret = secret, .part = value_part, .last = last});
    }
  }

  // The call has returned OK. `start` is the model's sequence when the call
  // began. `horizon` is that of the oldest snapshot, or else `start`.
  void NoteCall(const RangeCall& call, uint64_t start, uint64_t horizon) {
    const KeyOrder before = model_.order(call.family);
    Storages left;
    if (!call.IsThorough()) {
      left.set().reset(Bit(Storage::kTable)).reset(Bit(Storage::kBlobFile));
      left.reset(Bit(Storage::kCopiedFile)).reset(Bit(Storage::kAdoptedWal));
    }
    std::unordered_set<Secret> erased_everywhere;
    for (auto& [key, copies] : CopiesIn(call.family)) {
      if (call.begin.has_value() && before(key, *call.begin)) continue;
      const auto seen = model_.SourcesOf(call.family, key, horizon);
      const auto current = model_.SourcesOf(call.family, key, start);
      for (Copy& copy : copies) {
        if (call.end.has_value() && before(*call.end, copy.last)) continue;
        if (copy.write <= start && !IsLive(copy, current))
          copy.after_release &= left;
        if (copy.write > horizon || IsLive(copy, seen)) continue;
        copy.allowed &= left;
        if (call.IsThorough()) erased_everywhere.insert(copy.secret);
      }
    }
    Recount(erased_everywhere);
  }

  // All snapshots have ended, and the background work has finished since.
  void NoteRelease() {
    for (auto& [family, keys] : copies_) {
      for (auto& [key, copies] : keys) {
        for (Copy& copy : copies) copy.allowed &= copy.after_release;
      }
    }
    Recount({});
  }

  // Returns the secrets that no storage may have.
  std::unordered_set<Secret> Erased() {
    Recount({});
    std::unordered_set<Secret> erased;
    for (const auto& [secret, known] : secrets_) {
      if (known.allowed.none()) erased.insert(secret);
    }
    return erased;
  }

  // Returns false if the secret must not be in that storage. Requires: no
  // change was noted since the last call.
  bool Allows(const Finding& finding) const {
    const auto it = secrets_.find(finding.secret);
    // Other bytes may look like a secret.
    return it == secrets_.end() || it->second.allowed[Bit(finding.storage)];
  }
  // Says where a secret was written last, for a failure message.
  std::string Describe(Secret secret) const {
    const Known& known = secrets_.at(secret);
    return absl::StrCat(
        TextOfSecret(secret), ", which write ", known.write, " had in ",
        known.part == Part::kKey     ? "the key "
        : known.part == Part::kValue ? "the value of "
                                     : "a bound of the range delete from ",
        Escape(known.key), " in ", kFamilies[known.family].name);
  }

 private:
  using Storages = std::bitset<kStorageNames.size()>;
  enum class Part : uint8_t { kKey, kValue, kBound };

  // One use of a secret: under one key, or in one range delete.
  struct Copy {
    Secret secret;
    Part part;
    std::string last;    // The key, or the end of the range delete.
    uint64_t write = 0;  // The last write that had it.
    Storages allowed = Storages().set();
    Storages after_release = Storages().set();
  };
  using Copies = std::map<std::string, std::vector<Copy>, KeyOrder>;

  struct Known {
    size_t family;
    std::string key;
    Part part;
    uint64_t write;
    Storages allowed = {};  // By any of its copies.
  };

  static size_t Bit(Storage storage) { return static_cast<size_t>(storage); }

  static bool IsLive(const Copy& copy, std::span<const Change> sources) {
    if (copy.part == Part::kBound) return false;
    if (copy.part == Part::kKey) return !sources.empty();
    const std::string text = TextOfSecret(copy.secret);
    return std::ranges::any_of(sources, [&](const Change& source) {
      return source.value.find(text) != std::string::npos;
    });
  }

  Copies& CopiesIn(size_t family) {
    return copies_.try_emplace(family, model_.order(family)).first->second;
  }

  void Note(const BatchChange& change, Copy copy) {
    copy.write = model_.now() + 1;
    secrets_.insert_or_assign(
        copy.secret, Known{change.family, change.key, copy.part, copy.write});
    std::vector<Copy>& copies = CopiesIn(change.family)[change.key];
    std::erase_if(copies, [&](const Copy& old) {
      return old.secret == copy.secret && old.part == copy.part &&
             old.last == copy.last;
    });
    copies.push_back(std::move(copy));
  }

  void Recount(const std::unordered_set<Secret>& erased_everywhere) {
    for (auto& [secret, known] : secrets_) known.allowed.reset();
    for (auto& [family, keys] : copies_) {
      for (auto& [key, copies] : keys) {
        for (Copy& copy : copies) {
          if (!copy.allowed[Bit(Storage::kTable)] &&
              erased_everywhere.contains(copy.secret)) {
            copy.allowed.reset();
          }
          secrets_.at(copy.secret).allowed |= copy.allowed;
        }
        std::erase_if(copies,
                      [](const Copy& copy) { return copy.allowed.none(); });
      }
    }
  }

  const Model& model_;
  std::map<size_t, Copies> copies_;  // By column family.
  std::unordered_map<Secret, Known> secrets_;
};

}  // namespace lissom::model

#endif  // LISSOM_TESTS_ENGINE_ERASURE_LEDGER_H_
