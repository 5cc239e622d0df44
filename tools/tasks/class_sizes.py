"""Measures C++ classes from their text, for house_rules.py. It relies on the layout that clang-format produces."""

import re
from collections.abc import Iterator, Mapping
from typing import NamedTuple

# A namespace begins, or ends at a brace whose comment has been removed. One of a single line has no such comment.
NAMESPACE = re.compile(r"^(?:inline )?namespace ([\w:]*) ?\{ *$(?!\n.*\n\}$)|^\}  +$", re.MULTILINE)
# From the first line of a class to the brace that has the same indentation.
CLASS = re.compile(r"^( *)(?:class|struct) (?:(?:alignas\(.*?\)|\[\[.*?\]\]|BOWLINE_\w+) +)*([\w:]+)[^;{}()]*\{ *\n"
                   r"(?=((?:\1 .*\n|(?:#|\1(?:public|protected|private):).*\n| *\n)*)\1\})", re.MULTILINE)
# A member function that is defined outside its class. The group is the class.
DEFINITION = re.compile(r"^(?=[\w\[])(?:[^\n(=]*? )??((?:\w+(?:<[^<>()\n]*>)?::)+)(?:~?\w+|operator[^(\n]*)\(",
                        re.MULTILINE)
NO_MEMBER = re.compile(r"\s*(?:template\s*)?(?:using|friend|class|struct|enum|union)\b")


class Size(NamedTuple):
    functions: int
    fields: int
    sources: int  # the files that define its functions, apart from its header

    def __str__(self) -> str:
        return f"{self.functions} member functions, {self.fields} fields and {self.sources} source files"


class Class(NamedTuple):
    name: str  # with its namespaces and enclosing classes, but without `bowline::`
    path: str
    size: Size


def count_members(body: str) -> tuple[int, int]:
    """The functions and fields in the body of a class. Deleted functions, static fields and the members of nested
    classes do not count."""
    body = re.sub(r"^#.*|^ *(?:public|protected|private):| << ", "", body, flags=re.MULTILINE)
    body = re.sub(r"operator(?:\(\)|[^(\w]+)", "operator", body)
    # Reduce each declaration to its outline, in which @ stands for a pair of parentheses and $ for a pair of braces.
    for innermost, outline in ((r"\([^()]*\)", "@"), (r"\{[^{}]*\}", "$"), (r"<[^<>;]*>|\[[^\[\]]*\]", ""),
                               (r"(?:alignas|decltype|static_assert|BOWLINE_\w+)@", "")):
        replaced = 1
        while replaced:
            body, replaced = re.subn(innermost, outline, body)
    functions = fields = 0
    for declaration in re.split(r";|(?<=\$)(?=\s*\n)(?!\s*[,$])", body):
        if NO_MEMBER.match(declaration) or not re.search(r"\w", declaration):
            continue
        if "@" in declaration.partition("=")[0]:
            functions += not re.search(r"\bdelete\b", declaration)
        elif not re.search(r"\bstatic\b", declaration):
            fields += declaration.count(",") + 1
    return functions, fields


def namespace_at(code: str, position: int) -> list[str]:
    names: list[str] = []
    for found in NAMESPACE.finditer(code, 0, position):
        names = names[:-1] if found[1] is None else [*names, found[1]]
    return [part for name in names for part in name.split("::") if part not in ("", "bowline")]


def classes(code: Mapping[str, str]) -> Iterator[Class]:
    """`code` has the text of each file by its path, without comments and literals."""
    definers: dict[str, set[str]] = {}
    for path, text in code.items():
        for qualifier, at in {found[1]: found.start() for found in DEFINITION.finditer(text)}.items():
            name = "::".join([*namespace_at(text, at), re.sub(r"<.*?>|::$", "", qualifier)])
            definers.setdefault(name, set()).add(path)
    for path, text in code.items():
        enclosing: list[re.Match[str]] = []
        for found in CLASS.finditer(text):
            enclosing = [outer for outer in enclosing if outer.end(3) > found.start()] + [found]
            name = "::".join(namespace_at(text, found.start()) + [each[2] for each in enclosing])
            # Several source files may each have a private class of one name.
            sources = definers.get(name, set()) - {path} if path.endswith((".hpp", ".h")) else {path}
            yield Class(name, path, Size(*count_members(found[3]), len(sources)))
