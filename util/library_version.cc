#include <string_view>

#include "lissom/version.h"

namespace lissom {

std::string_view LibraryVersion() { return LISSOM_VERSION; }

int LibraryVersionNumber() { return LISSOM_VERSION_NUMBER; }

}  // namespace lissom
