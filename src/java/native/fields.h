// Descriptions of tables, backups and events cross as one array of fields,
// which Fields.java reads in the same order.
#ifndef LISSOM_SRC_JAVA_NATIVE_FIELDS_H_
#define LISSOM_SRC_JAVA_NATIVE_FIELDS_H_

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/java/native/glue.h"
#include "src/rocksdb/metrics/listener.h"

namespace lissom::java {

using Fields = std::vector<Bytes>;
using Pairs = std::vector<std::pair<std::string, std::string>>;

inline void AddField(Fields& fields, std::string_view bytes) {
  fields.emplace_back(bytes);
}
void AddField(Fields& fields, std::integral auto number) {
  fields.emplace_back(std::to_string(static_cast<int64_t>(number)));
}
inline void AddField(Fields& fields, const absl::Status& status) {
  fields.emplace_back(status.ok() ? "" : c::TextOf(status));
}
inline void AddField(Fields& fields, const std::vector<std::string>& texts) {
  AddField(fields, texts.size());
  for (const std::string& text : texts) AddField(fields, text);
}

inline void AddField(Fields& fields, const Pairs& pairs) {
  AddField(fields, pairs.size());
  for (const auto& [name, value] : pairs) {
    AddField(fields, name);
    AddField(fields, value);
  }
}

inline void AddField(Fields& fields, const rocksdb_compactionjobinfo_t& info);

void AddFields(Fields& fields, const auto&... values) {
  (AddField(fields, values), ...);
}

inline void AddField(Fields& fields, const rocksdb_compactionjobinfo_t& info) {
  const CompactionEvent& event = info.event;
  AddFields(fields, info.micros, event.entries_in, info.inputs.size(),
            event.inputs_at_output_level, event.entries_out,
            info.outputs.size(), event.reason == "manual", event.read_bytes,
            event.written_bytes, event.family, event.status, event.job,
            event.start_level, event.output_level, info.inputs, info.outputs,
            info.reason);
}

}  // namespace lissom::java

#endif  // LISSOM_SRC_JAVA_NATIVE_FIELDS_H_
