// What an operator can get wrong. Each mistake gets an error that names it, and
// changes nothing. What clients and other servers can send is in
// bad_input_test.cc.
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "src/distributed/cluster/backup/backup_part.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "src/distributed/server/context/users.h"
#include "src/distributed/server/lissomd_options.h"
#include "src/distributed/server/lissomd_server.h"
#include "tests/src/distributed/member/await.h"
#include "tests/src/distributed/net/links/recording_receiver.h"
#include "tests/src/distributed/net/tls/test_certificates.h"
#include "tests/src/distributed/server/test_client.h"
#include "tests/support/expect_ok.h"
#include "tests/support/temporary_directory.h"

namespace lissom::server::operator_input_test {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using Arguments = std::vector<std::string>;

constexpr char kPassword[] = "4-purple-urchins";

// A directory for files, and a server that is alone. One row uses it.
class Scene {
 public:
  // Scenes that exist at the same time need different names.
  explicit Scene(const std::string& name = "operator_input_test")
      : files_(name) {}

  const TemporaryDirectory& files() const { return files_; }
  std::string directory() const { return files_.path() + "/db"; }

  // Runs lissomd with `arguments` alone. Returns its error. Empty: it runs, or
  // has done its task.
  std::string Run(Arguments arguments) {
    absl::StatusOr<CommandLine> line = ParseCommandLine(std::move(arguments));
    if (!line.ok()) return std::string(line.status().message());
    if (line->task != nullptr) {
      return std::string(line->task().status().message());
    }
    line->options.member.resolver = [](const std::string& address) {
      return net::Resolved(absl::NotFoundError(address + " does not resolve"));
    };
    auto server = LissomdServer::Open(line->options, log_);
    if (!server.ok()) return std::string(server.status().message());
    server_ = *std::move(server);
    return "";
  }
  // The same with --dir and --listen.
  std::string Start(Arguments arguments) {
    arguments.push_back("--dir=" + directory());
    arguments.push_back("--listen=" + OwnAddress() + ":0");
    return Run(std::move(arguments));
  }
  // With the users reader and admin, who both have kPassword.
  void StartWithUsers() {
    const std::string users =
        *MakeUserLine("reader:read", kPassword) +
        *MakeUserLine("admin:read,write,admin", kPassword);
    ASSERT_EQ(Start({"--users", files_.Write("users", users)}), "");
  }

  void Stop() { server_.reset(); }

  LissomdServer& server() { return *server_; }
  uint16_t port() const {
    const std::string banner = server_->Banner();
    const size_t colon = banner.find(':', banner.find("listens on "));
    return static_cast<uint16_t>(std::atoi(banner.c_str() + colon + 1));
  }
  // The first line of the answer. All calls use one connection.
  std::string Ask(const std::string& line) {
    if (!client_.has_value()) client_.emplace(OwnAddress(), port());
    return client_->Ask(line);
  }
  // For commands that need the cluster, which may take a while to answer.
  std::string AskUntilAnswered(const std::string& line) {
    std::string answer = Ask(line);
    for (int i = 0; i < 100 && answer.starts_with("-TRYAGAIN"); ++i)
      answer = Ask(line);
    return answer;
  }
  std::string LogIn(const std::string& user) {
    return Ask(absl::StrCat("AUTH ", user, " ", kPassword));
  }
  std::string log() const { return absl::StrJoin(log_->lines(), "\n"); }

  // A command line that was refused has created no database.
  bool HasLeftNothing() const {
    return server_ != nullptr || !std::filesystem::exists(directory());
  }

