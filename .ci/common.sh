# shellcheck shell=bash
# What .ci/run and .ci/long share.

# The default of 5 GB would not hold all presets.
export CCACHE_MAXSIZE=${CCACHE_MAXSIZE:-20G}
# The presets choose the compilers and their flags.
unset CXX LISSOM_WERROR
mkdir -p build/ci

# The release has no -Werror, so that it shares the compiler cache with a user's build.
# The cache prints old warnings again, but only for objects that are not there yet.
without_warnings() {  # without_warnings COMMAND...
  local log=build/ci/release.log
  [[ ! -d build/release ]] || find build/release -name '*.o' -delete
  "$@" 2>&1 | tee "$log"
  ! grep 'warning:' "$log" || { echo "The release must build without a warning."; return 1; }
}

timed() (  # timed NAME COMMAND...: exits if the command fails.
  name=$1 started=$SECONDS
  shift
  printf '== %s\n' "$name"
  TIMEFORMAT="== $name: CPU time %0U s user, %0S s system"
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
