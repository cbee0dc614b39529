#!/usr/bin/env bash
# Runs the engine's tests on Linux with the portable path, the code for files that macOS uses.
#
#   tests/systems/portable.sh
#
# It needs root, e2fsprogs and the packages of `./dev test`. It builds in build/portable,
# beside the preset "test", so ccache has all but a few objects if that was built before.
#
#   LISSOM_JOBS, LISSOM_SCALE   as in ./dev
set -euo pipefail
# shellcheck source=tests/systems/common.sh
source "$(dirname -- "$0")/common.sh"

(($# == 0)) || fail "usage: portable.sh"
build=$root/build/portable
cmake -S "$root" --preset test -B "$build" --log-level=WARNING -DLISSOM_PORTABLE=ON
test_engine
test_kills_and_full_disk
step "the portable path has passed"
