// Creates the write-ahead logs of an open database. Before the first write goes
// into a log, it is durable and the manifest names it.
#ifndef LISSOM_DB_FILES_NEW_LOG_H_
#define LISSOM_DB_FILES_NEW_LOG_H_

#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/version/version_set.h"
#include "db/wal/log_writer.h"

namespace lissom {

// Creates a WAL. When this returns, the file, its name and its header are
// durable. The manifest does not name it yet. For `abandoned` see LogHeader.
absl::StatusOr<std::unique_ptr<LogWriter>> CreateLog(
    const TableSource& source, VersionSet& versions,
    SequenceNumber last_sequence, size_t write_buffer_size,
    uint64_t abandoned = 0, const LogWriter::IsExact& is_exact = nullptr);

// Creates a WAL for a new manifest to name. Its header is durable, but its name
// only with that of the manifest. It has reserved no space, so closing it needs
// no sync while it is empty. After an error the caller removes the file.
absl::StatusOr<std::unique_ptr<LogWriter>> CreateLogBeforeManifest(
    const TableSource& source, const LogHeader& header,
    size_t write_buffer_size);

// Makes the manifest name `log`: from then on its absence is damage.
absl::Status RegisterLog(VersionSet& versions, const LogWriter& log,
                         SequenceNumber last_sequence);

}  // namespace lissom

#endif  // LISSOM_DB_FILES_NEW_LOG_H_
