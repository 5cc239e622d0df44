"""`./run docs` and its check, with the real Doxygen, on a tiny project."""

import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
HEADER = """\
namespace bowline {
namespace detail {
struct Hidden {};
}
/// Holds a<b.
class Box {
public:
    /// How full.
    enum class Fill {
        empty,  ///< nothing | little
        full,
    };
    int size = 4;  ///< in `bytes`
    /// Puts one in.
    ///
    /// Thread: any.
    template <typename T>
    [[nodiscard]] bool put(T thing, T more = {}) const { return thing == more; }

private:
    friend struct detail::Hidden;
    int secret_;
};
}
"""
PAGE = """\
# bowline/box.hpp

<!-- Generated from the headers by `./run docs`. -->

## `Box`

Holds a\\<b.

| field | meaning |
|---|---|
| `int size = 4` | in `bytes` |

### `Box::Fill`

How full.

| value | meaning |
|---|---|
| `empty` | nothing \\| little |
| `full` |  |

### `Box::put`

```cpp
template <typename T>
bool put(T thing, T more = {}) const;
```

Puts one in.

Thread: any.
"""
SETTINGS = """\
| `mode` | `inline` | inline or dedicated | Who works. |
| `mtu` | `1500` | auto or a size | The largest packet. |
| `give_up` | `1min` | a duration | When to give up. 0: never. |
"""
CONFIG = """\
namespace bowline {
/// The settings:
///
/// - one,
///   and
/// - another.
struct Config {
    /// Who works.
    enum class Mode {
        inline_,  ///< the caller
        dedicated,
    };
    Mode mode = Mode::inline_;  ///< who works
    int mtu = 1500;             ///< 0: "auto"
    long give_up_ns = 60;       ///< 0: never
    int other = 0;              ///< no setting
    /// `give_up_ns` as a duration.
    long give_up() const;
    /// Sets `give_up_ns`.
    void set_give_up(long value);
    /// Loads it.
    void load(int file);
    /// An overload for text.
    void load(const char* text);
};
}
"""
STATUS = """\
/// A status.
struct %s {
    int up;     ///< %s
    int sent;   ///< the last message
    int lost;   ///< those that are lost
    int limit;  ///< %s
};
"""


