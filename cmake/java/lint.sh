#!/usr/bin/env bash
# Checks Java sources with google-java-format and Checkstyle. With --fix it formats them first.
#
#   lint.sh [--fix] [SOURCE_OR_FOLDER...]   (default: all)
set -euo pipefail
# shellcheck source=cmake/java/common.sh
source "$(dirname -- "$0")/common.sh"

mode=(--dry-run --set-exit-if-changed)
if [[ ${1:-} == --fix ]]; then
  mode=(--replace)
  shift
fi
(($# > 0)) || set -- "$root"/{src,tests,examples,benchmarks}
formatter=$(artifact com.google.googlejavaformat:google-java-format:2.0.0:jar:all-deps)
checkstyle=$(class_path "$root/cmake/java/checkstyle.pom")

find "$@" -name '*.java' -print0 | xargs -0 java "${quick_jvm[@]}" -jar "$formatter" "${mode[@]}" ||
  fail "these sources are not formatted with google-java-format. Run: ./dev java --format"
java "${quick_jvm[@]}" -cp "$checkstyle" com.puppycrawl.tools.checkstyle.Main \
  -c "$root/cmake/java/checkstyle.xml" "$@" || fail "Checkstyle complains"
