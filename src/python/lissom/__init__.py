"""lissom: a sorted mapping from bytes to bytes in a directory on disk.

    import lissom

    with lissom.open("zoo", create=True) as db:
        db[b"otter"] = b"eats urchins"
        for key, value in db.items(prefix=b"o"):
            print(key, value)

A write survives if the process exits or crashes. With sync=True it also
survives power loss. See the page "Python" in the manual for more.
"""
import os
from collections.abc import Mapping
from datetime import timedelta
from typing import NamedTuple

from lissom import _core, _options
from lissom._core import (Closed, Conflict, Damage, Error, Forked,
                          InvalidArgument, Iterator, Locked, Timeout)
from lissom._database import Database, Family
from lissom._options import StrOrBytesPath
from lissom._sst_file import SstFileWriter
from lissom._views import Batch, Reader, Snapshot, Transaction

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
    """Opens the database in a directory. With `create`, creates it if needed.

    Only one process at a time can write to a database. Any number of others
    can open it with `read_only`. A second writer waits up to `wait` seconds
    for the first one to close the database, and then raises Locked.

    The other keyword arguments are the options that the manual describes, such
    as memory_budget=256 << 20 or expire_after=3600. Options that describe the
    data, such as expire_after, are saved, and also apply the next time the
    database is opened. `families` maps the names of other column families to
    their options.
    """
    return Database(path, create=create, read_only=read_only, wait=wait,
                    families=families, **options)


def destroy(path: StrOrBytesPath) -> None:
    """Deletes a database that is not open.

    Other files in the directory are left alone, unless they have names that
    lissom uses for its own files.
    """
    _core.destroy(os.fsencode(path))


class Backup(NamedTuple):
    """Describes one backup.

    If `damaged` is true, the backup is corrupt, and its time and size are
    unknown.
    """

    number: int
    time: float
    size: int
    damaged: bool


def backups(directory: StrOrBytesPath) -> list[Backup]:
    """Returns the backups in a directory, oldest first."""
    return [Backup(*row) for row in _core.list_backups(os.fsencode(directory))]


def restore(directory: StrOrBytesPath, path: StrOrBytesPath, *,
            number: int | None = None, file_mode: int = 0o600) -> None:
    """Restores the newest backup, or the one with the given `number`.

    If the directory has backups of several databases, `number` is required.
    `path` must be an empty directory or must not exist. Ctrl-C interrupts the
    call.
    """
    _core.restore(os.fsencode(directory), number, os.fsencode(path),
                  _options.to_text({"file_mode": file_mode}))


class DoubtfulRange(NamedTuple):
    """A range of keys that may be missing or wrong after a repair.

    The range includes `first` and `last`; None means that it is unbounded on
    that side. If `family` is empty, any column family may be affected.
    """

    family: str
    first: bytes | None
    last: bytes | None
    reason: str


class Repair(NamedTuple):
    """The result of a repair. If `repaired` is false, nothing was corrupt."""

    repaired: bool
    ranges: list[DoubtfulRange]
    lost_directory: str


def repair(path: StrOrBytesPath, *,
           families: Mapping[str, _options.Options] | None = None,
           **options: object) -> Repair:
    """Salvages as much data as possible from a corrupt database.

    The database must not be open. The repair deletes nothing: files that it
    cannot use are moved to `lost_directory`. You need to pass options only if
    both the manifest and the OPTIONS file are corrupt.
    """
    repaired, ranges, lost = _core.repair(
        os.fsencode(path), _options.of_database(False, options),
        _options.of_families(families or {}))
    return Repair(repaired, [DoubtfulRange(*row) for row in ranges], lost)
