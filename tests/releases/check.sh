#!/usr/bin/env bash
# Tries today's programs together with the real releases 0.2.0 to 0.7.0:
#
#   tests/releases/check.sh LISSOM LISSOMD JAR WORKDIR
#
# - Today's program reads and changes the databases that each release wrote.
# - Each release either reads today's databases correctly, or rejects them by the name of a
#   feature and changes nothing. Downgrades are not promised: if a new feature ends one that
#   is checked here, use opens_whole_or_is_refused in that check.
# - A Java program that was compiled against the jar of 0.6.0 continues with JAR on data that the
#   jars of 0.6.0 and 0.7.0 wrote.
# - Clusters of each release are upgraded under load.
#
# The releases are built in WORKDIR (build.sh), where a later run finds them again.
set -euo pipefail
if [[ $# != 4 ]]; then
  echo "usage: $0 LISSOM LISSOMD JAR WORKDIR" >&2
  exit 2
fi
here=$(cd "$(dirname -- "$0")" && pwd)
mkdir -p "$4"
work=$(cd "$4" && pwd)
declare -A cli=([main]=$(readlink -f -- "$1"))
for release in 0.2.0 0.3.0 0.4.0 0.5.0 0.6.0 0.7.0; do cli[$release]=$work/$release/lissom; done
new_server=$(readlink -f -- "$2")
declare -A jar=([main]=$(readlink -f -- "$3"))
for release in 0.6.0 0.7.0; do jar[$release]=$work/$release/lissom-rocksdbjni.jar; done

"$here/build.sh" 4cce767 "$work/0.2.0"
"$here/build.sh" 2b468e7 "$work/0.3.0"
"$here/build.sh" 40251b01 "$work/0.4.0"
"$here/build.sh" a4af802f "$work/0.5.0"
"$here/build.sh" e4e1a8fe "$work/0.6.0"
"$here/build.sh" ff630bc4 "$work/0.7.0"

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
  [[ $1 != main ]] || options+=(--drop-expiry --keep-formulas)
  as "$1" dump "$2" --format tsv "${options[@]}" >dumped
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

# Reads a copy of the database, and again after it has rewritten all tables.
opens_whole() {  # opens_whole VERSION DATABASE FILE
  rm -rf copy
  cp -r "$2" copy
  has "$1" copy "$3"
  as "$1" verify copy
  as "$1" compact copy --rewrite
  has "$1" copy "$3"
  as "$1" verify copy
} >/dev/null

# LOG is the text for operators, in which a refused open may be noted.
checksums() { find "$1" -type f ! -name 'LOG' ! -name 'LOG.old' -exec cksum {} + | sort; }

is_refused() {  # is_refused DATABASE FEATURE [VERSION]
  local version=${3:-0.2.0} before words status
  before=$(checksums "$1")
  for words in "get $1 key000002" "put $1 otter urchins" "compact $1" "verify $1"; do
    status=0
    # shellcheck disable=SC2086  # These are the words of a command.
    "${cli[$version]}" $words >refusal 2>&1 || status=$?
    [[ $status == 3 && $(<refusal) == *"newer lissom: the database uses"*"$2"* ]] ||
      fail "$version must refuse $2, but '$words' ended with $status: $(<refusal)"
  done
  [[ $(checksums "$1") == "$before" ]] || fail "$version has changed $1"
  echo "$version refuses $1 because of $2, and changes nothing"
}

# Only a release may reject a database. Today's program must open all of them.
opens_whole_or_is_refused() {  # opens_whole_or_is_refused VERSION DATABASE FILE
  rm -rf probe
  cp -r "$2" probe
  if [[ $1 == main ]] || "${cli[$1]}" verify probe >refusal 2>&1; then
    opens_whole "$@"
  else
    is_refused probe '' "$1"
  fi
}

for writer in 0.{2..7}.0 main; do write_plain "$writer" "plain-$writer"; done
for pair in 0.{2..7}.0' main' 'main '0.{2..6}.0; do
  read -r writer reader <<<"$pair"
  opens_whole "$reader" "plain-$writer" plain.tsv
  has "$reader" copy reversed.tsv --family reversed
  mv copy back
  opens_whole_or_is_refused "$writer" back plain.tsv
  rm -r back
  echo "$reader opens a database of $writer, and $writer does not misread the result"
done

# Rows get frames, unless the compression of 0.3.0 is asked for.
awk 'BEGIN { for (i = 1; i <= 20000; ++i) printf "key%06d\t{\"size\":%d,\"kind\":\"row of kind %d\"}\n", i, i * 7919 % 100003, i % 13 }' >rows.tsv
for compression in auto zstd:-1; do
  as main load "rows-$compression" rows.tsv --create --compression "$compression" >/dev/null
  as main compact "rows-$compression" >/dev/null
done
is_refused rows-auto frames
is_refused rows-auto frames 0.3.0
opens_whole main rows-auto rows.tsv
opens_whole 0.3.0 rows-zstd:-1 rows.tsv

# Large values are packed, unless frames are asked for, or a release has saved the options.
records 1 500 20000 >large.tsv
as main load packed large.tsv --create >/dev/null
as main compact packed >/dev/null
opens_whole main packed large.tsv
as main load framed large.tsv --create --compression frames >/dev/null
as main compact framed >/dev/null
as main backup create framed.backups framed >/dev/null
as main dump framed framed.jsonl --all-families >/dev/null
cp -r packed unpacked
as main compact unpacked --rewrite --compression frames >/dev/null
for release in 0.4.0 0.5.0; do
  is_refused packed 'packed values' "$release"
  as "$release" backup restore framed.backups "restored-$release" >/dev/null
  as "$release" load "loaded-$release" framed.jsonl --all-families --create >/dev/null
  for database in framed unpacked {restored,loaded}-"$release"; do
    opens_whole "$release" "$database" large.tsv
    grep -qx 'compression = auto' copy/OPTIONS || fail "$release cannot use the saved options of $database"
  done

  kept=kept-$release
  {
    as "$release" load "$kept" large.tsv --create
    as "$release" compact "$kept"
    as main create-family "$kept" later
    as main load "$kept" large.tsv --family later
    as main compact "$kept" --rewrite
  } >/dev/null
  has main "$kept" large.tsv
  opens_whole "$release" "$kept" large.tsv
  has "$release" copy large.tsv --family later
  as main compact "$kept" --rewrite --compression auto >/dev/null
  is_refused "$kept" 'packed values' "$release"
  echo "a database of $release keeps its format until the compression is set, and frames lead back to it"
done

# Records of a few hundred bytes are packed with a dictionary. Only the flush of `load` does that, not `compact`.
awk 'BEGIN {
  for (i = n = 1; i <= 4000; ++i) {
    printf "key%06d\t", i
    for (field = 1; field <= 20; ++field) printf "field%d_of_record=%d;", field * 7919, n = n * 16807 % 2147483647
    print ""
  }
}' >fields.tsv
as main load fields fields.tsv --create >/dev/null
for release in 0.4.0 0.5.0; do is_refused fields 'packed values' "$release"; done
as main compact fields --rewrite --compression frames >/dev/null
for release in 0.4.0 0.5.0; do opens_whole "$release" fields fields.tsv; done
echo "frames lead back from values with a dictionary, too"

# 0.6.0 reads and writes both kinds of packed values. The rejection by 0.5.0 shows that they are packed.
for pair in '0.6.0 main' 'main 0.6.0'; do
  read -r writer reader <<<"$pair"
  for name in large fields; do
    written=packed-$name-$writer
    as "$writer" load "$written" "$name.tsv" --create >/dev/null
    is_refused "$written" 'packed values' 0.5.0
    as "$writer" backup create "$written.backups" "$written" >/dev/null
    as "$reader" backup restore "$written.backups" "$written.restored" >/dev/null
    for database in "$written"{,.restored}; do opens_whole "$reader" "$database" "$name.tsv"; done

    # The saved options make the reader pack new values, too. The writer then finds tables of both.
    as "$reader" load "$written.restored" "$name.tsv" --format tsv >/dev/null
    opens_whole "$writer" "$written.restored" "$name.tsv"
    as "$reader" compact "$written" --rewrite >/dev/null
    as "$reader" load "$written" "$name.tsv" --format tsv >/dev/null
    is_refused "$written" 'packed values' 0.5.0
    opens_whole "$writer" "$written" "$name.tsv"
  done
  echo "$reader opens packed values and a backup of $writer, and $writer opens what $reader has added"
done

# 0.7.0 records the origins of its dictionaries.
for name in large fields; do
  written=packed-$name-0.7.0
  as 0.7.0 load "$written" "$name.tsv" --create >/dev/null
  is_refused "$written" 'packed values' 0.5.0
  as 0.7.0 backup create "$written.backups" "$written" >/dev/null
  as main backup restore "$written.backups" "$written.restored" >/dev/null
  as main load "$written.restored" "$name.tsv" --format tsv >/dev/null
  for database in "$written"{,.restored}; do opens_whole main "$database" "$name.tsv"; done
  opens_whole_or_is_refused 0.7.0 "$written.restored" "$name.tsv"
done
echo "main opens packed values and a backup of 0.7.0, and 0.7.0 does not misread what main has added"

# The features of 0.3.0. `load` ingests what comes after the first 16 MiB.
records 1 2200 8000 >ingested.tsv
records 1 300 2000 >blobs.tsv
for writer in 0.{3..7}.0 main; do
  as "$writer" load "ingested-$writer" ingested.tsv --create --compression zstd:-1 >/dev/null
  as "$writer" load "blobs-$writer" blobs.tsv --create --min-blob-size 1000 >/dev/null
  as "$writer" compact "blobs-$writer" >/dev/null
  as "$writer" backup create "backups-$writer" "blobs-$writer" >/dev/null
  # The command line of 0.3.0 cannot write values that expire, so all rewrite those of a sample.
  cp -r "$source_dir/tests/testdata/released/format-0.3/expiry-killed" "expiry-$writer"
  as 0.3.0 dump "expiry-$writer" --format tsv >expiry.tsv
  [[ $(wc -l <expiry.tsv) == 177 ]] || fail "the sample with expiry must have 177 entries"
  as "$writer" compact "expiry-$writer" --rewrite >/dev/null

  is_refused "ingested-$writer" 'ingested tables'
  is_refused "blobs-$writer" 'blob files'
  is_refused "expiry-$writer" expiry
done
for pair in 0.{3..7}.0' main' 'main '0.{3..6}.0; do
  read -r writer reader <<<"$pair"
  for name in ingested blobs expiry; do opens_whole "$reader" "$name-$writer" "$name.tsv"; done
  as "$reader" backup restore "backups-$writer" restored >/dev/null
  opens_whole "$reader" restored blobs.tsv
  rm -r restored
  echo "$reader opens ingested tables, blob files, expiry and a backup of $writer"
done
for name in plain ingested blobs expiry; do opens_whole_or_is_refused 0.7.0 "$name-main" "$name.tsv"; done

# The features of 0.4.0: frames, and settings and times of expiry that backups and dumps carry.
write_settings() {  # write_settings VERSION DATABASE
  as "$1" load "$2" rows.tsv --create --compression auto --bloom-bits 7
  as "$1" compact "$2"
  as "$1" create-family "$2" reversed --comparator reverse-bytewise
  as "$1" put "$2" otter urchins --family reversed --expires 2200-01-01T00:00:00Z
  as "$1" backup create "$2.backups" "$2"
  as "$1" dump "$2" "$2.jsonl" --all-families
} >/dev/null

for pair in 0.{4..7}.0' main' 'main '0.{4..6}.0; do
  read -r writer reader <<<"$pair"
  written=settings-$writer-$reader
  write_settings "$writer" "$written"
  as "$reader" backup restore "$written.backups" "$written.restored" >/dev/null
  as "$reader" load "$written.loaded" "$written.jsonl" --all-families --create >/dev/null
  for database in "$written"{,.restored,.loaded}; do
    opens_whole "$reader" "$database" rows.tsv
    grep -qx 'filter_policy = bloom:7' copy/OPTIONS || fail "$reader has lost a setting of $database"
    expect 2200-01-01T00:00:00 as "$reader" get copy otter --family reversed --expiry
    mv copy back
    opens_whole_or_is_refused "$writer" back rows.tsv
    rm -r back
  done
  echo "$reader opens frames, settings, a backup and a dump of $writer, and $writer does not misread the result"
done

# Keys of 1 MiB suit every release, and so does the delete of a prefix in the reverse order. Longer keys do not.
with_long_key() {  # with_long_key BYTES prints three records. The last key has so many bytes.
  records 1 2 100
  head -c "$1" /dev/zero | tr '\0' z
  printf '\tlong\n'
}
with_long_key 1048576 >short-keys.tsv
with_long_key 1048577 >long-keys.tsv
for name in short-keys long-keys; do
  as main load "$name" "$name.tsv" --create --compression zstd:-1 >/dev/null
done
as main create-family short-keys reversed --comparator reverse-bytewise >/dev/null
as main put short-keys otter urchins --family reversed >/dev/null
as main delete short-keys --prefix ot --family reversed >/dev/null
opens_whole 0.4.0 short-keys short-keys.tsv
is_refused long-keys 'keys over 1 MiB' 0.4.0
as main compact long-keys >/dev/null
is_refused long-keys 'keys over 1 MiB' 0.4.0
for reader in 0.5.0 0.6.0 main; do opens_whole "$reader" long-keys long-keys.tsv; done

# Each round checks the databases, checkpoints and backups of the round before.
javac -encoding UTF-8 -Xlint:all -Werror -cp "${jar[0.6.0]}" -d classes "$here/JarRounds.java"
for versions in '0.6.0 main main' 'main main' '0.7.0 main'; do
  round=0
  for version in $versions; do
    java -XX:TieredStopAtLevel=1 -cp "classes:${jar[$version]}" JarRounds java "$round" ||
      fail "the jar of $version has failed in round $round of: $versions"
    if ((round++ == 0)); then is_refused java/PLAIN 'packed values' 0.5.0; fi
  done
  is_refused java/TTL 'write times' 0.7.0
  rm -r java
  echo "a program that was compiled against the jar of 0.6.0 keeps its data with the jars of: $versions"
done

# A release must open a server's database to see its level. So files change, but no entry may.
start 1
await_ready 1
await prints '"level": 6' redis-cli -p 7101 LISSOM STATUS
await prints 1 redis-cli -p 7101 HSET otter eats urchins
stop 1
as main dump server1 --format ldb --family default >server.before
for release in 0.{2..7}.0; do
  expect 'written by a later version' timeout 60 "$work/$release/lissomd" --dir server1 --listen "$host:7101"
done
as main dump server1 --format ldb --family default >server.after
cmp server.before server.after || fail "a release has changed the entries of a server at level 6"
start 1
await prints urchins redis-cli -p 7101 HGET otter eats
stop 1
echo "the releases up to 0.7.0 refuse the directory of a server at level 6, and change no entry"

serve_with() {  # serve_with RELEASE
  "$work/$1/lissomd" --dir server2 --listen "$host:7102" 2>release.log &
  pid_of[2]=$!
  await prints PONG redis-cli -p 7102 PING
}
large=$(records 1 1 20000 | cut -f 2)  # At level 5 it would be packed.
for release in 0.4.0 0.5.0; do
  serve_with "$release"
  await prints 1 redis-cli -p 7102 HSET otter lives sea
  stop 2
  start 2 --keep-level
  await prints sea redis-cli -p 7102 HGET otter lives
  await prints 1 redis-cli -p 7102 HSET otter eats urchins
  await prints OK redis-cli -p 7102 SET large "$large"
  stop 2
  as main compact server2 --rewrite >/dev/null  # With the options that the server has saved.
  as main compact server2 --rewrite --compression auto >/dev/null
  serve_with "$release"
  await prints urchins redis-cli -p 7102 HGET otter eats
  await prints 20000 redis-cli -p 7102 STRLEN large
  stop 2
  rm -r server2
  echo "with --keep-level, today's server uses a directory of $release, and $release does so again"
done

# 0.6.0 has level 5, so the directory goes back with packed values.
serve_with 0.6.0
await prints '"level": 5' redis-cli -p 7102 LISSOM STATUS
await prints 1 redis-cli -p 7102 HSET otter lives sea
await prints OK redis-cli -p 7102 SET older "$large"
stop 2
as 0.6.0 compact server2 --rewrite >/dev/null
start 2 --keep-level
await prints sea redis-cli -p 7102 HGET otter lives
await prints "$large" redis-cli -p 7102 GET older
await prints 1 redis-cli -p 7102 HSET otter eats urchins
await prints OK redis-cli -p 7102 SET newer "$large"
stop 2
as main compact server2 --rewrite >/dev/null
serve_with 0.6.0
await prints urchins redis-cli -p 7102 HGET otter eats
for key in older newer; do await prints "$large" redis-cli -p 7102 GET "$key"; done
stop 2
echo "with --keep-level, today's server uses a directory of 0.6.0, and 0.6.0 does so again"

for release in 0.{2..7}.0; do
  printf 'upgrade from %s: ' "$release"
  bash "$here/../src/distributed/cluster/tasks/upgrade.sh" "$new_server" "$work/$release/lissomd"
done
