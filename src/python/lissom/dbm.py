"""A lissom database with the interface of Python's dbm modules.

    with shelve.Shelf(lissom.dbm.open("shelf", "c")) as shelf:
        shelf["otter"] = {"eats": ["urchins"]}
"""
from __future__ import annotations

import contextlib
import os
import sys
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

import lissom
from lissom import _core, _options

if TYPE_CHECKING:
    from _typeshed import StrOrBytesPath

    from lissom._views import Data

__all__ = ["error", "open"]

error = lissom.Error


class Dbm(lissom.Database):
    """A database with the habits that users of dbm expect."""

    _no_create = "the flag is neither 'c' nor 'n'"

    def keys(self) -> list[bytes]:  # type: ignore[override]
        """Returns a list of all keys. Iterating over this needs no list."""
        # Shelf.__iter__ only loops over the result, and until Python 3.12
        # Shelf.clear calls it once for each key.
        caller = sys._getframe().f_back
        if (caller is not None and caller.f_code.co_name == "__iter__"
                and caller.f_globals.get("__name__") == "shelve"):
            return iter(self)  # type: ignore[return-value]
        return list(iter(self))

    def setdefault(self, key: Data, default: Data | int = b"") -> bytes:
        """Sets the value of a key that has none, and returns the value."""
        return super().setdefault(key, default)

    def sync(self) -> None:
        """Makes all earlier writes survive a power cut."""
        if not self._origin.read_only and not self.closed:
            super().sync()

    def __reduce__(self) -> tuple[Any, ...]:
        reopen, arguments = super().__reduce__()
        return reopen, (*arguments, Dbm)


def open(file: StrOrBytesPath, flag: str = "r", mode: int = 0o666, *,
         families: Mapping[str, _options.Options] | None = None,
         **options: object) -> Dbm:
    """Opens the database in the directory `file`.

    The flag is "r" to read, "w" to write, "c" to create it if needed, or "n"
    for a new and empty one. A new directory lets those in whom `mode` allows
    to read. The options are those of lissom.open.
    """
    if flag not in ("r", "w", "c", "n"):
        raise lissom.InvalidArgument("the flag must be 'r', 'w', 'c' or 'n'")
    if flag == "n":
        _core.check_options(_options.of_database(True, options),
                            _options.of_families(families or {}))
        if os.path.isfile(file) and os.path.getsize(file) == 0:
            os.remove(file)  # As tempfile makes them.
        lissom.destroy(file)
    if flag in "cn":
        with contextlib.suppress(FileExistsError):
            os.mkdir(file, mode | (mode & 0o444) >> 2)
    return Dbm(file, create=flag in "cn", read_only=flag == "r",
               families=families, **options)
