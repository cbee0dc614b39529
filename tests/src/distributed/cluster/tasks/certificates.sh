#!/usr/bin/env bash
# A server warns of a certificate that expires soon, until it is renewed.
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

for days in 0 7301 1y; do
  expect 'from 1 to 7300' lissomd --make-certificates tls --names db1 --valid-days $days
done
expect 'needs --make-certificates' lissomd --dir server1 --valid-days 29
expect 'a new authority' lissomd --make-certificates tls --names "db1+$host" --valid-days 29
start 1 --partitions 64 --tls-dir tls/db1
await_ready 1
status() { redis-cli --tls --cacert tls/ca.crt -p 7101 LISSOM STATUS TEXT; }
alarm='ALARM certificate_expiring: a certificate in tls/db1/tls.crt expires on'
expect "$alarm" status
await grep -q "$alarm" server1.log

reload() { kill -HUP "${pid_of[1]}"; }
# On a machine without the authority, the recipe changes nothing.
mv tls/ca.* .
cp -r tls before
expect 'the authority of tls/db1.old/tls.crt is missing' from_manual security.md renew
diff -r before tls
mv ca.* tls
! prints authority from_manual security.md renew || fail "a renewal names an authority"
await grep -q 'has cleared: certificate_expiring' server1.log
[[ $(status) == *'is ready'* && $(status) != *ALARM* ]] || fail "the alarm stays"
stop 1
