#!/usr/bin/env bash
# Tests today's build together with real builds of the releases 0.2.0 and 0.8.0:
#
#   tests/releases/check.sh BUILD WORKDIR    BUILD is what ./dev build and ./dev bindings fill
#
# - Today's program reads and changes the databases, backups and dumps of these releases.
# - They reject what today's program has written, and change nothing.
# - The C++ examples of 0.8.0 compile and run with today's library.
# - A cluster of 0.8.0 is upgraded under load. So is one of 0.7.0, whose feature level then rises.
#
# 0.2.0 is the oldest release that knows feature flags, and 0.8.0 is the newest one. CI tests the
# data of every release with the samples in tests/testdata/released. The releases are built in
# WORKDIR (build.sh), where a later run finds them again.
set -euo pipefail
if [[ $# != 2 ]]; then
  echo "usage: $0 BUILD WORKDIR" >&2
  exit 2
fi
here=$(cd "$(dirname -- "$0")" && pwd)
build=$(cd "$1" && pwd)
mkdir -p "$2"
work=$(cd "$2" && pwd)
declare -A cli=([main]=$build/src/tools/cli/lissom [0.2.0]=$work/0.2.0/lissom [0.8.0]=$work/0.8.0/lissom)
new_server=$build/src/server/lissomd

"$here/build.sh" 4cce767 "$work/0.2.0" lissom
"$here/build.sh" b5fb16d7 "$work/0.8.0" lissom lissomd
"$here/build.sh" ff630bc4 "$work/0.7.0" lissomd

# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$here/../src/distributed/cluster/tasks/lib.sh" "$new_server"
export LC_ALL=C

as() {  # as VERSION ARGUMENT... runs that version of lissom, and shows stderr only if it fails.
  "${cli[$1]}" "${@:2}" 2>stderr || fail "lissom $*: $(<stderr)"
}

# records FIRST LAST BYTES prints keys and values in their order, separated by a tab.
records() {
  awk -v first="$1" -v last="$2" -v bytes="$3" 'BEGIN {
    for (i = first; i <= last; ++i) {
      for (value = i "."; length(value) < bytes;) value = value value
      printf "key%06d\t%s\n", i, substr(value, 1, bytes)
    }
  }'
}

has() {  # has VERSION DATABASE FILE [OPTION...]
  local options=("${@:4}")
  ((${#options[@]} > 0)) || options=(--family default)
  [[ $1 == 0.2.0 ]] || options+=(--drop-expiry --keep-formulas)
  as "$1" dump "$2" --format tsv "${options[@]}" >dumped
  [[ $1 != main ]] || sed -i 1d dumped  # Only its dumps have a header.
  cmp dumped "$3" || fail "$1 does not find the entries of $3 in $2"
}

# The features of 0.2.0: compressed tables, a log, range deletes, merges, column families.
# The files *.tsv say what the database must have.
write_plain() {  # write_plain VERSION DATABASE
  records 1 3000 100 | as "$1" load "$2" --create --format tsv --compression zstd
  as "$1" create-family "$2" reversed --comparator reverse-bytewise
  records 1 500 30 | as "$1" load "$2" --family reversed --format tsv
  as "$1" delete "$2" --from key000100 --to key000200
  as "$1" compact "$2" --compression zstd
  records 2001 3500 40 | as "$1" load "$2" --format tsv
  as "$1" delete "$2" --from key003001 --to key003101
  as "$1" delete "$2" key000001
  as "$1" merge "$2" list otter --operator lissom.StringAppend:2c
  as "$1" merge "$2" list stoat
} >/dev/null
{
  records 2 99 100
  records 200 2000 100
  records 2001 3000 40
  records 3101 3500 40
  printf 'list\totter,stoat\n'
} >plain.tsv
records 1 500 30 | tac >reversed.tsv

# Today's program reads a copy of the database, and again after it has rewritten all tables.
opens_whole() {  # opens_whole DATABASE FILE
  rm -rf copy
  cp -r "$1" copy
  has main copy "$2"
  as main verify copy
  as main compact copy --rewrite
  has main copy "$2"
  as main verify copy
} >/dev/null

# A rejected open may create LOCK, and write a line to LOG.
checksums() { find "$1" -type f ! -name LOCK ! -name LOG ! -name LOG.old -exec cksum {} + | sort; }

rejects() {  # rejects VERSION DATABASE COMMAND...
  local before words status
  before=$(checksums "$2")
  for words in "${@:3}"; do
    status=0
    # shellcheck disable=SC2086  # These are the words of a command.
    "${cli[$1]}" $words >rejection 2>&1 || status=$?
    [[ $status == 3 && $(<rejection) == *"newer lissom: the database uses"*"format of release"* ]] ||
      fail "$1 must reject $2, but '$words' ended with $status: $(<rejection)"
  done
  [[ $(checksums "$2") == "$before" ]] || fail "$1 has changed $2"
}

all_reject() {  # all_reject DATABASE
  local release
  for release in 0.2.0 0.8.0; do
    rejects "$release" "$1" "get $1 key000002" "put $1 otter urchins" "compact $1" "verify $1"
  done
  rejects 0.8.0 "$1" "repair $1"
}

# --- Old data opens

for release in 0.2.0 0.8.0; do
  write_plain "$release" "plain-$release"
  has main "plain-$release" plain.tsv
  has "$release" "plain-$release" plain.tsv  # Reads leave the database to the release.
  opens_whole "plain-$release" plain.tsv
  has main copy reversed.tsv --family reversed
  all_reject copy
  echo "today's program opens a database of $release, and the releases reject the result"
done

# Rows get frames. Large values are packed, and records of a few hundred bytes are packed with a
# dictionary. `load` ingests what comes after the first 16 MiB.
awk 'BEGIN { for (i = 1; i <= 20000; ++i) printf "key%06d\t{\"size\":%d,\"kind\":\"row of kind %d\"}\n", i, i * 7919 % 100003, i % 13 }' >rows.tsv
awk 'BEGIN {
  for (i = n = 1; i <= 4000; ++i) {
    printf "key%06d\t", i
    for (field = 1; field <= 20; ++field) printf "field%d_of_record=%d;", field * 7919, n = n * 16807 % 2147483647
    print ""
  }
}' >fields.tsv
records 1 500 20000 >large.tsv
records 1 2200 8000 >ingested.tsv
records 1 300 2000 >blobs.tsv
declare -A flags=([rows]='--compression frames' [blobs]='--min-blob-size 1000')
for name in rows fields large ingested blobs; do
  # shellcheck disable=SC2086  # The flags are words.
  as 0.8.0 load "$name" "$name.tsv" --create ${flags[$name]:-} >/dev/null
  as 0.8.0 backup create "$name.backups" "$name" >/dev/null
  as main backup restore "$name.backups" "$name.restored" >/dev/null
  as main load "$name.restored" "$name.tsv" --format tsv >/dev/null
  for database in "$name"{,.restored}; do opens_whole "$database" "$name.tsv"; done
done
echo "today's program opens frames, packed values, ingested tables, blob files and backups of 0.8.0"

# The name `auto` meant `frames` in earlier releases, so both must keep their meaning.
for compression in frames auto; do
  written=settings-$compression
  {
    as 0.8.0 load "$written" rows.tsv --create --compression "$compression" --bloom-bits 7
    as 0.8.0 create-family "$written" reversed --comparator reverse-bytewise
    as 0.8.0 put "$written" otter urchins --family reversed --expires 2200-01-01T00:00:00Z
    as 0.8.0 backup create "$written.backups" "$written"
    as 0.8.0 dump "$written" "$written.jsonl" --all-families
    as main backup restore "$written.backups" "$written.restored"
    as main load "$written.loaded" "$written.jsonl" --all-families --create
  } >/dev/null
  for database in "$written"{,.restored,.loaded}; do
    opens_whole "$database" rows.tsv
    for line in 'filter_policy = bloom:7' "compression = $compression"; do
      grep -qx "$line" copy/OPTIONS || fail "today's program has lost '$line' of $database"
    done
    expect 2200-01-01T00:00:00 as main get copy otter --family reversed --expiry
  done
done
echo "today's program keeps the settings in the databases, backups and dumps of 0.8.0"

# --- New data is rejected

write_plain main new
{
  as main checkpoint new new.checkpoint
  as main backup create new.backups new
  as main backup restore new.backups new.restored
  cp -r new new.repaired
  rm new.repaired/MANIFEST-*
  as main repair new.repaired
} >/dev/null
for database in new{,.checkpoint,.restored,.repaired}; do all_reject "$database"; done
rejects 0.8.0 new.backups 'backup restore new.backups by-release'
echo "the releases reject today's databases, checkpoints and backups, and change nothing"

# --- The examples of 0.8.0

cmake --install "$build" --prefix "$PWD/installed" >install.log
PKG_CONFIG_PATH=$(dirname -- "$(find "$PWD/installed" -name lissom.pc)")
export PKG_CONFIG_PATH
libraries=${PKG_CONFIG_PATH%/*}
for source in "$work"/0.8.0/source/examples/*.cc; do
  name=$(basename -- "$source" .cc) module=lissom
  [[ $name != cluster_* ]] || module=lissom-cluster
  # The path keeps pkg-config from finding a real RocksDB.
  [[ $name != rocksdb_* ]] || module=$libraries/lissom-rocksdb/lib/pkgconfig/rocksdb.pc
  link=$(pkg-config --cflags --libs "$module")
  # shellcheck disable=SC2086  # The flags are words.
  g++ -std=c++20 "$source" -o example $link || fail "the example $name of 0.8.0 does not compile"
  LD_LIBRARY_PATH=$libraries timeout 60 ./example "$PWD/$name.db" >example.log 2>&1 ||
    fail "the example $name of 0.8.0 has failed"
done
echo "the examples of 0.8.0 run with today's library"

# --- Servers

start 1
await_ready 1
await prints '"level": 6' redis-cli -p 7101 LISSOM STATUS
await prints 1 redis-cli -p 7101 HSET otter eats urchins
stop 1
as main dump server1 --format ldb --family default >server.before
expect 'newer lissom' timeout 60 "$work/0.8.0/lissomd" --dir server1 --listen "$host:7101"
as main dump server1 --format ldb --family default >server.after
cmp server.before server.after || fail "0.8.0 has changed the entries of a server"
start 1
await prints urchins redis-cli -p 7101 HGET otter eats
stop 1
echo "0.8.0 rejects the directory of today's server, and changes no entry"

for release in 0.8.0 0.7.0; do
  printf 'upgrade from %s: ' "$release"
  bash "$here/../src/distributed/cluster/tasks/upgrade.sh" "$new_server" "$work/$release/lissomd"
done
