"""A database and its column families."""
import os
import random
import time
from collections.abc import Callable, Iterable, Mapping
from datetime import timedelta
from typing import Any, NamedTuple

from lissom import _core, _options
from lissom._options import Options, StrOrBytesPath
from lissom._views import Batch, Data, ReaderWriter, Snapshot, Transaction

_random = random.SystemRandom()  # A program's own sequence stays as it is.


class _Origin(NamedTuple):
    """How a database was opened."""

    path: bytes
    read_only: bool
    families: Mapping[str, Options]
    options: Options


def when_unlocked[T](call: Callable[[], T], wait: float | timedelta) -> T:
    """Retries a call that raises Locked, for up to `wait` seconds.

    The engine's own lock_wait cannot be interrupted by Ctrl-C or another
    signal.
    """
    if isinstance(wait, timedelta):
        wait = wait.total_seconds()
    if not wait >= 0:
        raise _core.InvalidArgument("wait must be 0 or more seconds")
    deadline = time.monotonic() + wait
    while True:
        try:
            return call()
        except _core.Locked:
            if time.monotonic() >= deadline:
                raise
        time.sleep(0.02)


def _reopen(origin: _Origin, name: str | None,
            kind: type[Database] | None = None) -> Family:
    database = Database.__new__(kind or Database)
    database._open_as(origin, is_copy=True)
    return database if name is None else database.family(name)


