#!/usr/bin/env bash
# Runs cpp_random_calls.cc as built for RocksDB and as built for lissom, with one seed,
# and compares their answers.
#
#   cpp_compare_test.sh ON_ROCKSDB ON_LISSOM
set -euo pipefail
seed=${LISSOM_SEED:-$RANDOM$RANDOM}
echo "LISSOM_SEED=$seed"
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
mkdir "$scratch/rocksdb" "$scratch/lissom"
# RocksDB 7.8 leaks a compaction filter whenever it opens a database with a TTL.
ASAN_OPTIONS=${ASAN_OPTIONS:-}:detect_leaks=0 "$1" "$scratch/rocksdb" "$seed" 5000 >"$scratch/rocksdb.txt"
"$2" "$scratch/lissom" "$seed" 5000 >"$scratch/lissom.txt"
if [[ ! -e $scratch/rocksdb/db/IDENTITY ]] || ! grep -q lissom "$scratch/lissom/db/OPTIONS"; then
  echo "a program has used the wrong library" >&2
  exit 1
fi
diff -U 8 "$scratch/rocksdb.txt" "$scratch/lissom.txt" | head -n 60
