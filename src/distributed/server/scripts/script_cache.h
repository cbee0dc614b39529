// ScriptCache keeps scripts for EVALSHA. When it is full, it drops those that
// were not used for the longest time, and their clients get NOSCRIPT. Scripts
// of SCRIPT LOAD have their own room, so that a client that sends a new text
// with each EVAL cannot displace them.
//
// Threads: thread-safe.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_SCRIPT_CACHE_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_SCRIPT_CACHE_H_

#include <cstddef>
#include <list>
#include <map>
#include <memory>
#include <string_view>

#include "src/distributed/server/scripts/script.h"
#include "util/threads/mutex.h"

namespace lissom::scripts {

class ScriptCache {
 public:
  // Each of the two kinds may take `max_bytes`.
  explicit ScriptCache(size_t max_bytes = size_t{16} << 20)
      : max_bytes_(max_bytes) {}

  void Add(const std::shared_ptr<const Script>& script, bool is_loaded);
  // `sha` is in lower case. Null: there is no such script.
  std::shared_ptr<const Script> Find(std::string_view sha);
  void Remove(std::string_view sha);
  void Clear();

 private:
  using Scripts = std::list<std::shared_ptr<const Script>>;
  struct Kind {
    Scripts scripts;  // The last one was used last.
    size_t bytes = 0;
  };
  struct Place {
    Kind* kind = nullptr;
    Scripts::iterator script;
  };

  void Erase(std::string_view sha) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const size_t max_bytes_;
  Mutex mu_;
  Kind loaded_ ABSL_GUARDED_BY(mu_);
  Kind evaluated_ ABSL_GUARDED_BY(mu_);
  // The names point into the scripts.
  std::map<std::string_view, Place> places_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom::scripts

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_SCRIPT_CACHE_H_
