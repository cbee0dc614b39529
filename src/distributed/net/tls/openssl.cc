#include "src/distributed/net/tls/openssl.h"

#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "util/status_macros.h"

namespace lissom::net {
namespace {

using MemoryBio = Owned<BIO, BIO_free>;

absl::StatusOr<MemoryBio> ReadPemFile(const std::string& path) {
  constexpr size_t kMaxBytes = size_t{1} << 20;
  MemoryBio bytes(BIO_new(BIO_s_mem()));
  if (bytes == nullptr) return absl::ResourceExhaustedError(TakeOpenSslError());
  // Without O_NONBLOCK a named pipe would block the start or the reload.
  const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  int error = file < 0 ? errno : 0;
  for (size_t total = 0; error == 0;) {
    char piece[4096];
    const ssize_t size = read(file, piece, sizeof piece);
    if (size == 0) break;
    if (size < 0) {
      error = errno == EINTR ? 0 : errno;
    } else if (total += static_cast<size_t>(size); total > kMaxBytes) {
      error = EFBIG;
    } else if (BIO_write(bytes.get(), piece, static_cast<int>(size)) != size) {
      error = ENOMEM;
    }
  }
  if (file >= 0) close(file);
  if (error != 0) {
    return absl::InvalidArgumentError(absl::StrCat(
        "cannot read ", path, ": ", std::generic_category().message(error)));
  }
  BIO_set_mem_eof_return(bytes.get(), 0);
  return bytes;
}

// By default OpenSSL would ask at the terminal.
int NoPassphrase(char*, int, int, void*) { return -1; }

template <typename Write>
absl::StatusOr<std::string> WritePem(const Write& write) {
  const MemoryBio bytes(BIO_new(BIO_s_mem()));
  if (bytes == nullptr || write(bytes.get()) != 1) {
    return absl::InternalError(TakeOpenSslError());
  }
  char* text = nullptr;
  const auto size = BIO_get_mem_data(bytes.get(), &text);
  return std::string(text, static_cast<size_t>(size));
}

}  // namespace

std::string TakeOpenSslError() {
  const char* const reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return reason == nullptr ? "an unknown OpenSSL error" : reason;
}

std::optional<int> PeekPeerAlert() {
  const auto code = ERR_peek_error();
  // An alert is one byte. Local failures have high bits set in their reason.
  const int alert = ERR_GET_REASON(code) - SSL_AD_REASON_OFFSET;
  if (ERR_GET_LIB(code) != ERR_LIB_SSL || alert < 0 || alert > 255) {
    return std::nullopt;
  }
  return alert;
}

std::string DescribeCertificateError(int code) {
  switch (code) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return "has expired, or its authority has";
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return "is not valid yet by the clock of this machine";
    case X509_V_ERR_INVALID_PURPOSE:
      return "is not meant for both ends of a link (serverAuth and clientAuth)";
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
      return "is from an authority that is not in ca.crt";
    default:
      return absl::StrCat("is invalid: ", X509_verify_cert_error_string(code));
  }
}

absl::StatusOr<std::vector<Certificate>> ReadCertificates(
    const std::string& path) {
  LISSOM_ASSIGN_OR_RETURN(const MemoryBio file, ReadPemFile(path));
  ERR_clear_error();
  std::vector<Certificate> certificates;
  while (Certificate next{
      PEM_read_bio_X509(file.get(), nullptr, NoPassphrase, nullptr)}) {
    certificates.push_back(std::move(next));
  }
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, " is corrupt: ", TakeOpenSslError()));
  }
  ERR_clear_error();
  if (!certificates.empty()) return certificates;
  return absl::InvalidArgumentError(
      absl::StrCat(path, " has no certificate in PEM format"));
}

absl::StatusOr<PrivateKey> ReadPrivateKey(const std::string& path) {
  LISSOM_ASSIGN_OR_RETURN(const MemoryBio file, ReadPemFile(path));
  PrivateKey key(
      PEM_read_bio_PrivateKey(file.get(), nullptr, NoPassphrase, nullptr));
  ERR_clear_error();
  if (key != nullptr) return key;
  return absl::InvalidArgumentError(absl::StrCat(
      path, " has no private key in PEM format, or one with a passphrase"));
}

absl::StatusOr<std::string> PemOf(const Certificate& certificate) {
  return WritePem(
      [&](BIO* to) { return PEM_write_bio_X509(to, certificate.get()); });
}

absl::StatusOr<std::string> PemOf(const PrivateKey& key) {
  return WritePem([&](BIO* to) {
    return PEM_write_bio_PrivateKey(to, key.get(), nullptr, nullptr, 0, nullptr,
                                    nullptr);
  });
}

}  // namespace lissom::net
