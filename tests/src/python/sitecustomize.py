"""Lets Python 3.11 find a built-in module inside a package."""
import sys
from importlib.machinery import BuiltinImporter, ModuleSpec


class Finder:
    def find_spec(self, name: str, *unused: object) -> ModuleSpec | None:
        return BuiltinImporter.find_spec(name)


sys.meta_path.append(Finder())
