#!/usr/bin/env bash
# With --redirect, a client that scans each server in turn finds every key, though one restarts.
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

scan() { redis-cli -p "710$1" --scan >"found$1"; }

start_three --redirect
await prints OK redis-cli -p 7101 LISSOM WAIT 1000
write_keys 1 3000
for n in 1 2; do await scan "$n"; done
stop 3
start 3 --redirect
await prints OK redis-cli -p 7103 LISSOM WAIT 1000
write_keys 3 300
await scan 3
found=$(sort -u found? | grep -c '^key')
((found == 3000)) || fail "the scans have found $found of 3000 keys, without an error"
