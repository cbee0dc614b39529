#!/usr/bin/env bash
# Builds the sdist, and from it the wheels that need no library but the system's own, into
# WORKDIR/dist. tests/packaging/dist.sh checks them.
#
#   wheels.sh WORKDIR [manylinux-x86_64|manylinux-aarch64|musl-x86_64]...   (default: all)
#
# It needs what prepare.sh needs, and binutils.
#
#   LISSOM_JOBS          as in ./dev
#   LISSOM_CROSS_FLAGS   another optimisation than that of a release, such as -O0 for a trial
set -euo pipefail

usage() {
  echo "usage: $0 WORKDIR [manylinux-x86_64|manylinux-aarch64|musl-x86_64]..." >&2
  exit 2
}

declare -A platform_tag=([manylinux-x86_64]=manylinux_2_28_x86_64
  [manylinux-aarch64]=manylinux_2_28_aarch64 [musl-x86_64]=musllinux_1_2_x86_64)
(($# > 0)) || usage
# shellcheck source=cmake/cross/common.sh
source "$(dirname -- "$0")/common.sh" "$1"
shift
(($# > 0)) || set -- "${!platform_tag[@]}"
for target; do [[ -v platform_tag[$target] ]] || usage; done
source=$work/sdist
dist=$work/dist

backend() { "$tools/bin/python" -B "$here/../../src/python/build_backend.py" "$@"; }

build_wheel() {  # build_wheel TARGET
  local home=$work/$1 build=$source/build/$1
  local module=$build/installed/lissom/_core.abi3.so
  # One set of Python's headers serves all targets. The stable ABI depends only on the sizes
  # of C's types and on the byte order, which they share.
  build_binding "$1" "$source" "$build" lissom_python -DLISSOM_BUILD_PYTHON=ON -DLISSOM_PYTHON_DIR=. \
    -DPython3_INCLUDE_DIR="$tools/include/python3.15"
  cmake --install "$build" --prefix "$build/installed" --component python >/dev/null
  finish_library "$1" "$module"
  rm -f "$dist"/lissom-*-"${platform_tag[$1]}.whl"
  backend --platform "${platform_tag[$1]}" "${module%/*}" "$home/prefix/licenses" "$dist"
}

install_tools
rm -rf "$source" "$dist"/lissom-*.tar.gz
mkdir -p "$source" "$dist"
backend --sdist "$dist"
tar -xf "$dist"/lissom-*.tar.gz -C "$source" --strip-components=1
for target; do build_wheel "$target"; done
ls -l "$dist"
