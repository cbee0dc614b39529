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

undo() { git checkout -q . && git clean -q -f; }

mkdir -p util table db src benchmarks examples tests build/test
cp -r "$root"/{.ci,.clang-tidy,.gitignore} .
cat >dev <<'TEXT'
#!/bin/sh
[ "$1" = install ] || eval "${DEV:-}"
TEXT
mkdir tests/ci
printf '#!/bin/sh\n' >tests/ci/scripts_test.sh
chmod +x dev tests/ci/scripts_test.sh
echo 'inline int Divisor() { return 1; }' >util/divide.h
printf '#include "util/divide.h"\nint Divide(int n) { return n / Divisor(); }\n' >util/divide.cc
echo 'int flushes;' >db/flush.cc
git init -q -b main
git add -A

# The gate fails if any step does, also one beside the tests, and leaves no state in git.
.ci/run >/dev/null
prints '' git ls-files --modified --others --exclude-standard
for step in 'check format' 'docs --check' test build bindings instructions \
  'bindings --check' 'java --check lint contents unit compare'; do
  DEV="[ \"\$*\" != '$step' ]" refuses FAILED .ci/run
done
for verb in build bindings instructions java; do
  DEV="[ \$1 != $verb ] || echo 'a.cc:1:1: warning: unused'" refuses 'without a warning' .ci/run
done
mkdir build/release
echo 'lissomd is not built' >build/release/left_out.txt
refuses 'release: FAILED' .ci/run

DEV=false refuses FAILED .ci/long asan
DEV="[ \"\$*\" != 'check tidy' ]" refuses FAILED .ci/long tidy
refuses "no stage 'other'" .ci/long asan other
seed() { env -u LISSOM_SEED .ci/long asan | grep '== seed'; }
[[ $(seed) != "$(seed)" ]] || fail "two runs have the same seed"

compile_with() {  # compile_with FLAGS SOURCE...
  local source separator='['
  for source in "${@:2}"; do
    printf '%s\n{\n"directory": "%s",\n"command": "clang++-22 -I%s %s -o a.o -c %s",\n"file": "%s"\n}' \
      "$separator" "$work" "$work" "$1" "$work/$source" "$work/$source"
    separator=,
  done >build/test/compile_commands.json
  printf '\n]\n' >>build/test/compile_commands.json
}

# clang-tidy reads each source once: in its batch, or else alone. It repeats only the
# runs that a change reaches, and those that have failed.
echo '#include "util/divide.cc"  // NOLINT' >build/test/util_batch.cc
sources=(build/test/util_batch.cc util/divide.cc db/flush.cc db/flush.cc)
tidy() { .ci/tidy build/test 1 clang-tidy-22 ''; }
tidied() { tidy >&2 && touch build/test/tidy/seconds && cut -d ' ' -f 2 build/test/tidy/seconds; } 2>/dev/null
compile_with '' "${sources[@]}"
prints 'build/test/util_batch.cc db/flush.cc' tidied
prints '' tidied
echo '// A comment.' >>util/divide.h
prints build/test/util_batch.cc tidied
echo 'struct bad_name {};' >>util/divide.h
refuses identifier-naming tidy
refuses identifier-naming tidy
undo
echo 'struct bad_name {};' >src/without_command.cc
refuses identifier-naming tidy
undo
sed -i 's/modernize-use-nullptr/modernize-*/' .clang-tidy
refuses trailing-return-type tidy
undo
compile_with '-Werror=missing-prototypes' "${sources[@]}"
refuses missing-prototypes tidy

# Each source and header must compile alone, and a header needs a guard.
includes() { .ci/includes.py build/test 1; }
compile_with '' util/divide.cc db/flush.cc
refuses redefinition includes
sed -i '1i #pragma once' util/divide.h
includes >/dev/null
echo 'inline std::string Name();' >db/name.h
refuses db/name.h includes
rm db/name.h
echo 'int Half() { return Divisor(); }' >>db/flush.cc
refuses db/flush.cc includes
# It must not help that the other source includes the header.
sed -i '1i #include <cstdlib>' util/divide.cc
printf '#if 0\n#include <cstdlib>\n#endif\nvoid Stop() { std::abort(); }\n' >db/flush.cc
refuses db/flush.cc includes
sed -i '/^#if/d; /^#endif/d' db/flush.cc
includes >/dev/null
echo "the scripts of .ci run the right checks"
