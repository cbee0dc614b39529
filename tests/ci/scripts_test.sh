#!/usr/bin/env bash
# The scripts of .ci decide what is checked, so a mistake in them would go unnoticed.
# This tries them in a small repository, whose ./dev only runs $DEV. The gate calls it.
set -euo pipefail

root=$(readlink -f -- "$(dirname -- "${BASH_SOURCE[0]}")/../..")
work=$(readlink -f -- "$(mktemp -d)")
trap 'rm -rf "$work"' EXIT
cd "$work"
export CCACHE_DIR=$work/build/cache GIT_CONFIG_GLOBAL=/dev/null
unset CCACHE_RECACHE

fail() {
  echo "FAILED in line ${BASH_LINENO[1]}: $1" >&2
  exit 1
}

prints() {  # prints WORDS COMMAND...
  local printed
  printed=$("${@:2}" | xargs) || fail "the command has failed"
  [[ $printed == "$1" ]] || fail "it prints '$printed'"
}

refuses() {  # refuses TEXT COMMAND...
  local printed
  ! printed=$("${@:2}" 2>&1) || fail "the command has passed"
  [[ $printed == *"$1"* ]] || fail "it prints '$printed'"
}

commit() { git add -A && git -c user.name=test -c user.email=test@localhost commit -q -m change; }
undo() { git reset -q --hard && git ls-files --others --exclude-standard | xargs -r rm; }

mkdir -p include util table db/output src benchmarks examples tests/{util,db,engine} build
cp -r "$root"/{.ci,.clang-tidy,.gitignore} .
rm -rf .ci/passed
cat >dev <<'TEXT'
#!/bin/sh
[ "$1" = install ] || eval "${DEV:-}"
TEXT
chmod +x dev
touch tests/{util,db,engine}/CMakeLists.txt
echo 'inline int Divisor() { return 1; }' >util/divide.h
printf '#include "util/divide.h"\nint Divide(int n) { return n / Divisor(); }\n' >util/divide.cc
echo 'int flushes;' >db/output/flush.cc
git init -q -b main
commit

# Only a passing run on the files of a commit writes that commit down.
DEV=false refuses FAILED .ci/long asan
prints all .ci/base asan
DEV='touch util/new.cc' .ci/long asan >/dev/null
prints all .ci/base asan
DEV='rm util/new.cc' .ci/long asan >/dev/null
prints all .ci/base asan
.ci/long asan tsan clang tidy >/dev/null
prints "$(git rev-parse HEAD)" .ci/base asan
commit
sed -i "s/^[^ ]*/$(git rev-parse HEAD)/" .ci/passed/asan
refuses 'not written by a passing run' .ci/fits
undo

# What counts as a change, and which checks it gets.
prints '' .ci/changes reached clang
echo '#include <vector>' >>util/divide.h
prints util/divide.cc .ci/changes reached clang
echo '// A comment.' >>util/divide.cc
prints '' .ci/changes sources tidy-engine
prints '' .ci/changes tests asan
echo 'int More();' >>util/divide.h
prints util/divide.cc .ci/changes sources tidy-engine
prints '' .ci/changes sources tidy-cluster
prints util .ci/changes tests asan
echo 'int more;' >>db/output/flush.cc
prints 'engine util' .ci/changes tests tsan
undo
echo 'int more;' | tee db/db.cc >examples/first.cc
prints 'db engine examples' .ci/changes tests asan
undo
.ci/fits >/dev/null
seq 100000 >src/large.cc
refuses '.ci/long tidy-programs' .ci/fits
undo

# What tidy-changes has passed is read again if the source, a header or a setting changes.
echo 'int more;' | tee -a util/divide.cc >>db/output/flush.cc
commit
DEV=false refuses FAILED .ci/long tidy-changes
both='db/output/flush.cc util/divide.cc'
prints "$both" .ci/changes sources tidy-engine
.ci/long tidy-changes >/dev/null
commit
prints '' .ci/changes sources tidy-engine
prints "$both" .ci/changes sources tidy-engine "$(.ci/base tidy-engine)"
for file in util/divide.cc util/divide.h; do
  echo '// A comment.' >>$file
  prints util/divide.cc .ci/changes sources tidy-engine
  undo
done
echo '# An option.' >db/CMakeLists.txt
prints db/output/flush.cc .ci/changes sources tidy-engine
undo
echo '# A setting.' >>.clang-tidy
prints "$both" .ci/changes sources tidy-engine
undo

git checkout -q --orphan rewritten
commit
prints all .ci/base asan

# A run of clang-tidy is left out only if it has passed, and nothing has changed since.
compile_with() {
  printf '[{"directory": "%s",\n"command": "clang++ -I%s %s -c %s",\n"file": "%s"}]\n' \
    "$work" "$work" "$1" "$work/util/divide.cc"{,} >build/compile_commands.json
}
tidy() { .ci/tidy-one build --checks= util/divide.cc; }
compile_with ''
tidy
tidy
prints 1 grep -c . build/seconds
sed -i 's/return 1/return 0/' util/divide.h
refuses DivideZero tidy
refuses DivideZero tidy
undo
sed -i 's/modernize-use-nullptr/modernize-*/' .clang-tidy
refuses trailing-return-type tidy
undo
compile_with '-Werror=missing-prototypes'
refuses missing-prototypes tidy
echo "the scripts of .ci choose the right checks"
