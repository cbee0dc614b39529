// A program with a server of a cluster, and with a database of its own beside
// it: the two libraries must not get into each other's way.
#include <cstdio>
#include <string>

#include "lissom/cluster.h"
#include "lissom/db.h"

namespace {

// Calls the program, too: what one library hands to the other.
class Lines final : public lissom::Logger {
 public:
  void Log(lissom::LogLevel, std::string_view) override {}
};

absl::Status Run(const std::string& path) {
  lissom::Options options;
  options.create_if_missing = true;
  options.clock = lissom::Clock::System();
  options.info_log = std::make_shared<Lines>();
  auto db = lissom::DB::Open(options, path + ".own");
  if (!db.ok()) return db.status();
  absl::Status status = (*db)->Put({}, "otter", "eats urchins");
  if (!status.ok()) return status;

  lissom::ClusterOptions cluster_options;
  cluster_options.address = "127.0.0.1:0";
  cluster_options.db = options;
  auto cluster = lissom::Cluster::Open(cluster_options, path);
  if (!cluster.ok()) return cluster.status();
  status = (*cluster)->Delete("otter");
  if (!status.ok()) return status;
  const auto put = (*cluster)->PutIf("otter", std::nullopt,
                                     (*db)->Get("otter").value_or("lost"));
  if (!put.ok()) return put.status();
  const auto value = (*cluster)->Get("otter");
  if (!value.ok()) return value.status();
  status = (*cluster)->WaitUntilSettled(absl::Seconds(2));
  if (!status.ok()) return status;
  if ((*cluster)->DescribeJson().find("\"server\": 1") == std::string::npos) {
    return absl::InternalError((*cluster)->DescribeJson());
  }
  status = (*cluster)->ReloadCertificates();  // It has none.
  if (!absl::IsFailedPrecondition(status)) {
    return absl::InternalError(status.ToString());
  }
  std::printf("otter %s\n", value->c_str());
  status = (*cluster)->Close();
  return status.ok() ? (*db)->Close() : status;
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status =
      argc == 2 ? Run(argv[1])
                : absl::InvalidArgumentError("usage: consumer DIRECTORY");
  if (status.ok()) return 0;
  std::fprintf(stderr, "cluster_consumer: %s\n", status.ToString().c_str());
  return 1;
}
