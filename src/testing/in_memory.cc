#include "lissom/testing/in_memory.h"

#include <string>

#include "lissom/forwarding_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

class InMemoryFileSystem final : public ForwardingFileSystem {
 public:
  InMemoryFileSystem()
      : ForwardingFileSystem(std::make_shared<MemoryFileSystem>(
            MemoryFileSystem::Options{.record_operations = false})) {}

  absl::StatusOr<std::unique_ptr<WritableFile>> Create(
      const std::string& path, const IoContext& context) override {
    CreateParents(path);
    return ForwardingFileSystem::Create(path, context);
  }
  absl::Status CreateDirectory(const std::string& path) override {
    CreateParents(path);
    return ForwardingFileSystem::CreateDirectory(path);
  }
  // MemoryFileSystem keeps a removed file until its directory is synced.
  absl::Status RemoveFile(const std::string& path,
                          const IoContext& context) override {
    LISSOM_RETURN_IF_ERROR(ForwardingFileSystem::RemoveFile(path, context));
    return SyncDirectory(path.substr(0, path.rfind('/') + 1) + ".");
  }

 private:
  void CreateParents(const std::string& path) {
    const size_t last = path.find_last_not_of('/');
    for (size_t slash = path.find('/', 1); slash < last;
         slash = path.find('/', slash + 1)) {
      // Most parents exist already. If one cannot be created, the call that
      // needs it reports the error.
      ForwardingFileSystem::CreateDirectory(path.substr(0, slash))
          .IgnoreError();
    }
  }
};

}  // namespace

std::shared_ptr<FileSystem> NewInMemoryFileSystem() {
  return std::make_shared<InMemoryFileSystem>();
}

}  // namespace lissom
