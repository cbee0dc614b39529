#!/usr/bin/env bash
# Builds programs of an earlier release from this repository's history, and leaves them in
# DIR. It builds only what is not there yet.
#
#   tests/releases/build.sh COMMIT DIR PROGRAM...    a PROGRAM is lissom or lissomd
#
# They are not optimised. 0.2.0 needs Asio (libasio-dev). CMAKE_BUILD_PARALLEL_LEVEL limits
# the number of compilers.
set -euo pipefail
if (($# < 3)); then
  echo "usage: $0 COMMIT DIR PROGRAM..." >&2
  exit 2
fi
repository=$(cd "$(dirname "$0")/../.." && pwd)
commit=$1
mkdir -p "$2"
cd "$2"

if [[ $(cat commit 2>/dev/null) != "$commit" ]]; then
  if ! git -C "$repository" cat-file -e "$commit^{commit}"; then
    echo "This clone lacks the commit $commit. Run: git fetch --unshallow" >&2
    exit 1
  fi
  rm -rf source lissom lissomd
  mkdir source
  git -C "$repository" archive "$commit" | tar -x -C source
  echo "$commit" >commit
fi

declare -A target=([lissom]=lissom_cli [lissomd]=lissomd)
declare -A folder=([lissom]=src/tools/cli [lissomd]=src/server)
missing=()
for program in "${@:3}"; do [[ -x $program ]] || missing+=("$program"); done
((${#missing[@]} > 0)) || exit 0

header=common.h flags=(-O0 -w -DNDEBUG)
# Without optimisation, most of the time goes into reading these headers again and again.
if [[ ! -f $header.gch ]]; then
  printf '#include <%s>\n' algorithm atomic chrono condition_variable deque filesystem \
    functional map memory mutex optional set span sstream string thread variant vector \
    absl/container/flat_hash_map.h absl/container/flat_hash_set.h \
    absl/container/inlined_vector.h absl/status/statusor.h absl/strings/str_cat.h \
    absl/strings/str_format.h absl/strings/str_join.h absl/strings/str_split.h \
    absl/synchronization/mutex.h absl/time/clock.h >"$header"
  # g++ ignores the result unless it has the language standard of the sources.
  standard=$(sed -n 's/.*set(CMAKE_CXX_STANDARD \([0-9]*\))/\1/p' source/cmake/lissom.cmake)
  g++ "-std=c++$standard" "${flags[@]}" -x c++-header "$header" -o "$header.gch"
fi
batches=
[[ -e source/cmake/batches.cmake ]] || batches=$repository/tests/releases/batches_0.2.0.cmake
cmake -S source -B source/build -G Ninja -DCMAKE_CXX_COMPILER=g++ -DCMAKE_BUILD_TYPE=None \
  ${batches:+"-DCMAKE_PROJECT_INCLUDE=$batches"} \
  -DCMAKE_CXX_FLAGS="${flags[*]} -include $PWD/$header -fpch-preprocess" -DLISSOM_CLUSTER=ON \
  -DLISSOM_BUILD_TESTS=OFF -DLISSOM_BUILD_BENCHMARKS=OFF -DLISSOM_BUILD_EXAMPLES=OFF \
  -DLISSOM_BUILD_JAVA=OFF --no-warn-unused-cli
for program in "${missing[@]}"; do
  cmake --build source/build --target "${target[$program]}" -- -k 0
  cp "source/build/${folder[$program]}/$program" .
done
