// GivenOptions keeps the options as the user has passed them to Open, without
// those of single column families. An open database replaces some of them by
// objects of its own, such as the file system, which GetOptions must not
// return.
//
// Threads: immutable.
#ifndef LISSOM_DB_OPTIONS_GIVEN_OPTIONS_H_
#define LISSOM_DB_OPTIONS_GIVEN_OPTIONS_H_

#include <memory>

#include "lissom/executor.h"
#include "lissom/options.h"

namespace lissom {

class GivenOptions {
 public:
  explicit GivenOptions(Options given);

  Options Get() const;
  // The same with the sizes of `sized`, in which all are set.
  Options WithSizesOf(const Options& sized) const;

 private:
  Options options_;
  // Not owned: the database decides when the threads of an executor end.
  std::weak_ptr<Executor> executor_;
};

}  // namespace lissom

#endif  // LISSOM_DB_OPTIONS_GIVEN_OPTIONS_H_
