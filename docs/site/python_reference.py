"""Lets autodoc describe the Python package without compiling it.

The stub _core.pyi takes the place of the module that is written in C++. It is
a warning if a public name has no docstring, or is missing in python.rst.
"""
import importlib
import inspect
import re
import sys
import types
import typing
from collections.abc import Callable
from pathlib import Path
from unittest import mock

from sphinx.application import Sphinx
from sphinx.util import logging
from sphinx.util.inspect import stringify_signature

SOURCES = Path("src/python").resolve()
logger = logging.getLogger(__name__)


def load_stub(version: str) -> types.ModuleType:
    register = typing.overload

    def overload(function: Callable[..., object]) -> object:
        register(function)
        return function  # In a stub, no implementation follows.

    core = types.ModuleType("lissom._core")
    vars(core)["version"] = version
    with mock.patch("typing.overload", overload):
        exec((SOURCES / "lissom/_core.pyi").read_text(), vars(core))
    return core


def signature(app: Sphinx, kind: str, name: str, subject: object,
              options: object, arguments: str | None,
              result: str | None) -> tuple[str, str] | None:
    """Shows the types without their modules and private prefixes."""
    if kind == "class" and arguments != "()" and isinstance(subject, type):
        subject = vars(subject).get("__init__")
    if not inspect.isfunction(subject):
        return None
    overloads = typing.get_overloads(subject) or [subject]
    shortest = inspect.signature(overloads[0])
    longest = inspect.signature(overloads[-1])
    parameters = [
        each if each.name in shortest.parameters else each.replace(default=...)
        for each in longest.parameters.values() if each.name != "self"]
    text = stringify_signature(longest.replace(parameters=parameters))
    text = text.replace("Ellipsis", "...").replace("_core.View", "Family")
    text = re.sub(r"\b([a-z_]+\.)+_?|\b_", "", text)
    head, _, tail = text.partition(" -> ")
    return head, "" if kind == "class" else tail


def check_docstring(app: Sphinx, kind: str, name: str, subject: object,
                    options: object, lines: list[str]) -> None:
    if not any(lines):
        logger.warning(f"{name} has no docstring")


def check_names(app: Sphinx, env: object) -> None:
    for module in "lissom", "lissom.dbm":
        for name in importlib.import_module(module).__all__:
            if f"{module}.{name}" not in app.env.get_domain("py").objects:
                logger.warning(f"{module}.{name} is missing in python.rst")


def setup(app: Sphinx) -> None:
    sys.path.insert(0, str(SOURCES))
    sys.modules["lissom._core"] = load_stub(app.config.version)
    app.connect("autodoc-process-signature", signature)
    app.connect("autodoc-process-docstring", check_docstring)
    app.connect("env-check-consistency", check_names)
