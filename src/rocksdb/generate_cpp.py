"""Makes the headers of RocksDB's C++ API.

    generate_cpp.py DIRECTORY   writes them to include/rocksdb there

It copies the headers of the folder cpp, and generates the rest from
cpp/names.txt, functions.txt, option_words.cc and statistic_names.cc. README.md
describes them.
"""
import itertools
import re
import sys
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

sys.dont_write_bytecode = True  # The source directory may be read-only.
import generate  # noqa: E402

FOLDER = Path(__file__).with_name("cpp")
WORDS = Path(__file__).with_name("options") / "option_words.cc"
STATISTICS = Path(__file__).with_name("metrics") / "statistic_names.cc"
NOTICE = "// Generated from src/rocksdb/cpp/names.txt of lissom. Do not edit."


@dataclass
class Field:
    name: str
    type: str
    default: str
    setting: generate.Setting | None  # None: the C API has no setter for it.


@dataclass
class Struct:
    kind: str
    name: str
    settings: generate.Settings | None
    base: str
    constructor: list[str] = field(default_factory=list)  # What it sets.
    declarations: list[str] = field(default_factory=list)
    fields: list[Field] = field(default_factory=list)
    inherited: list[Field] = field(default_factory=list)


def read_sections() -> list[tuple[str, str, list[str]]]:
    """Returns the kind, the title and the lines of each section."""
    text = (FOLDER / "names.txt").read_text(encoding="utf-8")
    text = re.sub(r"\n +", " ", re.sub(r"(?m)^#.*", "", text))
    return [(kind, title, body.strip().splitlines())
            for kind, title, body in re.findall(
                r"\[([\w ]+)(?:: (.*))?\]\n([^[]*)", text)]


def lines_of(wanted: str) -> list[str]:
    return next(lines for kind, _, lines in read_sections() if kind == wanted)


# --- Enums and structs

def enum(line: str) -> str:
    """A word with "..." stands for its whole list in option_words.cc."""
    def whole_list(word: re.Match[str]) -> str:
        lists = re.findall(rf'\{{("{word[1]}"[^}}]*)\}}',
                           WORDS.read_text(encoding="utf-8"))
        return " ".join(re.findall(r"\w+", lists[0]))

    head, words = line.split(" = ")
    listed = ", ".join(re.sub(r"(\w+)\.\.\.", whole_list, words).split())
    return f"enum {head} {{ {listed} }};"


def new_field(name: str, setting: generate.Setting | None,
              type_name: str = "", default: str = "") -> Field:
    if setting is None:
        if not type_name:
            raise SystemExit(f"functions.txt has no setting {name}")
        return Field(name, type_name, default, None)
    usual = setting.getter_type.replace("flag", "bool")
    return Field(name, type_name or usual, setting.default, setting)


def read_struct(struct: Struct, lines: list[str],
                unused: dict[str, generate.Setting]) -> None:
    """Takes the settings that the struct gets out of `unused`."""
    for line in lines:
        first, _, rest = line.partition(" ")
        if first == "enum":
            struct.declarations.append(enum(rest))
        elif first == "constant":
            found = generate.match(r"(\w+): (\w+) = (\w+)", rest)
            struct.declarations.append(
                f"static constexpr {found[2]} {found[1]} = {found[3]};")
        elif first == "member":
            struct.declarations.append(rest + ";")
        elif first == "constructor":
            struct.constructor = rest.split()
        elif first == "constants":  # The row of functions.txt with this name.
            names = next(row for row in generate.read_table().enums
                         if row[0] == rest)
            struct.fields += [new_field(name, None, "uint64_t")
                              for name in names[:-1]]
        elif first == "without":
            for name in rest.split():
                del unused[name]
        elif ":" in line or " is " in line:
            found = generate.match(
                r"([\w ]+?)(?: is (\w+))?(?:: ([^=]+))?(?: = (.+))?", line)
            for name in found[1].split():
                struct.fields.append(new_field(
                    name, unused.pop(found[2] or name, None),
                    found[3] or "", found[4] or ""))
        else:
            for name in list(unused) if line == "*" else line.split():
                struct.fields.append(new_field(name, unused.pop(name, None)))


def read_structs() -> Iterator[Struct]:
    table = {its.prefix: its for its in generate.read_table().settings}
    unused = {prefix: {setting.name: setting for setting in its.fields}
              for prefix, its in table.items()}
    fields_of: dict[str, list[Field]] = {"": []}
    for kind, title, lines in read_sections():
        if kind in ("struct", "call", "plain"):
            found = generate.match(
                r"([\w:]+)(?: from (\w+))?(?: extends (\w+))?", title)
            prefix = found[2] or ""
            struct = Struct(kind, found[1], table.get(prefix), found[3] or "")
            read_struct(struct, lines, unused.get(prefix, {}))
            struct.inherited = fields_of[struct.base]
            fields_of[struct.name] = struct.fields
            yield struct


