"""The C++ headers refuse another layout of the standard library. Usage: standard_library_test.py INCLUDE COMPILER..."""
import pathlib
import re
import subprocess
import sys

INCLUDE = pathlib.Path(sys.argv[1])
OTHER_LAYOUTS = {
    "#define _GLIBCXX_DEBUG": "use _GLIBCXX_ASSERTIONS instead",
    "#define _GLIBCXX_USE_CXX11_ABI 0": "compile without it",
    "#include <string>\n#undef __GLIBCXX__": "needs libstdc++",
}


def errors(first_lines, header):
    command = [*sys.argv[2:], "-std=c++20", "-E", "-o/dev/null", f"-I{INCLUDE}", "-xc++", "-"]
    program = f'{first_lines}\n#include "bowline/{header}"\n'
    done = subprocess.run(command, input=program, capture_output=True, text=True)
    assert (done.returncode == 0) == (done.stderr == ""), done.stderr
    return done.stderr


for layout, advice in OTHER_LAYOUTS.items():
    assert advice in errors(layout, "bowline.hpp"), layout
    assert errors(layout, "bowline.h") == "", layout
assert errors("#define _GLIBCXX_ASSERTIONS", "bowline.hpp") == ""

with_containers = [it.name for it in INCLUDE.glob("bowline/*.hpp")
                   if re.search(r"std::(string|vector|map)\b", it.read_text())]
assert "config.hpp" in with_containers
for name in with_containers:
    assert "_GLIBCXX_DEBUG changes" in errors("#define _GLIBCXX_DEBUG", name), name
