"""Runs the command lines of the released version and collects what a script could read of their output."""

import json
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
from free_port import free_port  # noqa: E402
from timing import let_idle_nodes_sleep_longer  # noqa: E402

RELEASES = pathlib.Path(__file__).parent
QUESTIONS = ("peers", "connections", "view", "counters", "timings", "events")
ORDERS = ("rotate b", "close b", "forget b", "exclude b", "install-view b", "counters --reset", "stop")
PATIENT = ("-o", "suspect_after=20s")


def run(command, text=""):
    done = subprocess.run(command, input=text, capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 0, f"{command} ended with {done.returncode}: {done.stderr}"
    return done.stdout + "\n" + done.stderr


def objects(text):
    return [json.loads(line) for line in text.splitlines() if line.startswith("{")]


def until(what, condition):
    deadline = time.monotonic() + 30
    while not condition():
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(0.02)


def await_listener(path):
    """The socket's file exists before the node listens."""
    with socket.socket(socket.AF_UNIX) as client:
        until("the control socket", lambda: client.connect_ex(str(path)) == 0)


def answer_to(path, request):
    with socket.socket(socket.AF_UNIX) as client:
        client.connect(str(path))
        client.sendall(request.encode() + b"\n")
        return json.loads(client.makefile().readline())


class Pair:
    """Nodes a and b on a memif in a folder of their own. `programs` has the command of each."""

    def __init__(self, programs):
        self.programs = programs
        self.folder = tempfile.TemporaryDirectory(prefix="bowline-released.")
        self.started = []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for process in self.started:
            process.kill()
            process.wait()
        self.folder.cleanup()

    def path(self, name):
        return pathlib.Path(self.folder.name, name)

    def command(self, node, line, *files):
        address, peer = ("10.0.0.1/24", "b=10.0.0.2") if node == "a" else ("10.0.0.2/24", "a=10.0.0.1")
        subcommand, *options = line.split()
        return [self.programs[node], subcommand, *files, *options, "--name", node, "--address", address, "--peer", peer,
                "--device", f"memif:{self.path('memif')}", "-o", f"control_socket={self.path(node + '.sock')}", *PATIENT,
                "-o", "hugepages=off"]

    def start(self, node, line, *files):
        self.started.append(subprocess.Popen(self.command(node, line, *files), stdin=subprocess.DEVNULL,
                                             stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
        return self.started[-1]

    def operate(self, line, *files):
        """Runs an operator's command, of b's version, on node a."""
        subcommand, *options = line.split()
        return run([self.programs["b"], subcommand, *files, "--socket", self.path("a.sock"), *options])


def finish(process, stop=False):
    if stop:
        process.send_signal(signal.SIGTERM)
    out, err = process.communicate(timeout=30)
    assert process.returncode == 0, f"{process.args} ended with {process.returncode}: {err}"
    return out + "\n" + err


def traffic(programs, shapes, exact):
    for server, client in (("echo", "ping b --count 200 --size 1KiB --rate 10000"), ("sink", "flood b --count 1000")):
        with Pair(programs) as pair:
            process = pair.start("b", server + " --json")
            shapes[client] = objects(run(pair.command("a", client + " --json")))[-1]
            shapes[server] = objects(finish(process, stop=True))[-1]
    with Pair(programs) as pair:
        process = pair.start("b", "cat --from a --json --timeout 1min")
        shapes["cat --to"] = objects(run(pair.command("a", "cat --to b --lines --json"), "one\ntwo\n"))[-1]
        output = finish(process)
        shapes["cat --from"] = objects(output)[-1]
        exact["cat"] = output[:8]
    for capture in sorted(RELEASES.glob("*/captures/*.pcapng")):
        with Pair(programs) as pair:
            process = pair.start("b", "record --from a --json", pair.path("out.pcapng"))
            shapes["replay"] = objects(run(pair.command("a", "replay --to b --speed max --json", capture)))[-1]
            shapes["record"] = objects(finish(process))[-1]
            exact[capture.name] = [shapes["record"]["messages"], shapes["record"]["bytes"]]


def operating(programs, shapes, names):
    with Pair(programs) as pair:
        node = pair.start("a", "node --json -o views=external")
        await_listener(pair.path("a.sock"))
        pair.operate("ctl install-view b")
        pair.start("b", "node")
        until("b to be up", lambda: answer_to(pair.path("a.sock"), '{"command":"peers"}')["peers"][0]["up"])
        for question in QUESTIONS:
            shapes["ctl " + question] = objects(pair.operate("ctl --json " + question))[0]
        names["columns of ctl peers"] = pair.operate("ctl peers").splitlines()[0].split()
        shapes["stat"] = objects(pair.operate("stat --once --json --interval 100ms"))[0]
        shapes["capture"] = objects(pair.operate("capture --time 100ms --json", pair.path("a.pcapng")))[0]
        for request in ('{"command":"view"}', '{"command":"rotate","peer":"nobody"}'):
            shapes[request] = answer_to(pair.path("a.sock"), request)
        for order in ORDERS:
            shapes["ctl " + order] = objects(pair.operate("ctl --json " + order))[0]
        for event in objects(finish(node)):
            shapes.setdefault("node " + event["event"], event)


def metrics_at(address):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{address}/metrics", timeout=30) as page:
        return sorted(re.findall(r"^# TYPE (bowline_\w+ \w+)", page.read().decode(), re.MULTILINE))


def secured(programs, shapes, names, exact):
    """Two sealed nodes with the key files of 0.2.0, which git cannot keep closed to others."""
    with Pair(programs) as pair:
        for name in ("a.key", "b.key", "all.keys", "sealed.log"):
            shutil.copyfile(RELEASES / "0.2.0" / "keys" / name, pair.path(name))
            pair.path(name).chmod(0o600)
        exact["key show"] = run([programs["a"], "key", "show", pair.path("a.key"), "--name", "a"])
        exact["key new"] = re.sub("[0-9a-f]", "x", run([programs["a"], "key", "new", pair.path("z.key"), "--name", "z"]))
        exact["a new key file"] = re.sub("[0-9a-f]", "x", pair.path("z.key").read_text())
        keys = {node: f"-o key={pair.path(node + '.key')} -o public_keys_file={pair.path('all.keys')}" for node in "ab"}
        metrics = f"127.0.0.1:{free_port()}"
        node = pair.start("a", f"node --json {keys['a']} -o key_log={pair.path('sealed.log')} -o metrics={metrics}")
        await_listener(pair.path("a.sock"))
        pair.start("b", "node " + keys["b"])
        until("b to be up", lambda: answer_to(pair.path("a.sock"), '{"command":"peers"}')["peers"][0]["up"])
        peers = shapes["sealed ctl peers"] = objects(pair.operate("ctl --json peers"))[0]
        exact["a proved peer"] = [peers["peers"][0][field] for field in ("proved", "public_key")]
        for line in ("members", "counters", "rekey b"):
            shapes["sealed ctl " + line] = objects(pair.operate("ctl --json " + line))[0]
        names["columns of ctl members"] = next(line.split() for line in pair.operate("ctl members").splitlines()
                                               if line.startswith("NODE"))
        shapes["sealed capture"] = objects(pair.operate(f"capture --count 1 --json --key-log {pair.path('sealed.log')}",
                                                        pair.path("a.pcapng")))[0]
        names["metrics"] = metrics_at(metrics)
        finish(node, stop=True)


def sharing(bowline, shapes):
    with Pair({}) as pair:
        share = subprocess.Popen([bowline, "share", "--device", "null", "--host", pair.path("group"), "--sleep-after", "1ms",
                                  "--json"], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        pair.started.append(share)
        shapes["share started"] = next(event for event in map(json.loads, share.stdout) if event["event"] == "started")
        shapes["share stopped"] = objects(finish(share, stop=True))[-1]


def topics(bowline, shapes, names, exact):
    with Pair({}) as pair:
        def node(name, line):
            return [bowline, *line.split(), "--json", "--name", name, "--device", f"host:{pair.path('group')}", *PATIENT,
                    "-o", "journal_segment_bytes=64KiB", "-o", f"control_socket={pair.path(name + '.sock')}"]

        def start(name, line):
            pair.started.append(subprocess.Popen(node(name, line), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                                 stderr=subprocess.PIPE, text=True))
            await_listener(pair.path(name + ".sock"))
            return pair.started[-1]

        def ask(name, line):
            subcommand, *options = line.split()
            return objects(run([bowline, subcommand, "--socket", pair.path(name + ".sock"), "--json", *options]))[0]

        def note(command, output, *events):
            for line in objects(output):
                if line.get("event") in (None, *events):
                    shapes[f"{command} {line.get('event', 'summary')}"] = line

        journal, metrics = pair.path("journal"), f"127.0.0.1:{free_port()}"
        pub = start("a", f"pub t --lines --keyed --hold-for b --deliver synced -o journal={journal} -o metrics={metrics}")
        sub = start("b", "sub t --lines --label --from first --until-end")
        print("7 one\nACME two", file=pub.stdin, flush=True)
        until("b to have both", lambda: [it["handled"] for topic in ask("a", "ctl topics")["published"]
                                         for it in topic["subscribers"]] == [2])
        for name, role in ("a", "publisher"), ("b", "subscriber"):
            shapes[f"ctl topics of a {role}"] = ask(name, "ctl topics")
            shapes[f"stat of a {role}"] = ask(name, "stat --once --interval 100ms")
        names["metrics of topics"] = metrics_at(metrics)
        note("pub", finish(pub), "subscriber_joined")
        note("sub", output := finish(sub), "topic_started")
        exact["sub --label"] = output.splitlines()[:2]
        for line in (f"list {journal}", f"verify {journal}", f"cat {journal} t --lines --from 2"):
            note("journal " + line.split()[0], output := run([bowline, "journal", *line.split(), "--json"]))
        exact["journal cat"] = output.splitlines()[0]
        recorder = start("c", f"sub > --journal {pair.path('copy')} --count 2")
        note("pub --replay", run(node("d", f"pub --replay {journal} --speed max --hold-for c --hold-limit 1min")))
        note("sub --journal", finish(recorder))


class Group(Pair):
    """Commands of one version in a host group."""

    def __init__(self, bowline):
        super().__init__({})
        self.bowline = bowline

    def command(self, node, line, *files):
        return [self.bowline, *line.split(), *files, "--json", "--name", node, "--device", f"host:{self.path('group')}",
                *PATIENT, "-o", "journal_segment_bytes=64KiB", "-o", f"control_socket={self.path(node + '.sock')}"]

    def start(self, node, line, *files):
        with self.path(node + ".out").open("w") as output:
            self.started.append(subprocess.Popen(self.command(node, line, *files), stdin=subprocess.PIPE, stdout=output,
                                                 stderr=output, text=True))
        await_listener(self.path(node + ".sock"))
        return self.started[-1]

    def ctl(self, node, line):
        return run([self.bowline, "ctl", "--socket", self.path(node + ".sock"), *line.split()])

    def output(self, node):
        """Its whole lines so far."""
        return self.path(node + ".out").read_text().rpartition("\n")[0]

    def event(self, node, kind):
        def found():
            return [line for line in objects(self.output(node)) if line.get("kind") == kind]

        until(f"the event {kind} of {node}", found)
        return found()[0]


def symbols(bowline, shapes, exact):
    """Message keys, send times, permissions and the list of topics."""
    with Group(bowline) as group:
        pub = group.start("a", f"pub t --lines --keyed --timestamps --hold-for b -o journal={group.path('journal')}",
                          "-o", "permission=t publish=a subscribe=b,lister")
        group.start("b", "sub t --lines --label --times --from first --key ACME --until-end")
        group.start("c", "sub t")
        shapes["pub subscriber_denied"] = group.event("a", "subscriber_denied")
        shapes["sub subscription_denied"] = group.event("c", "subscription_denied")
        group.event("a", "subscriber_joined")
        print("7 one\nACME two", file=pub.stdin, flush=True)
        until("b to have its symbol", lambda: "ACME two" in group.output("b"))
        line = next(line for line in group.output("b").splitlines() if line.endswith("ACME two"))
        exact["sub --times"] = re.sub(r"Z -?\d+ ", "Z N ", re.sub(r"[-\d]{10}T[:\d]{8}\.\d{9}Z", "TIMEZ", line))
        for name, role in ("a", "publisher"), ("b", "subscriber"):
            shapes[f"ctl topics of a {role} of symbols"] = objects(group.ctl(name, "--json topics t"))[0]
        shapes["topics"] = objects(run(group.command("lister", "topics t --interval 100ms --timeout 30s")))[-1]
        pub.stdin.close()
        shapes["sub --key summary"] = group.event("b", "summary")


def replicas(bowline, shapes, names):
    with Group(bowline) as group:
        def have_the_message():
            topics = answer_to(group.path("r1.sock"), '{"command":"replicas"}').get("topics", [])
            return [it["last"] for topic in topics for it in topic["replicas"] if it["in_sync"]] == [1, 1]

        metrics = f"127.0.0.1:{free_port()}"
        for name, address in ("r1", metrics), ("r2", "none"):
            group.start(name, f"node -o journal={group.path(name)} -o replicas=t=r1,r2 -o failover_after=1min "
                              f"-o in_sync_min=1 -o metrics={address}")
        pub = group.start("a", "pub t --lines --submit")
        print("one", file=pub.stdin, flush=True)
        until("both replicas to have the message", have_the_message)
        for name, role in ("r1", "replica"), ("a", "submitter"):
            shapes[f"ctl replicas of a {role}"] = objects(group.ctl(name, "--json replicas"))[0]
        names["columns of ctl replicas"] = [word for line in group.ctl("r1", "replicas").splitlines()
                                            if line.startswith("TOPIC") for word in line.split()]
        until("the metrics of replicas", lambda: "bowline_replica_in_sync gauge" in metrics_at(metrics))
        names["metrics of replicas"] = metrics_at(metrics)
        pub.stdin.close()
        shapes["pub --submit summary"] = group.event("a", "summary")
        for order in "add-replica t r3", "replace-replica t r3 r4", "remove-replica t r4", "hand-over t r2":
            shapes["ctl " + order] = objects(group.ctl("r1", "--json " + order))[0]
        for kind in "leadership_gained", "leadership_lost":
            shapes["node " + kind] = group.event("r1", kind)


def order_flow(bowline, shapes, names, exact):
    """A replica group, expiry, and an ingest."""
    with Group(bowline) as group:
        metrics = f"127.0.0.1:{free_port()}"
        capture = shutil.copy(RELEASES.parent / "bindings/gap.pcap", group.path("gap.pcap"))
        for name, address in ("r1", metrics), ("r2", "none"):
            group.start(name, f"node -o journal={group.path(name)} -o replicas=t=r1,r2,u=r1,r2 -o replica_groups=g=t,u "
                              f"-o failover_after=1min -o metrics={address}",
                        "-o", f"ingest=x format=custom number=0:2:big lines=233.1.1.1:5000 capture={capture}")
        shapes["node ingest_gap"] = group.event("r1", "ingest_gap")
        shapes["ctl ingests"] = objects(group.ctl("r1", "--json ingests"))[0]
        shapes["ctl limits"] = objects(group.ctl("r1", "--json limits"))[0]
        run(group.command("a", "pub t --lines --submit --expire-after 1min"), "one\n")
        hasty = group.start("b", "pub t --lines --submit --expire-after 1ns")
        print("two", file=hasty.stdin, flush=True)
        shapes["pub submissions_dropped"] = group.event("b", "submissions_dropped")
        shapes["ctl replicas of a group"] = objects(group.ctl("r1", "--json replicas"))[0]
        until("the metrics of snapshots", lambda: "bowline_replica_snapshot_message gauge" in metrics_at(metrics))
        names["metrics of groups and ingests"] = metrics_at(metrics)
        for order in "repair t", "hand-over g r2":
            shapes["ctl " + order] = objects(group.ctl("r1", "--json " + order))[0]
        output = run([bowline, "journal", "cat", group.path("r1"), "t", "--lines", "--submitters"])
        exact["journal cat --submitters"] = output.splitlines()[0]
    for option, journal, topic in (("--submitters", "services/host/r1", "reports"),
                                   ("--retirements", "journals/retired", "orders")):
        output = run([bowline, "journal", "cat", RELEASES / "0.6.0" / journal, topic, "--lines", option])
        exact[f"journal cat {option} of 0.6.0"] = output.splitlines()[:4]


def options_of(bowline, words=()):
    """Yields every subcommand with its options."""
    page = run([bowline, *words, "--help"])
    yield " ".join(("options of bowline", *words)), re.findall(r"^ {2,4}(?:-\w,)?(--?[a-z][a-z-]*)", page, re.MULTILINE)
    for word in re.findall(r"^  ([a-z][a-z-]*)  ", page.partition("Subcommands:")[2], re.MULTILINE):
        yield from options_of(bowline, (*words, word))


def collect(bowline, other):
    """`shapes` keep their keys and types, `names` may be added to, `exact` stay as they are."""
    let_idle_nodes_sleep_longer()
    shapes, names, exact = {}, dict(options_of(bowline)), {}
    traffic({"a": bowline, "b": other}, shapes, exact)
    operating({"a": bowline, "b": other}, shapes, names)
    has_keys = subprocess.run([other, "key", "new", "--help"], capture_output=True, check=False).stdout.count(b"secret key")
    secured({"a": bowline, "b": other if has_keys else bowline}, shapes, names, exact)  # 0.1.0 has no security
    sharing(bowline, shapes)
    topics(bowline, shapes, names, exact)
    symbols(bowline, shapes, exact)
    replicas(bowline, shapes, names)
    order_flow(bowline, shapes, names, exact)
    for line in ("version", "devices", "doctor --name a --device null --address 10.0.0.1/24"):
        done = subprocess.run([bowline, *line.split(), "--json"], capture_output=True, timeout=60, check=False)
        shapes[line] = json.loads(done.stdout)
    for line in ("sim --seeds 1..3 --jobs 1", "keys", "ping", "nothing", "node --name a -o nothing=1",
                 "ctl --socket /nonexistent peers"):
        exact["exit code of " + line] = subprocess.run([bowline, *line.split()], capture_output=True, check=False).returncode
    return {"shapes": shape_of(shapes), "names": names, "exact": exact}


def shape_of(value):
    """Types in place of values. A list is described by what all its elements have in common."""
    if isinstance(value, dict):
        return {key: shape_of(inner) for key, inner in value.items()}
    if isinstance(value, list):
        shapes = [shape_of(inner) for inner in value]
        if shapes and isinstance(shapes[0], dict):
            return [{key: inner for key, inner in shapes[0].items() if all(key in shape for shape in shapes)}]
        return shapes[:1]
    return {bool: "boolean", int: "number", float: "number", str: "string"}.get(type(value))