def constructors(struct: Struct, name: str) -> Iterator[str]:
    """The arguments after a "/" may be left out."""
    names = [its for its in struct.constructor if its != "/"]
    types = {its.name: its.type for its in struct.inherited + struct.fields}
    yield f"  {name}() = default;"
    for count in range([*struct.constructor, "/"].index("/"), len(names) + 1):
        listed = ", ".join(f"{types[its]} new_{its}" for its in names[:count])
        yield f"  {'explicit ' if count == 1 else ''}{name}({listed}) {{"
        yield from (f"    {its} = std::move(new_{its});"
                    for its in names[:count])
        yield "  }"


def definition(struct: Struct) -> Iterator[str]:
    namespace, _, name = struct.name.rpartition("::")
    if namespace:
        yield f"namespace {namespace} {{"
    yield f"struct {name} {': ' + struct.base if struct.base else ''} {{"
    if struct.constructor:
        yield from constructors(struct, name)
    yield from ("  " + line for line in struct.declarations)
    for its in struct.fields:
        value = "{}"
        if its.default not in ("", "0"):
            value = f"static_cast<{its.type}>({its.default})"
        yield f"  {its.type} {its.name} = {value};"
    yield "};"
    if namespace:
        yield "}"


def visitor(struct: Struct, plain: set[str]) -> Iterator[str]:
    """These fields travel between the headers and the library as text."""
    yield "template <typename Visit>"
    yield f"void VisitMembers(const {struct.name}*, Visit visit) {{"
    if struct.base:
        yield f"  VisitMembers(static_cast<{struct.base}*>(nullptr), visit);"
    for its in struct.fields:
        if its.type not in plain:
            yield f'  visit("{its.name}", &{struct.name}::{its.name});'
    yield "}"


def handle_maker(struct: Struct) -> Iterator[str]:
    """The options of a call go through setters, which is faster than text."""
    assert struct.settings is not None
    prefix = "rocksdb_" + struct.settings.prefix
    yield f"""\
inline Owner<{prefix}_t> NewHandle(const {struct.name}& given) {{
  const {struct.name} usual;
  auto handle = Own({prefix}_create(), {prefix}_destroy);"""
    for its in struct.fields:
        if its.setting is None:
            continue
        value = f"given.{its.name}"
        value += ".count()" if "chrono" in its.type else ""
        yield f"""\
  if (given.{its.name} != usual.{its.name}) {{
    rocksdb_{its.setting.setter}(
        handle.get(),
        static_cast<{generate.c_type(its.setting.type)}>({value}));
  }}"""
    yield "  return handle;\n}"


def property_names() -> Iterator[str]:
    yield "struct PropertyNames {"
    for word in lines_of("properties")[0].split():
        name, _, text = word.rpartition("=")
        name = name or "k" + text.title().replace("-", "")
        yield f'  static inline const std::string {name} = "rocksdb.{text}";'
    yield "};"


def read_statistics() -> Iterator[tuple[str, list[str]]]:
    """Returns the names of the tickers and of the histograms in the order of
    their numbers. An empty name comes before those that RocksDB has dropped.
    """
    for kind, text in re.findall(r'k(\w+)Names = R"\(([^)]*)',
                                 STATISTICS.read_text(encoding="utf-8")):
        current, dropped = text.split("\n\n")
        yield kind, [*current.split(), "", *dropped.split()]


def statistic_names() -> Iterator[str]:
    for kind, names in read_statistics():
        yield f"inline constexpr const char* k{kind}Names[] = {{"
        yield from (f'    "{name}",' for name in names)
        yield "};"


def statistic_enums() -> Iterator[str]:
    yield NOTICE
    irregular = dict(re.findall(r"(\S+)=(\w+)", lines_of("statistics")[0]))
    for kind, names in read_statistics():
        irregular[""] = f"{kind.upper()}_ENUM_MAX"
        yield enum(f"{kind}s: uint32_t = " + " ".join(
            irregular.get(name)
            or name.upper().replace(".", "_").replace("BLOBDB", "BLOB_DB")
            for name in names))


def fields_header() -> Iterator[str]:
    yield f"{NOTICE}\n#pragma once\n#include <rocksdb/lissom/status.h>\n"
    yield "namespace ROCKSDB_NAMESPACE {"
    yield from map(enum, lines_of("enums"))
    structs = list(read_structs())
    for struct in structs:
        yield from definition(struct)
    plain = {struct.name for struct in structs if struct.kind == "plain"}
    yield "namespace lissom_c {"
    for struct in structs:
        if struct.kind == "struct":
            yield from visitor(struct, plain)
        elif struct.kind == "call":
            yield from handle_maker(struct)
    yield from property_names()
    yield from statistic_names()
    yield "}\n}"


