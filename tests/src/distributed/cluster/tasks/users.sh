#!/usr/bin/env bash
# A user is made, logs in with redis-cli, and is replaced while the server runs. Without TLS, no other
# server can join.
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

PASSWORD='purple urchins'
from_manual security.md users
printf 'users = users\nmemory = 64MiB\n' >lissomd.conf
start 1 --config lissomd.conf
await_ready 1
as_app() { REDISCLI_AUTH=$PASSWORD redis-cli -p 7101 --user app "$@"; }
expect NOAUTH redis-cli -p 7101 GET otter
await prints OK as_app SET otter fed
expect NOPERM as_app LISSOM LEAVE 1

lissomd --make-user app:read <<<"$PASSWORD" >users
kill -HUP "${pid_of[1]}"
await grep -q 'has read the users again' server1.log
expect NOPERM as_app SET otter hungry
await prints fed as_app GET otter

old=$PASSWORD
PASSWORD='green crabs'
from_manual security.md users
has_only_new_password() {
  await prints OK as_app SET otter full
  expect WRONGPASS redis-cli -p 7101 AUTH app "$old"
}
kill -HUP "${pid_of[1]}"
has_only_new_password
stop 1
start 1 --config lissomd.conf
has_only_new_password

start 2 --join "$host:7101" --weight 0
await grep -q 'only if their links require TLS' server2.log
expect TRYAGAIN redis-cli -p 7102 GET otter
expect 'require TLS' lissomd --dir server3 --listen "$host:7103" --users users --join "$host:7102"
[[ ! -e server3 ]] || fail "a rejected start has left a directory"
stop 1
start 1 --config lissomd.conf --trusted-network
await prints full redis-cli -p 7102 GET otter
stop 1
expect 'a cluster of several servers, but' timeout 60 lissomd --dir server1 --listen "$host:7101" --users users
stop 2
! grep -q -e "$old" -e "$PASSWORD" ./*.log users || fail "the password was written down"
