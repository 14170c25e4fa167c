"""Each check on small histories: one that keeps its promise, and those that break it. And the course of an upgrade."""

import json
import os
import shutil
import unittest
from dataclasses import replace
from pathlib import Path
from random import Random
from tempfile import mkdtemp
from typing import Any
from unittest.mock import patch

from soak import run
from soak.checks import failures
from soak.cluster import Cluster, Stuck
from soak.events import EVENTS, upgradable
from soak.history import Entry, History, Outcome
from soak.node import Node
from soak.processes import TOOLS, Tools
from soak.scenario import Scenario


def entry(kind: str, id: int, start: float, end: float, outcome: Outcome = "done", node: str = "", **data: Any) -> Entry:
    return Entry(id, kind, node or f"n{id}", "key", start, end, outcome, {"sure": True, **data})


def read(start: float, end: float, value: str | None, consistency: str = "current", outcome: Outcome = "done",
         node: str = "") -> Entry:
    return entry("read", 99, start, end, outcome, node, value=value, consistency=consistency)


def at_any_node(made: Entry) -> Entry:
    return replace(made, node="")


def order(*values: str | None) -> Entry:
    return entry("order", 100, 100, 100, values={"key": list(values)})


FIRST, SECOND = entry("put", 1, 0, 1), entry("put", 2, 2, 3)


class Case(unittest.TestCase):
    def passes(self, *entries: Entry) -> None:
        self.assertEqual(failures(list(entries)), {})

    def fails(self, check: str, *entries: Entry) -> None:
        self.assertEqual(list(failures(list(entries))), [check])


