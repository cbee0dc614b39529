# shellcheck shell=bash
# What the tests of Flink and Spark share. Their programs compare the restored state with a model,
# print the position in the input at which they began, and kill themselves.

# shellcheck source=tests/engines/common.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/common.sh"

seed=${LISSOM_SEED:-$RANDOM}
echo "LISSOM_SEED=$seed"

# Begins a series of runs in the empty directory $scratch. It stays if the test fails.
begin_runs() {  # begin_runs NAME
  echo "$1"
  scratch=$work/$1-runs
  rm -rf "$scratch" && mkdir "$scratch"
  position=-1
}

expect_status() {  # expect_status STATUS COMMAND...
  local status=0
  "${@:2}" &>"$scratch/output" || status=$?
  ((status != $1)) || return 0
  tail -n 60 "$scratch/output" >&2
  fail "'${*:2}' ended with status $status instead of $1. See $scratch."
}

# A run that had restored nothing would agree with the model too, but begin at the start.
expect_progress() {  # expect_progress DESCRIPTION COMMAND...
  local before=$position
  expect_status 137 "${@:2}"
  position=$(sed -n 's/^The state equals the model from position //p' "$scratch/output")
  ((${position:--1} > before)) || fail "$1: the run began at '$position', the last one at $before."
  echo "  $1: began at $position, agreed with the model, and was killed."
}

expect_refusal() {  # expect_refusal WORDS_OF_THE_ADVICE COMMAND...
  expect_status 1 "${@:2}"
  grep -q "RocksDBException.*$1" "$scratch/output" || fail "$scratch/output lacks '$1'."
  echo "  RocksDB's checkpoint is refused, with advice."
}
