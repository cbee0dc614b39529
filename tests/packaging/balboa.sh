#!/usr/bin/env bash
# Runs Debian's balboa, a database of DNS observations that was built for RocksDB, on
# RocksDB and on lissom. It must give the same answers: at once, after a restart, and
# after `lissom import` of its old data.
#
#   balboa.sh LIBRARY_FOLDER CLI WORKDIR
#
# It needs root. Its packages are only unpacked, because they would start services. The
# servers listen on all addresses, so they run in a network namespace of their own.
set -euo pipefail
library=$(readlink -f -- "$1/liblissom-rocksdb.so.1")
cli=$(readlink -f -- "$2")
work=$(readlink -m -- "$3")

if [[ ${4:-} != inside ]]; then
  rm -rf "$work" && mkdir -p "$work"
  (cd "$work" && apt-get -qq download balboa balboa-backend-rocksdb 2>/dev/null)
  for package in "$work"/*.deb; do dpkg-deb -x "$package" "$work"; done
  exec unshare -n "${BASH_SOURCE[0]}" "$@" inside
fi
ip link set lo up
cd "$work"
mkdir links
ln -s "$library" "links/$(readelf -d usr/bin/balboa-rocksdb | grep -o 'librocksdb[.a-z0-9]*')"
cat >feeders.yaml <<'TEXT'
feeder:
  - {name: input, type: http, listen_host: 127.0.0.1, listen_port: 8081, input_format: fever_aggregate}
TEXT
servers=()

fail() {
  echo "balboa: $*; see $work" >&2
  exit 1
}

until_true() {
  local tries
  for ((tries = 0; tries < 600; ++tries)); do
    ! "$@" || return 0
    sleep 0.1
  done
  fail "this did not come true: $*"
}
listens() { [[ -n $(ss -Hltn "sport = $1") ]]; }

start() {  # start DIRECTORY [LIBRARY_PATH]
  LD_LIBRARY_PATH=${2:-} prlimit --as=$((8 << 30)) usr/bin/balboa-rocksdb -R -d "$1" 2>>backend.log &
  servers=($!)
  until_true listens 4242
  usr/bin/balboa serve -l frontend.log >>output.log 2>&1 &
  servers=($! "${servers[@]}")
  until_true listens 8080
  until_true listens 8081
}

stop() {
  local server
  for server in "${servers[@]}"; do
    kill "$server"
    wait "$server" || true
  done
  servers=()
}
trap stop EXIT

ask() {  # ask ARGUMENTS_OF_THE_QUERY
  jq -n --arg query "query { entries($1, limit: 9999) { rrname rrtype rdata sensor_id count
    time_first time_last } }" '{$query}' | curl -fsS -d @- http://127.0.0.1:8080/query |
    jq -c '.data.entries // [] | sort | .[]'
}

# A day's observations of 200 names. Later days repeat them, so that they are merged.
observe() {  # observe DAY
  jq -n --argjson day "$1" '{
    timestamp_start: "2026-01-0\($day)T00:00:00Z", timestamp_end: "2026-01-0\($day)T12:00:00Z",
    dns: [range(200) | {key: "host\(.).example", value: {rdata: [{answering_host: "192.0.2.1",
      rrtype: "A", rdata: "198.51.100.\(. % 7)", rcode: "NOERROR", count: $day}]}}] | from_entries}' |
    curl -fsS -H 'X-Sensor-ID: sensor' -d @- http://127.0.0.1:8081/submit
  until_true has_counted $((200 * $1 * ($1 + 1) / 2))
}
by_address() { for i in {0..7}; do ask "rdata: \"198.51.100.$i\""; done; }
has_counted() { [[ $(by_address | jq -s 'map(.count) | add') == "$1" ]]; }
answers() {
  by_address
  for i in 1 19 199 200; do ask "rrname: \"host$i.example\""; done
}

run() {  # run NAME [LIBRARY_PATH]
  start "$@"
  observe 1
  observe 2
  answers >"$1.first"
  stop
  start "$@"
  observe 3
  answers >"$1.second"
  stop
}

run rocksdb
run lissom "$work/links"
grep -q lissom lissom/OPTIONS || fail "it has not used lissom"
for answers in first second; do
  cmp "rocksdb.$answers" "lissom.$answers" || fail "the answers differ"
done

# The import cannot call balboa's merge operator. A restart makes RocksDB merge the rest.
start rocksdb
stop
"$cli" import imported rocksdb >import.log 2>&1 || fail "the import has failed"
start imported "$work/links"
answers | cmp - rocksdb.second || fail "the answers differ after the import"
echo "balboa: $(wc -l <rocksdb.second) answers are the same on lissom, also after an import"
