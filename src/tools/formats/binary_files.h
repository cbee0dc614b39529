// Recognises files that people give to `load` by mistake, by their first bytes:
// compressed files, archives, spreadsheets and other databases.
#ifndef LISSOM_SRC_TOOLS_FORMATS_BINARY_FILES_H_
#define LISSOM_SRC_TOOLS_FORMATS_BINARY_FILES_H_

#include <string_view>

namespace lissom::tools {

// Says what kind of file begins with `head`, and how to load its content.
// Returns null if it is none of these kinds.
const char* DescribeBinaryFile(std::string_view head);

// Is `head` too short to tell? Never true if it contains a newline.
bool MayBecomeBinaryFile(std::string_view head);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_FORMATS_BINARY_FILES_H_
