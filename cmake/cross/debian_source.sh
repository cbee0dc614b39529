#!/usr/bin/env bash
# Unpacks source packages of Debian 12 into DIRECTORY/PACKAGE, with Debian's patches, unless
# they are there.
#
#   debian_source.sh DIRECTORY PACKAGE...
#
# LISSOM_DEBIAN_RELEASE names another release, such as sid, for a package that Debian 12 lacks.
#
# It runs on Debian 12 and needs dpkg-dev. It uses the mirrors that apt knows, with lists of
# its own, so the machine stays as it is. apt checks the signatures.
set -euo pipefail

if (($# < 2)); then
  echo "usage: $0 DIRECTORY PACKAGE..." >&2
  exit 2
fi
directory=$(realpath -m -- "$1")
shift
state=$directory/apt
apt=(apt-get -qq -c "$state/apt.conf" -o "APT::Sandbox::User=$(id -un)"
  -o "Dir::State=$state" -o "Dir::Cache=$state"
  -o "Dir::Etc::SourceList=$state/sources.list" -o Dir::Etc::SourceParts=-)

update_lists() {
  # shellcheck disable=SC2016  # apt expands these.
  apt-get indextargets --format 'deb-src $(REPO_URI) $(RELEASE) main' 'Origin: Debian' |
    sed -nE '/ bookworm(-security)? /p' | sort -u >"$state/sources.list"
  if [[ ! -s $state/sources.list ]]; then
    echo "$0: apt has no lists of Debian 12 (bookworm). Run apt-get update on such a system." >&2
    exit 1
  fi
  [[ -z ${LISSOM_DEBIAN_RELEASE:-} ]] ||
    sed -i "/ bookworm-security /d; s/ bookworm / $LISSOM_DEBIAN_RELEASE /" "$state/sources.list"
  # The hooks of an update work on the machine's own cache.
  printf '#clear APT::Update::%s;\n' Pre-Invoke Post-Invoke Post-Invoke-Success >"$state/apt.conf"
  "${apt[@]}" update
}

mkdir -p "$state/lists/partial"
exec {lock}>"$directory/lock"
flock "$lock"
for package; do
  [[ ! -d $directory/$package ]] || continue
  update_lists
  rm -rf "$state/download"
  mkdir "$state/download"
  (cd "$state/download" && "${apt[@]}" source --only-source "$package" >/dev/null)
  mv "$state"/download/*/ "$directory/$package"
done
