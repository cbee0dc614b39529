#!/usr/bin/env bash
# Hides libraries from CMake, and checks what it then builds and says. It needs the
# packages of ./dev test, and make. It compiles only util, to try the build without ninja.
#
#   missing.sh WORKDIR
set -euo pipefail

if (($# != 1)); then
  echo "usage: $0 WORKDIR" >&2
  exit 2
fi
root=$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/../..")
work=$(readlink -m -- "$1")
build=$work/build
rm -rf "$build" "$work/pkgconfig"
mkdir -p "$work/pkgconfig"

fail() {
  echo "FAILED in line ${BASH_LINENO[1]}: $1" >&2
  cat "$work/seen" >&2
  exit 1
}
shows() { grep -qF -- "$1" "$work/seen" || fail "this is missing: $1"; }
lacks() { ! grep -qF -- "$1" "$work/seen" || fail "this is there: $1"; }
builds() { grep -qxF "... $1" "$work/targets" || fail "there is no target $1"; }
leaves_out() { ! grep -qxF "... $1" "$work/targets" || fail "there is a target $1"; }

configure() {  # configure STATUS PRESET [ARGUMENT...]
  local status=0
  cmake -S "$root" -B "$build" -G "Unix Makefiles" --preset "${@:2}" >"$work/seen" 2>&1 || status=$?
  ((status == $1)) || fail "the status is $status"
  ((status != 0)) || cmake --build "$build" --target help >"$work/targets"
}

# pkg-config sees all modules of the system but these.
hide() {
  local folder module
  for folder in $(pkg-config --variable pc_path pkg-config | tr : ' '); do
    [[ ! -d $folder ]] || find "$folder" -name '*.pc' -exec cp {} "$work/pkgconfig" \;
  done
  for module; do rm "$work/pkgconfig/$module.pc"; done
  export PKG_CONFIG_LIBDIR=$work/pkgconfig
}

release=(release -DLISSOM_BUILD_TESTS=OFF -DLISSOM_BUILD_BENCHMARKS=OFF)

hide libzstd libedit protobuf-lite
configure 1 "${release[@]}" -DCMAKE_DISABLE_FIND_PACKAGE_{absl,zstd}=ON
for package in libabsl-dev libzstd-dev libedit-dev libprotobuf-dev; do shows "$package"; done
lacks libxxhash-dev

# As pip configures it: the wheel has the program only if its libraries are there.
wheel=(-UCMAKE_DISABLE_FIND_PACKAGE_{absl,zstd} -DLISSOM_BUILD_TOOLS=AUTO)
hide libedit
configure 0 "${release[@]}" "${wheel[@]}"
shows libedit-dev
leaves_out lissom_cli
hide
configure 0 "${release[@]}" "${wheel[@]}"
builds lissom_cli

hide protobuf-lite
configure 0 "${release[@]}" -Uprotobuf_FOUND  # An earlier run has found it.
shows "lissomd and lissom::cluster are not built"
shows libprotobuf-dev
builds lissom
builds lissom_cli
leaves_out lissom_cluster
leaves_out lissomd

# Lua as most systems have it: compiled as C.
hide
configure 0 "${release[@]}" -DLISSOM_LUA="$(pkg-config --variable libdir lua5.1)/liblua5.1.so"
shows "lissomd is not built"
shows "compiled as C++"
builds lissom_cli
builds lissom_cluster
leaves_out lissomd

# What was missing is found when it has come.
configure 0 "${release[@]}" -ULISSOM_LUA
lacks "not built"
builds lissomd
cmake --build "$build" --parallel "${LISSOM_JOBS:-$(nproc)}" --target lissom_util

rm -rf "$build"
hide protobuf-lite
configure 1 test
shows "The server cannot be built"
configure 0 test -DLISSOM_REQUIRE_SERVER=OFF
builds util_tests
leaves_out lissomd
echo "passed"
