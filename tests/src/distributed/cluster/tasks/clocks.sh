#!/usr/bin/env bash
# The first of two servers that starts alone goes by its clock, so no key expires late. None expires
# early if that clock is a day behind, or if a server's machine sleeps for a day.
#
#   tests/src/distributed/cluster/tasks/clocks.sh LISSOMD behind|ahead|right|sleep
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

day=86400
ask() { redis-cli -p "710$1" "${@:2}"; }
set_keys() { await all_reply OK 20 'SET key& value EX 3600' -p "710$1"; }
has_time() {  # has_time N OFFSET
  local error=$(($(ask "$1" TIME | sed -n 1p) - EPOCHSECONDS - $2))
  ((error > -60 && error < 60))
}
expect_keys() {  # expect_keys N OFFSET
  await has_time "$1" "$2"
  await all_reply '3[0-6][0-9][0-9]' 20 'TTL key&' -p "710$1"
}

start_two() {
  start 1 --partitions 64
  await_ready 1
  start 2 --join "$host:7101"
  await prints OK ask 2 LISSOM WAIT 1000
}
restart_first_alone() {  # restart_first_alone OFFSET
  stop 2
  stop 1
  set_fault 1 clock "$1"
  start_with_faults 1
  await prints OK ask 1 SET lasting value
  # The server waits a second for other clocks before it turns to its own.
  sleep 3
}
second_returns() {
  await prints 'ALARM wrong_clock' ask 1 LISSOM STATUS TEXT
  start 2
  for n in 1 2; do expect_keys "$n" 0; done
  await prints OK ask 1 LISSOM WAIT 1000
}

case ${2:-} in
  behind)
    start_two
    restart_first_alone -$day
    set_fault 1 clock 0
    set_keys 1
    second_returns
    ;;
  ahead)
    start_two
    await all_reply OK 20 'SET session& value EX 3600' -p 7101
    await prints OK ask 1 SET long value EX $((2 * day))
    # To the server this looks like a reboot after a day.
    restart_first_alone $day
    all_reply 0 20 'EXPIRE session& 3600' -p 7101 || fail "an expired key is revived"
    expect value ask 1 GET long
    await prints 'ALARM wrong_clock' ask 1 LISSOM STATUS TEXT
    set_fault 1 clock 0
    await has_time 1 0
    set_keys 1
    second_returns
    ;;
  right)
    start_two
    await prints OK ask 1 SET short value EX 35
    stop 2
    stop 1
    sleep 40
    start 1
    await prints OK ask 1 SET lasting value
    sleep 3
    [[ $(ask 1 EXISTS short) == 0 ]] || fail "an expired key is served"
    ;;
  sleep)
    for n in 1 2 3; do
      start_with_faults "$n" --servers "$host:7101,$host:7102,$host:7103" --partitions 64 --eventual-db 1 \
        --order key
    done
    await prints OK ask 3 LISSOM WAIT 1000
    # While server 3 sleeps a day passes, but not on its monotonic clock.
    kill -STOP "${pid_of[3]}"
    for n in 1 2 3; do set_fault "$n" clock $day; done
    for n in 1 2; do await has_time "$n" $day; done
    # These writes are the first that it sees.
    exec 3<>"/dev/tcp/$host/7103"
    { echo 'SELECT 1'; for_keys 20 'SET key& value EX 3600'; } >&3
    kill -CONT "${pid_of[3]}"
    mapfile -t -n 21 replies <&3
    await has_time 3 $day
    for key in {1..20}; do
      [[ ${replies[key]} == +OK* ]] || await prints OK ask 3 -n 1 SET "key$key" value EX 3600
    done
    await all_reply value 20 'GET key&' -p 7101 -n 1
    set_keys 3
    for n in 1 2 3; do expect_keys "$n" $day; done
    ;;
  *) fail 'name a case: behind, ahead, right or sleep' ;;
esac
