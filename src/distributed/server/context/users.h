// Users says who may use a server, and what each may do. It comes from a file
// with one line for each user, which `lissomd --make-user` prints:
//
//   app  read,write  pbkdf2-sha256:4096:SALT:HASH
//
// The server never stores a password, and no message repeats one or its hash.
//
// Threads: thread-safe.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_USERS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_USERS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "util/threads/mutex.h"

namespace lissom::server {

enum class Right : uint8_t { kRead, kWrite, kScript, kAdmin };

std::string_view NameOf(Right right);

// One user. If a reload changes the user's line, there is a new User, and this
// one is revoked.
class User {
 public:
  // What is stored of a password.
  struct Hash {
    uint32_t iterations = 0;
    std::string salt;
    std::string digest;

    bool operator==(const Hash&) const = default;
  };

  User(std::string name, uint8_t rights, Hash hash)
      : name_(std::move(name)), rights_(rights), hash_(std::move(hash)) {}

  const std::string& name() const { return name_; }
  bool Has(Right right) const {
    return (rights_ >> static_cast<int>(right) & 1) != 0;
  }
  // The user's connections have to authenticate again.
  bool is_revoked() const { return is_revoked_.load(); }

 private:
  friend class Users;

  const std::string name_;
  const uint8_t rights_;  // One bit for each Right.
  const Hash hash_;
  std::atomic<bool> is_revoked_{false};
};

class Users {
 public:
  static constexpr size_t kMaxPasswordBytes = 1024;

  // kInvalidArgument: the file cannot be read, has no user, or has a wrong
  // line, which the message names.
  static absl::StatusOr<std::shared_ptr<Users>> Load(std::string path);

  // Reads the file again. After an error the users are as before.
  absl::Status Reload();

  // Null: there is no such user, or the password is wrong. Both take as long,
  // about a millisecond. A password that was right before takes microseconds.
  std::shared_ptr<const User> Authenticate(std::string_view name,
                                           std::string_view password);

 private:
  struct Entry {
    std::shared_ptr<User> user;
    // A quick hash of the password, once it was given. It is never stored.
    std::string accepted = {};
  };
  using Entries = std::map<std::string, Entry, std::less<>>;

  explicit Users(std::string path) : path_(std::move(path)) {}

  const std::string path_;
  Mutex mu_;
  Entries entries_ ABSL_GUARDED_BY(mu_);
};

// The line for the file, with a new salt. `user` is NAME:RIGHTS, such as
// "app:read,write". kInvalidArgument: it is not, or the password is empty or
// too long.
absl::StatusOr<std::string> MakeUserLine(std::string_view user,
                                         std::string_view password);

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_USERS_H_
