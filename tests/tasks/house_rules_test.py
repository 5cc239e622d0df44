"""Each rule of tools/tasks/house_rules.py reports a violation, and accepts similar code that keeps the rule."""

import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tools/tasks"))
import house_rules  # noqa: E402

FOLDERS = "control dataplane dataplane/dpdk dataplane/log dataplane/worker engine engine/api engine/transport"
PROJECT = {
    "docs/internals/CODE_MAP.md": " ".join(f"`{folder}/`" for folder in FOLDERS.split()),
    "os/pair.hpp": "",
    "python/bowline/__init__.py": "from ._a import A\n",
    "python/bowline/_a.py": "from ._b import B\n",
    "python/bowline/_b.py": "",
}


def violations_in(files):
    tree = house_rules.Tree({**PROJECT, **files})
    return "\n".join(violation for rule in house_rules.RULES for violation in rule(tree))


def violations(path, text):
    return violations_in({path: text})


def class_with(functions=1, fields=0):
    members = "    void f();\n" * functions + "    int a_ = 0;\n" * fields
    return "namespace bowline::os {\n\nclass A {\npublic:\n%s};\n\n}  // namespace bowline::os\n" % members


def function(lines, indent=""):
    text = ["void f(int a,", "       int b) {", *["    g();"] * (lines - 3), "}"]
    return "".join(f"{indent}{line}\n" for line in text)


