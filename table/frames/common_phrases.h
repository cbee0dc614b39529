// These functions make the history of a dictionary. They take only bytes that
// several samples have in common, the most frequent first, so matches are long.
// Both are tuned for about 256 KiB of samples, and return at most `max_bytes`.
#ifndef LISSOM_TABLE_FRAMES_COMMON_PHRASES_H_
#define LISSOM_TABLE_FRAMES_COMMON_PHRASES_H_

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

namespace lissom {

// For a dictionary that only one table uses. A phrase may be unique to one
// sample, because it is enough that each of its short pieces is common.
std::string CommonPhrases(std::span<const std::string_view> samples,
                          size_t max_bytes);

// For a dictionary that may outlive its samples. They are divided into `parts`
// parts, of which part i begins at samples.size() * i / parts. Each phrase
// occurs as a whole in a sample of each of three consecutive parts.
std::string WidespreadPhrases(std::span<const std::string_view> samples,
                              size_t parts, size_t max_bytes);

}  // namespace lissom

#endif  // LISSOM_TABLE_FRAMES_COMMON_PHRASES_H_
