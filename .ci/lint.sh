# shellcheck shell=bash
# The verbs `check` and `format` of ./dev, which reads this file.
# shellcheck disable=SC2154  # ./dev sets the variables that are not set here.

source_folders=(include util table db src tests benchmarks examples docs)

# All our C++ sources, one a line. Not from git: it may not be there.
sources() {
  local folder
  for folder in "${source_folders[@]}"; do
    [[ ! -d $folder ]] || find "$folder" -name '*.h' -o -name '*.cc' -o -name '*.c'
  done | sort
}

check_format() {
  need check check
  mkdir -p build
  if ! sources | xargs clang-format --dry-run -Werror 2>build/format.log; then
    sed -n 's/^\([^: ]*\):[0-9]*:[0-9]*: error.*/  \1/p' build/format.log | sort | uniq -c >&2
    die "these sources are not formatted (see build/format.log)." \
      "Run: ./dev format"
  fi
  { find .ci -type f -perm -u+x ! -name '*.py' -print0 && find cmake "${source_folders[@]}" -name '*.sh' -print0; } |
    xargs -0 shellcheck -x dev || die "shellcheck found problems"
  find .ci "${source_folders[@]}" -regex '.*\.pyi?' -print0 | xargs -0 /usr/bin/python3 -m flake8 ||
    die "flake8 found problems"
  find .ci benchmarks src tests/benchmarks tests/docs tests/src/rocksdb tests/src/python/typed_use.py \
    -regex '.*\.pyi?' ! -path 'src/java/*' -print0 |
    xargs -0 /usr/bin/python3 -m mypy --strict --no-error-summary --cache-dir build/mypy ||
    die "mypy found problems"
  # One run cannot read two modules of one name, and src/rocksdb has a generate.py, too.
  /usr/bin/python3 -m mypy --strict --no-error-summary --cache-dir build/mypy src/java/*.py ||
    die "mypy found problems"
  # Sphinx need not be installed, so its types count as unknown.
  /usr/bin/python3 -m mypy --strict --no-error-summary --cache-dir build/mypy-site \
    --no-site-packages --disable-error-code import --allow-subclassing-any docs/site/*.py ||
    die "mypy found problems"
  # A Node.js that is not Debian's does not look for Debian's modules by itself.
  find "${source_folders[@]}" -name '*.js' -print0 |
    NODE_PATH=/usr/share/nodejs xargs -0 /usr/bin/eslint --format unix || die "eslint found problems"
  say "format: all sources pass clang-format, shellcheck, flake8, mypy and eslint"
}

check_layering() {
  configure_tests check test
  compile test layering_test
  run_ctest test -R '^layering_test$'
}

check_clang() {
  need check test-compiler
  configure_tests check test
  compile test
  say "clang: no warnings, and locks are held where they must be"
}

check_tidy() {
  need check tidy jni
  configure_tests check test
  compile test src/distributed/cluster/wire/cluster.pb.h lissom_precompiled{,-O0,-O1}
  run_tidy build/test clang-tidy-22 '-clang-analyzer-*'
}

# Version 22 of the analyzer is no faster, and the NOLINTs are those that 14 needs.
check_analyze() {
  need check build cluster test analyze jni
  configure alone
  compile alone src/distributed/cluster/wire/cluster.pb.h
  run_tidy build/alone clang-tidy \
    '-bugprone-*,-concurrency-*,-cppcoreguidelines-*,-google-*,-modernize-*,-performance-*,-readability-*'
}

run_tidy() {  # run_tidy BUILD PROGRAM CHECKS
  .ci/tidy "$1" "$jobs" "$2" "$3" ||
    die "$2 found problems. A NOLINT must name its check and its reason."
  # No build of the tests has the programs in C.
  find benchmarks -name '*.c' -print0 |
    xargs -0 -I {} "$2" --quiet "--checks=$3" {} -- -std=gnu11 -w ||
    die "$2 found problems in a C program"
  say "$2: no problems found"
}

check_includes() {
  need check build cluster test clang jni
  configure alone
  compile alone src/distributed/cluster/wire/cluster.pb.h
  .ci/includes.py build/alone "$jobs" || die "a source or a header does not compile alone"
  say "includes: each source and each header compiles alone"
}

do_check() {
  local part
  local -a parts=()
  while (($#)); do
    case $1 in
      format | layering | clang | tidy | includes | analyze) parts+=("$1") ;;
      *) die "check has no step '$1'" "The steps are: format layering clang tidy includes analyze" ;;
    esac
    shift
  done
  ((${#parts[@]})) || parts=(format layering clang tidy)
  unset CXX  # The checks need clang.
  for part in "${parts[@]}"; do "check_$part"; done
}

do_format() {
  need format check
  sources | xargs clang-format -i
}
