#include "src/distributed/types/excerpt.h"

#include <bitset>
#include <cstddef>
#include <optional>
#include <utility>

#include "util/hash.h"

namespace lissom::commands {
namespace {

// Tells quickly whether a name is among some.
class NameSet {
 public:
  explicit NameSet(Arguments names) : lookup_(names) {
    for (const std::string_view name : names) filter_.set(BitOf(name));
  }
  bool Contains(std::string_view name) const {
    if (!filter_[BitOf(name)]) return false;
    const size_t index = lookup_.IndexOf(name);
    return index < lookup_.slots().size() &&
           lookup_.slots()[index].name == name;
  }

 private:
  static constexpr size_t kBits = size_t{1} << 16;
  static size_t BitOf(std::string_view name) { return Hash64(name) % kBits; }

  const Lookup lookup_;
  std::bitset<kBits> filter_;
};

}  // namespace

bool Excerpt::Suits(const Command& command, ValueType type) {
  if (type == ValueType::kHash) return command.Has(kNamesFields);
  if (type == ValueType::kSet) return command.Has(kNamesMembers);
  return type == ValueType::kSortedSet && command.Has(kNamesScores);
}

size_t Excerpt::MaxGrowth(const Command& command, Arguments args) {
  constexpr size_t kLengthsOrNumber = 32;
  constexpr size_t kLongestFloat = 5120;
  if (command.only_reads()) return 0;
  size_t bytes = command.Has(kStoresFloat) ? kLongestFloat : 0;
  for (const std::string_view argument : args.subspan(2)) {
    bytes += argument.size() + kLengthsOrNumber;
  }
  return bytes;
}

std::unique_ptr<Excerpt> Excerpt::Of(Key& whole, Arguments names) {
  std::string error;
  Writer out(&error);
  Collection all(whole.type(), whole, out);
  if (!all.Open()) return nullptr;
  const NameSet named(names);
  std::vector<Entry> taken;
  std::optional<Entry> marker;
  for (const Entry& entry : all.Entries()) {
    if (all.damaged()) return nullptr;
    if (!named.Contains(entry.name)) {
      if (marker.has_value()) continue;
      marker = entry;
      if (all.type() == ValueType::kHash) continue;
    }
    taken.push_back(entry);
  }
  if (!marker.has_value()) return nullptr;
  return std::unique_ptr<Excerpt>(
      new Excerpt(whole, std::move(taken), *marker));
}

Excerpt::Excerpt(Key& whole, std::vector<Entry> taken, const Entry& marker)
    : whole_(whole),
      type_(whole.type()),
      taken_(std::move(taken)),
      marker_(marker),
      bytes_(Encode()),
      key_({.value = bytes_, .expiry_ms = whole.expiry_ms(), .type = type_},
           whole.context()) {}

std::string Excerpt::Encode() const {
  std::string error;
  Writer out(&error);
  Key key({}, {});
  Collection part(type_, key, out);
  Editor editor(part);
  for (const Entry& entry : taken_) editor.Insert(0, entry.name, entry.value);
  if (type_ == ValueType::kHash) editor.Insert(0, marker_.name, marker_.value);
  editor.Commit();
  return std::move(key).ToRecord().value.value_or("");
}

// Of has read all entries, so none of these steps finds damage.
void Excerpt::PutBack() {
  if (!key_.changed()) return;
  if (!key_.exists()) return whole_.Delete();
  std::string error;
  Writer out(&error);
  Collection part(type_, key_, out);
  Collection all(type_, whole_, out);
  if (!part.Open() || !all.Open()) return;
  Editor editor(all);
  if (type_ == ValueType::kHash) {
    MergeFields(part, editor);
  } else {
    MergeInOrder(part, all, editor);
  }
  editor.Commit();
  whole_.Edit(type_);  // It was written, even if it is as before.
  if (key_.expiry_ms() != whole_.expiry_ms()) {
    whole_.SetExpiry(key_.expiry_ms());
  }
}

void Excerpt::MergeFields(Collection& part, Editor& editor) const {
  auto old = taken_.begin();
  bool is_added = false;
  for (const Entry& entry : part.Entries()) {
    while (old != taken_.end() && old->name != entry.name) {
      editor.Remove(*old++);
    }
    if (old != taken_.end()) {
      editor.Replace(*old++, entry.name, entry.value);
    } else if (std::exchange(is_added, true)) {  // The first is the marker.
      editor.Insert(editor.end(), entry.name, entry.value);
    }
  }
}

void Excerpt::MergeInOrder(Collection& part, Collection& all,
                           Editor& editor) const {
  const auto is_before = [this](const Entry& a, const Entry& b) {
    return type_ == ValueType::kSet
               ? IsBeforeInSet(a.name, b.name)
               : ScoredName{a.score(), a.name} < ScoredName{b.score(), b.name};
  };
  auto old = taken_.begin();
  Collection::Walk next = part.Entries();
  for (const Entry& entry : all.Entries()) {
    if (!(next != next.end()) && old == taken_.end()) break;
    for (; next != next.end() && is_before(*next, entry); ++next) {
      editor.Insert(entry.begin, (*next).name, (*next).value);
    }
    if (old != taken_.end() && old->begin == entry.begin) editor.Remove(*old++);
  }
  for (; next != next.end(); ++next) {
    editor.Insert(editor.end(), (*next).name, (*next).value);
  }
}

}  // namespace lissom::commands
