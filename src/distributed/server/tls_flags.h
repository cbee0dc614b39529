// What the flags of lissomd about TLS mean.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_TLS_FLAGS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_TLS_FLAGS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/distributed/server/lissomd_flags.h"
#include "src/distributed/server/lissomd_options.h"

namespace lissom::server {

// Does not read the files. kInvalidArgument: the flags contradict each other.
absl::Status ParseTls(const Flags& flags, LissomdOptions* options);

// Runs --make-certificates, and returns the paths that it has created, one on
// each line. The errors are those of net::MakeCertificates.
absl::StatusOr<std::string> RunMakeCertificates(const Flags& flags);

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_TLS_FLAGS_H_
