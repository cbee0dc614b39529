#include "table/block/single_entry.h"

#include <limits>

#include "table/block/data_block.h"
#include "util/coding.h"

namespace lissom {

// The whole key is the common prefix of the block, so the suffix is empty. The
// trailer is the trailer base, so no trailers are stored.
void AppendSingleEntry(const InternalKeyView& key, uint64_t hash,
                       size_t value_size, std::string* to) {
  const bool wide = value_size > std::numeric_limits<uint16_t>::max();
  to->push_back(static_cast<char>(DataBlockLayout::kEqualSuffixes |
                                  (wide ? DataBlockLayout::kWideOffsets : 0)));
  to->append(3, '\0');
  AppendFixed32(to, 1);
  AppendFixed64(to, key.trailer);
  AppendFixed32(to, static_cast<uint32_t>(key.user_key.size()));
  AppendFixed32(to, 0);
  to->push_back(static_cast<char>(DataBlockLayout::Tag(hash)));
  to->append(wide ? 4 : 2, '\0');
  AppendFixed32(to, static_cast<uint32_t>(value_size));
  if (!wide) to->resize(to->size() - 2);
}

}  // namespace lissom
