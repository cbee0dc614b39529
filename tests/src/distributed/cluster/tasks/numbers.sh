#!/usr/bin/env bash
# A database number means the same keys on all servers: in a new cluster, after an upgrade, and after a restore.
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

ask() { redis-cli -p "710$1" -n "$2" "${@:3}"; }  # ask SERVER DATABASE COMMAND...
level_is() { prints "\"level\": $2" redis-cli -p "710$1" LISSOM STATUS; }
restore() { lissomd --dir "server$1" --listen "$host:710$1" --accept-loss --restore "${@:2}"; }

# Each database has its number as the value of a key.
fill() {  # fill SERVER DATABASE...
  local db
  for db in "${@:2}"; do await prints OK ask "$1" "$db" SET number "is $db."; done
}
check() {  # check SERVER DATABASE...
  local db
  for db in "${@:2}"; do await prints "is $db." ask "$1" "$db" GET number; done
}
is_strong() { await prints '(integer)' ask "$1" "$2" --no-raw INCR counter; }
is_eventual() { expect 'needs a strong database' ask "$1" "$2" INCR counter; }

# The log of a server that has stopped by itself has the reason.
has_stopped() {  # has_stopped SERVER TEXT
  await grep -q "^lissomd: .*$2" "server$1.log"
  ! wait "${pid_of[$1]}" || fail "server $1 has exited with 0"
}

# Without the option, all numbers are strong. A server that does not know its cluster yet selects none.
list=$host:7101,$host:7102,$host:7103
start 1 --servers "$list" --partitions 64
await prints TRYAGAIN redis-cli -p 7101 SELECT 1
start 2 --servers "$list" --partitions 64
start 3 --servers "$list" --partitions 64 --eventual-db 1
await prints 'server 3 has --eventual-db 1' redis-cli -p 7103 LISSOM STATUS
stop 3
start 3
await_ready 1 2 3
fill 1 {0..15}
check 3 {0..15}
for db in {0..15}; do is_strong 2 "$db"; done
expect 'out of range' redis-cli -p 7101 SELECT 16
expect 'has none' ask 1 1 LISSOM GET number
expect '"eventual_db": null' redis-cli -p 7101 LISSOM STATUS
expect 'no eventual database' redis-cli -p 7101 LISSOM STATUS TEXT
expect 'all are strong' redis-cli -p 7101 COMMAND DOCS SELECT
expect ' db=1 ' ask 1 1 CLIENT INFO
await prints OK redis-cli -p 7101 LISSOM WAIT 1000
await prints OK redis-cli -p 7101 LISSOM BACKUP strong
await prints OK redis-cli -p 7102 FLUSHALL
await prints '(integer) 0' ask 3 1 --no-raw DBSIZE
for n in 1 2 3; do stop "$n"; done
! restore 4 server*.backups/strong --keep-level 2>/dev/null || fail "a restore can hide database 1"
restore 4 server*.backups/strong >restore.log
start 4
await_ready 4
check 4 {0..15}
is_strong 4 1
await prints 'db1:keys=' redis-cli -p 7104 INFO keyspace
await prints OK redis-cli -p 7104 FLUSHALL
expect '(integer) 0' ask 4 1 --no-raw DBSIZE
stop 4
rm -r server[1-4] server*.backups

# The cluster stores the number.
start 1 --partitions 64 --eventual-db 5
await_ready 1
fill 1 0 1 5
start 2 --join "$host:7101" --weight 0 --eventual-db 1
has_stopped 2 'the eventual database is number 5'
! prints '"number": 2' redis-cli -p 7101 LISSOM STATUS || fail "the rejected server is in the map"
start 2 --join "$host:7101" --weight 0
await_ready 2
check 2 0 1 5
is_eventual 2 5
expect '"eventual_db": 5' redis-cli -p 7102 LISSOM STATUS
expect 'eventual database 5' redis-cli -p 7102 LISSOM STATUS TEXT
is_strong 2 1
for n in 1 2; do stop "$n"; done
start 1 --eventual-db 6
has_stopped 1 'the eventual database is number 5'
expect 'is number 5' restore 4 server1 --eventual-db 6
restore 4 server1 >restore.log
start 4
await_ready 4
check 4 0 1 5
is_eventual 4 5
stop 4
rm -r server[124]

# A backup of 0.6.0 stores no number, and neither does the cluster that is restored from it.
cp -r "$source_dir/tests/testdata/released/cluster-5/backup" old
for n in 1 2 3; do restore "$n" old/server* --servers "$list" --restore-id old >restore.log; done
start 1  # Its operator has forgotten the option.
for n in 2 3; do start "$n" --eventual-db 5; done
await grep -q 'different values of --eventual-db' server1.log
fill 2 0 5
await prints OK redis-cli -p 7102 LISSOM WAIT 1000
for n in 1 2 3; do stop "$n"; done
restore 4 server1 server2 server3 >restore.log
start 1
for n in 2 3 4; do start "$n" --eventual-db 5; done
await grep -q 'different values of --eventual-db' server1.log
level_is 1 5 || fail "the level has risen although the servers disagree"
stop 1
start 1 --eventual-db 5
for n in 1 4; do
  await level_is "$n" 6
  stop "$n"
  start "$n"
  await_ready "$n"
  check "$n" 0 5
  is_eventual "$n" 5
  is_strong "$n" 1
done
