#!/usr/bin/env bash
# An operator's slips can be undone: wrong addresses, and a leave that finds too few servers. After a
# rolling restart each server leads its share again.
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

ask() { redis-cli -p "710$1" "${@:2}"; }
settles() { await prints OK ask "$1" LISSOM WAIT 1000; }

start 1 --partitions 64 --redirect
await_ready 1
for n in 2 3; do
  start "$n" --join "$host:7101" --advertise "$host:720$n"
  await_ready "$n"
done
await prints 'no_link: server 3' ask 1 LISSOM STATUS TEXT
for n in 2 3; do stop "$n"; done
for n in 2 3; do await ask 1 -e LISSOM REPLACE "$n"; done
for n in 4 5 6; do
  start "$n" --join "$host:7101" --redirect
  await_ready "$n"
done
settles 1

stop 5 KILL
await ask 1 -e LISSOM LEAVE 6
await ask 1 -e LISSOM REPLACE 5
await prints 'LISSOM WEIGHT 6 1' ask 1 LISSOM STATUS TEXT
expect 'has the weight 1' ask 1 LISSOM WEIGHT 6 1
settles 1

leads_its_share() {  # leads_its_share N ASKED
  ask "$2" CLUSTER NODES | awk -v port=":710$1@" '$2 ~ port {
    for (i = 9; i <= NF; ++i) { split($i, range, "-"); slots += range[2] - range[1] + 1 }
  } END { exit slots < 5000 }'
}
for n in 1 4 6; do
  stop "$n"
  for key in {1..100}; do ask $((n == 1 ? 4 : 1)) -c SET "key$n$key" value; done >/dev/null 2>&1 || true
  start "$n" --redirect
  settles "$n"
done
restarted=$SECONDS
for n in 1 4 6; do
  for asked in 1 4 6; do await leads_its_share "$n" "$asked"; done
done
echo "the leads were back after $((SECONDS - restarted)) seconds"