class Records(Case):
    def test_a_signed_write_comes_before_later_ones(self) -> None:
        self.passes(FIRST, SECOND, order("1:0", "2:0"))
        self.fails("linearizable", FIRST, SECOND, order("2:0", "1:0"))
        self.fails("linearizable", FIRST, entry("put", 2, 2, 3, "unknown"), order("2:0", "1:0"))

    def test_a_write_without_a_signature_may_come_late(self) -> None:
        self.passes(entry("put", 1, 0, 1, "accepted"), SECOND, read(4, 5, "2:0"), order("2:0", "1:0"))
        self.passes(entry("put", 1, 0, 1, "unknown"), SECOND, order("2:0", "1:0"))
        self.passes(entry("put", 1, 0, 1, "unknown"), SECOND, order("2:0"))

    def test_a_lost_write_is_listed(self) -> None:
        def listed(**lost: list[str]) -> Entry:
            return entry("conflicts", 101, 100, 100, lost={"refused": [], "replaced": [], **lost})

        refused = [FIRST, entry("put", 2, 0, 1, "accepted", expect=None), order("1:0")]
        self.passes(*refused, listed(refused=["2:0"]))
        self.fails("conflicts", *refused, listed())
        self.fails("conflicts", *refused, listed(refused=["1:0", "2:0"]))
        replaced = [entry("episode", 3, -1, 4, minority=["n1"]), entry("put", 1, 0, 1, "accepted"), SECOND, order("2:0", "1:0")]
        self.passes(*replaced, listed(replaced=["2:0"]))
        self.fails("conflicts", *replaced, listed())

    def test_only_a_confirmed_read_must_be_current(self) -> None:
        self.fails("linearizable", FIRST, SECOND, read(4, 5, "1:0", "fresh"), order("1:0", "2:0"))
        self.fails("linearizable", FIRST, SECOND, read(4, 5, "1:0"), order("1:0", "2:0"))
        self.fails("linearizable", FIRST, read(4, 5, None), order("1:0"))
        self.passes(FIRST, SECOND, read(2.5, 5, "1:0"), read(4, 5, "1:0", "signed"), read(4, 5, None, "local"),
                    order("1:0", "2:0"))

    def test_a_confirmed_read_shows_what_an_earlier_one_did(self) -> None:
        self.fails("linearizable", FIRST, entry("put", 2, 2, 9), read(3, 4, "2:0"), read(5, 6, "1:0"), order("1:0", "2:0"))

    def test_an_unconfirmed_read_shows_anything_that_was_written(self) -> None:
        loser = entry("put", 3, 0, 3, "accepted", expect=None)
        for value in ("1:0", "3:0", None):
            self.passes(FIRST, SECOND, loser, read(4, 5, value, outcome="unconfirmed"), order("1:0", "2:0"))
        self.passes(FIRST, entry("put", 2, 2, 9), read(3, 4, "2:0", outcome="unconfirmed"), read(5, 6, "1:0"),
                    order("1:0", "2:0"))
        self.fails("reads", FIRST, read(4, 5, "7:0", outcome="unconfirmed"), order("1:0"))

    def test_a_confirmed_read_shows_what_its_node_has_accepted(self) -> None:
        history = FIRST, entry("put", 2, 2, 3, "accepted", "a"), order("1:0", "2:0")
        self.passes(*history, read(4, 5, "2:0", node="a"), read(2.5, 3.5, "1:0", node="a"))
        self.passes(*history, read(4, 5, "1:0", node="b"), read(4, 5, "1:0", "fresh", node="a"))
        self.fails("reads", *history, read(4, 5, "1:0", node="a"))

    def test_a_value_that_never_held_is_only_for_local_reads(self) -> None:
        loser = entry("put", 2, 0, 3, "refused", expect=None)
        self.passes(FIRST, loser, read(1, 2, "2:0", "local"), order("1:0"))
        self.fails("reads", FIRST, loser, read(1, 2, "2:0", "signed"), order("1:0"))
        self.fails("reads", FIRST, read(1, 2, "7:0", "local"), order("1:0"))

    def test_a_signed_read_does_not_show_what_was_ordered_later(self) -> None:
        self.fails("reads", entry("put", 1, 0, 1, "accepted"), read(1, 1.5, "1:0", "signed"), SECOND, order("2:0", "1:0"))

    def test_one_of_two_conditions_holds(self) -> None:
        winner = entry("put", 2, 2, 3, expect="1:0")
        self.passes(FIRST, winner, entry("put", 3, 2, 3, "refused", expect="1:0"), order("1:0", "2:0"))
        self.fails("linearizable", FIRST, winner, entry("put", 3, 2, 3, expect="1:0"), order("1:0", "2:0", "3:0"))
        self.fails("linearizable", FIRST, entry("put", 2, 2, 3, "refused", expect="1:0", sure=False), order("1:0", "2:0"))

    def test_a_final_no_does_not_come_from_an_old_state(self) -> None:
        self.fails("linearizable", FIRST, entry("put", 2, 2, 3, "refused", expect="1:0"), order("1:0"))
        self.fails("linearizable", FIRST, entry("put", 2, 2, 3, "refused", expect="1:0"), entry("put", 3, 4, 5),
                   order("1:0", "3:0"))
        self.fails("linearizable", FIRST, entry("delete", 2, 2, 3, "refused"), order("1:0"))
        self.passes(FIRST, entry("put", 2, 2, 3, "refused", expect="1:0", sure=False), order("1:0"))

    def test_each_increment_counts_once(self) -> None:
        both = entry("increment", 1, 0, 1), entry("increment", 2, 0, 1)
        self.passes(*both, order("2:1", "1:2"))
        self.fails("linearizable", *both, order("2:1", "1:1"))
        self.fails("linearizable", *both, order("2:1", "1:2", "2:3"))

    def test_a_patch_changes_its_fields_once(self) -> None:
        def history(*later: dict[str, Any]) -> list[Entry]:
            records: list[dict[str, Any]] = [{"description": "1:0"}, first, *later]
            return [FIRST, entry("patch", 2, 2, 3, field="type", add=2), entry("patch", 3, 2, 3, field="owner", add=1),
                    Entry(4, "command", "a", "compact", 0, 1),
                    entry("order", 100, 100, 100, values={"key": [record["description"] for record in records]},
                          patched={"key": records})]

        first = {"description": "2:0", "type": "2:0", "count": 2}
        both = {"description": "3:0", "type": "2:0", "owner": "3:0", "count": 3}
        self.passes(*history(both, both))
        for name, wrong in [("type", None), ("owner", None), ("count", 1), ("count", 4)]:
            self.fails("patches", *history(both | {name: wrong}))
        self.fails("patches", *history(both, both | {"count": 4}))
        self.fails("nothing-lost", *history())

    def test_a_patch_holds_only_with_its_condition(self) -> None:
        self.passes(FIRST, entry("patch", 2, 2, 3, expect="1:0"), entry("patch", 3, 2, 3, "refused", expect="1:0"),
                    order("1:0", "2:0"))
        self.fails("linearizable", FIRST, entry("patch", 2, 2, 3, expect="7:0"), order("1:0", "2:0"))
        self.fails("linearizable", FIRST, entry("patch", 2, 2, 3, "refused", expect="7:0"), order("1:0", "2:0"))
        self.fails("linearizable", FIRST, entry("patch", 2, 2, 3, "refused"), order("1:0"))
        self.fails("nothing-lost", FIRST, entry("patch", 2, 2, 3, "accepted"), order("1:0"))

    def test_only_a_new_index_repeats_a_value(self) -> None:
        change = Entry(3, "command", "a", "schema set schema.json", 0, 1)
        self.fails("linearizable", FIRST, order("1:0", "1:0"))
        self.passes(FIRST, change, order("1:0", "1:0"))
        self.fails("linearizable", entry("put", 1, 0, 9), SECOND, change, order("1:0", "2:0", "1:0"))

    def test_a_record_goes_only_by_a_deletion_of_its_time(self) -> None:
        self.passes(FIRST, entry("delete", 2, 2, 3), entry("delete", 3, 4, 5), read(6, 7, None), order("1:0", None))
        self.fails("linearizable", FIRST, order("1:0", None))
        self.fails("linearizable", entry("delete", 1, 0, 1), SECOND, order("2:0", None))
        self.passes(entry("delete", 1, 0, 1, "unknown"), SECOND, order("2:0", None))
        self.fails("linearizable", FIRST, entry("delete", 2, 2, 3), order("1:0"))
        self.fails("linearizable", FIRST, read(2, 3, None), entry("delete", 2, 4, 5), order("1:0", None))

    def test_an_acknowledged_write_is_not_lost(self) -> None:
        self.fails("nothing-lost", FIRST, SECOND, order("2:0"))
        self.fails("nothing-lost", entry("put", 1, 0, 1, "accepted"), order())
        self.fails("nothing-lost", entry("put", 1, 0, 1, "accepted", expect=None), order())
        self.passes(entry("put", 1, 0, 1, "accepted", expect=None), SECOND, order("2:0"))

    def test_the_writes_of_one_node_keep_their_order(self) -> None:
        both = entry("put", 1, 0, 1, "accepted", "a"), entry("put", 2, 2, 3, "accepted", "a")
        self.passes(*both, order("1:0", "2:0"))
        self.fails("nothing-lost", *both, order("2:0", "1:0"))
        self.fails("nothing-lost", both[0], entry("delete", 2, 2, 3, "accepted", "a"), order("1:0"))

    def test_a_lost_disk_takes_only_what_was_not_signed(self) -> None:
        stored, loss = entry("put", 1, 0, 1, "accepted", "a"), entry("loss", 3, 4, 4, node="a")
        self.passes(stored, loss, order())
        self.fails("nothing-lost", stored, entry("put", 2, 2, 3, node="a"), loss, order("2:0"))

    def test_no_success_goes_with_a_disk(self) -> None:
        success, loss = entry("put", 1, 0, 1, node="a"), entry("loss", 3, 4, 4, node="a")
        self.passes(success, entry("put", 2, 2, 3, "accepted", "a"), loss, order("1:0"))
        self.fails("nothing-lost", success, loss, order())
        self.fails("nothing-lost", at_any_node(success), loss, order())

    def test_any_of_several_servers_may_have_accepted_a_write(self) -> None:
        first, second = (at_any_node(entry("put", id, 2 * id, 2 * id + 1, "accepted")) for id in (1, 2))
        self.passes(first, second, order("2:0", "1:0"))
        self.passes(first, entry("loss", 3, 9, 9), order())
        self.fails("nothing-lost", first, entry("loss", 3, 0, 0), order())

    def test_an_accepted_write_is_not_sent_again(self) -> None:
        self.fails("linearizable", entry("put", 1, 0, 1, "accepted"), SECOND, order("1:0", "2:0", "1:0"))

    def test_a_correct_database_raises_no_alarm(self) -> None:
        """Operations take effect one after the other, and their callers see intervals around that moment."""
        for seed in range(500):
            random, entries = Random(seed), []
            values: list[str | None] = [None]
            for id in range(1, 40):
                kind, now = random.choice(["put", "put", "delete", "increment", "read"]), values[-1]
                made = entry(kind, id, id - random.expovariate(0.3), id + random.expovariate(0.3))
                if kind == "put" and random.random() < 0.5:
                    made.data["expect"] = random.choice(values[-2:])
                if kind == "read":
                    made.data.update(value=now, consistency="current")
                elif made.data.get("expect", now) != now:
                    made.outcome = "refused"
                elif kind == "delete":
                    values += [None] * bool(now)
                else:
                    values.append(f"{id}:{int((now or '0:0').split(':')[1]) + 1 if kind == 'increment' else 0}")
                if kind != "read" and random.random() < 0.4:
                    made.outcome, made.end = random.choice(["accepted", "unknown"]), made.start + 0.1
                entries.append(made)
            with self.subTest(seed=seed):
                self.passes(*entries, order(*values[1:]))


