#include "src/distributed/net/tls/certificates.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <string_view>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "lissom/file_system.h"
#include "src/distributed/net/tls/openssl.h"
#include "util/os/system/files.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::net {
namespace {

// NewFiles creates files and folders, and removes them again unless Keep is
// called.
class NewFiles {
 public:
  NewFiles() = default;
  ~NewFiles() {
    for (; !paths_.empty(); paths_.pop_back()) {
      static_cast<void>(std::remove(paths_.back().c_str()));  // Best effort.
    }
  }
  NewFiles(const NewFiles&) = delete;
  NewFiles& operator=(const NewFiles&) = delete;

  absl::Status AddFolder(const std::string& path) {
    if (mkdir(path.c_str(), 0755) != 0) return Error(path, errno);
    paths_.push_back(path);
    return absl::OkStatus();
  }
  absl::Status Add(const std::string& path, const Certificate& certificate) {
    return Write(path, PemOf(certificate), 0644);
  }
  absl::Status Add(const std::string& path, const PrivateKey& key) {
    return Write(path, PemOf(key), 0600);
  }
  std::vector<std::string> Keep() { return std::exchange(paths_, {}); }

 private:
  static absl::Status Error(const std::string& path, int error) {
    if (error == EEXIST) {
      return absl::InvalidArgumentError(
          absl::StrCat(path, " exists, and is never overwritten"));
    }
    return absl::UnknownError(absl::StrCat(
        "cannot create ", path, ": ", std::generic_category().message(error)));
  }

  absl::Status Write(const std::string& path,
                     const absl::StatusOr<std::string>& text, mode_t mode) {
    if (!text.ok()) return text.status();
    const int file =
        open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    if (file < 0) return Error(path, errno);
    errno = ENOSPC;  // The cause of a short write.
    const bool whole = write(file, text->data(), text->size()) ==
                       static_cast<ssize_t>(text->size());
    const int error = whole && sys::file::Sync(file) == 0 ? 0 : errno;
    close(file);
    paths_.push_back(path);
    return error == 0 ? absl::OkStatus() : Error(path, error);
  }

  std::vector<std::string> paths_;
};

bool PathExists(const std::string& path) {
  struct stat ignored = {};
  return lstat(path.c_str(), &ignored) == 0;
}

// --- Names -------------------------------------------------------------------

bool IsIpAddress(const std::string& name) {
  in6_addr bytes = {};
  return inet_pton(AF_INET, name.c_str(), &bytes) == 1 ||
         inet_pton(AF_INET6, name.c_str(), &bytes) == 1;
}

bool IsDnsName(absl::string_view name) {
  const auto allowed = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-' ||
           c == '_';
  };
  for (const absl::string_view label : absl::StrSplit(name, '.')) {
    if (label.empty() || label.size() > 63 ||
        !std::all_of(label.begin(), label.end(), allowed)) {
      return false;
    }
  }
  return name.size() <= 253;
}

// Returns the subjectAltName for `names`, in OpenSSL's notation.
absl::StatusOr<std::string> AlternativeNames(
    const std::vector<std::string>& names) {
  if (names.empty()) return absl::InvalidArgumentError("a server has no name");
  std::string text;
  for (const std::string& name : names) {
    const bool is_address = IsIpAddress(name);
    if (!is_address &&
        !IsDnsName(absl::StripPrefix(name, text.empty() ? "" : "*."))) {
      return absl::InvalidArgumentError(
          absl::StrCat("\"", Escape(name),
                       "\" is neither a DNS name nor an IP address. Leave out "
                       "ports, and do not begin with a wildcard"));
    }
    absl::StrAppend(&text, is_address ? "IP:" : "DNS:", name, ",");
  }
  return text + "DNS:localhost,IP:127.0.0.1,IP:::1";
}

// --- Certificates ------------------------------------------------------------

struct Identity {
  Certificate certificate;
  PrivateKey key;
};

struct Subject {
  std::string name;
  absl::Time now;
  absl::Duration lifetime;
  std::vector<std::pair<int, std::string>> extensions;  // By their NID.
};

bool DescribeSubject(const Subject& subject, X509* to) {
  uint64_t serial = 0;
  const std::string name = subject.name.substr(0, 64);  // The limit of X.509.
  // The clocks of other machines may be behind.
  const absl::Time begin = subject.now - absl::Hours(24);
  const absl::Time end = subject.now + subject.lifetime;
  const auto add_name = [to](const char* field, const std::string& value) {
    return X509_NAME_add_entry_by_txt(
               X509_get_subject_name(to), field, MBSTRING_ASC,
               reinterpret_cast<const unsigned char*>(value.c_str()), -1, -1,
               0) == 1;
  };
  // The serial number is part of the name, so that two authorities differ.
  return RAND_bytes(reinterpret_cast<unsigned char*>(&serial), sizeof serial) ==
             1 &&
         X509_set_version(to, X509_VERSION_3) == 1 &&
         ASN1_INTEGER_set_uint64(X509_get_serialNumber(to), serial) == 1 &&
         ASN1_TIME_set(X509_getm_notBefore(to), absl::ToTimeT(begin)) !=
             nullptr &&
         ASN1_TIME_set(X509_getm_notAfter(to), absl::ToTimeT(end)) != nullptr &&
         add_name("CN", name) &&
         add_name("serialNumber", absl::StrCat(absl::Hex(serial)));
}

