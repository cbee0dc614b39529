// The numbers and names of counters and histograms, for Statistics.
#pragma once

#include <rocksdb/lissom/fields.h>

namespace ROCKSDB_NAMESPACE {

// The enums Tickers and Histograms. Those that RocksDB has dropped since 7.8
// come after TICKER_ENUM_MAX and HISTOGRAM_ENUM_MAX.
#include <rocksdb/lissom/tickers.inc>

namespace lissom_c {

template <typename Enum>
std::vector<std::pair<Enum, std::string>> NameMap(const char* const* names) {
  std::vector<std::pair<Enum, std::string>> map;
  for (uint32_t i = 0; *names[i] != '\0'; ++i) {
    map.emplace_back(static_cast<Enum>(i), std::string("rocksdb.") + names[i]);
  }
  return map;
}

}  // namespace lissom_c

inline const auto TickersNameMap =
    lissom_c::NameMap<Tickers>(lissom_c::kTickerNames);
inline const auto HistogramsNameMap =
    lissom_c::NameMap<Histograms>(lissom_c::kHistogramNames);

}  // namespace ROCKSDB_NAMESPACE
