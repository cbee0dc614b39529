"""What the Python package and the command line of releases wrote opens whole.

The samples are in tests/testdata/released, whose README describes them.
LISSOM_PROGRAM is the path of the command line, if that is not in PATH.
"""
import hashlib
import json
import math
import os
import shelve
import shutil
import subprocess
import time
import unittest
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from support import InDirectory

import lissom
import lissom.dbm

RELEASED = Path(__file__).resolve().parents[2] / "testdata/released"
SIXTY_YEARS = 60 * 365 * 24 * 3600
# No other key was ever written, and some of these were deleted.
KEYS = [b"", b"\0\xff", "näme".encode(), *(b"key%d" % n for n in range(2000))]


def expected_of(folder: Path, sample: str) -> dict[str, Any]:
    lines = (folder / "expected.jsonl").read_text().splitlines()
    return {line["name"]: line for line in map(json.loads, lines)}[sample]


def digest(entries: Iterable[tuple[bytes, bytes]]) -> list[int | str]:
    count, sha256 = 0, hashlib.sha256()
    for key, value in entries:
        count += 1
        sha256.update(b"%d %d " % (len(key), len(value)) + key + value)
    return [count, sha256.hexdigest()]


class ReleasedTest(InDirectory):
    """Each test makes the database "db", and opens it without any option."""

    samples = RELEASED / "format-0.4/bindings"

    def check(self, sample: str) -> None:
        expected = expected_of(self.samples, sample)
        for compact in False, True:
            with lissom.open("db") as db:
                self.assertCountEqual(db.families(), expected["families"])
                for name, entries in expected["families"].items():
                    if compact:
                        db.family(name).compact()
                    with self.subTest(family=ascii(name), compact=compact):
                        self.check_entries(db.family(name), entries)
                self.check_expiries(db, *expected["written"])
                db.verify()
        with lissom.open("db") as db:
            self.check_new_values_expire(db)
            if "add" in expected["families"]:
                self.check_operators(db)
            for name in expected["families"].keys() - {"add", "short"}:
                self.check_new_writes(db.family(name), name == "reverse")

    def check_entries(self, family: lissom.Family,
                      expected: list[int | str]) -> None:
        self.assertEqual(digest(family.items()), expected)
        self.assertEqual({key: family[key] for key in KEYS if key in family},
                         dict(family.items()))

    def check_expiries(self, db: lissom.Database, began: int,
                       ended: int) -> None:
        self.assertEqual({db.expiry(key) for key in db}, {math.inf})
        long = db.family("long")
        written = [long.expiry(key) - SIXTY_YEARS for key in long]
        self.assertGreaterEqual(min(written), began)
        self.assertLessEqual(max(written), ended)

    def check_new_values_expire(self, db: lissom.Database) -> None:
        long = db.family("long")
        before = time.time()
        long["new"] = "value"
        written = long.expiry("new") - SIXTY_YEARS
        self.assertGreaterEqual(written, before - 1)
        self.assertLessEqual(written, time.time() + 1)

    def check_operators(self, db: lissom.Database) -> None:
        add, highest, append = map(db.family, ("add", "max", "append"))
        counters = {key: add.counter(key) for key in add}
        self.assertLess(min(counters.values()), 0)
        for key, count in counters.items():
            add.merge(key, -7)
            self.assertEqual(add.counter(key), count - 7)
        for key, value in dict(highest.items()).items():
            highest.merge(key, b"8")
            self.assertEqual(highest[key], max(value, b"8"))
        for key, value in dict(append.items()).items():
            append.merge(key, b"more")
            self.assertEqual(append[key], value + b";more")

    def check_new_writes(self, family: lissom.Family, reverse: bool) -> None:
        model = dict(family.items())
        for key in KEYS[::7]:
            family[key] = model[key] = b"new " + key
        for key in KEYS[::11]:
            family.delete(key)
            model.pop(key, None)
        self.assertEqual(list(family.items()),
                         sorted(model.items(), reverse=reverse))

    def test_a_database_of_a_killed_process(self) -> None:
        shutil.copytree(self.samples / "python-killed", "db")
        self.check("python-killed")

    def test_a_backup(self) -> None:
        shutil.copytree(self.samples / "python-backups", "backups")
        lissom.restore("backups", "db")
        self.check("python-backups")

    def test_a_dump_of_the_command_line(self) -> None:
        subprocess.run([os.environ.get("LISSOM_PROGRAM", "lissom"), "load",
                        "db", self.samples / "dump.jsonl", "--all-families",
                        "--create"], check=True, stdout=subprocess.DEVNULL,
                       # The program links its own copy of a sanitizer.
                       env=os.environ | {"LD_PRELOAD": ""})
        self.check("dump.jsonl")

    # RocksDB's C functions wrote the next two, but cannot tell an expiry.
    def test_a_database_with_a_ttl(self) -> None:
        shutil.copytree(self.samples / "c-ttl-killed", "db")
        self.check("c-ttl-killed")

    def test_a_backup_with_a_ttl(self) -> None:
        shutil.copytree(self.samples / "c-ttl-backups/lissom-backups",
                        "backups")
        lissom.restore("backups", "db")
        self.check("c-ttl-backups")

    def test_a_shelf(self) -> None:
        shutil.copytree(self.samples / "shelf", "db")
        with shelve.Shelf(lissom.dbm.open("db", "w")) as shelf:
            self.assertEqual(dict(shelf), {
                "": "the empty key",
                "näme": (b"\0", 2 ** 70),
                "otter": {"eats": ["urchins", 1.5, None]}})


class Released050Test(ReleasedTest):
    samples = RELEASED / "format-0.5/bindings"

    def test_a_file_of_counters(self) -> None:
        with lissom.open("db", create=True, comparator="reverse",
                         merge="add") as db:
            db.ingest(shutil.copy(self.samples / "python.sst", "."))
            self.assertEqual(list(db), sorted(KEYS, reverse=True))
            for key in KEYS:
                self.assertEqual(db.counter(key), len(key) - 5)


class Released060Test(Released050Test):
    samples = RELEASED / "format-0.6/bindings"


class Released080Test(InDirectory):
    """0.8.0 continued a database with a TTL that 0.6.0 had begun."""

    samples = RELEASED / "format-0.8/bindings"

    def check(self, sample: str) -> None:
        expected = expected_of(self.samples, sample)
        began, ended = expected_of(Released060Test.samples,
                                   "c-ttl-backups")["written"]
        with lissom.open("db", read_only=True) as db:
            for name in "default", "long", "add":
                self.assertEqual(digest(db.family(name).items()),
                                 expected["families"][name], name)
            # The values that outlive each TTL have kept the expiry of 0.6.0.
            long = db.family("long")
            old = [(key, value) for key, value in long.items()
                   if began <= long.expiry(key) - SIXTY_YEARS <= ended]
            self.assertEqual(digest(old),
                             expected["left"][max(expected["left"])]["long"])
            add = db.family("add")
            self.assertEqual({add.expiry(key) for key in add}, {math.inf})

    def test_a_database_with_a_ttl(self) -> None:
        shutil.copytree(self.samples / "ttl-killed", "db")
        self.check("ttl-killed")

    def test_a_backup_with_a_ttl(self) -> None:
        shutil.copytree(self.samples / "ttl-backups/lissom-backups", "backups")
        lissom.restore("backups", "db")
        self.check("ttl-backups")


if __name__ == "__main__":
    unittest.main()
