#!/usr/bin/env bash
# A data centre is cut off until a spare has replaced its server. The eventual writes which that
# server has acknowledged meanwhile come back with --rejoin, whether or not it was told.
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

ask() { redis-cli -p "710$1" -n 1 "${@:2}"; }
# This machine's disk may be nearly full.
options=(--eventual-db 1 --enable-debug --replace-after 5s --scale-up-disk 100 --scale-up-load 100)
for n in 1 2 3; do
  start "$n" --servers "$host:7101,$host:7102,$host:7103" --partitions 64 --dc "dc$n" "${options[@]}"
done
await_ready 1 2 3
start 4 --join "$host:7101" --spare --dc dc1 "${options[@]}"
await prints '"spare": true' ask 3 LISSOM STATUS
await prints OK ask 3 LISSOM WAIT 1000

write_at_third() {  # write_at_third LEVEL COUNT PREFIX
  (($({ echo "LISSOM LEVEL R $1 W $1"; for_keys "$2" "SET $3& value"; } | ask 3 | grep -cx OK) == $2 + 1))
}
cut_off() {
  local n
  for n in 1 2 4; do await prints OK ask 3 DEBUG LINK "$n" DROP; done
}
rejoin_with() {  # rejoin_with SERVER PREFIX
  start 3 --rejoin "$1" "${options[@]}"
  await prints OK ask 3 LISSOM WAIT 1000
  await all_reply value 200 "GET $2&" -p 7101 -n 1
  expect 'Eventual keys handed over: ' cat server3.log
}

await write_at_third ALL 20 deleted
cut_off
await all_reply '[01]' 20 'DEL deleted&' -p 7101 -n 1
await grep -q 'spare server 4 replaces server 3' server{1,2}.log
await write_at_third LOCAL_QUORUM 200 told
# It ends as soon as one link works.
ask 3 DEBUG LINK 1 CLEAR >/dev/null || true
await grep -q '^lissomd: .*was replaced' server3.log
wait "${pid_of[3]}" || true
rejoin_with 3 told

cut_off
await ask 1 -e LISSOM REPLACE 5
await write_at_third 1 200 untold
stop 3 KILL
rejoin_with 5 untold

await all_reply 0 20 'EXISTS deleted&' -p 7103 -n 1
[[ $(echo server3.old*) == 'server3.old-1 server3.old-2' ]] || fail "there are $(echo server3.old*)"
