#!/usr/bin/env bash
# Runs the first example outside the checkout, on the jar that `./dev java` has installed: as it
# is, as a module, and beside Kafka Streams and Flink with the lines of docs/java.md for Maven and
# for Gradle. Gradle comes from conda-forge, so that step needs micromamba. It runs on Java 25
# since version 9.1.
#
#   java_projects.sh [example|module|maven|gradle]...   (default: all)
set -euo pipefail
# shellcheck source=cmake/java/common.sh
source "$(dirname -- "$0")/../../cmake/java/common.sh"

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

manual() { sed -n "/^\`\`\`$1\$/,/^\`\`\`\$/{/^\`\`\`/!p}" "$root/docs/java.md"; }

enter_project() {
  cp -r "$root/examples/java/first" "$scratch/$1"
  cd "$scratch/$1"
}

runs_on_lissom() {  # runs_on_lissom COMMAND...
  local printed
  printed=$("$@" 2>&1) || fail "the example has failed: $printed"
  [[ $printed == *'heron: eats fish'*'panda: eats bamboo'* ]] || fail "the example prints: $printed"
  [[ -f zoo/rocksdb-options ]] || fail "the database is not lissom's"
}

replaces_rocksdb() {  # replaces_rocksdb LIST_OF_JARS
  [[ $1 == *kafka-streams-* && $1 == *flink-statebackend-rocksdb-* ]] || fail "an engine is missing in: $1"
  [[ $(grep -o '[^/]*rocksdbjni-' <<<"$1") == lissom-rocksdbjni- ]] || fail "RocksDB is not replaced in: $1"
}

step_example() {
  enter_project example
  runs_on_lissom maven compile exec:java -Dexec.args=zoo
}

step_module() {
  enter_project module
  echo 'module first { requires rocksdbjni; }' >src/main/java/module-info.java
  sed -i '1i package first;' src/main/java/First.java
  javac "${quick_jvm[@]/#/-J}" --module-path "$lissom_jar" -d classes src/main/java/*.java
  runs_on_lissom java "${quick_jvm[@]}" --enable-native-access=rocksdbjni \
    --module-path "classes:$lissom_jar" --module first/first.First zoo
}

step_maven() {
  enter_project maven
  manual xml >lines
  sed -i -e '/<dependency>/,/<\/dependency>/d' -e '/<dependencies>/r lines' pom.xml
  runs_on_lissom maven compile exec:java -Dexec.args=zoo
  replaces_rocksdb "$(dependencies pom.xml)"
}

step_gradle() {
  local home=$java_build/gradle
  [[ -x $home/bin/gradle ]] ||
    micromamba create -q -y -p "$home" --override-channels -c conda-forge --no-deps 'gradle>=9.1'
  enter_project gradle
  touch settings.gradle.kts
  cat >build.gradle.kts <<END
plugins { application }
application { mainClass = "First" }
dependencies {
    implementation("org.apache.kafka:kafka-streams:3.9.1")
    implementation("org.apache.flink:flink-statebackend-rocksdb:2.3.0")
}
$(manual kotlin)
END
  "$home/bin/gradle" --quiet --no-daemon --gradle-user-home "$home/cache" \
    "-Dorg.gradle.jvmargs=${quick_jvm[*]}" installDist
  runs_on_lissom build/install/gradle/bin/gradle zoo
  replaces_rocksdb "$(ls build/install/gradle/lib)"
}

run_steps "example module maven gradle" "$@"
