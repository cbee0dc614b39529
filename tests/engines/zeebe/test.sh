#!/usr/bin/env bash
# Tests the jar beneath zeebe-db, the storage layer of Camunda's Zeebe.
#
#   test.sh JAR [links] [recovery] [refusal]
#
#   ZEEBE_VERSIONS   the versions to test. Each needs a folder here, such as 8.8.
#
# Zeebe needs JDK 21 or later. If /usr/lib/jvm has none, micromamba installs one from conda-forge.
set -euo pipefail
here=$(realpath -- "$(dirname -- "$0")")
# shellcheck source=tests/engines/recovery.sh
source "$here/../recovery.sh"

jar=$(realpath -- "${1:?Name the jar.}")
versions=${ZEEBE_VERSIONS:-8.8.0 8.10.0}

# Calls a function such as class_path for that version.
of_zeebe() { "$2" "$here/pom.xml" -Dzeebe.version="$1"; }  # of_zeebe VERSION FUNCTION

# Prints the folder that has the programs of a suitable JDK.
find_jdk() {
  local home
  for home in /usr/lib/jvm/*; do
    if [[ -x $home/bin/javac ]] && grep -qsE '^JAVA_VERSION="(2[1-9]|[3-9][0-9])' "$home/release"; then
      echo "$home/bin"
      return
    fi
  done
  [[ -x $work/jdk-21/lib/jvm/bin/javac ]] ||
    micromamba create -q -y -p "$work/jdk-21" --override-channels -c conda-forge openjdk=21 >&2
  echo "$work/jdk-21/lib/jvm/bin"
}

step_links() {
  local version modules
  tools >/dev/null  # The other engines share the tools, so the default JDK must compile them.
  for version in $versions; do
    modules=$(of_zeebe "$version" dependencies | grep '/zeebe-[^/]*$' | paste -s -d : -)
    PATH=$jdk:$PATH check_links "$jar" "$modules"
  done
}

broker() {  # broker JAR DATA_DIRECTORY
  env -C "$scratch" timeout --foreground 600 "$jdk/java" "${quick_jvm[@]}" \
    --add-opens=java.base/jdk.internal.misc=ALL-UNNAMED --enable-native-access=ALL-UNNAMED \
    -Djava.io.tmpdir="$scratch" -cp "$1:$libraries:$scratch/classes" \
    io.lissom.engines.RecoveryPartition "$seed" "$scratch/$2"
}

prepare_broker() {  # prepare_broker VERSION
  libraries=$(of_zeebe "$1" class_path)
  begin_runs "zeebe-$1"
  PATH=$jdk:$PATH compile_java "$scratch/classes" "$libraries:$jar" \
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

jdk=$(find_jdk)
run_steps "links recovery refusal" "${@:2}"
