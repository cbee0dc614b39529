#!/bin/bash
# Builds lissom for arm64 and tests it under qemu-user, on Debian for another processor.
#
#   tests/systems/arm64.sh WORKDIR NATIVE_LISSOM_CLI
#
# 1. The tests of util and table, the engine's model and the released databases run with
#    pages of 4 KiB. Those that map memory or files run with pages of 16 and 64 KiB, too.
# 2. The same database is written by the program `lissom` of this machine and by that for
#    arm64. Each must read and change the other's, and their blocks must be equal.
#
# Emulation does not show errors of memory order, and says nothing about speed. With larger
# pages, qemu reports their size and aligns mappings to it, but it still accepts calls
# with addresses that are only multiples of 4 KiB.
#
# It needs what cmake/cross/prepare.sh needs, and the packages googletest and qemu-user. It
# uses the compiler and the libraries of the wheel for arm64.
#
#   LISSOM_JOBS, LISSOM_SCALE   as in ./dev
#   LISSOM_ARM64_FLAGS          the optimisation (default: -O2)
set -euo pipefail
# shellcheck source=tests/systems/common.sh
source "$(dirname -- "$0")/common.sh"

[[ $# == 2 ]] || fail "usage: arm64.sh WORKDIR NATIVE_LISSOM_CLI"
[[ -x $2 ]] || fail "$2 is not a program"
command -v qemu-aarch64 >/dev/null || fail "qemu-aarch64 is missing: install qemu-user"
work=$(realpath -m "$1")
native_cli=$(realpath "$2")
home=$work/manylinux-aarch64
sysroot=$home/gcc/aarch64-conda-linux-gnu/sysroot
build=$work/build

prepare() {
  "$root/cmake/cross/prepare.sh" manylinux-aarch64 "$work"
  install_googletest "$home"
  install_cli_headers "$home/prefix"
  install_libedit_stub "$home"
}

build_programs() {
  cmake -S "$root" -B "$build" -G Ninja --log-level=WARNING --toolchain "$home/toolchain.cmake" \
    -DCMAKE_CROSSCOMPILING_EMULATOR="qemu-aarch64;-L;$sysroot" \
    -DCMAKE_EXE_LINKER_FLAGS="-static-libstdc++ -static-libgcc" \
    -DCMAKE_BUILD_TYPE=RelWithDebInfo -DCMAKE_CXX_FLAGS_RELWITHDEBINFO="${LISSOM_ARM64_FLAGS:--O2}" \
    -DLISSOM_{CHECKS,WERROR}=ON -DLISSOM_{MOLD,INSTALL,BUILD_BENCHMARKS,BUILD_EXAMPLES}=OFF
  compile tests/util/all tests/table/all engine_model_test engine_released_data_test lissom_cli
}

# --- Tests ---------------------------------------------------------------------------

# Two tests cannot pass under qemu-user, whatever processor it emulates. It chooses the
# addresses of mappings itself, and it ignores MADV_POPULATE_WRITE.
need_a_kernel=Mapping.NeighboursMergeDownwardsAndUpwards
need_a_kernel+=:FileWindowSafety.PagesThatTheKernelCannotProvideAreNotPrepared

run_tests() {
  GTEST_FILTER=-$need_a_kernel \
    ctest --test-dir "$build" -j "$jobs" --output-on-failure --no-tests=error -R "$1"
}

# Prints the size of a page, as a program under the emulator sees it.
page_bytes() {
  qemu-aarch64 -L "$sysroot" -E LD_SHOW_AUXV=1 "$build/src/tools/cli/lissom" --version |
    awk '$1 == "AT_PAGESZ:" { print $2 }'
}

# The program of ctest would have all tests of its folder, so this one has only its file.
run_engine_test() {
  qemu-aarch64 -L "$sysroot" "$build/tests/engine/engine_$1" --gtest_brief=1
}

# --- Databases that change the processor ---------------------------------------------

native() { "$native_cli" "$@"; }
arm64() { qemu-aarch64 -L "$sysroot" "$build/src/tools/cli/lissom" "$@"; }

# records FIRST STEP VERSION prints keys and values in the order of the keys. They have
# bytes above 127, because char is signed on x86 and unsigned on arm64. Each 50th value is
# large enough for a blob file, and for the vector form of the checksum.
records() {
  awk -v first="$1" -v step="$2" -v version="$3" 'BEGIN {
    split("a z \303\244 \342\202\254", letters, " ")
    for (i = first; i < 8000; i += step) {
      value = version
      for (n = i % 50 == 0 ? 300 : i % 7; n > 0; --n) value = value letters[n % 4 + 1] (i * n % 1009)
      printf "%s%05d\t%s\n", letters[int(i / 2000) + 1], i, value
    }
  }'
}

# Prints the records that remain if those of later files replace those of earlier ones.
newest() {
  awk -F '\t' '{ line[$1] = $0 } END { for (key in line) print line[key] }' "$@" | sort
}

# write PROGRAM DIR OPTION... leaves tables, and newer values that are only in the log.
write() {
  local program=$1 directory=$2
  shift 2
  $program load "$directory" first.tsv --create "$@"
  $program compact "$directory" --rewrite "$@"
  sed 's/^/put /' second.tsv | $program shell "$directory"
  $program wal-dump "$directory" --values | grep -c second >/dev/null ||
    fail "$directory has no log to replay"
}

# expect PROGRAM DIR RECORDS: a scan reads all blocks, and Gets use the filters and tags.
expect() {
  $1 verify "$2"
  $1 scan "$2" | cmp - "$3" || fail "a scan of $2 by $1 differs"
  cut -f1 "$3" | sed 's/^/get /' | $1 shell "$2" --read-only | cmp - <(cut -f2 "$3") ||
    fail "the Gets of $2 by $1 differ"
}

# The checksums and the properties depend on a table's random id. All else must be equal.
blocks() {
  local table
  for table in "$1"/*.sst; do
    native table-dump "$table" --json |
      sed -nE 's/.*"kind":"(data|partition|top index)","offset":([0-9]+),"bytes":([0-9]+).*/\2 \3/p' |
      while read -r offset bytes; do
        dd if="$table" iflag=skip_bytes,count_bytes skip="$offset" count="$bytes" bs=64K status=none
      done
  done
}

# exchange NAME OPTION...
exchange() {
  local name=$1 writer reader
  shift
  for writer in native arm64; do
    write $writer "$name-$writer" "$@"
    blocks "$name-$writer" >"$name-$writer.blocks"
  done
  [[ -s $name-native.blocks ]] || fail "$name has no blocks"
  cmp "$name-native.blocks" "$name-arm64.blocks" || fail "the blocks of $name differ"
  for writer in native arm64; do
    if [[ $writer == native ]]; then reader=arm64; else reader=native; fi
    expect $reader "$name-$writer" written.tsv
    $reader load "$name-$writer" third.tsv "$@"
    $reader compact "$name-$writer" "$@"
    expect $writer "$name-$writer" changed.tsv
  done
}

exchange_all() (
  export LC_ALL=C
  rm -rf "$work/databases"
  mkdir "$work/databases"
  cd "$work/databases"
  records 0 1 first >first.tsv
  records 0 25 second >second.tsv
  records 0 3 third >third.tsv
  newest first.tsv second.tsv >written.tsv
  newest written.tsv third.tsv >changed.tsv
  exchange plain --compression none --bloom-bits 10
  exchange compressed --compression zstd --bloom-bits 16
  QEMU_PAGESIZE=65536 exchange blobs --compression zstd --min-blob-size 500
  compgen -G 'blobs-arm64/*.blob' >/dev/null || fail "no blob file was written"
)

step "libraries for arm64"
prepare
step "build"
build_programs
step "tests with pages of 4 KiB"
run_tests '^(util|table)/'
run_engine_test model_test
run_engine_test released_data_test
for page in 16 64; do
  step "tests with pages of $page KiB"
  export QEMU_PAGESIZE=$((page * 1024))
  [[ $(page_bytes) == "$QEMU_PAGESIZE" ]] || fail "this qemu cannot change the size of a page"
  run_tests '^util/(memory/(arena|block_|mapping|memory_limit|page)|os/posix_)'
  run_engine_test released_data_test
done
unset QEMU_PAGESIZE
step "databases that change the processor"
exchange_all
step "arm64 has passed"
