// Sync points are named places in the code where a test can run a function of
// its own, to stop a thread there or to run two threads in a certain order.
//
//   SyncPoints::Set("Flush:BeforeInstall", [&] { ... });
//   ... LISSOM_SYNC_POINT("Flush:BeforeInstall") in the source ...
//
// Without LISSOM_CHECKS they do nothing. Tests must clear what they set.
#ifndef LISSOM_UTIL_THREADS_SYNC_POINT_H_
#define LISSOM_UTIL_THREADS_SYNC_POINT_H_

#ifdef LISSOM_CHECKS

#include <functional>
#include <string>

namespace lissom {

class SyncPoints {
 public:
  // `action` runs on each thread that passes the point. The thread may hold
  // locks of ours there: see the source. Thread-safe.
  static void Set(const std::string& point, std::function<void()> action);
  static void ClearAll();
  static void Pass(const char* point);
};

}  // namespace lissom

#define LISSOM_SYNC_POINT(name) ::lissom::SyncPoints::Pass(name)
#else
#define LISSOM_SYNC_POINT(name) static_cast<void>(0)
#endif

#endif  // LISSOM_UTIL_THREADS_SYNC_POINT_H_
