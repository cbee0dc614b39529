// Splits a command that a person typed into its arguments.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_RESP_INLINE_ARGUMENTS_H_
#define LISSOM_SRC_DISTRIBUTED_NET_RESP_INLINE_ARGUMENTS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lissom::resp {

// The arguments of `line`, which has no line end. Blanks separate them. Quotes
// keep blanks together, and a closing quote must be followed by a blank or by
// the end of the line:
//
//   set greeting "good\tmorning \x21"    \n \r \t \b \a \xNN; \ before another
//                                        character stands for that character
//   set greeting 'it\'s "early"'         only \' has a meaning
//
// nullopt: a quote is not closed, or is followed by something else.
std::optional<std::vector<std::string>> SplitInlineArguments(
    std::string_view line);

// The same, but it appends the arguments to `bytes`, and their sizes to
// `sizes`.
bool SplitInlineArguments(std::string_view line, std::string* bytes,
                          std::vector<uint32_t>* sizes);

}  // namespace lissom::resp

#endif  // LISSOM_SRC_DISTRIBUTED_NET_RESP_INLINE_ARGUMENTS_H_
