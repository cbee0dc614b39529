"""Runs the examples in Python of the README and the manual.

The examples of a page form one program. Each line that it prints must stand on
the page as a comment.
"""
import re
import unittest
from pathlib import Path

from support import InDirectory

ROOT = Path(__file__).resolve().parents[3]


class ManualTest(InDirectory):
    def check(self, name: str) -> None:
        page = (ROOT / name).read_text(encoding="utf-8")
        program = "".join(re.findall(r"```python\n(.*?)```", page, re.DOTALL))
        printed = self.run_program(program).splitlines()
        self.assertTrue(printed)
        for line in printed:
            self.assertIn(f"# {line}", program)

    def test_the_readme(self) -> None:
        self.check("README.md")

    def test_the_page_on_python(self) -> None:
        self.check("docs/python.md")


if __name__ == "__main__":
    unittest.main()
