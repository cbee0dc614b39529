#!/usr/bin/env bash
# Prepares a build of lissom for another system: it installs a compiler, and builds Abseil,
# zstd and xxHash from Debian's sources as static libraries. A second call only builds what
# has changed.
#
#   prepare.sh TARGET WORKDIR
#
#   manylinux-x86_64    glibc 2.28, with conda-forge's GCC 16
#   manylinux-aarch64   glibc 2.28, with clang 22 and the C++ library of conda-forge's GCC 16
#   musl-x86_64         musl 1.2, with zig
#   macos-arm64         macOS 13, with zig
#   host                this system, with its own compiler
#
# WORKDIR/TARGET then has toolchain.cmake for `cmake --toolchain`, the tools in bin, and the
# libraries in prefix, with their licences in prefix/licenses. Targets can share a WORKDIR.
#
# It runs on Debian 12 for x86-64. It needs CMake, ninja-build and dpkg-dev; micromamba for
# glibc, clang-22 for arm64, and Python for zig.
#
#   LISSOM_JOBS          as in ./dev
#   LISSOM_CROSS_FLAGS   the optimisation of the libraries (default: -O2)
set -euo pipefail

usage() {
  echo "usage: $0 manylinux-x86_64|manylinux-aarch64|musl-x86_64|macos-arm64|host WORKDIR" >&2
  exit 2
}

(($# == 2)) || usage
case $1 in
  manylinux-x86_64) system=Linux compiler=(use_gcc) ;;
  manylinux-aarch64) system=Linux compiler=(use_clang) ;;
  musl-x86_64) system=Linux compiler=(use_zig x86_64-linux-musl) ;;
  macos-arm64) system=Darwin compiler=(use_zig aarch64-macos.13.0) ;;
  host) system=Linux compiler=(use_host) ;;
  *) usage ;;
