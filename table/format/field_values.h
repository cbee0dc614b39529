// The values of the tagged fields in the properties of a table and in the
// manifest. The type of a value decides how it is stored:
//
//   unsigned number, bool   a varint
//   FileId                  two fixed64, the high half first
//   string                  its bytes, up to the end of the field
//   InternalKey             the user key, and a fixed64 at the end of the field
//
// The functions that read accept any bytes, and return false if the bytes are
// malformed or a number does not fit into its type.
#ifndef LISSOM_TABLE_FORMAT_FIELD_VALUES_H_
#define LISSOM_TABLE_FORMAT_FIELD_VALUES_H_

#include <concepts>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

#include "table/format/internal_key.h"
#include "util/coding.h"
#include "util/file_id.h"

namespace lissom::fields {

inline void Append(std::string* to, uint64_t n) { AppendVarint64(to, n); }
inline void Append(std::string* to, std::string_view s) { to->append(s); }
inline void Append(std::string* to, const FileId& id) {
  AppendFixed64(to, id.high);
  AppendFixed64(to, id.low);
}
inline void Append(std::string* to, const InternalKey& key) {
  to->append(key.user_key);
  AppendFixed64(to, key.trailer);
}
void AppendAll(std::string* to, const auto&... values) {
  (Append(to, values), ...);
}

template <std::unsigned_integral T>
bool Read(Decoder& in, T* to) {
  uint64_t n;
  if (!in.ReadVarint64(&n) || n > std::numeric_limits<T>::max()) return false;
  *to = static_cast<T>(n);
  return true;
}
inline bool Read(Decoder& in, FileId* id) {
  return in.ReadFixed64(&id->high) && in.ReadFixed64(&id->low);
}
inline bool Read(Decoder& in, std::string* to, size_t bytes_after = 0) {
  std::string_view bytes;
  // If fewer bytes are left, the size wraps around and ReadBytes fails.
  if (!in.ReadBytes(in.rest().size() - bytes_after, &bytes)) return false;
  *to = bytes;
  return true;
}
inline bool Read(Decoder& in, InternalKey* key) {
  return Read(in, &key->user_key, sizeof key->trailer) &&
         in.ReadFixed64(&key->trailer);
}
bool ReadAll(Decoder& in, auto*... values) { return (Read(in, values) && ...); }

// Like ReadAll, but also returns false if any bytes are left.
bool Decode(std::string_view bytes, auto*... values) {
  Decoder in(bytes);
  return ReadAll(in, values...) && in.empty();
}

}  // namespace lissom::fields

#endif  // LISSOM_TABLE_FORMAT_FIELD_VALUES_H_