class Others(Case):
    def test_a_minority_gives_no_final_answer(self) -> None:
        cut = entry("episode", 5, 1.5, 9, minority=["n1", "n2", "n99"])
        self.passes(cut, FIRST, read(2, 3, "1:0", "signed"), read(2, 10, "1:0"))
        self.passes(cut, entry("put", 2, 2, 3, "accepted"), read(2, 3, None, outcome="unconfirmed"))
        self.fails("minority", cut, SECOND)
        self.fails("minority", cut, entry("put", 2, 2, 3, "refused", expect=None))
        self.fails("minority", cut, read(2, 3, None))

    def test_a_call_without_options_needs_no_majority(self) -> None:
        def failed(kind: str, by: str, **data: Any) -> Entry:
            return entry(kind, 1, 0, 5, "unknown", by=by, error="(NO_MAJORITY)", **data)

        self.passes(failed("put", "rpc-call --wait-signed put-item"), failed("read", "GET /item/key?consistency=fresh"),
                    failed("put", "POST /write", expect=None))
        self.fails("availability", failed("put", "rpc-call put-item"))
        self.fails("availability", failed("read", "GET /item/key"))

    def test_a_download_has_the_bytes_of_its_id(self) -> None:
        published = entry("publish", 1, 0, 1, version="v", files={"weights": "aa"})
        self.passes(published, entry("download", 2, 2, 3, version="v", files={"weights": "aa"}))
        self.fails("downloads", published, entry("download", 2, 2, 3, version="v", files={"weights": "ab"}))

    def test_a_version_is_there_until_it_is_deleted(self) -> None:
        published, missing = entry("publish", 1, 0, 1, version="v", files={}), entry("download", 2, 4, 5, "missing", version="v")
        self.fails("versions", published, missing)
        self.fails("versions", published, entry("undelete", 2, 4, 5, "missing", version="v"))
        self.fails("versions", published, missing, entry("erase", 3, 6, 7, version="v"))
        self.fails("versions", published, missing, entry("erase", 3, 2, 3, "refused", version="v"))
        self.passes(published, missing, entry("erase", 3, 2, 3, "unknown", version="v"))
        self.passes(published, entry("download", 2, 4, 5, "missing", version="v", sure=False))
        self.fails("versions", published, entry("download", 2, 4, 5, "missing", version="v", sure=False, settled=True))
        self.fails("versions", published, entry("erase", 3, 2, 3, version="v"),
                   entry("download", 2, 4, 5, version="v", files={}, settled=True))

    def test_a_branch_is_where_it_was_moved_last(self) -> None:
        def shows(version: str | None, start: float = 4) -> Entry:
            return entry("read-branch", 9, start, start + 1, version=version)

        first, second = entry("branch", 1, 0, 1, version="v"), entry("branch", 2, 2, 3, version="w")
        self.passes(first, second, shows(None, 0.5), shows("v", 2.5), shows("w", 1.5), shows("w"))
        for wrong in (shows("v"), shows(None), shows("x"), shows("w", 0.5)):
            self.fails("branches", first, second, wrong)
        self.passes(entry("branch", 1, 0, 2.5, version="v"), second, shows("v"))
        self.passes(entry("branch", 1, 0, 1, "unknown", version="v"), second, shows("w"), shows("v", 6))
        self.passes(first, entry("branch", 2, 2, 3, "unknown", version="w"), shows("v"), shows("w", 6))
        self.fails("versions", entry("branch", 1, 0, 1, "missing", version="v"))

    def test_a_renamed_model_has_one_name(self) -> None:
        def history(first: Outcome, second: Outcome, *names: str, weights: str = "aa") -> list[Entry]:
            return [entry("publish", 1, 0, 1, version="v", files={"weights": "aa"}),
                    entry("rename", 2, 2, 3, first, version="v", to="a"), entry("rename", 3, 4, 5, second, version="v", to="b"),
                    *(Entry(4, "download", "n1", name, 6, 7, "done" if name in names else "missing",
                            {"version": "v", "settled": True, "files": {"weights": weights}}) for name in ("key", "a", "b"))]

        self.passes(*history("done", "refused", "a"))
        self.passes(*history("unknown", "done", "b"))
        for name in ("key", "a", "b"):
            self.passes(*history("unknown", "unknown", name))
            self.passes(*history("accepted", "accepted", name))
        for names in ("", "key", "b", "key a"):
            self.fails("renames", *history("done", "unknown", *names.split()))
        self.fails("renames", *history("unknown", "unknown", "a", "b"))
        self.fails("renames", *history("unknown", "refused", "b"))
        self.fails("renames", *history("done", "done", "a", "b"))
        self.fails("renames", *history("refused", "refused", "key"))
        self.fails("downloads", *history("done", "refused", "a", weights="ab"))

    def test_a_stranger_gets_nothing_that_is_private(self) -> None:
        private = entry("scenario", 1, 0, 0, private=True)
        self.passes(entry("scenario", 1, 0, 0, private=False), entry("stranger", 2, 1, 2, got="a record"))
        self.passes(private, entry("stranger", 2, 1, 2, "refused", got=""))
        self.fails("privacy", private, entry("stranger", 2, 1, 2, "unknown", got="half a record"))

    def test_ready_means_that_the_node_can_answer(self) -> None:
        def ready(status: str, harm: str = "") -> Entry:
            return Entry(1, "ready", "n1", status, 0, 0, "done", {"harm": harm})

        self.passes(ready("ok"), ready("behind"), ready("stage", "killed order"))
        self.fails("readiness", ready("quorum"))
        self.fails("readiness", ready("ok", "killed order"))

    def test_hashes_go_when_asked_and_only_then(self) -> None:
        def compact(options: str, start: int = 9, **report: Any) -> Entry:
            output = json.dumps({"historyStart": start, **report})
            return Entry(1, "command", "n1", f"compact {options}", 0, 0, "done", {"output": output})

        self.passes(compact("--drop-hashes", dropsHashes=True, hashes=5), compact("--drop-hashes", start=0), compact("--yes"))
        self.fails("hashes", compact("--drop-hashes", dropsHashes=False, hashes=0))
        self.fails("hashes", compact("--yes", dropsHashes=True, hashes=5))

    def test_waits_end(self) -> None:
        for kind in ("signing", "alarm", "recovery", "followers"):
            self.passes(entry(kind, 1, 0, 40, patience=180))
            self.fails(kind, entry(kind, 1, 0, 180, "unknown", patience=180))
        self.fails("signing", entry("signing", 1, 0, 60, patience=180))

    def test_no_node_ends_by_itself(self) -> None:
        self.fails("nothing-broken", entry("exit", 1, 0, 0, "broken", status=-11))

    def test_use_levels_off(self) -> None:
        def samples(descriptors: list[int], megabytes: list[int]) -> list[Entry]:
            return [entry("sample", time, time, time, descriptors=d, megabytes=m)
                    for time, (d, m) in enumerate(zip(descriptors, megabytes))]

        level, growing = [30] * 300, list(range(300))
        self.passes(*samples([30 + time * (time % 2) for time in growing], [min(time, 100) for time in growing]))
        # A start, and one step, as when a member joins.
        self.passes(*samples([6] + [40] * 149 + [52] * 150, level))
        self.fails("levels-off", *samples(growing, level))
        self.fails("levels-off", *samples(level, growing))


