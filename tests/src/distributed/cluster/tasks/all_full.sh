#!/usr/bin/env bash
# When all disks are full, reads and deletes go on, and writes resume by themselves. The servers have
# --max-disk, or each a small tmpfs, which needs a mount namespace:
#
#   unshare -m tests/src/distributed/cluster/tasks/all_full.sh LISSOMD tmpfs
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

limit=(--max-disk 12MiB)
if [[ ${2:-} == tmpfs ]]; then
  limit=()
  unmount() {
    local status=$?
    umount -l server{1,2,3}
    return "$status"
  }
  trap 'unmount && :; clean_up' EXIT
  for n in 1 2 3; do
    mkdir "server$n"
    mount -t tmpfs -o size=64m tmpfs "server$n"
  done
fi
start_three "${limit[@]}"
await prints OK redis-cli -p 7101 LISSOM WAIT 1000

keys=0
set_next() {
  [[ $(head -c 200000 /dev/urandom | redis-cli -p $((7101 + keys % 3)) -x SET "key$keys" | tee reply) == OK ]] && ((++keys))
}
is_refused() {
  while set_next; do ((keys < 1000)) || fail "the disks do not fill"; done
  grep -q 'TRYAGAIN nothing was written: the disk of server . is full' reply
}

await prints 2 redis-cli -p 7101 HSET otter eats urchins lives sea
await is_refused
((keys > 40)) || fail "only $keys keys fit"
for n in 1 2 3; do
  for key in 0 $((keys - 1)); do await prints 200000 redis-cli -p "710$n" STRLEN "key$key"; done
done
await prints OK redis-cli -p 7102 EVAL "redis.call('HDEL', KEYS[1], 'eats') return 'OK'" 1 otter
await prints '1) "lives"' redis-cli --no-raw -p 7103 HKEYS otter
read_behind_a_put() {
  is_refused || return
  printf 'APPEND key0 more\r\nSTRLEN key0\r\n' | { redis-cli -p 7101 --pipe 2>&1 || true; } | grep -q 'errors: 1, replies: 2'
}
await read_behind_a_put

is_deleted() { [[ $(redis-cli -p 7102 DEL "$1") == [01] ]]; }
for ((key = 0; key < keys / 4; ++key)); do await is_deleted "key$key"; done
await set_next

await is_refused
await prints OK redis-cli -p 7103 FLUSHALL
await set_next
await prints OK redis-cli -p 7101 LISSOM WAIT 1000
! grep 'could not write' server?.log || fail "a worker has restarted"
