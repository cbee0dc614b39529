"""Reading and changing keys: in a snapshot, a batch or a transaction."""
import contextlib
import itertools
from collections.abc import Buffer, Iterable, Mapping, MutableMapping
from typing import TYPE_CHECKING, Any, NoReturn, Self, overload

from lissom import _core
from lissom._options import encode_name

if TYPE_CHECKING:
    from _typeshed import SupportsKeysAndGetItem

    # Type checkers do not know `register`. These are no base classes when the
    # program runs, because their `==` would read the whole database.
    _Mapping = Mapping[bytes, bytes]
    _MutableMapping = MutableMapping[bytes, bytes]
else:
    _Mapping = _MutableMapping = object

type Data = Buffer | str
type Pairs = (SupportsKeysAndGetItem[Any, Data | int]
              | Iterable[tuple[Data, Data | int]])

_MISSING = object()
_LOCK_WAIT_SECONDS = 10.0  # As long as a plain write waits.


def put_all(target: Any, pairs: Any, more: Mapping[str, object]) -> None:
    """Puts the same items as dict.update would."""
    if hasattr(pairs, "items"):
        pairs = pairs.items()
    elif hasattr(pairs, "keys"):
        pairs = zip(pairs.keys(), map(pairs.__getitem__, pairs.keys()))
    for key, value in itertools.chain(pairs, more.items()):
        target[key] = value


class Reader(_core.Reader, _Mapping):
    """The keys of one column family, as a read-only mapping in key order."""

    def keys(  # type: ignore[override]
            self, start: Data | None = None, stop: Data | None = None, *,
            prefix: Data | None = None,
            reverse: bool = False) -> "_core.Scan[bytes]":
        """Returns an iterator over keys; see `items`."""
        return self._scan(True, False, start, stop, prefix, reverse, False)

    def values(  # type: ignore[override]
            self, start: Data | None = None, stop: Data | None = None, *,
            prefix: Data | None = None,
            reverse: bool = False) -> "_core.Scan[bytes]":
        """Returns an iterator over values; see `items`."""
        return self._scan(False, True, start, stop, prefix, reverse, False)

    def items(  # type: ignore[override]
            self, start: Data | None = None, stop: Data | None = None, *,
            prefix: Data | None = None,
            reverse: bool = False) -> "_core.Scan[tuple[bytes, bytes]]":
        """Returns an iterator over the keys and values as they are now.

        It yields the keys from `start` up to but excluding `stop` that begin
        with `prefix`. With `reverse`, it yields the same keys in reverse
        order.
        """
        return self._scan(True, True, start, stop, prefix, reverse, False)

    def iterator(self, start: Data | None = None, stop: Data | None = None, *,
                 prefix: Data | None = None,
                 reverse: bool = False) -> _core.Iterator:
        """Like `items`, but the iterator can also `seek` and change direction.

        Because it can seek back, it keeps its memory and files even after the
        last entry, until it is closed or garbage-collected. A `with` block
        closes it.
        """
        return self._scan(True, True, start, stop, prefix, reverse, True)

    def get_many(self, keys: Iterable[Data]) -> list[bytes | None]:
        """Returns each key's value, or None, all read from the same state."""
        if isinstance(keys, (str, bytes)):
            raise TypeError("get_many takes several keys, not one")
        return self._get_many(tuple(keys))

    def counter(self, key: Data) -> int:
        """Returns the value of a counter, or 0 if the key does not exist.

        This is for column families with merge="add".
        """
        value = self.get(key, bytes(8))
        if len(value) != 8:
            raise _core.InvalidArgument(
                f"the value of {key!r} is not a counter")
        return int.from_bytes(value, "little", signed=True)

    def _keys(self, reverse: bool = False) -> "_core.Scan[bytes]":
        """Like `keys`, for internal use, because lissom.dbm overrides it."""
        return self._scan(True, False, None, None, None, reverse, False)

    def _clear_through(self, writer: _core.Writer) -> None:
        first = next(self._keys(), None)
        last = next(self._keys(reverse=True), None)
        if first is not None and last is not None:
            writer.delete_range(first, last)
            writer.delete(last)

    def __iter__(self) -> "_core.Scan[bytes]":
        return self._keys()

    def __reversed__(self) -> "_core.Scan[bytes]":
        return self._keys(reverse=True)

    def __len__(self) -> int:
        """Counts the keys, which requires scanning all of them."""
        return sum(1 for _ in self._keys())

    def __bool__(self) -> bool:
        return next(self._keys(), None) is not None

    def __reduce__(self) -> tuple[Any, ...]:
        raise TypeError(f"a {type(self).__name__} cannot be pickled or copied")


