#!/usr/bin/env bash
# Within a minute of a rolling restart, each server leads at least half its share again.
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

leads_half_its_share() {  # leads_half_its_share N
  redis-cli -p "710$1" CLUSTER NODES | awk '/myself/ {
    for (i = 9; i <= NF; ++i) { split($i, range, "-"); slots += range[2] - range[1] + 1 }
  } END { exit slots < 16384 / 6 }'
}
all_lead() { leads_half_its_share 1 && leads_half_its_share 2 && leads_half_its_share 3; }

start_three --redirect
write_keys 1 300
for n in 1 2 3; do
  stop "$n"
  start "$n" --redirect
  await prints OK redis-cli -p "710$n" LISSOM WAIT 1000
  write_keys "$n" 300
done
end=$((SECONDS + 60))
until all_lead; do
  ((SECONDS < end)) || fail "the leads have not returned: $(redis-cli -p 7103 CLUSTER NODES)"
  sleep 1
done
