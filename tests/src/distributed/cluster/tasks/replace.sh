#!/usr/bin/env bash
# A new server takes the place of a dead one, and then has its keys.
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

start_three --timeout 10000
await prints OK redis-cli -p 7101 SET otter urchins
stop 3 KILL
await prints 'server 3 is down' redis-cli -p 7101 LISSOM STATUS TEXT
from_manual operating.md replace >replies
[[ $(<replies) == 'server 3 is no longer a server'*$'\nOK' ]] ||
  fail "the replies were: $(<replies)"

# Only the new server can now give the first one a majority.
await_ready 4
await prints OK redis-cli -p 7104 LISSOM WAIT 1000
stop 2
await prints urchins redis-cli -p 7101 GET otter
