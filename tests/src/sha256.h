// SHA-256, with which some samples of releases say what they have. A test that
// includes this header links OpenSSL's libcrypto.
#ifndef LISSOM_TESTS_SRC_SHA256_H_
#define LISSOM_TESTS_SRC_SHA256_H_

#include <openssl/sha.h>

#include <string>
#include <string_view>

namespace lissom {

// Returns the 32 bytes of the hash.
inline std::string Sha256(std::string_view bytes) {
  std::string hash(SHA256_DIGEST_LENGTH, '\0');
  SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
         reinterpret_cast<unsigned char*>(hash.data()));
  return hash;
}

}  // namespace lissom

#endif  // LISSOM_TESTS_SRC_SHA256_H_
