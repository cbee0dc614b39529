#!/usr/bin/env bash
# Runs build.sh in a Debian 13, with the current toolchains and the packages that
# cmake/packages.txt names.
#
#   debian13.sh WORKDIR [CMAKE_ARGUMENT...]
#
# It needs root, debootstrap and micromamba, and makes WORKDIR/root unless that is there.
# LISSOM_MIRROR names another mirror than debootstrap's own. The checkout is mounted read-only,
# and no other process sees the mounts, so WORKDIR can be removed at any time.
set -euo pipefail

if (($# == 0)); then
  echo "usage: $0 WORKDIR [CMAKE_ARGUMENT...]" >&2
  exit 2
fi
if ((EUID != 0)); then
  echo "$0: debootstrap and chroot need root" >&2
  exit 1
fi
source=$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/../..")
system=$(readlink -m -- "$1")/root
shift
export LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive

if [[ ! -f $system/complete ]]; then
  mkdir -p "$system"
  debootstrap --variant=minbase trixie "$system" ${LISSOM_MIRROR:+"$LISSOM_MIRROR"} >"$system.log" ||
    { tail "$system.log" >&2 && exit 1; }
  "$source/.ci/install-toolchains" "$system"
  touch "$system/complete"
fi

inside() {
  # shellcheck disable=SC2016  # The inner shell expands these.
  unshare --mount --propagation private bash -euc '
    mkdir -p "$2/lissom"
    mount --bind -o ro "$1" "$2/lissom"
    mount -t proc proc "$2/proc"
    mount --rbind /dev "$2/dev"
    exec chroot "$2" env -u TMPDIR -u CXX -u CCACHE_DIR HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin "${@:3}"
  ' inside "$source" "$system" "$@"
}

read -r -a packages < <(sed -nE 's/ have:\S+//g; s/^(build|cluster)://p' "$source/cmake/packages.txt" | xargs)
packages+=(libgtest-dev libgmock-dev mold)
inside apt-get -qq update
inside apt-get -qq install -y --no-install-recommends "${packages[@]}" >>"$system.log"

echo "Debian $(cat "$system/etc/debian_version")"
inside /lissom/tests/systems/build.sh /build "$@"
