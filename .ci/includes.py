#!/usr/bin/env python3
"""Compiles each source and each header alone.

    .ci/includes.py BUILD JOBS

Batches and precompiled headers hide missing includes. BUILD has neither: it
was configured with the preset `alone`. `./dev check includes` calls this.

To save time, a group of files precompiles those headers of other libraries
that every one of them includes. So no file sees more than it includes. Our own
headers are never precompiled, which would hide some warnings and errors.
"""
import json
import re
import shlex
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import cache
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
FOLDERS = ["include", "util", "table", "db", "src", "tests", "benchmarks"]
# The headers that a program may use together, and in strict ISO C++.
LIBRARY = re.compile(
    r"(include|util|table|db|src/testing|src/distributed/cluster)/")
INCLUDE = re.compile(r'^#include "(.*)"', re.MULTILINE)
GUARD = re.compile(r"#pragma once|#(ifndef|define) \w+_H_$")
# Our headers that the build writes.
GENERATED = ('"src/', "<rocksdb/")
GROUP_SIZE = 32


@dataclass
class Compilation:
    name: str
    compiler: list[str]
    files: list[Path]  # One source, or headers.


@cache
def find_header(name: str) -> Path | None:
    return next((header for header in (ROOT / name, ROOT / "include" / name)
                 if header.suffix == ".h" and header.exists()), None)


def compilers_of_sources(build: Path) -> dict[Path, list[str]]:
    """Returns the compiler and its flags for each source of ours."""
    compilers: dict[Path, list[str]] = {}
    for entry in json.loads((build / "compile_commands.json").read_bytes()):
        source = Path(entry["file"])
        words = shlex.split(entry["command"])
        if not source.is_relative_to(build):
            compilers.setdefault(source, words[:words.index("-o")])
    return compilers


def compilers_of_headers(
        sources: dict[Path, list[str]]) -> dict[Path, list[str]]:
    """A header gets the flags of a source that includes it."""
    compilers: dict[Path, list[str]] = {}
    users = list(sources.items())
    for user, compiler in users:  # The list grows by the headers.
        for name in INCLUDE.findall(user.read_text(encoding="utf-8")):
            header = find_header(name)
            if header and header not in compilers:
                compilers[header] = compiler
                users.append((header, compiler))
    return compilers


def plan(build: Path) -> list[Compilation]:
    sources = compilers_of_sources(build)
    compilers = compilers_of_headers(sources)
    plain = next(iter(sources.values()))
    # For a header that only generated sources include.
    by_folder = {source.parent: flags for source, flags in sources.items()}
    compilations = []
    library = []
    for folder in FOLDERS:
        for header in sorted((ROOT / folder).rglob("*.h")):
            name = str(header.relative_to(ROOT))
            compiler = compilers.get(
                header, by_folder.get(header.parent, plain))
            if LIBRARY.match(name):
                compiler = [*compiler, "-Wpedantic"]
                library.append(header)
            # Twice, so that a missing guard shows.
            compilations.append(Compilation(name, compiler, [header] * 2))
    together = [*plain, "-Wpedantic", "-isystem", str(build)]
    return [Compilation("the library's headers together", together, library),
            *compilations,
            *(Compilation(str(source.relative_to(ROOT)), compiler, [source])
              for source, compiler in sources.items())]


@cache
def leading_includes(file: Path) -> list[str]:
    """Returns what `file` includes before any code, #if or macro."""
    names = []
    for line in file.read_text(encoding="utf-8").splitlines():
        if line.startswith("#include "):
            names.append(line.split()[1])
        elif line and not line.startswith("//") and not GUARD.match(line):
            break
    return names


@cache
def external_includes(file: Path) -> frozenset[str]:
    """Follows the leading includes to the headers of other libraries."""
    names = set()
    users = [file]
    for user in users:  # The list grows by our headers.
        for name in leading_includes(user):
            header = find_header(name[1:-1])
            if not header:
                names.add(name)
            elif header not in users:
                users.append(header)
    return frozenset(name for name in names if not name.startswith(GENERATED))


@dataclass
class Group:
    members: list[Compilation]  # They have the same compiler and flags.
    shared: frozenset[str]  # What every member includes.


def form_groups(compilations: list[Compilation]) -> list[Group]:
    def included(compilation: Compilation) -> frozenset[str]:
        return external_includes(compilation.files[0])

    groups = []
    rest = sorted(compilations, key=lambda each: len(included(each)))
    while rest:
        first = rest.pop()
        group = Group([first], included(first))
        others = [each for each in rest if each.compiler == first.compiler]
        while others and len(group.members) < GROUP_SIZE:
            best = max(others,
                       key=lambda each: len(group.shared & included(each)))
            others.remove(best)
            rest.remove(best)
            group.members.append(best)
            group.shared &= included(best)
        groups.append(group)
    return groups


def precompile(group: Group, folder: Path) -> list[str]:
    """Returns the flags for the members. They report any error themselves."""
    header, output = folder / "shared.h", folder / "shared.pch"
    header.write_text(
        "".join(f"#include {name}\n" for name in sorted(group.shared)))
    result = subprocess.run(
        [*group.members[0].compiler, "-x", "c++-header", header, "-o", output],
        stderr=subprocess.DEVNULL)
    return ["-include-pch", str(output)] if result.returncode == 0 else []


def compiles(compilation: Compilation, flags: list[str]) -> bool:
    first = compilation.files[0]
    result = subprocess.run(
        [*compilation.compiler, *flags, "-fsyntax-only",
         *(["-x", "c++", "-"] if first.suffix == ".h" else [str(first)])],
        input="".join(f'#include "{file}"\n' for file in compilation.files),
        stderr=subprocess.PIPE, text=True)
    if result.returncode != 0:
        print(f"{compilation.name}:\n{result.stderr}", flush=True)
    return result.returncode == 0


def count_failures(group: Group) -> int:
    with tempfile.TemporaryDirectory() as folder:
        flags = precompile(group, Path(folder)) if group.members[1:] else []
        return sum(not compiles(member, flags) for member in group.members)


def main(build: str, jobs: str) -> None:
    compilations = plan(Path(build).resolve())
    print(f"includes: {len(compilations)} compilations", flush=True)
    with ThreadPoolExecutor(int(jobs)) as pool:
        failures = sum(pool.map(count_failures, form_groups(compilations)))
    if failures:
        sys.exit(f"includes: {failures} have failed")


if __name__ == "__main__":
    main(*sys.argv[1:])
