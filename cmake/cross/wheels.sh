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
here=$(dirname -- "$(realpath -- "$0")")
work=$(realpath -m -- "$1")
shift
(($# > 0)) || set -- "${!platform_tag[@]}"
for target; do [[ -v platform_tag[$target] ]] || usage; done
tools=$work/wheel-tools
source=$work/sdist
dist=$work/dist

backend() { "$tools/bin/python" -B "$here/../../src/python/build_backend.py" "$@"; }

build_wheel() {  # build_wheel TARGET
  local home=$work/$1 build=$source/build/$1 linker_flags=-Wl,--gc-sections strip=strip
  local module=$build/installed/lissom/_core.abi3.so
  if [[ $1 == manylinux-* ]]; then  # zig always links its libc++ statically.
    linker_flags+=" -static-libstdc++"
    strip=$home/bin/strip
  fi
  "$here/prepare.sh" "$1" "$work"
  # One set of Python's headers serves all targets. The stable ABI depends only on the sizes
  # of C's types and on the byte order, which they share.
  cmake -S "$source" -B "$build" -G Ninja --log-level=WARNING --toolchain "$home/toolchain.cmake" \
    -DCMAKE_BUILD_TYPE=Release -DCMAKE_CXX_FLAGS="-ffile-prefix-map=$work/=" \
    ${LISSOM_CROSS_FLAGS:+"-DCMAKE_CXX_FLAGS_RELEASE=$LISSOM_CROSS_FLAGS -DNDEBUG"} \
    -DCMAKE_MODULE_LINKER_FLAGS="$linker_flags" \
    -DLISSOM_BUILD_{TESTS,BENCHMARKS,TOOLS,EXAMPLES}=OFF -DLISSOM_BUILD_PYTHON=ON -DLISSOM_PYTHON_DIR=. \
    -DPython3_EXECUTABLE="$tools/bin/python" -DPython3_INCLUDE_DIR="$tools/include/python3.11"
  cmake --build "$build" --parallel "${LISSOM_JOBS:-$(nproc)}" --target lissom_python
  cmake --install "$build" --prefix "$build/installed" --component python >/dev/null
  "$strip" "$module"
  if [[ $1 == manylinux-* ]]; then
    "$tools/bin/patchelf" --remove-rpath "$module"  # conda-forge's g++ adds its own folder.
  else
    # This is the name that Alpine and auditwheel use. musl's loader accepts both.
    "$tools/bin/patchelf" --replace-needed libc.so libc.musl-x86_64.so.1 "$module"
  fi
  rm -f "$dist"/lissom-*-"${platform_tag[$1]}.whl"
  backend --platform "${platform_tag[$1]}" "${module%/*}" "$home/prefix/licenses" "$dist"
}

if [[ ! -f $tools/complete ]]; then
  micromamba create --yes --quiet --prefix "$tools" --override-channels -c conda-forge python=3.11 patchelf
  touch "$tools/complete"
fi
rm -rf "$source" "$dist"/lissom-*.tar.gz
mkdir -p "$source" "$dist"
backend --sdist "$dist"
tar -xf "$dist"/lissom-*.tar.gz -C "$source" --strip-components=1
for target; do build_wheel "$target"; done
ls -l "$dist"
