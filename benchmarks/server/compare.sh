#!/usr/bin/env bash
# Measures lissomd beside Valkey, Kvrocks and etcd. The servers take turns in each
# round, and a ratio is the median of the rounds' ratios. benchmarks/README.md has
# the method.
#
#   compare.sh LISSOMD DIRECTORY [--peers=PREFIX] [--rounds=N] [--percent=P] [PART...]
#
# PREFIX/bin, or else the PATH, has valkey-server, kvrocks and etcd. Without Valkey
# it runs Debian's Redis, and it leaves the other missing peers out. --percent
# scales the number of calls. The parts are one, hash, three, order and large.
set -euo pipefail

lissomd=$1
directory=$2/server-$$
shift 2
rounds=5 percent=100 parts=()
for argument; do
  case $argument in
    --peers=*) PATH=$PATH:${argument#*=}/bin ;;
    --rounds=[1-9]*) rounds=${argument#*=} ;;
    --percent=[1-9]*) percent=${argument#*=} ;;
    one | hash | three | order | large) parts+=("$argument") ;;
    *)
      echo "compare.sh does not know '$argument'" >&2
      exit 2
      ;;
  esac
done
((${#parts[@]})) || parts=(one hash three order large)

host=127.$((1 + $$ / 65536 % 250)).$(($$ / 256 % 256)).$((1 + $$ % 254))
results=$directory/results
declare -A pid_of=() port_of=()
mkdir -p "$directory"
trap 'stop_all; rm -rf "$directory"' EXIT

# --- Servers -----------------------------------------------------------------

start() {  # start NAME PORT COMMAND...
  local name=$1
  port_of[$name]=$2
  shift 2
  (
    ulimit -d $((4 << 20))  # KiB of memory.
    exec "$@"
  ) >"$directory/$name.log" 2>&1 &
  pid_of[$name]=$!
}

stop_all() {
  local name
  for name in "${!pid_of[@]}"; do
    kill -9 "${pid_of[$name]}" || true
    wait "${pid_of[$name]}" || true
    rm -rf "${directory:?}/$name"
  done 2>/dev/null
  pid_of=()
}

await() {  # await NAME COMMAND...: until the command prints OK.
  local name=$1 try
  shift
  for ((try = 0; try < 600; ++try)); do
    [[ $("$@" 2>/dev/null) != *OK* ]] || return 0
    sleep 0.1
  done
  cat "$directory/$name.log" >&2
  echo "compare.sh: $name does not answer" >&2
  exit 1
}

await_keys() { await "$1" redis-cli -h "$host" -p "${port_of[$1]}" set ready 1; }

start_lissomd() {  # start_lissomd NAME PORT [FLAG...]
  start "$1" "$2" "$lissomd" --dir "$directory/$1" --listen "$host:$2" "${@:3}"
}

start_valkey_or_redis() {  # Sets `peer` to its name.
  local program=valkey-server
  peer=valkey
  if ! command -v "$program" >/dev/null; then
    peer=redis program=$directory/redis-server
    ln -sf "$(command -v redis-check-rdb)" "$program"  # The name makes it a server.
  fi
  mkdir "$directory/$peer"
  start "$peer" 7102 "$program" --bind "$host" --port 7102 --dir "$directory/$peer" \
    --save '' --appendonly yes --appendfsync everysec --maxmemory 2gb --protected-mode no
}

start_etcd() {
  local i members=
  for i in 1 2 3; do members+=${members:+,}etcd$i=http://$host:721$i; done
  for i in 1 2 3; do
    start "etcd$i" "720$i" etcd --name "etcd$i" --data-dir "$directory/etcd$i" \
      --listen-client-urls "http://$host:720$i" --advertise-client-urls "http://$host:720$i" \
      --listen-peer-urls "http://$host:721$i" --initial-advertise-peer-urls "http://$host:721$i" \
      --initial-cluster "$members"
  done
  await etcd1 etcdctl --endpoints "http://$host:7201" put ready 1
}

# --- Measuring ---------------------------------------------------------------

note() { printf '%s\t%s\t%s\n' "$@" >>"$results"; }  # note ROW COLUMN VALUE

# The processor time of a server, in microseconds.
busy() {
  awk -v hertz="$(getconf CLK_TCK)" '{ printf "%d", ($14 + $15) * 1e6 / hertz }' \
    "/proc/${pid_of[$1]}/stat"
}

# Sets `rate` in thousands a second, and `p99` in milliseconds.
load() {  # load NAME CALLS [ARGUMENT...]
  local name=$1 calls=$2 line
  shift 2
  line=$(redis-benchmark -h "$host" -p "${port_of[$name]}" -c 50 -n "$calls" --csv "$@" \
    2>"$directory/errors" | tail -n 1 | tr -d '"') || true
  if [[ $line != *,*[0-9] ]]; then
    cat "$directory/errors" >&2
    echo "compare.sh: redis-benchmark has failed with $name" >&2
    exit 1
  fi
  read -r rate p99 < <(awk -F, '{ print $(NF - 6) / 1000, $(NF - 1) }' <<<"$line")
}

# Notes the rate, and the processor time of a call at the servers NAME, NAME2 and NAME3.
measure() {  # measure ROW COLUMN NAME CALLS [ARGUMENT...]
  local row=$1 column=$2 name=$3 calls=$(($4 * percent / 100)) each before=0 after=0
  local -a servers=("$name")
  [[ -z ${pid_of[${name}2]:-} ]] || servers+=("${name}2" "${name}3")
  for each in "${servers[@]}"; do before=$((before + $(busy "$each"))); done
  load "$name" "$calls" "${@:5}"
  for each in "${servers[@]}"; do after=$((after + $(busy "$each"))); done
  note "$row, thousand a second" "$column" "$rate"
  note "$row, CPU us per call" "$column" "$(awk "BEGIN { print ($after - $before) / $calls }")"
}

# Prints each row's medians and ranges, and the first column divided by the others.
report() {
  printf '\n== %s\n' "$1"
  awk -F '\t' '
    function summary(values, count,    i, j, swap) {
      for (i = 2; i <= count; ++i)
        for (j = i; j > 1 && values[j - 1] > values[j]; --j) {
          swap = values[j]; values[j] = values[j - 1]; values[j - 1] = swap
        }
      return sprintf("%8.2f (%.2f - %.2f)",
        (values[int((count + 1) / 2)] + values[int(count / 2) + 1]) / 2, values[1], values[count])
    }
    !($1 in columns) { rows[++row_count] = $1 }
    !(($1, $2) in count) { column[$1, ++columns[$1]] = $2 }
    { value[$1, $2, ++count[$1, $2]] = $3 + 0 }
    END {
      for (r = 1; r <= row_count; ++r) {
        row = rows[r]; first = column[row, 1]
        print row
        for (c = 1; c <= columns[row]; ++c) {
          name = column[row, c]; n = count[row, name]
          for (i = 1; i <= n; ++i) {
            values[i] = value[row, name, i]
            ratios[i] = values[i] > 0 ? value[row, first, i] / values[i] : 0
          }
          if (c == 1) printf "  %-8s %s\n", name, summary(values, n)
          else printf "  %-8s %-30s %s / %s: %s\n", name, summary(values, n), first, name,
            summary(ratios, n)
        }
      }
    }' "$results"
  rm "$results"
  stop_all
}

# --- The parts ---------------------------------------------------------------

part_one() {
  local peer name round pipeline test
  start_lissomd lissomd 7101 --sync second
  start_valkey_or_redis
  local -a names=(lissomd "$peer")
  if command -v kvrocks >/dev/null; then
    start kvrocks 7103 kvrocks --bind "$host" --port 7103 --dir "$directory/kvrocks" \
      --rocksdb.block_cache_size 1024
    names+=(kvrocks)
  fi
  for name in "${names[@]}"; do
    await_keys "$name"
    load "$name" $((3000 * percent)) -t set -d 100 -r 100000 -P 16
  done
  for ((round = 0; round < rounds; ++round)); do
    for pipeline in 1 16; do
      for test in set get; do
        for name in "${names[@]}"; do
          measure "${test^^} in pipelines of $pipeline" "$name" "$name" \
            $((pipeline == 1 ? 100000 : 400000)) -t "$test" -d 100 -r 100000 -P "$pipeline"
        done
      done
    done
  done
  report "One server that syncs once a second"
}

part_hash() {
  local round value
  value=$(head -c 7500 /dev/urandom | base64 -w 0)
  start_lissomd lissomd 7101 --sync second
  await_keys lissomd
  awk -v value="$value" 'BEGIN {
    for (key = 0; key < 1000; ++key) {
      printf "HSET hash:%012d", key
      for (i = 0; i < 100; ++i) printf " field%d %s", i, substr(value, 100 * i + 1, 92)
      printf "\r\n"
    }
  }' | redis-cli -h "$host" -p 7101 --pipe >/dev/null
  for ((round = 0; round < rounds; ++round)); do
    measure "10 KB" HSET lissomd 20000 -r 1000 hset hash:__rand_int__ field50 "${value:0:80}__rand_int__"
    measure "10 KB" SET lissomd 20000 -r 1000 set string:__rand_int__ "${value}__rand_int__"
  done
  report "One field of a hash of 10 KB, and a string of 10 KB"
}

# h2load sends etcd's leader the gRPC request Put, of a key of 16 bytes and a value of 100.
measure_etcd() {
  local leader calls=$((200 * percent)) output
  leader=$(etcdctl --endpoints "http://$host:7201,http://$host:7202,http://$host:7203" \
    endpoint status | awk -F ', ' '{ for (i = 2; i <= NF; ++i) if ($i == "true") print $1 }')
  printf '\0\0\0\0\x78\x0a\x10key:%012d\x12\x64%0100d' 0 0 >"$directory/put"
  output=$(h2load -c 50 -n "$calls" -d "$directory/put" -H 'content-type: application/grpc' \
    -H 'te: trailers' "$leader/etcdserverpb.KV/Put")
  if [[ $output != *" $calls succeeded"* ]]; then
    printf '%s\ncompare.sh: h2load has failed\n' "$output" >&2
    exit 1
  fi
  note "SET, thousand a second" etcd "$(awk '/^finished in/ { print $4 / 1000 }' <<<"$output")"
}

part_three() {
  local round has_etcd=no list=$host:7101,$host:7102,$host:7103
  start_lissomd lissomd 7101 --servers "$list"
  start_lissomd lissomd2 7102 --servers "$list"
  start_lissomd lissomd3 7103 --servers "$list"
  await_keys lissomd
  if command -v etcd >/dev/null && command -v h2load >/dev/null; then
    has_etcd=yes
    start_etcd
  fi
  load lissomd $((500 * percent)) -t set -d 100 -r 20000 -P 16
  for ((round = 0; round < rounds; ++round)); do
    measure SET lissomd lissomd 30000 -t set -d 100 -r 20000
    [[ $has_etcd == no ]] || measure_etcd
    measure GET lissomd lissomd 50000 -t get -d 100 -r 20000
    measure "GET in pipelines of 16" lissomd lissomd 100000 -t get -d 100 -r 20000 -P 16
  done
  report "Three servers that sync each write; CPU time is the total of all three"
}

# Two clusters take turns. Their names are the values of --order.
part_order() {
  local order port=7100 list name round clients test
  for order in connection key; do
    list=$host:$((port + 1)),$host:$((port + 2)),$host:$((port + 3))
    for name in "$order"{,2,3}; do
      start_lissomd "$name" $((++port)) --servers "$list" --order "$order"
    done
    await_keys "$order"
    load "$order" $((100 * percent)) -t set -d 100 -r 5000 -P 16
  done
  for ((round = 0; round < rounds; ++round)); do
    for clients in 1 50; do
      for test in set get; do
        for order in connection key; do
          measure "${test^^} in pipelines of 16, clients: $clients" "$order" "$order" \
            $((clients == 1 ? 3200 : 16000)) -c "$clients" -t "$test" -d 100 -r 5000 -P 16
        done
      done
    done
  done
  report "Three servers that sync each write, with each value of --order"
}

part_large() {
  local round test keys=$((6800 * percent))
  start_lissomd lissomd 7101 --sync second --memory 64MiB
  await_keys lissomd
  head -c $((750 * keys)) /dev/urandom | base64 -w 1000 |
    awk '{ printf "SET key:%012d %s\r\n", NR - 1, $0 }' |
    redis-cli -h "$host" -p 7101 --pipe >/dev/null
  for test in get set; do
    for ((round = 0; round < rounds; ++round)); do
      measure "${test^^}" lissomd lissomd 50000 -t "$test" -d 1000 -r "$keys"
      note "${test^^}, p99 in ms" lissomd "$p99"
    done
  done
  report "$keys values of 1,000 bytes, and a memory budget of 64 MiB"
}

for part in "${parts[@]}"; do "part_$part"; done
