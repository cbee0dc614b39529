# shellcheck shell=bash
# What the tests of an operator's tasks share. Each of them starts real servers, runs the
# commands that the manual gives for the task, and checks the result:
#
#   tests/src/distributed/cluster/tasks/TASK.sh LISSOMD
#
# A test works in a temporary directory, and on a loopback address of its own, $host. Its
# background jobs end with it. If it fails, it prints the ends of all *.log files.
set -euo pipefail
source_dir=$(cd "$(dirname -- "${BASH_SOURCE[0]}")/../../../../.." && pwd)
host=127.$(($$ >> 16 & 63 | 128)).$(($$ >> 8 & 255)).$(($$ & 255))
scratch=$(mktemp -d)
mkdir "$scratch/bin"
ln -s "$(readlink -f -- "${1:?usage: $0 LISSOMD}")" "$scratch/bin/lissomd"
PATH=$scratch/bin:$PATH
cd "$scratch"
declare -A pid_of=()

clean_up() {
  local status=$? job
  # A sanitizer reports in the log of the server.
  if grep -qsE 'Sanitizer|runtime error:' ./*.log; then
    grep -hE -A60 -m1 'Sanitizer|runtime error:' ./*.log >&2
    status=1
  elif ((status != 0)); then
    tail -n 25 ./*.log >&2 || true
  fi
  for job in $(jobs -p); do kill -KILL "$job" 2>/dev/null || true; done
  wait 2>/dev/null
  rm -rf "$scratch"
  exit "$status"
}
trap clean_up EXIT

fail() {
  printf '%s: %s\n' "${0##*/}" "$*" >&2
  exit 1
}

redis-cli() { command redis-cli -h "$host" "$@"; }

# from_manual PAGE NAME runs the block of docs/cluster/PAGE that begins with ```sh NAME.
from_manual() {
  local block
  block=$(sed -n "/^\`\`\`sh $2\$/,/^\`\`\`\$/p" "$source_dir/docs/cluster/$1" |
    sed "1d; \$d; s/127\\.0\\.0\\.1/$host/g")
  [[ -n $block ]] || fail "$1 has no block $2"
  eval "$block"
}

# await COMMAND... repeats the command until it succeeds, for two minutes at most.
await() {
  local end=$((SECONDS + 120))
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < end)) || fail "this did not come true: $*"
    sleep 0.05
  done
}

# prints TEXT COMMAND... succeeds if the output of the command contains the text.
prints() { [[ $("${@:2}" 2>&1) == *"$1"* ]]; }

expect() {  # expect TEXT COMMAND...
  local output
  output=$("${@:2}" 2>&1) || true
  [[ $output == *"$1"* ]] || fail "${*:2} printed '$output', without '$1'"
}

# start N [OPTION...] starts a server with the directory serverN and the port 710N.
start() {
  # The log of an earlier start may have the report of a sanitizer.
  [[ ! -e server$1.log ]] || cat "server$1.log" >>earlier.log
  : >"server$1.log"
  lissomd --dir "server$1" --listen "$host:710$1" "${@:2}" 2>"server$1.log" &
  pid_of[$1]=$!
}

# A server may be ready before it listens for clients.
await_ready() {  # await_ready N...
  local n
  for n; do
    await grep -q 'is ready' "server$n.log"
    await grep -q 'listens on' "server$n.log"
  done
}

# start_three [OPTION...] starts a small cluster, and waits until it answers.
start_three() {
  local n
  for n in 1 2 3; do
    start "$n" --servers "$host:7101,$host:7102,$host:7103" --partitions 64 "$@"
  done
  await_ready 1 2 3
}

stop() {  # stop N [SIGNAL]
  kill "-${2:-TERM}" "${pid_of[$1]}"
  wait "${pid_of[$1]}" || [[ ${2:-} == KILL ]] || fail "server $1 ended with an error"
}

# For a server that was started with --http "$host:810N".
http() {  # http N PATH
  exec 3<>"/dev/tcp/$host/810$1"
  printf 'GET %s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n' "$2" "$host" >&3
  timeout 2 cat <&3
}
readiness() { http "$1" /ready | sed -n 1p; }

# start_with_faults N [OPTION...] is start, with the clock and the disk of faults.c.
start_with_faults() {
  [[ -e faults.so ]] || cc -shared -fPIC -o faults.so "$source_dir/tests/src/distributed/cluster/tasks/faults.c"
  LISSOM_FAULTS=$scratch/faults$1 LD_PRELOAD=$scratch/faults.so start "$@"
}
set_fault() { ln -sfn -- "$3" "faults$1.$2"; }  # set_fault N NAME NUMBER

# for_keys COUNT COMMAND prints the command COUNT times, with 1, 2 and so on for each &.
for_keys() { seq "$1" | sed "s/.*/$2/"; }

# all_reply REPLY COUNT COMMAND ARGUMENT... sends those commands with redis-cli and its arguments.
all_reply() { (($(for_keys "$2" "$3" | redis-cli "${@:4}" | grep -cx "$1") == $2)); }

# write_keys N COUNT sets key1, key2 and so on, in groups of 30. Even with --redirect the server
# forwards these commands, and so learns who leads.
write_keys() {
  local first pairs
  for ((first = 1; first <= $2; first += 30)); do
    mapfile -t pairs < <(seq -f $'key%g\nvalue' "$first" $((first + 29)))
    await prints OK redis-cli -p "710$1" MSET "${pairs[@]}"
  done
}
