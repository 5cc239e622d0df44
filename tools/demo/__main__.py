"""Plays the scenes that the arguments name, or all, and says what it had to leave out."""

import os
import pathlib
import signal
import sys
import tempfile

from . import output
from .machine import Machine
from .processes import Failure, LeftOut, Processes
from .scenes import bypass, failover, feed, jgroups, loss, restart, speed

SCENES = {"bypass": bypass, "jgroups": jgroups, "speed": speed, "loss": loss, "feed": feed, "restart": restart,
          "failover": failover}


def play(name: str, machine: Machine) -> bool:
    with tempfile.TemporaryDirectory(prefix="bowline-") as folder, Processes(pathlib.Path(folder)) as processes:
        try:
            SCENES[name].play(processes, machine)
        except LeftOut as reason:
            output.left_out(f"this scene, because {reason}.")
        except BrokenPipeError:
            raise
        except (Failure, OSError) as failure:
            print(f"\n{processes.last_errors()}The scene '{name}' has failed: {failure}.\n"
                  f"./run demo {name} repeats it. After ./run build, build/tools/bowline doctor checks the machine.",
                  file=sys.stderr)
            return False
    return True


def main(names: list[str]) -> int:
    for name in names:
        if name not in SCENES:
            print(f"./run demo: there is no scene {name!r}; choose among {', '.join(SCENES)}", file=sys.stderr)
            return 2
    machine = Machine()
    for number, name in enumerate(names or SCENES, 1):
        output.heading(f"{number}. {SCENES[name].TITLE}")
        if not play(name, machine):
            return 1
    output.heading("All results above were checked. Next:")
    output.row("./run example", "runs the README's program, or one of yours")
    output.row("./run build", "builds the whole command, for docs/learn/QUICKSTART.md and bowline bench")
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except BrokenPipeError:
        os._exit(128 + signal.SIGPIPE)  # an ordinary exit would try to write again
    except KeyboardInterrupt:
        sys.exit(128 + signal.SIGINT)
