"""Makes sources and a page of the manual from functions.txt.

    generate.py DIRECTORY   writes include/rocksdb/c.h, settings.h, written.h
                            and exported.cc there
    generate.py --page      prints docs/rocksdb-functions.md

README.md describes the table.
"""
import re
import sys
import textwrap
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

TABLE = Path(__file__).with_name("functions.txt")
# The handle of options notes whether the program has set these.
DERIVED_UNLESS_SET = ("max_background_jobs", "max_subcompactions",
                      "enable_blob_files", "min_blob_size")
NOTICE = "Generated from src/rocksdb/functions.txt of lissom. Do not edit."

# The words of the table that are no handles, and what they mean in C.
WORDS = {
    "bytes": "const char*, size_t", "text": "const char*",
    "flag": "unsigned char", "error": "char** errptr", "db": "rocksdb_t",
    "family": "rocksdb_column_family_handle_t",
    **{word: word for word in """bool char const double int int32_t int64_t
        size_t uint32_t uint64_t unsigned void""".split()}}
HOWS = ("", "written", "new", "delete", "nothing")  # Or a field or function.
FIRST_VERSION = 7  # The oldest that has a macro LISSOM_ROCKSDB_<version>.
# A variant must not have a type twice. Systems differ in which of these types
# size_t and uint64_t are, so a variant with one of them gets both.
LONG_TYPES = ["unsigned long", "unsigned long long"]
VARIANT_TYPES = {"size_t": LONG_TYPES, "uint64_t": LONG_TYPES,
                 "unsigned": ["uint32_t"]}


def c_type(text: str) -> str:
    return re.sub(r"\w+\b(?<!_cb)", lambda word: WORDS.get(
        word[0], f"rocksdb_{word[0]}_t"), text.removeprefix("~"))


def camel_case(name: str) -> str:
    return name.title().replace("_", "")


def split_arguments(text: str) -> list[str]:
    """Splits at the commas that are not inside the type of a callback."""
    return [part.strip() for part in re.findall(r"(?:\([^()]*\)|[^,])+", text)]


@dataclass
class Function:
    group: str
    use: str
    result: str
    name: str
    arguments: list[str]
    how: str  # What follows the equals sign.
    old_arguments: list[str] | None = None
    last_old_version: int = 0  # The last one with old_arguments.

    def is_written(self) -> bool:
        return self.how == "written" or (self.use == "served" and not self.how)


@dataclass
class Setting:
    use: str
    name: str
    type: str
    getter_type: str
    default: str
    setter: str


@dataclass
class Settings:
    prefix: str
    handle: str
    is_extended: bool
    fields: list[Setting] = field(default_factory=list)

    def struct(self) -> str:
        return camel_case(self.prefix) + "Settings"


@dataclass
class Table:
    empty_handles: list[str] = field(default_factory=list)
    callback_types: list[str] = field(default_factory=list)
    functions: dict[str, Function] = field(default_factory=dict)
    settings: list[Settings] = field(default_factory=list)
    enums: list[list[str]] = field(default_factory=list)


def match(pattern: str, line: str) -> re.Match[str]:
    found = re.fullmatch(pattern, line)
    if found is None:
        raise SystemExit(f"{TABLE}: this line is malformed: {line}")
    return found


def read_functions(group: str, lines: list[str], table: Table) -> None:
    for line in lines:
        found = match(r"(served|ignored|refused) ([\w *]+) (\w+)\((.*?)\)"
                      r"(?: = ([\w.]+))?"
                      r"(?: until version (\d+): \((.*)\))?", line)
        table.functions[found[3]] = Function(
            group, found[1], found[2], found[3], split_arguments(found[4]),
            found[5] or "", split_arguments(found[7]) if found[7] else None,
            int(found[6] or 0))


def read_settings(title: str, lines: list[str]) -> Settings:
    found = match(r"(\w+)(?: of (\w+))?(, extended)?", title)
    settings = Settings(found[1], found[2] or found[1], bool(found[3]))
    for line in lines:
        found = match(r"(served|ignored|refused) (\w+): (\w+)(?:/(\w+))?"
                      r"(?: = ([^,]+))?(?:, set by (\w+))?", line)
        settings.fields.append(Setting(
            found[1], found[2], found[3], found[4] or found[3],
            found[5] or "0", found[6] or f"{settings.prefix}_set_{found[2]}"))
    return settings


