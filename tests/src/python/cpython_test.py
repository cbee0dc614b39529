"""CPython's own tests of dbm, shelve and mappings, on lissom.dbm."""
import contextlib
import dbm
import glob
import os
import pickle
import sys
import tempfile
import unittest
from unittest import mock

import test.support

import lissom.dbm


def which_database(path: str) -> str | None:
    """Takes the place of dbm.whichdb, which does not know directories."""
    return "lissom.dbm" if os.path.isdir(path) else None


def main() -> int:
    # Most distributions of Python have test.support, but leave out the tests.
    # Debian packages those of its own version, and ./dev installs them.
    test.__path__[:0] = glob.glob("/usr/lib/python3.*/test")
    from test import mapping_tests, test_dbm, test_shelve

    of_dbm = [type("Dbm", (test_dbm.AnyDBMTestCase, unittest.TestCase),
                   {"module": lissom.dbm})]
    of_shelve = [
        type(f"Shelve{protocol}", (test_shelve.TestShelveFileBase,
                                   mapping_tests.BasicTestMappingProtocol),
             {"dbm_mod": lissom.dbm, "_args": {"protocol": protocol}})
        for protocol in range(pickle.HIGHEST_PROTOCOL + 1)]
    dbm._modules["lissom.dbm"] = lissom.dbm
    load = unittest.defaultTestLoader.loadTestsFromTestCase
    for classes, expected in (of_dbm, 13), (of_shelve, 84):
        with (tempfile.TemporaryDirectory() as folder,
              contextlib.chdir(folder),
              mock.patch("dbm.whichdb", which_database)):
            result = unittest.TextTestRunner().run(
                unittest.TestSuite(map(load, classes)))
        if (not result.wasSuccessful() or result.skipped
                or result.testsRun < expected):
            return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
