#!/usr/bin/env bash
# Builds the jar and those of its sources and its Javadoc into STAGE/target. `install` also puts
# them into the local Maven repository.
#
#   jar.sh package|install STAGE LICENSES [PLATFORM=]LIBRARY...
#
# LICENSES is the folder with the licences of what the libraries contain, or an empty argument.
# PLATFORM is a name such as linux-x86_64; the default is that of this system.
set -euo pipefail
# shellcheck source=cmake/java/common.sh
source "$(dirname -- "$0")/common.sh"

this_platform() {
  local system=linux
  if [[ $(uname -s) == Darwin ]]; then
    system=macos
  elif [[ $(ldd --version 2>&1) == *musl* ]]; then
    system=linux-musl
  fi
  echo "$system-$(uname -m | sed s/arm64/aarch64/)"
}

(($# >= 4)) || fail "usage: jar.sh package|install STAGE LICENSES [PLATFORM=]LIBRARY..."
"$root/cmake/require.sh" jdk maven
mkdir -p "$2"
stage=$(realpath -- "$2")
resources=$stage/resources

# Maven would keep classes and libraries that are gone.
rm -rf "${stage:?}"/{sources,resources,target}
mkdir -p "$resources/META-INF"
python3 -B "$root/src/java/generate.py" "$stage/sources"
cp "$root/LICENSE" "$resources/META-INF"
[[ -z $3 ]] || cp -R "$3" "$resources/META-INF/licenses"
for library in "${@:4}"; do
  [[ ${library%%/*} == *=* ]] || library=$(this_platform)=$library
  folder=$resources/io/lissom/native/${library%%=*}
  mkdir -p "$folder"
  cp "${library#*=}" "$folder"
done
maven --file "$root/src/java/pom.xml" -Dlissom.stage="$stage" "$1"