def read_table() -> Table:
    table = Table()
    text = re.sub(r"(?m)^#.*", "", TABLE.read_text(encoding="utf-8"))
    text = re.sub(r"\n +", " ", text)  # An indented line continues the last.
    for kind, title, body in re.findall(
            r"\[([\w ]+)(?:: (.*))?\]\n([^[]*)", text):
        lines = body.strip().splitlines()
        if kind == "functions":
            read_functions(title, lines, table)
        elif kind == "settings":
            table.settings.append(read_settings(title, lines))
        elif kind == "callback types":
            table.callback_types = lines
        elif kind == "constants":
            table.enums = [line.split() for line in lines]
        else:
            table.empty_handles = body.split()
    return table


# --- rocksdb/c.h

def declaration(result: str, name: str, arguments: list[str]) -> str:
    listed = ", ".join(map(c_type, arguments)) or "void"
    return f"ROCKSDB_LIBRARY_API {c_type(result)} rocksdb_{name}({listed});"


def is_version_until(last: int) -> str:
    return " || ".join(f"defined(LISSOM_ROCKSDB_{version})"
                       for version in range(FIRST_VERSION, last + 1))


def either_slicetransform_create(table: Table) -> str:
    """Without a macro, C programs may call this function in either form.

    Its own declaration is not variadic, because bindgen needs the exact one.
    """
    function = table.functions["slicetransform_create"]
    last = function.last_old_version
    return f"""
#if !({is_version_until(last)})
/* Also accepts the extra arguments of RocksDB {last}, and ignores them. */
static inline rocksdb_slicetransform_t* lissom_slicetransform_create(
    void* state, void (*destructor)(void*),
    char* (*transform)(void*, const char*, size_t, size_t*),
    unsigned char (*in_domain)(void*, const char*, size_t), ...) {{
  return rocksdb_slicetransform_create(state, destructor, transform, in_domain,
                                       NULL);
}}
#define rocksdb_slicetransform_create(...) \\
  lissom_slicetransform_create(__VA_ARGS__)
#endif"""


def declarations(table: Table) -> Iterator[str]:
    for line in table.callback_types:
        found = match(r"(\w+_cb)\((.*)\)", line)
        yield f"typedef void (*{found[1]})({c_type(found[2])});"
    for function in table.functions.values():
        now = declaration(function.result, function.name, function.arguments)
        if function.old_arguments is None:
            yield now
            continue
        old = declaration(function.result, function.name,
                          function.old_arguments)
        is_old = is_version_until(function.last_old_version)
        yield f"#if {is_old}\n{old}\n#else\n{now}\n#endif"
    for settings in table.settings:
        handle = settings.handle + "*"
        for setting in settings.fields:
            yield declaration("void", setting.setter, [handle, setting.type])
            yield declaration(setting.getter_type,
                              f"{settings.prefix}_get_{setting.name}",
                              [handle])


def header(table: Table) -> Iterator[str]:
    declared = "\n".join(declarations(table))
    yield f"""/* {NOTICE}
 *
 * RocksDB's C API, implemented by lissom. Link with -llissom-rocksdb.
 *
 * A few functions had different signatures before RocksDB 11. To get the older
 * signatures, define LISSOM_ROCKSDB_7 (up to 8.4), LISSOM_ROCKSDB_8 (8.5 and
 * later), LISSOM_ROCKSDB_9 or LISSOM_ROCKSDB_10. */
#ifndef LISSOM_ROCKSDB_C_H_
#define LISSOM_ROCKSDB_C_H_

#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {{
#endif

/* RocksDB's own header defines this macro and the constants. */
#ifndef ROCKSDB_LIBRARY_API
#define ROCKSDB_LIBRARY_API __attribute__((visibility("default")))"""
    for names in table.enums:
        yield "enum {"
        yield ",\n".join("  rocksdb_" + name.replace("=", " = ")
                         for name in names)
        yield "};"
    yield "#endif\n"
    for handle in sorted(set(re.findall(r"\brocksdb_(?:\w+_)?t\b", declared))):
        yield f"typedef struct {handle} {handle};"
    yield "struct rocksdb_slice_t {\n  const char* data;\n  size_t size;\n};\n"
    yield declared
    yield either_slicetransform_create(table)
    yield "\n#ifdef __cplusplus\n}\n#endif\n\n#endif"


