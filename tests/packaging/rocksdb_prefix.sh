#!/usr/bin/env bash
# Builds a C++ program for RocksDB in each usual way. It must get lissom if the build names
# the prefix lissom-rocksdb, and must not get it otherwise.
#
#   rocksdb_prefix.sh INSTALLED SCRATCH      (bindings.sh calls it)
#
# INSTALLED has the component `rocksdb`. SCRATCH is a directory that may be removed.
set -euo pipefail
source=$(cd "$(dirname -- "${BASH_SOURCE[0]}")/../.." && pwd)
installed=$1
scratch=$2
rm -rf "$scratch" && mkdir -p "$scratch"
libdir=$(dirname -- "$(find "$installed" -type f -name liblissom-rocksdb.so.1)")
prefix=$libdir/lissom-rocksdb

fail() {
  printf 'packaging: %s\n' "$*" >&2
  exit 1
}
# configure FOLDER PREFIX
configure() {
  cmake -GNinja -S "$source/tests/packaging/rocksdb_consumer" -B "$scratch/$1" \
    "-DCMAKE_PREFIX_PATH=$2" >"$scratch/$1.log" 2>&1
}

# This fails if the system has no RocksDB, which is right too.
configure unnamed "$installed" || true
! grep -E '^(RocksDB_DIR|ROCKSDB_\w+):' "$scratch/unnamed/CMakeCache.txt" | grep -F "$installed" ||
  fail "CMake takes lissom for RocksDB although the build has not named its prefix"
! PKG_CONFIG_LIBDIR=$libdir/pkgconfig:$installed/share/pkgconfig pkg-config --exists rocksdb ||
  fail "pkg-config takes lissom for RocksDB although the build has not named its prefix"

configure named "$prefix" || fail "find_package(RocksDB) fails: $(cat "$scratch/named.log")"
cmake --build "$scratch/named" >/dev/null
read -ra flags < <(PKG_CONFIG_PATH=$prefix/lib/pkgconfig pkg-config --cflags --libs rocksdb)
c++ -std=c++17 -Wall -Wextra -Werror "$source/examples/rocksdb_program.cc" "${flags[@]}" \
  "-Wl,-rpath,$prefix/lib" -o "$scratch/named/with_pkg_config"
for program in with_package with_search with_pkg_config; do
  [[ $("$scratch/named/$program" "$scratch/$program.db") == *"urchin: eats kelp" ]] ||
    fail "the C++ program $program does not work"
  grep -q lissom "$scratch/$program.db/OPTIONS" || fail "the C++ program $program has not used lissom"
done
printf '  %-50s %s\n' "RocksDB's C++ API is found by" 'find_package, find_library and pkg-config'
