"""The faults of replica_driver.py. Each begins while all replicas are in sync, and loses no committed message."""

import base64
import contextlib
import json
import re
import shutil
import signal
import sys

import network
from replica_desk import MACHINES, PATIENCE, REPLICAS, bowline, wait_for


def end(desk, names, how):
    for name in names:
        desk.processes[name].send_signal(how)
    for name in names:
        status = desk.processes[name].wait(PATIENCE)
        assert status == (0 if how == signal.SIGTERM else -how), f"{name} has ended with status {status}"


@contextlib.contextmanager
def away(desk, names, how):
    end(desk, names, how)
    yield
    for name in names:
        desk.replica(name)


def kill(desk, leader, _):
    with away(desk, [leader], signal.SIGKILL):
        desk.await_failover(leader)


def stop(desk, leader, _):
    with away(desk, [leader], signal.SIGTERM):
        desk.await_failover(leader)


def pause(desk, leader, _):
    desk.processes[leader].send_signal(signal.SIGSTOP)
    desk.await_failover(leader)
    desk.processes[leader].send_signal(signal.SIGCONT)


def partition(desk, leader, _):
    others = [other for other in MACHINES if other != leader]
    rule = "\n".join(network.cut(*way) for other in others for way in ((leader, other), (other, leader)))
    desk.net.impair(rule)
    desk.await_failover(leader)
    desk.net.mend(rule)


def new_owner(desk, *_):
    with away(desk, REPLICAS, signal.SIGTERM):
        network.run("chown", "-R", "root:root", *map(desk.journal, REPLICAS))


def empty(desk, leader, _):
    with away(desk, [leader], signal.SIGKILL):
        shutil.rmtree(desk.journal(leader))


def restore(desk, leader, _):
    """Over the leader's own files, and while the others are down too."""
    journal, backup = desk.journal(leader), desk.folder / "backup"
    with away(desk, [leader], signal.SIGTERM):
        shutil.copytree(journal, backup)
    wait_for("three replicas in sync", desk.healthy_leader)
    desk.await_orders()
    with away(desk, REPLICAS, signal.SIGKILL):
        saved = {path.relative_to(backup): path.read_bytes() for path in backup.rglob("*") if path.is_file()}
        for path in [it for it in journal.rglob("*") if it.is_file() and it.relative_to(journal) not in saved]:
            path.unlink()
        for name, content in saved.items():
            if not (journal / name).exists() or (journal / name).read_bytes() != content:
                (journal / name).write_bytes(content)
    shutil.rmtree(backup)


def damage(desk, _, chance):
    """On two replicas, so that the third has all."""
    names = chance.sample(REPLICAS, 2)
    for name in names:
        wait_for(f"orders in the files of {name}", lambda: damage_an_order(desk.journal(name), chance))
    for name in names:
        wait_for(f"{name} to check its files", lambda: desk.ctl(name, "repair", "orders"))
        wait_for(f"the repair of {name}", lambda: bowline("journal", "verify", desk.journal(name)).returncode == 0)


def damage_an_order(journal, chance):
    with contextlib.suppress(FileNotFoundError), open(chance.choice(sorted(journal.glob("*/*.seg"))), "r+b") as file:
        if places := [found.start() for found in re.finditer(rb"east \d", file.read())][:-200]:
            file.seek(chance.choice(places))
            return file.write(b"X")
    return False


def full_disk(desk, leader, _):
    filler = desk.folder / leader / "filler"
    with contextlib.suppress(OSError), open(filler, "wb", buffering=0) as file:
        while file.write(bytes(1 << 20)):
            pass
    desk.await_failover(leader)
    with away(desk, [leader], signal.SIGKILL):
        pass
    wait_for(f"{leader} to start on a full disk", lambda: desk.view_of(leader))
    filler.unlink()


def change_list(desk, leader, chance):
    def order(command):
        return any(desk.ctl(it, command, "orders", follower) for it in REPLICAS if it != follower)

    follower = chance.choice([name for name in REPLICAS if name != leader])
    wait_for(f"the removal of {follower}", lambda: order("remove-replica"))
    desk.await_orders()
    wait_for(f"the return of {follower}", lambda: order("add-replica"))


def lose_record(desk, leader, _):
    def encoded(key):
        return base64.b64encode(key).decode()

    epoch = desk.view_of(leader).get("epoch")
    body = json.dumps({"key": encoded(b"/bowline/desk/replicas/"), "range_end": encoded(b"/bowline/desk/replicas0")})
    network.run(*desk.net.enter(leader), "curl", "--noproxy", "*", "-fsS", "-o", "/dev/null", "-d", body,
                f"http://{MACHINES[leader]}:2379/v3/kv/deleterange")
    wait_for("a new record", lambda: desk.view_of(leader).get("epoch") != epoch)


def force(desk, *_):
    """All journals are copies, so none is in sync. Only the best one accepts the order."""
    with away(desk, REPLICAS, signal.SIGTERM):
        for journal in map(desk.journal, REPLICAS):
            shutil.copytree(journal.rename(journal.with_name("old")), journal)
            shutil.rmtree(journal.with_name("old"))
    wait_for("all replicas", lambda: all((view := desk.view_of(name)) and all(it["up"] for it in view["replicas"])
                                         for name in REPLICAS))
    wait_for("a forced leader", lambda: any(desk.ctl(name, "force-leader", "orders") for name in REPLICAS))
    desk.histories += 1
    desk.await_orders()


def forbid(desk, leader, _):
    def permit(replicas):
        desk.permit(replicas)
        if not all(desk.ctl(name, "reload") for name in REPLICAS):
            sys.exit("FAILED: a replica refuses its new rules")

    permit([name for name in REPLICAS if name != leader])
    last = desk.view_of(leader)["last"]
    desk.await_failover(leader)
    assert desk.view_of(leader)["last"] == last, f"{leader} gets orders without permission"
    permit(REPLICAS)


FAULTS = {it.__name__: it for it in (kill, stop, pause, partition, new_owner, empty, restore, damage, full_disk,
                                     change_list, lose_record, force, forbid)}
