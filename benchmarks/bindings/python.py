"""The Python package beside other stores: `./dev bench --python`.

Each round gives every store the same entries in a new directory: it puts them
one by one, gets them in another order, and scans them. Nothing is synced, and
all data fit into memory. A store has its default options unless its name says
otherwise. A ratio compares samples of one round.
"""
import argparse
import collections
import random
import sqlite3
import statistics
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager, closing, contextmanager
from typing import Any, NamedTuple

import lmdb
import plyvel  # type: ignore[import-not-found, import-untyped, unused-ignore]

import lissom

MEMORY = 256 << 20
OPERATIONS = ["put", "get", "scan"]


class Store(NamedTuple):
    put: Callable[[bytes, bytes], object]
    begin_gets: Callable[[], Callable[[bytes], object]]
    scan: Callable[[], Iterable[object]]


@contextmanager
def open_lissom(path: str, map_wal: bool = False) -> Iterator[Store]:
    with lissom.open(path, create=True, map_wal=map_wal) as db:
        yield Store(db.put, lambda: db.get, db.items)


@contextmanager
def open_plyvel(path: str, **options: int) -> Iterator[Store]:
    with closing(plyvel.DB(path, create_if_missing=True, **options)) as db:
        get: Callable[[bytes], object] = db.get
        yield Store(db.put, lambda: get, db.iterator)


def open_tuned_plyvel(path: str) -> AbstractContextManager[Store]:
    return open_plyvel(path, bloom_filter_bits=10, lru_cache_size=MEMORY // 2,
                       write_buffer_size=MEMORY // 16)


@contextmanager
def open_lmdb(path: str) -> Iterator[Store]:
    """Each put is a transaction. All gets share one, which is its fastest."""
    with lmdb.open(path, map_size=1 << 36, sync=False) as environment:
        def put(key: bytes, value: bytes) -> None:
            with environment.begin(write=True) as transaction:
                transaction.put(key, value)

        def begin_gets() -> Any:
            return environment.begin().get

        def scan() -> Any:
            return environment.begin().cursor()

        yield Store(put, begin_gets, scan)


@contextmanager
def open_sqlite(path: str) -> Iterator[Store]:
    with closing(sqlite3.connect(f"{path}/db", isolation_level=None)) as db:
        db.executescript(f"""
            PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF;
            PRAGMA cache_size = -{MEMORY >> 10};
            CREATE TABLE t (key BLOB PRIMARY KEY, value BLOB) WITHOUT ROWID""")
        yield Store(
            lambda *entry: db.execute("REPLACE INTO t VALUES (?, ?)", entry),
            lambda: lambda key: db.execute(
                "SELECT value FROM t WHERE key = ?", [key]).fetchone()[0],
            lambda: db.execute("SELECT * FROM t"))


STORES: dict[str, Callable[[str], AbstractContextManager[Store]]] = {
    "lissom": open_lissom,
    "lissom, map_wal": lambda path: open_lissom(path, map_wal=True),
    "plyvel": open_plyvel, "plyvel, tuned": open_tuned_plyvel,
    "lmdb": open_lmdb, "sqlite3": open_sqlite}


def measure(store: Store, entries: dict[bytes, bytes]) -> dict[str, float]:
    """Returns the microseconds of each operation."""
    # The copies lie in the order of their use, so the loop itself does not
    # wait for memory.
    keys = [bytes(bytearray(key))
            for key in random.Random(2).sample(list(entries), len(entries))]
    put = store.put
    began = time.perf_counter()
    for key, value in entries.items():
        put(key, value)
    written = time.perf_counter()
    get = store.begin_gets()
    for key in keys:
        get(key)
    read = time.perf_counter()
    for _ in store.scan():
        pass
    scanned = time.perf_counter()
    if (any(get(key) != entries[key] for key in keys[:1000])
            or list(store.scan()) != sorted(entries.items())):
        raise SystemExit("a store has given a wrong answer")
    seconds = [written - began, read - written, scanned - read]
    return {name: its * 1e6 / len(keys)
            for name, its in zip(OPERATIONS, seconds)}


def summary(samples: list[float]) -> str:
    return (f"{statistics.median(samples):.2f} "
            f"({min(samples):.2f} to {max(samples):.2f})")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--entries", type=int, default=100_000)
    parser.add_argument("--rounds", type=int, default=7)
    flags = parser.parse_args()
    source = random.Random(1)
    entries = {b"user%012d" % number: source.randbytes(50).hex().encode()
               for number in source.sample(range(10**12), flags.entries)}
    micros = collections.defaultdict(list)
    for _ in range(flags.rounds):
        for name in source.sample(list(STORES), len(STORES)):
            with (tempfile.TemporaryDirectory(dir="build") as path,
                  STORES[name](path) as store):
                for operation, its in measure(store, entries).items():
                    micros[name, operation].append(its)

    print(f"{flags.entries} entries of 116 bytes; medians and ranges of "
          f"{flags.rounds} rounds\n\n{'microseconds':22}",
          *(f"{operation:24}" for operation in OPERATIONS))
    for name in STORES:
        print(f"{name:22}", *(f"{summary(micros[name, operation]):24}"
                              for operation in OPERATIONS))
    for own in list(STORES)[:2]:
        print(f"\n{own}: times as fast as")
        for name in list(STORES)[2:]:
            ratios = ([theirs / ours for theirs, ours in zip(
                micros[name, operation], micros[own, operation])]
                for operation in OPERATIONS)
            print(f"{name:22}", *(f"{summary(its):24}" for its in ratios))


if __name__ == "__main__":
    main()
