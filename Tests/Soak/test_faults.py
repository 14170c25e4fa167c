"""Faults that are put into real runs, to show that what the callers record is enough for the checks."""

import os
import shlex
import shutil
import unittest
from collections.abc import Iterator
from pathlib import Path
from tempfile import mkdtemp
from unittest.mock import patch

from soak import checks, history, run
from soak.cluster import Cluster
from soak.episode import Episode
from soak.events import EVENTS, Event
from soak.processes import Tools
from soak.scenario import Scenario

# Scripts that stand in for tools. Each does its wrong, or goes on to the real one.
FAULTY = {
    "registry-admin": 'for word; do shift; [ "$word" != private ] || word=public; set -- "$@" "$word"; done',
    "rpc-call": """case $* in
        *--batch*) sed 's/.*/{"ok":true}/'; exit ;;
        *put-entry*probe*) "$real" "$@" && "$real" "$1" "$2" "$3" "$4" delete-entry '{"name":"probe"}'; exit 0 ;;
    esac""",
    "hdb-view": """case $* in
        get*--identity*) echo '{"description":"0:0"}'; exit ;;
        get*) kill -KILL $$ ;;
    esac""",
    "hc-drive": """case $1 in
        get) "$real" "$@" && echo >>"$4/weights"; exit ;;
        delete) exit 0 ;;
    esac""",
}


def silent_standstill(episode: Episode) -> Iterator[None]:
    """Does not say that the nodes are harmed."""
    for node in episode.cluster.nodes:
        node.stop()
    episode.cluster.patience = 1
    yield


class Faults(unittest.TestCase):
    def expect(self, failed: set[str], database: str, faulty: dict[str, str], episode: list[str]) -> None:
        real, folder = Path(os.environ["HYPERTOOLS_BIN"]).absolute(), Path(mkdtemp(prefix="hypertools-soak-faults.")).absolute()
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(folder)
        tools = Tools(real, Path("tools"))
        for name, fault in faulty.items():
            script = tools.folder / name
            script.unlink()
            script.write_text(f'#!/bin/sh\nreal={shlex.quote(str(real / name))}\n{fault}\nexec "$real" "$@"\n')
            script.chmod(0o700)
        scenario = Scenario(seed=1, nodes=3, staged=0, database=database, private=bool(faulty), delay=0, rest=1000, hold=1)
        run.Run(Cluster(scenario, tools, history.History(Path("history.jsonl")), 600), None).play(tools, 0, [episode])
        found = checks.failures(history.load(Path("history.jsonl")))
        self.assertEqual(set(found), failed, f"the history and the logs are in {folder}")
        shutil.rmtree(folder)

    def test_tools_that_lie(self) -> None:
        self.expect({"privacy", "nothing-lost", "conflicts", "linearizable", "minority", "reads", "nothing-broken", "downloads",
                     "versions"}, "registry", FAULTY, ["kill", "kill"])

    def test_a_standstill_that_nobody_reports(self) -> None:
        with patch.object(run, "EVENTS", [*EVENTS, Event("standstill", 1, silent_standstill)]):
            self.expect({"signing", "alarm"}, "own", {}, ["standstill"])
