#!/usr/bin/env bash
# A cluster changes to TLS server by server, gets a new authority while it runs, and
# refuses a server that has only the old one, also after a later renewal.
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

list=$host:7101,$host:7102,$host:7103
count=0
# Each server can reach a majority, and all earlier writes are there.
check() {  # check [OPTION OF redis-cli...]
  local n
  for n in 1 2 3; do
    await prints OK redis-cli "$@" -p "710$n" SET "key$((++count))" fed
    await prints fed redis-cli "$@" -p "710$n" GET key1
  done
}
restart_all() {  # restart_all [OPTION...]
  local n
  for n in 1 2 3; do
    stop "$n"
    start "$n" --servers "$list" --tls-dir "tls/db$n" --allow-plain-clients "$@"
    await_ready "$n"
    check
  done
}
has_reloaded() { (($(grep -c 'has read the certificates' "server$1.log") == $2)); }
reloads=0
# The manual's `reload` sends SIGHUP to all servers.
reload() {
  local n
  ((++reloads))
  kill -HUP "${pid_of[@]}"
  for n in 1 2 3; do await has_reloaded "$n" "$reloads"; done
}

start_three --sync always
check
from_manual security.md certificates >/dev/null
restart_all --allow-plain-links
restart_all
check --tls --cacert tls/ca.crt

lissomd --make-certificates tls --names db4 >/dev/null
check_new_authority() {
  check --tls --cacert tls/ca.crt
  expect 'verify failed' redis-cli --tls --cacert withdrawn.crt -p 7101 PING
}
for _ in 1 2; do
  cp tls/ca.crt withdrawn.crt
  from_manual security.md authority >/dev/null
  check_new_authority
  from_manual security.md renew >/dev/null
  check_new_authority
done

start 4 --join "$host:7101" --tls-dir tls/db4
await grep -q 'is from an authority that is not in ca.crt' server4.log
await prints 'requires TLS' redis-cli -p 7104 PING
stop 4
rm -r tls/db4
lissomd --make-certificates tls --names db4 >/dev/null
start 4 --join "$host:7101" --tls-dir tls/db4 --weight 0
await prints fed redis-cli --tls --cacert tls/ca.crt -p 7104 GET "key$count"
for n in 1 2 3 4; do stop "$n"; done
