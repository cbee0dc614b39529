// DbMutex is "the database's mutex", which all parts of a writable database
// share (db/jobs/db_state.h).
//
// Clang's -Wthread-safety identifies locks by the expressions that name them.
// It cannot know that the references of two parts lead to the same mutex. So
// for the analysis every DbMutex has one name, db_mutex, whichever reference
// locks it. The analysis therefore cannot tell two databases from each other.
//
// The analysis takes a lambda for a function that holds no lock. Mark a lambda
// LISSOM_DB_LOCKED if it runs at once, like the condition of a wait. In one
// that is stored, or given to Quietly, call AssertHeld, which checks at run
// time.
#ifndef LISSOM_DB_DB_MUTEX_H_
#define LISSOM_DB_DB_MUTEX_H_

#include "util/threads/mutex.h"

// The caller of the function must hold the database's mutex, or must not.
#define LISSOM_DB_LOCKED ABSL_EXCLUSIVE_LOCKS_REQUIRED(db_mutex)
#define LISSOM_DB_UNLOCKED ABSL_LOCKS_EXCLUDED(db_mutex)

namespace lissom {

extern Mutex db_mutex;  // Only for annotations: it is defined nowhere.

class DbMutex {
 public:
  // NOLINTNEXTLINE(google-explicit-constructor): it is used like a Mutex.
  operator Mutex&() ABSL_LOCK_RETURNED(db_mutex) { return mu_; }
  void AssertHeld() const ABSL_ASSERT_EXCLUSIVE_LOCK(db_mutex) {
    mu_.AssertHeld();
  }

 private:
  Mutex mu_;
};

}  // namespace lissom

#endif  // LISSOM_DB_DB_MUTEX_H_
