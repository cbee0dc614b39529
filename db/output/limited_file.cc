#include "db/output/limited_file.h"

#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "lissom/forwarding_file_system.h"
#include "util/check.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

class LimitedFile final : public ForwardingWritableFile {
 public:
  LimitedFile(std::unique_ptr<WritableFile> file, MayAppend may_append)
      : ForwardingWritableFile(std::move(file)),
        may_append_(std::move(may_append)) {}

  absl::Status Append(std::span<const std::string_view> pieces,
                      const IoContext& context) override {
    uint64_t left = 0;
    for (const std::string_view piece : pieces) left += piece.size();
    uint64_t allowed = 0;  // What is still missing from `part`.
    std::vector<std::string_view> part;
    for (std::string_view piece : pieces) {
      while (!piece.empty()) {
        if (allowed == 0) {
          LISSOM_ASSIGN_OR_RETURN(allowed, may_append_(left));
          LISSOM_DCHECK(allowed > 0 && allowed <= left);
          left -= allowed;
        }
        part.push_back(piece.substr(0, allowed));
        piece.remove_prefix(part.back().size());
        allowed -= part.back().size();
        if (allowed > 0) continue;
        LISSOM_RETURN_IF_ERROR(ForwardingWritableFile::Append(part, context));
        part.clear();
      }
    }
    return absl::OkStatus();
  }

 private:
  const MayAppend may_append_;
};

}  // namespace

std::unique_ptr<WritableFile> NewLimitedFile(std::unique_ptr<WritableFile> file,
                                             MayAppend may_append) {
  return std::make_unique<LimitedFile>(std::move(file), std::move(may_append));
}

}  // namespace lissom
