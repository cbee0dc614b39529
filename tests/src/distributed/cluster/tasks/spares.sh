#!/usr/bin/env bash
# A spare replaces a server that stays down. (`./dev cluster` shows one that comes and
# goes by load.)
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

# This machine's disk may be nearly full.
start_three --replace-after 5s --scale-up-disk 100 --scale-up-load 100
from_manual operating.md spare
await prints '"spare": true' redis-cli -p 7102 LISSOM STATUS
await prints OK redis-cli -p 7102 SET otter urchins
await prints OK redis-cli -p 7102 LISSOM WAIT 1000

stop 3 KILL
await grep -q 'spare server 4 replaces server 3: it has been down for' server{1,2}.log
await prints OK redis-cli -p 7104 LISSOM WAIT 1000
stop 1 KILL
await prints urchins redis-cli -p 7104 GET otter
