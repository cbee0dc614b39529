#!/usr/bin/env bash
# Checks the jar that `./dev java` has built and installed. `./dev java --check` calls it, and
# docs/internals/checks.md describes the steps.
#
#   check.sh [STEP...]   (default: all)
#
#   LISSOM_SEED, LISSOM_SCALE   as in ./dev
set -euo pipefail
# shellcheck source=cmake/java/common.sh
source "$(dirname -- "$0")/../../../cmake/java/common.sh"

here=$root/tests/src/java
work=$java_build/check
mkdir -p "$work"

step_lint() {
  "$root/cmake/java/lint.sh"
  # Here and not in the pom, because a warning of a newer JDK must not stop a user's build.
  # The target is this JDK's version instead of 8, so that javac reports what has been deprecated since.
  compile_java "$work/lint" "$work/lint" "$java_build/jar/sources" "$root/examples/java/first"
}

step_contents() { "$root/tests/packaging/jar.sh" "$lissom_jar"; }

# The tests compare our classes with those of these versions, and our defaults with the first.
rocksdb_jars() {
  local name
  for name in org.rocksdb:rocksdbjni:{11.14.0,11.8.1,10.1.3,9.8.4,8.3.2,7.9.2}:jar:linux64 \
    com.ververica:frocksdbjni:{8.10.0-ververica-1.0,6.20.3-ververica-2.0}; do
    artifact "$name" || return
  done
}

step_unit() {
  local libraries references
  references=$(rocksdb_jars | paste -s -d : -)
  libraries=$lissom_jar:$(junit_jar)
  compile_java "$work/unit" "$libraries" "$here/org"
  timeout --foreground 20m java "${quick_jvm[@]}" "$native_access" -Xcheck:jni -ea \
    -XX:ErrorFile="$work/crash.log" \
    -Dlissom.rocksdb.jars="$references" -Dlissom.released.data="$root/tests/testdata/released" \
    -cp "$work/unit:$libraries" \
    org.junit.platform.console.ConsoleLauncher execute \
    --scan-class-path "$work/unit" --fail-if-no-tests --disable-banner --details=summary 2>&1 |
    tee "$work/unit.log"
  ! grep -E 'WARNING.*(native method|JNI)|Warning: Calling other JNI' "$work/unit.log" ||
    fail "-Xcheck:jni complains"
}

random_calls() {  # random_calls JAR SEED [FLAG_OF_JAVA...]
  rm -rf "$work/databases" && mkdir "$work/databases"
  timeout --foreground 30m java "${quick_jvm[@]}" "$native_access" \
    -XX:ErrorFile="$work/crash.log" "${@:3}" \
    -cp "$work/compare:$1" compare.RandomCalls "$work/databases" "$2" $(((${LISSOM_SCALE:-100} + 9) / 10))
  rm -rf "$work/databases"
}

step_compare() {
  local rocksdb seed=${LISSOM_SEED:-$RANDOM$RANDOM}
  echo "LISSOM_SEED=$seed"
  rocksdb=$(artifact org.rocksdb:rocksdbjni:11.14.0)
  compile_java "$work/compare" "$lissom_jar" "$here/compare"  # The same source must suit both.
  compile_java "$work/compare" "$rocksdb" "$here/compare"
  random_calls "$rocksdb" "$seed" >"$work/rocksdb.txt"
  random_calls "$lissom_jar" "$seed" -Xcheck:jni >"$work/lissom.txt"
  diff "$work"/{rocksdb,lissom}.txt | head -n 20 || fail "the answers in $work/{rocksdb,lissom}.txt differ"
  echo "$(wc -l <"$work/lissom.txt") calls have the same answers on both jars"
}

step_projects() { "$root/tests/packaging/java_projects.sh"; }

step_kafka() {
  "$root/dev" build lissom_cli
  "$root/tests/engines/kafka/test.sh" "$lissom_jar"
}

step_flink() { "$root/tests/engines/flink/test.sh" "$lissom_jar"; }

step_spark() { "$root/tests/engines/spark/test.sh" "$lissom_jar"; }

step_zeebe() { "$root/tests/engines/zeebe/test.sh" "$lissom_jar"; }

step_bench() { "$root/benchmarks/java/compare.sh" "$lissom_jar" --workloads=all --pairs=1 --scale=0.02; }

run_steps "lint contents unit compare projects kafka flink spark zeebe bench" "$@"
