"""A lissom database with the interface of Python's dbm modules.

    with shelve.Shelf(lissom.dbm.open("shelf", "c")) as shelf:
        shelf["otter"] = {"eats": ["urchins"]}
"""
import contextlib
import errno
import fcntl
import os
import shelve
from collections.abc import Mapping
from datetime import timedelta
from typing import Any

import lissom
from lissom import _core, _options
from lissom._database import when_unlocked
from lissom._options import StrOrBytesPath
from lissom._views import Data

__all__ = ["error", "open"]

error = lissom.Error


class Dbm(lissom.Database):
    """A database that behaves as users of the dbm modules expect."""

    _no_create = "the flag is neither 'c' nor 'n'"

    def keys(  # type: ignore[override]
            self, start: Data | None = None, stop: Data | None = None, *,
            prefix: Data | None = None, reverse: bool = False) -> list[bytes]:
        """Returns a list of the keys.

        To avoid building a list, iterate over the database itself.
        """
        return list(super().keys(start, stop, prefix=prefix, reverse=reverse))

    def setdefault(self, key: Data, default: Data | int = b"") -> bytes:
        """Sets a key to `default` if it is missing, and returns its value."""
        return super().setdefault(key, default)

    def sync(self) -> None:
        """Syncs all earlier writes, so that they survive power loss."""
        if not self._origin.read_only and not self.closed:
            super().sync()

    def reorganize(self) -> None:
        """Reclaims the disk space of deleted and overwritten values.

        It does the same as `compact` without arguments. In Python 3.15 and
        later, `shelve.Shelf.reorganize` calls this method.
        """
        self.compact()

    def __reduce__(self) -> tuple[Any, ...]:
        reopen, arguments = super().__reduce__()
        return reopen, (*arguments, _DbmCopy)


class _DbmCopy(Dbm):
    """An unpickled or copied Dbm. Programs rely on `keys` being lazy here."""

    keys = lissom.Database.keys  # type: ignore[assignment]


def _popitem(shelf: Any) -> tuple[str, Any]:
    """Removes a key from a Shelf, and returns it with its value.

    Shelf.clear calls this for each key, and the inherited implementation lists
    all keys of a Dbm on every call. Other shelves still use that
    implementation.
    """
    if (isinstance(getattr(shelf, "dict", None), Dbm)
            and type(shelf).__iter__ is shelve.Shelf.__iter__):
        first = next(iter(shelf.dict), None)
        if first is not None:
            key = first.decode(shelf.keyencoding)
            value = shelf[key]
            del shelf[key]
            return key, value
    item: tuple[str, Any] = super(shelve.Shelf, shelf).popitem()
    return item


# A Shelf has no hook for this. It only inherits the method.
if "popitem" not in vars(shelve.Shelf):
    setattr(shelve.Shelf, "popitem", _popitem)


def _destroy(file: StrOrBytesPath) -> None:
    if os.path.isfile(file) and os.path.getsize(file) == 0:
        os.remove(file)  # As tempfile makes them.
    try:
        lissom.destroy(file)
    except lissom.Error as error:
        # The files are gone then, but a directory named "." cannot be removed.
        if error.errno != errno.EINVAL:
            raise


def _move_in_new_database(directory: str, options: _options.Options) -> None:
    """Creates an empty database elsewhere, and moves it into `directory`.

    The engine does not create a database next to files that may belong to
    another database, but it does open an existing one there. This function
    replaces a destroyed database that had shared its directory with such
    files.
    """
    import tempfile  # It takes long, and is seldom needed.
    with tempfile.TemporaryDirectory(dir=directory) as new:
        lissom.open(new, create=True, read_only=False, families=None, wait=0,
                    **options).close()
        *others, last = sorted(os.listdir(new), key="CURRENT".__eq__)
        # CURRENT makes it a database, so the other names are durable first.
        for names in others, [last]:
            for name in names:
                target = os.path.join(directory, name)
                if not os.path.lexists(target):
                    os.rename(os.path.join(new, name), target)
            descriptor = os.open(directory, os.O_RDONLY)
            try:
                _sync(descriptor)
            finally:
                os.close(descriptor)


def _sync(descriptor: int) -> None:
    """On macOS, os.fsync leaves the data in the drive's cache."""
    if hasattr(fcntl, "F_FULLFSYNC"):
        try:
            fcntl.fcntl(descriptor, fcntl.F_FULLFSYNC)
            return
        except OSError as failure:
            if failure.errno not in (errno.EINVAL, errno.ENOTSUP,
                                     errno.ENOTTY, errno.EOPNOTSUPP):
                raise
    os.fsync(descriptor)


def open(file: StrOrBytesPath, flag: str = "r", mode: int = 0o666, *,
         families: Mapping[str, _options.Options] | None = None,
         wait: float | timedelta = 0, **options: object) -> Dbm:
    """Opens the database in the directory `file`.

    The flag is "r" to read, "w" to read and write, "c" to create the database
    if needed, or "n" for a new, empty one. A new directory gets the
    permissions `mode`, plus execute permission for everyone who has read
    permission. The other options are the same as for lissom.open.
    """
    if flag not in ("r", "w", "c", "n"):
        raise lissom.InvalidArgument("the flag must be 'r', 'w', 'c' or 'n'")
    directory_mode = mode | (mode & 0o444) >> 2 if flag in "cn" else 0
    if flag == "n":  # All that can be refused is checked before the data go.
        with _options.errors_with_keywords("families", "wait"):
            _core.check_options(_options.of_database(True, options),
                                _options.of_families(families or {}))
        when_unlocked(lambda: _destroy(file), wait)
    if flag in "cn":
        with contextlib.suppress(FileExistsError):
            os.mkdir(file, directory_mode)
    try:
        return Dbm(file, create=flag in "cn", read_only=flag == "r",
                   families=families, wait=wait, **options)
    except lissom.InvalidArgument:
        if flag != "n":
            raise
    _move_in_new_database(os.fsdecode(file), options)
    return Dbm(file, create=True, read_only=False, families=families,
               wait=wait, **options)
