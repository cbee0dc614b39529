"""lissom: a sorted mapping from bytes to bytes in a directory on disk.

    import lissom

    with lissom.open("zoo", create=True) as db:
        db[b"otter"] = b"eats urchins"
        for key, value in db.items(prefix=b"o"):
            print(key, value)

A write survives the end of the process. With sync=True it also survives a
power cut. The manual's page "Python" has the rest.
"""
from __future__ import annotations

import os
from collections.abc import Mapping
from datetime import timedelta
from typing import TYPE_CHECKING, NamedTuple

from lissom import _core, _options
from lissom._core import (Closed, Conflict, Damage, Error, Forked,
                          InvalidArgument, Iterator, Locked, Timeout)
from lissom._database import Database, Family
from lissom._sst_file import SstFileWriter
from lissom._views import Batch, Reader, Snapshot, Transaction

if TYPE_CHECKING:
    from _typeshed import StrOrBytesPath

__all__ = [
    "Backup", "Batch", "Closed", "Conflict", "Damage", "Database",
    "DoubtfulRange", "Error", "Family", "Forked", "InvalidArgument",
    "Iterator", "Locked", "Reader", "Repair", "Snapshot", "SstFileWriter",
    "Timeout", "Transaction", "backups", "destroy", "open", "repair",
    "restore"]
__version__ = _core.version

os.register_at_fork(before=_core.before_fork,
                    after_in_parent=_core.after_fork_in_parent,
                    after_in_child=_core.after_fork_in_child)


def open(path: StrOrBytesPath, *, create: bool = False,
         read_only: bool = False, wait: float | timedelta = 0,
         families: Mapping[str, _options.Options] | None = None,
         **options: object) -> Database:
    """Opens the database in a directory. With `create` it makes one if needed.

    One process can write to it. Any others can open it with `read_only`. A
    second writer waits `wait` seconds for the first to close it, and then
    raises Locked.

    The options are those of the manual, such as memory_budget=256 << 20 or
    expire_after=3600. Those that belong to the data are saved, and hold at the
    next open, too. `families` has the options of other column families by
    their names.
    """
    return Database(path, create=create, read_only=read_only, wait=wait,
                    families=families, **options)


def destroy(path: StrOrBytesPath) -> None:
    """Removes a database that is not open. It removes no other files."""
    _core.destroy(os.fsencode(path))


class Backup(NamedTuple):
    """One backup. If it is `damaged`, its time and size are not known."""

    number: int
    time: float
    size: int
    damaged: bool


def backups(directory: StrOrBytesPath) -> list[Backup]:
    """Returns the backups in a directory, the oldest first."""
    return [Backup(*row) for row in _core.list_backups(os.fsencode(directory))]


def restore(directory: StrOrBytesPath, path: StrOrBytesPath, *,
            number: int | None = None, file_mode: int = 0o600) -> None:
    """Makes a database of the newest backup, or of the one with this number.

    `path` must be absent or an empty directory. Ctrl-C stops it.
    """
    if number is None:
        found = backups(directory)
        if not found:
            raise Error(f"there is no backup in {os.fsdecode(directory)}")
        number = found[-1].number
    _core.restore(os.fsencode(directory), number, os.fsencode(path),
                  _options.to_text({"file_mode": file_mode}))


class DoubtfulRange(NamedTuple):
    """Keys that may be missing or wrong after a repair.

    It includes `first` and `last`; None means no limit. An empty `family`
    stands for any.
    """

    family: str
    first: bytes | None
    last: bytes | None
    reason: str


class Repair(NamedTuple):
    """What a repair has done. If not `repaired`, there was no damage."""

    repaired: bool
    ranges: list[DoubtfulRange]
    lost_directory: str


def repair(path: StrOrBytesPath, *,
           families: Mapping[str, _options.Options] | None = None,
           **options: object) -> Repair:
    """Saves what can be saved of a damaged database that is not open.

    It deletes nothing: files that it cannot use go to `lost_directory`. It
    needs options only if the database's file of options is damaged, too.
    """
    repaired, ranges, lost = _core.repair(
        os.fsencode(path), _options.of_database(False, options),
        _options.of_families(families or {}))
    return Repair(repaired, [DoubtfulRange(*row) for row in ranges], lost)
