"""Converts keyword arguments to the options text that the engine reads."""
import contextlib
import math
import os
from collections.abc import Iterator, Mapping
from datetime import timedelta

from lissom._core import InvalidArgument

Options = Mapping[str, object]
type StrOrBytesPath = str | bytes | os.PathLike[str] | os.PathLike[bytes]

_MERGE_OPERATORS = {"add": "lissom.UInt64Add", "max": "lissom.Max",
                    "append": "lissom.StringAppend:2c"}
_COMPARATORS = {"bytewise": "lissom.BytewiseComparator",
                "reverse": "lissom.ReverseBytewiseComparator"}


def encode_name(name: str) -> bytes:
    """Returns the bytes of a family's name, which need not be UTF-8."""
    if not isinstance(name, str):
        raise TypeError(f"a family's name is a str, not {type(name).__name__}")
    return name.encode("utf-8", "surrogateescape")


def _merge_operator(value: object) -> str:
    if value is None:
        return "none"
    if isinstance(value, str):
        kind, _, separator = value.partition(":")
        if kind == "append" and len(separator.encode()) == 1:
            return f'"lissom.StringAppend:{ord(separator):02x}"'
        if value in _MERGE_OPERATORS:
            return f'"{_MERGE_OPERATORS[value]}"'
    raise InvalidArgument("merge takes 'add', 'max', 'append' or "
                          f"'append:SEPARATOR', not {value!r}")


def _text_of(name: str, value: object) -> str:
    match value:
        case bool():
            return "true" if value else "false"
        case int():
            return str(value)
        case float():  # The engine reads no exponent.
            return f"{value:.9f}".rstrip("0").rstrip(".")
        case timedelta():
            return _text_of(name, value.total_seconds()) + "s"
        case list() | tuple():
            return ", ".join(_text_of(name, part) for part in value)
        case str() if value.isprintable() and "#" not in value:
            return value
    raise InvalidArgument(f"the option {name} cannot be {value!r}")


def _duration(name: str, value: object) -> str:
    if isinstance(value, float):
        return "0" if value == math.inf else _text_of(name, value) + "s"
    return "0" if value is None else _text_of(name, value)


def values_of(options: Options) -> dict[str, str]:
    """Returns the engine's name and text for each keyword."""
    values = {}
    for name, value in options.items():
        if not name.isidentifier():
            raise InvalidArgument(f"there is no option {name!r}")
        if name == "merge":
            values["merge_operator"] = _merge_operator(value)
        elif name == "comparator" and str(value) in _COMPARATORS:
            values[name] = f'"{_COMPARATORS[str(value)]}"'
        elif name == "file_mode" and isinstance(value, int):
            values[name] = f"{value:o}"
        elif name in ("expire_after", "ttl"):
            values[name] = _duration(name, value)
        else:
            values[name] = _text_of(name, value)
    if (values.get("ttl", "0") not in ("0", "0s")
            and "expire_after" not in values):
        raise InvalidArgument(
            "ttl does not expire keys; use expire_after for that. To compact "
            "old tables without any expiry, also pass expire_after=None")
    return values


@contextlib.contextmanager
def errors_with_keywords(*keywords: str) -> Iterator[None]:
    """Lets errors also suggest `keywords`, which are not engine options."""
    try:
        yield
    except InvalidArgument as error:
        if names := getattr(error, "_unknown_option", ""):
            import difflib  # It takes long, and only a mistake needs it.
            name, nearest = names.rsplit(" ", 1)
            known = {*keywords, "merge", nearest} - {name}
            if near := difflib.get_close_matches(name.lower(), known, 1, 0.7):
                error.args = (
                    f'no option "{name}"; the closest match is {near[0]}',)
        raise


def to_text(options: Options) -> str:
    return "".join(f"{name} = {value}\n"
                   for name, value in values_of(options).items())


def flat(values: Mapping[str, str]) -> tuple[str, ...]:
    return tuple(text for pair in values.items() for text in pair)


def from_text(text: str) -> dict[str, str]:
    pairs = (line.partition(" = ") for line in text.splitlines())
    return {name: value for name, _, value in pairs}


def of_database(create: bool, options: Options) -> str:
    return to_text({"create_if_missing": create, "use_saved_options": True,
                    **options})


def of_families(families: Mapping[str, Options]) -> tuple[bytes | str, ...]:
    """Returns the name and the text of each family, one after the other."""
    parts: list[bytes | str] = []
    for name, options in families.items():
        if name == "default":
            raise InvalidArgument("the options of the family 'default' are "
                                  "keywords, not a part of `families`")
        parts += [encode_name(name), to_text(options)]
    return tuple(parts)
