#!/usr/bin/env bash
# A server whose disk hangs still answers its clients, and all servers name it.
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

# The disk takes an hour, so any answer shows that the command did not wait for it.
ask() { timeout 60 redis-cli -h "$host" -p "710$1" "${@:2}"; }
hang() { expect OK ask "$1" DEBUG DISK 3600000; }

for n in 1 2 3; do
  start "$n" --servers "$host:7101,$host:7102,$host:7103" --partitions 64 --enable-debug \
    --http "$host:810$n"
done
start 4 --enable-debug --http "$host:8104"
await_ready 1 2 3 4
for n in {1..9}; do await prints OK ask 1 SET "key$n" old; done
await prints OK ask 4 SET key old
await prints ' 200 ' readiness 3

hang 4
ask 4 SET key new >alone.log &
alone=$!
hang 3
# It began before the server noticed the fault.
[[ $(ask 3 SET first new) =~ ^(OK|UNKNOWN|TRYAGAIN) ]] || fail "a write has waited for the disk"
for n in {1..9}; do
  await prints OK ask 3 SET "key$n" new
  await prints new ask 1 GET "key$n"
done
await prints 'slow_server: the disk of server 3' from_manual monitoring.md watch
await grep -q 'slow_server: the disk of server 3' server2.log
await prints ' 200 ' readiness 3
await prints ' 200 ' readiness 1
expect 'server 3' ask 1 LISSOM WAIT 100

# A server that is alone can only refuse.
wait "$alone"
expect 'UNKNOWN it may have been written' cat alone.log
expect 'nothing was written' ask 4 SET other new
await prints ' 503 ' readiness 4

for n in 3 4; do expect OK ask "$n" DEBUG DISK 0; done
for n in 3 4; do
  await prints ' 200 ' readiness "$n"
  await prints OK ask "$n" LISSOM WAIT 1000
  await prints OK ask "$n" SET key newer
done
expect 0 ask 4 EXISTS other
await grep -q 'has cleared: slow_server' server2.log
