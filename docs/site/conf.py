"""The settings of Sphinx. build.sh collects its input, and runs it."""
import gc
import os
import sys

from sphinx.application import Sphinx

here = os.path.dirname(__file__)
sys.path.insert(0, here)
gc.set_threshold(200_000)  # Sphinx makes very many small objects.

project = html_title = "lissom"
version = release = os.environ["VERSION"]
extensions = ["myst_parser", "sphinx.ext.autodoc",
              "cpp_reference", "markdown_pages", "python_reference"]
include_patterns = ["**.md", "**.rst", "**/*lissom*.html", "**_8h.html"]
exclude_patterns = ["**-members.html"]

# Markdown reads as it does on GitHub. markdown_pages.py resolves the links.
myst_all_links_external = True
smartquotes = False
highlight_language = "text"

default_role = "literal"
add_module_names = False
autodoc_default_options = {"members": True, "undoc-members": True}
autodoc_preserve_defaults = True
toc_object_entries_show_parents = "hide"

html_theme = "sphinx_rtd_theme"
html_theme_options = {"navigation_depth": 3}
html_static_path = html_css_files = ["style.css"]
html_copy_source = html_show_copyright = False
html_use_index = html_domain_indices = False

html_search_scorer = os.path.join(here, "scorer.js")
# Words that readers search for, and the page or section that they find first.
search_keywords = {
    "docs/expiry": ["TTL", "time to live", "expiration"],
    "docs/large-values": ["blob", "BlobDB"],
    "docs/bulk-loading": ["ingest"],
    "docs/durability": ["fsync", "NFS"],
    "docs/followers": ["secondary"],
    "docs/java": ["JNI", "JVM", "Kotlin", "Scala"],
    "docs/performance": ["benchmarks"],
    "docs/performance#eleven-application-workloads": ["CPU", "CPU time"],
    "docs/errors#corruption": ["corruption", "corrupt"],
    "docs/repair": ["corruption repair"],
    "docs/concepts#the-write-path": [
        "WAL", "write-ahead log", "SSTable", "SST"],
    "docs/tuning#write-stalls": ["write stall"],
    "docs/tuning#memory-mapped-io": ["mmap", "SIGBUS"],
    "docs/guide#erase-data-from-the-disk": ["GDPR", "erasure"],
    "docs/guide#design-keys-and-a-secondary-index": ["secondary index"],
    "docs/backups#copy-the-directory": ["rsync"],
    "docs/upgrading": ["downgrade"],
    "docs/cluster/security": ["TLS", "SSL"],
}


def choose_sidebar(app: Sphinx, name: str, template: str,
                   context: dict[str, object], page: object) -> None:
    """Shows only its own sections beside a class, a header or a folder.

    The whole navigation takes longer to make than such a page.
    """
    if name not in ["index", "search", *app.env.toctree_includes["index"]]:
        context["toctree"] = lambda **options: ""


def setup(app: Sphinx) -> None:
    app.connect("html-page-context", choose_sidebar)