esac
here=$(dirname -- "$(realpath -- "$0")")
target=$1
processor=${target#*-}
triple=$processor-conda-linux-gnu
work=$(realpath -m -- "$2")
home=$work/$target
prefix=$home/prefix
sources=$work/sources
export CCACHE_BASEDIR=$work  # So that checkouts share what the host's compiler has built.

# write FILE takes the text from its input. A file that has this text keeps its time, which
# CMake and ccache look at.
write() {
  local text
  text=$(cat)
  [[ -f $1 && $(<"$1") == "$text" ]] || echo "$text" >"$1"
}

tool() {  # tool NAME COMMAND...
  printf '#!/bin/bash\nexec%s "$@"\n' "$(printf ' %q' "${@:2}")" | write "$home/bin/$1"
  chmod +x "$home/bin/$1"
}

use_host() {
  local name
  processor=$(uname -m)
  for name in cc c++ ar ranlib; do ln -sf "$(command -v $name)" "$home/bin"; done
}

install_gcc() {  # install_gcc PACKAGE...
  local name
  if [[ ! -f $home/gcc/complete || $(<"$home/gcc/complete") != "$*" ]]; then
    rm -rf "$home/gcc"
    micromamba create --yes --quiet --prefix "$home/gcc" --override-channels -c conda-forge "$@"
    echo "$*" >"$home/gcc/complete"
  fi
  for name in ar ranlib strip; do tool $name "$home/gcc/bin/$triple-$name"; done
}

use_gcc() {
  local name
  install_gcc gxx_impl_linux-64=16 sysroot_linux-64=2.28
  for name in cc c++; do tool $name "$home/gcc/bin/$triple-$name"; done
}

# One clang compiles for every processor, so only GCC's libraries and a linker are installed.
use_clang() {
  install_gcc {libgcc,libstdcxx}-devel_linux-aarch64=16 binutils_impl_linux-aarch64 sysroot_linux-aarch64=2.28
  local options=("--target=$triple" "--sysroot=$home/gcc/$triple/sysroot" --start-no-unused-arguments
    "--gcc-install-dir=$(echo "$home/gcc/lib/gcc/$triple"/16*)" "--ld-path=$home/gcc/bin/$triple-ld"
    --end-no-unused-arguments)
  tool cc clang-22 "${options[@]}"
  tool c++ clang++-22 "${options[@]}"
}

use_zig() {  # use_zig TRIPLE
  local version=0.17.1 name
  local venv=$work/zig-$version
  if [[ ! -f $venv/complete ]]; then
    python3 -m venv "$venv"
    "$venv/bin/pip" install --quiet --disable-pip-version-check "ziglang==$version"
    touch "$venv/complete"
  fi
  local zig=(env "ZIG_GLOBAL_CACHE_DIR=$venv/cache" "$venv"/lib/*/site-packages/ziglang/zig)
  # Unlike clang, zig adds debug information and a sanitizer unless it is told not to.
  for name in cc c++; do tool $name "${zig[@]}" $name -target "$1" -g0 -fno-sanitize=undefined; done
  for name in ar ranlib; do tool $name "${zig[@]}" $name; done
}

write_toolchain_file() {
  write "$home/toolchain.cmake" <<END
set(CMAKE_SYSTEM_NAME $system)
set(CMAKE_SYSTEM_PROCESSOR $processor)
set(CMAKE_C_COMPILER "$home/bin/cc")
set(CMAKE_CXX_COMPILER "$home/bin/c++")
# CMake demands this tool for macOS, but calls it only to install a shared library.
set(CMAKE_INSTALL_NAME_TOOL /bin/false CACHE FILEPATH "")
# Nothing of this machine's own libraries may be found.
list(APPEND CMAKE_FIND_ROOT_PATH "$prefix")
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)
set(ENV{PKG_CONFIG_LIBDIR} "$prefix/lib/pkgconfig")
set(CMAKE_AR "$home/bin/ar" CACHE FILEPATH "")
set(CMAKE_RANLIB "$home/bin/ranlib" CACHE FILEPATH "")
END
}

copy_abseil() {
  local copy=$home/abseil
  [[ ! -f $copy/complete ]] || return 0
  rm -rf "$copy"
  cp -a "$sources/abseil" "$copy"
  # None of the targets needs libatomic, and zig does not have it.
  patch --silent --reverse --directory "$copy" -p1 <"$copy/debian/patches/latomic.diff"
  if [[ $system == Darwin ]]; then
    # zig has no CoreFoundation, so Abseil reads the local time zone from /etc/localtime.
    sed -i 's/^#if defined(__APPLE__)$/#if 0/' "$copy/absl/time/internal/cctz/src/time_zone_lookup.cc"
    sed -i '/CoreFoundation/d' "$copy/absl/time/CMakeLists.txt"
  fi
  touch "$copy/complete"
}

build() {  # build NAME SOURCE CMAKE_ARGUMENT...
  local log=$home/$1.log ccache
  local flags="${LISSOM_CROSS_FLAGS:--O2} -DNDEBUG -ffile-prefix-map=$work/="
  ccache=$(command -v ccache || true)
  {
    # Debian's zstd and xxHash ask for the policies of CMake 2.8, which CMake 4 rejects.
    cmake -S "$2" -B "$home/build/$1" -G Ninja --toolchain "$home/toolchain.cmake" \
      -DCMAKE_POLICY_VERSION_MINIMUM=3.5 \
      -DCMAKE_BUILD_TYPE=Release -DCMAKE_{C,CXX}_FLAGS_RELEASE="$flags" \
      -DCMAKE_{C,CXX}_COMPILER_LAUNCHER="$ccache" -DCMAKE_POSITION_INDEPENDENT_CODE=ON \
      -DBUILD_SHARED_LIBS=OFF -DCMAKE_INSTALL_PREFIX="$prefix" -DCMAKE_INSTALL_LIBDIR=lib "${@:3}" &&
      cmake --build "$home/build/$1" --parallel "${LISSOM_JOBS:-$(nproc)}" --target install
  } >"$log" 2>&1 || { tail -n 40 "$log" >&2 && exit 1; }
}

mkdir -p "$home/bin" "$prefix/licenses"
exec {lock}>"$home/lock"
flock "$lock"
"${compiler[@]}"
write_toolchain_file
"$here/debian_source.sh" "$sources" abseil libzstd xxhash
copy_abseil
# A copy lets several checkouts share the build directory.
mkdir -p "$home/abseil_project"
write "$home/abseil_project/CMakeLists.txt" <"$here/abseil/CMakeLists.txt"
# Since 1.2.4, musl declares off64_t only with this macro.
build abseil "$home/abseil_project" -DABSEIL_SOURCE="$home/abseil" -DCMAKE_CXX_FLAGS=-D_LARGEFILE64_SOURCE
build zstd "$sources/libzstd/build/cmake" -DZSTD_{BUILD_PROGRAMS,BUILD_SHARED,LEGACY_SUPPORT,MULTITHREAD_SUPPORT}=OFF
build xxhash "$sources/xxhash/cmake_unofficial" -DXXHASH_BUILD_XXHSUM=OFF
cp "$sources/abseil/LICENSE" "$prefix/licenses/abseil"
cp "$sources/xxhash/LICENSE" "$prefix/licenses/xxhash"
# zstd's builder of dictionaries has a file whose first comment is a licence of its own.
sed '/\*\//q' "$sources/libzstd/lib/dictBuilder/divsufsort.c" |
  cat "$sources/libzstd/LICENSE" - >"$prefix/licenses/zstd"
