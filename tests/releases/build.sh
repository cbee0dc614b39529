#!/usr/bin/env bash
# Builds the programs lissom and lissomd of an earlier release from this repository's
# history, and leaves them in DIR. From 0.6.0 on it also builds lissom-rocksdbjni.jar.
# It builds only what is not there yet.
#
#   tests/releases/build.sh COMMIT DIR
#
# They are not optimised. 0.2.0 needs Asio (libasio-dev), and a jar needs a JDK and Maven.
# The jar uses the system's libraries, and is not installed in the local Maven repository.
# CMAKE_BUILD_PARALLEL_LEVEL limits the number of compilers.
set -euo pipefail
if [[ $# != 2 ]]; then
  echo "usage: $0 COMMIT DIR" >&2
  exit 2
fi
repository=$(cd "$(dirname "$0")/../.." && pwd)
commit=$1
mkdir -p "$2"
cd "$2"
jar=lissom-rocksdbjni.jar

if [[ $(cat commit 2>/dev/null) != "$commit" ]]; then
  if ! git -C "$repository" cat-file -e "$commit^{commit}"; then
    echo "This clone lacks the commit $commit. Run: git fetch --unshallow" >&2
    exit 1
  fi
  rm -rf source lissom lissomd "$jar"
  mkdir source
  git -C "$repository" archive "$commit" | tar -x -C source
  echo "$commit" >commit
fi

has_jar=OFF header=common.h flags=(-O0 -w -DNDEBUG)
if [[ -d source/src/java ]]; then
  # The programs and the jar's shared library use the same objects. GCC ignores a
  # precompiled header that was not compiled with -fPIC, too.
  has_jar=ON header=common_pic.h flags+=(-fPIC)
fi
needs_programs() { [[ ! -x lissom || ! -x lissomd ]]; }
needs_jar() { [[ $has_jar == ON && ! -f $jar ]]; }
needs_programs || needs_jar || exit 0

# Without optimisation, most of the time goes into reading these headers again and again.
if [[ ! -f $header.gch ]]; then
  printf '#include <%s>\n' algorithm atomic chrono condition_variable deque filesystem \
    functional map memory mutex optional set span sstream string thread variant vector \
    absl/container/flat_hash_map.h absl/container/flat_hash_set.h \
    absl/container/inlined_vector.h absl/status/statusor.h absl/strings/str_cat.h \
    absl/strings/str_format.h absl/strings/str_join.h absl/strings/str_split.h \
    absl/synchronization/mutex.h absl/time/clock.h >"$header"
  g++ -std=c++20 "${flags[@]}" -x c++-header "$header" -o "$header.gch"
fi
batches=
[[ -e source/cmake/batches.cmake ]] || batches=$repository/tests/releases/batches_0.2.0.cmake
cmake -S source -B source/build -G Ninja -DCMAKE_CXX_COMPILER=g++ -DCMAKE_BUILD_TYPE=None \
  ${batches:+"-DCMAKE_PROJECT_INCLUDE=$batches"} \
  -DCMAKE_CXX_FLAGS="${flags[*]} -include $PWD/$header -fpch-preprocess" -DLISSOM_CLUSTER=ON \
  -DLISSOM_BUILD_TESTS=OFF -DLISSOM_BUILD_BENCHMARKS=OFF -DLISSOM_BUILD_EXAMPLES=OFF \
  -DLISSOM_BUILD_JAVA="$has_jar" --no-warn-unused-cli
if needs_programs; then
  cmake --build source/build --target lissomd lissom_cli -- -k 0
  cp source/build/src/tools/cli/lissom source/build/src/server/lissomd .
fi
if needs_jar; then
  cmake --build source/build --target lissom_java -- -k 0
  MAVEN_OPTS="-Dmaven.javadoc.skip=true -Dmaven.source.skip=true ${MAVEN_OPTS:-}" \
    source/cmake/java/jar.sh package source/build/jar '' source/build/src/java/liblissom-java.so
  cp source/build/jar/target/*[0-9].jar "$jar"
fi
