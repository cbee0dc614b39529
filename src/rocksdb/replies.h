// How the functions of cpp/calls.h and cpp/object_calls.h answer the C++
// headers.
#ifndef LISSOM_SRC_ROCKSDB_REPLIES_H_
#define LISSOM_SRC_ROCKSDB_REPLIES_H_

#include <concepts>
#include <new>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "src/rocksdb/cpp/object_calls.h"
#include "src/rocksdb/errors.h"

namespace lissom::rocksdb_c {

// Returns what `call` returns, or zero after it has thrown.
template <typename Call>
auto Reporting(char** error, Call call) noexcept -> decltype(call()) {
  try {
    return call();
  } catch (...) {
    ReportException(error);
    return decltype(call())();
  }
}

inline std::string_view ViewOf(rocksdb_slice_t bytes) {
  return {bytes.data, bytes.size};
}

// One record for a LissomCppSink. Its fields have the names of those of a
// struct in cpp/names.txt.
class Reply {
 public:
  Reply& Add(std::string_view name, std::string_view value) {
    texts_.emplace_back(name);
    texts_.emplace_back(value);
    return *this;
  }
  Reply& Add(std::string_view name, std::integral auto number) {
    return Add(name, std::to_string(number));
  }
  Reply& Add(std::string_view name, const absl::Status& status) {
    return Add(name, status.ok() ? "" : TextOf(status));
  }
  // Each element ends with a zero byte.
  Reply& Add(std::string_view name, const std::vector<std::string>& list) {
    std::string all;
    for (const std::string& element : list) all.append(element) += '\0';
    return Add(name, all);
  }

  // Returns the result of the sink.
  bool Offer(LissomCppSink sink) const {
    std::vector<rocksdb_slice_t> slices;
    slices.reserve(texts_.size());
    for (const auto& text : texts_)
      slices.push_back({text.data(), text.size()});
    return sink.take(sink.state, slices.data(), slices.size());
  }
  void Send(LissomCppSink sink) const {
    if (!Offer(sink)) throw std::bad_alloc();
  }

 private:
  std::vector<std::string> texts_;
};

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_REPLIES_H_
