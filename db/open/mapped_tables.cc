#include "db/open/mapped_tables.h"

#include <optional>
#include <string_view>
#include <utility>

#include "db/filename.h"
#include "lissom/forwarding_file_system.h"

namespace lissom {
namespace {

class MappedTables final : public ForwardingFileSystem {
 public:
  MappedTables(std::shared_ptr<FileSystem> base, std::string directory)
      : ForwardingFileSystem(std::move(base)),
        directory_(std::move(directory)) {}

  absl::StatusOr<std::unique_ptr<RandomAccessFile>> OpenForRead(
      const std::string& path, const IoContext& context) override {
    auto file = base().OpenForRead(path, context);
    if (file.ok() && context.priority == IoContext::Priority::kForeground &&
        IsOurTable(path)) {
      (*file)->AllowMapping();
    }
    return file;
  }

 private:
  bool IsOurTable(std::string_view path) const {
    const std::optional<ParsedFileName> name =
        ParseFileName(path.substr(path.rfind('/') + 1));
    return name.has_value() && name->type == FileType::kTable &&
           path == TableFileName(directory_, name->number);
  }

  const std::string directory_;
};

}  // namespace

std::shared_ptr<FileSystem> FilesForTables(const DBOptions& options,
                                           const std::string& directory) {
  if (!options.map_tables) return options.file_system;
  return std::make_shared<MappedTables>(options.file_system, directory);
}

}  // namespace lissom
