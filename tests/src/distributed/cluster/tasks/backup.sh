#!/usr/bin/env bash
# A backup under load is restored at other addresses, and one directory is enough to
# get the data back.
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

sums() { find "$@" -type f -print0 | sort -z | xargs -0 cksum; }
is_at_least() { [ "$(redis-cli -p "$1" GET counter)" -ge "$2" ]; }

check_keys() {  # check_keys PORT
  await prints urchins redis-cli -p "$1" GET otter
  await prints mussels redis-cli -p "$1" -n 1 GET cart
  await prints '(nil)' redis-cli --no-raw -p "$1" GET heron
  await is_at_least "$1" "$counted"
  # New writes win over the restored ones.
  await prints OK redis-cli -p "$1" SET otter crabs
  await prints crabs redis-cli -p "$1" GET otter
  await prints OK redis-cli -p "$1" -n 1 SET cart clams
  await prints clams redis-cli -p "$1" -n 1 GET cart
}

start_three --eventual-db 1
await prints OK redis-cli -p 7101 SET otter urchins
await prints OK redis-cli -p 7102 SET heron fish
await prints '(integer)' redis-cli --no-raw -p 7103 DEL heron
await prints OK redis-cli -p 7102 -n 1 SET cart mussels
command redis-cli -h "$host" -p 7102 -r -1 -i 0.01 INCR counter >counts &
load=$!

# On a slow machine an attempt may fail, and leave some parts.
back_up() {
  rm -rf server*.backups
  counted=$(grep -E '^[0-9]+$' counts | tail -n 1) && prints OK from_manual operating.md backup
}
await back_up
kill "$load"
# The directory of server 1 is to have all writes.
await prints OK redis-cli -p 7101 LISSOM WAIT 1000
for n in 1 2 3; do stop "$n" KILL; done
before=$(sums server*.backups server1)

from_manual operating.md restore >restore.log
await_ready 5 6 7
check_keys 7106

rm -r server2 server3
expect 'too few copies of all partitions' lissomd --dir server8 --restore server1
from_manual operating.md recover >recover.log
await_ready 8
check_keys 7108
[[ $(sums server*.backups server1) == "$before" ]] || fail "a restore has changed its sources"
