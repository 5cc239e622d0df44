"""Runs the C++, C, Python and Rust examples beside a slow reader, and beside nodes that come and go.

Each is built from a copy in which the host group is a folder of the test. BOWLINE_LIBRARY is the shared library.
rust/tokio.sh runs the example for Tokio.
"""

import collections
import contextlib
import functools
import itertools
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
os.environ.update(PYTHONPATH=str(ROOT / "python"), PYTHONDONTWRITEBYTECODE="1")
sys.dont_write_bytecode = True
sys.path.append(os.environ["PYTHONPATH"])
import bowline  # noqa: E402

LIBRARY = pathlib.Path(os.environ["BOWLINE_LIBRARY"]).resolve()
LINK = [str(LIBRARY), f"-Wl,-rpath,{LIBRARY.parent}"]
BUILT = tempfile.TemporaryDirectory()
unittest.addModuleCleanup(BUILT.cleanup)
GROUP = "host:./group"
PATIENCE = 120
LINES = "".join(f"{number}\n" for number in range(20_000))
RUSTC = "rustc", "--edition", "2024"


def copy_of(name):
    text = re.sub(r'"host(:[a-z]+)?"', f'"{GROUP}"', (ROOT / name).read_text())
    copy = pathlib.Path(BUILT.name, name.replace("/", "_"))
    for_rust = '.set("control_socket", "none")?.set("suspect_after", "30s")?'  # those run beside other tests
    copy.write_text(text.replace('.set("device"', for_rust + '.set("device"'))
    return copy


@functools.cache
def crate():
    rlib = f"{BUILT.name}/libbowline.rlib"
    subprocess.run([*RUSTC, "--crate-type=rlib", "--crate-name=bowline", ROOT / "rust/src/lib.rs", "-o", rlib],
                   check=True)
    return rlib


@functools.cache
def program(*names):
    """The command for the program with these sources."""
    sources = [*map(copy_of, names)]
    made, suffix = f"{sources[0]}.program", sources[0].suffix
    if suffix == ".py":
        return sys.executable, sources[0]
    if suffix == ".rs":
        command = [*RUSTC, *sources, f"--extern=bowline={crate()}", *(f"-Clink-arg={it}" for it in LINK)]
    else:
        compiler = ["gcc"] if suffix == ".c" else ["g++", "-std=c++20"]
        command = [*compiler, f"-I{ROOT}/include", f"-I{(ROOT / names[0]).parent}", *sources, *LINK]
    subprocess.run([*command, "-o", made], check=True)
    return made,


