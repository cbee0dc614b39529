#!/usr/bin/env bash
# What ./dev asks of CMake, and what it says, on a system that has neither apt nor ninja.
# CMake is a script here that records its arguments. missing.sh uses the real one.
set -euo pipefail

root=$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/../..")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/bin" "$work/cmake" "$work/benchmarks" "$work/.ci"
for file in dev cmake/packages.txt benchmarks/verbs.sh .ci/lint.sh; do cp "$root/$file" "$work/$file"; done
for program in cat dirname grep ln mkdir readlink rm; do
  ln -s "$(type -P "$program")" "$work/bin"
done
ln -s "$(type -P true)" "$work/bin/ctest"
cat >"$work/bin/cmake" <<TEXT
#!$BASH
echo "cmake \$*" >>"$work/seen"
if [[ \$1 == --preset ]]; then
  mkdir -p "build/\$2"
  printf %s "\${LEFT_OUT:-}" >"build/\$2/left_out.txt"
fi
TEXT
chmod +x "$work/bin/cmake"

# dev STATUS [NAME=VALUE...] -- ARGUMENT...: leaves its output and CMake's arguments in `seen`.
dev() {
  local expected=$1 status=0
  local -a variables=(PATH="$work/bin")
  for (( ; ; )); do
    shift
    [[ $1 != -- ]] || break
    variables+=("$1")
  done
  : >"$work/seen"
  env -i "${variables[@]}" "$BASH" "$work/dev" "${@:2}" >>"$work/seen" 2>&1 || status=$?
  ((status == expected)) || fail "the status is $status"
}

fail() {
  echo "FAILED in line ${BASH_LINENO[1]}: $1" >&2
  cat "$work/seen" >&2
  exit 1
}
shows() { grep -qF -- "$1" "$work/seen" || fail "this is missing: $1"; }
lacks() { ! grep -qF -- "$1" "$work/seen" || fail "this is there: $1"; }

dev 0 -- build
shows "There is no apt"
shows libabsl-dev
shows "-G Unix Makefiles"
lacks LISSOM_WERROR
shows "cmake --build build/release"

dev 0 -- test
shows "--preset test "
lacks LISSOM_WERROR
lacks LISSOM_REQUIRE_SERVER
dev 0 -- test --gcc --build util_tests
shows "cmake --build build/test-gcc --parallel 2 --target util_tests"

dev 0 LISSOM_WERROR=ON -- build
shows "-DLISSOM_WERROR=ON -DLISSOM_REQUIRE_SERVER=ON"
dev 0 CI=true -- build  # A user's own CI sets this, too.
lacks LISSOM_WERROR
dev 1 LISSOM_WERROR=maybe -- build
shows "must be ON or OFF"

for verb in asan tsan; do
  dev 0 LISSOM_WERROR=OFF -- "$verb"
  shows "--preset $verb"
  lacks LISSOM_WERROR
done

# A directory that was made before clang came is made anew, unless the user names a compiler.
ln -s "$(type -P true)" "$work/bin/clang++-22"
dev 0 -- test
shows --fresh
dev 0 CXX=g++ -- test
lacks --fresh
dev 0 CXX=g++ -- check clang
shows --fresh
echo 'CMAKE_CXX_COMPILER:FILEPATH=/usr/bin/clang++-22' >"$work/build/test/CMakeCache.txt"
dev 0 -- test
lacks --fresh

# The bindings share the engine of the release.
dev 0 -- bindings
shows "cmake --build build/release"

dev 0 "LEFT_OUT=lissomd is not built" -- build
shows "lissomd is not built"
shows "cmake --build build/release"
dev 1 "LEFT_OUT=lissomd is not built" -- cluster --input "$work/dev"
shows "this needs lissomd"
lacks "cmake --build"

dev 1 -- demo
shows "--input FILE"
dev 1 -- package
shows "only on a system with apt"

ln -s "$(type -P true)" "$work/bin/ninja"
dev 0 -- build
lacks Makefiles
touch "$work/build/release/Makefile"
dev 0 -- build
shows "-G Unix Makefiles"

rm "$work/bin/cmake"
dev 1 -- build
shows "CMake is missing"
echo "passed"
