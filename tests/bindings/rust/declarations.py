"""Translates the crate's sys.rs into C that compiles only if every field and function has the type of the headers."""

import re
import sys

TYPES = {"usize": "size_t", "u64": "uint64_t", "i64": "int64_t", "u32": "uint32_t", "c_int": "int", "c_char": "char",
         "c_void": "void", "f64": "double"}


def split(text: str) -> list[str]:
    """At the commas that are outside parentheses."""
    return [part.strip() for part in re.findall(r"(?:\([^)]*\)|[^,])+", text) if part.strip()]


def function_type(arguments: list[str], result: str) -> str:
    return f"__typeof__({c_type(result or 'c_void')} (*)({', '.join(map(c_type, arguments)) or 'void'}))"


def c_type(rust: str) -> str:
    if callback := re.fullmatch(r'unsafe extern "C" fn\((.*)\)(?: -> (\w+))?', rust):
        return function_type(split(callback[1]), callback[2])
    if pointer := re.fullmatch(r"\*(const|mut) (.*)", rust):
        return c_type(pointer[2]) + (" const*" if pointer[1] == "const" else "*")
    return TYPES.get(rust, rust)


def main() -> None:
    source = sys.stdin.read()
    structs = re.findall(r"pub struct (\w+) \{(.*?)\}", source, re.DOTALL)
    functions = re.findall(r"pub fn (\w+)\(([^;]*)\)\s*(?:-> ([^;]+))?;", source)
    assert structs and len(functions) == source.count("pub fn ") > 0
    for header in "bowline", "batch", "journal", "testing", "topic", "topic_list":
        print(f'#include "bowline/{header}.h"')
    print('#define SAME(value, type) _Static_assert(__builtin_types_compatible_p(__typeof__(value), type), #value);')
    for name, body in structs:
        fields = [field.removeprefix("pub ").split(": ", 1) for field in split(body)]
        print(f"struct rust_{name} {{", *(f"{c_type(rust)} {field};" for field, rust in fields), "};")
        print(f'_Static_assert(sizeof(struct rust_{name}) <= sizeof({name}), "{name}");')
        for field, rust in fields:
            print(f"SAME((({name}*)0)->{field}, {c_type(rust)})")
            print(f'_Static_assert(offsetof(struct rust_{name}, {field}) == offsetof({name}, {field}), "{field}");')
    for name, arguments, result in functions:
        print(f"SAME(&{name}, {function_type([it.split(': ', 1)[1] for it in split(arguments)], result)})")


if __name__ == "__main__":
    main()
