#!/usr/bin/env bash
# A server is installed from the Debian packages, and forms a cluster with two others.
#
#   package.sh LISSOMD FOLDER_WITH_THE_PACKAGES
#
# It needs root. It runs in an overlay of this system, which is discarded afterwards. systemd does
# not run there, so the test starts the unit's command itself, as the unit's user.
set -euo pipefail
if [[ ${3:-} != inside ]]; then
  overlay=$(mktemp -d)
  trap 'rmdir "$overlay"' EXIT
  # The overlay's lower layer has no other mounts, so the sources and the arguments are added.
  # shellcheck disable=SC2016  # The inner shell expands these.
  unshare --mount bash -euc '
    mount -t tmpfs tmpfs "$1"
    mkdir "$1"/{upper,work,root}
    mount -t overlay overlay -o "lowerdir=/,upperdir=$1/upper,workdir=$1/work" "$1/root"
    for folder in /proc /dev "${2%/tests/*}" "${3%/*}" "$4"; do
      mkdir -p "$1/root$folder"
      mount --rbind "$folder" "$1/root$folder"
    done
    cp --remove-destination /etc/{hosts,resolv.conf} "$1/root/etc"
    exec chroot "$1/root" env -u TMPDIR bash "${@:2}" inside
  ' outside "$overlay" "$(realpath -- "$0")" "$(realpath -- "$1")" "$(realpath -- "$2")"
  exit
fi

# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

# All three servers use the same ports, so each gets a loopback address of its own.
address() { echo "127.$1.${host#*.*.}"; }
for n in 1 2 3; do echo "$(address $n) db$n.example" >>/etc/hosts; done
lissomd --make-certificates certificates --names db1.example,db2.example,db3.example >/dev/null
export REDISCLI_AUTH='sea otter'
lissomd --make-user default:read,write,script,admin <<<"$REDISCLI_AUTH" >users
cp -r "$2"/*.deb certificates/db1.example .

apt() { command apt --yes --no-install-recommends "$@"; }

systemctl() {
  local unit=/lib/systemd/system/lissomd.service user
  local -a start
  [[ $* == 'enable --now lissomd' ]] || fail "the test cannot imitate systemctl $*"
  user=$(sed -n 's/^User=//p' $unit)
  read -ra start < <(sed -n 's/^ExecStart=//p' $unit)
  install -d -m 700 -o "$user" "/var/lib/$(sed -n 's/^StateDirectory=//p' $unit)"
  sed -i "s/0\\.0\\.0\\.0/$(address 1)/" /etc/lissom/lissomd.conf
  env -C / setpriv --reuid "$user" --regid "$user" --init-groups "${start[@]}" 2>server1.log &
}

from_manual start.md package
for n in 2 3; do
  lissomd --dir server$n --listen "$(address $n):6379" --advertise db$n.example:6379 \
    --servers db1.example:6379,db2.example:6379,db3.example:6379 \
    --tls-dir certificates/db$n.example --users users 2>server$n.log &
done
await_ready 1 2 3
ask() { command redis-cli -h "db$1.example" --tls --cacert certificates/ca.crt "${@:2}"; }
await prints OK ask 1 SET otter 'eats urchins'
await prints 'eats urchins' ask 3 GET otter
[[ -d /var/lib/lissom/data ]] || fail "the data is not where the manual says"
echo "the Debian package runs a server"