// Makes a key and its certificate. Without `authority` it signs for itself.
absl::StatusOr<Identity> Issue(Subject subject, const Identity* authority) {
  Identity made = {
      .certificate = Certificate(X509_new()),
      .key = PrivateKey(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"))};
  const Identity& signer = authority == nullptr ? made : *authority;
  X509* const certificate = made.certificate.get();
  bool ok =
      certificate != nullptr && made.key != nullptr &&
      DescribeSubject(subject, certificate) &&
      X509_set_pubkey(certificate, made.key.get()) == 1 &&
      X509_set_issuer_name(
          certificate, X509_get_subject_name(signer.certificate.get())) == 1;
  subject.extensions.emplace_back(NID_subject_key_identifier, "hash");
  if (authority != nullptr) {
    subject.extensions.emplace_back(NID_authority_key_identifier,
                                    "keyid,issuer");
  }
  X509V3_CTX context = {};
  X509V3_set_ctx(&context, signer.certificate.get(), certificate, nullptr,
                 nullptr, 0);
  for (const auto& [nid, value] : subject.extensions) {
    if (!ok) break;
    const Owned<X509_EXTENSION, X509_EXTENSION_free> extension(
        X509V3_EXT_nconf_nid(nullptr, &context, nid, value.c_str()));
    ok = extension != nullptr &&
         X509_add_ext(certificate, extension.get(), -1) == 1;
  }
  if (ok && X509_sign(certificate, signer.key.get(), EVP_sha256()) > 0) {
    return made;
  }
  return absl::InternalError(
      absl::StrCat("cannot make a certificate: ", TakeOpenSslError()));
}

absl::StatusOr<Identity> ReadAuthority(const CertificateOrder& order) {
  const std::string path = order.directory + "/ca.crt";
  LISSOM_ASSIGN_OR_RETURN(std::vector<Certificate> all, ReadCertificates(path));
  LISSOM_ASSIGN_OR_RETURN(PrivateKey key,
                          ReadPrivateKey(order.directory + "/ca.key"));
  std::time_t now = absl::ToTimeT(order.now);
  for (Certificate& certificate : all) {
    const bool fits = X509_check_private_key(certificate.get(), key.get()) == 1;
    ERR_clear_error();
    if (fits &&
        X509_cmp_time(X509_get0_notAfter(certificate.get()), &now) > 0) {
      return Identity{.certificate = std::move(certificate),
                      .key = std::move(key)};
    }
  }
  return absl::InvalidArgumentError(
      absl::StrCat(path, " has expired, or ca.key is not its key"));
}

absl::StatusOr<Identity> FindAuthority(const CertificateOrder& order,
                                       NewFiles& files) {
  const std::string stem = order.directory + "/ca";
  if (PathExists(stem + ".crt") || PathExists(stem + ".key")) {
    return ReadAuthority(order);
  }
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          FileSystem::Posix()->ListDirectory(order.directory));
  for (const std::string& name : names) {
    const std::string path =
        absl::StrCat(order.directory, "/", name, "/tls.crt");
    if (!PathExists(path)) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "the authority of ", path, " is missing. Run this where ", stem,
        ".crt and ca.key are. For a new authority, name a new directory"));
  }
  const Subject subject = {
      .name = "lissom authority",
      .now = order.now,
      .lifetime = absl::Hours(20 * 365 * 24),
      .extensions = {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
                     {NID_key_usage, "critical,keyCertSign,cRLSign"}}};
  LISSOM_ASSIGN_OR_RETURN(Identity authority, Issue(subject, nullptr));
  LISSOM_RETURN_IF_ERROR(files.Add(stem + ".key", authority.key));
  LISSOM_RETURN_IF_ERROR(files.Add(stem + ".crt", authority.certificate));
  return authority;
}

absl::Status AddServer(const CertificateOrder& order,
                       const std::vector<std::string>& names,
                       const Identity& authority, NewFiles& files) {
  LISSOM_ASSIGN_OR_RETURN(const std::string others, AlternativeNames(names));
  const Subject subject = {
      .name = names[0],
      .now = order.now,
      .lifetime = order.lifetime,
      .extensions = {{NID_basic_constraints, "critical,CA:FALSE"},
                     {NID_key_usage, "critical,digitalSignature"},
                     {NID_ext_key_usage, "serverAuth,clientAuth"},
                     {NID_subject_alt_name, others}}};
  LISSOM_ASSIGN_OR_RETURN(const Identity server, Issue(subject, &authority));
  const std::string folder = absl::StrCat(order.directory, "/", names[0]);
  LISSOM_RETURN_IF_ERROR(files.AddFolder(folder));
  LISSOM_RETURN_IF_ERROR(files.Add(folder + "/ca.crt", authority.certificate));
  LISSOM_RETURN_IF_ERROR(files.Add(folder + "/tls.crt", server.certificate));
  return files.Add(folder + "/tls.key", server.key);
}

}  // namespace

absl::StatusOr<std::vector<std::string>> MakeCertificates(
    const CertificateOrder& order) {
  NewFiles files;
  if (!PathExists(order.directory)) {
    LISSOM_RETURN_IF_ERROR(files.AddFolder(order.directory));
  }
  LISSOM_ASSIGN_OR_RETURN(const Identity authority,
                          FindAuthority(order, files));
  for (const std::vector<std::string>& names : order.servers) {
    LISSOM_RETURN_IF_ERROR(AddServer(order, names, authority, files));
  }
  return files.Keep();
}

}  // namespace lissom::net
