"""SSTable files for bulk loading."""
import os
from typing import NoReturn

from lissom import _core, _options
from lissom._options import StrOrBytesPath
from lissom._views import Data, Pairs, put_all


class SstFileWriter(_core.FileWriter):
    """Writes sorted keys to a new SSTable that a column family can `ingest`.

    It needs no database. Pass the family's `comparator`, and merge="add" if
    the values are counters. It also uses the options that apply to SSTables,
    such as `compression`.

    A `with` block finishes the file when it exits, unless the block raises an
    exception. An unfinished file is removed.
    """

    def __init__(self, path: StrOrBytesPath, **options: object) -> None:
        with _options.errors_with_keywords():
            self._create(os.path.abspath(os.fsencode(path)),
                         _options.to_text(options))

    def update(self, other: Pairs = (), /, **more: Data | int) -> None:
        """Puts all items of a mapping, or all pairs. They must be sorted."""
        put_all(self, other, more)

    @property
    def size(self) -> int:
        """The size of the file in bytes. Before `finish` it is an estimate."""
        return self._size()

    def finish(self) -> None:
        """Completes and syncs the file, which must not be empty."""
        self._finish()

    def discard(self) -> None:
        """Closes the writer, and removes the file unless it is finished."""
        self._discard()

    def __enter__(self) -> SstFileWriter:
        return self

    def __exit__(self, kind: object, *exception: object) -> None:
        try:
            if kind is None and not self._has_ended():
                self.finish()
        finally:
            self.discard()

    def __reduce__(self) -> NoReturn:
        raise TypeError("an SstFileWriter cannot be pickled or copied")
