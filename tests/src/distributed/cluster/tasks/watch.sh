#!/usr/bin/env bash
# STATUS shows a server that is missing, and WAIT waits for the writes that it has missed.
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

start_three --sync always
await prints 'level 6' redis-cli -p 7101 LISSOM STATUS TEXT
stop 3 KILL
await prints 'ALARM' from_manual monitoring.md watch
for n in {1..20}; do await prints OK redis-cli -p 7101 SET "key$n" missed; done
start 3 --servers "$host:7101,$host:7102,$host:7103" --partitions 64
await prints OK redis-cli -p 7101 LISSOM WAIT 1000
# Its log has them without compression.
(($(cat server3/*.* | grep -ao missed | wc -l) >= 20)) || fail "WAIT has not waited for server 3"
