#!/bin/bash
# A server that is stopped under load answers the commands that it has begun.
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/lib.sh"

# shellcheck disable=SC2317  # await calls it.
read_counter() { counted=$(redis-cli -p 7102 -e GET "$1"); }

# Stops server 1 while a client increments the key. Sets `last` to the last number that the
# client got, `counted` to the value of the key, and `took` to the seconds of the stop.
stop_under_load() {  # stop_under_load KEY
  local client began
  await redis-cli -p 7101 -e SET "$1" 0
  : >answers
  redis-cli -p 7101 -r 100000000 INCR "$1" >answers 2>/dev/null &
  client=$!
  await grep -qE '^[0-9]+$' answers
  # shellcheck disable=SC2034  # The manual's block uses it.
  PID=${pid_of[1]}
  began=$SECONDS
  from_manual operating.md stop
  wait "${pid_of[1]}" || fail "server 1 ended with an error"
  took=$((SECONDS - began))
  wait "$client" || true
  last=$(grep -E '^[0-9]+$' answers | tail -n 1)
  await redis-cli -p 7102 -e SET other 1
  await read_counter "$1"
}

# The test passes only after a stop at which the key has exactly the last answer. A very slow
# machine may let calls time out, or use up the 5 seconds in which the server answers. Then
# those calls may have counted too, but no others, and the server is stopped once more.
start_three --timeout 10000
for round in 1 2 3 4 5; do
  stop_under_load "counter$round"
  echo "The stop took $took s. The last answer was $last, and the key has $counted."
  ((counted != last)) || exit 0
  ((counted > last)) || fail 'an acknowledged write is lost'
  unknown=$(grep -c UNKNOWN answers || true)
  ((counted <= last + unknown + (took >= 5))) || fail 'a write got no answer'
  start 1 --servers "$host:7101,$host:7102,$host:7103" --partitions 64 --timeout 10000
  await_ready 1
done
fail 'each of five stops has left a write without a definite answer'
