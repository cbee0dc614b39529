// Compare does what a Plan says, from the first process to the last figure.
#ifndef LISSOM_BENCHMARKS_COMPARE_COMPARE_H_
#define LISSOM_BENCHMARKS_COMPARE_COMPARE_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "benchmarks/compare/measure.h"
#include "benchmarks/compare/plan.h"
#include "benchmarks/compare/result.h"

namespace lissom::bench {

// `directory` is there and may be filled with databases; nothing of it is
// needed afterwards. *result has what was measured also after an error, with a
// note that it is not all. kInternal: an engine failed, or did not find what it
// was given. kCancelled: it was interrupted.
absl::Status Compare(const Plan& plan, const std::string& program,
                     const std::string& directory, Voice& voice,
                     Result* result);

// --- Its parts, each adding to the result.

// The bytes of a key and its value, as the parts write them.
inline constexpr double kEntryBytes = 116;

// Empty databases, filled and overwritten, round by round.
absl::Status CompareWrites(Bench& bench, Voice& voice, Result* result);
// Databases loaded once, asked in turns; then at a fixed load.
absl::Status CompareReads(Bench& bench, Voice& voice, Result* result);
// Puts and Gets on an emulated cloud volume: at full speed, and then at 70% of
// the rate that the slower engine has sustained.
absl::Status CompareLatency(Bench& bench, Voice& voice, Result* result);
// Transfers between accounts by many threads. kInternal: the accounts do not
// add up afterwards.
absl::Status CompareTransactions(Bench& bench, Voice& voice, Result* result);
// Compressed databases that are many times as large as their caches.
absl::Status CompareUncached(Bench& bench, Voice& voice, Result* result);
// The same with real records, and their load and size. A kind of data whose
// source is missing is left out, with a note.
absl::Status CompareReal(Bench& bench, Voice& voice, Result* result);
// The shapes of programs (shapes.h). One whose source is missing is left out,
// with a note. kInternal: two runs of a phase have read different bytes.
absl::Status CompareShapes(Bench& bench, Voice& voice, Result* result);
// Runs ShapesOfPart(part), as CompareShapes runs its shapes. If the disk has no
// room for one, it is left out, with a note.
absl::Status CompareServerShape(const std::string& part, Bench& bench,
                                Voice& voice, Result* result);
// Puts of 1 to 64 threads, until the database has settled.
absl::Status CompareWriters(Bench& bench, Voice& voice, Result* result);
// Overwriting values of 4 KiB and of 64 KiB.
absl::Status CompareLargeValues(Bench& bench, Voice& voice, Result* result);
// YCSB's load and its workloads A to F, each in a new process.
absl::Status CompareYcsb(Bench& bench, Voice& voice, Result* result);
// The parts that only a full comparison has.
absl::Status CompareFeatures(Bench& bench, Voice& voice, Result* result);
absl::Status CompareBeyondMemory(Bench& bench, Voice& voice, Result* result);
// As CompareShapes, for the shape `profiles` at each size. A size for which the
// disk has no room is left out, with a note.
absl::Status CompareSizes(Bench& bench, Voice& voice, Result* result);
// Latencies of a load of real records at full speed, and then of Gets and puts
// at a fixed rate. It has the engines, settings and rounds of the shapes.
absl::Status CompareTails(Bench& bench, Voice& voice, Result* result);

// Opens the database in subdirectory `name` again as `loaded` says, so that its
// memtables are empty, and warms its cache and the kernel's. kInternal: it does
// not have loaded.keys keys.
absl::Status ReopenAndWarm(Bench& bench, Child& child, const std::string& name,
                           const Request& loaded);

// One slice of a cell, on a database of `keys` keys. All engines get the same
// keys in a round. kInternal: it did not find what the cell says.
absl::StatusOr<Measured> ReadSlice(Bench& bench, Child& child,
                                   const ReadCell& cell, uint64_t keys,
                                   uint64_t round);

// The cell of that id; added if it is not there.
Cell& CellNamed(Result& result, const std::string& id, const std::string& title,
                const std::string& group, uint64_t threads = 1);

// Keys that have a value after `puts` puts of random ones of `keys`.
double ExpectedKeys(uint64_t keys, double puts);

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_COMPARE_COMPARE_H_
