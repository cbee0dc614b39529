# shellcheck shell=bash
# What the tests and benchmarks of Kafka Streams, Flink and Spark share. They need JDK 17.

shopt -s inherit_errexit
# shellcheck source=cmake/java/common.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/../../cmake/java/common.sh"
work=$java_build/engines
mkdir -p "$work"

quick_java() { java "${quick_jvm[@]}" "$@"; }

# Compiles the tools of this folder if they have changed, and prints their class path.
tools() {
  local libraries classes
  local -a sources=("$root"/tests/engines/{LinkCheck,Suite,SuiteRunner}.java)
  libraries=$(class_path "$root/tests/engines/pom.xml")
  classes=$work/tools-$(cat "${sources[@]}" | cksum | tr ' ' -)
  if [[ ! -d $classes ]]; then  # The tests of another engine may get here at the same time.
    compile_java "$classes.$$" "$libraries" "${sources[@]}"
    mv "$classes.$$" "$classes"
  fi
  echo "$classes:$libraries"
}

# Fails unless JAR has all that the engine's jars use of org.rocksdb.
check_links() {  # check_links JAR ENGINE_JAR[:ENGINE_JAR...]
  local tools
  tools=$(tools)
  quick_java -cp "$tools" io.lissom.engines.LinkCheck "$1" "$2"
}

# Runs an engine's own tests, and fails unless they end as the file says (see Suite.java).
# The class path has JUnit's launcher. With ONLY=REGEX, only tests with such a name run.
run_suite() {  # run_suite FILE CLASS_PATH [FLAG_OF_JAVA...]
  local tools scratch status=0
  tools=$(tools)
  scratch=$(mktemp -d "$work/suite.XXXXXX")
  timeout --foreground 3600 java "${quick_jvm[@]}" -ea -Djava.io.tmpdir="$scratch" "${@:3}" \
    -cp "$2:${tools%%:*}" io.lissom.engines.SuiteRunner "$1" "$work/${1##*/}.log" || status=$?
  chmod -R u+rwX "$scratch"
  rm -rf "$scratch"
  return "$status"
}
