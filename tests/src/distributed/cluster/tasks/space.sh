#!/usr/bin/env bash
# The space of keys that have expired, moved away or were flushed comes back. For other sizes:
#
#   KEYS=1000000 tests/src/distributed/cluster/tasks/space.sh LISSOMD
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"
keys=${KEYS:-1000}
value_bytes=$((keys < 50000 ? 12000 : 100))

set_all() {  # set_all PORT [OPTIONS]
  awk -v options="${2:-}" -v keys="$keys" -v bytes="$value_bytes" 'BEGIN {
    for (i = 0; i < 8000; i++) noise = noise sprintf("%08x", rand() * 2^31)
    for (i = 0; i < keys; i++) {
      printf "SET key:%d %s %s\r\n", i, substr(noise, 1 + int(rand() * 50000), bytes), options
    }
  }' | redis-cli -p "$1" --pipe --pipe-timeout 0
}
# du fails if a file is deleted while it counts.
kibibytes() { { du -sk --apparent-size "server$1" 2>/dev/null || true; } | cut -f 1; }
is_below() { (($(kibibytes "$1") * 100 < full * $2)); }  # is_below N PERCENT
# A database without any write would free the space after a minute.
writes_and_is_below() { redis-cli -p "710$1" INCR counter && is_below "$@"; }
full=$((keys * value_bytes / 1024))

start 1 --partitions 64 --copies 1 --sync second --timeout 60000
start 3 --partitions 64 --sync second --timeout 60000
await_ready 1 3
await set_all 7101
await set_all 7103 "PX $((keys / 50 + 500))"
echo "written: $(kibibytes 1) and $(kibibytes 3) KiB"
start 2 --join "$host:7101" --weight 3 --sync second
await writes_and_is_below 3 10
echo "expired: $(kibibytes 3) KiB, after $SECONDS s"
await is_below 1 50
echo "three quarters have moved: $(kibibytes 1) KiB, after $SECONDS s"

# LISSOM SWEEP does not wait for the deletes to end.
await set_all 7103
seq -f 'DEL key:%.0f' 0 $((keys - 1)) | redis-cli -p 7103 --pipe --pipe-timeout 0
await prints OK redis-cli -p 7103 LISSOM SWEEP
is_below 3 10 || fail "$(kibibytes 3) KiB are left after the sweep"

await set_all 7103
expect OK redis-cli -p 7103 FLUSHALL
await writes_and_is_below 3 10
echo "flushed: $(kibibytes 3) KiB, after $SECONDS s"
