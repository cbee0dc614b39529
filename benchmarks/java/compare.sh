#!/usr/bin/env bash
# Runs the same classes on lissom's jar and on the RocksDB that their engine comes with, in
# turns, and prints medians and ranges. YCSB runs on the RocksDB that ycsb.pom names.
# `./dev bench --java` calls this script.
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
  ycsb                         YCSB's client: the load and the workloads A to F
  all                          all of these

The scale multiplies the numbers of records, keys and operations."

parse_arguments() {
  local argument all=key-value,window,session,partitions,topology,flink,spark,ycsb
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
  local engine=$workload pom=
  local -a sources profile=()
  case $workload in
    flink) heap=384m sources=("$here/FlinkJob.java") program=(io.lissom.bench.FlinkJob) ;;
    spark)
      heap=512m sources=("$here/SparkQuery.java")
      program=("@$root"/tests/engines/spark/{jvm,query}.flags io.lissom.bench.SparkQuery)
      ;;
    ycsb)
      heap=512m pom=$here/ycsb.pom sources=("$here/YcsbBinding.java")
      program=(io.lissom.bench.YcsbBinding -db io.lissom.bench.YcsbBinding -threads 2)
      ;;
    *)
      heap=64m engine=kafka profile=(-Pprograms)
      [[ $workload != topology ]] || heap=256m
      sources=("$here"/Kafka*.java "$root"/examples/java/streams/{Broker,Child}.java)
      program=(-Dorg.slf4j.simpleLogger.defaultLogLevel=warn io.lissom.bench.KafkaJobs "$workload")
      ;;
  esac
  pom=${pom:-$root/tests/engines/$engine/pom.xml}
  use_jdk_for "$engine" "$(sed -n "s|.*<$engine.version>\(.*\)<.*|\1|p" "$pom")"
  jar[rocksdb]=$(rocksdb_jar "$pom" "${profile[@]}")
  classes=$scratch/$engine:$(class_path "$pom" "${profile[@]}")
  [[ -d $scratch/$engine ]] ||
    compile_java "$scratch/$engine" "${jar[rocksdb]}:$classes" "$here/Meter.java" "${sources[@]}"
}

clear_data() {
  rm -rf "$scratch/run"
  mkdir -p "$scratch"/run/{data,tmp}
}

# Prints the seconds, the MiB and the answer of one run.
measure() {  # measure JAR ARGUMENT...
  if ! java "-Xms$heap" "-Xmx$heap" -XX:+AlwaysPreTouch -XX:+UseSerialGC "$native_access" \
    -XX:-UseDynamicNumberOfCompilerThreads -Djava.io.tmpdir="$scratch/run/tmp" \
    -cp "$1:$classes" "${program[@]}" "${@:2}" &>"$scratch/output" ||
    ! grep -a '^measured ' "$scratch/output" | cut -d ' ' -f 2-; then
    tail -n 50 "$scratch/output" >&2
    fail "$workload failed on $1"
  fi
}

# Prints the two sides in the order in which they run in this pair.
sides() { if (($1 % 2)); then echo lissom rocksdb; else echo rocksdb lissom; fi; }  # sides NUMBER

