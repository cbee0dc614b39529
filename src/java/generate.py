#!/usr/bin/env python3
"""Writes all Java sources of the jar into a folder: generate.py FOLDER.

They are the classes of tables/*.txt, and a copy of each handwritten class with
the members that the tables add to it. tables/README.md describes the tables.
"""

import itertools
import re
import sys
import textwrap
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path

HERE = Path(__file__).parent
IMPORTS = 'import java.nio.ByteBuffer; import java.util.*;'
MODIFIERS = (r'(?:(?:public|protected|private|package|static|final|abstract'
             r'|default|synchronized|@\S+) )*')
ZEROS = {'boolean': 'false', 'int': '0', 'long': '0', 'double': '0'}
USES = {
    'served': '',
    'tunes': ' This RocksDB tuning option has no effect on lissom.',
    'refused': ' Any other value is rejected when the options are used.',
    'hidden': '',
}
# If a program sets these, even their defaults must reach the library. They go
# into this field.
DERIVED_UNLESS_SET = {
    'max_background_jobs': 'databaseTexts',
    'max_subcompactions': 'databaseTexts',
    'enable_blob_files': 'familyTexts',
    'min_blob_size': 'familyTexts',
}
# The functions of OptionText that read the types other than enums.
PARSERS = {
    'boolean': 'toBoolean', 'int': 'toInt', 'long': 'toLong',
    'double': 'toDouble', 'String': 'toText', 'int[]': 'toInts',
    'List<CompressionType>': 'toCompressions',
}


# --- What the tables say

@dataclass
class Parameter:
    type: str
    name: str
    optional: str = ''  # '?' or '??'
    default: str = 'null'


@dataclass
class Method:
    result: str  # Empty for a constructor.
    name: str
    parameters: list[Parameter]
    body: str = ''  # Empty if it is abstract.
    doc: str = ''
    modifiers: str = ''
    throws: str = ''


@dataclass
class Option:
    use: str
    type: str
    name: str
    default: str
    key: str  # Its name in RocksDB's options as text.
    getter: str
    setter: str
    setter_result: str


@dataclass
class Class:
    path: str  # Such as Status.Code or util/SizeUnit.
    kind: str = ''  # With its modifiers. Empty if it is handwritten.
    supertypes: str = ''  # All that follows the name.
    doc: str = ''
    constants: list[str] = field(default_factory=list)
    fields: list[str] = field(default_factory=list)
    values: list[Parameter] = field(default_factory=list)
    options: list[Option] = field(default_factory=list)
    methods: list[Method] = field(default_factory=list)
    traits: set[str] = field(default_factory=set)

    @property
    def name(self) -> str:
        return re.split('[./]', self.path)[-1]

    @property
    def is_interface(self) -> bool:
        return self.kind.endswith('interface')


Classes = dict[str, Class]


# --- Reading the tables

def parts(pattern: str, text: str) -> tuple[str, ...]:
    match = re.fullmatch(pattern, text)
    if match is None:
        raise ValueError(f'cannot understand "{text}"')
    return match.groups('')


def split(text: str, separator: str) -> list[str]:
    """Splits a text where it is outside of all brackets and strings."""
    opening, closing = ('({<', ')}>') if separator == ',' else ('({', ')}')
    pieces, depth = [''], 0
    for token in re.findall(r'"[^"]*"|\'.\'|<<|.', text):
        depth += (token in opening) - (token in closing)
        if token == separator and depth == 0:
            pieces.append('')
        else:
            pieces[-1] += token
    return [piece.strip() for piece in pieces if piece.strip()]


def read_parameters(text: str) -> list[Parameter]:
    parameters = []
    for index, piece in enumerate(split(text, ',')):
        type_, optional, name, default = parts(
            r'(.+?)(\?*)(?: (\w+)(?::(.+))?)?', piece)
        parameters.append(Parameter(
            type_, name or f'argument{index}', optional, default or 'null'))
    return parameters


