"""mypy must accept this use of the package. It is never run."""
import shelve
from collections.abc import Mapping, MutableMapping

import lissom
import lissom.dbm


def as_mappings(db: lissom.Database) -> None:
    mutable: list[MutableMapping[bytes, bytes]] = [
        db, db.family("f"), db.transaction()]
    readable: list[Mapping[bytes, bytes]] = [*mutable, db.snapshot()]
    print(readable, shelve.Shelf(lissom.dbm.open("shelf")))


def in_blocks(db: lissom.Database) -> bytes:
    with db.batch() as batch, db.transaction() as transaction:
        batch["k"] = transaction.pop("k", b"")
        return next(transaction.keys(prefix="k"))