# --- Methods

@dataclass
class Parameter:
    type: str
    name: str
    default: str

    def declaration(self) -> str:
        default = f" = {self.default}" if self.default else ""
        return f"{self.type} {self.name}{default}"

    def for_c(self) -> str:
        return {"const Slice&": "{0}.data(), {0}.size()",
                "const std::string&": "{0}.c_str()",
                "const WriteOptions&": "HandleOf({0})",
                "const FlushOptions&": "lissom_c::NewHandle({0}).get()",
                "const WaitForCompactOptions&":
                    "lissom_c::NewHandle({0}).get()",
                "ColumnFamilyHandle*": "lissom_c::In({0})",
                }.get(self.type, "{0}").format(self.name)


def read_parameter(text: str) -> Parameter:
    text = "ColumnFamilyHandle* family" if text == "family" else text
    found = generate.match(r"(.+) (\w+)(?:=(.+))?", text)
    type_name = re.sub(r"^\w+Options$", r"const \g<0>&", found[1])
    words = {"bytes": "const Slice&", "text": "const std::string&"}
    return Parameter(words.get(type_name, type_name), found[2], found[3] or "")


def call_of(name: str, table: generate.Table, result: str,
            parameters: list[Parameter]) -> str:
    values = ", ".join(["LissomHandle()", *map(Parameter.for_c, parameters)])
    call = f"rocksdb_{name}({values})"
    # The table lacks settings, and the functions that only these headers call.
    function = table.functions.get(name)
    if "error" in function.arguments if function else result == "Status":
        return f"return lissom_c::Call(rocksdb_{name}, {values});"
    if result == "Status":  # A batch keeps the errors of its changes.
        return (f"{call}; return lissom_c::Call(rocksdb_cpp_check_batch, "
                "LissomHandle());")
    if result == "Slice":
        return f"const auto bytes = {call}; return {{bytes.data, bytes.size}};"
    return f"return static_cast<{result}>({call});"


def overloads(line: str, table: generate.Table) -> Iterator[str]:
    """A method without a C function is written by hand."""
    found = generate.match(
        r"([\w*]+) (\w+)\((.*)\)([ a-z]*)(?: = (\w+))?(, parts)?", line)
    result, name = found[1], found[2]
    given = list(map(read_parameter, generate.split_arguments(found[3])))

    def method(parameters: list[Parameter], body: str) -> str:
        listed = ", ".join(map(Parameter.declaration, parameters))
        head = f"{result} {name}({listed}){found[4]}"
        return f"{head} {{\n  {body}\n}}" if body else f"inline {head};"

    forms = [given]
    if found[5] == "later":
        yield method(given, "")
    elif found[5]:
        yield method(given, call_of(found[5], table, result, given))
    if found[6]:
        family, *slices = given
        forms.append([family, *(Parameter("const SliceParts&", its.name, "")
                                for its in slices)])
        buffers = ", ".join(f"all_{its.name}" for its in slices)
        joined = ", ".join(f"Slice({its.name}, &all_{its.name})"
                           for its in slices)
        yield method(forms[1], f"std::string {buffers}; "
                               f"return {name}(family, {joined});")
    for form in forms:
        rest = [its for its in form if its.name != "family"]
        values = ", ".join(
            its.name if its in rest else f"static_cast<{its.type}>(nullptr)"
            for its in form)
        if rest != form:
            yield method(rest, f"return {name}({values});")


def class_members(title: str, lines: list[str],
                  table: generate.Table) -> Iterator[str]:
    found = generate.match(r"(\w+)(?: owns (\w+))?(?: by (\w+))?", title)
    yield NOTICE
    if found[2]:
        handle = f"rocksdb_{found[2]}_t"
        destroy = "rocksdb_" + (found[3] or f"{found[2]}_destroy")
        yield f"""\
private:
lissom_c::Owner<{handle}> handle_;
public:
{found[1]}({handle}* handle, lissom_c::Adopt)
    : handle_(lissom_c::Created(handle),
              []({handle}* its) {{ {destroy}(its); }}) {{}}
{handle}* LissomHandle() const {{ return handle_.get(); }}"""
    for line in lines:
        yield from overloads(line, table)


