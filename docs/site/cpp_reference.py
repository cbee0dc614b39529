"""Puts the content of Doxygen's pages into the site.

So they have its theme, and its search finds each class and member.
"""
import functools
import html
import re
from pathlib import Path
from xml.etree import ElementTree

from docutils import nodes
from sphinx.application import Sphinx
from sphinx.parsers import Parser

FOLDER = "reference/cpp/"
TITLE = "C++ reference"

PAGE = re.compile(r'<div class="title">(?P<name>.*?) (?P<kind>\w+)'
                  r'(?: Template)? Reference.*?<div class="contents">'
                  r'(?P<content>.*)</div><!-- contents -->', re.DOTALL)
MEMBER = re.compile(r'<a id="(\w+)" name="\w+"></a>\n'
                    r'<h2 class="memtitle">.*?</span>([^<]*).*</h2>')
KIND_OF_MEMBERS = re.compile(r'<h2 class="groupheader">.* Documentation</h2>')


@functools.cache
def addresses(app: Sphinx) -> dict[str, str]:
    """Maps names such as DB::Open, and the paths of headers, to addresses."""
    found = {}
    for scope in ElementTree.parse(Path(app.srcdir, "doxygen.tag")).getroot():
        name = scope.findtext("name", "")
        address = FOLDER + scope.findtext("filename", "")
        if scope.get("kind") == "file":
            for header in Path("include").rglob(name):
                found[str(header)] = address
            continue
        if scope.get("kind") != "namespace":
            found[name] = address
        for member in scope.iter("member"):
            member_name, file, anchor = map(
                member.findtext, ["name", "anchorfile", "anchor"])
            found.setdefault(f"{name}::{member_name}",
                             f"{FOLDER}{file}#{anchor}")
    return found | {name.removeprefix("lissom::"): address
                    for name, address in found.items()}


def raw(content: str) -> nodes.raw:
    # Without the space, the search would join the words of two cells.
    return nodes.raw("", content.replace("</td>", " </td>"), format="html")


def section(anchor: str, title: str, content: str) -> nodes.section:
    return nodes.section("", nodes.title(text=html.unescape(title)),
                         raw(content), ids=[anchor])


class DoxygenParser(Parser):
    """Makes a section of each member with its overloads."""

    supported = ("doxygen",)

    def parse(self, text: str, document: nodes.document) -> None:
        page = PAGE.search(text)
        if page is None:
            raise ValueError(f"{document['source']} has an unknown layout")
        summary, *rest = MEMBER.split(KIND_OF_MEMBERS.sub("", page["content"]))
        title = TITLE if page["kind"] == "Namespace" else page["name"]
        top = section("doxygen", title, summary)
        previous = None
        for anchor, name, content in zip(rest[::3], rest[1::3], rest[2::3]):
            name = name.strip().removesuffix("()")
            if name == previous:
                top[-1] += raw(f'<a id="{anchor}"></a>{content}')
            else:
                top += section(anchor, name, content)
            previous = name
        document += top
        # The namespace's page lists the classes, so the navigation need not.
        env = document.settings.env
        env.metadata[env.docname]["orphan"] = True


def add_parent(app: Sphinx, name: str, template: str,
               context: dict[str, object], page: object) -> None:
    """Links the page of a class to the list of all classes."""
    if name.startswith((FOLDER + "class", FOLDER + "struct")):
        context["parents"] = [{"link": "namespacelissom.html", "title": TITLE}]


def setup(app: Sphinx) -> None:
    app.add_source_suffix(".html", "doxygen")
    app.add_source_parser(DoxygenParser)
    app.connect("html-page-context", add_parent)
