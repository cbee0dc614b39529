"""Lets Sphinx take Markdown that was written for GitHub.

Headings get GitHub's anchors, and a link may lead to any file of the sources.
check_links.py finds those that lead nowhere.
"""
import os
import re
import shutil
from collections import Counter
from pathlib import Path
from urllib.parse import urlsplit

from docutils import nodes
from sphinx import addnodes
from sphinx.application import Sphinx
from sphinx.util import logging

from cpp_reference import addresses


def set_anchors(page: nodes.document) -> None:
    earlier: Counter[str] = Counter()
    for section in page.findall(nodes.section):
        title = section[0].astext().lower()
        anchor = re.sub(r"[^\w -]", "", title).replace(" ", "-")
        count = earlier[anchor]
        section["ids"] = [f"{anchor}-{count}" if count else anchor]
        earlier[anchor] += 1


def copy(file: Path, target: Path) -> None:
    if file.is_file():
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(file, target)


def publish(app: Sphinx, file: Path) -> str:
    """Returns the address of a file in the site, and copies it if needed."""
    if file.is_dir():
        file /= "README.md"
    if file == Path("README.md"):
        return "index.html"
    if file.suffix == ".md":
        return str(file.with_suffix(".html"))
    if str(file) in addresses(app):
        return addresses(app)[str(file)]
    # A browser shows a .txt file, but may download the others.
    suffix = "" if file.suffix in (".svg", ".png") else ".txt"
    address = f"source/{file}{suffix}"
    copy(file, Path(app.outdir, address))
    return address


def resolve_links(app: Sphinx, page: nodes.document, folder: Path) -> None:
    for link in page.findall(nodes.reference):
        url = urlsplit(link.get("refuri", ""))
        if url.path and not url.scheme:
            file = Path(os.path.normpath(folder / url.path))
            path = os.path.relpath(publish(app, file), folder)
            link["refuri"] = url._replace(path=path).geturl()
    for image in page.findall(nodes.image):
        copy(folder / image["uri"], app.srcdir / folder / image["uri"])


def link_cpp_names(app: Sphinx, page: nodes.document, folder: Path) -> None:
    for code in list(page.findall(nodes.literal)):
        address = addresses(app).get(code.astext().removesuffix("()"))
        if address and isinstance(code.parent, nodes.paragraph):
            code.parent.replace(code, nodes.reference(
                "", "", code.deepcopy(),
                refuri=os.path.relpath(address, folder)))


def mark_tables_of_sentences(page: nodes.document) -> None:
    """Marks the tables whose rows style.css wraps on a phone."""
    for table in page.findall(nodes.table):
        rows = [row for body in table.findall(nodes.tbody) for row in body]
        letters = sum(len(row[-1].astext()) for row in rows)
        # With more columns, nobody could tell which heading a cell has.
        if letters > 35 * len(rows) and len(rows[0]) <= 3:
            table["classes"].append("sentences")


def add_keywords(page: nodes.document, name: str,
                 keywords: dict[str, list[str]]) -> None:
    anchors = ["", *(s["ids"][0] for s in page.findall(nodes.section))]
    for address, words in keywords.items():
        target, _, anchor = address.partition("#")
        if target != name:
            continue
        if anchor not in anchors:
            logging.getLogger(__name__).warning(
                "search_keywords: there is no section %s", address)
        # The search lists an entry last unless it is a main one.
        page += addnodes.index(entries=[
            ("single", word, anchor, "main", None) for word in words])


def adapt(app: Sphinx, page: nodes.document) -> None:
    if not page["source"].endswith(".md"):
        return
    name = app.env.docname
    set_anchors(page)
    resolve_links(app, page, Path(name).parent)
    if "python" not in name:  # Python has classes of the same names.
        link_cpp_names(app, page, Path(name).parent)
    mark_tables_of_sentences(page)
    add_keywords(page, name, app.config.search_keywords)


def setup(app: Sphinx) -> None:
    app.add_config_value("search_keywords", {}, "env")
    # It runs before Sphinx collects the headings and images.
    app.connect("doctree-read", adapt, priority=100)
