#!/usr/bin/env bash
# Checks what a jar contains, and that its native libraries need only the system's C library,
# export only JNI's names, and keep their function names but no debug information. The jars of its
# sources and its Javadoc lie beside it.
#
#   jar.sh JAR [--release]
#
# A release has four libraries, and those for glibc run on version 2.28. Reading the one for macOS
# needs the package llvm.
set -euo pipefail
# shellcheck source=cmake/java/common.sh
source "$(dirname -- "$0")/../../cmake/java/common.sh"

[[ $# == 1 || ${*:2} == --release ]] || fail "usage: jar.sh JAR [--release]"
jar=$(realpath -- "$1")
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"

check_elf() {  # check_elf LIBRARY
  local dynamic names sections
  dynamic=$(readelf --dynamic "$1")
  ! grep -E 'RPATH|RUNPATH' <<<"$dynamic" || fail "$1 searches the builder's folders"
  ! grep NEEDED <<<"$dynamic" | grep -vE '\[(lib(c|m|dl|rt|pthread|gcc_s)\.|ld-linux)' ||
    fail "$1 needs these from the system"
  # Another library of the process may have its own Abseil, zstd or C++ library.
  names=$(nm --dynamic --defined-only --extern-only --just-symbols "$1")
  [[ $names == JNI_OnLoad ]] || fail "$1 must export only JNI_OnLoad, but exports: $names"
  names=$(nm --defined-only "$1")
  [[ $names == *' t _ZN6lissom'* ]] || fail "$1 lacks the function names that a profiler needs"
  sections=$(readelf --section-headers --wide "$1")
  ! grep -E '\.z?debug_' <<<"$sections" || fail "$1 has this debug information"
}

check_mach_o() {  # check_mach_o LIBRARY
  local used
  used=$(llvm-objdump --macho --dylibs-used "$1")
  ! grep -vE 'liblissom-java|/usr/lib/libSystem' <<<"$used" || fail "$1 needs these from the system"
  # macOS binds each symbol to one library, so other exported names do no harm there.
  [[ $(llvm-nm --defined-only --extern-only "$1") == *_JNI_OnLoad* ]] || fail "$1 lacks JNI's names"
  [[ $(llvm-nm --defined-only "$1") == *' t __ZN6lissom'* ]] ||
    fail "$1 lacks the function names that a profiler needs"
}

check_release() {
  local library
  [[ $(echo *) == 'linux-aarch64 linux-musl-x86_64 linux-x86_64 macos-aarch64' ]] ||
    fail "the jar has libraries for: $(echo *)"
  for library in linux-{x86_64,aarch64}/*; do
    ! readelf --version-info "$library" | grep -E 'GLIBC_2\.(29|[3-9][0-9])' ||
      fail "$library needs a newer glibc than 2.28"
  done
}

for part in '' -sources -javadoc; do python3 -m zipfile --extract "${jar%.jar}$part.jar" "jar$part"; done
ls jar-sources/org/rocksdb/RocksDB.java jar-javadoc/org/rocksdb/RocksDB.html >/dev/null
(($(od -An -tu1 -j7 -N1 jar/org/rocksdb/RocksDB.class) == 52)) || fail "the classes are not for Java 8"
for name in LICENSE licenses/{abseil,zstd,xxhash}; do
  grep -qi copyright "jar/META-INF/$name" || fail "the jar lacks $name"
done

# Maven Central rejects a pom that lacks one of these elements.
python3 - jar/META-INF/maven/io.lissom/*/pom.xml <<'END' || fail "the pom is incomplete"
import sys
from xml.etree import ElementTree

pom = ElementTree.parse(sys.argv[1])
for path in ('name', 'description', 'url', 'licenses/license/name', 'licenses/license/url',
             'developers/developer/name', 'scm/connection', 'scm/developerConnection', 'scm/url'):
    if not pom.findtext(path, namespaces={'': 'http://maven.apache.org/POM/4.0.0'}):
        sys.exit(f'{path} is missing')
END

cd jar/io/lissom/native
(($# == 1)) || check_release
for library in */*; do
  if [[ $library == macos-* ]]; then check_mach_o "$library"; else check_elf "$library"; fi
  echo "$library needs only the system's libraries"
done
