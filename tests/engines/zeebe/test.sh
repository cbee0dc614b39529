#!/usr/bin/env bash
# Tests the jar beneath zeebe-db, the storage layer of Camunda's Zeebe.
#
#   test.sh JAR [links] [recovery] [refusal]
#
#   ZEEBE_VERSIONS   the versions to test. Each needs a folder here, such as 8.8.
set -euo pipefail
here=$(realpath -- "$(dirname -- "$0")")
# shellcheck source=tests/engines/recovery.sh
source "$here/../recovery.sh"

jar=$(realpath -- "${1:?Name the jar.}")
versions=${ZEEBE_VERSIONS:-8.8.0 8.10.0}

# Calls a function such as class_path for that version.
of_zeebe() { "$2" "$here/pom.xml" -Dzeebe.version="$1"; }  # of_zeebe VERSION FUNCTION

step_links() {
  local version modules
  for version in $versions; do
    use_jdk_for zeebe "$version"
    modules=$(of_zeebe "$version" dependencies | grep '/zeebe-[^/]*$' | paste -s -d : -)
    check_links "$jar" "$modules"
  done
}

broker() {  # broker JAR DATA_DIRECTORY
  env -C "$scratch" timeout --foreground 600 java "${quick_jvm[@]}" \
    --add-opens=java.base/jdk.internal.misc=ALL-UNNAMED "$native_access" \
    -Djava.io.tmpdir="$scratch" -cp "$1:$libraries:$scratch/classes" \
    io.lissom.engines.RecoveryPartition "$seed" "$scratch/$2"
}

prepare_broker() {  # prepare_broker VERSION
  use_jdk_for zeebe "$1"
  libraries=$(of_zeebe "$1" class_path)
  begin_runs "zeebe-$1"
  compile_java "$scratch/classes" "$libraries:$jar" \
    "$here"/*.java "$here/${1%.*}" "$here/../Crash.java"
}

step_recovery() {
  local version libraries
  for version in $versions; do
    prepare_broker "$version"
    expect_progress "A new partition" broker "$jar" new
    expect_progress "From a replicated snapshot" broker "$jar" new
    expect_progress "From the snapshot of that replica" broker "$jar" new
    rm -rf "$scratch"
  done
}

checksums() { (cd "$scratch/$1/snapshots" && find . -type f -exec cksum {} + | sort); }

step_refusal() {
  local version libraries rocksdb before
  for version in $versions; do
    prepare_broker "$version"
    rocksdb=$(of_zeebe "$version" rocksdb_jar)
    expect_progress "On RocksDB" broker "$rocksdb" old
    before=$(checksums old/follower)
    expect_refusal "lissom import" broker "$jar" old
    [[ $(checksums old/leader) == "$before" ]] || fail "RocksDB's snapshot has changed. See $scratch."
    expect_progress "Back on RocksDB" broker "$rocksdb" old
    rm -rf "$scratch"
  done
}

run_steps "links recovery refusal" "${@:2}"
