#!/usr/bin/env bash
# Builds one jar with the native libraries of several systems into WORKDIR/maven, with its sources,
# its Javadoc and its pom. tests/packaging/jar.sh checks it.
#
#   jar.sh WORKDIR [manylinux-x86_64|manylinux-aarch64|musl-x86_64|macos-arm64]...   (default: all)
#
# It needs what wheels.sh needs, JDK 25 and Maven 3.10, and reads the same variables. LISSOM_URL
# is the web address of the repository, for the pom.
set -euo pipefail

usage() {
  echo "usage: $0 WORKDIR [manylinux-x86_64|manylinux-aarch64|musl-x86_64|macos-arm64]..." >&2
  exit 2
}

declare -A platform=([manylinux-x86_64]=linux-x86_64 [manylinux-aarch64]=linux-aarch64
  [musl-x86_64]=linux-musl-x86_64 [macos-arm64]=macos-aarch64)
(($# > 0)) || usage
# shellcheck source=cmake/cross/common.sh
source "$(dirname -- "$0")/common.sh" "$1"
shift
(($# > 0)) || set -- "${!platform[@]}"
for target; do [[ -v platform[$target] ]] || usage; done
root=$(realpath -- "$here/../..")

"$root/cmake/require.sh" python jdk maven
install_tools
libraries=()
for target; do
  build=$work/$target/build/java
  rm -f "$build"/src/java/liblissom-java.*  # strip can damage what patchelf has changed.
  build_binding "$target" "$root" "$build" lissom_java -DLISSOM_BUILD_JAVA=ON -DLISSOM_INSTALL=OFF
  library=$(compgen -G "$build/src/java/liblissom-java.*")
  finish_library "$target" "$library" --strip-debug  # Profilers need the symbol table.
  libraries+=("${platform[$target]}=$library")
done
"$root/cmake/java/jar.sh" package "$work/jar" "$work/$1/prefix/licenses" "${libraries[@]}"

rm -rf "$work/maven" && mkdir "$work/maven"
cp "$work"/jar/target/*.jar "$work/maven"
jar=$(compgen -G "$work/maven/*[0-9].jar")
sed "${LISSOM_URL:+s|<lissom.url>[^<]*|<lissom.url>$LISSOM_URL|}" "$root/src/java/pom.xml" >"${jar%.jar}.pom"
ls -l "$work/maven"
