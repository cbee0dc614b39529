# shellcheck shell=bash
# The verbs `check` and `format` of ./dev, which reads this file.
# shellcheck disable=SC2154  # ./dev sets the variables that are not set here.

source_folders=(include util table db src tests benchmarks examples docs)

# The C and C++ sources that must be formatted, one a line. Not from git: it may not be there.
# .ci/old-format.sha256 lists the files that an earlier clang-format has laid out differently.
# Each keeps that layout until it changes, and its line can then be deleted.
sources() {
  comm -23 <(find "${source_folders[@]}" -name '*.h' -o -name '*.cc' -o -name '*.c' | sort) \
    <(sha256sum --check .ci/old-format.sha256 2>/dev/null | sed -n 's/: OK$//p' | sort)
}

check_format() {
  need check format check
  mkdir -p build
  if ! sources | xargs clang-format-22 --dry-run -Werror 2>build/format.log; then
    sed -n 's/^\([^: ]*\):[0-9]*:[0-9]*: error.*/  \1/p' build/format.log | sort | uniq -c >&2
    die "these sources are not formatted (see build/format.log)." \
      "Run: ./dev format"
  fi
  { find .ci -type f -perm -u+x ! -name '*.py' -print0 && find .ci cmake "${source_folders[@]}" -name '*.sh' -print0; } |
    xargs -0 shellcheck -x dev || die "shellcheck found problems"
  find .ci "${source_folders[@]}" -regex '.*\.pyi?' -print0 | xargs -0 flake8 ||
    die "flake8 found problems"
  find .ci benchmarks src tests/benchmarks tests/docs tests/src/rocksdb tests/src/python/typed_use.py \
    -regex '.*\.pyi?' ! -path 'src/java/*' -print0 |
    xargs -0 mypy --strict --no-error-summary --cache-dir build/mypy ||
    die "mypy found problems"
  # One run cannot read two modules of one name, and src/rocksdb has a generate.py, too.
  mypy --strict --no-error-summary --cache-dir build/mypy src/java/*.py ||
    die "mypy found problems"
  # Sphinx need not be installed, so its types count as unknown.
  mypy --strict --no-error-summary --cache-dir build/mypy-site \
    --no-site-packages --disable-error-code import --allow-subclassing-any docs/site/*.py ||
    die "mypy found problems"
  find "${source_folders[@]}" -name '*.js' -print0 |
    NODE_PATH=$tools/node_modules xargs -0 "$tools/node_modules/.bin/eslint" --config .ci/eslint.config.cjs ||
    die "eslint found problems"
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
  run_tidy build/test '-clang-analyzer-*'
}

# The list turns off the checks that `tidy` runs, and the analyzer's checkers that are
# newer than the sources.
check_analyze() {
  local -a off=({bugprone,concurrency,cppcoreguidelines,google,modernize,performance,readability}'-*'
    clang-analyzer-{core.{BitwiseShift,FixedAddressDereference,NullPointerArithm},'optin.'{core,taint}'.*'}
    clang-analyzer-security.{ArrayBound,MmapWriteExec,PointerSub,'cert.*'}
    clang-analyzer-unix.{BlockInCriticalSection,Chroot,Errno,StdCLibraryFunctions,Stream})
  need check build cluster test tidy jni
  configure alone
  compile alone src/distributed/cluster/wire/cluster.pb.h
  run_tidy build/alone "$(printf -- '-%s,' "${off[@]}")"
}

run_tidy() {  # run_tidy BUILD CHECKS
  .ci/tidy "$1" "$jobs" clang-tidy-22 "$2" ||
    die "clang-tidy found problems. A NOLINT must name its check and its reason."
  # No build of the tests has the programs in C.
  find benchmarks -name '*.c' -print0 |
    xargs -0 -I {} clang-tidy-22 --quiet "--checks=$2" {} -- -std=gnu23 -w ||
    die "clang-tidy found problems in a C program"
  say "clang-tidy: no problems found"
}

check_includes() {
  need check build cluster test test-compiler jni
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
  need format format
  sources | xargs clang-format-22 -i
}