class Upgrades(unittest.TestCase):
    """Scripts stand in for the tools. They give only their version."""

    def setUp(self) -> None:
        self.folder = Path(mkdtemp(prefix="hypertools-soak-upgrades.")).absolute()
        self.addCleanup(shutil.rmtree, self.folder)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.folder)
        scenario = Scenario(seed=1, nodes=3, staged=0, database="registry", private=False, delay=0, rest=1000)
        self.cluster = Cluster(scenario, self.tools("0.7.0"), History(Path("history.jsonl")), 0)
        self.addCleanup(self.cluster.close)
        old = self.tools("0.6.0")
        self.cluster.nodes = [self.cluster.make(old, staged=False) for _ in range(3)]
        self.play = run.Run(self.cluster, None)

    def tools(self, version: str) -> Tools:
        source = Path(mkdtemp(dir="."))
        for name in TOOLS:
            (source / name).write_text(f"#!/bin/sh\necho {version}\n")
            (source / name).chmod(0o700)
        return Tools(source, source / "tools")

    def upgrade_one(self) -> None:
        self.cluster.old_nodes()[0].tools = self.cluster.tools

    def test_upgrades_are_spread_over_the_run(self) -> None:
        now, times = 0, []
        with patch.object(self.cluster.history, "now", lambda: now), patch("time.sleep"), patch.object(
            run, "EVENTS", [event for event in EVENTS if event.name != "upgrade"]
        ):
            for names in self.play._choose_episodes(end=100):
                if names == ["upgrade"]:
                    times.append(now)
                    self.upgrade_one()
                now += 1
        self.assertEqual(times, [25, 50, 75])

    def test_no_run_ends_before_the_last_upgrade(self) -> None:
        episodes = self.play._remaining_upgrades()
        for _ in range(3):
            self.assertEqual(next(episodes), ["upgrade"])
            self.upgrade_one()
        self.assertEqual(list(episodes), [])

    def test_no_two_nodes_are_upgraded_at_once(self) -> None:
        episode = self.play._new_episode()
        self.assertEqual(upgradable(episode), self.cluster.nodes)
        episode.harm("upgraded")
        self.assertEqual(upgradable(episode), [])

    def test_a_run_waits_for_the_new_card(self) -> None:
        for node in self.cluster.nodes:
            node.keys["localKey"] = "y" * 52
        with patch.object(Node, "query", return_value=[(b"a card of hypertools 0.6.0",)]):
            self.cluster.wait_for_cards()
            self.upgrade_one()
            self.assertRaises(Stuck, self.cluster.wait_for_cards)
