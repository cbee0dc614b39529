"""Which column families a compaction erases from the disk."""
import contextlib
import unittest
from collections.abc import Callable
from pathlib import Path
from unittest import mock

from support import InDirectory

import lissom
import lissom.dbm

NAMES = ["default", "carts", "not UTF-8: \udcff"]


def on_disk() -> set[int]:
    """Returns the indexes of the families whose secret is in some file."""
    contents: list[bytes] = []
    for path in Path("db").iterdir():
        # A flushed WAL is removed in the background.
        with contextlib.suppress(FileNotFoundError):
            contents.append(path.read_bytes())
    return {i for i in range(len(NAMES))
            if any(b"secret of %d" % i in content for content in contents)}


class ErasureTest(InDirectory):
    def setUp(self) -> None:
        super().setUp()
        self.db = self.enterContext(
            lissom.dbm.open("db", "c", compression="none"))

    def left_by(self, compact: Callable[[], object]) -> set[int]:
        families = [self.db.family(name, create=True, compression="none")
                    for name in NAMES]
        for i, family in enumerate(families):
            family.update({f"kept {n}": "value" for n in range(100)})
            family["ada"] = f"secret of {i}"
        self.db.flush()
        for family in families:
            del family["ada"]
        self.assertEqual(on_disk(), {0, 1, 2})
        compact()
        return on_disk()

    def test_a_database_compacts_all_families(self) -> None:
        self.assertEqual(self.left_by(self.db.compact), set())
        self.assertEqual([len(self.db.family(n)) for n in NAMES], [100] * 3)

    def test_reorganize_compacts_all_families(self) -> None:
        self.assertEqual(self.left_by(self.db.reorganize), set())

    def test_a_family_compacts_only_itself(self) -> None:
        self.assertEqual(
            self.left_by(lambda: self.db.family("default").compact()), {1, 2})

    def test_bounds_are_keys_of_the_default_family(self) -> None:
        self.assertEqual(
            self.left_by(lambda: self.db.compact("a", "b", rewrite=True)),
            {1, 2})

    def test_a_family_that_is_dropped_meanwhile_is_skipped(self) -> None:
        real = lissom.Family._compact

        def compact(family: lissom.Family, first: None, last: None,
                    rewrite: bool) -> None:
            if family.name == "carts":
                self.db.drop_family("carts")
            real(family, first, last, rewrite)

        with mock.patch.object(lissom.Family, "_compact", compact):
            self.assertEqual(self.left_by(self.db.compact), set())

    def test_errors_are_raised(self) -> None:
        with lissom.open("db", read_only=True) as reader:
            self.assertRaises(lissom.Error, reader.compact)
        self.db.close()
        self.assertRaises(lissom.Closed, self.db.compact)


if __name__ == "__main__":
    unittest.main()
