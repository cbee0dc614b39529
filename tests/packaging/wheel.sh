#!/usr/bin/env bash
# Installs the Python package into a new virtual environment, without an index, and runs
# the manual's examples and the package's tests there.
#
#   wheel.sh SCRATCH PYTHON WHEEL_OR_URL [--with-program]
#
# With the flag, the package must also install the program `lissom`.
set -euo pipefail
tests=$(cd "$(dirname -- "${BASH_SOURCE[0]}")/../src/python" && pwd)
scratch=$1
python=$2
package=$3
rm -rf "$scratch"
"$python" -m venv "$scratch"
"$scratch/bin/pip" install --quiet --no-index --no-cache-dir "$package"
for test in manual_test package_test misuse_test; do
  env -u PYTHONPATH "$scratch/bin/python" -B "$tests/$test.py" >"$scratch/log" 2>&1 ||
    { cat "$scratch/log" >&2; exit 1; }
done

if [[ ${4:-} == --with-program ]]; then
  "$scratch/bin/python" -c 'import lissom, sys; lissom.open(sys.argv[1], create=True)["otter"] = "fish"' "$scratch/db"
  "$scratch/bin/lissom" verify "$scratch/db" >/dev/null
  [[ $("$scratch/bin/lissom" get "$scratch/db" otter) == fish ]] ||
    { echo "wheel: the program lissom does not read what Python has written" >&2; exit 1; }
fi

# A wheel for all systems brings each library that not every system has, and its licence.
if [[ $package == *manylinux* ]]; then
  outside=$(ldd "$scratch"/lib/*/site-packages/lissom/_core.abi3.so | grep -E 'absl|zstd|xxhash' |
    grep -v lissom.libs || true)
  [[ -z $outside ]] || { echo "wheel: these come from the system: $outside" >&2; exit 1; }
  ls "$scratch"/lib/*/site-packages/lissom-*.dist-info/licenses/{abseil,zstd,xxhash} >/dev/null
fi
printf '  %-50s runs\n' "${package##*/} on $("$python" --version)"
rm -rf "$scratch"
