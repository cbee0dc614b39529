"""Tests the awk programs of docs/site on small inputs, without Doxygen."""
import json
import os
import subprocess
import tempfile
import textwrap
import unittest
from pathlib import Path

SITE = Path(__file__).resolve().parents[2] / "docs" / "site"


class FilterTest(unittest.TestCase):
    """Gives each test an empty folder, in which awk runs."""

    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = Path(folder.name)

    def write(self, path: str, text: str) -> None:
        file = self.root / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(textwrap.dedent(text).lstrip("\n"), encoding="utf-8")

    def awk(self, programs: list[str], *arguments: str) -> str:
        files = [f"-f{SITE / name}" for name in programs]
        return subprocess.run(
            ["awk", *files, *arguments], cwd=self.root, check=True,
            env={**os.environ, "LC_ALL": "C.UTF-8"},
            stdout=subprocess.PIPE, encoding="utf-8").stdout


class HeaderTest(FilterTest):
    def whole(self, text: str) -> str:
        self.write("write_batch.h", text)
        return self.awk(["text.awk", "header.awk"], "write_batch.h")

    def lines(self, body: str) -> list[str]:
        """Returns what becomes of the body of a class, without indentation."""
        body = textwrap.indent(textwrap.dedent(body).strip("\n"), "  ")
        out = self.whole(f"// File.\n#pragma once\nclass C {{\n{body}\n}};\n")
        inside = out.partition("class C {\n")[2].rpartition("};")[0]
        return [line.strip() for line in inside.splitlines() if line]

    def test_the_first_comment_describes_the_file_and_its_class(self) -> None:
        out = self.whole("""
            // A group of changes.
            #pragma once
            class Other {};
            class LISSOM_EXPORT WriteBatch {};
            """)
        self.assertIn("/// \\file\n/// A group of changes.\n", out)
        self.assertIn("#pragma once\nclass Other {};\n"
                      "/// A group of changes.\n///\nclass LISSOM_EXPORT", out)

    def test_a_comment_describes_one_declaration(self) -> None:
        self.assertEqual(self.lines("""
            // Unlike Delete.
            void Put();
            void Delete();
            """), ["/// Unlike Delete.", "void Put();", "void Delete();"])

    def test_only_adjacent_overloads_refer_to_a_comment(self) -> None:
        self.assertEqual(self.lines("""
            // Reads.
            void Get(int a,
                     int b);
            void Get();

            void Get(int a);
            """), ["/// Reads.", "void Get(int a,", "int b);",
                   "/// \\details See the overload above.", "void Get();",
                   "void Get(int a);"])

    def test_a_comment_before_an_empty_line_describes_nothing(self) -> None:
        self.assertEqual(self.lines("// Reads.\n\nint a;"), ["int a;"])

    def test_a_comment_at_the_end_of_a_line_may_go_on(self) -> None:
        self.assertEqual(self.lines("""
            int a;  // One
                    // two.
            int b;
            """), ["int a;  ///< One", "///< two.", "int b;"])

    def test_each_error_gets_a_paragraph(self) -> None:
        self.assertEqual(self.lines("""
            // Reads. kNotFound: no key. It is not kAborted: never.
            // kDataLoss, kInternal: damage.
            void Get();
            """), ["/// Reads.", "///",
                   "/// kNotFound: no key. It is not kAborted: never.", "///",
                   "/// kDataLoss, kInternal: damage.", "void Get();"])

    def test_a_full_line_does_not_end_its_paragraph(self) -> None:
        full = "a" * 72
        self.assertNotIn("///", self.lines(f"// {full}.\n// Next.\nint a;"))
        self.assertIn("///", self.lines("// Short.\n// Next.\nint a;"))

    def test_lists_and_examples_keep_their_form(self) -> None:
        self.assertEqual(self.lines("""
            // - One,
            //   continued.
            // - Two.
            // Example:
            //   a < b;
            int a;
            """), ["/// <ul><li>One,", "///   continued.", "/// <li>Two.",
                   "/// </ul>", "///", "/// Example:", "/// \\code",
                   "/// a < b;", "/// \\endcode", "int a;"])

    def test_text_is_neither_html_nor_a_command(self) -> None:
        self.assertEqual(self.lines("// `a<b` & \\x @y --z\nint a;")[0],
                         r"/// <code>a&lt;b</code> &amp; \\x \@y \--z")

    def test_a_page_of_the_manual_becomes_a_link(self) -> None:
        self.assertEqual(
            self.lines("// See docs/disk-space.md.\nint a;")[0],
            '/// See <a href="docs-disk-space.html">docs/disk-space.md</a>.')

    def test_a_group_ends_at_an_empty_line(self) -> None:
        self.assertEqual(
            self.lines("// --- Gauges.\nint a;\n\nint b;"),
            ["/// \\name Gauges", "/// @{", "int a;", "/// @}", "int b;"])

    def test_special_members_need_a_comment_to_be_shown(self) -> None:
        self.assertEqual(self.lines("""
            C(const C&) = delete;
            C& operator=(C&& other);
            virtual ~C() = default;
            // Makes it.
            C() = default;
            ~C();  // Closes.
            """), ["/// Makes it.", "C() = default;", "~C();  ///< Closes."])

    def test_private_parts_are_left_out(self) -> None:
        out = self.whole("""
            // File.
            class C {
             private:
              int hidden;

              int secret;
             public:
              int shown;
            };
            """)
        self.assertIn("class C {\n public:\n  int shown;\n};\n", out)


