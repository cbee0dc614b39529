#!/usr/bin/env bash
# Tests the jar beneath Flink.
#
#   test.sh JAR [links] [suites] [recovery] [modes] [expiry]
#
#   FLINK_VERSIONS   the versions to test
#
# Our jobs run in Flink's real distribution, with the jar in its folder lib. The distribution
# comes from Apache's packages for Python, so these steps need pip, and zip.
set -euo pipefail
here=$(realpath -- "$(dirname -- "$0")")
# shellcheck source=tests/engines/recovery.sh
source "$here/../recovery.sh"

jar=$(realpath -- "${1:?Name the jar.}")

step_links() {
  local backend
  backend=$(artifact "org.apache.flink:flink-statebackend-rocksdb:$version")
  check_links "$jar" "$backend"
}

step_suites() {
  local libraries mockito=5.20.0
  [[ $version != 1.* ]] || mockito=3.12.4
  libraries=$(class_path "$here/pom.xml" -Psuite -Dflink.version="$version" \
    -Dmockito.version="$mockito")
  run_suite "$here/flink-$version.suite" "$jar:$libraries" \
    --add-opens=java.base/java.{lang,util}=ALL-UNNAMED
}

# Installs the distribution in $home, without the pages of the web UI, which no setting turns off.
install_flink() {
  home=$work/flink-$version
  [[ ! -d $home ]] || return 0
  python3 -m venv "$scratch/python"
  # Flink has no wheels for the latest Python. Any wheel will do, because we run none of its Python.
  "$scratch/python/bin/pip" install --quiet --no-deps --no-compile --target "$scratch/packages" \
    --python-version 3.11 "apache-flink==$version" "apache-flink-libraries==$version"
  zip -q -d "$scratch/packages/pyflink/lib/flink-dist-$version.jar" 'web/*'
  mv "$scratch/packages/pyflink" "$home"
}

prepare_jobs() {
  begin_runs "flink-$version"
  install_flink
  cp "$here/config.yaml" "$home/conf/"
  compile_java "$scratch/classes" "$home/lib/flink-dist-$version.jar" "$here" "$here/../Crash.java"
  jar --create --file "$home/lib/jobs.jar" -C "$scratch/classes" .
}

# This is all that a user does. bin/config.sh puts flink-dist, which has RocksDB's classes, last.
use_lissom() { cp "$jar" "$home/lib/lissom-rocksdbjni.jar"; }
use_rocksdb() { rm -f "$home/lib/lissom-rocksdbjni.jar"; }

flink_run() {
  JVM_ARGS="${quick_jvm[*]} -Djava.io.tmpdir=$scratch" FLINK_LOG_DIR=$scratch \
    FLINK_CONF_DIR=$home/conf timeout --foreground 600 "$home/bin/flink" run \
    -Dexecution.checkpointing.dir="file://$scratch/checkpoints" "$@"
}

# Prints the newest complete snapshot in that folder of $scratch.
newest() { find "$scratch/$1" -name _metadata -printf '%T@ %h\n' | sort -n | sed -n '$s/^[^ ]* //p'; }

# A job that claims its checkpoint does not upload the restored tables again. It trusts their names.
recovery_job() {  # recovery_job PARALLELISM FOLDER_TO_RESTORE [FOLDER_FOR_A_SAVEPOINT]
  flink_run -p "$1" ${2:+-s "$(newest "$2")" -claimMode CLAIM} \
    -c io.lissom.engines.RecoveryJob "$home/lib/jobs.jar" "$seed" ${3:+"file://$scratch/$3"}
}

step_recovery() {
  prepare_jobs
  use_rocksdb
  expect_progress "On RocksDB" recovery_job 2 "" savepoints
  use_lissom
  # This also shows that our jar comes first.
  expect_refusal "canonical savepoint" recovery_job 2 checkpoints
  expect_progress "From RocksDB's savepoint" recovery_job 2 savepoints
  expect_progress "From an incremental checkpoint" recovery_job 2 checkpoints
  expect_progress "Rescaled from 2 to 5" recovery_job 5 checkpoints
  expect_progress "Rescaled from 5 to 2" recovery_job 2 checkpoints savepoints
  use_rocksdb
  expect_progress "Back on RocksDB, from a savepoint" recovery_job 2 savepoints
  rm -rf "$scratch"
}

log_lines() { cat "$scratch"/*.log | grep -c "$1" || true; }  # In the log of the last run.

step_modes() {
  prepare_jobs
  use_lissom
  cat "$here/modes.yaml" >>"$home/conf/config.yaml"
  local -x ROOT_LOG_LEVEL=DEBUG
  expect_progress "With manual compaction" recovery_job 4 ""
  # A manual compaction fails if an automatic one has just replaced its files.
  (($(log_lines "Manually compacting") > $(log_lines "Unable to compact"))) ||
    fail "no manual compaction has succeeded. See $scratch."
  if [[ $version != 1.* ]]; then  # Flink 1.20 has the option, but has not implemented it.
    echo "state.backend.rocksdb.use-ingest-db-restore-mode: true" >>"$home/conf/config.yaml"
    for tasks in 2 3; do
      expect_progress "Imported into $tasks tasks" recovery_job "$tasks" checkpoints
      (($(log_lines "Completed importing exported state") > 0)) ||
        fail "Flink has copied the state instead of importing it. See $scratch."
    done
  fi
  rm -rf "$scratch"
}

step_expiry() {
  prepare_jobs
  use_lissom
  expect_status 0 flink_run -Dstate.backend.rocksdb.localdir="$scratch/databases" \
    -Dstate.backend.rocksdb.compression.per.level=NO_COMPRESSION \
    -c io.lissom.engines.ExpiryJob "$home/lib/jobs.jar" "$scratch/databases"
  echo "  Expired state has left the disk, and the rest is still there."
  rm -rf "$scratch"
}

for version in ${FLINK_VERSIONS:-1.20.5 2.3.0}; do
  use_jdk_for flink "$version"
  run_steps "links suites recovery modes expiry" "${@:2}"
done