# --- settings.h and written.h

def settings_header(table: Table) -> Iterator[str]:
    yield f'// {NOTICE}\n#pragma once'
    yield '#include "src/rocksdb/options/setting.h"'
    for settings in table.settings:
        struct = settings.struct()
        yield f"namespace lissom::rocksdb_c {{\nstruct {struct} {{"
        for setting in settings.fields:
            yield (f"  {c_type(setting.type)} {setting.name} = "
                   f"{setting.default};")
        types = {name for setting in settings.fields for name in
                 VARIANT_TYPES.get(setting.type, [c_type(setting.type)])}
        yield (f"}};\ninline constexpr Setting<{struct}, "
               f"{', '.join(sorted(types))}> k{struct}[] = {{")
        for setting in settings.fields:
            yield (f'    {{"{setting.name}", Use::k{setting.use.title()}, '
                   f"&{struct}::{setting.name}}},")
        yield "};\n}"
        if not settings.is_extended:
            yield (f"struct {c_type(settings.handle)} : "
                   f"lissom::rocksdb_c::{struct} {{}};")
    for handle in table.empty_handles:
        yield f"struct {c_type(handle)} {{}};"


def written_header(table: Table) -> Iterator[str]:
    yield f"""// {NOTICE}
#pragma once
#include <rocksdb/c.h>

#include <string_view>

namespace lissom::rocksdb_c {{"""
    for function in table.functions.values():
        if function.is_written():
            listed = ", ".join(
                "std::string_view" if argument == "bytes" else c_type(argument)
                for argument in function.arguments
                if argument != "error")
            yield (f"{c_type(function.result)} "
                   f"{camel_case(function.name)}({listed});")
    yield "}"


# --- exported.cc

def values_for(function: Function, target: Function) -> list[str]:
    """Passes the arguments on, and null for each one that only `target` has.
    """
    given = [(f"{{a{i}, n{i}}}" if argument == "bytes" else f"a{i}",
              argument.replace("writebatch_wi", "writebatch"))
             for i, argument in enumerate(function.arguments)
             if argument != "error" and argument[0] != "~"]
    values: list[str] = []
    for wanted in target.arguments:
        if wanted == "error":
            continue
        # The first argument may be a handle that derives from the wanted one.
        fits = given and (not values or given[0][1] == wanted.replace(
            "writebatch_wi", "writebatch"))
        values.append(given.pop(0)[0] if fits else "nullptr")
    if given:
        raise SystemExit(f"{function.name} does not fit {target.name}")
    return values


def return_field(function: Function) -> str:
    value = "(*a0)" + function.how
    if function.result == "text":
        return f"*a1 = {value}.size(); return {value}.c_str();"
    return f"return static_cast<{c_type(function.result)}>({value});"


def action(function: Function, table: Table) -> str:
    """Returns the statements that do the work of a function."""
    if function.how.startswith("."):
        return return_field(function)
    target = function
    if function.how not in HOWS:
        target = table.functions[function.how]
    values = ", ".join(values_for(function, target))
    if target.is_written():
        return f"return {camel_case(target.name)}({values});"
    if target.how == "new":
        return f"return new {c_type(function.result).removesuffix('*')}();"
    if target.how == "delete":
        return f"delete {values};"
    if target is not function:
        raise SystemExit(f"{function.name} is forwarded to no written one")
    statements = [f"*a{i} = 0;" for i, argument
                  in enumerate(function.arguments) if argument == "size_t*"]
    if function.use == "refused":
        return " ".join([*statements, f'Refuse("rocksdb_{function.name}");'])
    if function.arguments[:1] == ["options*"] and "_get_" not in function.name:
        statements.append(f'a0->ignored_calls.insert("{function.name}");')
    results = {"void": "", "char*": 'CopyText("")', "text": '""'}
    statements.append(f"return {results.get(function.result, '{}')};")
    return " ".join(statements)


