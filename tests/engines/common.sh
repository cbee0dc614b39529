# shellcheck shell=bash
# What the tests and benchmarks of Kafka Streams, Flink, Spark and Zeebe share.

shopt -s inherit_errexit
# shellcheck source=cmake/java/common.sh
source "$(dirname -- "${BASH_SOURCE[0]}")/../../cmake/java/common.sh"
work=$java_build/engines
mkdir -p "$work"

default_java_home=${JAVA_HOME:-}
default_path=$PATH

# Chooses the JDK that compiles and runs all later programs: the default JDK if that version of
# the framework supports Java 25, and otherwise Debian's JDK 17, or the one in LISSOM_JDK_17.
use_jdk_for() {  # use_jdk_for FRAMEWORK VERSION
  case $1-$2 in
    flink-* | kafka-3.* | kafka-4.[01].* | spark-3.* | spark-4.[01].*)
      JAVA_HOME=${LISSOM_JDK_17:-$(compgen -G '/usr/lib/jvm/java-17-openjdk-*' | head -n 1 || true)}
      [[ -x $JAVA_HOME/bin/javac ]] || fail "$1 $2 needs JDK 17. Install Debian's" \
        "openjdk-17-jdk-headless, or set LISSOM_JDK_17 to the directory of another JDK 17."
      ;;
    *) JAVA_HOME=$default_java_home ;;
  esac
  export JAVA_HOME PATH=${JAVA_HOME:+$JAVA_HOME/bin:}$default_path
}

quick_java() { java "${quick_jvm[@]}" "$native_access" "$@"; }

# Compiles the tools of this folder if they have changed, and prints their class path. Each JDK
# has its own copy, because the tools run with the framework.
tools() {
  local libraries classes
  local -a sources=("$root"/tests/engines/{LinkCheck,Suite,SuiteRunner}.java)
  libraries=$(class_path "$root/tests/engines/pom.xml")
  classes=$work/tools-$({ cat "${sources[@]}" && javac -version; } | cksum | tr ' ' -)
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
  timeout --foreground 3600 java "${quick_jvm[@]}" "$native_access" -ea \
    -Djava.io.tmpdir="$scratch" "${@:3}" \
    -cp "$2:${tools%%:*}" io.lissom.engines.SuiteRunner "$1" "$work/${1##*/}.log" || status=$?
  chmod -R u+rwX "$scratch"
  rm -rf "$scratch"
  return "$status"
}