class ReaderWriter(Reader, _core.Writer, _MutableMapping):
    """The keys of one column family, as a mutable mapping.

    As with a dict, `pop`, `popitem`, `setdefault` and `del` are atomic.
    """

    def _in_transaction(
            self) -> contextlib.AbstractContextManager[Transaction]:
        """Returns the transaction in which to read a key and then change it.

        A new one never conflicts, because it only locks that key.
        """
        transaction = Transaction.__new__(Transaction)
        transaction._begin_transaction(self, False, False, False,
                                       _LOCK_WAIT_SECONDS)
        return transaction

    def _read_to_change(self, key: Data) -> bytes | None:
        return self.get(key)

    @overload
    def pop(self, key: Data) -> bytes: ...
    @overload
    def pop[T](self, key: Data, default: T) -> bytes | T: ...

    def pop(self, key: Data, default: object = _MISSING) -> object:
        """Deletes a key and returns its value, as a dict does."""
        if self._read_to_change(key) is not None:
            with self._in_transaction() as transaction:
                value = transaction.get_for_update(key)
                if value is not None:
                    transaction.delete(key)
                    return value
        if default is _MISSING:
            raise KeyError(key)
        return default

    def popitem(self) -> tuple[bytes, bytes]:
        """Deletes the first key, and returns it with its value."""
        while (key := next(self._keys(), None)) is not None:
            value = self.pop(key, None)
            if value is not None:  # Otherwise another thread has taken it.
                return key, value
        raise KeyError("there is no key")

    def setdefault(self, key: Data, default: Data | int) -> bytes:
        """Sets a key to `default` if it is missing, and returns its value."""
        value = self._read_to_change(key)
        if value is not None:
            return value
        encoded = self._encode(default)
        with self._in_transaction() as transaction:
            value = transaction.get_for_update(key)
            if value is None:
                transaction[key] = value = encoded
        return value

    def update(self, other: Pairs = (), /, **more: Data | int) -> None:
        """Puts the keys one by one. Use a batch to put them atomically."""
        put_all(self, other, more)


Mapping.register(Reader)
MutableMapping.register(ReaderWriter)


class _Part(_core.View):
    """A snapshot, batch or transaction, bound to one column family."""

    _is_first = True  # It is not the result of `family`.

    def __init__(self) -> None:
        raise TypeError("only a database creates these objects")

    def family(self, family: _core.View | str) -> Self:
        """Returns a view of this object for another column family.

        `family` is a Family or its name.
        """
        other = type(self).__new__(type(self))
        other._attach(self, family if isinstance(family, _core.View)
                      else encode_name(family))
        other._is_first = False
        return other

    def __enter__(self) -> Self:
        if not self._is_first:
            raise TypeError("`with` would end the whole "
                            f"{type(self).__name__}, not only this family")
        return self


class Snapshot(Reader, _Part):
    """A read-only view of all column families at one point in time."""

    def close(self) -> None:
        """Releases the snapshot, so that compactions can drop old versions."""
        self._drop()

    def __exit__(self, *exception: object) -> None:
        self.close()


class Batch(_core.Writer, _Part):
    """A group of changes that are written atomically: all of them or none.

    A `with` block writes them when it exits, unless the block raises an
    exception.
    """

    def update(self, other: Pairs = (), /, **more: Data | int) -> None:
        """Adds a put for each key of a mapping, or for each pair."""
        put_all(self, other, more)

    def __len__(self) -> int:
        """Returns the number of pending changes, in all column families."""
        return self._count_changes()

    def __bool__(self) -> bool:
        """Always true, so that `(batch or db).put` uses an empty batch."""
        return True

    def write(self) -> None:
        """Writes the changes, and ends the batch."""
        self._commit()

    def discard(self) -> None:
        """Ends the batch without writing it."""
        self._drop()

    __exit__ = _core.View._exit

    def __reduce__(self) -> NoReturn:
        raise TypeError("a Batch cannot be pickled or copied")


class Transaction(ReaderWriter, _Part):
    """A group of reads and changes that take effect as one atomic step.

    A `with` block commits when it exits, unless the block raises an exception.
    Any call may raise Conflict, after which the transaction must be retried
    from the beginning.
    """

    @overload
    def get_for_update(self, key: Data) -> bytes | None: ...
    @overload
    def get_for_update[T](self, key: Data, default: T) -> bytes | T: ...

    def get_for_update(self, key: Data, default: object = None) -> object:
        """Reads a key, and guards it against concurrent changes.

        The key is locked, or in an optimistic transaction it is checked for
        conflicts at commit.
        """
        return self._get_for_update(key, default)

    def _read_to_change(self, key: Data) -> bytes | None:
        return self.get_for_update(key)

    def _in_transaction(
            self) -> contextlib.AbstractContextManager[Transaction]:
        return contextlib.nullcontext(self)

    def clear(self) -> None:
        """Deletes every key that the transaction sees in this family."""
        self._clear_through(self)

    def commit(self) -> None:
        """Writes the changes, and ends the transaction."""
        self._commit()

    def rollback(self) -> None:
        """Ends the transaction without writing its changes."""
        self._drop()

    __exit__ = _core.View._exit
