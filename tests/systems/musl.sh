#!/usr/bin/env bash
# Builds lissom for musl, the C library of Alpine Linux. It tries the command line and
# liblissom-rocksdb, and runs the engine's tests.
#
#   tests/systems/musl.sh WORKDIR
#
# It needs root, what cmake/cross/prepare.sh needs, and the packages musl, googletest and
# e2fsprogs. The programs load Debian's musl, which is older than the compiler's.
#
#   LISSOM_JOBS, LISSOM_SCALE   as in ./dev
#   LISSOM_MUSL_FLAGS           the optimisation of the engine (default: -O1)
set -euo pipefail
# shellcheck source=tests/systems/common.sh
source "$(dirname -- "$0")/common.sh"

(($# == 1)) || fail "usage: musl.sh WORKDIR"
[[ -e /lib/ld-musl-x86_64.so.1 ]] || fail "install the package musl"
home=$(realpath -m -- "$1")/musl-x86_64
build=$root/build/musl

step "the compiler and the libraries"
"$root/cmake/cross/prepare.sh" musl-x86_64 "$1"
install_googletest "$home"
install_cli_headers "$home/prefix"
install_libedit_stub "$home"

# musl gives a thread a stack of only 128 KiB. zig would raise that, and hide an overflow.
cmake -S "$root" -B "$build" -G Ninja --log-level=WARNING --toolchain "$home/toolchain.cmake" \
  -DCMAKE_BUILD_TYPE=RelWithDebInfo -DCMAKE_CXX_FLAGS_RELWITHDEBINFO="${LISSOM_MUSL_FLAGS:--O1}" \
  -DCMAKE_EXE_LINKER_FLAGS="-dynamic -Wl,-z,stack-size=131072" -DCMAKE_CROSSCOMPILING_EMULATOR=env \
  -DCMAKE_PROJECT_INCLUDE="$root/tests/systems/optimize.cmake" \
  -DLISSOM_{CHECKS,BUILD_ROCKSDB}=ON -DLISSOM_{MOLD,INSTALL,BUILD_BENCHMARKS,BUILD_EXAMPLES}=OFF
try_programs "$home/bin/cc" -dynamic
test_engine
test_kills_and_full_disk
step "musl has passed"
