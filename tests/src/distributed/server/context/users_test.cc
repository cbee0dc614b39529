#include "src/distributed/server/context/users.h"

#include <memory>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"
#include "tests/support/temporary_directory.h"

namespace lissom::server::users_test {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class UsersTest : public testing::Test {
 protected:
  absl::StatusOr<std::shared_ptr<Users>> Load(const std::string& text) {
    return Users::Load(files_.Write("users", text));
  }

  const TemporaryDirectory files_{"users_test"};
};

TEST_F(UsersTest, AcceptsOnlyTheRightPassword) {
  const std::string line = *MakeUserLine("app:read,write", "secret");
  EXPECT_THAT(line, Not(HasSubstr("secret")));
  EXPECT_NE(line, *MakeUserLine("app:read,write", "secret"));  // The salt.
  const std::shared_ptr<Users> users = Load(line).value();
  for (int round = 0; round < 2; ++round) {  // The second one is the quick way.
    for (const char* const wrong : {"", "Secret", "secre", "secret "}) {
      EXPECT_EQ(users->Authenticate("app", wrong), nullptr);
    }
    EXPECT_EQ(users->Authenticate("App", "secret"), nullptr);
    const auto user = users->Authenticate("app", "secret");
    ASSERT_NE(user, nullptr);
    EXPECT_TRUE(user->Has(Right::kRead));
    EXPECT_TRUE(user->Has(Right::kWrite));
    EXPECT_FALSE(user->Has(Right::kScript) || user->Has(Right::kAdmin));
  }
}

// Python's hashlib.pbkdf2_hmac has computed this hash.
TEST_F(UsersTest, ReadsTheHashesOfOtherPrograms) {
  const auto users = Load(
      "app\tadmin  pbkdf2-sha256:2:"
      "01010101010101010101010101010101:"
      "a8bc4227c031da17e1cf8d62f580316cf38358796b63a20aa1d9866584e28165\r\n");
  ASSERT_OK(users);
  EXPECT_NE((*users)->Authenticate("app", "otter"), nullptr);
}

TEST_F(UsersTest, AReloadRevokesThoseWhoseLineHasChanged) {
  const std::string stays = *MakeUserLine("stays:read", "a");
  const std::shared_ptr<Users> users =
      Load(stays + *MakeUserLine("changes:read", "b") +
           *MakeUserLine("goes:read", "c"))
          .value();
  const auto staying = users->Authenticate("stays", "a");
  const auto changing = users->Authenticate("changes", "b");
  const auto going = users->Authenticate("goes", "c");
  files_.Write("users", stays + *MakeUserLine("changes:read", "new"));
  ASSERT_OK(users->Reload());
  EXPECT_FALSE(staying->is_revoked());
  EXPECT_TRUE(changing->is_revoked());
  EXPECT_TRUE(going->is_revoked());
  EXPECT_EQ(users->Authenticate("changes", "b"), nullptr);
  EXPECT_NE(users->Authenticate("changes", "new"), nullptr);
}

TEST_F(UsersTest, NamesAWrongLine) {
  const std::string line = *MakeUserLine("app:read", "a");
  const std::string hash = line.substr(line.rfind(' '));
  for (const std::string& wrong :
       {"app reed" + hash, "b reed" + hash, "b:c read" + hash, "b" + hash,
        "b read" + hash.substr(0, hash.size() - 2)}) {
    EXPECT_THAT(std::string(Load(line + wrong).status().message()),
                HasSubstr("users, line 2: "));
  }
}

}  // namespace
}  // namespace lissom::server::users_test
