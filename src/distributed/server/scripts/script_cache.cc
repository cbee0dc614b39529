#include "src/distributed/server/scripts/script_cache.h"

namespace lissom::scripts {
namespace {

size_t CachedBytes(const Script& script) { return script.code.size() + 320; }

}  // namespace

void ScriptCache::Add(const std::shared_ptr<const Script>& script,
                      bool is_loaded) {
  Scripts added = {script};
  MutexLock lock(mu_);
  const auto known = places_.find(script->sha);
  const bool was_loaded =
      known != places_.end() && known->second.kind == &loaded_;
  Kind& kind = is_loaded || was_loaded ? loaded_ : evaluated_;
  Erase(script->sha);
  places_[script->sha] = {.kind = &kind, .script = added.begin()};
  kind.scripts.splice(kind.scripts.end(), added);
  kind.bytes += CachedBytes(*script);
  while (kind.bytes > max_bytes_) Erase(kind.scripts.front()->sha);
}

std::shared_ptr<const Script> ScriptCache::Find(std::string_view sha) {
  MutexLock lock(mu_);
  const auto found = places_.find(sha);
  if (found == places_.end()) return nullptr;
  Scripts& scripts = found->second.kind->scripts;
  scripts.splice(scripts.end(), scripts, found->second.script);
  return scripts.back();
}

void ScriptCache::Remove(std::string_view sha) {
  MutexLock lock(mu_);
  Erase(sha);
}

void ScriptCache::Clear() {
  MutexLock lock(mu_);
  places_.clear();
  loaded_ = {};
  evaluated_ = {};
}

void ScriptCache::Erase(std::string_view sha) {
  const auto found = places_.find(sha);
  if (found == places_.end()) return;
  const Place place = found->second;
  places_.erase(found);
  place.kind->bytes -= CachedBytes(**place.script);
  place.kind->scripts.erase(place.script);
}

}  // namespace lissom::scripts
