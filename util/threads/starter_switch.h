// A switch for test programs that must not start any thread. Without a
// ThreadStarter, a pool starts its first thread only when it gets a task.
#ifndef LISSOM_UTIL_THREADS_STARTER_SWITCH_H_
#define LISSOM_UTIL_THREADS_STARTER_SWITCH_H_

namespace lissom {

// Written only before the first pool exists.
inline constinit bool pools_have_starters = true;

}  // namespace lissom

#endif  // LISSOM_UTIL_THREADS_STARTER_SWITCH_H_
