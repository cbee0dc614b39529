// Owners for the objects of OpenSSL, and the reading and writing of PEM files.
// Only the sources of this folder include it.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_TLS_OPENSSL_H_
#define LISSOM_SRC_DISTRIBUTED_NET_TLS_OPENSSL_H_

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/x509.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace lissom::net {

template <auto kFree>
struct FreeWith {
  template <typename Object>
  void operator()(Object* object) const {
    kFree(object);
  }
};
template <typename Object, auto kFree>
using Owned = std::unique_ptr<Object, FreeWith<kFree>>;

using Certificate = Owned<X509, X509_free>;
using PrivateKey = Owned<EVP_PKEY, EVP_PKEY_free>;

// Returns the reason of the first error of OpenSSL in this thread, and clears
// all errors.
std::string TakeOpenSslError();

// Returns the alert that the peer has sent, if that is the first error of
// OpenSSL in this thread.
std::optional<int> PeekPeerAlert();

// Says what an X509_V_ERR code means, as the rest of a sentence whose subject
// is the certificate: "has expired".
std::string DescribeCertificateError(int code);

// kInvalidArgument: the file cannot be read, is over 1 MiB or is damaged, or it
// has no certificate, or no key without a passphrase. The message names it.
absl::StatusOr<std::vector<Certificate>> ReadCertificates(
    const std::string& path);
absl::StatusOr<PrivateKey> ReadPrivateKey(const std::string& path);

absl::StatusOr<std::string> PemOf(const Certificate& certificate);
absl::StatusOr<std::string> PemOf(const PrivateKey& key);

}  // namespace lissom::net

#endif  // LISSOM_SRC_DISTRIBUTED_NET_TLS_OPENSSL_H_