def on_exception(function: Function) -> str:
    if "error" in function.arguments:
        return "ReportException(errptr);"
    if function.use == "refused" and not function.how:
        return "a0->mark.SetToException();"
    if function.arguments[:1] and function.arguments[0].endswith("*"):
        return "MarkIfPossible(a0);"
    return ""


def parameter(index: int, argument: str) -> str:
    if argument == "bytes":
        return f"const char* a{index}, size_t n{index}"
    if argument == "error":
        return c_type(argument)
    return f"std::type_identity_t<{c_type(argument)}> a{index}"


def exported(table: Table) -> Iterator[str]:
    yield f"""// {NOTICE}
#include "src/rocksdb/handles.h"

#undef rocksdb_slicetransform_create
#pragma GCC diagnostic ignored "-Wunused-parameter"
using namespace lissom::rocksdb_c;
"""
    for function in table.functions.values():
        listed = ", ".join(map(parameter, range(99), function.arguments))
        failed = "" if function.result == "void" else " return {};"
        yield f"""\
{c_type(function.result)} rocksdb_{function.name}({listed}) try {{
  {action(function, table)}
}} catch (...) {{
  {on_exception(function)}{failed}
}}"""
    for settings in table.settings:
        handle = f"{c_type(settings.handle)}* settings"
        for setting in settings.fields:
            getter_type = c_type(setting.getter_type)
            note = ""
            if setting.use == "served" and setting.name in DERIVED_UNLESS_SET:
                note = f"\n  settings->has_{setting.name} = true;"
            yield f"""\
void rocksdb_{setting.setter}({handle}, {c_type(setting.type)} value) {{
  settings->{setting.name} = value;{note}
  AfterChange(*settings);
}}
{getter_type} rocksdb_{settings.prefix}_get_{setting.name}({handle}) {{
  return static_cast<{getter_type}>(settings->{setting.name});
}}"""


# --- The page

def list_line(title: str, names: list[str]) -> Iterator[str]:
    if names:
        text = ", ".join(f"`{name}`" for name in names)
        yield textwrap.fill(f"- **{title}:** {text}.", 120,
                            subsequent_indent="  ")


def lists_of(use: str, table: Table) -> Iterator[str]:
    functions = table.functions.values()
    for group in dict.fromkeys(function.group for function in functions):
        yield from list_line(group, [
            function.name for function in functions
            if function.group == group and function.use == use])
    for settings in table.settings:
        yield from list_line(f"Settings of `{settings.prefix}`", [
            setting.name for setting in settings.fields if setting.use == use])


def page(table: Table) -> Iterator[str]:
    yield """# RocksDB's C API in lissom

<!-- Generated by: python3 src/rocksdb/generate.py --page -->

This page lists the functions and settings of \
[`liblissom-rocksdb`](c-go-rust.md) that are unsupported or ignored,
without the prefix `rocksdb_`. All others in its header `rocksdb/c.h` work as \
in RocksDB, apart from the
[differences](c-go-rust.md#what-differs).

## Not supported

These cause the error `Not implemented`; a setting does so only if you change \
its default.
"""
    yield from lists_of("refused", table)
    yield """
## Ignored

These do not affect the keys and values that a program reads. A function \
returns zero or an empty string, and a
setting's getter returns what was set.
"""
    yield from lists_of("ignored", table)


def write_if_changed(path: Path, lines: Iterator[str]) -> None:
    """Leaves an equal file alone, so that nothing is compiled again."""
    text = "\n".join(lines) + "\n"
    if not path.exists() or path.read_text(encoding="utf-8") != text:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")


def main(arguments: list[str]) -> None:
    if len(arguments) != 1:
        raise SystemExit(__doc__)
    table = read_table()
    if arguments == ["--page"]:
        print("\n".join(page(table)))
        return
    directory = Path(arguments[0])
    write_if_changed(directory / "include/rocksdb/c.h", header(table))
    write_if_changed(directory / "settings.h", settings_header(table))
    write_if_changed(directory / "written.h", written_header(table))
    write_if_changed(directory / "exported.cc", exported(table))


if __name__ == "__main__":
    main(sys.argv[1:])
