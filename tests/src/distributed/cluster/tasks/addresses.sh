#!/usr/bin/env bash
# Founders have data centres, one of which works alone with local quorums. Then all servers
# come back at other addresses. (data_centers.sh has names, TLS and a real cut.)
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

list=$host:7101,$host:7102,$host:7103
start 1 --servers "$list" --partitions 64 --dc north --rack r1 --eventual-db 1
start 2 --servers "$list" --partitions 64 --dc south --weight 2
start 3 --servers "$list" --partitions 64 --dc west
await_ready 1 2 3
expect '"data_center": "west"' redis-cli -p 7101 LISSOM STATUS
expect '"weight": 2' redis-cli -p 7103 LISSOM STATUS
await prints OK redis-cli -p 7102 SET seal fish

stop 2 KILL
stop 3 KILL
await prints $'OK\nOK' from_manual consistency.md local-quorum
stop 1

from_manual operating.md move
await_ready 1 2 3
for port in 7104 7105 7106; do await prints OK redis-cli -p "$port" LISSOM WAIT 1000; done
for port in 7104 7105 7106; do
  await prints "$host:1$port" redis-cli -p 7105 LISSOM STATUS
done
expect '"rack": "r1"' redis-cli -p 7106 LISSOM STATUS
await prints fish redis-cli -p 7106 GET seal
await prints urchins redis-cli -p 7106 -n 1 GET otter
