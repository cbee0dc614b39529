#!/usr/bin/env bash
# Fails with a message that names the version that is needed, unless these tools are new
# enough. Scripts call it before they install or compile anything.
#
#   require.sh compiler|cmake|python|node|jdk|maven...
set -euo pipefail

# require NAME MINIMUM ADVICE COMMAND... runs a command that prints the version of a tool.
require() {
  local pattern=$'(^v?|\n|javac |Maven |Python |cmake version )([0-9]+)(\\.([0-9]+))?[0-9.]*'
  local found="none was found" printed major minor
  IFS=. read -r major minor <<<"$2"
  if printed=$("${@:4}" 2>&1) && [[ $printed =~ $pattern ]]; then
    ((BASH_REMATCH[2] * 1000 + ${BASH_REMATCH[4]:-0} < major * 1000 + ${minor:-0})) || return 0
    found="this is version ${BASH_REMATCH[0]#"${BASH_REMATCH[1]}"}"
  fi
  echo "lissom needs $1 $2 or later, but $found. Install it, and $3." >&2
  exit 1
}

first_in_path="put its directory bin first in PATH"
for tool; do
  case $tool in
    compiler)
      read -ra compiler <<<"${CXX:-c++}"
      case $("${compiler[@]}" --version 2>&1 || true) in
        *"Apple clang"*) ;;  # It has version numbers of its own.
        *"clang version"*) require clang 22 "name it in CXX" "${compiler[@]}" -dumpversion ;;
        *) require GCC 16 "$first_in_path, or name it in CXX" "${compiler[@]}" -dumpversion ;;
      esac
      ;;
    cmake) require CMake 4.4 "$first_in_path" cmake --version ;;
    python) require Python 3.15 "$first_in_path" python3 --version ;;
    node) require Node.js 26 "$first_in_path" node --version ;;
    jdk) require JDK 25 "set JAVA_HOME to its directory" "${JAVA_HOME:+$JAVA_HOME/bin/}javac" -version ;;
    maven) require Maven 3.10 "$first_in_path" mvn --batch-mode --version ;;
    *) echo "require.sh does not know the tool '$tool'." >&2 && exit 2 ;;
  esac
done
