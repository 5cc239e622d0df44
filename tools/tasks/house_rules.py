#!/usr/bin/env python3
"""Checks the rules that CONTRIBUTING.md and docs/ARCHITECTURE.md state about the code. Run in the project's folder.

Each rule is a function that yields one line for each violation. The rules read only text, so they need no build. They
rely on the layout that clang-format produces.
"""

import ast
import graphlib
import re
import sys
from collections.abc import Iterator, Mapping
from pathlib import PurePath

from class_sizes import Size, classes
from source_graph import HEADERS, SOURCES, our_files

# The folders that each layer may include besides its own. `bowline/` is the public API.
LAYERS = {
    "include/": ("bowline/",),
    "processor/": (),
    "os/": ("bowline/result.hpp",),
    "protocol/": (),
    "dataplane/": ("protocol/", "os/", "bowline/result.hpp"),
    "journal/": ("protocol/", "os/"),
    "control/": ("protocol/", "dataplane/"),
    "topics/": ("protocol/", "dataplane/", "journal/"),
    "poll/": ("protocol/", "dataplane/", "topics/"),
    "sim/": ("protocol/", "dataplane/", "journal/", "control/", "topics/", "poll/"),
    "engine/": ("os/", "protocol/", "dataplane/", "journal/", "control/", "topics/", "poll/", "bowline/"),
    "testing/": ("protocol/", "dataplane/", "journal/", "control/", "topics/", "sim/", "engine/", "bowline/"),
    "examples/": ("bowline/",),
    "packaging/": ("bowline/",),
}
PRODUCT = (*LAYERS, "tools/", "bench/command/", "python/")
WORKER = ("dataplane/worker/", "dataplane/log/", "dataplane/topics/", "dataplane/multicast/", "dataplane/ingest/")
PURE = ("protocol/", "journal/", "control/", "topics/", "poll/", "dataplane/bond/", *WORKER)
IMPURE_FILES = ("journal/posix_", "protocol/check.cpp")
# The headers outside the C++ standard library that pure code may include.
PURE_LIBRARIES = {
    "protocol/wire/address.cpp": ("arpa/inet.h",),  # only converts addresses to and from text
    "protocol/security/": ("openssl/", "intel-ipsec-mb.h"),
    "journal/": ("fmt/", "isa-l/"),
    "control/": ("fmt/",),
    "topics/": ("fmt/",),
}
IMPURE_HEADERS = {"chrono", "csignal", "ctime", "filesystem", "fstream", "future", "iostream", "random", "thread"}
IMPURE_NAMES = (r"\b(?:os::\w+|std::(?:chrono|filesystem|j?thread|this_thread|random_device)\b|processor::read_\w+"
                r"|RAND_\w+|(?:s?rand|getenv|fopen|f?printf|f?puts|clock_gettime|syscall|fmt::print)(?=\())")
ENGINE_STATE_USERS = ("engine/state.", "engine/api/", "engine/c/", "engine/compat/", "engine/lifecycle/",
                      "engine/topics/topics.", "engine/topics/topics_poller.", "engine/topics/publishers.",
                      "engine/topics/permissions.", "engine/topics/replicas.", "engine/topics/with_heartbeats.",
                      "engine/multicast/setup.")
FRAME_CODECS = r"(?:protocol/topics|topics/replicas)/(?:.*frames|frame_codec)\.hpp"
# They test the header itself, or make frames of arbitrary words.
RAW_FRAME_TESTS = ("tests/protocol/topics/frames_test.cpp", "tests/released/packets_test.cpp",
                   "tests/fuzz/topic_checks.cpp")
FILE_LINES_MAX = 900
FUNCTION_LINES_MAX = 120
CLASS_MAX = Size(functions=50, fields=20, sources=2)
LARGE_CLASSES = "tools/tasks/large_classes.txt"
MUTANT_LIST = "protocol/mutant_list.hpp"
UNCHECKED_PYTHON_MAX = 38

