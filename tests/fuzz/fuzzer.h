// What the fuzzers share. Each of them includes this header once, and defines
// Seeds and Fuzz. The seeds are written to PROGRAM_seeds beside the program.
#ifndef LISSOM_TESTS_FUZZ_FUZZER_H_
#define LISSOM_TESTS_FUZZ_FUZZER_H_

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"

namespace lissom::fuzz {

std::vector<std::string> Seeds();
void Fuzz(std::string_view input);

// libFuzzer then saves the input.
inline void Require(bool holds, const char* what) {
  if (holds) return;
  std::fprintf(stderr, "this does not hold: %s\n", what);
  std::abort();
}

}  // namespace lissom::fuzz

// NOLINTBEGIN: the names and signatures are those of libFuzzer.
extern "C" int LLVMFuzzerInitialize(int* argc, char*** argv) {
  static std::vector<char*> arguments(*argv, *argv + *argc);
  static std::string flag = "-seed_inputs=";
  const std::string folder = absl::StrCat(arguments[0], "_seeds");
  std::filesystem::create_directories(folder);
  int count = 0;
  for (const std::string& seed : lissom::fuzz::Seeds()) {
    const std::string path = absl::StrCat(folder, "/", count);
    std::ofstream(path, std::ios::binary) << seed;
    absl::StrAppend(&flag, count++ == 0 ? "" : ",", path);
  }
  arguments.insert(arguments.end(), {flag.data(), nullptr});
  ++*argc;
  *argv = arguments.data();
  return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  lissom::fuzz::Fuzz({reinterpret_cast<const char*>(data), size});
  return 0;
}
// NOLINTEND

#endif  // LISSOM_TESTS_FUZZ_FUZZER_H_
