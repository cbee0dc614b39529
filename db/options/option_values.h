// The values of options as text. What a Text function returns, the Parse
// function of the same type turns into the same value again. A Parse function
// gets text without blanks at its ends. It returns nullopt if the text is not a
// value of its type; whether the value is within the limits of an option is for
// Options::Validate to say.
#ifndef LISSOM_DB_OPTIONS_OPTION_VALUES_H_
#define LISSOM_DB_OPTIONS_OPTION_VALUES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"
#include "lissom/compression.h"

namespace lissom {

std::string_view WithoutBlanks(std::string_view text);  // At both ends.

// "4097", "64 MiB". Also parses "64m", "1.5G", and "20 GB" as powers of ten.
std::string SizeValueText(uint64_t bytes);
std::optional<uint64_t> ParseSizeValue(std::string_view text);

std::string NumberValueText(double number);
std::optional<double> ParseNumberValue(std::string_view text);

// As absl::FormatDuration writes it: "1h30m". A number alone is seconds.
std::optional<absl::Duration> ParseDurationValue(std::string_view text);

// "none, zstd:-1, zstd:3:16 KiB". Elements for levels that no tree has are left
// out of the text, and are refused in it.
std::string CompressionValueText(const std::vector<Compression>& levels);
std::optional<std::vector<Compression>> ParseCompressionValue(
    std::string_view text);

// A name of any bytes, in double quotes. Quotes, backslashes and all that is
// not printable ASCII are written as \xNN. Also parses a name without quotes,
// in which no byte has a special meaning.
std::string NameValueText(std::string_view name);
std::optional<std::string> ParseNameValue(std::string_view text);

}  // namespace lissom

#endif  // LISSOM_DB_OPTIONS_OPTION_VALUES_H_