def read_method(line: str, doc: str, owner: Class) -> Method:
    head, _, body = line.partition(' = ')
    refused, modifiers, result, name, parameters, checked, throws = parts(
        rf'(refused )?({MODIFIERS})(?:([^(]+) )?(\w+)\((.*)\)'
        r'(?:( !)| throws (.+))?', head)
    if refused:
        what = f'{owner.name}.{name}' if result else name
        kind = 'notSupported' if checked else 'unsupported'
        body += f'; throw Errors.{kind}("{what}")'
        doc = f'Always throws, because lissom does not support it. {doc}'
    return Method(result, name, read_parameters(parameters), body, doc.strip(),
                  modifiers, 'RocksDBException' if checked else throws)


def read_option(line: str) -> Option:
    head, *notes = split(line, ';')
    use, type_, name, default = parts(r'(\w+) (.+?) (\w+)(?: = (.+))?', head)
    names = {
        'key': re.sub('(?<![A-Z])(?=[A-Z])', '_', name).lower(),
        'getter': name,
        'setter': 'set' + name[0].upper() + name[1:],
        'returns': 'T',
    }
    for note in notes:
        which, value = parts(f'({"|".join(names)}) (.+)', note)
        names[which] = value
    return Option(use, type_, name, default or ZEROS.get(type_, 'null'),
                  *names.values())


def read_header(line: str, doc: str, classes: Classes) -> Class:
    kind, path, supertypes = parts(
        rf'\[(?:({MODIFIERS}(?:class|@?interface|enum)) )?([\w./]+)(.*)\]',
        line)
    owner = classes.setdefault(path, Class(path))
    if kind:
        if owner.kind:
            raise ValueError(f'{path} is declared twice')
        owner.kind, owner.supertypes, owner.doc = kind, supertypes, doc
    return owner


def read_member(line: str, doc: str, owner: Class) -> None:
    word, _, rest = line.partition(' ')
    if word == 'field':
        owner.fields.append(f'{javadoc(doc)}{with_access(rest)};')
    elif word == 'with':
        owner.traits.update(split(rest, ','))
    elif word == 'value':
        if rest.startswith('public '):
            owner.traits.add('public values')
        owner.values += read_parameters(rest.removeprefix('public '))
    elif line.startswith('refused getters '):
        _, result, *names = rest.split()
        for name in names:
            read_member(f'refused {result} {name}()', doc, owner)
    elif '(' in line.partition(' = ')[0]:
        owner.methods.append(read_method(line, doc, owner))
    elif word in USES:
        owner.options.append(read_option(line))
    elif owner.kind.endswith('enum'):
        owner.constants += line.split()
    else:
        raise ValueError(f'cannot understand "{line}"')


def read_tables() -> Classes:
    classes: Classes = {}
    for path in sorted(HERE.glob('tables/*.txt')):
        text = re.sub(r'(?m)^ *#.*\n', '', path.read_text())
        owner = None
        for entry in filter(None, re.sub(r'\n? +', ' ', text).split('\n')):
            line, _, doc = entry.strip().partition(' -- ')
            try:
                if line.startswith('[') or owner is None:
                    owner = read_header(line, doc, classes)
                else:
                    read_member(line, doc, owner)
            except ValueError as error:
                sys.exit(f'{path}: {error}')
    return classes


def parents(owner: Class, classes: Classes) -> list[Class]:
    """Returns all supertypes that the tables have, the most general first."""
    text = owner.supertypes
    while re.search('<.*>', text):
        text = re.sub('<[^<>]*>', '', text)
    direct = [classes[n] for n in re.findall(r'[\w.]+', text) if n in classes]
    return [it for one in direct for it in [*parents(one, classes), one]]


# --- Methods

def javadoc(text: str) -> str:
    return f'/** {text} */\n' if text else ''