class Case(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder, self.running, self.visits = pathlib.Path(folder.name), {}, itertools.count()
        for name in "desk", "exchange":
            text = f'name = "{name}"\ndevice = "{GROUP}"\ncontrol_socket = "none"\nwindow = 8\nsend_queue = 8\n'
            (self.folder / f"{name}.toml").write_text(text)

    def node(self, name):
        return bowline.Engine(name=name, device=f"host:{self.folder}/group", control_socket="none", log_level="error",
                              suspect_after="30s")

    def start(self, name, *command, text=""):
        """`name` is that of its node."""
        base = self.folder / name
        base.write_text(text)
        with open(base) as source, open(f"{base}.out", "w") as out, open(f"{base}.err", "w") as err:
            self.running[name] = process = subprocess.Popen(command, cwd=self.folder, stdin=source, stdout=out,
                                                            stderr=err)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

    def kill(self, name):
        process = self.running.pop(name)
        self.assertIsNone(process.poll(), self.output(name, "err"))
        process.kill()
        process.wait()

    def output(self, name, stream="out"):
        return (self.folder / f"{name}.{stream}").read_text()

    def until(self, is_done, step):
        deadline = time.monotonic() + PATIENCE
        while not is_done():
            for name, process in self.running.items():
                self.assertFalse(process.poll(), f"{name}: {self.output(name, 'err')[-2000:]}")
            self.assertLess(time.monotonic(), deadline)
            step()

    def visit(self, name, sends=False, reads=None):
        """A node meets that one, and leaves. It may send it a message, or subscribe to its topic."""
        process, items = self.running[name], []
        with self.node(f"visitor-{next(self.visits) % 4}") as visitor:
            peer = visitor.peer(name)
            if reads:
                visitor.subscribe(reads)
            awaited = bowline.EventKind.TOPIC_STARTED if reads else bowline.EventKind.PEER_UP
            self.until(lambda: process.poll() is not None or any(it[:2] == (peer, awaited) for it in items),
                       lambda: items.extend(visitor.poll(0.01)))
            if sends:
                with contextlib.suppress(bowline.Excluded):
                    peer.send(b"cheap")

    def disturb(self, slow, is_done, sends=False):
        """Keeps pausing the node `slow`, and visiting it."""
        def step():
            self.running[slow].send_signal(signal.SIGSTOP)
            time.sleep(0.1)
            self.running[slow].send_signal(signal.SIGCONT)
            self.visit(slow, sends)

        self.until(is_done, step)

    def finish(self, *names, slow, sends=False):
        self.disturb(slow, lambda: all(self.running[it].poll() == 0 for it in names), sends)

    def check_greeting(self, source):
        self.start("a", *program(source), "a")
        self.visit("a")
        self.start("b", *program(source), "b")
        self.finish("a", "b", slow="a")
        self.assertIn("hello from b", self.output("a"))
        self.assertIn("hello from a", self.output("b"))

    def check_orders(self, exchange, desk, booked=LINES):
        self.start("exchange", *exchange, "exchange")
        self.visit("exchange")
        self.start("desk", *desk, text=LINES)
        self.finish("desk", slow="exchange")
        self.assertTrue(self.output("exchange") == booked)
        self.kill("exchange")

    def ask(self, name, server, client):
        self.start(name, *server)
        self.visit(name, sends=True)
        self.start("client", *client)
        self.finish("client", slow=name, sends=True)
        self.kill(name)
        return self.output("client")


class Rust(Case):
    def test_orders(self):
        self.check_orders(*[program("rust/examples/orders.rs")] * 2)

    def test_quotes(self):
        quotes = program("rust/examples/quotes.rs")
        self.assertEqual(self.ask("quotes", quotes, [*quotes, *["ACME"] * 500]), "ACME 101.25\n" * 500)

    def test_prices(self):
        prices = program("rust/examples/prices.rs")
        self.start("feed", *prices, "feed", text=LINES)
        self.visit("feed", reads="prices.acme")
        self.start("screen", *prices, "screen")
        self.finish("feed", "screen", slow="screen", sends=True)
        self.assertTrue(self.output("screen") == LINES)

        self.start("screen", *prices, "screen")
        with self.node("feed") as feed:  # which stops without closing its topic
            topic = feed.publish("prices.acme", hold_for_all=True)
            topic.wait_for_subscribers(1, PATIENCE)
            self.visit("screen", sends=True)
            topic.send_all(LINES.encode().split())
            feed.stop(PATIENCE)
        self.finish("screen", slow="screen")
        self.assertTrue(self.output("screen") == LINES)

    def test_order_flow(self):
        flow, totals = program("rust/examples/order_flow.rs"), collections.Counter()

        def trade(gateway, count, slow):
            orders, reports = [(f"S{it % 7}", it % 11 - 4) for it in range(count)], ""
            for number, (symbol, quantity) in enumerate(orders, 1):
                totals[symbol] += quantity
                reports += f"{number} {symbol} {totals[symbol]}\n"
            self.start(gateway, *flow, gateway, text="".join("%s %d\n" % it for it in orders) + "nonsense\n")
            self.finish(gateway, slow=slow, sends=True)
            self.assertTrue(self.output(gateway) == f"{reports}{count + 1} refused\n", self.output(gateway)[-500:])

        for name in "primary", "standby":
            self.start(name, *flow, name)
        trade("first", 5000, slow="standby")
        self.until(lambda: [*self.folder.glob("primary.journal/*/snapshot.*.*")], lambda: time.sleep(0.01))
        for name in "primary", "standby":
            self.kill(name)
        for name in "primary", "standby":
            self.start(name, *flow, name)
        trade("second", 500, slow="second")
        self.until(lambda: self.output("primary"), lambda: time.sleep(0.01))
        self.assertRegex(self.output("primary"), r"starting at order \d001")


class Python(Case):
    def test_hello(self):
        self.check_greeting("examples/python/hello.py")

    def test_orders(self):
        self.check_orders(program("examples/tutorial/exchange.py"), program("examples/tutorial/desk.py"))

    def test_prices(self):
        prices = program("examples/python/prices.py")
        self.assertEqual(self.ask("prices", prices, [*prices, *["ACME"] * 500]), "ACME 101.25\n" * 500)

    def test_topic(self):
        self.start("screen", *program("examples/tutorial/screen.py"))
        self.visit("screen", sends=True)
        self.start("feed", *program("examples/tutorial/feed.py"), text=LINES + "CLOSE\n")
        self.finish("feed", "screen", slow="screen", sends=True)
        self.assertTrue(re.sub(".*: ", "", self.output("screen")) == LINES)

    def test_journal(self):
        self.start("exchange", *program("examples/tutorial/journal_exchange.py"))
        self.start("desk", *program("examples/tutorial/journal_desk.py"), text=LINES + "CLOSE\n")
        self.finish("exchange", slow="exchange", sends=True)
        self.assertTrue(self.output("exchange") == LINES + "CLOSE\n")

    def test_desk(self):
        for name in "feed", "gateway", "strategy-1":
            (self.folder / f"{name}.toml").write_text(f'device = "{GROUP}"\njournal = "{name}.journal"\n')
            self.start(name, *program("examples/desk/programs.py"), f"{name}.toml", name)
        for count, slow in (3, "gateway"), (6, "strategy-1"):
            self.disturb(slow, lambda: self.output("strategy-1").count("filled: strategy-1") >= count, sends=True)


class Cpp(Case):
    def test_hello(self):
        self.check_greeting("examples/hello.cpp")

    def test_hello_in_c(self):
        self.check_greeting("examples/c/hello.c")

    def test_greet(self):
        self.start("a", *program("examples/greet.cpp"))
        self.visit("a")
        self.start("b", *program("examples/python/hello.py"), "b")
        self.finish("a", "b", slow="a")
        self.assertEqual(self.output("a"), "b replied: hello from b\n")

    def test_requests(self):
        both = program("examples/request_reply.cpp")
        self.assertIn("10000 requests answered", self.ask("server", [*both, "server"], [*both, "client"]))

    def test_tutorial(self):
        for step in 1, 2, 3, 4:
            both = program(f"examples/tutorial/step{step}.cpp", "examples/tutorial/main.cpp")
            self.check_orders(both, both, LINES if step > 1 else "hello\n")

    def test_trader_queues_only_so_many_orders(self):
        both = program("examples/tutorial/step5.cpp", "examples/tutorial/main.cpp")
        self.start("desk", *both)
        self.visit("desk", sends=True)
        self.start("feed", *program("examples/tutorial/feed.py"), text="cheap\n" * 20_000 + "CLOSE\n")
        self.finish("feed", slow="desk", sends=True)
        self.start("exchange", *both, "exchange")
        self.finish("desk", slow="exchange")
        skipped = self.output("desk", "err").count("the exchange is behind")
        self.assertTrue(skipped and self.output("exchange") == "BUY prices.acme\n" * (20_000 - skipped))

    def test_order_gateway(self):
        both = program("examples/order_gateway.cpp")
        self.start("exchange", *both, "exchange", "book.out")
        self.visit("exchange", sends=True)
        self.start("gateway", *both, "gateway", "5000")
        self.finish("gateway", slow="exchange", sends=True)
        self.assertTrue([it.split()[0] for it in self.output("book").splitlines()] == LINES.split()[1:5001])

    def test_matching_engine(self):
        for name in "primary", "standby", "trader":
            self.start(name, *program("examples/matching_engine.cpp"), name)
        for count, slow in (50, "standby"), (200, "trader"):
            self.visit(slow, sends=True)
            self.disturb(slow, lambda: self.output("trader").count("accepted") >= count, sends=True)
        self.running["trader"].terminate()
        self.finish("trader", slow="trader", sends=True)

    def test_market_data(self):
        market = program(*(f"examples/market_data/{it.name}" for it in ROOT.glob("examples/market_data/*.cpp")))
        subprocess.run([*market, "generate", self.folder / "day", "20000"], check=True)
        self.start("strategy", *market, "strategy", "AAPL", GROUP)
        self.visit("strategy", sends=True)
        self.start("screen", *market, "screen", GROUP)
        self.start("feed", *market, "feed", "day", "2", "0", GROUP)
        self.finish("feed", "screen", "strategy", slow="strategy", sends=True)
        self.assertIn("\n4 messages about the whole market", self.output("strategy"))

    def test_poll_loop_joins_no_part_of_a_line_to_another(self):
        self.start("a", *program("examples/poll_loop.cpp"), "a", "socket")
        self.visit("a")
        line = b"x" * 60_000 + b"\n"
        with socket.socket(socket.AF_UNIX) as client, self.node("b") as b:
            client.settimeout(PATIENCE)
            client.connect(str(self.folder / "socket"))
            client.sendall(b"here\n")
            self.until(lambda: any(isinstance(it, bowline.Message) for it in b.poll(0.1)), lambda: None)
            self.visit("a", sends=True)
            heard = b""
            for _ in range(3):
                b.peer("a").send_all([line] * 20, PATIENCE)
                b.peer("a").flush(PATIENCE)
                heard += client.recv(1 << 22)
        self.assertEqual({len(it) + 1 for it in heard.split(b"\n")[:-1]}, {len(line)})


if __name__ == "__main__":
    unittest.main()
