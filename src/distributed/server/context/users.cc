#include "src/distributed/server/context/users.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/rand.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/distributed/server/context/settings_file.h"
#include "src/text/encodings.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

constexpr std::string_view kRightNames[] = {"read", "write", "script", "admin"};
constexpr char kHashMethod[] = "pbkdf2-sha256";
// As in SCRAM. Other clients wait while a password is checked, so it is few.
constexpr uint32_t kIterations = 4096;
constexpr uint32_t kMaxIterations = 100'000;
constexpr size_t kSaltBytes = 16;
constexpr size_t kDigestBytes = 32;
constexpr size_t kMaxUserNameBytes = 128;

unsigned char* BytesAt(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

// Empty: OpenSSL has failed.
std::string Derive(std::string_view password, std::string salt,
                   uint32_t iterations) {
  std::string digest(kDigestBytes, '\0');
  const int ok = PKCS5_PBKDF2_HMAC(
      password.data(), static_cast<int>(password.size()), BytesAt(salt),
      static_cast<int>(salt.size()), static_cast<int>(iterations), EVP_sha256(),
      static_cast<int>(digest.size()), BytesAt(digest));
  return ok == 1 ? digest : "";
}

// Its time does not tell how many bytes are equal.
bool IsSameDigest(const std::string& a, const std::string& b) {
  return a.size() == kDigestBytes && b.size() == kDigestBytes &&
         CRYPTO_memcmp(a.data(), b.data(), kDigestBytes) == 0;
}

// Names appear in CLIENT LIST, and before a colon in HTTP's authentication.
absl::Status CheckUserName(std::string_view name) {
  const auto is_allowed = [](char c) {
    return c >= '!' && c <= '~' && c != ':' && c != '#';
  };
  if (!name.empty() && name.size() <= kMaxUserNameBytes &&
      std::all_of(name.begin(), name.end(), is_allowed)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      absl::StrCat("a user name must have 1 to ", kMaxUserNameBytes,
                   " ASCII characters, without blanks, colons and #"));
}

absl::StatusOr<uint8_t> ParseRights(std::string_view list) {
  uint8_t rights = 0;
  for (const absl::string_view name : absl::StrSplit(ToAbsl(list), ',')) {
    const auto* const found =
        std::find(std::begin(kRightNames), std::end(kRightNames), ToStd(name));
    if (found == std::end(kRightNames)) {
      return absl::InvalidArgumentError(
          "the rights are read, write, script and admin, separated by commas");
    }
    rights |= static_cast<uint8_t>(1 << (found - std::begin(kRightNames)));
  }
  return rights;
}

std::optional<User::Hash> ParseHash(const std::string& text) {
  const std::vector<std::string> parts = absl::StrSplit(text, ':');
  if (parts.size() != 4 || parts[0] != kHashMethod) return std::nullopt;
  User::Hash hash = {.salt = HexBytes(parts[2]).value_or(""),
                     .digest = HexBytes(parts[3]).value_or("")};
  if (!absl::SimpleAtoi(parts[1], &hash.iterations) || hash.iterations == 0 ||
      hash.iterations > kMaxIterations || hash.salt.size() != kSaltBytes ||
      hash.digest.size() != kDigestBytes) {
    return std::nullopt;
  }
  return hash;
}

absl::StatusOr<std::shared_ptr<User>> ParseUser(const std::string& line) {
  const std::vector<std::string> fields =
      absl::StrSplit(line, absl::ByAnyChar(" \t"), absl::SkipEmpty());
  const std::optional<User::Hash> hash =
      fields.size() == 3 ? ParseHash(fields[2]) : std::nullopt;
  if (!hash.has_value()) {
    return absl::InvalidArgumentError(
        "a line must have a name, rights, and a password hash. lissomd "
        "--make-user prints one");
  }
  LISSOM_RETURN_IF_ERROR(CheckUserName(fields[0]));
  LISSOM_ASSIGN_OR_RETURN(const uint8_t rights, ParseRights(fields[1]));
  return std::make_shared<User>(fields[0], rights, *hash);
}

}  // namespace

