// TestCertificates makes authorities and certificates in a temporary directory.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_NET_TLS_TEST_CERTIFICATES_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_NET_TLS_TEST_CERTIFICATES_H_

#include <fstream>
#include <memory>
#include <sstream>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "gtest/gtest.h"
#include "src/distributed/net/tls/certificates.h"
#include "src/distributed/net/tls/tls_context.h"
#include "tests/support/expect_ok.h"
#include "tests/support/temporary_directory.h"

namespace lissom::net {

inline std::string BytesOfFile(const std::string& path) {
  std::ostringstream bytes;
  bytes << std::ifstream(path).rdbuf();
  return bytes.str();
}

// Gives the directory `to` the file `name` of the directory `from`.
inline void CopyFile(const std::string& name, const std::string& from,
                     const std::string& to) {
  std::ofstream(absl::StrCat(to, "/", name))
      << BytesOfFile(absl::StrCat(from, "/", name));
}

// Makes the directory `to` trust the authorities of `from`, too.
inline void AddAuthority(const std::string& from, const std::string& to) {
  std::ofstream(to + "/ca.crt", std::ios::app) << BytesOfFile(from + "/ca.crt");
}

class TestCertificates {
 public:
  const std::string& path() const { return files_.path(); }

  // Returns the directory of a new server. Its certificate lasts 30 days.
  std::string Make(const std::string& authority = "ours",
                   absl::Time now = absl::Now()) {
    const std::string directory = absl::StrCat(path(), "/", authority);
    const std::string name = absl::StrCat("server", ++servers_);
    const auto made = MakeCertificates({.directory = directory,
                                        .servers = {{name}},
                                        .now = now,
                                        .lifetime = absl::Hours(30 * 24)});
    EXPECT_OK(made);
    return absl::StrCat(directory, "/", name);
  }
  std::shared_ptr<TlsContext> Load(const std::string& authority = "ours") {
    return TlsContext::Load(Make(authority)).value();
  }

 private:
  const TemporaryDirectory files_{"certificates"};
  int servers_ = 0;
};

}  // namespace lissom::net

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_NET_TLS_TEST_CERTIFICATES_H_
