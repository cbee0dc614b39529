#!/bin/bash
# A server that is stopped under load answers the commands that it has begun.
# shellcheck source=tests/cluster/tasks/lib.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/lib.sh"

start_three --timeout 10000
await redis-cli -p 7101 -e SET counter 0
redis-cli -p 7101 -r 100000000 INCR counter >answers 2>/dev/null &
client=$!
await grep -qE '^[0-9]+$' answers
# shellcheck disable=SC2034  # The manual's block uses it.
PID=${pid_of[1]}
began=$SECONDS
from_manual operating.md stop
wait "${pid_of[1]}" || fail "server 1 ended with an error"
took=$((SECONDS - began))
wait "$client" || true

# A very slow machine may let calls time out, or use up the 5 seconds in which the server
# answers. Otherwise each write was answered.
counts() { [[ $(redis-cli -p 7102 GET counter) == "$1" ]]; }
await redis-cli -p 7102 -e SET other 1
if ((took < 5)) && ! grep -q UNKNOWN answers; then
  last=$(grep -E '^[0-9]+$' answers | tail -n 1)
  await counts "$last"
fi