def status_members() -> Iterator[str]:
    yield NOTICE
    yield enum("Severity: unsigned char = kNoError kSoftError kHardError "
               "kFatalError kUnrecoverableError kMaxSeverity")
    for kind in "SubCode", "Code":  # The functions of a code need SubCode.
        rows = [generate.match(r"(\w+)(?: of (\w+))?(?:: (.*))?", line)
                for line in lines_of(kind.lower() + "s")]
        names = " ".join("k" + row[1] for row in rows)
        yield enum(f"{kind}: unsigned char = {names} kMax{kind}")
        words = ", ".join(f'"{row[3] or ""}"' for row in rows)
        yield (f"static constexpr std::string_view k{kind}Words[] = "
               f"{{{words}}};")
        for row in rows[1:]:
            name = row[1]
            if kind == "Code":
                code, subcode, test = name, "None", ""
                yield (f"static Status {name}(SubCode subcode) "
                       f"{{ return {{k{code}, subcode}}; }}")
            elif row[2]:
                code, subcode, test = row[2], name, f" && subcode_ == k{name}"
            else:
                continue
            yield f"""\
static Status {name}() {{ return {{k{code}, k{subcode}}}; }}
static Status {name}(const Slice& text, const Slice& more = Slice()) {{
  return {{k{code}, k{subcode}, text, more}};
}}
bool Is{name}() const {{ return code_ == k{code}{test}; }}"""


def log_functions() -> Iterator[str]:
    yield NOTICE
    levels = {name: name.upper() + "_LEVEL" for name in
              ("Debug", "Info", "Warn", "Error", "Fatal", "Header")}
    shared = "const std::shared_ptr<Logger>& logger"
    forms = [("Log", f"InfoLogLevel level, {shared}", "level, logger.get()")]
    for name, level in {**levels, "Log": "INFO_LEVEL"}.items():
        forms.append((name, "Logger* logger", f"{level}, logger"))
        forms.append((name, shared, f"{level}, logger.get()"))
    for name, parameters, values in forms:
        yield f"""\
template <typename... Values>
void {name}({parameters}, const char* format, Values... values) {{
  Log({values}, format, values...);
}}"""


def functions_from_text() -> Iterator[str]:
    yield NOTICE
    sources = [
        ("String", "std::string", "given"),
        ("Map", "lissom_c::OptionMap", 'lissom_c::Joined(given, ";")')]
    for struct, config, (name, source, text) in itertools.product(
            ["Options", "DBOptions", "ColumnFamilyOptions",
             "BlockBasedTableOptions"], ["", "const ConfigOptions&, "],
            sources):
        yield f"""\
inline Status Get{struct}From{name}({config}const {struct}& base,
    const {source}& given, {struct}* result) {{
  return lissom_c::FromText(base, {text}, result);
}}"""


# --- The files

def names_header() -> Iterator[str]:
    """A build may define each macro itself.

    The tag becomes part of the symbol of each function that takes options, so
    such a function does not link if it was compiled for RocksDB's layout.
    """
    yield f"{NOTICE}\n#pragma once"
    for line in lines_of("macros"):
        yield f"#ifndef {re.split('[ (]', line)[0]}\n#define {line}\n#endif"
    yield "#ifdef __cplusplus\nnamespace ROCKSDB_NAMESPACE {"
    for name in lines_of("tagged structs")[0].split():
        yield f'struct [[gnu::abi_tag("lissom")]] {name};'
    yield from (f"class {name};" for name in lines_of("classes")[0].split())
    yield "}\n#endif"


def basics_header() -> Iterator[str]:
    yield f"{NOTICE}\n#pragma once\n#include <rocksdb/lissom/names.h>"
    for name in lines_of("standard headers")[0].split():
        yield f"#include <{name}>"


def main(arguments: list[str]) -> None:
    if len(arguments) != 1:
        raise SystemExit(__doc__)
    public = Path(arguments[0], "include/rocksdb")
    files = {"names.h": names_header(), "basics.h": basics_header(),
             "fields.h": fields_header(), "tickers.inc": statistic_enums(),
             "Status.inc": status_members(), "log.inc": log_functions(),
             "from_text.inc": functions_from_text()}
    table = generate.read_table()
    for kind, title, lines in read_sections():
        if kind == "methods":
            name = title.split()[0] + ".inc"
            files[name] = class_members(title, lines, table)
    for name, content in files.items():
        generate.write_if_changed(public / "lissom" / name, content)
    for header in FOLDER.glob("*.h"):
        lines = header.read_text(encoding="utf-8").splitlines()
        generate.write_if_changed(public / "lissom" / header.name, iter(lines))
    for line in lines_of("headers"):
        ours, names = line.split(": ")
        for name in names.split():
            generate.write_if_changed(public / f"{name}.h", iter(
                [NOTICE, f"#include <rocksdb/lissom/{ours}.h>"]))


if __name__ == "__main__":
    main(sys.argv[1:])
