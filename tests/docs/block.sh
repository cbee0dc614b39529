#!/usr/bin/env bash
# Prints the block of docs/PAGE that has NAME after its language, as in "sh NAME". Of a block in
# the language `console` it prints only the commands, each on one line and without its prompt.
#
#   block.sh PAGE NAME
#
# It fails if there is no such block, so assign its output to a variable before you use it.
set -euo pipefail
awk -v name="${2:?usage: block.sh PAGE NAME}" '
  /^```/ { inside = NF == 2 && $2 == name; console = $1 == "```console"; next }
  !inside || (console && !continued && !sub(/^\$ /, "")) { next }
  { found = 1; continued = console && sub(/\\$/, ""); printf "%s%s", $0, (continued ? "" : "\n") }
  END { exit !found }
' "$(dirname -- "$0")/../../docs/$1" || {
  echo "block.sh: docs/$1 has no block $2" >&2
  exit 1
}
