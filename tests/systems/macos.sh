#!/usr/bin/env bash
# Compiles and links lissom for macOS on arm64, on Linux: the engine, the command line, the
# Python module, liblissom-rocksdb, and then the engine's tests. It runs none of them;
# on_mac.sh does that.
#
#   tests/systems/macos.sh WORKDIR
#
# It needs what cmake/cross/prepare.sh and `./dev bindings` need, and the packages googletest
# and llvm.
#
#   LISSOM_JOBS   as in ./dev
set -euo pipefail
# shellcheck source=tests/systems/common.sh
source "$(dirname -- "$0")/common.sh"

(($# == 1)) || fail "usage: macos.sh WORKDIR"
home=$(realpath -m -- "$1")/macos-arm64
prefix=$home/prefix
build=$root/build/macos

# describe_library NAME VERSION SYMBOLS: of the libraries of macOS, zig knows only the C library.
describe_library() {
  cat >"$prefix/lib/lib$1.tbd" <<END
--- !tapi-tbd
tbd-version: 4
targets: [ arm64-macos ]
install-name: '/usr/lib/lib$1.$2.dylib'
exports:
  - targets: [ arm64-macos ]
    symbols: [ $3 ]
...
END
}

# Their configuration is that of Linux, but all types that the module uses have the same sizes.
install_python_headers() {
  cp -aT "$(python3 -c 'import sysconfig; print(sysconfig.get_path("include"))')" "$prefix/include/python"
}

check_binary() {  # check_binary FILE KIND
  llvm-objdump --macho --private-header "$1" | grep -E "ARM64 .* $2 " >/dev/null ||
    fail "$1 is no $2 for macOS on arm64"
}

step "the compiler and the libraries"
LISSOM_CROSS_FLAGS=-O0 "$root/cmake/cross/prepare.sh" macos-arm64 "$1"
install_cli_headers "$prefix"
install_python_headers
describe_library iconv 2 '_iconv, _iconv_close, _iconv_open'
describe_library edit 3 '_add_history, _readline, _using_history'

step "the engine, the command line and the bindings"
# zig cannot link a bundle, so the Python module is a shared library here. Its float.h
# defines nothing if math.h came first.
cmake -S "$root" -B "$build" -G Ninja --log-level=WARNING --toolchain "$home/toolchain.cmake" \
  -DCMAKE_BUILD_TYPE=Debug -DCMAKE_CXX_FLAGS_DEBUG="-include float.h" \
  -DPython3_INCLUDE_DIR="$prefix/include/python" \
  -DIconv_IS_BUILT_IN=OFF -DIconv_INCLUDE_DIR="$prefix/include" -DCMAKE_MODULE_LINKER_FLAGS=-shared \
  -DLISSOM_{CHECKS,BUILD_PYTHON,BUILD_ROCKSDB}=ON -DLISSOM_{MOLD,INSTALL}=OFF \
  -DLISSOM_BUILD_{TESTS,BENCHMARKS,EXAMPLES}=OFF
compile lissom lissom_cli lissom_python lissom_rocksdb
module=$build/src/python/lissom/_core.abi3.so
check_binary "$build/src/tools/cli/lissom" EXECUTE
check_binary "$build/src/rocksdb/liblissom-rocksdb.1.dylib" DYLIB
check_binary "$module" DYLIB
# The linker lets a module lack any function. Only Python's may be missing.
missing=$(llvm-nm -m "$module" | awk '/[(]undefined[)]/ && !/[(]from lib| __?Py/')
[[ -z $missing ]] || fail "the Python module lacks: $missing"

step "the engine's tests"
install_googletest "$home"
cmake -S "$root" -B "$build" --log-level=WARNING -DLISSOM_BUILD_TESTS=ON
compile_engine_tests
step "everything links for macOS"
