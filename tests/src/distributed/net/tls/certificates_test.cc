#include "src/distributed/net/tls/certificates.h"

#include <openssl/x509v3.h>

#include <filesystem>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/net/tls/openssl.h"
#include "tests/src/distributed/net/tls/test_certificates.h"

namespace lissom::net::certificates_test {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

class CertificatesTest : public testing::Test {
 protected:
  absl::Status Make(const std::vector<std::vector<std::string>>& servers) {
    return MakeCertificates({.directory = directory_,
                             .servers = servers,
                             .now = absl::Now()})
        .status();
  }

  const TemporaryDirectory files_{"certificates_test"};
  const std::string directory_ = files_.path() + "/tls";
};

TEST_F(CertificatesTest, HaveTheNamesOfTheServerAndPrivateKeys) {
  ASSERT_EQ(Make({{"db1", "10.0.0.1", "*.db.example"}}), absl::OkStatus());
  const auto chain = ReadCertificates(directory_ + "/db1/tls.crt").value();
  X509* const own = chain[0].get();
  for (const char* const name : {"db1", "a.db.example", "localhost"}) {
    EXPECT_EQ(X509_check_host(own, name, 0, 0, nullptr), 1) << name;
  }
  EXPECT_EQ(X509_check_host(own, "db2", 0, 0, nullptr), 0);
  for (const char* const address : {"10.0.0.1", "127.0.0.1", "::1"}) {
    EXPECT_EQ(X509_check_ip_asc(own, address, 0), 1) << address;
  }
  EXPECT_EQ(X509_check_ca(own), 0);
  for (const char* const key : {"/ca.key", "/db1/tls.key"}) {
    EXPECT_EQ(fs::status(directory_ + key).permissions(),
              fs::perms::owner_read | fs::perms::owner_write);
  }
}

TEST_F(CertificatesTest, ALaterServerHasTheSameAuthority) {
  ASSERT_EQ(Make({{"db1"}}), absl::OkStatus());
  ASSERT_EQ(Make({{"db2"}}), absl::OkStatus());
  CopyFile("ca.crt", directory_ + "/db1", directory_ + "/db2");
  EXPECT_EQ(TlsContext::Load(directory_ + "/db2").status(), absl::OkStatus());
}

TEST_F(CertificatesTest, NothingIsOverwrittenOrLeftHalfDone) {
  ASSERT_EQ(Make({{"db1"}}), absl::OkStatus());
  const std::string key = BytesOfFile(directory_ + "/db1/tls.key");
  EXPECT_THAT(Make({{"db2"}, {"db1"}}).message(), HasSubstr("db1 exists"));
  EXPECT_EQ(BytesOfFile(directory_ + "/db1/tls.key"), key);
  EXPECT_FALSE(fs::exists(directory_ + "/db2"));

  fs::remove(directory_ + "/ca.key");
  EXPECT_THAT(Make({{"db2"}}).message(), HasSubstr("ca.key: No such file"));
  fs::copy_file(directory_ + "/db1/tls.key", directory_ + "/ca.key");
  EXPECT_THAT(Make({{"db2"}}).message(), HasSubstr("is not its key"));
}

TEST_F(CertificatesTest, RefuseWhatIsNoName) {
  for (const char* const name :
       {"", "..", "a/b", "db1:6379", "*.a", "a,IP:1"}) {
    EXPECT_THAT(Make({{"db1"}, {name}}).message(), HasSubstr("neither"))
        << name;
    EXPECT_FALSE(fs::exists(directory_));
  }
}

}  // namespace
}  // namespace lissom::net::certificates_test
