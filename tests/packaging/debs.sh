#!/usr/bin/env bash
# Unpacks the Debian packages of `./dev package`, and uses them. The programs and the library
# with RocksDB's C functions must run on Debian's own libstdc++, which is older than ours.
#
#   debs.sh FOLDER_WITH_THE_PACKAGES SCRATCH
set -euo pipefail
here=$(dirname -- "$(realpath -- "$0")")
scratch=$(realpath -m -- "$2")
usr=$scratch/usr
libraries=usr/lib/$(dpkg-architecture -qDEB_HOST_MULTIARCH 2>/dev/null)

fail() {
  echo "debs.sh: $*" >&2
  exit 1
}

on_debian() { LD_LIBRARY_PATH=$scratch/$libraries:/$libraries "$@"; }

rm -rf "$scratch" && mkdir -p "$scratch"
for package in "$1"/*.deb; do
  [[ $package == *-dbgsym_* ]] || dpkg-deb --extract "$package" "$scratch"
done
for file in "$usr"/bin/{lissom,lissom_bench,lissomd} "$scratch/$libraries/liblissom-rocksdb.so.1"; do
  dynamic=$(readelf --dynamic "$file")
  ! grep -E 'RPATH|RUNPATH|libstdc\+\+' <<<"$dynamic" || fail "$file depends on the builder's compiler"
done

on_debian "$usr/bin/lissomd" --version
on_debian "$usr/bin/lissom_bench" --db="$scratch/bench" --num=1000 --compression_type=lz4 >/dev/null
cc "$here/../systems/copy_value.c" -o "$scratch/copy_value" -I"$usr/include/lissom-rocksdb" \
  -L"$scratch/$libraries/lissom-rocksdb" -lrocksdb
on_debian "$usr/bin/lissom" put --create "$scratch/db" otter fish
on_debian "$scratch/copy_value" "$scratch/db" otter seal
[[ $(on_debian "$usr/bin/lissom" get "$scratch/db" seal) == fish ]] || fail "the copied value is missing"

for project in consumer cluster_consumer; do
  cmake -S "$here/$project" -B "$scratch/$project" -G Ninja --log-level=WARNING \
    -DCMAKE_PREFIX_PATH="$usr" -DCMAKE_CXX_FLAGS=-Wno-cpp >/dev/null
  cmake --build "$scratch/$project" >/dev/null
  "$scratch/$project/$project" "$scratch/$project.db"
done
rm -rf "$scratch"
echo "the Debian packages work"
