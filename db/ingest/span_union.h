// A set of keys that consists of spans. Thread-compatible.
#ifndef LISSOM_DB_INGEST_SPAN_UNION_H_
#define LISSOM_DB_INGEST_SPAN_UNION_H_

#include <set>
#include <string_view>

#include "db/version/version.h"
#include "table/format/internal_key.h"

namespace lissom {

inline bool EndsBeforeKey(const KeyOrder& order, const KeySpan& span,
                          std::string_view key) {
  return order.CompareUser(span.end, key) < (span.end_exclusive ? 1 : 0);
}

// The union of spans, whose keys must outlive it. Each call costs O(log n) on
// average.
class SpanUnion {
 public:
  explicit SpanUnion(const KeyOrder& order)
      : order_(order), spans_(Before{&order}) {}

  bool Overlaps(const KeySpan& span) const { return spans_.contains(span); }

  void Add(KeySpan span) {
    auto met = spans_.lower_bound(span);
    while (met != spans_.end() && !EndsBeforeKey(order_, span, met->begin)) {
      if (order_.CompareUser(met->begin, span.begin) < 0) {
        span.begin = met->begin;
      }
      const int by_end = order_.CompareUser(met->end, span.end);
      if (by_end > 0 || (by_end == 0 && !met->end_exclusive)) {
        span.end = met->end;
        span.end_exclusive = met->end_exclusive;
      }
      met = spans_.erase(met);
    }
    spans_.insert(met, span);
  }

 private:
  // The spans of the set do not overlap, so this orders them. Another span is
  // equivalent to all that it overlaps.
  struct Before {
    bool operator()(const KeySpan& a, const KeySpan& b) const {
      return EndsBeforeKey(*order, a, b.begin);
    }
    const KeyOrder* order = nullptr;
  };

  const KeyOrder& order_;
  std::set<KeySpan, Before> spans_;
};

}  // namespace lissom

#endif  // LISSOM_DB_INGEST_SPAN_UNION_H_
