// While a RaisingSmallJobs lives, the small tables of a test get common
// sequences as large ones do (db/history/raised_sequences.h).
#ifndef LISSOM_TESTS_SUPPORT_RAISING_SMALL_JOBS_H_
#define LISSOM_TESTS_SUPPORT_RAISING_SMALL_JOBS_H_

#include "db/history/raised_sequences.h"

namespace lissom {

struct [[maybe_unused]] RaisingSmallJobs {
#ifdef LISSOM_CHECKS
  RaisingSmallJobs() { small_jobs_raise_sequences = true; }
  ~RaisingSmallJobs() { small_jobs_raise_sequences = false; }
#endif
};

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_RAISING_SMALL_JOBS_H_
