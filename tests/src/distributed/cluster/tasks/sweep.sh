#!/usr/bin/env bash
# The space of deleted keys comes back without a restart. For other sizes:
#
#   KEYS=1000000 SERVERS=1 PARTITIONS=16384 tests/src/distributed/cluster/tasks/sweep.sh LISSOMD
#
# A quarter of the keys are in the eventual database.
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"
keys=${KEYS:-400}
servers=${SERVERS:-3}
value_bytes=$((keys < 50000 ? 16000 : 100))

list=
for ((n = 1; n <= servers; n++)); do list+=${list:+,}$host:710$n; done
for ((n = 1; n <= servers; n++)); do
  start "$n" --servers "$list" --partitions "${PARTITIONS:-64}" --sync second --timeout 60000 \
    --order key --eventual-db 1
done
await prints OK redis-cli -p 7101 LISSOM WAIT 1000
await prints OK redis-cli -p 7101 LISSOM SWEEP

# A call that fails is harmless here, so this is repeated until none does.
for_all_keys() {  # for_all_keys SET|DEL
  awk -v verb="$1" -v keys="$keys" -v bytes="$value_bytes" 'BEGIN {
    while (length(noise) < 2 * bytes + 100000) noise = noise sprintf("%08x", rand() * 2^31)
    for (i = 0; i < keys; i++) {
      if (i == keys - int(keys / 4)) printf "SELECT 1\r\n"
      value = verb == "SET" ? " " substr(noise, 1 + int(rand() * 100000), bytes) : ""
      printf "%s key:%d%s\r\n", verb, i, value
    }
  }' | redis-cli -p 7101 --pipe --pipe-timeout 0
}
# du fails if a file is deleted while it counts.
kibibytes() { { du -sck server[0-9] 2>/dev/null || true; } | tail -n 1 | cut -f 1; }
sweep_until_small() {
  prints OK from_manual operating.md sweep && (($(kibibytes) * 20 < full))
}

await for_all_keys SET
await prints OK redis-cli -p 7101 SET otter urchins
full=$(kibibytes)
await for_all_keys DEL
echo "written: $full KiB; deleted: $(kibibytes) KiB"
began=$SECONDS
await sweep_until_small
echo "swept: $(kibibytes) KiB, in $((SECONDS - began)) s"
await grep -q 'a sweep has' server*.log
grep -h 'a sweep has' server*.log
await prints urchins redis-cli -p "710$servers" GET otter
await prints '(nil)' redis-cli -p "710$servers" --no-raw GET key:1