COMMENT_OR_LITERAL = re.compile(
    r"""//.*|/\*[\s\S]*?\*/|R"(\w*)\([\s\S]*?\)\1"|"(?:[^"\\\n]|\\.)*"|'(?<!\w')(?:[^'\\\n]|\\.)+'""")
INCLUDE = re.compile(r'^#include (["<])(.+?)[">]', re.MULTILINE)
# From the first line of a signature to the brace that has the same indentation.
FUNCTION = re.compile(r"^( *)(?!(?:class|struct|namespace|if|for|while|switch)\b)[\w\[~][^\n;{}=(]*\([^;{}]*\{\n"
                      r"(?:\1 .*\n|#.*\n|\n)*\1\}", re.MULTILINE)


class Tree:
    """The project's files by path. `code` has the C and C++ files, without their comments and literals."""

    def __init__(self, text: Mapping[str, str]) -> None:
        self.text = text
        self.code = {path: COMMENT_OR_LITERAL.sub(lambda found: "\n" * found[0].count("\n"), text[path])
                     for path in text if path.endswith(SOURCES + HEADERS)}

    def files(self, *under: str, without: tuple[str, ...] = ()) -> list[str]:
        """The C and C++ files whose paths begin with one of `under`, and with none of `without`."""
        return [path for path in self.code if path.startswith(under) and not path.startswith(without)]

    def includes(self, path: str, brackets: str = '"<') -> list[str]:
        return [name for bracket, name in INCLUDE.findall(self.text[path]) if bracket in brackets]

    def forbid(self, paths: list[str], pattern: str, advice: str) -> Iterator[str]:
        for path in paths:
            for found in re.finditer(pattern, self.code[path]):
                yield f"{path}:{line_of(found)}: uses {found[0]}: {advice}"

    def forbid_includes(self, paths: list[str], pattern: str, advice: str) -> Iterator[str]:
        for path in paths:
            yield from (f"{path}: includes {name}: {advice}" for name in self.includes(path) if re.match(pattern, name))


def line_of(found: re.Match[str]) -> int:
    return found.string.count("\n", 0, found.start()) + 1


def layers(tree: Tree) -> Iterator[str]:
    ours = (*PRODUCT, "bowline/", "bench/", "tests/")
    for layer, lower in LAYERS.items():
        if layer not in ("include/", "processor/", "examples/", "packaging/"):
            lower = (*lower, "processor/")
        for path in tree.files(layer):
            for name in tree.includes(path):
                if name.startswith(ours) and not name.startswith((layer, *lower)):
                    yield f"{path}: includes {name}: this layer may include only {', '.join((layer, *lower))}"
    yield from tree.forbid_includes(tree.files("dataplane/log/"), "dataplane/worker/",
                                    "keep the shared-memory log independent of the worker")


def purity(tree: Tree) -> Iterator[str]:
    advice = "this code is pure, so let its caller pass in time, randomness and I/O"
    paths = tree.files(*PURE, without=IMPURE_FILES)
    yield from tree.forbid(paths, IMPURE_NAMES, advice)
    yield from tree.forbid_includes(paths, "os/|journal/posix_", advice)
    for path in paths:
        allowed = tuple(name for prefix, names in PURE_LIBRARIES.items() if path.startswith(prefix) for name in names)
        for name in tree.includes(path, "<"):
            if name in IMPURE_HEADERS or ("." in name and not name.startswith(allowed)):
                yield f"{path}: includes {name}: {advice}"


def processors(tree: Tree) -> Iterator[str]:
    advice = "put what is specific to a processor into processor/, with a portable version"
    paths = tree.files(*PRODUCT, "bench/", without=("processor/",))
    yield from tree.forbid(paths, r"\b(?:__builtin_ia32_\w+|__builtin_frame_address|_mm\d*_\w+|__x86_64__|__aarch64__)",
                           advice)
    yield from tree.forbid_includes(paths, r"(?:\w+intrin|arm_\w+|cpuid)\.h", advice)


