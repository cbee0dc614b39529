#!/usr/bin/env bash
# Runs every command of README.md as written, in one shell of a fresh Debian 12 that has only the
# toolchains and the files of the last commit. Then it runs the README's Python program there. A copy
# of the fresh system gets only the packages of docs/installing.md, and builds that page's project.
#
#   readme.sh WORKDIR    needs root, debootstrap and micromamba; LISSOM_MIRROR names another mirror
#   readme.sh --list     only prints the commands
#
# No other process sees the mounts, so WORKDIR can be removed at any time.
set -euo pipefail

fail() {
  echo "readme.sh: $*" >&2
  exit 1
}

(($# == 1)) || fail "usage: readme.sh WORKDIR|--list"
root=$(realpath -- "$(dirname -- "$0")/../..")
readme=$(git -C "$root" show HEAD:README.md)

blocks() { sed -n "/^\`\`\`$1\$/,/^\`\`\`\$/{/^\`\`\`/!p}" <<<"$readme"; }

! grep -E -e '^ *`{3}(sh|bash|shell)$' -e '^ +`{3}console' <<<"$readme" ||
  fail "the commands of this block would not run"
mapfile -t commands < <(blocks console | sed -n 's/^\$ //p')
((${#commands[@]} > 0)) || fail "README.md has no commands"
if [[ $1 == --list ]]; then
  printf '%s\n' "${commands[@]}"
  exit
fi

((EUID == 0)) || fail "debootstrap and chroot need root"
system=$(realpath -m -- "$1")/debian12
rm -rf --one-file-system "$system"
mkdir -p "$system/lissom"
unshare --mount debootstrap --variant=minbase bookworm "$system" ${LISSOM_MIRROR:+"$LISSOM_MIRROR"} \
  >"$system.log" || fail "debootstrap has failed: $(tail "$system.log")"
# Like Debian's image for containers, it gets security updates, has no package lists, and starts no
# services. clang 22 is among those updates.
[[ -n ${LISSOM_MIRROR:-} ]] || sed -i 'p; s/ bookworm /-security bookworm-security /' "$system/etc/apt/sources.list"
find "$system/var/lib/apt/lists" -type f -delete
printf '#!/bin/sh\nexit 101\n' >"$system/usr/sbin/policy-rc.d"
chmod +x "$system/usr/sbin/policy-rc.d"
"$root/.ci/install-toolchains" "$system"
# pip and npm reach their registries in the same way as on this machine.
cp /etc/hosts "$system/etc"
cp /etc/ssl/certs/ca-certificates.crt "$system/root/trusted.crt"
git -C "$root" archive HEAD | tar -x -C "$system/lissom"
blocks python >"$system/root/program.py"
cat >"$system/root/session.sh" <<'END'
cd /lissom || exit
for command; do
  echo "== (after $SECONDS s) $command"
  eval "$command" || exit
done
END

run_in() {  # run_in SYSTEM COMMAND... runs the commands, and removes the system.
  # shellcheck disable=SC2016  # The inner shell expands these.
  unshare --mount bash -euc '
    mount --bind "$1" "$1"
    mount -t proc proc "$1/proc"
    mount --rbind /sys "$1/sys"
    mount --rbind /dev "$1/dev"
    exec chroot "$1" env -i HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin \
      {PIP_CERT,NODE_EXTRA_CA_CERTS}=/root/trusted.crt bash /root/session.sh "${@:2}"
  ' inside "$@" </dev/null || fail "the last command has failed; $1 is as it left it"
  rm -rf --one-file-system "$1"
}

copy=$system-installing
rm -rf --one-file-system "$copy"
cp -a "$system" "$copy"
block=$copy/lissom/tests/docs/block.sh
libraries=$("$block" installing.md libraries)
mkdir "$copy/app"
ln -s /lissom "$copy/app"
"$block" installing.md project >"$copy/app/CMakeLists.txt"
blocks cpp >"$copy/app/main.cc"
echo 'APT::Get::Assume-Yes "true";' >"$copy/etc/apt/apt.conf.d/90assume-yes"
# A user's compiler comes with binutils and the C library's headers, but conda-forge's does not.
run_in "$copy" 'apt-get update' 'apt-get install binutils libc6-dev' "${libraries#sudo }" \
  'cd /app' 'cmake -B build && cmake --build build -j4' build/app

run_in "$system" "${commands[@]}" "python3 /root/program.py"
echo "passed"
