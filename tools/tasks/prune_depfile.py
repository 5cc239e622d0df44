"""usage: prune_depfile.py COMPILER-ARGUMENTS…

Removes from a unit's depfile those of our headers that only precompiled.hpp includes. compiler.sh calls it.

It reads the includes from the text, which takes a fraction of the preprocessor's time. An include counts whatever #if
it is under, and in every folder that has a file of that name, so a doubt keeps a header in the list."""

import functools
import os
import re
import sys

TASKS = os.path.dirname(os.path.realpath(__file__))
ROOT = os.path.dirname(os.path.dirname(TASKS))
INCLUDE = re.compile(rb'#[ \t]*include[ \t]*(?:["<]([^">\n]+)[">]|[A-Z_])')
WORD = re.compile(r"(?:[^\s\\]+|\\.)+")  # of a depfile, where a backslash escapes a space or ends a line


class ComputedInclude(Exception):
    """A macro names the header, so the text does not say what the unit includes."""


@functools.cache
def real_folder(folder: str) -> str:
    return os.path.realpath(folder)


def in_real_folder(path: str) -> str:
    """The file may still be a link. Compilers look for its includes beside the link."""
    folder, slash, name = path.rpartition("/")
    return f"{real_folder(folder + slash)}/{name}"


@functools.cache
def real(path: str) -> str:
    """The include paths have links to folders and to single headers. This is a quicker os.path.realpath()."""
    return os.path.realpath(path) if os.path.islink(path) else in_real_folder(path)


@functools.cache
def find(name: str, *folders: str) -> list[str]:
    paths = [name] if name.startswith("/") else [f"{folder}/{name}" for folder in folders]
    return [in_real_folder(path) for path in paths if os.access(path, os.F_OK) and os.path.isfile(path)]


@functools.cache
def names_in(file: str) -> list[str]:
    with open(file, "rb", buffering=0) as text:
        names = INCLUDE.findall(text.read())
    if not all(names):
        raise ComputedInclude
    return [name.decode() for name in names]


def included_by(files: list[str], folders: list[str]) -> set[str]:
    """The real paths of these files, and of all that they include, directly or not."""
    found = set(files)
    unread = list(files)
    while unread:
        file = unread.pop()
        beside = os.path.dirname(file)
        new = {header for name in names_in(file) for header in find(name, beside) + find(name, *folders)} - found
        found |= new
        unread += new
    return set(map(real, found))


def values(option: str, arguments: list[str]) -> list[str]:
    return [word.removeprefix(option) or following for word, following in zip(arguments, [*arguments[1:], ""])
            if word.startswith(option)]


def unused_headers(arguments: list[str]) -> set[str]:
    # Other projects' headers include none of ours.
    folders = [folder for folder in values("-I", arguments) + values("-iquote", arguments)
               if f"{real_folder(folder)}/".startswith((f"{ROOT}/", f"{os.getcwd()}/"))]
    sources = [in_real_folder(arguments[-1])]
    sources += [file for name in values("-include", arguments) for file in find(name, ".", *folders)]
    own = [f"{TASKS}/precompiled.hpp", f"{TASKS}/precompiled_libraries.hpp"]
    return included_by(own, [ROOT, f"{ROOT}/include"]) - included_by(sources, folders) - set(own)


def main(arguments: list[str]) -> None:
    try:
        unused = unused_headers(arguments)
    except ComputedInclude:
        return
    depfile, = values("-MF", arguments)
    with open(depfile) as old:
        kept = [word for word in WORD.findall(old.read()) if real(word.replace("\\ ", " ")) not in unused]
    os.remove(depfile)  # it may be a hard link into ccache's store
    with open(depfile, "w") as new:
        print(*kept, file=new)


if __name__ == "__main__":
    main(sys.argv[1:])
