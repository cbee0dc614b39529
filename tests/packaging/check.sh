#!/usr/bin/env bash
# Is lissom what its users can link? Installs it in each way that is offered,
# into a temporary prefix, and has a project outside the tree built on it.
#
#   check.sh RELEASE_BUILD SCRATCH      (what `./dev package --check` calls)
#
# RELEASE_BUILD: a build directory with the static library built.
# SCRATCH: a directory that may be removed.
set -euo pipefail
source=$(cd "$(dirname -- "${BASH_SOURCE[0]}")/../.." && pwd)
build=$(cd "$1" && pwd)
rm -rf "$2" && mkdir -p "$2"
scratch=$(cd "$2" && pwd)
# The users' projects: what each needs of pkg-config, and what it prints.
declare -A module=([consumer]=lissom [cluster_consumer]=lissom-cluster
  [testing_consumer]=lissom-testing)
declare -A expected=([consumer]='stoat otter sequence 2, 1 table'
  [cluster_consumer]='otter eats urchins'
  [testing_consumer]='failed sync, synced only: otter kept, stoat lost')
# Debian's Abseil reaches a #warning in <ciso646>.
strict='-Wall -Wextra -Wpedantic -Werror -Wno-cpp'

fail() {
  printf 'packaging: %s\n' "$*" >&2
  exit 1
}

runs() {  # runs LABEL PROJECT COMMAND...
  local label="$1, $2" project=$2 printed
  shift 2
  printed=$("$@" "$scratch/$project.db") || fail "$label: the program failed"
  [[ $printed == "${expected[$project]}" ]] ||
    fail "$label: printed '$printed', not '${expected[$project]}'"
  printf '  %-50s runs\n' "$label"
}

logged() {  # logged LABEL COMMAND...: its output only if it fails.
  local label=$1
  shift
  "$@" >"$scratch/log" 2>&1 || { cat "$scratch/log" >&2; fail "$label failed"; }
}

libdir_of() { dirname -- "$(find "$1" -name 'liblissom.*' | head -1)"; }

