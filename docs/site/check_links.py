"""check_links.py SITE: fails if a link leads to no file or anchor of the site,
or if a page would load something from the network.
"""
import html
import os
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote

ANCHOR = re.compile(r' (?:id|name)="([^"]+)')
LINK = re.compile(r'<(\w+)[^<>]* (?:href|src)="([^"]+)')


def bad_links(site: Path) -> Iterator[str]:
    targets = {str(file) for file in site.rglob("*") if file.is_file()}
    pages = {file: file.read_text("utf-8") for file in site.rglob("*.html")}
    for page, text in pages.items():
        targets.update(f"{page}#{anchor}" for anchor in ANCHOR.findall(text))
    for page, text in pages.items():
        for tag, link in set(LINK.findall(text)):
            if tag == "a" and link.startswith(("http:", "https:", "mailto:")):
                continue
            path, _, anchor = unquote(html.unescape(link)).partition("#")
            file = os.path.normpath(
                os.path.join(page.parent, path.partition("?")[0] or page.name))
            if (f"{file}#{anchor}" if anchor else file) not in targets:
                yield f"{page.relative_to(site)}: {link}"


if __name__ == "__main__":
    if bad := sorted(bad_links(Path(sys.argv[1]).resolve())):
        sys.exit("These links lead nowhere, or load from the network:\n"
                 + "\n".join(bad))
