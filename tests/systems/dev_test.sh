#!/usr/bin/env bash
# What ./dev asks of CMake, and what it says, on a system that has neither apt nor ninja.
# CMake is a script here that records its arguments. missing.sh uses the real one.
set -euo pipefail

root=$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/../..")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/bin" "$work/cmake"
cp "$root/dev" "$work"
cp "$root/cmake/packages.txt" "$work/cmake"
for program in cat dirname grep mkdir readlink; do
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
  local -a variables=()
  for (( ; ; )); do
    shift
    [[ $1 != -- ]] || break
    variables+=("$1")
  done
  : >"$work/seen"
  env -i PATH="$work/bin" "${variables[@]}" "$BASH" "$work/dev" "${@:2}" >>"$work/seen" 2>&1 || status=$?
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
shows "-DLISSOM_WERROR=OFF -DLISSOM_REQUIRE_SERVER=OFF -G Unix Makefiles"
shows "cmake --build build/release"

dev 0 -- test
shows -DLISSOM_WERROR=OFF
lacks LISSOM_REQUIRE_SERVER

dev 0 LISSOM_WERROR=ON -- build
shows "-DLISSOM_WERROR=ON -DLISSOM_REQUIRE_SERVER=ON"
dev 0 CI=true -- build  # A user's own CI sets this, too.
shows -DLISSOM_WERROR=OFF
dev 1 LISSOM_WERROR=maybe -- build
shows "is ON or OFF"

for verb in asan tsan; do
  dev 0 LISSOM_WERROR=OFF -- "$verb"
  shows -DLISSOM_WERROR=ON
done
dev 0 -- check clang
shows -DLISSOM_WERROR=ON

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
