#!/usr/bin/env bash
# Runs build.sh with the current compiler, CMake and libraries of conda-forge.
#
#   conda.sh gcc|clang WORKDIR [CMAKE_ARGUMENT...]
#
# It needs micromamba, and makes WORKDIR/env unless that is there. Both compilers can share
# one WORKDIR. conda-forge has no Lua that is compiled as C++, and none of its modules, so
# these come from Debian's packages (./dev install cluster).
set -euo pipefail

if (($# < 2)) || [[ $1 != gcc && $1 != clang ]]; then
  echo "usage: $0 gcc|clang WORKDIR [CMAKE_ARGUMENT...]" >&2
  exit 2
fi
here=$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")")
compiler=$1
work=$(readlink -m -- "$2")
shift 2
prefix=$work/env

if [[ ! -f $prefix/complete ]]; then
  micromamba create --yes --quiet --prefix "$prefix" --override-channels -c conda-forge \
    gxx clangxx cmake ninja pkg-config libabseil libprotobuf zstd xxhash cli11 \
    nlohmann_json libedit openssl libhiredis gtest gmock
  touch "$prefix/complete"
fi

# Copies, so that the compiler sees no other header or library of Debian.
lua=$work/lua
mkdir -p "$lua/include" "$lua/lib"
dpkg-query --listfiles liblua5.1-0-dev lua-cjson-dev lua-bitop-dev | while read -r file; do
  case $file in
    *.h | *.hpp) cp -p "$file" "$lua/include" ;;
    */liblua5.1-c++.a | */liblua5.1-cjson.a | */liblua5.1-bitop.a) cp -p "$file" "$lua/lib" ;;
  esac
done

export PATH=$prefix/bin:$PATH PKG_CONFIG_LIBDIR=$prefix/lib/pkgconfig:$prefix/share/pkgconfig
export CXX=$prefix/bin/g++ LDFLAGS="-Wl,-rpath,$prefix/lib"
[[ $compiler == gcc ]] || CXX=$prefix/bin/clang++
exec "$here/build.sh" "$work/$compiler" "-DCMAKE_PREFIX_PATH=$prefix;$lua" "$@"