# The projects that can be built with what is installed in PREFIX. That the
# installed tree may be moved is shown without testing_consumer, to save time.
projects_for() {
  printf 'consumer\n'
  [[ $1 == "$scratch"/moved/* ]] || printf 'testing_consumer\n'
  [[ ! -e $1/include/lissom/cluster.h ]] || printf 'cluster_consumer\n'
}

# A project's two ways to find an installed lissom.
by_find_package() {  # LABEL PREFIX
  local project dir
  for project in $(projects_for "$2"); do
    dir=$scratch/$project-$1
    logged "$1: find_package" cmake -S "$source/tests/packaging/$project" \
      -B "$dir" -G Ninja "-DCMAKE_PREFIX_PATH=$2" "-DCMAKE_CXX_FLAGS=$strict"
    logged "$1: the build with find_package" cmake --build "$dir"
    runs "$1: find_package" "$project" "$dir/$project"
  done
}

by_pkg_config() {  # LABEL PREFIX
  local project libdir flags
  libdir=$(libdir_of "$2")
  for project in $(projects_for "$2"); do
    flags=$(PKG_CONFIG_PATH=$libdir/pkgconfig \
      pkg-config --cflags --libs "${module[$project]}") ||
      fail "$1: pkg-config does not find ${module[$project]}"
    # shellcheck disable=SC2086  # The flags are words.
    logged "$1: the build with pkg-config" "${CXX:-g++}" -std=c++20 $strict \
      "$source/tests/packaging/$project/main.cc" -o "$scratch/by_pkg_config" $flags
    runs "$1: pkg-config" "$project" \
      env LD_LIBRARY_PATH="$libdir" "$scratch/by_pkg_config"
  done
}

# --- Static, into a staging directory, as a packager installs it.
stage=$scratch/stage
logged "the install" env "DESTDIR=$stage" cmake --install "$build" --prefix /usr
[[ $(ls "$stage") == usr ]] || fail "the install left $stage/$(ls "$stage")"
by_find_package static "$stage/usr"
by_pkg_config static "$stage/usr"
mv "$stage" "$scratch/moved"
by_find_package "static, moved" "$scratch/moved/usr"
by_pkg_config "static, moved" "$scratch/moved/usr"

logged "the installed lissom_bench" "$scratch/moved/usr/bin/lissom_bench" "--db=$scratch/bench.db" \
  --benchmarks=filluniquerandom,compactall,readrandom --num=1000 --compression_type=snappy
grep -q '(1000 of 1000 found)' "$scratch/log" || fail "the installed lissom_bench does not find its keys"
printf '  %-50s runs\n' 'static, moved: lissom_bench'

# The size of a stripped program that does nothing, linked with these flags.
program_bytes() {
  logged "an empty program" "${CXX:-g++}" -s -x c++ - -x none -o "$scratch/empty" "$@" <<<'int main() {}'
  stat -c %s "$scratch/empty"
}
libdir=$(libdir_of "$scratch/moved")
read -ra flags < <(PKG_CONFIG_PATH=$libdir/pkgconfig pkg-config --libs lissom)
without=$(program_bytes)
with=$(program_bytes -Wl,--whole-archive "$libdir/liblissom.a" -Wl,--no-whole-archive "${flags[@]}")
bytes=$((with - without))
((bytes < 4000000)) || fail "the whole engine adds $bytes bytes to a stripped program: over 4 MB"
printf '  %-50s %d bytes\n' 'static: adds to a stripped program' "$bytes"
fakes=$(nm -C "$(libdir_of "$scratch/moved")/liblissom.a" |
  grep -E 'MemoryFileSystem|FaultInjectionFileSystem' || true)
[[ -z $fakes ]] || fail "the engine's library contains or needs the fake file systems"

# --- Shared, as a subdirectory of a project that brings its own Abseil.
parent=$scratch/parent
cluster=OFF
[[ ! -e $scratch/moved/usr/include/lissom/cluster.h ]] || cluster=ON
logged "add_subdirectory" cmake -S "$source/tests/packaging/parent" -B "$parent" \
  -G Ninja "-DLISSOM_SOURCE=$source" "-DCMAKE_INSTALL_PREFIX=$scratch/shared" \
  "-DLISSOM_CLUSTER=$cluster" \
  -DCMAKE_EXPORT_COMPILE_COMMANDS=ON \
  -DCMAKE_CXX_COMPILER_LAUNCHER="$(command -v ccache || true)"
grep -q -- ' -O2 .*lissom_table_batch\.cc' "$parent/compile_commands.json" ||
  fail "a project without a build type gets a library that is not optimised"
# What is linked and shown is tested here, not speed, and -O0 compiles in half the time.
logged "add_subdirectory for debugging" cmake -DCMAKE_BUILD_TYPE=Debug -DCMAKE_CXX_FLAGS_DEBUG=-O0 "$parent"
logged "the build with add_subdirectory" cmake --build "$parent" --target all testing_consumer
logged "the install of the shared library" cmake --install "$parent"
for project in $(projects_for "$scratch/shared"); do
  runs "shared: add_subdirectory" "$project" "$parent/$project"
done
by_find_package shared "$scratch/shared"
by_pkg_config shared "$scratch/shared"

# The soname has the major and the minor version, which pkg-config reports, too.
version=$(PKG_CONFIG_PATH=$(libdir_of "$scratch/shared")/pkgconfig pkg-config --modversion lissom)
for library in "$(libdir_of "$scratch/shared")"/liblissom*.so; do
  [[ $(readelf -d "$library") == *"[${library##*/}.${version%.*}]"* ]] ||
    fail "the soname of $library is not that of version $version"
done

# Of ours, a shared library shows only what a public header declares.
for library in "$(libdir_of "$scratch/shared")"/liblissom*.so; do
  shown=$(nm -DC --defined-only "$library" |
    sed -n 's/^[0-9a-f]* . \(vtable for \|typeinfo for \|typeinfo name for \|non-virtual thunk to \)\?lissom::\([A-Za-z_]*\).*/\2/p' | sort -u)
  [[ -n $shown ]] || fail "$library shows nothing"
  for name in $shown; do
    grep -qrw "LISSOM_EXPORT.*[ *&]$name" "$source/include/lissom" ||
      fail "$library shows lissom::$name, which no header marks"
  done
  printf '  %-50s %d names, all of public headers\n' \
    "${library##*/} shows" "$(wc -w <<<"$shown")"
done

# A program that links both must not get one function from either.
twice=$(nm -D --defined-only "$(libdir_of "$scratch/shared")"/liblissom*.so |
  sed -n 's/^[0-9a-f]* [TBD] \(_ZN*K*6lissom.*\)/\1/p' | sort | uniq -d)
[[ -z $twice ]] || fail "two libraries show $twice"

# --- Without the cluster layer, which is the default.
logged "the engine alone" cmake -DLISSOM_CLUSTER=OFF \
  "-DCMAKE_INSTALL_PREFIX=$scratch/engine" "$parent"
logged "the build of the engine alone" cmake --build "$parent"
logged "the install of the engine alone" cmake --install "$parent"
[[ -z $(find "$scratch/engine" -iname '*cluster*') ]] ||
  fail "the engine alone is installed with parts of the cluster layer"
! cmake -S "$source/tests/packaging/cluster_consumer" -B "$scratch/refused" \
  -G Ninja "-DCMAKE_PREFIX_PATH=$scratch/engine" >"$scratch/log" 2>&1 ||
  fail "find_package finds a cluster layer that is not installed"
grep -q 'installed without its cluster layer' "$scratch/log" ||
  fail "find_package does not say that the cluster layer is not installed"
printf '  %-50s refused with the reason\n' 'the engine alone: COMPONENTS cluster'

# --- As a subdirectory that is not installed, which is the default.
logged "add_subdirectory without install" cmake -DLISSOM_INSTALL=OFF "$parent"
[[ $(ninja -C "$parent" -t commands testing_consumer) == *lissom_fake_file_systems.dir* ]] ||
  fail "a project that links lissom::testing does not compile it"
[[ $(ninja -C "$parent" -t commands all) != *lissom_fake_file_systems.dir* ]] ||
  fail "a project compiles lissom::testing without linking it"
printf '  %-50s built only if linked\n' 'add_subdirectory: lissom::testing'
rm -rf "$scratch"
