# shellcheck shell=bash
# What the scripts for other systems share. They set $build, their build directory. It must
# work with bash 3.2, which macOS has.

root=$(realpath -- "$(dirname -- "${BASH_SOURCE[0]}")/../..")
jobs=${LISSOM_JOBS:-$(nproc)}
engine_folders='(util|table|db|engine)/'

fail() {
  echo "${0##*/}: $*" >&2
  exit 1
}

step() { echo "== $* (after $SECONDS s)"; }

compile() { cmake --build "${build:?}" -j "$jobs" --target "$@"; }

# install_googletest DIRECTORY adds GoogleTest to what cmake/cross/prepare.sh has made there.
install_googletest() {
  [[ ! -d $1/prefix/lib/cmake/GTest ]] || return 0
  cmake -S /usr/src/googletest -B "$1/build/googletest" -G Ninja --toolchain "$1/toolchain.cmake" \
    -DCMAKE_CXX_STANDARD=17 -DCMAKE_CXX_FLAGS=-w -DCMAKE_INSTALL_PREFIX="$1/prefix" \
    -DCMAKE_INSTALL_LIBDIR=lib -DCMAKE_INSTALL_MESSAGE=NEVER
  cmake --build "$1/build/googletest" -j "$jobs" --target install
}

# install_cli_headers PREFIX: Debian's headers of these libraries serve any system.
install_cli_headers() {
  mkdir -p "$1/share/cmake"
  cp -a /usr/include/{CLI,nlohmann,editline} "$1/include"
  cp -a /usr/share/cmake/{CLI11,nlohmann_json} "$1/share/cmake"
  printf '%s\n' 'Name: libedit' 'Description: Edits lines' 'Version: 3' "Libs: -L$1/lib -ledit" \
    >"$1/lib/pkgconfig/libedit.pc"
}

# install_libedit_stub DIRECTORY: only `lissom shell` on a terminal calls libedit, which is not tried.
install_libedit_stub() {
  printf 'void %s(void) { __builtin_trap(); }\n' add_history readline using_history >"$1/edit.c"
  "$1/bin/cc" -fPIC -c "$1/edit.c" -o "$1/edit.o"
  "$1/bin/ar" rcs "$1/prefix/lib/libedit.a" "$1/edit.o"
}

# try_programs C_COMPILER...: the command line and a program with RocksDB's C functions each
# read what the other has written to $build/tried/db.
try_programs() {
  local cli=$build/src/tools/cli/lissom library=$build/src/rocksdb tried=$build/tried
  step "the command line and RocksDB's C functions"
  compile lissom_cli lissom_rocksdb
  rm -rf "$tried"
  mkdir "$tried"
  "$@" "$root/tests/systems/copy_value.c" -o "$tried/copy_value" -I"$library/include" \
    -L"$library" -llissom-rocksdb -Wl,-rpath,"$library"
  printf 'key\tvalue\notter\tfish\n' >"$tried/in.tsv"
  "$cli" load "$tried/db" "$tried/in.tsv" --create
  "$tried/copy_value" "$tried/db" otter seal
  "$cli" compact "$tried/db"
  "$cli" verify "$tried/db"
  "$cli" dump "$tried/db" "$tried/out.tsv"
  grep -qx $'seal\tfish' "$tried/out.tsv" || fail "$tried/out.tsv lacks the copied value"
}

compile_engine_tests() {
  ninja -C "$build" -t targets all | grep -oE "^tests/$engine_folders([a-z_]+/)*all:" | tr -d : |
    xargs cmake --build "$build" -j "$jobs" --target
}

# All tests of the engine, with its simulated crashes, faults and full disks.
test_engine() {
  step "build the tests"
  compile_engine_tests
  step "the engine's tests"
  ctest --test-dir "$build" -C long -j "$jobs" --output-on-failure --no-tests=error \
    --no-label-summary -R "^$engine_folders"
}

# The tests of the stages "crashes" and "disk" of .ci/long that use real files. It needs root.
test_kills_and_full_disk() {
  local program
  step "kills, and power cuts where logs can be mapped"
  for program in "$build"/tests/engine/engine_{kill,mapped_log_crash}_test; do
    LISSOM_SCALE=${LISSOM_SCALE:-300} timeout 40m "$program" --gtest_brief=1
  done
  step "a full disk"
  compile engine_bounded_disk{,_writers}_test
  for program in "$build"/tests/engine/engine_bounded_disk{,_writers}_test; do
    timeout 30m unshare -m "$root/tests/engine/bounded_disk.sh" "$program"
  done
}
