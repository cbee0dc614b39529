#!/usr/bin/env bash
# What ./dev asks of CMake, and what it says, on a system that has neither apt nor ninja.
# CMake, pip and npm are scripts here that record their arguments. missing.sh and old_tools.sh
# use real tools.
set -euo pipefail

root=$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/../..")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/bin" "$work/cmake" "$work/benchmarks" "$work/.ci"
for file in dev cmake/{packages.txt,require.sh} benchmarks/verbs.sh .ci/lint.sh; do
  cp "$root/$file" "$work/$file"
done
for program in cat dirname grep mkdir mv readlink; do
  ln -s "$(type -P "$program")" "$work/bin"
done
ln -s "$(type -P true)" "$work/bin/ctest"
cat >"$work/bin/cmake" <<TEXT
#!$BASH
[[ \$1 != --version ]] || { echo "cmake version \${CMAKE:-4.4.0}" && exit; }
echo "cmake \$*" >>"$work/seen"
if [[ \$1 == --preset ]]; then
  mkdir -p "build/\$2"
  printf %s "\${LEFT_OUT:-}" >"build/\$2/left_out.txt"
fi
TEXT
chmod +x "$work/bin/cmake"

fake() { printf '#!%s\n%s\n' "$BASH" "$2" >"$work/$1" && chmod +x "$work/$1"; }
mkdir -p "$work/build/tools/bin"
# shellcheck disable=SC2016  # The fakes expand these.
{
  fake bin/c++ '[[ $1 == --version ]] && echo "${BANNER:-c++ (GCC)}" || echo "${COMPILER:-16}"'
  fake bin/python3 'echo "Python ${PYTHON:-3.15.0}"'
  fake bin/node 'echo "v${NODE:-26.0.0}"'
  fake bin/npm 'echo "npm $*" >>seen'
  fake build/tools/bin/pip 'echo "pip $*" >>seen; exit "${PIP_STATUS:-0}"'
}
ln -s c++ "$work/bin/g++"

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

# An old tool stops a verb that needs it, before anything is installed or configured.
needs() { [[ $(<"$work/seen") == "lissom needs $1 or later, but "* ]] || fail "it does not ask for $1"; }
dev 1 COMPILER=15.3.0 -- build
needs "GCC 16"
dev 1 COMPILER=21.1.0 "BANNER=Debian clang version" -- build
needs "clang 22"
dev 0 COMPILER=22.1.0 "BANNER=Debian clang version" -- build
dev 1 CMAKE=4.3.9 -- build
needs "CMake 4.4"
dev 0 CMAKE=4.10.0 COMPILER=17 PYTHON=3.9.0 NODE=18.0.0 -- build
dev 0 CMAKE=5.0.0 -- build
dev 1 PYTHON=3.9.0 -- test
needs "Python 3.15"
dev 1 NODE=24.1.0 -- test
needs "Node.js 26"
dev 1 -- java
needs "JDK 25"

# A library is installed once, and again after a failure or a change of its version.
dev 1 PIP_STATUS=1 -- test
dev 0 -- test
shows " matplotlib=="
shows " redis@"
dev 0 -- test
lacks "pip install"
lacks "npm install"
sed 's/matplotlib==/&0./' "$root/cmake/packages.txt" >"$work/cmake/packages.txt"
dev 0 -- test
shows " matplotlib==0."
lacks " jinja2=="
cp "$root/cmake/packages.txt" "$work/cmake"
dev 0 -- test
shows " matplotlib=="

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
shows "needs CMake 4.4 or later, but none was found"
echo "passed"