def worker_takes_no_lock(tree: Tree) -> Iterator[str]:
    yield from tree.forbid(tree.files("protocol/", *WORKER), r"\b(?:\w*mutex|lock_guard|\w+_lock|condition_variable)\b",
                           "the worker runs this code, so pass the data through a ring")


def worker_has_no_virtual_functions(tree: Tree) -> Iterator[str]:
    yield from tree.forbid(tree.files("protocol/", *WORKER), r"\bvirtual\b",
                           "the message path has no virtual calls, so use a template parameter")


def engine_state(tree: Tree) -> Iterator[str]:
    advice = "pass this code only the parts of the engine that it needs"
    paths = tree.files("engine/", "tools/", "bench/command/",
                       without=(*ENGINE_STATE_USERS, "tools/tasks/precompiled.hpp"))
    yield from tree.forbid(paths, r"EngineState\b|Access::state\b", advice)
    yield from tree.forbid_includes(paths, r"engine/state\.hpp", advice)


def one_poll(tree: Tree) -> Iterator[str]:
    yield from tree.forbid(tree.files("engine/"), r"\.(?:publishing|subscribing|mailboxes|context)\(\)",
                           "reach the topics layer through TopicManager and topics/calls/")
    steps = "fetch|receive|read|read_any|send|send_topics|finish_batch|(?:begin_|end_)?glance|stop_admitting|report_all"
    yield from tree.forbid(tree.files("sim/"), rf"worker(?:\(\))?\.(?:{steps})\(", "run the code in poll/")


def frames_have_names(tree: Tree) -> Iterator[str]:
    users = ("protocol/", "dataplane/", "topics/", "poll/", "engine/", "testing/", "sim/topics/", "sim/replicas/",
             "tests/topics/", "tests/dataplane/topics/")
    paths = [path for path, code in tree.code.items()
             if (path.startswith(users) or re.search(r"\b(?:take_frame|topics::Frame)", code))
             and not re.fullmatch(FRAME_CODECS, path) and path not in RAW_FRAME_TESTS]
    return tree.forbid(paths, r"(?:\.|->)[ab]\b|\bword_in\b", "use the named fields of the frame's struct")


def dpdk(tree: Tree) -> Iterator[str]:
    yield from tree.forbid_includes(tree.files(*LAYERS, without=("dataplane/dpdk/", "engine/transport/")),
                                    "rte_|dataplane/dpdk/", "reach the device through Port or Transport")
    versions = "dataplane/dpdk/dpdk_version.hpp"
    yield from tree.forbid(tree.files(*PRODUCT, without=(versions,)), r"RTE_VER\w+", f"move this to {versions}")


def include_style(tree: Tree) -> Iterator[str]:
    for path in tree.files(*PRODUCT, without=("examples/", "tools/tasks/precompiled.hpp")):
        for name in tree.includes(path, '"'):
            if name.startswith(".") or str(PurePath(path).parent / name) in tree.code:
                yield f"{path}: includes {name}: write the path from the project's root"
        own = path.removesuffix(".cpp") + ".hpp"
        if own in tree.code and tree.includes(path)[:1] != [own]:
            yield f"{path}: include {own} first"


def expensive_templates(tree: Tree) -> Iterator[str]:
    paths = tree.files(*PRODUCT)
    yield from tree.forbid(paths, r"fmt::(?:format_to|join)\b", "that compiles all of fmt, so use fmt::format")
    yield from tree.forbid(paths, r"logger(?:->|\.)(?:debug|info|warn|error)\(\s*,", "format the text with fmt::format")
    with_cli11 = ("tools/cli/command_line.", "tools/cli/integer_option.")
    yield from tree.forbid_includes(tree.files(*PRODUCT, without=with_cli11), "CLI/", "declare options through Command")


def assertions(tree: Tree) -> Iterator[str]:
    yield from tree.forbid(tree.files(*PRODUCT), r"\bassert(?=\()", "use BOWLINE_CHECK or BOWLINE_DCHECK")


