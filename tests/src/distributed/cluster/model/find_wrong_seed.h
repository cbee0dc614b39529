// FindWrongSeed runs a model from many seeds, until a run goes wrong.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_MODEL_FIND_WRONG_SEED_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_MODEL_FIND_WRONG_SEED_H_

#include <cstdint>
#include <optional>

namespace lissom::cluster {

// Returns the first seed from `seed` on with which Model(seed, left_out).Run()
// is false; nullopt: there is none in so many runs.
template <typename Model, typename Rule>
std::optional<uint64_t> FindWrongSeed(uint64_t seed, uint64_t runs,
                                      Rule left_out) {
  for (; runs > 0; --runs, ++seed) {
    if (!Model(seed, left_out).Run()) return seed;
  }
  return std::nullopt;
}

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_MODEL_FIND_WRONG_SEED_H_
