"""The command line of scripts/soak."""

import argparse
import os
import shutil
import signal
import sys
import tempfile
from collections import Counter
from dataclasses import replace
from pathlib import Path

from . import checks, history
from .cluster import Cluster
from .events import EVENTS
from .processes import Tools
from .run import OPERATIONS, Run
from .scenario import Scenario


def seeds(text: str) -> range:
    first, _, last = text.partition("..")
    if int(last or first) < int(first):
        raise ValueError
    return range(int(first), int(last or first) + 1)


def seconds(text: str) -> float:
    unit = {"s": 1, "m": 60, "h": 3600}.get(text[-1:])
    value = float(text[:-1]) * unit if unit else float(text)
    if not 0 <= value < float("inf"):
        raise ValueError
    return value


def names(text: str, separator: str, known: list[str]) -> list[str]:
    for name in text.split(separator):
        if name not in known:
            raise argparse.ArgumentTypeError(f"'{name}' is none of {', '.join(known)}")
    return text.split(separator)


def parse() -> argparse.Namespace:
    events, operations = [event.name for event in EVENTS], [operation.name for operation in OPERATIONS]
    parser = argparse.ArgumentParser(
        "scripts/soak", allow_abbrev=False,
        description="Runs clusters under load and faults, and checks what they answered; see docs/internals/soak.md.",
        epilog="Exit status: 0 all checks passed, 1 one failed, 2 wrong usage, 7 a file is missing or cannot be written.")
    add = parser.add_argument
    add("--seed", type=seeds, default=str(int.from_bytes(os.urandom(3), "big")), metavar="N[..LAST]",
        help="a run for each of these seeds; by default, one at random")
    add("--duration", type=seconds, default="2m", metavar="TIME", help="of the load in each run, as 30s, 5m or 1h; 2m by default")
    add("--old", type=lambda text: Path(text).absolute(), metavar="FOLDER",
        help="begin with these tools of the last release at all nodes, and upgrade one node after the other")
    add("--patience", type=seconds, default="3m", metavar="TIME", help="how long to wait for what must happen; 3m by default")
    add("--tmpfs", action="store_true", help="give each node a disk in memory, which can truly be full; needs user namespaces")
    add("--keep", action="store_true", help="keep the folder of a run that passes, too")
    add("--check", type=Path, metavar="HISTORY", help="only check the history.jsonl of an earlier run")
    add = parser.add_argument_group("in place of what the seed chooses").add_argument
    add("--nodes", type=int, choices=[3, 5])
    add("--staged", type=int, choices=range(6), metavar="N", help="how many nodes run in stages")
    add("--database", choices=["registry", "own"])
    add("--private", action=argparse.BooleanOptionalAction)
    add("--lose-all", action=argparse.BooleanOptionalAction, help="end with a new cluster from one backup")
    add("--delay", type=int, choices=range(1001), metavar="MS", help="of each link, one way")
    add("--hold", type=seconds, metavar="TIME", help="how long each event lasts at least")
    add("--events", type=lambda text: [names(episode, "+", events) for episode in text.split(",") if episode], metavar="A,B+C",
        help=f"these in turn, with + at the same time: {', '.join(events)}")
    add("--operations", type=lambda text: names(text, ",", operations), metavar="A,B",
        help=f"only these: {', '.join(operations)}")
    return parser.parse_args()


def judge(path: Path) -> bool:
    entries = history.load(path)
    for kind in sorted({entry.kind for entry in entries if "sure" in entry.data}):
        outcomes = Counter(entry.outcome for entry in checks.of(entries, kind))
        print(f"  {kind}: " + ", ".join(f"{number} {outcome}" for outcome, number in sorted(outcomes.items())))
    failures = checks.failures(entries)
    if not failures and not checks.of(entries, "order"):
        failures["complete"] = ["the history ends before the final order"]
    for name, found in failures.items():
        print(f"FAILED {name} ({len(found)}):", *found[:3], sep="\n  ")
    return not failures


def soak(seed: int, options: argparse.Namespace, source: Path) -> bool:
    given = {name: getattr(options, name)
             for name in ("nodes", "staged", "database", "private", "lose_all", "delay", "hold", "tmpfs")}
    scenario = replace(Scenario.choose(seed), **{name: value for name, value in given.items() if value is not None})
    folder = Path(tempfile.mkdtemp(prefix=f"hypertools-soak-{seed}.")).absolute()
    print(scenario, flush=True)
    passed, start = False, os.getcwd()
    # Paths within the run are relative, since that of a Unix socket must be short.
    os.chdir(folder)
    try:
        tools = Tools(source, Path("tools"))
        first = Tools(options.old, Path("old-tools")) if options.old else tools
        record = history.History(folder / "history.jsonl")
        Run(Cluster(scenario, tools, record, options.patience), options.operations).play(first, options.duration, options.events)
        passed = judge(folder / "history.jsonl")
        print(f"seed {seed} {'passed' if passed else 'FAILED'} after {record.now():.0f} s", flush=True)
    finally:
        os.chdir(start)
        if passed and not options.keep:
            shutil.rmtree(folder)
        else:
            print(f"the history, the logs and the stores are in {folder}", flush=True)
    return passed


def interrupt(number: int, _: object) -> None:
    # A second signal must not interrupt the ending of the processes.
    for other in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(other, lambda *_: None)
    sys.exit(128 + number)


def main() -> int:
    options = parse()
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, interrupt)
    try:
        if options.check:
            return 0 if judge(options.check) else 1
        failed = [seed for seed in options.seed if not soak(seed, options, Path(os.environ["HYPERTOOLS_BIN"]).absolute())]
    except OSError as error:
        print(f"soak: error: {error}", file=sys.stderr)
        return 7
    if len(options.seed) > 1:
        print(f"{len(options.seed) - len(failed)} seeds passed; failed: {' '.join(map(str, failed)) or 'none'}")
    return 1 if failed else 0


sys.exit(main())
