#!/usr/bin/env bash
# No decision may depend on the words of an error: they change, and a path or a key can
# contain them. This finds the usual ways to search or compare a message.
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.."
export LC_ALL=C

# How many such places a file may have, and why.
allowed() {
  case $1 in
    src/tools/cli/verb.cc) echo 6 ;;              # The messages of CLI11.
    src/tools/import/source_db.cc) echo 1 ;;      # RocksDB's C functions return only a text.
    src/tools/import/store_library.cc) echo 2 ;;  # So does dlerror.
    util/os/system/libraries.h) echo 4 ;;         # The same.
    # These replace a temporary path by the one that the user knows.
    db/ingest/staged_tables.cc | src/tools/import/import.cc) echo 1 ;;
    src/distributed/server/lissomd_flags.cc) echo 2 ;;   # The messages of CLI11.
    src/distributed/server/lissomd_server.cc) echo 1 ;;  # It explains the ports if a message shows one.
    # These only cut off a beginning, such as Redis's ERR, to quote the rest.
    src/distributed/cluster/wire/call_errors.h | src/distributed/server/routing/key_routes.cc | \
      src/distributed/server/commands/transaction_plan.cc) echo 1 ;;
    *) echo 0 ;;
  esac
}

call='\b(message\(\)|what\(\)|(PlainText|MessageOf)\([^;,]*?\)|status(\(\))?\.ToString\(\))'
text="($call|\\b(message|error|complaint)\\b(?![.(]|->))"
search='StrContains|(Starts|Ends)With|(Consume|Strip)(Pre|Suf)fix|StrReplaceAll|strstr|regex_\w+'
pattern="\\b($search)\\([^,;]*?$text"
pattern+="|($call|\\b(message|error|complaint))\\)*\\s*\\.(r?find|(starts|ends)_with|compare|contains)\\("
pattern+="|$call\\)*\\s*[!=]=|\\bmessage(\\.substr\\([^;]*?\\))?\\s*[!=]=\\s*\""
pattern+='|\bstr\((e|error|failure)\)|\.args\[|\.strerror\b'  # Python.

for bad in $'absl::StrContains(\n  db.status().message(), "x")' 'ToStd(s.message()).ends_with(kX)' \
  's.message() == kX' 'message.substr(0, 1) == "x"' 'if "x" in str(error):'; do
  grep -qPz "$pattern" <<<"$bad" || { echo "the pattern misses: $bad" && exit 1; }
done

found=$(grep -rPzo --include='*.'{cc,h,py} "$pattern" benchmarks db examples include src table util |
  tr '\n\0' ' \n')
status=0
while read -r count file; do
  ((count > $(allowed "$file"))) || continue
  grep -F "$file:" <<<"$found"
  status=1
done < <(cut -d: -f1 <<<"$found" | uniq -c)
((status == 0)) || echo "Decide by the code, the ErrorDetail or a payload, not by the message."
exit "$status"
