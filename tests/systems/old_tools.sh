#!/usr/bin/env bash
# With the compiler or the CMake of Debian 12, ./dev and CMake must stop at once, and their
# first error must name the version that is needed. dev_test.sh tries the other tools.
#
#   old_tools.sh      (it needs the packages of `./dev install build old-tools`)
set -euo pipefail
root=$(realpath -- "$(dirname -- "$0")/../..")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

names() {  # names TEXT COMMAND...
  local errors
  rm -rf "$work/build"
  if errors=$("${@:2}" 2>&1 >/dev/null) || [[ $(head -n 3 <<<"$errors") != *"$1"* ]]; then
    printf 'FAILED in line %d: the errors do not begin with "%s":\n%s\n' "${BASH_LINENO[0]}" "$1" "$errors" >&2
    exit 1
  fi
}

project=(-S "$root" -B "$work/build" -G Ninja)
mkdir "$work/bin"
ln -s /usr/bin/cmake "$work/bin"
for verb in demo test; do
  names "needs GCC 16 or later, but this is version 12" env CXX=g++-12 "$root/dev" "$verb"
  names "needs CMake 4.4 or later, but this is version 3.25" env PATH="$work/bin:$PATH" "$root/dev" "$verb"
done
names "CMake 4.4 or higher is required" /usr/bin/cmake "${project[@]}"
names "needs GCC 16 or clang 22" cmake "${project[@]}" -DCMAKE_CXX_COMPILER=g++-12
names "needs GCC 16 or clang 22" cmake -S "$root/tests/packaging/parent" -B "$work/build" -G Ninja \
  -DLISSOM_SOURCE="$root" -DCMAKE_CXX_COMPILER=g++-12
names "needs the C++ library of GCC 16" cmake "${project[@]}" -DCMAKE_CXX_COMPILER=clang++-22 \
  -DCMAKE_CXX_FLAGS="--gcc-install-dir=$(dirname -- "$(g++-12 -print-libgcc-file-name)")"
echo "passed"