class PageTest(FilterTest):
    def page(self, html: str, path: str = "docs/guide.md") -> list[str]:
        self.write("input.html", html)
        out = self.awk(["text.awk", "page.awk"], f"path={path}",
                       "linked=linked", "input.html")
        return out.splitlines()[2:-2]

    def address(self, link: str) -> str:
        return self.page(f'<a href="{link}">x</a>')[0].split('"')[1]

    def test_the_title_names_the_page(self) -> None:
        self.assertEqual(self.page("<h1>Guide</h1>")[0],
                         "\\page docs-guide Guide")
        self.assertEqual(self.page("<h1>lissom</h1>", "README.md")[0],
                         "\\mainpage lissom")

    def test_headings_get_the_anchors_of_github(self) -> None:
        self.assertEqual(
            self.page("<h2><code>a_b</code>, C</h2>\n<h3>a_b, C</h3>"),
            ["\\section docs-guide_a_b-c a_b, C",
             "\\subsection docs-guide_a_b-c-1 a_b, C"])

    def test_links_lead_into_the_site(self) -> None:
        self.write("db/README.md", "# db")
        for link, address in {
            "#keys": "docs-guide.html#docs-guide_keys",
            "cluster/a.md#b": "docs-cluster-a.html#docs-cluster-a_b",
            "../README.md": "index.html",
            "../db/": "db-readme.html",
            "../include/lissom/write_batch.h": "write__batch_8h.html",
            "https://example.org/a.md": "https://example.org/a.md",
        }.items():
            with self.subTest(link):
                self.assertEqual(self.address(link), address)
        self.assertFalse((self.root / "linked").exists())

    def test_other_files_are_listed_to_be_copied(self) -> None:
        self.assertEqual(self.address("../db/db.cc"), "source/db/db.cc.txt")
        self.assertEqual(self.address("paths.svg"), "source/docs/paths.svg")
        self.assertEqual((self.root / "linked").read_text(),
                         "db/db.cc\ndocs/paths.svg\n")

    def test_only_code_refers_to_the_api(self) -> None:
        self.assertEqual(self.page("<p>Options <code>Options</code></p>"),
                         ["<p>%Options <code>Options</code></p>"])

    def test_text_cannot_end_the_comment(self) -> None:
        self.assertEqual(self.page("<p>a */ b</p>"), ["<p>a *<b></b>/ b</p>"])

    def test_a_block_of_code_is_passed_through(self) -> None:
        self.assertEqual(
            self.page('<pre><code class="language-cpp">DB */ \\n @a\n'
                      "</code></pre>"),
            ["\\htmlonly[block]",
             '<pre class="fragment"><code>DB &#42;/ &#92;n &#64;a',
             "</code></pre>", "\\endhtmlonly"])


class IndexTest(FilterTest):
    def entries(self, title: str, body: str) -> list[list[str]]:
        self.write("site/a.html", f'<div class="title">{title}</div>\n'
                   f"{textwrap.dedent(body)}\n<!-- contents -->\nFooter\n")
        out = self.awk(["index.awk"], "site/a.html")
        array = out.partition("var searchEntries = ")[2].rpartition(",")[0]
        entries: list[list[str]] = json.loads(array + "]")
        return entries

    def test_a_page_and_each_section_have_an_entry(self) -> None:
        self.assertEqual(self.entries("Guide", """
            <div class="toc">
            <li>Keys</li>
            </div>
            <p>One "a\\b"</p><p>two</p>
            <h1><a class="anchor" id="keys"></a>
            Keys</h1>
            <p>Three &lt; <b>four</b></p>
            """), [["a.html", "Guide", "Guide", 'One "a\\b" two'],
                   ["a.html#keys", "Guide", "Keys", "Three &lt; four"]])

    def test_a_member_has_one_entry_for_all_its_overloads(self) -> None:
        member = textwrap.dedent("""
            <a id="{0}" name="{0}"></a>
            <h2 class="memtitle">Get() <span class="overload">[1/2]</span></h2>
            <div class="memproto">absl::Status Get</div>
            <div class="memdoc">
            <p>{1}</p>
            """)
        body = (member.format("first", "Reads.") +
                member.format("second", "See the overload above."))
        self.assertEqual(self.entries("DB Class Reference", body),
                         [["a.html", "DB", "DB", ""],
                          ["a.html#first", "DB", "Get()", "Reads."]])


if __name__ == "__main__":
    unittest.main()