class Family(ReaderWriter):
    """A column family: a sorted mapping from bytes to bytes on disk."""

    _origin: _Origin
    _is_database = False  # Then some calls are for all families.

    def __init__(self, database: Family, name: str) -> None:
        self._attach(database, _options.encode_name(name))
        self._origin = database._origin

    @property
    def name(self) -> str:
        """The name of the column family."""
        return self._family_name()

    def expiry(self, key: Data) -> float:
        """Returns a key's expiry time as a Unix timestamp, or math.inf."""
        seconds = self._expiry(key)
        if seconds is None:
            raise KeyError(key)
        return seconds

    def clear(self) -> None:
        """Deletes all keys of this column family in one atomic step."""
        with self.batch() as batch, self.snapshot() as now:
            now._clear_through(batch)

    def snapshot(self) -> Snapshot:
        """Returns a snapshot of this column family.

        Use the snapshot's `family` method to read other column families.
        """
        snapshot = Snapshot.__new__(Snapshot)
        snapshot._begin_snapshot(self)
        return snapshot

    def batch(self, *, sync: bool = False, low_pri: bool = False) -> Batch:
        """Begins a batch. With `sync`, its changes survive power loss.

        With `low_pri`, the batch is slowed down before other writes when
        compactions fall behind. Use it for bulk loads in the background.
        """
        batch = Batch.__new__(Batch)
        batch._begin_batch(self, sync, low_pri)
        return batch

    def transaction(self, *, sync: bool = False, optimistic: bool = False,
                    track_reads: bool = False,
                    lock_timeout: float | timedelta | None = None
                    ) -> Transaction:
        """Begins a transaction. Use `transact` to retry after conflicts.

        The transaction locks the keys that it changes or reads for update, and
        waits up to `lock_timeout` seconds for each lock. By default it waits
        for one second, or for up to a minute as long as the lock keeps passing
        from one transaction to another.

        An `optimistic` transaction takes no locks, and detects conflicts when
        it commits. With `track_reads`, a change to anything that the
        transaction has read is also a conflict.
        """
        if isinstance(lock_timeout, timedelta):
            lock_timeout = lock_timeout.total_seconds()
        transaction = Transaction.__new__(Transaction)
        transaction._begin_transaction(self, sync, optimistic, track_reads,
                                       lock_timeout)
        return transaction

    def transact[T](self, work: Callable[[Transaction], T], *,
                    attempts: int = 100, **options: Any) -> T:
        """Calls `work` with a transaction, commits it, and returns the result.

        After a Conflict it starts over, so `work` must have no other side
        effects. If the last of the `attempts` also conflicts, its Conflict is
        raised. The other options are passed to `transaction`.
        """
        attempt = 1
        while True:
            try:
                with self.transaction(**options) as transaction:
                    return work(transaction)
            except _core.Conflict:
                if attempt >= attempts:
                    raise
            # A random pause keeps two transactions from meeting every time.
            time.sleep(_random.uniform(0, 1e-5 * 2 ** min(attempt, 12)))
            attempt += 1

    def ingest(self, paths: StrOrBytesPath | Iterable[StrOrBytesPath], *,
               move: bool = False, replace: tuple[Data, Data] | None = None,
               expire: bool = True) -> None:
        """Atomically adds one or more files that SstFileWriter has written.

        Their entries are newer than all earlier writes, and survive power
        loss. With `move`, the files are moved into the database instead of
        being copied. `replace` is the (start, stop) of a key range that is
        deleted in the same atomic step. The values expire as if they had been
        put now, unless `expire` is false.
        """
        if isinstance(paths, (str, bytes, os.PathLike)):
            paths = [paths]
        if replace is not None and (not isinstance(replace, (tuple, list))
                                    or len(replace) != 2):
            raise TypeError("replace takes a pair of keys: start and stop")
        self._ingest(tuple(map(os.fsencode, paths)), move, expire,
                     tuple(replace or ()))

    def flush(self) -> None:
        """Writes the changes in memory (the memtables) to SSTables.

        On a Database, this flushes all column families.
        """
        self._flush(self._is_database)

    def compact(self, first: Data | None = None, last: Data | None = None, *,
                rewrite: bool = False) -> None:
        """Reclaims the disk space of deleted, expired and overwritten values.

        On a Database and without bounds, it compacts all column families.
        Otherwise it compacts the keys of this column family from `first` to
        `last` inclusive. With `rewrite`, it also rewrites the SSTables that
        are already in the last level. With `rewrite` or without bounds, it
        erases those values and deleted keys from all files of the database.
        Ctrl-C interrupts the call.
        """
        if not self._is_database or first is not None or last is not None:
            self._compact(first, last, rewrite)
            return
        for name in self._family_names():
            try:
                Family(self, name)._compact(None, None, rewrite)
            except _core.Error:
                # Another thread may have dropped the family, with its data.
                if name in self._family_names():
                    raise

    def metrics(self) -> dict[str, float]:
        """Returns the counters and gauges, named as in lissom/metrics.h.

        On a Database, the sizes are the sums over all column families.
        """
        text = self._property("lissom.metrics", self._is_database)
        return {name: int(value) if value.isdigit() else float(value)
                for name, value in map(str.split, text.splitlines())}

    def set_options(self, **options: object) -> None:
        """Changes options of this column family, either all of them or none.

        A Database also takes the options of the whole database, such as
        memory_budget. Other column families keep their own options.
        """
        self._set_options(_options.flat(_options.values_of(options)))

    def _enforce(self, options: Options) -> None:
        """Applies the options that are not in effect yet, or raises."""
        given = _options.values_of(options)
        if not given:
            return
        now = _options.from_text(self._options_text(""))
        wanted = _options.from_text(
            self._options_text(_options.to_text(options)))
        # A memory size that is "auto" may have any value.
        changes = {name: wanted[name] for name in given
                   if wanted.get(name) != now.get(name)
                   and (wanted[name] != "auto"
                        or name in ("compression", "min_blob_size"))}
        if self._origin.read_only:  # Only these two change what it reads.
            changes = {name: value for name, value in changes.items()
                       if name in ("comparator", "merge_operator")}
        if not changes:
            return
        try:
            self._set_options(_options.flat(changes))
        except _core.Error as error:
            if not (isinstance(error, ValueError) or self._origin.read_only):
                raise
            differences = ", ".join(f"{name} = {now[name]}, not {value}"
                                    for name, value in changes.items())
            raise _core.InvalidArgument(
                f"the family {self.name!r} has {differences}. Give its "
                "options to lissom.open") from error

    def __reduce__(self) -> tuple[Any, ...]:
        if not self._origin.read_only:
            raise TypeError("only a database that was opened with "
                            "read_only=True can be pickled or copied")
        return _reopen, (self._origin,
                         None if self._is_database else self.name)

    def __repr__(self) -> str:
        path = os.fsdecode(self._origin.path)
        return f"<lissom.{type(self).__name__} {self.name!r} in {path!r}>"


