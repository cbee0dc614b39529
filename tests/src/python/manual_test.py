"""Runs the examples in Python of the README and the manual.

The examples of a page form one program. Each line that it prints must stand on
the page as a comment. The reference is made of the stub of the compiled
module, so the two are compared.
"""
import ast
import re
import unittest
from pathlib import Path

import lissom
from support import InDirectory

ROOT = Path(__file__).resolve().parents[3]


class ManualTest(InDirectory):
    def check(self, name: str) -> None:
        page = (ROOT / name).read_text(encoding="utf-8")
        blocks = re.findall(r"```python[ \w]*\n(.*?)```", page, re.DOTALL)
        program = "".join(blocks)
        printed = self.run_program(program).splitlines()
        self.assertTrue(printed)
        for line in printed:
            self.assertIn(f"# {line}", program)

    def test_the_readme(self) -> None:
        self.check("README.md")

    def test_the_page_on_python(self) -> None:
        self.check("docs/python.md")

    def test_the_stub_has_the_docstrings_of_the_module(self) -> None:
        stub = ast.parse((ROOT / "src/python/lissom/_core.pyi").read_text())
        classes = [c for c in stub.body if isinstance(c, ast.ClassDef)]
        self.assertTrue(classes)
        for node in classes:
            real = getattr(lissom._core, node.name)
            with self.subTest(node.name):
                if issubclass(real, Exception):
                    self.assertEqual(ast.get_docstring(node), real.__doc__)
                self.assertEqual(
                    {m.name: (ast.get_docstring(m) or "").split()
                     for m in node.body
                     if isinstance(m, ast.FunctionDef) and m.name[0] != "_"},
                    {name: m.__doc__.split() for name, m in vars(real).items()
                     if callable(m) and name[0] != "_"})


if __name__ == "__main__":
    unittest.main()
