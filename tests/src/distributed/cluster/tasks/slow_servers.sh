#!/usr/bin/env bash
# Slow links or disks raise an alarm, and writes keep half their rate while a majority is well.
#
#   tests/src/distributed/cluster/tasks/slow_servers.sh LISSOMD links|disks|reads
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

ask() { redis-cli -p "710$1" "${@:2}"; }
run() {  # run N
  start_with_faults "$1" --servers "$host:7101,$host:7102,$host:7103" --partitions 64 --dc "dc$1" \
    --enable-debug --memory 16MiB --order key
}
has_alarm() { prints "slow_server: the $1" ask 1 LISSOM STATUS TEXT; }

# Each client appends to other keys, with a pause, so that the processors do not limit the rate.
clients=12
client() {  # client NUMBER
  local key reply
  exec 3<>"/dev/tcp/$host/$((7101 + $1 % 2))"
  for ((key = $1; ; key += clients)); do
    printf 'APPEND key%d-%d x\r\n' $((key / 20 % 100)) $((key % 20 + 1)) >&3
    read -r reply <&3
    [[ $reply != :* ]] || echo >>written
    read -r -t 0.1 <&3 || true
  done
}
count_writes() {
  : >written
  sleep 3
  wc -l <written
}
start_clients() {
  local i
  await prints OK ask 3 LISSOM WAIT 1000
  for ((i = 0; i < clients; ++i)); do client "$i" & done
  await test -s written
  usual=$(count_writes)
}
has_half_the_rate() {
  local count
  count=$(count_writes)
  echo "$count writes instead of $usual" >>rates.log
  ((count > 0 && 2 * count >= usual))
}

for n in 1 2 3; do run "$n"; done
await_ready 1 2 3
case ${2:-} in
  links)
    start_clients
    for n in 1 2; do expect OK ask 3 DEBUG LINK "$n" DELAY 300; done
    await has_alarm 'links of server 3'
    await has_half_the_rate
    ;;
  disks)
    start_clients
    for n in 2 3; do expect OK ask "$n" DEBUG DISK 700; done
    for n in 2 3; do await has_alarm "disk of server $n"; done
    expect OK ask 2 DEBUG DISK 0
    await has_half_the_rate
    ;;
  reads)
    # The values are too many for the cache, and each has a block of its own.
    await prints OK ask 3 LISSOM WAIT 1000
    fill() { for_keys 20 "SETRANGE key$1-& 8000 x" | ask 1 --pipe; }
    for group in {0..99}; do await fill "$group"; done
    # More clients would queue so many reads that the worker seemed to hang, which is easier to notice.
    clients=2
    start_clients
    set_fault 3 reads 150
    await has_alarm 'disk of server 3'
    await has_half_the_rate
    ;;
  *) fail 'name a fault: links, disks or reads' ;;
esac
tail -n 1 rates.log