def mutants_are_listed(tree: Tree) -> Iterator[str]:
    listed = set(re.findall(r"^ +(\w+),", tree.code.get(MUTANT_LIST, ""), re.MULTILINE)) - {"none"}
    used = set()
    for path in tree.code:
        for found in re.finditer(r'\bmutated\(\s*"(.*?)"', tree.text[path]):
            used.add(found[1])
            if found[1] not in listed:
                yield f"{path}:{line_of(found)}: add the mutant {found[1]} to {MUTANT_LIST}"
    yield from (f"{MUTANT_LIST}: no code has the mutant {name}: remove it" for name in sorted(listed - used))
    yield from tree.forbid_includes(tree.files(*LAYERS), MUTANT_LIST, "name the mutant as text, with mutant.hpp")


def lint_exemptions(tree: Tree) -> Iterator[str]:
    for path in tree.code:
        for found in re.finditer(r"NOLINT(?!END|\w*\(.+\): \S)", tree.text[path]):
            yield f"{path}:{line_of(found)}: write NOLINT(CHECK): REASON"
    unchecked = "tools/tasks/python_unchecked.txt"
    if len(tree.text.get(unchecked, "").split()) > UNCHECKED_PYTHON_MAX:
        yield f"{unchecked}: this list may only shrink: make the new file pass flake8 and mypy"


def sizes(tree: Tree) -> Iterator[str]:
    for path, text in tree.text.items():
        if path.startswith(PRODUCT) and (lines := text.count("\n")) > FILE_LINES_MAX:
            yield f"{path}: has {lines} lines, and the limit is {FILE_LINES_MAX}: divide it"
    for path in tree.files(*PRODUCT):
        for found in FUNCTION.finditer(tree.code[path]):
            if (lines := found[0].count("\n") + 1) > FUNCTION_LINES_MAX:
                yield (f"{path}:{line_of(found)}: this function has {lines} lines, and the limit is "
                       f"{FUNCTION_LINES_MAX}: divide it")


def class_sizes(tree: Tree) -> Iterator[str]:
    """The public classes are exempt, since what a release has offered cannot be divided. So are structs without
    functions, such as counters, settings and reports."""
    lines = (line.partition("#")[0].split() for line in tree.text.get(LARGE_CLASSES, "").splitlines())
    listed = {words[0]: words[1:] for words in lines if words}
    for name, path, size in classes({path: tree.code[path] for path in tree.files(*PRODUCT, without=("include/",))}):
        excess = {measure: count for measure, count, limit in zip(Size._fields, size, CLASS_MAX)
                  if count > limit and size.functions > 0}
        allowed = {measure: int(count) for measure, count in (word.split("=") for word in listed.pop(name, []))}
        if any(count > allowed.get(measure, 0) for measure, count in excess.items()):
            limits = CLASS_MAX._replace(**allowed)
            yield (f"{path}: {name} has {size}, and its limits are {limits}: move a mechanism and its state into a "
                   "class of its own")
        elif excess != allowed:
            entry = " ".join([name, *(f"{measure}={count}" for measure, count in excess.items())])
            advice = f"change its line to `{entry}`" if excess else "remove its line"
            yield f"{LARGE_CLASSES}: {name} has only {size}: {advice}"
    yield from (f"{LARGE_CLASSES}: there is no class {name}: remove its line" for name in listed)


def folders_are_described(tree: Tree) -> Iterator[str]:
    page = "docs/internals/CODE_MAP.md"
    folders = {"/".join(PurePath(path).parent.parts[:2])
               for path in tree.files("dataplane/", "engine/", "control/", "topics/")}
    for folder in sorted(folders):
        if f"`{folder}/`" not in tree.text[page]:
            yield f"{page}: say what `{folder}/` is for"


def scenarios_are_described(tree: Tree) -> Iterator[str]:
    for path, text in tree.text.items():
        if path.startswith("tests/scenarios/") and path.endswith(".scn") and not text.startswith("#"):
            yield f"{path}: begin with a comment that says what this scenario guards"


