#!/usr/bin/env bash
# Builds c_program.c with RocksDB and with liblissom-rocksdb, runs the two in turns, and
# prints medians and ranges. `./dev bench --c` calls it.
#
#   c.sh LISSOM WORKDIR ROCKSDB_PREFIX [KEYS [ROUNDS]]
#
# LISSOM is the folder src/rocksdb of a build. An empty ROCKSDB_PREFIX means the system's.
set -euo pipefail
source=$(dirname -- "${BASH_SOURCE[0]}")/c_program.c
lissom=$(readlink -f -- "$1")
work=$2/c
rocksdb=${3:-/usr}
keys=${4:-500000}
rounds=${5:-5}
mkdir -p "$work"
trap 'rm -rf "$work"' EXIT

cc -O2 "$source" -o "$work/lissom" "-I$lissom/include" "-L$lissom" -llissom-rocksdb "-Wl,-rpath,$lissom"
cc -O2 "$source" -o "$work/rocksdb" "-I$rocksdb/include" "-L$rocksdb/lib" -lrocksdb "-Wl,-rpath,$rocksdb/lib"
for ((round = 0; round < rounds; ++round)); do
  ours=$("$work/lissom" "$work/lissom.db" "$keys")
  theirs=$("$work/rocksdb" "$work/rocksdb.db" "$keys")
  echo "$ours $theirs"
done >"$work/samples"

summary() {  # summary EXPRESSION_OF_AWK
  awk "{ print $1 }" "$work/samples" | sort -g | awk '{ sample[NR] = $1 }
    END { printf "%.1f (%.1f to %.1f)", sample[int((NR + 1) / 2)], sample[1], sample[NR] }'
}
echo "$keys entries of 116 bytes, cached; medians and ranges of $rounds rounds"
printf '%-5s %-28s %-28s %s\n' '' 'lissom, nanoseconds' 'RocksDB, nanoseconds' 'times as fast'
column=0
for operation in put get scan; do
  ours=\$$((++column)) theirs=\$$((column + 3))
  printf '%-5s %-28s %-28s %s\n' "$operation" "$(summary "$ours")" "$(summary "$theirs")" \
    "$(summary "$theirs / $ours")"
done
