"""Turns what Doxygen has read in the public headers into Markdown, a page for each header.

Doxygen says what is public and where it stands. Declarations and comments are quoted from the header itself, because
each version of Doxygen spells and punctuates them differently.

A comment is left out for a link if it only repeats the page of the settings, or if C's only repeats that of C++.
"""

import dataclasses
import itertools
import pathlib
import re
from typing import Iterator
from xml.etree import ElementTree
from xml.etree.ElementTree import Element

NOTICE = "<!-- Generated from the headers by `./run docs`. -->"
SECTION = re.compile(r"/\* ---- (.*) ---- \*/")
ATTRIBUTE = re.compile(r"\[\[.*?\]\] ")
MARKER = re.compile(r"^///<?|^/\*\*<?|\*/$|^\*(?!/)")
TRAILING = re.compile(r"(///<|/\*\*<).*")
COMMENT_LINE = re.compile(r" *(///(?!<)|/\*\*(?!<)|\*[ /]|\*$)")
NAMESPACE = "bowline::"
SETTING = re.compile(r"^\| `(\w+)` \|(.*)", re.MULTILINE)
SETTINGS_LINK = "[the settings](../CONFIGURATION.md)"
TYPES_OF_SETTINGS = ("Config", "IngestConfig")
ACCESSOR = re.compile(r"`(\w+)_ns` as a duration\.|Sets `(\w+)_ns`\.")
REFERENCE = re.compile(r"See (\w+::\w+)(\(\))?( in \w+\.hpp)?\.")
# What the index says once for all classes.
USUAL = re.compile(r"Takes over the \w+( of `other`)?\.|Creates a handle that refers to no \w+\."
                   r"|(Closes|Stops) this \w+ first, as the destructor does\."
                   r"|Discards this \w+ and takes over `other`\."
                   r"|False for a default-constructed handle\.|Handles are equal if they refer to the same [\w ]+\.")
ROWS_OF_A_TWIN_MIN = 3
SHARE_OF_A_TWIN_MIN = 0.4  # with fewer rows in common, one whole table is easier to read

Entries = list[tuple[str, str]]  # a field's declaration or a value's name, and its comment


def paragraphs(lines: list[str]) -> str:
    """The text of a comment. It is Markdown already, but for `<` and `*` outside code."""
    text = "\n".join(MARKER.sub("", line.strip()).strip() for line in lines).replace("@file", "").strip()
    text = re.sub(r"(`+).*?\1|[<*]", lambda found: found[0] if found[1] else "\\" + found[0], text, flags=re.DOTALL)
    return re.sub(r"(?<!\n)\n(?!\n|- )| +", " ", text)


def place(element: Element) -> tuple[str, int]:
    location = element.find("location")
    assert location is not None
    at = location.attrib
    return at.get("declfile", at["file"]), int(at.get("declline", at.get("line", "0")))


def public_members(compound: Element) -> list[Element]:
    found = [member for member in compound.iter("memberdef")
             if member.get("prot") == "public" and member.get("kind") not in ("define", "friend")]
    return sorted(found, key=place)


def names(entries: Entries) -> str:
    return ", ".join(f"`{name}`" for name, _ in entries)


def table(title: str, entries: Entries) -> list[str]:
    if not entries:
        return []
    if not any(text for _, text in entries):
        return [f"{title.capitalize()}s: {names(entries)}."]
    cells = ((name, " ".join(text.split()).replace("|", r"\|")) for name, text in entries)
    return ["\n".join([f"| {title} | meaning |", "|---|---|", *(f"| `{name}` | {text} |" for name, text in cells)])]


def identifier(declaration: str) -> str:
    return declaration.partition(" = ")[0].split()[-1]


def says_no_more(c: str, cpp: str) -> bool:
    """Whether a comment of C has only words of one of C++, in their order. A name in C may have a prefix and a unit."""
    available = iter(re.findall(r"\w+", cpp.lower()))
    return all(any(word == other or (word.startswith("bowline_") and word.endswith(f"_{other}"))
                   or word == f"{other}_ns" for other in available) for word in re.findall(r"\w+", c.lower()))


