#!/usr/bin/env bash
# Installs both bindings as their users do, and runs programs on them.
#
#   bindings.sh BUILD SCRATCH      (what `./dev package --check` calls)
#
# BUILD was made by `./dev bindings`. SCRATCH is a directory that may be removed.
set -euo pipefail
source=$(cd "$(dirname -- "${BASH_SOURCE[0]}")/../.." && pwd)
build=$1
rm -rf "$2" && mkdir -p "$2"
scratch=$(cd "$2" && pwd)

fail() {
  printf 'packaging: %s\n' "$*" >&2
  exit 1
}
shown_by() { nm -D --defined-only "$1" | cut -d ' ' -f 3; }

prefix=$scratch/prefix
cmake --install "$build" --prefix "$prefix" --component rocksdb >/dev/null
library=$(find "$prefix" -type f -name liblissom-rocksdb.so.1)
libdir=${library%/*}
[[ ! -e $libdir/librocksdb.so && ! -e $prefix/include/rocksdb ]] ||
  fail "a linker could take the library for RocksDB"
declared=$(grep -ohE '\brocksdb_\w+\(' \
  "$prefix"/include/lissom-rocksdb/rocksdb/{c.h,lissom/calls.h,lissom/object_calls.h} |
  tr -d '(' | sort -u)
[[ $(shown_by "$library" | sort) == "$declared" ]] ||
  fail "the library does not show exactly the functions of its headers"
cc -Wall -Wextra -Werror "$source/benchmarks/bindings/c_program.c" -o "$scratch/c_program" \
  "-I$prefix/include/lissom-rocksdb" "-L$libdir/lissom-rocksdb" -lrocksdb
LD_LIBRARY_PATH=$libdir "$scratch/c_program" "$scratch/db" 1000 >/dev/null
grep -q lissom "$scratch/db/OPTIONS" || fail "the C program has not used lissom"
cc -Wall -Wextra -Werror "$source/tests/packaging/unload_and_exit.c" -o "$scratch/unload_and_exit" \
  "-I$prefix/include/lissom-rocksdb" -pthread -ldl
for _ in 1 2 3; do # Each run opens what the exit before has left.
  timeout 300 "$scratch/unload_and_exit" "$library" "$scratch/busy" ||
    fail "a program cannot unload the library, or exit with open databases"
done
printf '  %-50s %d functions\n' 'liblissom-rocksdb.so.1 runs, and shows' "$(wc -l <<<"$declared")"
"$source/tests/packaging/rocksdb_prefix.sh" "$prefix" "$scratch/cpp"

[[ $(shown_by "$build/src/python/lissom/_core.abi3.so") == PyInit__core ]] ||
  fail "the Python module shows more than its entry"
# pip builds the last commit, not the files.
"$source/tests/packaging/wheel.sh" "$scratch/venv" python3 "git+file://$source" --with-program
rm -rf "$scratch"
