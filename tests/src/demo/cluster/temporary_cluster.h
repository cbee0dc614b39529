// Where the clusters of these tests listen, and keep their files.
#ifndef LISSOM_TESTS_SRC_DEMO_CLUSTER_TEMPORARY_CLUSTER_H_
#define LISSOM_TESTS_SRC_DEMO_CLUSTER_TEMPORARY_CLUSTER_H_

#include <unistd.h>

#include <cstdint>
#include <filesystem>
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "src/demo/cluster/local_cluster.h"
#include "src/distributed/net/sockets/numeric_address.h"
#include "tests/src/distributed/server/test_client.h"
#include "tests/support/temporary_directory.h"

namespace lissom::tools {

// A server that is alone, at an address of this test.
inline LocalCluster::Options OneServer(const TemporaryDirectory& directory,
                                       uint16_t port) {
  return {.lissomd = LISSOMD_PROGRAM,
          .directory = directory.path(),
          .first = {.host = server::OwnAddress(), .port = port},
          .servers = 1};
}

}  // namespace lissom::tools

#endif  // LISSOM_TESTS_SRC_DEMO_CLUSTER_TEMPORARY_CLUSTER_H_
