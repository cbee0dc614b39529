#!/usr/bin/env bash
# Runs the same classes on lissom's jar and on the RocksDB that their engine comes with, in
# turns, and prints medians and ranges. `./dev bench --java` calls it.
set -euo pipefail
export LC_ALL=C.UTF-8
here=$(dirname -- "${BASH_SOURCE[0]}")
# shellcheck source=tests/engines/common.sh
source "$here/../../tests/engines/common.sh"

usage="compare.sh JAR [--workloads=key-value,window,session] [--pairs=5] [--scale=1]

  key-value, window, session   one store of Kafka Streams
  partitions                   the key-value stores of 100 partitions
  topology                     all three stores with their changelogs, on a real broker
  flink, spark                 a job of Flink, a query of Spark
  all                          all of these

The scale multiplies the numbers of records and keys."

parse_arguments() {
  local argument all=key-value,window,session,partitions,topology,flink,spark
  local name="(${all//,/|})"
  workloads=key-value,window,session pairs=5 scale=1
  for argument in "${@:2}"; do
    case $argument in
      --workloads=all) workloads=$all ;;
      --workloads=*) workloads=${argument#*=} ;;
      --pairs=*) pairs=${argument#*=} ;;
      --scale=*) scale=${argument#*=} ;;
      --help) echo "$usage" && exit ;;
      *) fail "there is no flag '$argument'. Usage: $usage" ;;
    esac
  done
  [[ -f ${1:-} ]] || fail "the first argument is lissom's jar. Usage: $usage"
  [[ $workloads =~ ^$name(,$name)*$ ]] || fail "--workloads wants some of $all"
  [[ $pairs =~ ^[1-9][0-9]*$ ]] || fail "--pairs wants a whole number above 0"
  [[ $scale =~ ^[0-9]*\.?[0-9]+$ && $scale == *[1-9]* ]] || fail "--scale wants a number above 0"
  jar[lissom]=$1
}

# Compiles the workload, and sets `classes`, `program`, `heap` and RocksDB's jar.
prepare() {
  local engine=$workload
  local -a sources profile=()
  case $workload in
    flink) heap=384m sources=("$here/FlinkJob.java") program=(io.lissom.bench.FlinkJob) ;;
    spark)
      heap=512m sources=("$here/SparkQuery.java")
      program=("@$root"/tests/engines/spark/{jvm,query}.flags io.lissom.bench.SparkQuery)
      ;;
    *)
      heap=64m engine=kafka profile=(-Pprograms)
      [[ $workload != topology ]] || heap=256m
      sources=("$here"/Kafka*.java "$root"/examples/java/streams/{Broker,Child}.java)
      program=(-Dorg.slf4j.simpleLogger.defaultLogLevel=warn io.lissom.bench.KafkaJobs "$workload")
      ;;
  esac
  local pom=$root/tests/engines/$engine/pom.xml
  jar[rocksdb]=$(rocksdb_jar "$pom" "${profile[@]}")
  classes=$scratch/$engine:$(class_path "$pom" "${profile[@]}")
  [[ -d $scratch/$engine ]] ||
    compile_java "$scratch/$engine" "${jar[rocksdb]}:$classes" "$here/Meter.java" "${sources[@]}"
}

# Prints the seconds, the MiB and the answer of one run.
measure() {  # measure JAR
  rm -rf "$scratch/run"
  mkdir -p "$scratch"/run/{data,tmp}
  if ! java "-Xms$heap" "-Xmx$heap" -XX:+AlwaysPreTouch -XX:+UseSerialGC \
    -XX:-UseDynamicNumberOfCompilerThreads -Djava.io.tmpdir="$scratch/run/tmp" \
    -cp "$1:$classes" "${program[@]}" "$scratch/run/data" "$scale" &>"$scratch/output" ||
    ! grep -a '^measured ' "$scratch/output" | cut -d ' ' -f 2-; then
    tail -n 50 "$scratch/output" >&2
    fail "$workload failed on $1"
  fi
}

# Prints the seconds and the MiB of lissom, and then those of RocksDB.
measure_pair() {  # measure_pair NUMBER
  local side order="lissom rocksdb"
  local -A result
  (($1 % 2)) || order="rocksdb lissom"
  for side in $order; do result[$side]=$(measure "${jar[$side]}"); done
  [[ ${result[lissom]##* } == "${result[rocksdb]##* }" ]] ||
    fail "$workload answers ${result[lissom]##* } on lissom, but ${result[rocksdb]##* } on RocksDB"
  echo "${result[lissom]% *} ${result[rocksdb]% *}"
}

# Prints the median and the range of an expression over the pairs.
spread() {  # spread FORMAT EXPRESSION_OF_AWK
  awk "{ our_time = \$1; our_memory = \$2; their_time = \$3; their_memory = \$4; print $2 }" \
    "$scratch/pairs" | sort -g | awk -v format="$1 ($1 to $1)" '{ x[NR] = $1 }
      END { printf format, (x[int((NR + 1) / 2)] + x[int(NR / 2) + 1]) / 2, x[1], x[NR] }'
}

row() { printf '  %-19s %-23s %-23s %s\n' "$@"; }

declare -A jar
parse_arguments "$@"
scratch=$(mktemp -d "$work/bench.XXXXXX")
trap 'rm -rf "$scratch"' EXIT
echo "Medians (min to max); pairs: $pairs; scale: $scale. The JIT compiler's time is not counted."
row '' lissom RocksDB 'lissom is'
for workload in ${workloads//,/ }; do
  prepare
  echo "$workload, compared with ${jar[rocksdb]##*/}"
  for ((pair = 1; pair <= pairs; ++pair)); do measure_pair "$pair"; done >"$scratch/pairs"
  row 'processor seconds' "$(spread %.1f our_time)" "$(spread %.1f their_time)" \
    "$(spread %.2f 'their_time / our_time') times as fast"
  row 'peak resident MiB' "$(spread %.0f our_memory)" "$(spread %.0f their_memory)" \
    "$(spread %.2f 'our_memory / their_memory') times as large"
done
echo "Both jars gave the same answers."