def repeats(c: tuple[str, str], cpp: tuple[str, str]) -> bool:
    """Whether an entry of C has the name of one of C++, and only words of its comment, in their order."""
    if not f"_{identifier(c[0]).lower()}".endswith(f"_{identifier(cpp[0])}"):
        return False
    return says_no_more(re.sub(r"^1( if|:)|, otherwise 0$", "", c[1]), cpp[1])  # C's way to say "whether"


def is_general_in_c(entry: tuple[str, str]) -> bool:
    """The index says once what these fields are."""
    return re.fullmatch(r"size: (the library's )?sizeof\(\w+\)|reserved\w*: 0",
                        f"{identifier(entry[0])}: {entry[1]}") is not None


def page_name(header: str) -> str:
    return pathlib.Path(header).name.replace(".", "_") + ".md"


@dataclasses.dataclass
class Header:
    name: str  # as in #include
    lines: list[str]
    faults: list[str]
    settings: dict[str, str]  # the row of each setting in CONFIGURATION.md
    twins: dict[str, Entries]  # the entries of the C++ types so far, by their links
    methods: dict[str, str]  # the link to each C++ method so far, by its name

    def link(self, name: str) -> str:
        return f"[`{name}`]({page_name(self.name)}#{name.replace(':', '').lower()})"

    def with_links(self, text: str) -> str:
        return REFERENCE.sub(lambda see: f"See {self.methods[see[1]]}." if see[1] in self.methods else see[0], text)

    def entries(self, name: str, title: str, entries: Entries) -> list[str]:
        if not self.name.endswith(".h"):
            self.twins[self.link(name)] = entries
            settings = [entry for entry in entries if name in TYPES_OF_SETTINGS and self.is_setting(*entry)]
            return self.shortened(title, entries, settings, SETTINGS_LINK) if settings else table(title, entries)
        repeated = {link: [entry for entry in entries if any(repeats(entry, other) for other in twin)]
                    for link, twin in self.twins.items()}
        link = max(repeated, key=lambda one: len(repeated[one]), default="")
        if len(repeated.get(link, [])) < max(ROWS_OF_A_TWIN_MIN, len(entries) * SHARE_OF_A_TWIN_MIN):
            return table(title, entries)
        return self.shortened(title, entries, [*repeated[link], *filter(is_general_in_c, entries)], link)

    def shortened(self, title: str, entries: Entries, repeated: Entries, link: str) -> list[str]:
        """Lists all entries in their order, and explains only those that the linked place does not."""
        rest = [(identifier(name), text) for name, text in entries if (name, text) not in repeated]
        listed = self.code(";\n".join(name for name, _ in entries)) if title == "field" else f"{names(entries)}."
        return [listed, f"These {title}s mean the same as in {link}" + (", except:" if rest else "."),
                *table(title, rest)]

    def is_setting(self, declaration: str, text: str) -> bool:
        """Not if only the field gives 0 a special meaning, as for `auto`."""
        row = self.settings.get(identifier(declaration).removesuffix("_ns"))
        return row is not None and (" 0: " in row or not re.search(r"\b0(: | means)", text))

    def begin(self, item: Element) -> int:
        """The index of the first line of a declaration."""
        first = place(item)[1] - 1
        return first - 1 if self.lines[first - 1].lstrip().startswith("template ") else first

    def comment(self, line: int) -> str:
        """That above the declaration which begins at this index, or behind it."""
        first = line
        while COMMENT_LINE.match(self.lines[first - 1]):
            first -= 1
        found = self.lines[first:line]
        if behind := TRAILING.search(self.lines[line]):
            found += [behind[0], *itertools.takewhile(lambda more: TRAILING.match(more.strip()), self.lines[line + 1:])]
        return paragraphs(found)

    def introduction(self) -> str:
        """The comment that has Doxygen's @file."""
        start = next((index for index, line in enumerate(self.lines) if "@file" in line), len(self.lines))
        return paragraphs(list(itertools.takewhile(COMMENT_LINE.match, self.lines[start:])))

    def values(self, enum: Element) -> Entries:
        first = self.begin(enum)
        last = next(index for index in range(first, len(self.lines)) if re.search(r"\}[ \w]*;", self.lines[index]))
        lines = {self.lines[index].replace(",", " ").split()[0]: index for index in range(first + 1, last)
                 if self.lines[index]}
        values = (value.findtext("name", "") for value in enum.findall("enumvalue"))
        return [(name, self.comment(lines[name]) if name in lines else "") for name in values]

    def declaration(self, member: Element) -> str:
        """As the header has it, without body and initializer list."""
        first = self.begin(member)
        indent = len(self.lines[first]) - len(self.lines[first].lstrip())
        text = ATTRIBUTE.sub("", "\n".join(re.sub(r" *//.*", "", line[indent:]) for line in self.lines[first:]))
        ends = r";" if member.get("kind") == "variable" else r";|\{|\s: "
        for end in re.finditer(ends, text):
            head = text[:end.start()]
            if head.count("(") == head.count(")"):
                return head.strip()
        raise SystemExit(f"include/{self.name}:{first + 1}: cannot find the end of this declaration")

    def code(self, text: str) -> str:
        return f"```{'c' if self.name.endswith('.h') else 'cpp'}\n{text};\n```"

    def member(self, member: Element, scope: str, heading: str) -> list[str]:
        name, text = member.findtext("name", ""), self.comment(self.begin(member))
        if member.get("kind") == "enum":
            return [f"{heading} `{scope}{name}`", text, *self.entries(scope + name, "value", self.values(member))]
        if re.match(r"typedef (struct|enum) \w+ \{|\}", self.lines[self.begin(member)]):
            return []  # C's second name for a type that is described already
        if scope and text:
            self.methods[scope + name] = self.link(scope + name)
        elif self.name.endswith(".h"):
            text = self.with_links(text)
        title = [f"{heading} `{scope}{name}`"] if text else []
        return [*title, self.code(self.declaration(member)), text]

    def compound(self, compound: Element) -> list[str]:
        name = compound.findtext("compoundname", "").removeprefix(NAMESPACE).replace("< ", "<").replace(" >", ">")
        text = self.comment(self.begin(compound))
        if not text:
            self.faults.append(f"include/{self.name}:{place(compound)[1]}: {name} has no comment for the reference")
        # Later versions of Doxygen give a specialization the members of its template too.
        members = [member for member in public_members(compound) if place(member) > place(compound)]
        fields = [(" ".join(self.declaration(member).split()).removesuffix(" = {}"), self.comment(self.begin(member)))
                  for member in members if member.get("kind") == "variable"]
        blocks = [f"## `{name}`", text, *self.entries(name, "field", fields)]
        members = [member for member in members if member.get("kind") != "variable"]
        if name in TYPES_OF_SETTINGS:
            types = {field.split()[0] for field, comment in fields if self.is_setting(field, comment)}
            choices = [member for member in members if member.findtext("name") in types]
            accessors = [member for member in members if ACCESSOR.fullmatch(self.comment(self.begin(member)))]
            blocks += [*self.choices(choices), *self.accessors(accessors)]
            members = [member for member in members if member not in choices + accessors]
        usual = [member for member in members if USUAL.fullmatch(self.comment(self.begin(member)))]
        blocks += [self.code(self.declaration(member)) for member in usual]
        for member in (member for member in members if member not in usual):
            if self.comment(self.begin(member)).startswith("An overload for "):  # its declaration says for what
                blocks.insert(-1, self.code(self.declaration(member)))
            else:
                blocks += self.member(member, name + "::", "###")
        return blocks

    def choices(self, enums: list[Element]) -> list[str]:
        rows = [f"| `{enum.findtext('name')}` | {names(self.values(enum))} |" for enum in enums]
        return ["### Types of settings", f"The values are those of {SETTINGS_LINK}. A keyword of C++ gets a final `_`.",
                "\n".join(["| type | values |", "|---|---|", *rows])] if rows else []

    def accessors(self, functions: list[Element]) -> list[str]:
        getters = [(name, "") for one in functions if not (name := one.findtext("name", "")).startswith("set_")]
        return ["### Durations", *(self.code(self.declaration(one)) for one in functions[:2]),
                f"Such a pair reads and sets the field `NAME_ns` of each of these: {names(getters)}."
                ] if getters else []

    def page(self, items: list[Element]) -> str:
        parts = [(number, [f"## {section.group(1).capitalize()}"]) for number, line in enumerate(self.lines, 1)
                 if (section := SECTION.match(line))]
        free = "###" if parts else "##"
        for item in items:
            blocks = self.member(item, "", free) if item.tag == "memberdef" else self.compound(item)
            parts.append((place(item)[1], [re.sub("^## ", free + " ", block) for block in blocks]))
        blocks = [f"# {self.name}", NOTICE, self.introduction()]
        heading = ""
        for block in (block for _, part in sorted(parts) for block in part):
            if block != heading:  # overloads share one
                blocks.append(block)
            heading = block if block.startswith("#") else heading
        text = "\n\n".join(filter(None, blocks)) + "\n"
        return re.sub(r"\n```\n\n```(c|cpp)\n", "\n", text)  # declarations without a comment share a block


