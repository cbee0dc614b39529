#!/usr/bin/env bash
# Tests Kafka Streams on lissom's jar.
#
#   test.sh JAR [STEP...]
#
#   links       every reference to org.rocksdb links
#   suites      Kafka's own tests end as the files *.suite say
#   example     examples/java/streams, on the jar that `./dev java` has installed
#   recovery    RecoveryTest.java
#   migration   MigrationTest.java, with the program `lissom` of the release or LISSOM_TOOL
#
# KAFKA_VERSIONS chooses among the versions below.
set -euo pipefail
here=$(dirname -- "${BASH_SOURCE[0]}")
# shellcheck source=tests/engines/common.sh
source "$here/../common.sh"
[[ -f ${1:-} ]] || fail "the first argument is lissom's jar"
jar=$(realpath -- "$1")

step_links() {
  check_links "$jar" "$(dependencies "${programs[@]}" | grep "/kafka-streams-$version.jar")"
}

step_suites() {
  local jars
  jars=$(class_path "${project[@]}" "-Psuite,suite-${version%%.*}")
  # Some tests read what Kafka logs.
  run_suite "$here/kafka-${version%%.*}.suite" "$jar:$jars" -Dlog4j2.level=INFO
}

step_example() { "$root/examples/java/streams/run.sh" --streams="$version"; }

# The class path has neither jar, because the test gives one to each instance.
run_test() {  # run_test CLASS [FLAG_OF_JAVA...]
  local jars folder=$work/kafka-$version/$1
  jars=$(class_path "${programs[@]}"):$(junit_jar)
  compile_java "$folder" "$jar:$jars" "$here" "$root"/examples/java/streams/{Broker,Child}.java
  quick_java -Dlissom.jar="$jar" -Dkafka.version="$version" -Djava.io.tmpdir="$folder" "${@:2}" \
    -Dorg.slf4j.simpleLogger.defaultLogLevel=error -cp "$folder:$jars" \
    org.junit.platform.console.ConsoleLauncher execute --disable-banner --disable-ansi-colors \
    --fail-if-no-tests --select-class "io.lissom.engines.kafka.$1"
}

step_recovery() { run_test RecoveryTest; }

step_migration() {
  local tool=${LISSOM_TOOL:-$root/build/release/src/tools/cli/lissom}
  [[ -x $tool ]] || fail "$tool is missing. ./dev build makes it."
  run_test MigrationTest -Dlissom.tool="$tool" -Drocksdb.jar="$(rocksdb_jar "${programs[@]}")"
}

for version in ${KAFKA_VERSIONS:-4.4.0 3.9.1}; do
  echo "-- Kafka Streams $version"
  use_jdk_for kafka "$version"
  project=("$here/pom.xml" "-Dkafka.version=$version")
  programs=("${project[@]}" -Pprograms)
  run_steps "links suites example recovery migration" "${@:2}"
done