def checks_need_their_input(tree: Tree) -> Iterator[str]:
    traps = {r"^ *! (?:.*\| )?grep\b": "this passes if its input is missing, so use lacks",
             r"! -s ": "this passes if the file is missing, so use is_empty",
             r"^ *! (?!.*(?:\|\||&&|\\$)).*$(?!\n *\})": "set -e ignores a negated command, so add || fail",
             r"-m unittest\b": "this passes if -k matches nothing, so use tests/strict_unittest.py"}
    for path, text in tree.text.items():
        if path.startswith("tests/") and path.endswith(".sh"):
            for pattern, advice in traps.items():
                yield from (f"{path}:{line_of(found)}: {advice}" for found in re.finditer(pattern, text, re.MULTILINE))
        if path.startswith("tests/") and path.endswith("meson.build"):
            for found in re.finditer(r"^(?!.*strict_unittest).*\.py'.*'-k'", text, re.MULTILINE):
                yield f"{path}:{line_of(found)}: this passes if -k matches nothing, so use tests/strict_unittest.py"


def skips_have_reasons(tree: Tree) -> Iterator[str]:
    traps = {r"GTEST_SKIP\(\)(?!\s*<<)": "give the reason with <<",
             r"\b(?:[sS]kipTest|skipIf|skipUnless|unittest\.skip)\(": "no summary names this, so use tests/left_out.py",
             r"(?:\bEUID|\bgeteuid\(\)|\bid -u\))\W* (?:[=!]=|-eq|-ne) 0": "root may lack it, so ask tests/rights.py"}
    exempt = "tests/left_out.py", "tests/released/assemble.py", "tests/tasks/house_rules_test.py"
    for path, text in tree.text.items():
        if path.startswith("tests/") and path not in exempt:
            for pattern, advice in traps.items():
                yield from (f"{path}:{line_of(found)}: {advice}" for found in re.finditer(pattern, text))
            if (skip := re.search(r"\b(?:exit|return)[ (]77\b", text)) and "left out: " not in text:
                yield f"{path}:{line_of(skip)}: print `left out: ` and the reason first"


def imported_modules(source: str) -> Iterator[str]:
    """The names that a module of the Python package imports from it, also in functions and for type checking."""
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            names = [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            parents = ["bowline" if node.level else None, node.module]
            names = [".".join(filter(None, [*parents, alias.name])) for alias in node.names]
        else:
            continue
        yield from (f"{name}.__init__".split(".")[1] for name in names if name.split(".")[0] == "bowline")


def python_has_no_import_cycles(tree: Tree) -> Iterator[str]:
    modules = {PurePath(path).stem: text for path, text in tree.text.items() if path.startswith("python/bowline/")}
    graph = {module: [name if name in modules else "__init__" for name in imported_modules(text)]
             for module, text in modules.items()}
    try:
        graphlib.TopologicalSorter(graph).prepare()
    except graphlib.CycleError as cycle:
        yield f"python/bowline/: {' imports '.join(reversed(cycle.args[1]))}: remove one of these imports"


RULES = (layers, purity, processors,
         worker_takes_no_lock, worker_has_no_virtual_functions, engine_state, dpdk, include_style,
         expensive_templates, assertions, lint_exemptions, sizes, folders_are_described, scenarios_are_described,
         python_has_no_import_cycles, class_sizes, checks_need_their_input, skips_have_reasons, one_poll,
         frames_have_names, mutants_are_listed)


def main() -> int:
    suffixes = (*SOURCES, *HEADERS, ".py", ".pyi", ".md", ".scn", ".txt", ".sh", ".build")
    tree = Tree({str(file): file.read_text(errors="replace") for file in our_files() if file.suffix in suffixes})
    violations = [violation for rule in RULES for violation in rule(tree)]
    for violation in violations:
        print(violation)
    return 1 if violations else 0


if __name__ == "__main__":
    sys.exit(main())
