#!/usr/bin/env bash
# Errors name a damaged file and the way on, and that way works.
#
#   tests/src/distributed/cluster/tasks/damage.sh LISSOMD LISSOM
lissom=$(readlink -f -- "${2:?usage: $0 LISSOMD LISSOM}")
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

# Nothing in it repeats, so compression leaves it as it is.
value=Zq8Xw3Vt6Ur1Sp4Qn7Om2Lk5Ji9Hg0
# damage FILE... flips a bit in each copy of the value.
damage() {
  grep -qa "$value" "$@" || fail "the value is not in $*"
  LC_ALL=C sed -i "s/$value/X${value:1}/g" "$@"
}

start 1 --partitions 64 --eventual-db 1
await prints OK redis-cli -p 7101 SET otter "$value"
await prints OK redis-cli -p 7101 -n 1 SET otter "$value"
write_keys 1 3000
stop 1
"$lissom" compact server1 --compression none >/dev/null
damage server1/*.sst
start 1 --timeout 300
await_ready 1
names_damage() {
  [[ $(redis-cli -p 7101 "$@") == TRYAGAIN*'only copy is damaged: '*.sst*'--restore'* ]]
}
await names_damage GET otter
await names_damage -n 1 GET otter
await names_damage APPEND otter s
await names_damage KEYS '*'
stop 1
from_manual operating.md recover >/dev/null
pid_of[8]=$!
await prints value redis-cli -p 7108 GET key1
stop 8
rm -r server1

start_three --eventual-db 1
set_at_all() {  # set_at_all KEY VALUE
  [[ $(printf 'LISSOM LEVEL W ALL STRICT\nSET %s %s\n' "$@" | redis-cli -p 7103 -n 1) == $'OK\nOK' ]]
}
await set_at_all otter "$value"
for _ in {1..5}; do await set_at_all heron fed; done
stop 3 KILL
damage server3/*.log
for option in --rejoin=3 --sync=always; do
  start 3 "$option"
  await grep -q '\.log.*is corrupt.*lissom repair.*--rejoin' server3.log
  wait "${pid_of[3]}" || (($? == 4)) || fail "the exit code is not that of damage"
done
"$lissom" repair server3 >repair.log 2>&1 || true  # It reports the loss.
start 3 --rejoin 3
await prints OK redis-cli -p 7103 LISSOM WAIT 1000
await prints "$value" redis-cli -p 7103 -n 1 GET otter
for n in 1 2 3; do stop "$n"; done
