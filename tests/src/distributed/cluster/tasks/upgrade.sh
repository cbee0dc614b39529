#!/usr/bin/env bash
# Three servers are upgraded in turn while clients write, and no acknowledged write may be
# missing in the end.
#
#   tests/src/distributed/cluster/tasks/upgrade.sh LISSOMD [LISSOMD_OF_THE_PREVIOUS_RELEASE]
#
# The old program also joins the mixed cluster. If it lacks the highest feature level, the level
# rises after the last upgrade, and the old program is then rejected.
#
# ctest gives no old program, so the new one stands for it. That tests the manual's commands, but
# not that two releases understand each other. tests/releases/check.sh runs this script with the
# real releases, and numbers.sh tests a rise of the level without them.
old=(lissomd)
has_old=0 pause=0.1 writers=1
if (($# > 1)); then
  old=("$(readlink -f -- "$2")")
  has_old=1 pause=0.01 writers=3
fi
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"
servers=$host:7101,$host:7102,$host:7103

# The manual waits a second between attempts.
sleep() { command sleep "${1/#1/0.1}"; }

start_old() {  # start_old N OPTION...
  "${old[@]}" --dir "server$1" --listen "$host:710$1" "${@:2}" 2>"server$1.log" &
  pid_of[$1]=$!
}

upgrade() {  # upgrade N
  # shellcheck disable=SC2034  # The manual's block uses them.
  local n=$1 options="--servers $servers"
  stop "$n"
  from_manual operating.md upgrade 2>>upgrade.log
  pid_of[$n]=$!
}

write() {  # write NAME
  local i count
  for ((i = 0; ; ++i)); do
    [[ ! -e enough ]] || return 0
    if prints OK redis-cli -p $((7101 + i % 3)) SET "$1:$i" "$i"; then echo "$1:$i" >>keys; fi
    count=$(redis-cli -p $((7101 + (i + 1) % 3)) INCR counter 2>&1) || true
    if [[ $count =~ ^[0-9]+$ ]]; then echo "$count" >>counts; fi
    sleep "$pause"
  done
}

has_lines() { (($(wc -l <"$1") >= $2)); }
await_writes() { await has_lines counts $(($(wc -l <counts) + 2 * writers ** 3)); }
status_of() { redis-cli -p "710$1" LISSOM STATUS | tr -d ' \n'; }
has_keys() { [[ $(sed 's/^/GET /' keys | redis-cli -p "710$1") == "$(cut -d: -f2 keys)" ]]; }

has_counted() {
  local highest
  highest=$(sort -n counts | tail -n 1)
  [ "$(redis-cli -p "710$1" GET counter)" -ge "$highest" ]
}

join_with_the_old_program() {
  start_old 5 --join "$host:7102"
  await prints OK redis-cli -p 7105 LISSOM WAIT 1000
  await_writes
  await has_counted 5
  stop 5
  start 5
  await prints OK redis-cli -p 7105 LISSOM WAIT 1000
}

upgrade_in_turn() {
  upgrade 2
  await_writes
  if ((rises)); then await prints '"level_held_back_by":[1,3]' status_of 2; fi
  upgrade 3
  await_writes
  if ((rises)); then await prints '"level_held_back_by":[1]' status_of 2; fi

  if ((has_old)); then join_with_the_old_program; fi
  if ((rises)); then expect '"level":5' status_of 3; fi
  upgrade 1
}

expect_the_old_program_to_be_rejected() {
  stop 3
  expect 'newer lissom' "${old[@]}" --dir server3 --listen "$host:7103"
  start 3
  start_old 4 --join "$host:7101"
  await grep -q 'written by a later version' server4.log
  stop 4
  start 4 --join "$host:7101"
  await prints OK redis-cli -p 7104 LISSOM WAIT 1000
  await_writes
}

for n in 1 2 3; do start_old "$n" --servers "$servers" --partitions 64 --eventual-db 1; done
await_ready 1 2 3
rises=1
if prints '"level":6' status_of 1; then rises=0; fi
await prints OK redis-cli -p 7101 -n 1 SET cart mussels
touch keys counts
writing=()
for ((w = 0; w < writers; ++w)); do
  write "writer$w" &
  writing+=($!)
done
await_writes

upgrade_in_turn
for n in 1 2 3; do await prints '"level":6' status_of "$n"; done
await_writes
if ((rises)); then expect_the_old_program_to_be_rejected; fi

touch enough
wait "${writing[@]}"
[[ -z $(sort counts | uniq -d) ]] || fail "two increments got the same count"
for n in 1 2 3; do
  await has_keys "$n"
  await has_counted "$n"
  await prints mussels redis-cli -p "710$n" -n 1 LISSOM GET cart
done
echo "$(wc -l <keys) keys and $(wc -l <counts) increments were acknowledged; 0 are lost"
