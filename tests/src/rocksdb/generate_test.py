"""Tests what src/rocksdb/generate.py makes, apart from the functions."""
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
GENERATE = [sys.executable, str(ROOT / "src/rocksdb/generate.py")]


class GenerateTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        subprocess.run([*GENERATE, folder], check=True)
        self.header = Path(folder, "include/rocksdb/c.h")

    def compile(self, source: str, *flags: str) -> str:
        return subprocess.run(
            [os.environ.get("CXX", "c++"), "-x", "c", "-", *flags],
            input=source, text=True, stdout=subprocess.PIPE, check=True).stdout

    def test_the_page_is_up_to_date(self) -> None:
        page = ROOT / "docs/rocksdb-functions.md"
        self.assertEqual(
            page.read_text(encoding="utf-8"),
            subprocess.check_output([*GENERATE, "--page"], encoding="utf-8"),
            f"Run: python3 src/rocksdb/generate.py --page >{page}")

    def test_the_header_is_plain_c(self) -> None:
        self.compile(f'#include "{self.header}"\n', "-fsyntax-only",
                     "-std=c99", "-Wall", "-Wpedantic", "-Werror")

    def test_it_agrees_with_rocksdb_and_lacks_little_of_version_7(
            self) -> None:
        theirs = self.compile("#include <rocksdb/c.h>\n", "-E")
        functions = set(re.findall(r"\b(rocksdb_\w+)\(", theirs))
        self.assertGreater(len(functions), 700)
        # Only the header of version 7 has an exact counterpart.
        if "rocksdb_get_db_identity" in functions:
            return
        # Two declarations of a function must have the same type.
        self.compile("#include <rocksdb/c.h>\n#define LISSOM_ROCKSDB_7\n"
                     f'#include "{self.header}"\n', "-fsyntax-only")
        ours = re.findall(r"\b(rocksdb_\w+)\(", self.header.read_text())
        self.assertEqual(functions - set(ours), {"rocksdb_delete_file"})


if __name__ == "__main__":
    unittest.main()