class Database(Family):
    """An open database, which is also its column family "default".

    Threads may share it. See lissom.open for the arguments.
    """

    _is_database = True
    _no_create = "create=True was not given"

    def __init__(self, path: StrOrBytesPath, *, create: bool = False,
                 read_only: bool = False, wait: float | timedelta = 0,
                 families: Mapping[str, Options] | None = None,
                 **options: object) -> None:
        families = dict(families or {})
        origin = _Origin(os.fsencode(path), read_only, families, options)
        when_unlocked(lambda: self._open_as(origin, create=create), wait)

    def _open_as(self, origin: _Origin, *, create: bool = False,
                 is_copy: bool = False) -> None:
        with _options.errors_with_keywords("create", "read_only", "families",
                                           "wait"):
            self._open(origin.path, origin.read_only, is_copy,
                       _options.of_database(create, origin.options),
                       _options.of_families(origin.families), self._no_create)
        self._origin = origin._replace(path=os.path.abspath(origin.path))

    def family(self, name: str, *, create: bool = False,
               **options: object) -> Family:
        """Returns a column family, which is a separate set of keys.

        With `create`, the family is created if it does not exist. Its options
        are saved with the database, so later calls need not repeat them.
        """
        encoded = _options.encode_name(name)
        with _options.errors_with_keywords("create"):
            if create and not self._has_family(encoded):
                self._create_family(encoded, _options.to_text(
                    {**self._origin.families.get(name, {}), **options}))
            family = Family(self, name)
            family._enforce(options)
        return family

    def families(self) -> list[str]:
        """Returns the names of all column families, "default" first."""
        return self._family_names()

    def drop_family(self, name: str) -> None:
        """Removes a column family with all its keys."""
        Family(self, name)._drop_family()

    def sync(self) -> None:
        """Syncs all earlier writes, so that they survive power loss."""
        self._sync()

    def catch_up(self) -> None:
        """Brings a read-only database up to date with its writer."""
        self._catch_up()

    def resume(self) -> None:
        """Lets writes continue after you have fixed the cause of an error."""
        self._resume()

    def verify(self) -> None:
        """Reads all SSTables from disk. Raises Damage if one is corrupt."""
        self._verify()

    def checkpoint(self, path: StrOrBytesPath) -> None:
        """Creates a second database at `path` with the current state.

        It uses hard links instead of copying files if possible.
        """
        self._checkpoint(os.fsencode(path))

    def backup(self, directory: StrOrBytesPath, *,
               keep: int | None = None) -> int:
        """Adds a backup to a backup directory, and returns its number.

        It copies only the files that earlier backups do not already have. With
        `keep`, only that many of the newest backups of each database are kept.
        Ctrl-C interrupts the call.
        """
        if keep is not None and keep < 1:
            raise _core.InvalidArgument("keep must be at least 1")
        return self._backup(os.fsencode(directory), keep or 0)

    @property
    def closed(self) -> bool:
        """Whether `close` has been called."""
        return self._is_closed()

    def close(self) -> None:
        """Makes all writes durable, and lets others open the database.

        Calls in progress in other threads raise Closed, as do all later calls
        except `metrics`.
        """
        self._close()

    def __enter__(self) -> Database:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()