class GenerateDocs(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.root)
        for name in ("README.md", "bench/report.json", "docs/reference/PERFORMANCE.md", "docs/reference/METRICS.md",
                     "docs/operate/TUNING.md", "tests/bench/costs.json", "tests/bench/counts.json",
                     "tools/tasks/Doxyfile"):
            self.write(name, (ROOT / name).read_text())
        self.write("include/bowline/box.hpp", HEADER)
        self.write("examples/greet.cpp", "int greet;\n")
        self.write("examples/tutorial/a.cpp", "int a;\n")
        self.write("docs/learn/TUTORIAL.md", "```cpp a.cpp\n```\n")
        self.write("docs/learn/JAVA.md", "")
        self.write("docs/learn/TESTING_YOUR_PROGRAM.md", "")
        self.write("docs/reference/CONFIGURATION.md", SETTINGS)
        self.generate(0)

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def read(self, name):
        return (self.root / name).read_text()

    def generate(self, status, *arguments):
        done = subprocess.run([sys.executable, ROOT / "tools/tasks/generate_docs.py", *arguments], cwd=self.root,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def test_pages_quote_what_is_public_and_the_listings(self):
        self.assertEqual(self.read("docs/reference/api/box_hpp.md"), PAGE)
        self.assertEqual(self.read("docs/learn/TUTORIAL.md"), "```cpp a.cpp\nint a;\n```\n")
        self.assertIn("```cpp examples/greet.cpp\nint greet;\n```\n", self.read("README.md"))
        self.assertEqual(self.generate(0, "--check"), "")

    def test_the_check_names_each_page_that_differs_and_changes_none(self):
        self.write("README.md", self.read("README.md").replace("Baseline's median", "Best median"))
        self.write("include/bowline/box.hpp", HEADER.replace("= 4", "= 5"))
        self.write("examples/tutorial/a.cpp", "int b;\n")
        self.write("docs/reference/api/gone.md", "")
        self.assertEqual([line.split()[0] for line in self.generate(1, "--check").splitlines()],
                         ["README.md", "docs/reference/api/box_hpp.md",
                          "docs/learn/TUTORIAL.md", "docs/reference/api/gone.md"])
        self.assertEqual(self.read("docs/reference/api/box_hpp.md"), PAGE)

    def test_what_the_page_of_the_settings_explains_is_only_listed(self):
        self.write("include/bowline/config.hpp", CONFIG)
        self.generate(0)
        page = self.read("docs/reference/api/config_hpp.md")
        for part in ("The settings:\n\n- one, and\n- another.\n",
                     "Mode mode = Mode::inline_;\nint mtu = 1500;\nlong give_up_ns = 60;\nint other = 0;\n",
                     '|---|---|\n| `mtu` | 0: "auto" |\n| `other` | no setting |\n\n',
                     "| `Mode` | `inline_`, `dedicated` |",
                     "long give_up() const;\nvoid set_give_up(long value);\n", "of each of these: `give_up`.",
                     "void load(int file);\nvoid load(const char* text);\n```\n\nLoads it.\n"):
            self.assertIn(part, page)

    def test_a_c_type_explains_only_what_its_twin_does_not(self):
        self.write("include/bowline/status.hpp", STATUS % ("Status", "Whether it responds now.", "the limit"))
        self.write("include/bowline/status.h", STATUS % ("bowline_status", "1 if it responds", "the limit; 0: 16"))
        self.generate(0)
        self.assertIn("int up;\nint sent;\nint lost;\nint limit;\n```\n\nThese fields mean the same as in "
                      "[`Status`](status_hpp.md#status), except:\n\n"
                      "| field | meaning |\n|---|---|\n| `limit` | the limit; 0: 16 |\n",
                      self.read("docs/reference/api/status_h.md"))

    def test_a_warning_of_doxygens_fails(self):
        self.write("include/bowline/box.hpp", HEADER.replace("Thread: any.", "@param absent no such"))
        self.assertIn("warnings are errors", self.generate(1, "--check"))

    def test_a_type_without_a_comment_fails(self):
        self.write("include/bowline/box.hpp", HEADER.replace("/// Holds a<b.\n", ""))
        self.assertIn("include/bowline/box.hpp:5: Box has no comment", self.generate(1, "--check"))

    def test_the_journal_and_the_rest_replace_only_their_own_rows(self):
        page = "docs/reference/PERFORMANCE.md"
        report, readme = json.loads(self.read("bench/report.json")), self.read("README.md")
        rest = self.read(page).partition("## Results")[2].partition("generated: journal")[0]
        pairs = [{"engine": own, "raw": 1e5} for own in (1.1e5, 1.2e5, 1.2e5, 1.3e5, 9e5)]
        journal = {"when": "2001-02-03 04:05:06 UTC", "machine": report["machine"], "build": report["build"],
                   "file_system": "XFS", "cases": [{"name": "journal x", "against": "y", "unit": "ns", "pairs": pairs}]}
        self.write("journal.json", json.dumps({**report, "when": "never", "results": [], "journal": journal}))
        self.write("rest.json", json.dumps({**report, "journal": None}))
        for name in ("journal.json", "rest.json"):
            self.generate(0, "--report", name)
            self.assertIn("`bench/figures.sh journal`: 2001-02-03, machine", self.read(page))
            self.assertIn("| x | 120 µs | 100 µs | 1.2 (1.2–1.3) |", self.read(page))
            self.assertIn(rest, self.read(page))
            self.assertEqual(self.read("README.md"), readme)

    def test_goodput_and_the_rest_replace_only_their_own_rows(self):
        page = "docs/reference/PERFORMANCE.md"
        report = json.loads(self.read("bench/report.json"))
        readme = self.read("README.md")
        others = [line for line in self.read(page).splitlines() if line.startswith(("| memif round", "| replay"))]
        rate = {"msgs_per_s": {"median": 777, "min": 1, "max": 999}}
        case = {"name": "lossy", "medium": "bridge", "loss_percent": 1, "cores": "near", "class_pairs": 5, "raw": rate,
                "engine": rate, "ratios": {}, "peers": []}
        goodput = {"when": "2001-02-03 04:05:06 UTC", "machine": report["machine"], "build": report["build"],
                   "sample_ms": 10, "results": [case]}
        nothing = {"journal": None, "goodput": None, "comparison": None}
        self.write("goodput.json", json.dumps({**report, **nothing, "results": [], "goodput": goodput}))
        self.write("rest.json", json.dumps({**report, **nothing}))
        for name in ("goodput.json", "rest.json"):
            self.generate(0, "--report", name)
            self.assertIn("| unicast | 780 /s |", self.read(page))
            self.assertEqual(self.read("README.md"), readme)
            self.assertLessEqual(set(others), set(self.read(page).splitlines()))

    def test_the_metrics_are_those_of_the_sources(self):
        self.write("engine/metrics.cpp", 'M{"bowline_b_total", "Bees " "seen.",\n MetricType::Counter};\n'
                                         '{.name = "bowline_a", .help = "Ants.", .type = MetricType::Gauge}')
        self.generate(0)
        self.assertIn("|---|\n| `bowline_a` | gauge | Ants. |\n| `bowline_b_total` | counter | Bees seen. |\n\n",
                      self.read("docs/reference/METRICS.md"))

    def test_the_costs_are_those_of_the_table(self):
        rows = [{"name": "a", "description": "Plain"},
                {"name": "a+b", "description": "Bees", "baseline": "a"}]
        self.write("tests/bench/counts.json", json.dumps({"costs": {"a": 800, "a+b": 1200}}))
        self.write("tests/bench/costs.json", json.dumps([{"counted": "A reply:", "rows": rows}]))
        self.generate(0)
        self.assertIn("| Plain | 800 |  |\n| Bees | 1,200 | 1.50 |\n\n<!-- End", self.read("docs/operate/TUNING.md"))

    def test_a_metric_that_cannot_be_read_fails(self):
        self.write("engine/metrics.cpp", 'M{"bowline_a", kHelp, MetricType::Gauge};')
        self.assertIn("expected a help text and a MetricType after bowline_a", self.generate(1, "--check"))

    def test_a_file_that_is_no_report_is_refused(self):
        self.assertIn("README.md: expected the report.json", self.generate(1, "--report", "README.md"))


if __name__ == "__main__":
    unittest.main()
