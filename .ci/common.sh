# shellcheck shell=bash
# What .ci/run and .ci/long share.

# Our own builds stop at a warning.
export LISSOM_WERROR=ON

timed() (  # timed NAME COMMAND...: exits if the command fails.
  name=$1 started=$SECONDS
  shift
  printf '== %s\n' "$name"
  TIMEFORMAT="== $name: processor time %0U s user, %0S s system"
  # Not in a condition, where bash would ignore `set -e` in a function that it calls.
  set +e
  { time (set -e; "$@" </dev/null); } 2>&1
  status=$?
  if ((status != 0)); then
    printf '== %s: FAILED after %d s: %s\n' "$name" "$((SECONDS - started))" "$*"
    exit 1
  fi
  printf '== %s: ok, %d s (total %d s)\n' "$name" "$((SECONDS - started))" "$SECONDS"
)
