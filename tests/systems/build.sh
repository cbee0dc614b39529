#!/usr/bin/env bash
# Builds the library, lissom and lissomd with the tools and libraries of the system that it
# runs on, tries both programs, and runs the tests of util, table, db and the engine.
# conda.sh and debian13.sh call it. On any other system, call it yourself.
#
#   build.sh BUILD_DIRECTORY [CMAKE_ARGUMENT...]
#
# CXX names the compiler, and LISSOM_JOBS limits the processes that run at once.
# With LISSOM_WERROR=ON, as in .ci/long, a warning stops it.
set -euo pipefail

if (($# == 0)); then
  echo "usage: $0 BUILD_DIRECTORY [CMAKE_ARGUMENT...]" >&2
  exit 2
fi
root=$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/../..")
build=$(readlink -m -- "$1")
shift
jobs=${LISSOM_JOBS:-$(nproc)}
tested='(util|table|db|engine)/'

fail() {
  echo "FAILED: $*" >&2
  exit 1
}

print_versions() {
  local module
  "${CXX:-c++}" --version | sed -n 1p
  cmake --version | sed -n 1p
  for module in absl_base protobuf-lite openssl libzstd libxxhash gtest; do
    echo "$module $(pkg-config --modversion "$module")"
  done
}

compile() {  # compile TARGET...
  ninja -C "$build" -j "$jobs" -k 0 "$@"
}

try_command_line() {
  local lissom=$build/src/tools/cli/lissom db=$build/smoke/db
  "$lissom" --version
  "$lissom" put --create "$db" colour green
  "$lissom" compact "$db"
  "$lissom" verify "$db"
  [[ $("$lissom" get "$db" colour) == green ]] || fail "lissom does not read what it wrote"
}

ask() {  # ask PORT TEXT: prints all that the server answers.
  local socket
  exec {socket}<>"/dev/tcp/127.0.0.1/$1"
  printf '%b' "$2" >&"$socket"
  timeout 60 cat <&"$socket" | tr -d '\r'
  exec {socket}>&-
}

try_server() (
  lissomd=$build/src/server/lissomd log=$build/smoke/lissomd.log
  : >"$log"
  "$lissomd" --dir "$build/smoke/server" --listen 127.0.0.1:0 --http 127.0.0.1:0 >>"$log" 2>&1 &
  pid=$!
  trap 'kill "$pid" 2>/dev/null || true' EXIT
  for ((tries = 0; tries < 600; ++tries)); do
    port=$(sed -n 's/.* listens on 127.0.0.1:\([0-9]*\)$/\1/p' "$log")
    http=$(sed -n 's,.* status page is at .*:\([0-9]*\)/$,\1,p' "$log")
    [[ -z $port || -z $http ]] || break
    kill -0 "$pid" || break
    sleep 0.1
  done
  [[ -n $port && -n $http ]] || fail "lissomd has not started: $(cat "$log")"
  # The script uses both modules of Lua, and catches an error of one.
  script="pcall(cjson.decode,'{')return(cjson.encode({redis.call('GET',KEYS[1]),bit.bor(1,2)}))"
  answer=$(ask "$port" "SET colour green\r\nEVAL \"$script\" 1 colour\r\nQUIT\r\n")
  [[ $answer == *'["green",3]'* ]] || fail "lissomd answers: $answer"
  answer=$(ask "$http" 'GET /live HTTP/1.1\r\n\r\n')
  [[ $answer == "HTTP/1.1 200 OK"* ]] || fail "lissomd answers /live with: $answer"
  kill "$pid"
  wait "$pid" || fail "lissomd has ended with status $?: $(cat "$log")"
  echo "lissomd answers commands, a script and a probe"
)

print_versions
cmake -S "$root" -B "$build" -G Ninja -DCMAKE_BUILD_TYPE=RelWithDebInfo \
  -DCMAKE_CXX_FLAGS_RELWITHDEBINFO=-O1 -DLISSOM_CHECKS=ON -DLISSOM_CLUSTER=ON \
  -DLISSOM_REQUIRE_SERVER=ON -DLISSOM_BUILD_BENCHMARKS=OFF \
  -DLISSOM_WERROR="${LISSOM_WERROR:-OFF}" "$@"
compile lissom lissom_cli lissomd
rm -rf "$build/smoke"
mkdir "$build/smoke"
try_command_line
try_server

mapfile -t folders < <(ninja -C "$build" -t targets all | grep -oE "^tests/$tested([a-z_]+/)*all:" | tr -d :)
compile "${folders[@]}"
ctest --test-dir "$build" -C long -j "$jobs" --output-on-failure --no-tests=error --no-label-summary -R "^$tested"
