#!/bin/bash
# redis-py and node-redis work with one server and with three, also in their cluster modes.
# The checks are in clients.py and clients.js. `./dev install test` installs both libraries.
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/lib.sh"
tools=$source_dir/build/tools

# check MODE N... runs both clients with these servers. If there are several, clients.py
# ends by killing one.
check() {
  local mode=$1 n programs=$source_dir/tests/src/distributed/cluster/tasks
  local -a servers=()
  for n in "${@:2}"; do servers+=("710$n:${pid_of[$n]}"); done
  NODE_PATH=$tools/node_modules node "$programs/clients.js" "$mode" "$host" "710$2" ||
    fail "node-redis failed in $mode mode"
  "$tools/bin/python3" "$programs/clients.py" "$mode" "$host" "${servers[@]}" ||
    fail "redis-py failed in $mode mode"
}

start 4 --timeout 10000
await_ready 4
check plain 4
stop 4

start_three --timeout 10000
check plain 1 2 3
kill -KILL "${pid_of[1]}" "${pid_of[2]}" "${pid_of[3]}" 2>/dev/null || true
wait
rm -r server[123]

start_three --timeout 10000 --redirect
check cluster 1 2 3