class HouseRules(unittest.TestCase):
    def check_place(self, text, wrong, right, advice):
        self.assertIn(advice, violations(wrong, text))
        self.assertEqual(violations(right, text), "")

    def check_text(self, path, wrong, right, advice):
        self.assertIn(advice, violations(path, wrong))
        self.assertEqual(violations(path, right), "")

    def test_mutants_are_listed_and_used(self):
        listed = {"protocol/mutant_list.hpp": "    none,\n    r1_a,  ///< why\n"}
        used = {"control/a.hpp": 'bool a = mutated("r1_a");\n'}
        self.assertEqual(violations_in(listed | used), "")
        self.assertIn("control/a.hpp:1: add the mutant r1_a", violations_in(used))
        self.assertIn("no code has the mutant r1_a", violations_in(listed))
        self.check_place('#include "protocol/mutant_list.hpp"\n', "control/a.hpp", "tests/a.hpp", "as text")

    def test_only_codecs_read_the_words_of_a_frame(self):
        for text in ("f(frame.a);", "f(frame->b);", "f({.a = 1});", "word_in(frame, 3);"):
            self.check_place(text, "dataplane/a.hpp", "protocol/topics/feed_frames.hpp", "named fields")
        self.check_text("tools/a.cpp", "f(take_frame(rest)->a);", "f(link.a);", "named fields")
        self.check_text("dataplane/a.hpp", "f(frame.b);", "f(frame.bytes);", "named fields")

    def test_layer_includes_only_lower_layers(self):
        self.check_place('#include "sim/a.hpp"', "engine/a.cpp", "tools/a.cpp", "may include only")
        self.check_text("os/a.cpp", '#include "bowline/engine.hpp"', '#include "bowline/result.hpp"', "only")
        self.check_place('#include "dataplane/worker/a.hpp"', "dataplane/log/a.hpp", "dataplane/a.hpp", "independent")

    def test_what_is_specific_to_a_processor_has_one_place(self):
        for text in ("#include <arm_neon.h>", "auto a = __builtin_ia32_rdtsc();", "#ifdef __aarch64__"):
            self.check_place(text, "os/a.hpp", "processor/a.hpp", "portable version")

    def test_pure_code_has_no_clock_thread_or_system_call(self):
        for text in ("#include <thread>", "#include <unistd.h>", '#include "os/a.hpp"', "int a = rand();",
                     "auto now = std::chrono::steady_clock::now();"):
            self.check_place(text, "journal/a.cpp", "journal/posix_disk.cpp", "is pure")
        self.check_place("#include <openssl/evp.h>", "protocol/a.cpp", "protocol/security/a.cpp", "is pure")

    def test_comments_and_literals_are_not_code(self):
        self.check_text("protocol/a.cpp", "/*\n*/ f(1'000, '\"', rand(), \"\", 2'000);",
                        'f("\\" rand()", R"(" rand())");  // rand()', "protocol/a.cpp:2: uses rand")

    def test_worker_has_no_lock_and_no_virtual_function(self):
        self.check_place("std::mutex a;", "dataplane/worker/a.hpp", "control/a.hpp", "through a ring")
        self.check_place("virtual void f();", "dataplane/worker/a.hpp", "control/a.hpp", "no virtual calls")

    def test_few_files_use_the_state_of_the_engine(self):
        for text in ("EngineState& a;", '#include "engine/state.hpp"'):
            self.check_place(text, "engine/a.cpp", "engine/api/a.cpp", "only the parts")

    def test_engine_and_simulator_use_the_one_poll(self):
        self.check_place("manager.subscribing().feeds;", "engine/a.cpp", "sim/a.cpp", "topics/calls/")
        self.check_place("worker().receive(now);", "sim/a.cpp", "poll/a.hpp", "run the code in poll/")

    def test_dpdk_stays_in_its_folders(self):
        self.check_place("#include <rte_mbuf.h>", "dataplane/a.cpp", "dataplane/dpdk/a.cpp", "Port or Transport")
        self.check_place('#include "dataplane/dpdk/a.hpp"', "engine/a.cpp", "engine/transport/a.cpp", "Transport")
        self.check_place("#if RTE_VERSION", "dataplane/dpdk/a.cpp", "dataplane/dpdk/dpdk_version.hpp", "move this")

    def test_includes_start_at_the_root_with_the_own_header(self):
        self.check_text("os/a.cpp", '#include "pair.hpp"', '#include "os/pair.hpp"', "root")
        self.check_place('#include <map>\n#include "os/pair.hpp"', "os/pair.cpp", "os/a.cpp", "first")

    def test_expensive_templates_stay_out(self):
        self.check_text("tools/a.cpp", "fmt::join(a, b);", "fmt::format(a, b);", "all of fmt")
        self.check_text("engine/a.cpp", 'logger->info("{}", a);', 'logger->info(fmt::format("{}", a));', "format")
        self.check_place("#include <CLI/CLI.hpp>", "tools/a.cpp", "tools/cli/command_line.cpp", "through Command")

    def test_assertions_are_our_own(self):
        self.check_text("os/a.cpp", "assert(a);", "static_assert(a);", "BOWLINE_CHECK")

    def test_exemptions_from_lint_are_limited(self):
        for text in ("// NOLINT", "// NOLINT(check)", "// NOLINTNEXTLINE: why"):
            self.check_text("tests/a.cpp", text, "// NOLINTBEGIN(check): why\n// NOLINTEND(check)", "REASON")
        full = "a.py\n" * house_rules.UNCHECKED_PYTHON_MAX
        self.check_text("tools/tasks/python_unchecked.txt", full + "b.py\n", full, "only shrink")

    def test_files_and_functions_have_a_size_limit(self):
        self.check_text("os/a.cpp", "\n" * 901, "\n" * 900, "has 901 lines")
        self.check_text("os/a.cpp", function(121), function(120) * 2, "os/a.cpp:1: this function has 121 lines")
        in_class = "struct alignas(8) A {\n%s};\n"
        self.check_text("os/a.hpp", in_class % function(121, "    "), in_class % function(120, "    "), "121 lines")

    def test_class_has_at_most_50_member_functions_and_20_fields(self):
        self.check_text("os/a.hpp", class_with(51, 3), class_with(50, 3), "os::A has 51 member functions, 3 fields")
        self.check_text("os/a.cpp", class_with(1, 21), class_with(1, 20), "21 fields")

    def test_every_form_of_member_is_counted(self):
        text = """class A final : public B {
public:
    explicit A(Options options = {}) : at_{options.at}, b_(1) {}
    A& operator=(const A&) = delete;
    bool operator()(int a) const;
    template <bool kFast = false>
    [[nodiscard]] bool due() const {
        if (a() < b()) { c(); }
        return d();
    }
    struct Nested {
        void f();
        int a;
    };
    using Pair = std::pair<int, int>;
    friend void swap(A& a, A& b) {}

private:
    static_assert(sizeof(Nested) == 4);
    static constexpr int kMax = 1 << 4;
    alignas(64) std::function<void()> hook_;
    Time at_ = Time::never();
    std::map<int, int> b_{}, c_{};
};
"""
        sizes = {found.name: found.size for found in house_rules.classes({"os/a.hpp": text})}
        self.assertEqual(sizes, {"A": (3, 4, 0), "A::Nested": (1, 1, 0)})

    def test_class_has_at_most_two_source_files(self):
        source = "namespace bowline::%s {\n\nstd::string A::f() {\n}\n\n}  // namespace\n"
        files = {"os/a.hpp": class_with(), "os/b.cpp": source % "os", "os/c.cpp": source % "os"}
        self.assertIn("3 source files", violations_in({**files, "os/d.hpp": source % "os"}))
        self.assertEqual(violations_in({**files, "os/d.cpp": source % "other"}), "")

    def test_public_classes_and_plain_structs_have_no_size_limit(self):
        self.check_place(class_with(51), "os/a.hpp", "include/bowline/a.hpp", "51 member functions")
        self.check_text("os/a.hpp", class_with(1, 21), class_with(0, 21), "21 fields")

    def test_listed_class_may_only_shrink(self):
        def with_entry(text):
            return violations_in({"os/a.hpp": text, house_rules.LARGE_CLASSES: "# Why.\nos::A functions=60\n"})

        self.assertEqual(with_entry(class_with(60, 20)), "")
        self.assertIn("its limits are 60 member functions", with_entry(class_with(61)))
        self.assertIn("21 fields", with_entry(class_with(60, 21)))
        self.assertIn("change its line to `os::A functions=59`", with_entry(class_with(59)))
        self.assertIn("remove its line", with_entry(class_with(50)))
        self.assertIn("there is no class os::A", with_entry(""))

    def test_folders_and_scenarios_are_described(self):
        self.check_place("", "engine/new/a.cpp", "engine/api/a.cpp", "`engine/new/`")
        self.check_text("tests/scenarios/a.scn", "node a", "# Why.\nnode a", "what this scenario guards")

    def test_checks_that_pass_on_nothing(self):
        path = "tests/e2e/a.sh"
        self.check_text(path, "! grep -q a file || fail", "lacks file a || fail", "use lacks")
        self.check_text(path, "! ldd a | grep b || fail", "ldd a | lacks - b || fail", "use lacks")
        self.check_text(path, "[[ ! -s a ]] || fail", "is_empty a || fail", "use is_empty")
        self.check_text(path, "! says a b\nstep c\n", "! says a b || fail\nf() {\n    ! says a b\n}\n", "add || fail")
        self.check_text(path, "python3 -m unittest discover", "python3 strict_unittest.py discover", "strict_unittest")
        self.check_text("tests/meson.build", "[files('a.py'), '-k', 'b']",
                        "[files('strict_unittest.py', 'a.py'), '-k', 'b']", "-k matches nothing")

    def test_skips_have_reasons_and_rights_are_tried(self):
        self.check_text("tests/a.cpp", "GTEST_SKIP();", "GTEST_SKIP() << why;", "give the reason")
        self.check_text("tests/a.py", "self.skipTest(why)", "leave_out(self, why)", "left_out.py")
        self.check_text("tests/a.sh", "exit 77", "echo left out: why; exit 77", "the reason first")
        self.check_text("tests/a.sh", "((EUID == 0))", "may mounts", "rights.py")
        self.check_text("tests/a.py", "os.geteuid() != 0", "name(os.geteuid())", "rights.py")

    def test_every_form_of_import_can_close_a_cycle(self):
        for text in ("from ._a import A", "from . import _a", "import bowline._a", "from bowline import A",
                     "import bowline", "if TYPE_CHECKING:\n  from ._a import A", "def f():\n  from ._a import A"):
            self.check_text("python/bowline/_b.py", text, "from other import _a", "_a imports _b")

    def test_script_fails_on_a_violation(self):
        with tempfile.TemporaryDirectory() as root:
            pathlib.Path(root, "os").mkdir()
            for text, status in (("", 0), ("assert(a);", 1)):
                pathlib.Path(root, "os/a.cpp").write_text(text)
                done = subprocess.run([sys.executable, house_rules.__file__], cwd=root, capture_output=True, text=True)
                self.assertEqual((done.returncode, done.stdout.count("os/a.cpp:1:")), (status, status), done.stderr)


if __name__ == "__main__":
    unittest.main()
