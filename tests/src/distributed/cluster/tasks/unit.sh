#!/usr/bin/env bash
# The systemd unit has the programs that it runs, and allows the system calls whose wrappers
# lissomd imports. It needs Debian and systemd-analyze.
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"
unit=$source_dir/cmake/debian/lissom-server.lissomd.service

depends=$(sed -n '/^Package: lissom-server$/,/^$/s/^Depends://p' "$source_dir/cmake/debian/control")
reloader=$(sed -n 's/^ExecReload=\([^ ]*\).*/\1/p' "$unit")
package=$({ dpkg -S "$reloader" || dpkg -S "/usr$reloader"; } 2>/dev/null | cut -d: -f1)
[[ $depends == *" $package,"* ]] || fail "lissom-server does not depend on $package"

calls_of() {  # calls_of GROUP
  local name
  for name in $(systemd-analyze syscall-filter "$1" 2>/dev/null | grep -oP '^ +\K[@a-z_][\w-]*'); do
    if [[ $name == @* ]]; then calls_of "$name"; else echo "$name"; fi
  done
}
calls_of "$(sed -n 's/^SystemCallFilter=//p' "$unit")" >allowed
calls_of @known >known
nm -Du bin/lissomd | grep -oP ' U \K\w+' | grep -Fxf known >imported
grep -qx fdatasync imported || fail "the system calls of lissomd were not found"
# These functions of the C library make other calls than those with their names.
if grep -Fxvf allowed imported | grep -vxE 'signal|syscall|time'; then fail "the unit forbids these calls"; fi