 private:
  const TemporaryDirectory files_;
  const std::shared_ptr<links::RecordingLogger> log_ =
      std::make_shared<links::RecordingLogger>();
  std::unique_ptr<LissomdServer> server_;
  std::optional<TestClient> client_;
};

struct Row {
  std::string mistake;
  std::string error;                       // A part of it.
  std::function<std::string(Scene&)> run;  // Returns the error.
};

auto WithFlags(const Arguments& arguments) {
  return [arguments](Scene& scene) { return scene.Start(arguments); };
}

auto WithFile(const std::string& option, const std::string& bytes) {
  return [option, bytes](Scene& scene) {
    return scene.Start({option, scene.files().Write("file", bytes)});
  };
}

void Check(const std::vector<Row>& rows) {
  for (const Row& row : rows) {
    SCOPED_TRACE(row.mistake);
    Scene scene;
    const std::string error = row.run(scene);
    EXPECT_THAT(error, HasSubstr(row.error));
    EXPECT_THAT(error + scene.log(), Not(HasSubstr(kPassword)));
    EXPECT_TRUE(scene.HasLeftNothing());
  }
}

TEST(OperatorInput, Configuration) {
  Check({
      {"a missing file", "cannot read /no/such.conf: No such file",
       WithFlags({"--config=/no/such.conf"})},
      {"a directory", "Is a directory", WithFlags({"--config=/"})},
      {"a file without an end", "is larger than 1.0 MiB",
       WithFlags({"--config=/dev/zero"})},
      {"UTF-16", "Save it as UTF-8",
       WithFile("--config", std::string("\xFF\xFE#\0", 4))},
      {"an unknown option", "line 2: there is no option \"port\"",
       WithFile("--config", "# Redis\nport 6379")},
      {"an option twice", "line 2: an earlier line has the same option",
       WithFile("--config", "rack a\nrack b")},
      {"a size without a unit", "--memory: \"512\" is not a size",
       WithFlags({"--memory=512"})},
  });
}

// Starts the server with certificates that `spoil` has changed.
auto WithCertificates(
    const std::function<void(const std::string&, net::TestCertificates&)>&
        spoil) {
  return [spoil](Scene& scene) {
    net::TestCertificates files;
    const std::string own = files.Make();
    spoil(own, files);
    return scene.Start({"--tls-dir", own});
  };
}

// What other servers present is in links/connection_test.cc, and a handshake
// that never ends in client_stream_test.cc.
TEST(OperatorInput, Tls) {
  using Files = net::TestCertificates;
  using Path = const std::string&;
  Check({
      {"no certificates", "cannot read /no/such/ca.crt: No such file",
       WithFlags({"--tls-dir=/no/such"})},
      {"a key for a certificate", "tls.crt has no certificate",
       WithCertificates([](Path own, Files&) {
         std::ofstream(own + "/tls.crt") << net::BytesOfFile(own + "/tls.key");
       })},
      {"a second authority that is cut", "ca.crt is corrupt",
       WithCertificates([](Path own, Files& files) {
         net::AddAuthority(files.Make("next"), own);
         const std::string path = own + "/ca.crt";
         std::filesystem::resize_file(path,
                                      std::filesystem::file_size(path) - 99);
       })},
      {"a key without an end", "tls.key: File too large",
       WithCertificates([](Path own, Files&) {
         std::filesystem::resize_file(own + "/tls.key", uint64_t{1} << 30);
       })},
      {"the key of another server", "tls.key is not the key of tls.crt",
       WithCertificates([](Path own, Files& files) {
         net::CopyFile("tls.key", files.Make(), own);
       })},
      {"a foreign certificate", "tls.crt is from an authority that is not in",
       WithCertificates([](Path own, Files& files) {
         net::CopyFile("ca.crt", files.Make("foreign"), own);
       })},
      {"an expired certificate", "tls.crt has expired",
       WithCertificates([](Path own, Files& files) {
         const std::string old =
             files.Make("ours", absl::Now() - absl::Hours(31 * 24));
         net::CopyFile("tls.crt", old, own);
         net::CopyFile("tls.key", old, own);
       })},
      {"plain text on a TLS port",
       "-ERR plain text on a port that requires TLS",
       [](Scene& scene) {
         EXPECT_EQ(scene.Start({"--tls-dir", Files().Make()}), "");
         return scene.Ask("SET k v");
       }},
      {"TLS on a plain port", "-ERR TLS on a port that has no TLS",
       [](Scene& scene) {
         EXPECT_EQ(scene.Start({}), "");
         return scene.Ask(std::string("\x16\x03\x01\x01\x00\x01\x00", 7));
       }},
      {"a reload without the files", "keeps the old certificates: cannot read",
       [](Scene& scene) {
         EXPECT_EQ(scene.Start({"--tls-dir", Files().Make()}), "");
         scene.server().Reload();
         return scene.log();
       }},
      {"a change to TLS without it", "--allow-plain-links: it needs --tls-dir",
       WithFlags({"--allow-plain-links"})},
      {"certificates without names", "name the servers",
       [](Scene& scene) {
         return scene.Run({"--make-certificates", scene.directory()});
       }},
      {"a name with a port", "\"db1:6379\" is neither a DNS name nor",
       [](Scene& scene) {
         return scene.Run(
             {"--make-certificates", scene.directory(), "--names=db1:6379"});
       }},
  });
}

TEST(OperatorInput, Users) {
  Check({
      {"a password in the file", "line 1: a line must have a name, rights, and",
       WithFile("--users", absl::StrCat("app read ", kPassword))},
      {"no user", "has no user", WithFile("--users", "# None yet.\n")},
      {"no password", "-NOAUTH",
       [](Scene& scene) {
         scene.StartWithUsers();
         return scene.Ask("LISSOM STATUS");
       }},
      {"a wrong password", "-WRONGPASS",
       [](Scene& scene) {
         scene.StartWithUsers();
         return scene.Ask(absl::StrCat("AUTH admin ", kPassword, "!"));
       }},
      {"a command without the right", "-NOPERM",
       [](Scene& scene) {
         scene.StartWithUsers();
         EXPECT_EQ(scene.LogIn("reader"), "+OK\r\n");
         std::string error = scene.Ask("SET k v");
         EXPECT_EQ(scene.AskUntilAnswered("EXISTS k"), ":0\r\n");
         return error;
       }},
      {"a reload of a damaged file", "keeps the old users",
       [](Scene& scene) {
         scene.StartWithUsers();
         scene.files().Write("users", kPassword);
         scene.server().Reload();
         EXPECT_EQ(scene.LogIn("admin"), "+OK\r\n");
         return scene.log();
       }},
  });
}

// Starts a server that has made the backups a and b. Returns their directory.
std::string StartWithBackups(Scene& scene) {
  EXPECT_EQ(scene.Start({"--partitions=64"}), "");
  for (const std::string name : {"a", "b"}) {
    EXPECT_TRUE(Await([&] {  // On a slow machine an attempt may fail.
      std::filesystem::remove_all(scene.directory() + ".backups/" + name);
      return scene.AskUntilAnswered("LISSOM BACKUP " + name) == "+OK\r\n";
    }));
  }
  return scene.directory() + ".backups";
}

TEST(OperatorInput, BackupsAndRestores) {
  namespace fs = std::filesystem;
  Scene old("operator_input_test_backups");
  const std::string backups = StartWithBackups(old);
  const std::string part = backups + "/a/server-1";
  const auto ask = [&](const std::string& line) {
    return [&old, line](Scene&) { return old.AskUntilAnswered(line); };
  };
  // Restores a copy of the part, after `change`.
  const auto with_copy =
      [&](const std::string& name,
          const std::function<void(const fs::path&)>& change) {
        return [&part, name, change](Scene& scene) {
          const fs::path copy = fs::path(scene.files().path()) / name;
          fs::copy(part, copy);
          change(copy);
          return scene.Start({"--restore", copy.string()});
        };
      };
  Check({
      {"a path as a name", "is not the name of a backup",
       ask("LISSOM BACKUP ../a")},
      {"a name that exists", "a backup is never overwritten",
       ask("LISSOM BACKUP a")},
      {"a wrong time", "a number of milliseconds", ask("LISSOM BACKUP c soon")},
      {"a part as a server's directory", "a server cannot start from it",
       [&](Scene& scene) {
         return scene.Run({"--dir", part, "--listen=" + OwnAddress() + ":0"});
       }},
      {"a missing directory", "/no/such/part cannot be restored",
       WithFlags({"--restore", "/no/such/part"})},
      {"a foreign part", "parts of different backups: a and b",
       WithFlags({"--restore", part, backups + "/b"})},
      {"a part twice", "both belong to server 1",
       WithFlags({"--restore", part, backups + "/a"})},
      {"a missing part", "The part of server 2 is missing",
       with_copy("part",
                 [](const fs::path& copy) {
                   cluster::PartLabel label =
                       cluster::ReadLabel(*FileSystem::Posix(), copy)
                           ->value_or(cluster::PartLabel());
                   label.parts.push_back(2);
                   std::ofstream(copy / "BACKUP")
                       << cluster::EncodeLabel(label);
                 })},
      {"an incomplete part", "is an incomplete part",
       with_copy("server-1.unfinished", [](const fs::path&) {})},
      {"a damaged part", "part is corrupt",
       with_copy("part",
                 [](const fs::path& copy) {
                   for (const auto& file : fs::directory_iterator(copy)) {
                     if (!file.path().filename().string().starts_with("MANIF"))
                       continue;
                     fs::resize_file(file.path(), 20);
                   }
                 })},
      {"a running server", "Stop that server first",
       WithFlags({"--restore", old.directory()})},
      {"a target that is not empty", "is not an empty directory",
       [&](Scene& scene) {
         return scene.Run({"--dir", backups, "--restore", part});
       }},
      {"a restore that joins", "cannot join one",
       [&](Scene& scene) {
         return scene.Run({"--dir", scene.directory(),
                           "--join=" + OwnAddress() + ":1", "--restore", part});
       }},
      {"a flag without --restore", "--accept-loss: it needs --restore",
       WithFlags({"--accept-loss"})},
  });
}

TEST(OperatorInput, Http) {
  Check({
      {"a port without an address", "--http: ", WithFlags({"--http=8379"})},
      {"all addresses without TLS", "--http: other machines can reach",
       WithFlags({"--http=0.0.0.0:8379"})},
      {"the port for servers",
       "--http: the port 17379 is already the port for servers",
       [](Scene& scene) {
         return scene.Run({"--dir=" + scene.directory(),
                           "--listen=" + OwnAddress() + ":7379",
                           "--http=" + OwnAddress() + ":17379"});
       }},
      {"a port that is in use", "cannot listen on",
       [](Scene& scene) {
         Scene other;
         EXPECT_EQ(other.Start({}), "");
         return scene.Start(
             {absl::StrCat("--http=", OwnAddress(), ":", other.port())});
       }},
  });
}

TEST(OperatorInput, Status) {
  Check({
      {"an unknown format", "use LISSOM STATUS [TEXT]",
       [](Scene& scene) {
         EXPECT_EQ(scene.Start({}), "");
         return scene.Ask("LISSOM STATUS YAML");
       }},
  });
}

TEST(OperatorInput, Sweeps) {
  Check({
      {"no time between sweeps", "must be at least a second",
       WithFlags({"--sweep-interval=0"})},
      {"a time without a unit", "--sweep-interval: \"60\" is not a time",
       WithFlags({"--sweep-interval=60"})},
      {"a wait that is no number", "the time must be a number of milliseconds",
       [](Scene& scene) {
         EXPECT_EQ(scene.Start({}), "");
         return scene.Ask("LISSOM SWEEP now");
       }},
  });
}

TEST(OperatorInput, Addresses) {
  const auto listening = [](const std::string& address, const Arguments& more) {
    return [address, more](Scene& scene) {
      Arguments arguments = more;
      arguments.push_back("--dir=" + scene.directory());
      arguments.push_back("--listen=" + address);
      // Only parsed, so that a broken rule cannot open a port to others.
      return std::string(ParseCommandLine(arguments).status().message());
    };
  };
  Check({
      {"a malformed name", "--advertise: \"db..test:7\" is not an IP address",
       WithFlags({"--advertise=db..test:7"})},
      {"a name without a port", "--join: \"db\" is not an IP address",
       WithFlags({"--join=db"})},
      {"a name that does not resolve", "db:10007 does not resolve",
       [](Scene& scene) {
         EXPECT_EQ(scene.Run({"--dir=" + scene.directory(), "--join=db:7",
                              "--listen=" + OwnAddress() + ":7383"}),
                   "");
         TestClient client(OwnAddress(), scene.port());
         EXPECT_TRUE(Await([&] {
           const size_t size =
               std::stoul(client.Ask("LISSOM STATUS").substr(1));
           return client.Read(size + 2).find("does not resolve") !=
                      std::string::npos &&
                  scene.log().find("does not resolve") != std::string::npos;
         }));
         return scene.log();
       }},
      {"a name to listen on", "A name belongs in --advertise",
       listening("db:7", {})},
      {"all addresses, and no name", "add --advertise",
       listening("[::]:7", {"--trusted-network"})},
      {"a list without the name", "which advertises db:7",
       listening("localhost:7", {"--advertise=db:7", "--servers=a:7,b:7,c:7"})},
      {"an open port", "add --tls-dir and add --users",
       listening("0.0.0.0:7", {"--advertise=db:7"})},
      {"an open port without users", "everything: add --users",
       listening("0.0.0.0:7", {"--advertise=db:7", "--tls-dir=tls"})},
      {"an open port with plain text", "remove --allow-plain-links",
       listening("10.0.0.1:7", {"--tls-dir=tls", "--allow-plain-links"})},
  });
}

TEST(OperatorInput, Spares) {
  Check({
      {"loads that are too near", "would be activated and released repeatedly",
       WithFlags({"--scale-up-load=55"})},
      {"a release that is too early",
       "would be activated and released repeatedly",
       WithFlags({"--scale-down-after=1m"})},
      {"a replacement that is too early", "each restart would replace",
       WithFlags({"--replace-after=1s"})},
      {"a time without a unit", "--replace-after: \"600\" is not a time",
       WithFlags({"--replace-after=600"})},
      {"a spare without a cluster", "a spare joins a cluster",
       WithFlags({"--spare"})},
  });
}

TEST(OperatorInput, Directories) {
  Check({
      {"a directory that was alone joins", "To join, name a new directory",
       [](Scene&) {
         Scene other("operator_input_test_other");
         Scene single("operator_input_test_lone");
         const std::string address = OwnAddress() + ":7385";
         EXPECT_EQ(
             other.Run({"--dir=" + other.directory(), "--listen=" + address}),
             "");
         Arguments arguments = {"--dir=" + single.directory(),
                                "--listen=" + OwnAddress() + ":7386"};
         std::string error = single.Run(arguments);
         EXPECT_EQ(error, "");
         arguments.push_back("--join=" + address);
         Await([&] {  // It starts if the other server answers too late.
           single.Stop();
           error = single.Run(arguments);
           return !error.empty();
         });
         return error;
       }},
      {"a directory of a higher level", "was written by a later version",
       [](Scene& scene) {
         const Scene owner;
         Options options;
         options.create_if_missing = true;
         cluster::StoredPlace place = {.directory = 7};
         place.accepted = cluster::kMaxLevel + 1;
         EXPECT_OK(StorePlace(**DB::Open(options, owner.directory()), place));
         return scene.Run(
             {"--dir=" + owner.directory(), "--listen=" + OwnAddress() + ":0"});
       }},
  });
}

}  // namespace
}  // namespace lissom::server::operator_input_test
