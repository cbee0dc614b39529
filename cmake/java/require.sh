#!/usr/bin/env bash
# Fails with a message unless the JDK and Maven are new enough to build the jar. Scripts call it
# before they compile the native library, because that takes minutes.
set -euo pipefail
# shellcheck source=cmake/java/common.sh
source "$(dirname -- "$0")/common.sh"

# require NAME MINIMUM ADVICE COMMAND... runs a command that prints the version of a tool.
require() {
  local pattern='(javac|Apache Maven) ([0-9][0-9.]*)' found="none was found"
  if [[ $("${@:4}" 2>&1) =~ $pattern ]]; then
    ! printf '%s\n' "$2" "${BASH_REMATCH[2]}" | sort -C -s -t . -k 1,1n -k 2,2n || return 0
    found="this is version ${BASH_REMATCH[2]}"
  fi
  echo "Building the jar needs $1 $2 or later, but $found. Install it, and $3." >&2
  exit 1
}

require JDK 25 "set JAVA_HOME to its directory" javac -version
require Maven 3.10 "put its directory bin first in PATH" mvn --batch-mode --version
