// Servers with TLS as programs embed them.
#include <memory>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/cluster.h"
#include "lissom/testing/memory_file_system.h"
#include "src/distributed/member/ask_others.h"
#include "tests/src/distributed/cluster/map/created_map.h"
#include "tests/src/distributed/member/await.h"
#include "tests/src/distributed/member/reserved_port.h"
#include "tests/src/distributed/net/tls/test_certificates.h"

namespace lissom::cluster_tls_test {
namespace {

std::unique_ptr<Cluster> Open(const ReservedPort& port, const std::string& tls,
                              const std::string& join = "") {
  ClusterOptions options = {.address = port.address(), .join = join};
  if (join.empty()) {
    options.partitions = 64;
  } else {
    options.weight = 0;
  }
  options.db.file_system = std::make_shared<MemoryFileSystem>();
  options.tls.directory = tls;
  return Cluster::Open(options, "/db").value();
}

TEST(ClusterTls, OpenLinksEndWhenTheirAuthorityIsRemoved) {
  net::TestCertificates files;
  const std::string of_one = files.Make();
  const std::string of_two = files.Make("other");
  net::AddAuthority(of_one, of_two);
  net::AddAuthority(of_two, of_one);
  const ReservedPort first("127.0.0.1");
  const ReservedPort second("127.0.0.1");
  const auto one = Open(first, of_one);
  const auto two = Open(second, of_two, first.address());
  ASSERT_TRUE(Await([&] { return two->Put("otter", "fed").ok(); }));
  ASSERT_TRUE(Await([&] { return one->MissingServers().empty(); }));

  net::CopyFile("ca.crt", files.path() + "/ours", of_one);
  ASSERT_EQ(one->ReloadCertificates(), absl::OkStatus());
  EXPECT_TRUE(Await([&] {
    return !one->MissingServers().empty() && !two->MissingServers().empty();
  }));
}

TEST(ClusterTls, AServerThatComesBackAsksWithTls) {
  net::TestCertificates files;
  const ReservedPort port("127.0.0.1");
  const auto other = Open(port, files.Make());
  const absl::Status answer = AskOthers({.server = 2,
                                         .known = cluster::CreatedMap(3),
                                         .through = {port.address()},
                                         .tls = {.directory = files.Make()}},
                                        kDeadline);
  EXPECT_THAT(answer.message(), testing::HasSubstr("another cluster"));
}

}  // namespace
}  // namespace lissom::cluster_tls_test