def with_access(declaration: str) -> str:
    annotations, rest = parts(r'((?:@(?!interface)\S+ )*)(.*)', declaration)
    if not rest.startswith(('public ', 'protected ', 'private ', 'package ')):
        rest = 'public ' + rest
    return annotations + rest.removeprefix('package ')


def block(head: str, lines: Iterable[str], gap: str = '\n') -> str:
    return f'{head} {{\n{textwrap.indent(gap.join(lines), "  ")}\n}}'


def declared(parameters: list[Parameter]) -> str:
    return ', '.join(f'{it.type} {it.name}' for it in parameters)


def overloads(method: Method) -> Iterator[Method]:
    choices = [(False, True) if it.optional else (True,)
               for it in method.parameters]
    for choice in itertools.product(*choices):
        pairs = list(zip(method.parameters, choice))
        trailing = [given for it, given in pairs if it.optional == '??']
        if trailing != sorted(trailing, reverse=True):
            continue
        body = method.body
        for it, given in reversed(pairs):
            if not given:
                value = (f'(({it.type}) null)' if it.default == 'null'
                         else it.default)
                body = re.sub(rf'(?<![\w."]){it.name}(?![\w("])', value, body)
        yield replace(method, body=body,
                      parameters=[it for it, given in pairs if given])


def method_source(method: Method, owner: Class) -> str:
    modifiers = method.modifiers
    if not (method.body or owner.is_interface or 'abstract' in modifiers):
        modifiers += 'abstract '
    head = javadoc(method.doc) + with_access(
        modifiers + f'{method.result} {method.name}'.strip())
    head += f'({declared(method.parameters)})'
    if method.throws:
        head += f' throws {method.throws}'
    if not method.body:
        return head + ';'
    steps = [] if method.body == '{}' else split(method.body, ';')
    if method.result not in ('', 'void') and steps[-1][:6] != 'throw ':
        steps[-1] = 'return ' + steps[-1]
    return block(head, [step + ';' for step in steps])


# --- Enums and values

def enum_members(owner: Class) -> Iterator[str]:
    constants, number = [], -1
    has_labels = any(':' in it for it in owner.constants)
    for constant in owner.constants:
        name, given, label = parts(r'(\w+)(?:=(-?\d+))?(?::(\w+))?', constant)
        number = int(given or number + 1)
        label = f', "{label}"' if label else ', null' * has_labels
        constants.append(f'{name}({number}{label})')
    yield ',\n'.join(constants) + ';'
    yield from final_fields(owner, [], read_parameters(
        'int value' + ', String label' * has_labels))
    yield javadoc("Returns RocksDB's number for this constant.") + block(
        'public byte getValue()', ['return (byte) value;'])
    yield javadoc('Returns the first constant with this number.') + block(
        f'public static {owner.name} fromValue(byte value)',
        [block(f'for ({owner.name} it : values())',
               ['if (it.value == value) return it;']),
         'throw new IllegalArgumentException('
         f'"No {owner.name} has the value " + value);'])


def final_fields(owner: Class, inherited: list[Parameter],
                 own: list[Parameter]) -> Iterator[str]:
    """Yields the fields, and a constructor that sets them."""
    access = 'public ' if 'public values' in owner.traits else ''
    if 'assignment' in owner.traits:
        yield '\n'.join(f'{access}{it.type} {it.name};' for it in own)
        yield block(f'final void assign({owner.name} other)',
                    [f'{it.name} = other.{it.name};' for it in own])
    else:
        yield '\n'.join(f'{access}final {it.type} {it.name};' for it in own)
    steps = [f'this.{it.name} = {it.name};' for it in own]
    if inherited:
        steps.insert(0, f'super({", ".join(it.name for it in inherited)});')
    access = 'public ' if 'public constructor' in owner.traits else ''
    yield block(f'{access}{owner.name}({declared(inherited + own)})', steps)


