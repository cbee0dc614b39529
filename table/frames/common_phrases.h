// CommonPhrases makes the history of a dictionary. It takes only bytes that
// several samples have in common, the most frequent first. So matches are long,
// and what fewer than three samples have does not outlive them in a dictionary.
#ifndef LISSOM_TABLE_FRAMES_COMMON_PHRASES_H_
#define LISSOM_TABLE_FRAMES_COMMON_PHRASES_H_

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

namespace lissom {

// Returns at most `max_bytes`. It is made for up to 256 KiB of samples.
std::string CommonPhrases(std::span<const std::string_view> samples,
                          size_t max_bytes);

}  // namespace lissom

#endif  // LISSOM_TABLE_FRAMES_COMMON_PHRASES_H_
