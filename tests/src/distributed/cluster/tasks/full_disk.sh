#!/usr/bin/env bash
# A server with a full disk serves its clients, every STATUS says so, and it recovers. The disk is a
# small tmpfs, so this needs a mount namespace:
#
#   unshare -m tests/src/distributed/cluster/tasks/full_disk.sh LISSOMD
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

servers=(--servers "$host:7101,$host:7102,$host:7103" --partitions 64)
# all_calls_succeed PORT VALUE
all_calls_succeed() {
  local database n
  for database in 0 1; do
    for n in {1..30}; do
      expect OK redis-cli -p "$1" -n "$database" SET "key$n" "$2"
      expect "$2" redis-cli -p "$1" -n "$database" GET "key$n"
    done
  done
}
check_full() {
  local n
  for n in 1 2 3; do await prints 'ALARM disk_full' redis-cli -p "710$n" LISSOM STATUS TEXT; done
  sleep 7 # Longer than the silence after which a server is down.
  for n in 3 1 2; do
    all_calls_succeed "710$n" "through$n"
    expect 'the disk of server 3 is full' redis-cli -p "710$n" LISSOM WAIT 0
    ! prints '"down": true' redis-cli -p "710$n" LISSOM STATUS || fail "a server is down"
  done
  redis-cli --no-raw -p 7101 LISSOM STATUS TEXT
}

mkdir disk
mount -t tmpfs -o size=32m tmpfs disk
unmount() {
  local status=$?
  umount -l disk
  return "$status"
}
trap 'unmount && :; clean_up' EXIT
mkdir disk/server3
ln -s disk/server3 server3
start_three --sync always
await prints OK redis-cli -p 7101 LISSOM WAIT 1000
all_calls_succeed 7103 before

cat /dev/zero >disk/filler 2>/dev/null || true
# The database has reserved some space in advance.
fill() {
  head -c 300000 /dev/urandom | redis-cli -p 7101 -x SET "big$RANDOM"
  prints 'ALARM disk_full' redis-cli -p 7101 LISSOM STATUS TEXT
}
await fill
check_full
rm disk/filler
await prints OK redis-cli -p 7101 LISSOM WAIT 1000
all_calls_succeed 7103 after

stop 3
start 3 "${servers[@]}" --max-disk 24MiB
await_ready 3
mount -o remount,size=200m disk
await fill
check_full
stop 3
start 3 "${servers[@]}" --max-disk 24MiB
await prints OK redis-cli -p 7103 SET started full
check_full
stop 3
start 3 "${servers[@]}"
await prints OK redis-cli -p 7101 LISSOM WAIT 1000
