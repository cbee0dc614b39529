#!/usr/bin/env bash
# Tests the jar beneath Spark.
#
#   test.sh JAR [links] [suite] [recovery]
#
#   SPARK_VERSIONS   the versions for links and recovery
#   ONLY             runs only those tests of the suite whose names contain this text
set -euo pipefail
here=$(realpath -- "$(dirname -- "$0")")
# shellcheck source=tests/engines/recovery.sh
source "$here/../recovery.sh"

jar=$(realpath -- "${1:?Name the jar.}")
versions=${SPARK_VERSIONS:-3.5.10 4.3.0}
suite_version=4.1.1
suite_tests=332
export SPARK_LOCAL_IP=127.0.0.1

# Calls class_path or rocksdb_jar for that version.
of_spark() {  # of_spark VERSION FUNCTION [MAVEN_ARGUMENT...]
  local scala=2.13
  [[ $1 != 3.* ]] || scala=2.12
  "$2" "$here/pom.xml" -Dspark.version="$1" -Dscala.series="$scala" "${@:3}"
}

spark_java() {
  env -C "$scratch" timeout --foreground 3600 java "${quick_jvm[@]}" "$native_access" \
    "@$here/jvm.flags" -Djava.io.tmpdir="$scratch" "$@"
}

step_links() {
  local version modules
  for version in $versions; do
    use_jdk_for spark "$version"
    modules=$(of_spark "$version" dependencies | grep '/spark-[^/]*$' | paste -s -d : -)
    check_links "$jar" "$modules"
  done
}

step_suite() {
  local libraries report=$work/spark-suite.log
  use_jdk_for spark "$suite_version"
  libraries=$(of_spark "$suite_version" class_path -Psuite)
  begin_runs "spark-$suite_version"
  expect_status 0 spark_java -ea -Dspark.testing=true -cp "$jar:$libraries" \
    org.scalatest.tools.Runner -oWNCXEHLOPQRM -fWDF "$report" \
    -s org.apache.spark.sql.execution.streaming.state.RocksDBSuite ${ONLY:+-z "$ONLY"}
  grep '^Tests:' "$report"
  [[ -n ${ONLY:-} ]] || grep -q "^Tests: succeeded $suite_tests," "$report" ||
    fail "the suite should have $suite_tests tests."
  rm -rf "$scratch"
}

query() {  # query JAR CHECKPOINT_LOCATION [FLAG_OF_JAVA...]
  spark_java "@$here/query.flags" "${@:3}" -cp "$1:$libraries:$scratch/classes" \
    io.lissom.engines.RecoveryQuery "$seed" "$scratch/$2"
}

step_recovery() {
  local version libraries rocksdb store=-Dspark.sql.streaming.stateStore
  # Another thread then uploads the snapshots, and a restore replays the later changes.
  local -a changelog=("$store.rocksdb.changelogCheckpointing.enabled=true"
    "$store.minDeltasForSnapshot=3" "$store.maintenanceInterval=500ms")
  for version in $versions; do
    use_jdk_for spark "$version"
    libraries=$(of_spark "$version" class_path)
    rocksdb=$(of_spark "$version" rocksdb_jar)
    begin_runs "spark-$version"
    compile_java "$scratch/classes" "$libraries" "$here" "$here/../Crash.java"
    expect_progress "A new query" query "$jar" new
    expect_progress "From a snapshot" query "$jar" new
    expect_progress "From a snapshot, with bounded memory" query "$jar" new "${changelog[@]}" \
      "$store.rocksdb.boundedMemoryUsage=true" "$store.rocksdb.maxMemoryUsageMB=32"
    expect_progress "From a snapshot and changelogs" query "$jar" new "${changelog[@]}"
    expect_status 137 query "$rocksdb" old
    expect_refusal Spark query "$jar" old
    rm -rf "$scratch"
  done
}

run_steps "links suite recovery" "${@:2}"
