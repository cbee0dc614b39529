#!/usr/bin/env bash
# On the disk of one server every write hangs, also those of its log. It still answers its clients,
# even if another server restarts meanwhile, and it recovers. So does a single server. The disk is a
# frozen ext4 image, so this needs root and a mount namespace:
#
#   unshare -m tests/src/distributed/cluster/tasks/frozen_disk.sh LISSOMD
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

run() {  # run N
  start "$1" --servers "$host:7101,$host:7102,$host:7103" --partitions 64 --http "$host:810$1"
}
# The disk never answers, so any reply shows that the server did not wait for it.
ask() { timeout 5 redis-cli -h "$host" -p "710$1" "${@:2}"; }
answers() { [[ $(ask "$@") =~ ^(OK|UNKNOWN|TRYAGAIN) ]] || fail "no reply from server $*"; }
# all_write VALUE writes through each server. A call may fail while leads move, but not hang.
all_write() {
  local n key end=$((SECONDS + 30))
  for n in 3 1 2; do
    for key in key{1..20}; do
      answers "$n" SET "$key" "$1$n"
      until prints OK ask "$n" SET "$key" "$1$n"; do
        ((SECONDS < end)) || fail "server $n cannot write: $(ask "$n" SET "$key" "$1$n")"
      done
      expect "$1$n" ask 3 GET "$key"
    done
  done
}
check_frozen() {  # check_frozen VALUE
  local n
  all_write "$1"
  for n in 1 2 3; do
    await prints 'slow_server: the disk of server 3' ask "$n" LISSOM STATUS TEXT
  done
  await prints ' 200 ' http 3 /ready
  expect ' 200 ' http 3 /live
  expect lissom_engine_wal_syncs_total http 3 /metrics
  expect 'disk of server 3' http 3 /
  expect redis_version ask 3 INFO everything
  expect "$1" ask 3 EVAL "redis.log(redis.LOG_WARNING, 'script $1') return '$1'" 0
}

truncate -s 256M image
mkfs.ext4 -q image
mkdir disk
mount -o loop,noatime image disk
# A process that waits for a frozen disk cannot be killed.
unmount() {
  local status=$?
  fsfreeze -u disk 2>/dev/null || true
  ((status == 0)) || tail -n 25 server3.log >&2
  umount -l disk
  return "$status"
}
trap 'unmount && :; clean_up' EXIT
mkdir disk/server3
ln -s disk/server3 server3
ln -s disk/server3.log server3.log
for n in 1 2 3; do run "$n"; done
await_ready 1 2 3
await prints OK ask 1 LISSOM WAIT 1000
all_write before
await prints ' 200 ' http 3 /ready

fsfreeze -f disk
# These begin before the server notices the fault.
timeout 15 redis-cli -h "$host" -p 7103 LISSOM WEIGHT 3 2 >weight.txt &
weight=$!
answers 3 SET first new
wait "$weight" || fail "no reply to a change of the cluster"
expect 'may still take effect' cat weight.txt
check_frozen frozen

# Server 3 logs the broken link. Without server 2 no majority can store a write.
stop 2 KILL
answers 3 SET second new
run 2
await_ready 2
check_frozen restarted
await prints 'has not finished a write' ask 3 LISSOM STATUS TEXT
expect 'ask another server' ask 3 LISSOM WEIGHT 3 2
expect 'ask another server' ask 3 LISSOM SWEEP
expect 'ask another server' ask 3 LISSOM BACKUP frozen

fsfreeze -u disk
await prints ' 200 ' http 3 /ready
await prints OK ask 1 LISSOM WAIT 1000
await grep -q 'script restarted' server3.log
await grep -q 'has cleared: slow_server' server3.log
stop 1
for key in key{1..20}; do await prints restarted2 ask 3 GET "$key"; done
stop 3
! grep -E 'Sanitizer|runtime error:' server3.log || fail "a sanitizer has found a fault"

# A write hangs even without a sync, so the thread of the clients must never make one.
mkdir disk/server4
ln -s disk/server4 server4
start 4 --sync second
await_ready 4
expect OK ask 4 SET key before
fsfreeze -f disk
expect UNKNOWN timeout 15 redis-cli -h "$host" -p 7104 SET other frozen
expect PONG ask 4 PING
expect before ask 4 GET key
expect TRYAGAIN ask 4 SET key refused
fsfreeze -u disk
await prints OK ask 4 SET other after
expect before ask 4 GET key
stop 4
