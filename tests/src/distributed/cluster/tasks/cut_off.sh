#!/usr/bin/env bash
# A server that is cut off is not ready, and says that its calls fail.
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

for n in 1 2 3; do
  start "$n" --servers "$host:7101,$host:7102,$host:7103" --partitions 64 --enable-debug \
    --http "$host:810$n"
done
await_ready 1 2 3
await prints ' 200 ' readiness 3

for n in 1 2; do expect OK redis-cli -p 7103 DEBUG LINK "$n" DROP; done
await prints ' 503 ' readiness 3
await prints $'\nlissom_ready 0' http 3 /metrics
await prints ' 200 ' readiness 1
await prints 'ALARM calls_fail' redis-cli -p 7103 LISSOM STATUS TEXT

for n in 1 2; do expect OK redis-cli -p 7103 DEBUG LINK "$n" CLEAR; done
await prints ' 200 ' readiness 3
await prints $'\nlissom_ready 1' http 3 /metrics
