#!/usr/bin/env bash
# On a Mac: builds lissom in build/mac, tries the command line and both bindings, and runs
# the engine's tests, some of them on an APFS volume of 1 GB that they fill.
#
#   tests/systems/on_mac.sh
#
# docs/systems.md names the packages that it needs.
#
#   LISSOM_JOBS, LISSOM_SCALE   as in ./dev
set -euo pipefail
LISSOM_JOBS=${LISSOM_JOBS:-$(sysctl -n hw.ncpu)}
# shellcheck source=tests/systems/common.sh
source "$(dirname -- "$0")/common.sh"

build=$root/build/mac
ulimit -n 4096  # Some tests open more than the default of 256 files.
cmake -S "$root" -B "$build" -G Ninja -DCMAKE_BUILD_TYPE=RelWithDebInfo \
  -DCMAKE_CXX_FLAGS_RELWITHDEBINFO=-O1 -DPython3_EXECUTABLE="$(command -v python3)" \
  -DLISSOM_{CHECKS,BUILD_PYTHON,BUILD_ROCKSDB}=ON -DLISSOM_BUILD_{BENCHMARKS,EXAMPLES}=OFF
compile lissom lissom_python
try_programs cc
PYTHONPATH=$build/src/python python3 - "$build/tried/db" <<'END'
import sys
import lissom
with lissom.open(sys.argv[1]) as db:
    assert db[b"seal"] == b"fish"
END

step "./dev in the system's bash, and an installed library without a search path"
/bin/bash "$root/tests/systems/dev_test.sh"
prefix=$build/tried/prefix
cmake --install "$build" --prefix "$prefix" --component rocksdb
cc "$root/tests/systems/copy_value.c" -o "$prefix/copy_value" -I"$prefix/include/lissom-rocksdb" \
  -L"$prefix/lib/lissom-rocksdb" -lrocksdb
"$prefix/copy_value" "$build/tried/db" otter seal

test_engine

step "a full disk"
compile engine_bounded_disk{,_writers}_test
disk=$build/tried/disk
hdiutil create -size 1g -fs APFS -volname lissom "$disk.dmg"
hdiutil attach -nobrowse -mountpoint "$disk" "$disk.dmg"
trap 'hdiutil detach -force "$disk"' EXIT
for program in "$build"/tests/engine/engine_bounded_disk{,_writers}_test; do
  LISSOM_SMALL_DISK=$disk "$program" --gtest_filter='*OnTheDisk'
done
step "macOS has passed"