def items_of(compounds: list[Element]) -> Iterator[Element]:
    for compound in compounds:
        if compound.get("kind") in ("file", "namespace"):
            yield from public_members(compound)
        elif compound.get("kind") in ("class", "struct", "union") and compound.get("prot") == "public":
            yield compound


def pages(xml: pathlib.Path, include: pathlib.Path, configuration: str) -> dict[str, str]:
    """Returns the pages by file name. `configuration` is the page of the settings. Exits if a type has no comment."""
    index = ElementTree.parse(xml / "index.xml").findall("compound")
    compounds = [compound for entry in index for compound in ElementTree.parse(xml / f"{entry.get('refid')}.xml")
                 .findall("compounddef")]
    items = list({item.get("id"): item for item in items_of(compounds)}.values())
    made: dict[str, str] = {}
    faults: list[str] = []
    listed = []
    settings = dict(SETTING.findall(configuration))
    twins: dict[str, Entries] = {}
    methods: dict[str, str] = {}
    headers = (place(compound)[0] for compound in compounds if compound.get("kind") == "file")
    for name in sorted(headers, key=lambda one: (one.endswith(".h"), one)):  # C++ first, since C refers to it
        own = sorted((item for item in items if place(item)[0] == name), key=place)
        if not own:
            continue
        page = page_name(name)
        lines = (include / name).read_text().splitlines()
        made[page] = Header(name, lines, faults, settings, twins, methods).page(own)
        types = [item.findtext("compoundname", item.findtext("name", "")) for item in own
                 if item.get("kind") in ("class", "struct", "union", "enum")]
        shown = dict.fromkeys(re.sub(r"<.*", "", one.removeprefix(NAMESPACE)) for one in types)
        listed.append((name.endswith(".h"), f"| [{name}]({page}) | " + ", ".join(f"`{one}`" for one in shown) + " |"))
    if faults:
        raise SystemExit("\n".join(faults))
    made["README.md"] = "\n".join([
        "# API reference", "", NOTICE, "",
        "C++ programs include `bowline/bowline.hpp`, and `bowline/request.hpp` for requests; all names are in the",
        "namespace `bowline`. C programs include `bowline/bowline.h`, `bowline/topic.h` for topics,",
        "`bowline/topic_list.h` to list the topics of all nodes, and",
        "`bowline/journal.h` to read a journal. `./run docs` also writes this reference as HTML,",
        "with links and search, to `build-docs/html/`.", "",
        "A move takes over the other object, and an assignment first ends its target as the destructor does. A",
        "default-constructed handle refers to nothing, and is false. Handles are equal if they refer to the same thing",
        "of the same engine.", "",
        "Where a C type refers to a C++ type, 1 and 0 stand for true and false. Its field `size` is its `sizeof`, and",
        "the fields `reserved` are 0.", "",
        "| header | types |", "|---|---|", *(row for _, row in sorted(listed)), ""])
    return made
