// The manual page of `lissom`, made from what --help says: so there is one copy
// of each text. The build writes it to lissom.1, with `lissom --man-page`.
#ifndef LISSOM_SRC_TOOLS_CLI_MAN_PAGE_H_
#define LISSOM_SRC_TOOLS_CLI_MAN_PAGE_H_

#include <string>
#include <string_view>

#include "src/tools/arguments.h"

namespace lissom::tools {

// Returns the page in the format of man(7). `version` is like "lissom 0.1.0".
// `exit_codes` describes the exit codes, which all verbs share.
std::string ManPage(const ArgumentParser& parser, std::string_view version,
                    std::string_view exit_codes);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_CLI_MAN_PAGE_H_
