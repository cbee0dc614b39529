"""Tests the site in build/docs, and its build on small trees with mistakes."""
import json
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SITE = ROOT / "build/docs"


def read(address: str, site: Path = SITE) -> str:
    return (site / address.partition("#")[0]).read_text("utf-8")


def search(query: str) -> dict[str, str]:
    """Returns the title for each address that is found, the best first."""
    return dict(json.loads(subprocess.check_output(
        ["node", ROOT / "tests/docs/search.js", SITE, query])))


class SiteTest(unittest.TestCase):
    def test_ttl_finds_expiry_first(self) -> None:
        self.assertEqual(list(search("ttl"))[0], "docs/expiry.html")

    def test_common_terms_find_their_section_first(self) -> None:
        for query, address in {
                "CPU": "performance.html#eleven-application-workloads",
                "corruption": "errors.html#corruption",
                "WAL": "concepts.html#the-write-path",
                "SSTable": "concepts.html#the-write-path",
                "write stall": "tuning.html#write-stalls",
                "GDPR": "guide.html#erase-data-from-the-disk"}.items():
            with self.subTest(query):
                self.assertEqual(list(search(query))[0], f"docs/{address}")

    def test_ttl_does_not_find_settled(self) -> None:
        found = search("ttl")
        self.assertTrue(search("settled").keys() - found.keys())
        for address in found:
            self.assertTrue(re.search(r"(?i)\bttls?\b", read(address)),
                            address)

    def test_a_member_is_found_once_for_all_its_overloads(self) -> None:
        titles = list(search("MultiGet").values())
        self.assertEqual(titles[0], "DB > MultiGet")
        self.assertEqual(titles.count("DB > MultiGet"), 1)

    def test_the_comments_of_headers_are_searched(self) -> None:
        self.assertIn("Snapshot", search("outlive").values())

    def test_python_has_the_methods_that_are_written_in_cpp(self) -> None:
        for name in ("Family.put", "Snapshot.get", "Transaction.merge",
                     "Batch.delete", "Iterator.seek", "SstFileWriter.put"):
            self.assertIn(f"reference/python.html#lissom.{name}", search(name))

    def test_a_named_block_of_code_has_colours(self) -> None:
        self.assertIn('<span class="k">auto</span>', read("docs/guide.html"))

    def test_only_tables_of_sentences_wrap_on_a_phone(self) -> None:
        mark = '<table class="sentences'
        options = read("docs/options.html")
        self.assertEqual(options.count(mark), options.count("<table"))
        self.assertIn(mark, read("docs/tuning.html"))
        self.assertNotIn(mark, read("docs/performance.html"))


class BuildTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in "docs/site", "src/python/lissom":
            shutil.copytree(ROOT / folder, self.root / folder)
        (self.root / "docs/site/contents.rst").write_text(
            ".. toctree::\n   :glob:\n\n   docs/[gop]*\n   reference/*\n")
        for folder in (".", "util", "table", "db", "src", "benchmarks",
                       "tests", "cmake"):
            self.append(f"{folder}/README.md", "# Folder")
        for page in "guide", "options", "python":
            self.append(f"docs/{page}.md", "# Page")
        self.append("docs/site/conf.py", "search_keywords = {}")
        self.append("include/lissom/version.h",
                    "// File.\n#pragma once\nnamespace lissom {\n"
                    "// Settings.\nstruct Options {};\n}")

    def append(self, path: str, text: str) -> None:
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        with open(self.root / path, "a", encoding="utf-8") as file:
            print(text, file=file)

    def failure(self) -> str:
        result = subprocess.run([self.root / "docs/site/build.sh"],
                                stderr=subprocess.PIPE, encoding="utf-8")
        self.assertNotEqual(result.returncode, 0)
        return result.stderr

    def test_a_declaration_needs_a_comment(self) -> None:
        self.append("include/lissom/version.h",
                    "namespace lissom {\nvoid Bare();\n}")
        self.assertRegex(self.failure(), "Bare.* is not documented")

    def test_no_page_section_or_name_of_python_may_be_missing(self) -> None:
        self.append("docs/new.md", "# New")
        self.append("src/python/lissom/__init__.py",
                    "__all__ += ['new']\nFamily.put.__doc__ = None")
        self.append("docs/site/conf.py",
                    "search_keywords = {'docs/guide#gone': ['word']}")
        errors = self.failure()
        self.assertIn("there is no section docs/guide#gone", errors)
        self.assertRegex(errors, "docs/new.md.* isn't included in any toctree")
        self.assertIn("lissom.new is missing in python.rst", errors)
        self.assertIn("lissom.Family.put has no docstring", errors)

    def test_links_work_as_on_github_or_are_reported(self) -> None:
        cpp = "../reference/cpp"
        good = {"#a_b-c": "#a_b-c",
                "guide.md#a_b-c-1": "guide.html#a_b-c-1",
                "../README.md": "../index.html",
                "../db/": "../db/README.html",
                "../db/db.cc": "../source/db/db.cc.txt",
                "../include/lissom/version.h": f"{cpp}/version_8h.html",
                "https://example.org/a.md": "https://example.org/a.md"}
        bad = {"#no": "#no",
               "../db/README.md#no": "../db/README.html#no",
               "no.md": "no.html",
               "../db/no.cc": "../source/db/no.cc.txt"}
        remote = "https://example.org/a.png"
        self.append("db/db.cc", "// Code.")
        self.append("docs/guide.md", "## `a_b`, C\n### a_b, C\n"
                    f'Options `Options` <img src="{remote}">')
        for link in good | bad:
            self.append("docs/guide.md", f"[link]({link})")

        self.assertCountEqual(
            self.failure().splitlines()[1:],
            [f"docs/guide.html: {link}" for link in [*bad.values(), remote]])
        page = read("docs/guide.html", self.root / "build/docs")
        for address in good.values():
            self.assertIn(f'href="{address}">link<', page)
        self.assertEqual(page.count(f"{cpp}/structlissom_1_1Options.html"), 1)


if __name__ == "__main__":
    unittest.main()
