#!/usr/bin/env bash
# Runs the tests of bounded_disk.h on a real ext4 of 1 GB. It needs root and a mount namespace:
#
#   unshare -m tests/engine/bounded_disk.sh TEST_PROGRAM [ITS FLAGS]
#
# LISSOM_FILE_SYSTEM names another kind, such as xfs or btrfs.
set -euo pipefail

scratch=$(mktemp -d)
trap 'umount -q "$scratch/disk" || true; rm -r "$scratch"' EXIT
mkdir "$scratch/disk"
truncate -s 1G "$scratch/image"
case ${LISSOM_FILE_SYSTEM:-ext4} in
  ext4) mkfs.ext4 -q -m 0 "$scratch/image" ;;
  *) "mkfs.$LISSOM_FILE_SYSTEM" -q "$scratch/image" ;;
esac
mount -o loop "$scratch/image" "$scratch/disk"
LISSOM_SMALL_DISK=$scratch/disk "$1" --gtest_filter='*OnTheDisk' "${@:2}"
