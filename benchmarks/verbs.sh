# shellcheck shell=bash
# The verbs `bench` and `instructions` of ./dev, which reads this file.
# shellcheck disable=SC2154  # ./dev sets the variables that are not set here.

# Google Benchmark's programs, one after the other.
bench_micro() {
  local program
  for program in build/release/benchmarks/*_bench; do
    [[ -x $program && ${program##*/} != lissom_bench ]] || continue
    say "== ${program##*/}"
    "$program" "$@"
  done
}

# Saves the paths of all files in Debian's packages, for the shape `paths`. apt fetches
# them into build/, so this needs no root, and the system's lists stay as they are.
save_contents_index() {  # save_contents_index FILE
  local lists=$root/build/bench/lists targets=Acquire::IndexTargets::deb name largest
  has_apt || return 0
  name=Contents-$(dpkg --print-architecture)
  say "Fetching Debian's $name"
  mkdir -p "$lists/partial"
  # One source that fails does not make the others useless.
  apt-get -qq update -o Dir::State::Lists="$lists" -o Dir::Cache="$lists" \
    -o Acquire::Languages=none -o "$targets::Packages::DefaultEnabled=false" \
    -o "$targets::Contents-deb::MetaKey=\$(COMPONENT)/$name" \
    -o "$targets::Contents-deb::ShortDescription=$name" \
    -o "$targets::Contents-deb::Description=$name" >build/bench/contents.log 2>&1 || true
  largest=$(stat -c '%s %n' "$lists"/*"$name"* 2>/dev/null | sort -n | tail -n 1) || true
  if [[ -n $largest ]] && /usr/lib/apt/apt-helper cat-file "${largest#* }" >"$lists/text"; then
    mv "$lists/text" "$1"
  else
    say "That failed (build/bench/contents.log), so the workload paths is skipped."
  fi
  rm -rf "$lists"
}

# Do these flags of lissom_compare run the shape `paths`, without naming its source?
lacks_contents_index() {
  local argument
  for argument; do
    case $argument in
      --parts=*shapes* | --shapes=*paths*) ;;
      --parts=* | --shapes=* | --contents=*) return 1 ;;
    esac
  done
}

# lissom beside the others. What it finds is left in build/bench.
bench_compare() {
  local compare=build/release/benchmarks/compare/lissom_compare argument commit
  local out=build/bench/comparison contents=build/bench/contents.txt
  [[ -x $compare ]] || die "lissom_compare was not built: cmake did not find a peer" \
    "Look at: cmake --preset release | grep lissom_compare"
  # Files are named from where the caller stands.
  local -a given=()
  for argument; do
    case $argument in
      --render=[!/]* | --json=[!/]* | --summary=[!/]* | --html=[!/]* | --svg=[!/]* | \
        --latency_svg=[!/]* | --growth_svg=[!/]* | --java_jobs=[!/]* | \
        --markdown=[!/]* | --dir=[!/]* | --contents=[!/]*)
        argument="${argument%%=*}=$caller_directory/${argument#*=}" ;;
    esac
    given+=("$argument")
  done
  set -- "${given[@]}"
  for argument; do
    # These measure no engines side by side: their flags are all they need.
    case $argument in
      --help) exec "$compare" "$@" ;;
      --calibrate) exec "$compare" --dir=build/bench "$@" ;;
      --render=*) exec "$compare" "$@" ;;
    esac
  done
  if lacks_contents_index "$@"; then
    [[ -s $contents ]] || save_contents_index "$contents"
    [[ ! -s $contents ]] || set -- --contents="$contents" "$@"
  fi
  commit=$(git rev-parse --short HEAD 2>/dev/null || echo unknown)
  exec "$compare" --dir=build/bench --commit="$commit" --json="$out.json" \
    --html="$out.html" --svg="$out.svg" --markdown="$out.md" "$@"
}

# Takes --rocksdb=PREFIX out of the arguments. Sets its caller's variables `rocksdb`,
# empty if that is not there, and `others`.
take_rocksdb() {
  local argument
  rocksdb='' others=()
  for argument; do
    case $argument in
      --rocksdb | --rocksdb=) die "--rocksdb needs a directory: --rocksdb=PREFIX" ;;
      --rocksdb=/*) rocksdb=${argument#*=} ;;
      --rocksdb=*) rocksdb=$caller_directory/${argument#*=} ;;
      *) others+=("$argument") ;;
    esac
  done
  [[ -n $rocksdb ]] || return 0
  [[ -f $rocksdb/include/rocksdb/db.h ]] ||
    die "$rocksdb is not a RocksDB installation: it has no include/rocksdb/db.h." \
      "To make one: micromamba create -y -p PREFIX -c conda-forge rocksdb"
  [[ " $* " != *" --calibrate "* || " $*" == *" --db_bench="* ]] ||
    die "--calibrate needs the db_bench of the same RocksDB: give --db_bench=PROGRAM"
}

do_bench() {
  local rocksdb others
  take_rocksdb "$@"
  set -- "${others[@]}"
  local what=${1:-}
  if [[ $what == --server ]]; then
    need bench build cluster server-bench
    build_release lissomd
    exec benchmarks/server/compare.sh build/release/src/server/lissomd build/bench "${@:2}"
  fi
  if [[ $what == --python ]]; then
    need bench build bindings python-bench
    build_bindings
    PYTHONPATH=build/release/src/python exec python3 benchmarks/bindings/python.py "${@:2}"
  fi
  if [[ $what == --java ]]; then
    build_jar bench
    exec benchmarks/java/compare.sh "$root/build/java/lissom-rocksdbjni.jar" "${@:2}"
  fi
  if [[ $what == --c ]]; then
    need bench build bindings bench
    build_bindings
    exec benchmarks/bindings/c.sh build/release/src/rocksdb build/bench "$rocksdb" "${@:2}"
  fi
  [[ " $* " != *" --calibrate "* ]] || need bench calibrate
  need bench build cluster bench
  configure release -DLISSOM_BUILD_TESTS=OFF -DLISSOM_BUILD_BENCHMARKS=ON \
    -DLISSOM_ROCKSDB_PREFIX="$rocksdb"
  mkdir -p build/bench
  case $what in
    --smoke)
      shift
      compile release lissom_bench
      exec build/release/benchmarks/lissom_bench --db=build/bench/db \
        --benchmarks=fillrandom,readrandom --num=1000000 "$@"
      ;;
    --micro)
      shift
      compile release
      bench_micro "$@"
      ;;
    *)
      compile release lissom_compare
      bench_compare "$@"
      ;;
  esac
}

# A run under callgrind: `operation instructions` lines of one operation each.
count_instructions() {
  local program=build/release/benchmarks/instruction_count
  local out=build/bench/callgrind.out operations
  mkdir -p build/bench
  operations=$(valgrind --tool=callgrind --collect-atstart=no --error-exitcode=1 \
    '--toggle-collect=counted_*' --callgrind-out-file="$out" \
    "$program" build/bench/instructions 2>build/bench/callgrind.log) ||
    die "the program under callgrind failed (build/bench/callgrind.log)"
  callgrind_annotate --inclusive=yes --threshold=100 "$out" |
    sed -n 's/^ *\([0-9,]*\) .*:counted_\([a-z_]*\).*/\2 \1/p' | tr -d , | sort |
    while read -r name total; do
      printf '%s %d\n' "$name" "$((total / operations))"
    done
}

# An operation may take 3 % more than is written down: the count hardly varies,
# but the packaged libraries it goes through may change.
do_instructions() {
  need instructions build cluster bench count
  configure release -DLISSOM_BUILD_TESTS=OFF -DLISSOM_BUILD_BENCHMARKS=ON
  compile release instruction_count
  local file now name count baseline worse=0
  # Each version of the compiler generates different code.
  file=benchmarks/instructions/gcc-$("${CXX:-c++}" -dumpversion | cut -d . -f 1).txt
  [[ -f $file ]] || die "there is no $file." "Copy that of another version, and run: ./dev instructions --record"
  say "Counting under callgrind (a minute)"
  now=$(count_instructions)
  [[ -n $now ]] || die "callgrind counted nothing (build/bench/callgrind.log)"
  if [[ ${1:-} == --record ]]; then
    { sed -n '/^#/p' "$file"; printf '%s\n' "$now"; } >build/bench/instructions.txt
    cp build/bench/instructions.txt "$file"
    say "written to $file"
    return
  fi
  printf '%-14s %12s %10s\n' operation instructions baseline
  while read -r name count; do
    baseline=$(sed -n "s/^$name //p" "$file")
    [[ -n $baseline ]] || die "$file has no entry for '$name'" "Run: ./dev instructions --record"
    local sign=+ change=$(((count - baseline) * 1000 / baseline))
    ((change >= 0)) || sign=- change=${change#-}
    printf '%-14s %12d %10d  %s%d.%d %%\n' "$name" "$count" "$baseline" \
      "$sign" "$((change / 10))" "$((change % 10))"
    ((count * 100 <= baseline * 103)) || worse=1
  done <<<"$now"
  for name in get_copy put; do
    count=$(sed -n "s/^c_${name%_copy} //p" <<<"$now")
    baseline=$(sed -n "s/^$name //p" <<<"$now")
    ((count * 100 <= baseline * 110)) ||
      die "through RocksDB's C API, a ${name%_copy} takes over 10% more instructions than in C++."
    baseline=$count
    count=$(sed -n "s/^cpp_${name%_copy} //p" <<<"$now")
    ((count * 100 <= baseline * 110)) ||
      die "through RocksDB's C++ API, a ${name%_copy} takes over 10% more instructions than through its C API."
  done
  ((worse == 0)) ||
    die "an operation takes over 3% more instructions than $file says." \
      "Find out why (callgrind_annotate build/bench/callgrind.out), or, if it is" \
      "worth it, say so in the commit: ./dev instructions --record"
}
