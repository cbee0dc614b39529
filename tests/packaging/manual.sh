#!/usr/bin/env bash
# Runs the manual's commands that build programs in C, C++, Go, Rust and Node.js on
# liblissom-rocksdb, and the command that serves its web application with gunicorn.
#
#   manual.sh BUILD WORKDIR [c|cpp|go|rust|node|gunicorn]...   (default: all)
#
# BUILD was made by `./dev bindings`. The library is installed in WORKDIR, so the commands get
# that place instead of /usr; debs.sh checks the directories of the Debian packages. What go and
# cargo compile stays in WORKDIR for the next run. The script needs the tools of languages.sh,
# and `./dev install languages`.
set -euo pipefail

fail() {
  echo "manual.sh: $*" >&2
  exit 1
}

(($# >= 2)) || fail "usage: manual.sh BUILD WORKDIR [STEP...]"
root=$(realpath -- "$(dirname -- "$0")/../..")
build=$(realpath -- "$1")
work=$(realpath -m -- "$2")
block=$root/tests/docs/block.sh
data=$work/data
rm -rf "$data" && mkdir -p "$data"

cmake --install "$build" --prefix "$data/usr" --component rocksdb >/dev/null
library=$(find "$data/usr" -type f -name liblissom-rocksdb.so.1)
export LD_LIBRARY_PATH=${library%/*}

relocated() { sed -e "s|/usr/lib/\*|$LD_LIBRARY_PATH|g" -e "s|/usr/include|$data&|g"; }

# In both blocks, the first command sets the variables that the others use.
text=$("$block" c-go-rust.md build | relocated)
mapfile -t c_commands <<<"$text"
text=$("$block" cpp-rocksdb.md build | relocated)
mapfile -t cpp_commands <<<"$text"
((${#c_commands[@]} == 4 && ${#cpp_commands[@]} == 4)) || fail "a block has other commands than the steps expect"
eval "${c_commands[0]}"
eval "${cpp_commands[0]}"

runs_on_lissom() {  # runs_on_lissom COMMAND...: the command must create the database db.
  "$@" >/dev/null || fail "$* has failed in $PWD"
  grep -q lissom db/OPTIONS || fail "$* has not used lissom in $PWD"
  rm -r db
}

step_c() {
  cp "$root/benchmarks/bindings/c_program.c" program.c
  eval "${c_commands[1]}"
  runs_on_lissom ./a.out db 1000
}

step_go() {
  cp "$root"/examples/go/{go.mod,go.sum,main.go} .
  export GOCACHE=$work/go-cache GOFLAGS=-buildvcs=false
  eval "${c_commands[2]}"
  runs_on_lissom ./quickstart db
}

# The copy lacks .cargo/config.toml, which would find the library without the manual's command.
step_rust() {
  cp -r "$root"/examples/rust/{Cargo.toml,Cargo.lock,quickstart} .
  sed -i 's/^members = .*/members = ["quickstart"]/' Cargo.toml
  export CARGO_TARGET_DIR=$work/cargo CARGO_BUILD_JOBS=${LISSOM_JOBS:-$(nproc)}
  eval "${c_commands[3]}"
  runs_on_lissom "$CARGO_TARGET_DIR/debug/quickstart" db
}

step_cpp() {
  local command
  cp "$root/examples/rocksdb_program.cc" program.cc
  cat >CMakeLists.txt <<'END'
cmake_minimum_required(VERSION 4.4)
project(program CXX)
find_package(RocksDB CONFIG REQUIRED)
add_executable(program program.cc)
target_link_libraries(program PRIVATE RocksDB::rocksdb)
END
  export CMAKE_GENERATOR=Ninja
  eval "${cpp_commands[1]}"
  cmake --build build
  runs_on_lissom build/program db
  for command in "${cpp_commands[@]:2}"; do
    eval "$command"
    runs_on_lissom ./a.out db
    rm a.out
  done
}

step_node() {
  local commands
  commands=$("$block" cpp-rocksdb.md node)
  echo '{}' >package.json  # Otherwise npm would install into a project above this directory.
  (eval "$commands")
  runs_on_lissom node -e '
    const db = require("rocksdb")("db");
    process.exitCode = 1;
    db.open(() => db.put("otter", "urchins", () => db.get("otter", (error, value) => {
      if (String(value) === "urchins") db.close(() => { process.exitCode = 0; });
    })));'
}

# After a reload, the new worker must wait for the database, and continue the count.
step_gunicorn() {
  local command tries
  command=$("$block" python.md gunicorn)
  { echo 'import lissom' && "$block" python.md application; } >app.py
  export PATH=$root/build/tools/bin:$PATH PYTHONPATH=$build/src/python PYTHONDONTWRITEBYTECODE=1
  HOME=$PWD GUNICORN_CMD_ARGS=--bind=unix:socket bash -c "exec $command" 2>log &
  server=$!
  trap 'kill "$server"; wait' EXIT
  await_log() {  # await_log COUNT TEXT
    for ((tries = 0; tries < 600; ++tries)); do
      (($(grep -c "$2" log) < $1)) || return 0
      sleep 0.1
    done
    fail "gunicorn has not logged '$2': $(<log)"
  }
  visit() { curl -fsS --max-time 60 --noproxy '*' --unix-socket socket http://localhost/otter; }
  await_log 1 'Booting worker'
  [[ $(visit) == 1 ]] || fail "the first visit was not counted: $(<log)"
  kill -HUP "$server"
  await_log 1 'Worker exiting'
  await_log 2 'Booting worker'
  [[ $(visit) == 2 ]] || fail "the count has not survived the reload: $(<log)"
  ! grep Locked log || fail "the new worker has not waited for the database"
}

shift 2
(($# > 0)) || set -- c cpp go rust node gunicorn
for step; do
  echo "-- $step"
  mkdir "$data/$step"
  (cd "$data/$step" || exit; "step_$step")
done
echo "the manual's commands for other languages work"
