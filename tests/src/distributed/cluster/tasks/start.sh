#!/usr/bin/env bash
# Three servers are started by name, with TLS and a password, and watched through HTTP.
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

# The name is localhost, so this test needs ports of its own instead of an address. They
# begin with $ports, the next number, or $ports + 1000.
is_in_use() {
  local port
  for port in {$1,$(($1 + 1)),$(($1 + 1000))}{1,2,3,4}; do
    ! grep -qs ":$(printf %04X "$port") " /proc/net/tcp{,6} || return 0
  done
  return 1
}
ports=$((1100 + $$ % 500 * 2))
while is_in_use $ports; do ports=$((1100 + RANDOM % 500 * 2)); done
mkdir -p manual/docs/cluster
# With few partitions the data move sooner.
sed -e 's/--servers localhost/--partitions 64 &/' \
  -e "s/\\b710/$ports/g; s/\\b910/$((ports + 1))/g; s/sleep 1/pause/" \
  "$source_dir/docs/cluster/start.md" >manual/docs/cluster/start.md
conf=$source_dir/cmake/debian/lissomd.conf
source_dir=$PWD/manual host=127.0.0.1
pause() {
  ((SECONDS < 200)) || fail "a server does not get ready"
  sleep 0.2
}
export no_proxy='*'

# A call of the manual may time out on a slow machine. The checks below repeat it.
from_manual start.md secrets
from_manual start.md three
ask() { redis-cli --tls --cacert certificates/ca.crt -p "$ports$1" "${@:2}"; }
await prints OK ask 1 SET otter 'eats urchins'
await prints 'eats urchins' ask 3 GET otter
expect '"localhost:' ask 2 LISSOM STATUS
# Client libraries release their locks with a script.
await prints 'eats urchins' ask 2 EVAL "return redis.call('get', KEYS[1])" 1 otter
expect 'unknown command' ask 1 SWIM
expect errorstat_ERR:count=1 ask 1 INFO errorstats

url=https://localhost:$((ports + 1))1
get() { curl -si --cacert certificates/ca.crt "$url$1" "${@:2}"; }
as_user() { get "$@" -u "default:$REDISCLI_AUTH"; }
await prints '200 OK' get /live
await prints '401 Unauthorized' get /metrics
await prints '401 Unauthorized' get / -u default:wrong
await prints '405 Method Not Allowed' as_user / -X DELETE
await prints '3 of 3' as_user /
for line in 'lissom_servers_wanted ' 'lissom_servers{state="up"} 3' \
  'lissom_errors_total{kind="ERR"} 1' 'lissom_commands_total{command="set"} ' \
  'lissom_load_ratio ' 'lissom_certificate_expiry_timestamp_seconds '; do
  await prints $'\n'"$line" as_user /metrics
done
! curl -sf "http${url#https}/live" || fail "HTTP answers without TLS"
! grep -qF -- "$REDISCLI_AUTH" ./*.log users || fail "the password was written down"

from_manual start.md fourth
await ask 4 -e LISSOM LEAVE 2
await grep -q 'has left' server2.log
await prints 'eats urchins' ask 4 GET otter

# A second time the example ends with the reason.
for job in $(jobs -p); do kill "$job" 2>/dev/null || true; done
wait
for n in 1 2 3; do mv "server$n.log" "first$n.log"; done
from_manual start.md three >again 2>&1 || true
expect 'server 2 has left the cluster' cat again
for job in $(jobs -p); do kill "$job" 2>/dev/null || true; done
wait

# The package's configuration is valid with all its examples, for a founder. The server
# gets as far as its directory, whose parent is missing.
sed -E '/^#(join|spare)/d; s/^#([a-z])/\1/' "$conf" >lissomd.conf
expect missing/db lissomd --config lissomd.conf --dir missing/db --users users \
  --tls-dir certificates/db1 --listen "127.0.0.1:${ports}4" --http 127.0.0.1:0 \
  --advertise "localhost:${ports}4" --servers "localhost:${ports}4"
