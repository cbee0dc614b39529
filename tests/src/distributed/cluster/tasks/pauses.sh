#!/usr/bin/env bash
# Writes of one key go on within a second while its leaders pause in turn.
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

start_three --timeout 2000
start 4
for n in 1 2 3 4; do await prints OK redis-cli -p "710$n" LISSOM WAIT 1000; done
python3 "$source_dir/tests/src/distributed/cluster/tasks/pauses.py" "$host" "${pid_of[1]}" "${pid_of[2]}" "${pid_of[3]}"
