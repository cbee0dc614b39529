#include "db/options/given_options.h"

#include <utility>

namespace lissom {

GivenOptions::GivenOptions(Options given)
    : options_(std::move(given)), executor_(options_.executor) {
  options_.executor.reset();
  options_.column_families.clear();
}

Options GivenOptions::Get() const {
  Options options = options_;
  options.executor = executor_.lock();
  return options;
}

Options GivenOptions::WithSizesOf(const Options& sized) const {
  Options options = Get();
  options.memory_budget = sized.memory_budget;
  options.max_open_files = sized.max_open_files;
  options.write_buffer_size = sized.write_buffer_size;
  options.max_write_buffer_number = sized.max_write_buffer_number;
  options.block_cache_size = sized.block_cache_size;
  return options;
}

}  // namespace lissom
