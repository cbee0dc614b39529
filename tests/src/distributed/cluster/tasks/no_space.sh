#!/usr/bin/env bash
# A leave is refused if the copies would not fit. Moves that cannot be refused stop before they fill
# a disk, and go on when there is space.
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

ask() { redis-cli -p "710$1" "${@:2}"; }
run() {  # run N [OPTION...]
  start "$1" --servers "$host:7101,$host:7102,$host:7103,$host:7104" --partitions 64 --order key "${@:2}"
}
set_sixteen() {  # set_sixteen FIRST
  local key
  for key in $(seq -f 'key%g' "$1" $(($1 + 15))); do
    printf '*3\r\n$%d\r\nSET\r\n$%d\r\n%s\r\n$%d\r\n' 3 ${#key} "$key" 100000
    head -c 100000 /dev/urandom
    printf '\r\n'
  done | ask 1 --pipe
}

keys=512
for n in 1 2 3 4; do run "$n"; done
await prints OK ask 1 LISSOM WAIT 1000
for ((key = 1; key <= keys; key += 16)); do await set_sixteen "$key"; done
await prints OK ask 1 LISSOM WAIT 1000
# Each server gets the limit of which its files are 93 %.
for n in 1 2 3 4; do
  stop "$n"
  bytes=$(cat "server$n"/[0-9]* | wc -c)
  run "$n" --max-disk $((bytes * 100 / 93))
done
for n in 1 2 3 4; do await prints "disk_nearly_full: the disk of server $n" ask 1 LISSOM STATUS TEXT; done

refusal='would not fit: the disk of server . is 9. % full with 48 partitions, and would be 1.. % full'
is_answered() { ask 1 LISSOM LEAVE 4 >reply && ! grep -q '^TRYAGAIN' reply; }
await is_answered
grep -q "$refusal" reply || fail "the leave got: $(cat reply)"

has_received_copies() { [[ $(ask 1 LISSOM STATUS TEXT) =~ "server $1 is 9"[4-9] ]]; }
stop 4 KILL
await ask 1 -e LISSOM REPLACE 4
for n in 1 2 3; do await has_received_copies "$n"; done
# A move that waits for space tries again every five seconds.
sleep 6
await all_reply 100000 "$keys" 'STRLEN key&' -p 7102
await all_reply OK 100 'SET small& value' -p 7103
! grep 'disk_full' server?.log || fail 'a move has filled a disk'

await all_reply '[01]' $((keys / 2)) 'DEL key&' -p 7101
await prints OK ask 1 LISSOM WAIT 1000
