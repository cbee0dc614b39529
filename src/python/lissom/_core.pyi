"""The types of the compiled module. Names with an underscore are private.

The docstrings repeat those in C++, for editors and for the reference, which is
built without the module. manual_test.py compares them.
"""
from collections import abc
from datetime import timedelta
from typing import Any, Literal, overload

type _Data = abc.Buffer | str
type _Range = tuple[str, bytes | None, bytes | None, str]

version: str


class Error(OSError):
    """A call failed. If `transient` is true, a retry may succeed."""

    offset: int | None
    key: bytes | None
    transient: bool


class InvalidArgument(Error, ValueError):
    """An argument or an option is invalid. Nothing was changed."""


class Conflict(Error):
    """The transaction cannot commit. Retry it from the beginning."""


class Timeout(Error):
    """The wait for a lock timed out."""


class Damage(Error):
    """The file `filename` is corrupt or missing."""


class Locked(Error):
    """The database is open for writing elsewhere."""


class Forked(Error):
    """The database belongs to the parent process."""


class Closed(Error):
    """The database or another lissom object is closed or has finished."""


class Scan[T](abc.Iterator[T]):
    """The iterator that `keys`, `values` and `items` return."""

    def __next__(self) -> T: ...
    def __contains__(self, entry: object, /) -> bool: ...

    def close(self) -> None:
        """Ends the scan early, and releases the memory and files it holds."""


class Iterator(abc.Iterator[tuple[bytes, bytes]]):
    """An iterator over keys and values that can seek and change direction."""

    def __next__(self) -> tuple[bytes, bytes]: ...
    def __contains__(self, entry: object, /) -> bool: ...

    def seek(self, key: _Data | None = None, *,
             reverse: bool | None = None) -> Iterator:
        """Seeks to `key` or the next key in its direction, and returns itself.

        Without a key, it restarts from the beginning. `reverse` sets the
        direction.
        """

    def close(self) -> None:
        """Ends the scan early, and releases the memory and files it holds."""

    def __enter__(self) -> Iterator: ...
    def __exit__(self, *exception: object) -> None: ...


class View:
    def _open(self, path: bytes, read_only: bool, is_copy: bool, options: str,
              families: tuple[bytes | str, ...], no_create: str,
              /) -> None: ...

    def _attach(self, parent: View, family: View | bytes, /) -> None: ...
    def _begin_snapshot(self, parent: View, /) -> None: ...

    def _begin_batch(self, parent: View, sync: bool, low_pri: bool,
                     /) -> None: ...

    def _begin_transaction(self, parent: View, sync: bool, optimistic: bool,
                           track_reads: bool, timeout: float | None,
                           /) -> None: ...

    def _count_changes(self) -> int: ...
    def _commit(self) -> None: ...
    def _drop(self) -> None: ...
    def _exit(self, *exception: object) -> None: ...
    def _family_name(self) -> str: ...
    def _close(self) -> None: ...
    def _is_closed(self) -> bool: ...
    def _sync(self) -> None: ...
    def _catch_up(self) -> None: ...
    def _resume(self) -> None: ...
    def _verify(self) -> None: ...
    def _family_names(self) -> list[str]: ...
    def _has_family(self, name: bytes, /) -> bool: ...
    def _create_family(self, name: bytes, options: str, /) -> None: ...
    def _drop_family(self) -> None: ...
    def _options_text(self, changes: str, /) -> str: ...
    def _set_options(self, changes: tuple[str, ...], /) -> None: ...
    def _flush(self, of_all: bool, /) -> None: ...
    def _property(self, name: str, of_all: bool, /) -> str: ...
    def _expiry(self, key: _Data, /) -> float | None: ...

    def _compact(self, first: _Data | None, last: _Data | None,
                 rewrite: bool, /) -> None: ...

    def _ingest(self, paths: tuple[bytes, ...], move: bool, expire: bool,
                replace: tuple[_Data, ...], /) -> None: ...

    def _checkpoint(self, path: bytes, /) -> None: ...
    def _backup(self, path: bytes, keep: int, /) -> int: ...


class Reader(View):
    @overload
    def get(self, key: _Data) -> bytes | None: ...

    @overload
    def get[T](self, key: _Data, default: T) -> bytes | T:
        """Returns the value of a key, or `default` if there is no such key."""

    def __getitem__(self, key: _Data, /) -> bytes: ...
    def __contains__(self, key: object, /) -> bool: ...
    def _get_for_update[T](self, key: _Data, default: T, /) -> bytes | T: ...

    def _get_many(self, keys: tuple[_Data, ...], /) -> list[bytes | None]: ...

    @overload
    def _scan(self, keys: bool, values: bool, start: _Data | None,
              stop: _Data | None, prefix: _Data | None, reverse: bool,
              can_seek: Literal[False], /) -> Scan[Any]: ...

    @overload
    def _scan(self, keys: bool, values: bool, start: _Data | None,
              stop: _Data | None, prefix: _Data | None, reverse: bool,
              can_seek: Literal[True], /) -> Iterator: ...


class Writer(View):
    def put(self, key: _Data, value: _Data | int, *, sync: bool = False,
            expire_after: float | timedelta | None = None) -> None:
        """Sets the value of a key. With `sync`, the write survives power loss.

        The value expires after `expire_after`, given in seconds or as a
        timedelta.
        """

    def merge(self, key: _Data, operand: _Data | int, *,
              sync: bool = False) -> None:
        """Changes a key's value without reading it.

        The column family's merge operator combines `operand` with the old
        value.
        """

    def delete(self, key: _Data, *, sync: bool = False) -> None:
        """Deletes a key, which need not exist."""

    def delete_range(self, start: _Data, stop: _Data, *,
                     sync: bool = False) -> None:
        """Atomically deletes all keys in the range [start, stop)."""

    def __setitem__(self, key: _Data, value: _Data | int, /) -> None: ...
    def __delitem__(self, key: _Data, /) -> None: ...
    def _encode(self, value: _Data | int, /) -> bytes: ...


class FileWriter:
    def put(self, key: _Data, value: _Data | int) -> None:
        """Adds a value. Its key must sort after the previous key."""

    def delete(self, key: _Data) -> None:
        """Adds a deletion. Its key must sort after the previous key."""

    def delete_range(self, start: _Data, stop: _Data) -> None:
        """Deletes the database's existing keys in the range [start, stop).

        Values in this file are not affected. Ranges may be added in any order.
        """

    def __setitem__(self, key: _Data, value: _Data | int, /) -> None: ...
    def __delitem__(self, key: _Data, /) -> None: ...
    def _create(self, path: bytes, options: str, /) -> None: ...
    def _size(self) -> int: ...
    def _has_ended(self) -> bool: ...
    def _finish(self) -> None: ...
    def _discard(self) -> None: ...


def list_backups(path: bytes, /) -> list[tuple[int, float, int, bool]]: ...


def restore(source: bytes, backup: int | None, path: bytes, text: str,
            /) -> None: ...


def check_options(text: str, families: tuple[bytes | str, ...], /) -> None: ...
def destroy(path: bytes, /) -> None: ...


def repair(path: bytes, options: str, families: tuple[bytes | str, ...],
           /) -> tuple[bool, list[_Range], str]: ...


def before_fork() -> None: ...
def after_fork_in_parent() -> None: ...
def after_fork_in_child() -> None: ...
