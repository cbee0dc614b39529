#!/usr/bin/env bash
# The manual's examples for a single server do what their pages say.
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

lissomd --dir single --listen "$host:6379" --eventual-db 1 --timeout 60000 2>single.log &
await prints OK redis-cli SET lock owner7

expect $'2\nOK' from_manual data-types.md atomic
expect $'QUEUED\nQUEUED\n1\n1' from_manual transactions.md multi
expect 1 from_manual transactions.md script
expect '(nil)' redis-cli --no-raw GET lock
expect $'mussels\nkelp' from_manual consistency.md siblings
[[ $(redis-cli -n 1 LISSOM GET cart | grep -E 'kelp|mussels') == kelp,mussels ]] ||
  fail "the last write has not replaced both siblings"

# The block starts its server in the foreground, so the server has to replace this subshell.
(
  # shellcheck disable=SC2317,SC2329  # The block calls it.
  lissomd() { exec lissomd "$@"; }
  from_manual options.md config
) 2>config.log &
await prints "maxmemory:$((4 << 30))" redis-cli -p 7101 INFO memory