def value_members(owner: Class, classes: Classes) -> Iterator[str]:
    inherited = [it for one in parents(owner, classes) for it in one.values]
    yield from final_fields(owner, inherited, owner.values)
    if 'public values' not in owner.traits:
        for it in owner.values:
            yield block(f'public {it.type} {it.name}()',
                        [f'return {it.name};'])
    names = ', '.join(it.name for it in inherited + owner.values)
    yield block('private Object[] all()',
                [f'return new Object[] {{{names}}};'])
    for head, result in {
        'boolean equals(Object other)':
            'other != null && other.getClass() == getClass()\n    && '
            f'Arrays.deepEquals(all(), (({owner.name}) other).all())',
        'int hashCode()': 'Arrays.deepHashCode(all())',
        'String toString()': f'"{owner.name}" + Arrays.deepToString(all())',
    }.items():
        yield block(f'@Override\npublic {head}', [f'return {result};'])


# --- Options

def options_of(owner: Class, classes: Classes) -> list[Option]:
    if owner.is_interface:
        return owner.options
    return [it for one in [*parents(owner, classes), owner]
            for it in one.options if one.is_interface or one is owner]


def is_enum(type_: str, classes: Classes) -> bool:
    return type_ in classes and bool(classes[type_].constants)


def copied(option: Option, value: str) -> str:
    if option.type.startswith('List<'):
        return f'new ArrayList<>({value})'
    return f'{value}.clone()' if option.type.endswith('[]') else value


def stored(option: Option, value: str, owner: Class) -> str:
    if 'map' in owner.traits:
        return f'put("{option.key}", {value})'
    statement = f'this.{option.name} = {value}'
    if option.use == 'served' and option.key in DERIVED_UNLESS_SET:
        texts = DERIVED_UNLESS_SET[option.key]
        statement += (f'; {texts} = OptionText.with({texts}, '
                      f'"{option.key}", OptionText.of(this.{option.name}))')
    return statement


def differs(option: Option) -> str:
    if option.type in ZEROS or option.default == 'null':
        return f'{option.name} != {option.default}'
    return f'!Objects.deepEquals({option.name}, {option.default})'


def accessors(option: Option, owner: Class) -> Iterator[Method]:
    about = (f'{{@code {option.key}}}, which is {{@code {option.default}}} by '
             f'default.{USES[option.use]}')
    value = 'value'
    if option.type not in ZEROS and option.default != 'null':
        value = f'Objects.requireNonNull(value, "{option.name}")'
    body = stored(option, copied(option, value), owner)
    yield Method(option.setter_result, option.setter,
                 [Parameter(option.type, 'value')],
                 body + '; this' * (option.setter_result != 'void'),
                 f'Sets {about}')
    value = option.name
    if 'map' in owner.traits:
        value = f'(({option.type}) get("{option.key}"))'
    yield Method(option.type, option.getter, [], copied(option, value),
                 f'Returns {about}')


def methods_of(owner: Class, classes: Classes) -> list[Method]:
    """Returns its own methods, and those that come with its options."""
    options = options_of(owner, classes)
    methods = list(owner.methods)
    if not options:
        return methods
    if not owner.is_interface:
        methods += [it for one in parents(owner, classes) for it in one.methods
                    if one.is_interface and it.body]
    taken = {'none', *(it.name for it in methods)}
    methods += [it for option in options if option.use != 'hidden'
                for it in accessors(option, owner) if it.name not in taken]
    if owner.is_interface:
        return [replace(it, body='') for it in methods]
    return [replace(it, result=owner.name) if it.result == 'T' else it
            for it in methods]


def option_members(owner: Class, classes: Classes) -> Iterator[str]:
    options = options_of(owner, classes)
    if 'text' in owner.traits:
        yield from text_members(owner, classes)
    if 'map' in owner.traits:
        return
    yield '\n'.join(f'{it.type} {it.name} = {it.default};' for it in options)
    yield block('final String refusal()', [
        *(f'if ({differs(it)}) return "{owner.name}.{it.setter}";'
          for it in options if it.use == 'refused'), 'return null;'])
    yield block('final void checkServed() throws RocksDBException', [
        'if (refusal() != null) throw Errors.notSupported(refusal());'])
    for source in classes.values():
        if f'copy of {source.path}' in owner.traits:
            yield block(f'final void copy({source.name} other)', [
                f'{it.name} = other.{it.name};'
                for it in options_of(source, classes) if it in options])


