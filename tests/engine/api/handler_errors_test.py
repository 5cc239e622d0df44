"""What is no handler gives one error that says what a handler is. Usage: handler_errors_test.py INCLUDE COMPILER..."""
import subprocess
import sys

PROGRAM = """
#include "bowline/bowline.hpp"
using bowline::Event, bowline::Message;
template <> struct std::hash<bowline::Peer> {};  // a program may have its own
struct NoEvents { void on_message(const Message&); };
void use(bowline::Engine& engine, bowline::PeerGroup& group) {
    engine.poll([](auto& message) { (void)message.text(); });
    engine.poll([](Message&&) {});
    engine.poll([](auto message) { (void)message.text(); }, 10);
    group.poll([](auto&& message) { (void)message.text(); }, [](auto& event) { (void)event.name(); });

    engine.poll([](const Event&) {});
    engine.stop([](Message&) {});
    group.poll([](const Event&) {}, [](const Message&) {});
    engine.poll(NoEvents());
    engine.poll([](const Message&) {}, [](int) {});
}
"""

command = [*sys.argv[2:], "-std=c++20", "-fsyntax-only", "-I" + sys.argv[1], "-xc++", "-"]
said = subprocess.run(command, input=PROGRAM, capture_output=True, text=True, check=False).stderr
errors = [line for line in said.splitlines() if "error:" in line]
assert len(errors) == 5, said
assert sum("a handler must take `const bowline::Message&`" in line for line in errors) == 3, said
assert sum("on_event(), must take `const bowline::Event&`" in line for line in errors) == 2, said
