#!/usr/bin/env bash
# Checks how lissom fits into projects that have their own flags and libraries. It reads the
# commands that CMake generates, and compiles only three sources; check.sh builds and runs.
#
#   parents.sh      (it needs the packages of `./dev install build`; CXX names the compiler)
set -euo pipefail
here=$(dirname -- "$(realpath -- "$0")")
root=$(realpath -- "$here/../..")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
build=$work/build

fail() {
  echo "FAILED in lines ${BASH_LINENO[*]}: $1" >&2
  cat "$work/seen" >&2
  exit 1
}
shows() { grep -qE -- "$1" "$work/seen" || fail "this is missing: $1"; }
lacks() { ! grep -qE -- "$1" "$work/seen" || fail "this is there: $1"; }

# Each run forgets what the last one was told and has found, but not the compiler.
configure() {  # configure STATUS ARGUMENT...
  local status=0
  cmake -S "$here/strict_parent" -B "$build" -G Ninja -U{absl,zstd,xxHash}_DIR -U'*lissom_*' \
    -U'CMAKE_DISABLE_*' -UCMAKE_PREFIX_PATH -UOWN_LIBRARIES -ULISSOM_SOURCE \
    -DCMAKE_BUILD_TYPE=Debug -DCMAKE_CXX_FLAGS_DEBUG= -DLISSOM_BATCHES=OFF -DLISSOM_INSTALL=ON \
    "${@:2}" >"$work/seen" 2>&1 || status=$?
  ((status == $1)) || fail "the status is $status"
}

command_for() {  # command_for PATTERN
  ninja -C "$build" -t commands consumer | grep -E -- "$1" >"$work/seen" || fail "no command has $1"
}

compiles() {  # compiles SOURCE
  command_for " -c .*/$1"
  (cd "$build" && sh -c "$(<"$work/seen") -fsyntax-only") || fail "$1 does not compile"
}

# Some warnings come only from the optimiser.
optimises_quietly() {  # optimises_quietly SOURCE LEVEL
  command_for " -c .*/$1"
  (cd "$build" && sh -c "$(<"$work/seen") $2 -Werror -Wno-cpp") || fail "$1 has a warning with $2"
}

# Nothing is linked, so the libraries of these packages are empty files.
make_packages() {
  local target name
  mkdir -p "$work"/packages/{bin,lib/cmake/{zstd,xxHash}} "$work/modules"
  for target in zstd::libzstd_static xxHash::xxhash; do
    name=${target%::*}
    cat >"$work/packages/lib/cmake/$name/${name}Config.cmake" <<END
add_library($target STATIC IMPORTED)
set_target_properties($target PROPERTIES IMPORTED_LOCATION "$work/libpackage_${name,,}.a")
END
    name=${name,,}
    touch "$work"/lib{package,module}_"$name".a
    printf '%s\n' "Name: $name" "Description: $name" "Version: 1" "Libs: -L$work -lmodule_$name" \
      >"$work/modules/lib$name.pc"
  done
  export PKG_CONFIG_PATH=$work/modules
}

links() {  # links own|package|module
  command_for ' -o consumer '
  shows "lib$1_zstd.a"
  shows "lib$1_xxhash.a"
}

finds_libraries_in_order() {  # finds_libraries_in_order ARGUMENT_THAT_NAMES_LISSOM
  local packages=-DCMAKE_PREFIX_PATH=$work/packages no=-DCMAKE_DISABLE_FIND_PACKAGE
  configure 1 "$1" "$no"_{zstd,xxHash,PkgConfig}=ON
  shows libzstd-dev
  shows libxxhash-dev
  configure 0 "$1" "$no"_{zstd,xxHash}=ON
  links module
  configure 0 "$1" "$packages"
  links package
  PATH=$work/packages/bin:$PATH configure 0 "$1"
  command_for ' -o consumer '
  lacks libpackage_
  configure 0 "$1" "$packages" -DOWN_LIBRARIES=ON "$no"_PkgConfig=ON
  links own
}

make_packages
configure 1 -DLISSOM_SOURCE="$root" -DCMAKE_DISABLE_FIND_PACKAGE_absl=ON
shows 'Abseil \(Debian: libabsl-dev\)'
finds_libraries_in_order -DLISSOM_SOURCE="$root"

# This source catches an exception and uses dynamic_cast.
compiles table/merging_iterator.cc
optimises_quietly db/open/own_files.cc -O2
command_for ' -c .*/util/hash.cc'
shows -DOWN_xxhash
command_for ' -c .*/db/repair/table_salvage.cc'
shows -DOWN_zstd
compiles consumer/main.cc
# It has compiled, so it is at least C++20. GCC 16 needs no flag for that.
lacks '-std=(c|gnu)\+\+(1|2[^0])'
lacks '-fexceptions|-frtti'

touch "$build"/_deps/lissom-build/liblissom{,-testing}.a
cmake --install "$build" --prefix "$work/installed" >"$work/seen" 2>&1 || fail "the install has failed"
finds_libraries_in_order -Dlissom_ROOT="$work/installed"

! LC_ALL=C "${CXX:-c++}" -std=c++17 -I"$root/include" -fsyntax-only -x c++ - \
  <<<'#include "lissom/db.h"' >"$work/seen" 2>&1 || fail "db.h compiles as C++17"
shows 'error: .*lissom needs C\+\+20'
[[ $(grep -c 'error:' "$work/seen") == 1 ]] || fail "there is more than one error"
echo "passed"
