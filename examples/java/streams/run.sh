#!/usr/bin/env bash
# Compiles and runs Demo.java. `./dev streams` installs lissom's jar and then calls this.
#
#   run.sh [--streams=VERSION]     a version of Kafka from 3.9 on, such as 3.9.1
set -euo pipefail
here=$(dirname -- "${BASH_SOURCE[0]}")
# shellcheck source=cmake/java/common.sh
source "$here/../../../cmake/java/common.sh"

project=("$here/pom.xml")
for argument; do
  [[ $argument == --streams=?* ]] || fail "the only flag is --streams=VERSION, such as 3.9.1"
  project+=("-Dkafka.version=${argument#*=}")
done

echo "Fetching Kafka and compiling the example."
jars=$(dependencies "${project[@]}" | paste -s -d : -) ||
  fail "Maven did not find all jars. ./dev java installs lissom's."
scratch=$(mktemp -d "$java_build/streams.XXXXXX")
trap 'rm -rf "$scratch"' EXIT
compile_java "$scratch/classes" "$jars" "$here"
java "${quick_jvm[@]}" -Dorg.slf4j.simpleLogger.defaultLogLevel=error \
  -cp "$scratch/classes:$jars" io.lissom.streams.Demo "$scratch"