std::string_view NameOf(Right right) {
  return kRightNames[static_cast<size_t>(right)];
}

absl::StatusOr<std::shared_ptr<Users>> Users::Load(std::string path) {
  std::shared_ptr<Users> users(new Users(std::move(path)));
  LISSOM_RETURN_IF_ERROR(users->Reload());
  return users;
}

absl::Status Users::Reload() {
  LISSOM_ASSIGN_OR_RETURN(const std::vector<SettingsLine> lines,
                          ReadSettings(path_));
  Entries entries;
  for (const SettingsLine& line : lines) {
    const absl::StatusOr<std::shared_ptr<User>> user = ParseUser(line.text);
    if (!user.ok()) return line.Error(ToStd(user.status().message()));
    entries[(*user)->name()] = Entry{*user};  // The last line counts.
  }
  if (entries.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        path_, " has no user. lissomd --make-user prints a line for one"));
  }
  MutexLock lock(mu_);
  for (auto& [name, old] : entries_) {
    const auto now = entries.find(name);
    if (now != entries.end() && now->second.user->hash_ == old.user->hash_ &&
        now->second.user->rights_ == old.user->rights_) {
      now->second = std::move(old);
    } else {
      old.user->is_revoked_.store(true);
    }
  }
  entries_ = std::move(entries);
  return absl::OkStatus();
}

std::shared_ptr<const User> Users::Authenticate(std::string_view name,
                                                std::string_view password) {
  if (password.empty() || password.size() > kMaxPasswordBytes) return nullptr;
  Entry entry;
  {
    MutexLock lock(mu_);
    const auto found = entries_.find(name);
    if (found != entries_.end()) entry = found->second;
  }
  // An unknown name takes as long as a wrong password.
  const User::Hash hash = entry.user != nullptr
                              ? entry.user->hash_
                              : User::Hash{kIterations, "no such user", ""};
  const std::string quick = Derive(password, hash.salt, 1);
  if (IsSameDigest(quick, entry.accepted)) return entry.user;
  if (!IsSameDigest(Derive(password, hash.salt, hash.iterations),
                    hash.digest)) {
    return nullptr;
  }
  MutexLock lock(mu_);
  const auto found = entries_.find(name);
  if (found != entries_.end() && found->second.user == entry.user) {
    found->second.accepted = quick;
  }
  return entry.user;
}

absl::StatusOr<std::string> MakeUserLine(std::string_view user,
                                         std::string_view password) {
  const size_t colon = user.find(':');
  if (colon == std::string_view::npos) {
    return absl::InvalidArgumentError(
        "a user is given as NAME:RIGHTS, such as app:read,write");
  }
  const std::string_view name = user.substr(0, colon);
  const std::string_view rights = user.substr(colon + 1);
  LISSOM_RETURN_IF_ERROR(CheckUserName(name));
  LISSOM_RETURN_IF_ERROR(ParseRights(rights).status());
  if (password.empty() || password.size() > Users::kMaxPasswordBytes) {
    return absl::InvalidArgumentError(absl::StrCat(
        "a password must have 1 to ", Users::kMaxPasswordBytes, " bytes"));
  }
  std::string salt(kSaltBytes, '\0');
  const bool has_salt = RAND_bytes(BytesAt(salt), kSaltBytes) == 1;
  const std::string digest = Derive(password, salt, kIterations);
  if (!has_salt || digest.empty()) {
    return absl::InternalError("OpenSSL cannot hash the password");
  }
  return absl::StrCat(ToAbsl(name), " ", ToAbsl(rights), " ", kHashMethod, ":",
                      kIterations, ":", absl::BytesToHexString(salt), ":",
                      absl::BytesToHexString(digest), "\n");
}

}  // namespace lissom::server