def text_members(owner: Class, classes: Classes) -> Iterator[str]:
    cases, puts = [], []
    for it in options_of(owner, classes):
        if it.type in PARSERS:
            value = f'OptionText.{PARSERS[it.type]}(text)'
        elif is_enum(it.type, classes):
            value = f'OptionText.toEnum({it.type}.values(), text)'
        else:
            continue
        if it.key != 'none':
            cases.append(
                f'case "{it.key}": {stored(it, value, owner)}; return true;')
            puts.append(f'if (withDefaults || {differs(it)}) '
                        f'all.put("{it.key}", OptionText.of({it.name}));')
    yield block('final boolean assign(String key, String text)',
                [block('switch (key)', [*cases, 'default: return false;'])])
    if 'map' not in owner.traits:
        yield block('final Map<String, String> texts(boolean withDefaults)', [
            'Map<String, String> all = new LinkedHashMap<>();', *puts,
            'return all;'])


# --- Classes and files

def members(owner: Class, classes: Classes) -> Iterator[str]:
    if owner.constants:
        yield from enum_members(owner)
    yield from owner.fields
    if owner.values:
        yield from value_members(owner, classes)
    if options_of(owner, classes) and not owner.is_interface:
        yield from option_members(owner, classes)
    for method in methods_of(owner, classes):
        yield from (method_source(it, owner) for it in overloads(method))
    for inner in classes.values():
        if inner.path == f'{owner.path}.{inner.name}':
            yield class_source(inner, classes)


def class_source(owner: Class, classes: Classes) -> str:
    if not owner.kind:
        sys.exit(f'{owner.path} has neither a declaration nor a file')
    head = with_access(f'{owner.kind} {owner.name}{owner.supertypes}')
    return javadoc(owner.doc) + block(head, members(owner, classes), '\n\n')


def file_source(owner: Class, classes: Classes) -> str:
    path = HERE / f'org/rocksdb/{owner.path}.java'
    if not path.exists():
        package = '.'.join(path.parent.relative_to(HERE).parts)
        return ('// Generated from src/java/tables. Do not edit.\n'
                f'package {package};\n\n{IMPORTS} import org.rocksdb.*;\n\n'
                f'{class_source(owner, classes)}\n')
    if owner.kind:
        sys.exit(f'{owner.path} has both a declaration and a file')
    text = path.read_text()
    added = textwrap.indent('\n\n'.join(members(owner, classes)), '  ')
    if not added:
        return text
    # The imports get no line of their own, so that line numbers stay.
    text = re.sub('(?m)^package .*', rf'\g<0> {IMPORTS}', text, count=1)
    return (f'{text[:text.rindex("}")]}\n'
            f'  // The rest comes from src/java/tables.\n\n{added}\n}}\n')


def files_in(package: Path) -> set[str]:
    return {str(path.relative_to(package).with_suffix(''))
            for path in package.rglob('*.java')}


def main() -> None:
    if len(sys.argv) != 2 or Path(sys.argv[1]).resolve() == HERE.resolve():
        sys.exit(__doc__)
    package = Path(sys.argv[1], 'org/rocksdb')
    classes = read_tables()
    names = files_in(HERE / 'org/rocksdb')
    names.update(path.partition('.')[0] for path in classes)
    for name in files_in(package) - names:
        (package / f'{name}.java').unlink()
    for name in sorted(names):
        text = file_source(classes.get(name, Class(name)), classes)
        path = package / f'{name}.java'
        if not path.exists() or path.read_text() != text:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)


if __name__ == '__main__':
    main()
