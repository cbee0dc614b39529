#!/usr/bin/env bash
# Checks, builds and runs the examples in Go and Rust on liblissom-rocksdb.
#
#   languages.sh LIBRARY_BUILD WORKDIR
#
# LIBRARY_BUILD is the folder src/rocksdb of a build with the bindings. go and cargo download
# the examples' dependencies. What they compile stays in WORKDIR for the next run.
# The script needs Go 1.27, Rust 1.100 with clippy and rustfmt, and libclang.
set -euo pipefail
if (($# != 2)); then
  echo "usage: languages.sh LIBRARY_BUILD WORKDIR" >&2
  exit 2
fi
require() {  # require PROGRAM TOOLCHAIN
  command -v "$1" >/dev/null && return
  echo "languages: $1 is not in PATH. Install $2 or later; Debian 12's version is too old." >&2
  exit 1
}
require go "Go 1.27"
require cargo "Rust 1.100"
library=$(readlink -e -- "$1/liblissom-rocksdb.so.1") || {
  echo "languages: $1 has no liblissom-rocksdb.so.1; run ./dev bindings" >&2
  exit 1
}
library=${library%/*}
work=$(readlink -m -- "$2")
examples=$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/../../examples")
data=$work/data
rm -rf "$data" && mkdir -p "$data"

export LD_LIBRARY_PATH=$library TMPDIR=$data
export CGO_CFLAGS=-I$library/include CGO_LDFLAGS=-L$library/installed GOCACHE=$work/go-cache
export ROCKSDB_LIB_DIR=$library/installed CARGO_TARGET_DIR=$work/cargo
export CARGO_BUILD_JOBS=${LISSOM_JOBS:-$(nproc)}
export GOFLAGS="-tags=grocksdb_clean_link -buildvcs=false -p=$CARGO_BUILD_JOBS"
raft=$CARGO_TARGET_DIR/debug/raft-kv

fail() {
  echo "languages: $*; see $work" >&2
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

uses_lissom() {  # uses_lissom PROGRAM
  local libraries
  libraries=$(ldd "$1")
  [[ $libraries == *"$library/liblissom-rocksdb.so.1"* && $libraries != *librocksdb* ]] ||
    fail "$1 does not use lissom"
}

run_quickstart() {  # run_quickstart PROGRAM DIRECTORY
  uses_lissom "$1"
  "$1" "$2" | diff - <(printf '%s\n' 'The otter eats urchins.' 'otter: eats urchins' 'urchin: eats kelp') ||
    fail "$1 has failed"
}

has_nodes() {  # has_nodes COUNT DIRECTORY: do so many nodes run below this directory?
  local process count=0
  local -a arguments
  for process in /proc/[0-9]*; do
    mapfile -d '' arguments 2>/dev/null <"$process/cmdline" || continue
    [[ ${arguments[*]} != "$raft serve "*" $2/"* ]] || ((++count))
  done
  ((count == $1))
}

# Only the demo gets the signal, so its nodes must end by themselves.
interrupt_demo() {  # interrupt_demo SIGNAL
  local directory=$data/$1 status=0
  # Without env, a command in the background would ignore SIGINT.
  env --default-signal=INT "$raft" demo "$directory" >/dev/null &
  local demo=$!
  until_true has_nodes 3 "$directory"
  kill "-$1" "$demo"
  wait "$demo" 2>/dev/null || status=$?
  ((status == 128 + $(kill -l "$1"))) || fail "the demo has ended with $status after SIG$1"
  until_true has_nodes 0 "$directory"
}

cd "$examples/go"
[[ -z $(gofmt -l .) ]] || fail "gofmt complains: $(gofmt -d .)"
go vet .
go build -o "$work/go-quickstart" .
run_quickstart "$work/go-quickstart" "$data/go"

cd "$examples/rust"
! grep '^source = ' Cargo.lock | grep -vF '"registry+https://github.com/rust-lang/crates.io-index"' ||
  fail "Cargo.lock names another registry than crates.io"
cargo fmt --check
cargo clippy --locked --quiet --all-targets -- --deny warnings
cargo build --locked --quiet
run_quickstart "$CARGO_TARGET_DIR/debug/quickstart" "$data/rust"

uses_lissom "$raft"
timeout 20m cargo test --locked --quiet
timeout 20m "$raft" demo "$data/demo"
has_nodes 0 "$data/demo" || fail "the demo has left a node behind"
interrupt_demo INT
interrupt_demo KILL
echo "languages: the examples in Go and Rust pass"
