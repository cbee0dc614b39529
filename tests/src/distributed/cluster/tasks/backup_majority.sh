#!/usr/bin/env bash
# Backups while a router is down, and then a server with data.
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

back_up() { rm -rf server*.backups && prints "$1" "${@:2}"; }

start_three --sync always
await prints '"level": 6' redis-cli -p 7101 LISSOM STATUS
start 4 --join "$host:7101" --weight 0
await_ready 4
await prints OK redis-cli -p 7101 SET heron fish
await prints OK redis-cli -p 7101 LISSOM WAIT 1000
stop 3 KILL
stop 4 KILL
await prints OK redis-cli -p 7101 SET otter urchins
await prints '(integer)' redis-cli --no-raw -p 7102 DEL heron
await prints 'server 4 is down' redis-cli -p 7101 LISSOM STATUS
await prints 'To back up without it, add MAJORITY' redis-cli -p 7101 LISSOM BACKUP monday
await back_up 'OK, but without server 3: writes to the eventual database may be missing' \
  from_manual operating.md backup-majority

restore=(lissomd --dir server5 --listen "$host:7105" --restore server*.backups/tuesday)
expect 'The part of server 3 is missing. Every partition has a majority' "${restore[@]}"
expect 'Only writes to the eventual database may be missing' "${restore[@]}" --accept-loss
start 5
await prints urchins redis-cli -p 7105 GET otter
expect '(nil)' redis-cli --no-raw -p 7105 GET heron

# Without the router alone, a backup is complete.
start 3
await back_up OK redis-cli -p 7101 LISSOM BACKUP monday
expect 'Restored 1 strong' lissomd --dir server6 --restore server*.backups/monday
