// The records of the parts `real`, `shapes` and `sizes`, from Debian's files.
// The same files always give the same records.
#ifndef LISSOM_BENCHMARKS_COMPARE_REAL_SOURCES_H_
#define LISSOM_BENCHMARKS_COMPARE_REAL_SOURCES_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "benchmarks/compare/real_data.h"
#include "src/demo/package_index.h"

namespace lissom::bench {

// By the name of each package, a JSON object with its Package, Version, Size,
// Section and the first line of its Description. A missing field is left out.
RealData::Records PackageRows(const tools::PackageIndex& index);

// By the name of each package, its whole entry.
RealData::Records PackageEntries(const tools::PackageIndex& index);

// The files below `directory`/c++ and `directory`/linux, which come with g++.
// Each is cut after empty lines into pieces of at least 200 bytes, except for
// its last piece. A key is the path and the offset: "linux/fs.h:0001234".
// kFailedPrecondition: a directory or a file cannot be read, or all are empty.
absl::StatusOr<RealData::Records> HeaderPieces(const std::string& directory);

// By their paths, the files below `directory`/c++ that have more than 1,000
// bytes and less than 64 KiB. Errors are those of HeaderPieces.
absl::StatusOr<RealData::Records> WholeHeaders(const std::string& directory);

// The first `max_count` paths of an unpacked Contents index of Debian, with
// their packages. A line is "usr/bin/ls   utils/coreutils"; others are skipped.
// kFailedPrecondition: the file cannot be read, or has no such line.
absl::StatusOr<RealData::Records> PackagePaths(const std::string& contents,
                                               uint64_t max_count);

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_REAL_SOURCES_H_
