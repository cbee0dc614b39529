#!/usr/bin/env bash
# Checks the wheels and the sdist that cmake/cross/wheels.sh has built. twine and auditwheel
# must accept them. Each wheel is installed and tested on its own C library: glibc 2.28 or
# musl, and for arm64 under qemu. pip builds the sdist with this system's libraries.
#
#   dist.sh WORKDIR [manylinux-x86_64|manylinux-aarch64|musl-x86_64|sdist]...   (default: all)
#
# It needs micromamba, and the packages of `./dev install build bindings wheels`.
set -euo pipefail

fail() {
  echo "dist.sh: $*" >&2
  exit 1
}

(($# > 0)) || fail "usage: dist.sh WORKDIR [manylinux-x86_64|manylinux-aarch64|musl-x86_64|sdist]..."
here=$(dirname -- "$(realpath -- "$0")")
work=$(realpath -- "$1")
shift
(($# > 0)) || set -- manylinux-x86_64 manylinux-aarch64 musl-x86_64 sdist
tools=$work/check-tools
scratch=$work/check

# auditwheel names the oldest platform that the symbols allow, which may be older than ours.
check_platform() {  # check_platform WHEEL TAG
  local said allowed
  said=$("$tools/bin/auditwheel" show "$1" | tr '\n' ' ')
  allowed=$(sed -n 's/.*consistent with the following platform tag: "\([^"]*\)".*/\1/p' <<<"$said")
  [[ $allowed == "${2%%_*}"_*_"${2#*_*_*_}" ]] || fail "auditwheel says: $said"
  printf '%s\n' "$allowed" "$2" | sort --version-sort --check=quiet || fail "auditwheel says: $said"
  printf '  %-50s %s\n' "auditwheel allows" "$allowed"
}

check_contents() {  # check_contents WHEEL
  local module=$scratch/lissom/_core.abi3.so dynamic name
  rm -rf "$scratch"
  "$tools/bin/python" -m zipfile --extract "$1" "$scratch"
  for name in LICENSE abseil zstd xxhash; do
    grep -qi copyright "$scratch"/lissom-*.dist-info/licenses/$name || fail "$1 lacks the licence $name"
  done
  dynamic=$(readelf --dynamic "$module")
  ! grep -E 'RPATH|RUNPATH' <<<"$dynamic" || fail "$1 searches the builder's folders"
  ! grep -E 'NEEDED.*(absl|zstd|xxhash|c\+\+)' <<<"$dynamic" || fail "$1 needs these from the system"
  # Another module of the process may have its own Abseil, zstd or C++ library.
  [[ $(nm --dynamic --defined-only --extern-only --just-symbols "$module") == PyInit__core ]] ||
    fail "the module of $1 exports more than its entry"
}

check_wheel() {  # check_wheel TARGET TAG
  local wheel python=$work/$1/python/bin/target-python
  wheel=$(compgen -G "$work/dist/lissom-*-$2.whl") || fail "$work/dist has no wheel for $2"
  check_platform "$wheel" "$2"
  check_contents "$wheel"
  "$here/target_python.sh" "$1" "$work"
  [[ $1 == musl-* || $("$python" -c 'import os; print(os.confstr("CS_GNU_LIBC_VERSION"))') == "glibc 2.28" ]] ||
    fail "$python does not run on glibc 2.28"
  "$here/wheel.sh" "$scratch" "$python" "$wheel"
}

if [[ ! -f $tools/complete ]]; then
  python3 -m venv "$tools"
  "$tools/bin/pip" install --quiet --disable-pip-version-check --no-compile auditwheel twine
  touch "$tools/complete"
fi
"$tools/bin/twine" check --strict "$work"/dist/*
for target; do
  case $target in
    manylinux-x86_64 | manylinux-aarch64) check_wheel "$target" "manylinux_2_28_${target#*-}" ;;
    musl-x86_64) check_wheel "$target" musllinux_1_2_x86_64 ;;
    sdist)
      [[ $(tar -xOf "$work"/dist/lissom-*.tar.gz --wildcards '*/PKG-INFO') == "Metadata-Version: 2."[2-9]* ]] ||
        fail "an sdist needs metadata of version 2.2 or later"
      "$here/wheel.sh" "$scratch" python3 "$work"/dist/lissom-*.tar.gz --with-program
      ;;
    *) fail "there is no target $target" ;;
  esac
done