# Prints the seconds and the MiB of lissom, and then those of RocksDB.
measure_pair() {  # measure_pair NUMBER
  local side
  local -A result
  for side in $(sides "$1"); do
    clear_data
    result[$side]=$(measure "${jar[$side]}" "$scratch/run/data" "$scale")
  done
  [[ ${result[lissom]##* } == "${result[rocksdb]##* }" ]] ||
    fail "$workload answers ${result[lissom]##* } on lissom, but ${result[rocksdb]##* } on RocksDB"
  echo "${result[lissom]% *} ${result[rocksdb]% *}"
}

# Prints the median and the range of an expression over the pairs. In YCSB's pairs, the
# throughput takes the place of the memory.
spread() {  # spread FORMAT EXPRESSION_OF_AWK [FILE]
  awk "{ our_time = \$1; our_memory = our_rate = \$2
         their_time = \$3; their_memory = their_rate = \$4; print $2 }" \
    "$scratch/${3:-pairs}" | sort -g | awk -v format="$1 ($1 to $1)" '{ x[NR] = $1 }
      END { printf format, (x[int((NR + 1) / 2)] + x[int(NR / 2) + 1]) / 2, x[1], x[NR] }'
}

row() { printf '  %-19s %-23s %-23s %s\n' "$@"; }

compare_job() {
  local pair
  for ((pair = 1; pair <= pairs; ++pair)); do measure_pair "$pair"; done >"$scratch/pairs"
  row 'processor seconds' "$(spread %.1f our_time)" "$(spread %.1f their_time)" \
    "$(spread %.2f 'their_time / our_time') times as fast"
  row 'peak resident MiB' "$(spread %.0f our_memory)" "$(spread %.0f their_memory)" \
    "$(spread %.2f 'our_memory / their_memory') times as large"
}

# Runs one phase in a new process. Prints its seconds and its thousands of operations per second.
measure_ycsb_phase() {  # measure_ycsb_phase JAR PHASE
  local records operations property result mode=-t report=$scratch/run/report
  local -a mix=() arguments=()
  # The minimum gives each thread an operation in E, because YCSB takes 0 for "no limit".
  records=$(awk -v scale="$scale" 'BEGIN { printf "%.0f", scale < 1e-5 ? 10 : scale * 1e6 }')
  operations=$records
  case $2 in
    load) mode=-load ;;
    A) mix=({read,update}proportion=0.5) ;;
    B) mix=(readproportion=0.95 updateproportion=0.05) ;;
    C) mix=(readproportion=1) ;;
    D) mix=(readproportion=0.95 insertproportion=0.05 requestdistribution=latest) ;;
    E) mix=(scanproportion=0.95 insertproportion=0.05 maxscanlength=100) operations=$((records / 5)) ;;
    F) mix=({read,readmodifywrite}proportion=0.5) ;;
  esac
  for property in workload=site.ycsb.workloads.CoreWorkload rocksdb.dir="$scratch/run/data" \
    exportfile="$report" recordcount="$records" operationcount="$operations" \
    requestdistribution=zipfian {read,update}proportion=0 "${mix[@]}"; do
    arguments+=(-p "$property")
  done
  : >"$report"
  result=$(measure "$1" "$mode" "${arguments[@]}")
  # The client exits with 0 even after a failure. Its report must show that every operation ran
  # and succeeded, and that both threads closed the binding.
  awk -F ', ' -v seconds="${result%% *}" -v operations="$operations" '
    $2 == "RunTime(ms)" { milliseconds = $3 }
    $2 == "Throughput(ops/sec)" { rate = $3 / 1000 }
    $2 ~ /^Return=/ && $2 != "Return=OK" { failed = 1 }
    $1 == "[CLEANUP]" && $2 == "Operations" { closed = $3 }
    END {
      if (failed || closed != 2 || int(rate * milliseconds + 0.5) != operations) exit 1
      print seconds, rate
    }' "$report" && return
  tail -n 50 "$scratch/output" >&2
  grep Return= "$report" >&2 || true
  fail "the phase $2 of ycsb failed on $1"
}

# Prints a line for each phase, in the order that YCSB's documentation recommends. E gets a newly
# loaded database, because D has added records.
measure_ycsb() {  # measure_ycsb JAR
  local phase
  clear_data
  for phase in load A B C F D; do measure_ycsb_phase "$1" "$phase"; done
  clear_data
  measure_ycsb_phase "$1" load >/dev/null
  measure_ycsb_phase "$1" E
}

# No row may end in "times as fast". `./dev bench --java_jobs` would take it for a job's CPU time.
compare_ycsb() {
  local pair side phase phases='load A B C F D E'
  for ((pair = 1; pair <= pairs; ++pair)); do
    for side in $(sides "$pair"); do measure_ycsb "${jar[$side]}" >"$scratch/$side"; done
    # Appends this pair to a file for each phase, and its geometric means to the file "mean".
    paste "$scratch"/{lissom,rocksdb} | awk -v folder="$scratch" -v phases="$phases" '
      BEGIN { split(phases, names) }
      { print >>(folder "/" names[NR]); for (i = 1; i <= 4; ++i) sum[i] += log($i) }
      END { for (i = 1; i <= 4; ++i) $i = exp(sum[i] / NR); print >>(folder "/mean") }'
  done
  echo "  thousands of operations per second, as YCSB reports them"
  for phase in $phases mean; do
    row "  ${phase/mean/geometric mean}" "$(spread %.1f our_rate "$phase")" \
      "$(spread %.1f their_rate "$phase")" "$(spread %.2f 'our_rate / their_rate' "$phase") times as high"
  done
  phase=$(for phase in $phases; do echo "$(spread %f 'our_rate / their_rate' "$phase") $phase"; done |
    sort -g | awk 'NR == 1 { print $NF }')
  row "  slowest: $phase" '' '' "$(spread %.2f 'our_rate / their_rate' "$phase") times as high"
  echo "  CPU seconds"
  for phase in $phases mean; do
    row "  ${phase/mean/geometric mean}" "$(spread %.1f our_time "$phase")" \
      "$(spread %.1f their_time "$phase")" "$(spread %.2f 'their_time / our_time' "$phase") times as efficient"
  done
  for phase in $phases mean; do rm "$scratch/$phase"; done
  echo "  Every operation succeeded on both jars."
}

declare -A jar
parse_arguments "$@"
scratch=$(mktemp -d "$work/bench.XXXXXX")
trap 'rm -rf "$scratch"' EXIT
echo "Medians (min to max); pairs: $pairs; scale: $scale. The JIT compiler's time is not counted."
row '' lissom RocksDB 'lissom is'
for workload in ${workloads//,/ }; do
  prepare
  echo "$workload, compared with ${jar[rocksdb]##*/}"
  if [[ $workload == ycsb ]]; then compare_ycsb; else compare_job; fi
done
[[ $workloads == ycsb ]] || echo "Both jars gave the same answers."
