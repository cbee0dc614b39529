# shellcheck shell=bash
# What the scripts for Java share. Maven only resolves their dependencies. They call javac and
# java themselves, so that the same classes can run on lissom's jar and on RocksDB's.
#
#   LISSOM_JAR   another jar than the one that `./dev java` has built
#   JAVA_HOME    another JDK than the one in PATH

root=$(realpath -- "$(dirname -- "${BASH_SOURCE[0]}")/../..")
java_build=$root/build/java
# shellcheck disable=SC2034  # For the scripts that read this one.
lissom_jar=${LISSOM_JAR:-$java_build/lissom-rocksdbjni.jar}
dependency_plugin=org.apache.maven.plugins:maven-dependency-plugin:3.11.0
# These flags halve the processor time of a short run. They do not suit a measurement.
quick_jvm=(-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx1g)
# Without this flag, JDK 24 and later print a warning when a jar loads its native library.
# shellcheck disable=SC2034  # For the scripts that read this one.
native_access=--enable-native-access=ALL-UNNAMED

# Maven, Gradle and CMake prefer JAVA_HOME to PATH, so our scripts do the same.
[[ -z ${JAVA_HOME:-} ]] || PATH=$JAVA_HOME/bin:$PATH

fail() {
  echo "${0##*/}: $*" >&2
  exit 1
}

maven() { MAVEN_OPTS="${quick_jvm[*]} ${MAVEN_OPTS:-}" mvn --batch-mode --quiet "$@" >&2; }

# artifact GROUP:NAME:VERSION[:jar:CLASSIFIER] prints the path of that one jar.
artifact() {
  local folder=$java_build/artifacts/${1//:/_}
  compgen -G "$folder/*.jar" && return
  maven "$dependency_plugin:copy" -Dartifact="$1" -DoutputDirectory="$folder" &&
    compgen -G "$folder/*.jar"
}

# dependencies POM [MAVEN_ARGUMENT...] prints the paths of its jars, one a line.
dependencies() {
  local list
  list=$java_build/dependencies/$({ cat "$1" && echo "${@:2}"; } | cksum | tr ' ' -)
  if [[ ! -s $list ]] || ! tr : '\0' <"$list" | xargs -0 ls &>/dev/null; then
    maven --file "$@" "$dependency_plugin:build-classpath" -Dmdep.outputFile="$list" || return
  fi
  tr : '\n' <"$list"
}

# class_path POM [MAVEN_ARGUMENT...] prints its class path without RocksDB's jar.
class_path() { dependencies "$@" | grep -v 'rocksdbjni-[^/]*$' | paste -s -d : -; }

# rocksdb_jar POM [MAVEN_ARGUMENT...] prints the jar of RocksDB that it depends on.
rocksdb_jar() { dependencies "$@" | grep -E '/f?rocksdbjni-[^/]*$'; }

junit_jar() { artifact org.junit.platform:junit-platform-console-standalone:6.1.3; }

# compile_java OUTPUT CLASS_PATH SOURCE_OR_FOLDER... empties OUTPUT first. The two warnings
# that are off are about the jars of others.
compile_java() {
  rm -rf "$1" && mkdir -p "$1"
  find "${@:3}" -name '*.java' -print0 | xargs -0 javac "${quick_jvm[@]/#/-J}" -encoding UTF-8 \
    -proc:none -Xlint:all,-path,-classfile -Werror -d "$1" -cp "$2"
}

# run_steps "STEP..." [STEP...] calls the function step_STEP for each chosen step, or for all.
run_steps() {
  local all=$1 chosen=${*:2} step
  shift
  for step; do [[ " $all " == *" $step "* ]] || fail "there is no step '$step'. The steps are: $all"; done
  for step in ${chosen:-$all}; do
    echo "-- $step"
    "step_$step"
  done
}
