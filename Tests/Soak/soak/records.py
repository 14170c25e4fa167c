"""Operations on records. A value is WRITE:COUNT, the id of the entry that wrote it and the increments since a put."""

import json
from collections.abc import Callable
from contextlib import AbstractContextManager, ExitStack
from dataclasses import replace
from functools import partial
from typing import Any
from uuid import uuid4

from .caller import Caller, Operation
from .history import Entry, Outcome
from .node import Node

# Few, so that writes meet.
KEYS = [f"record-{number}" for number in range(6)]
# Patches have records of their own, since a conditional put must know all fields.
PATCHED = [f"patched-{number}" for number in range(3)]
# With --wait-signed or --wait stored and one server, a caller repeats a plain write without an id, and so could apply it twice.
NO_RETRY = ["--retries", "0"]


def record(caller: Caller, key: str, value: str) -> dict[str, str]:
    required = {"type": "text", "driveKey": "7" * 64} if caller.cluster.scenario.database == "registry" else {}
    return {"name": key, "description": value, **required}


def request(caller: Caller, entry: Entry) -> dict[str, Any]:
    value = f"{entry.id}:0"
    if entry.kind == "patch":
        condition = {"eq": entry.data["expect"]} if "expect" in entry.data else {}
        sums = {"count": {"add": entry.data["add"]}} if entry.data["add"] else {}
        return {"name": entry.key, "description": {"set": value, **condition}, entry.data["field"]: value, **sums}
    return {"name": entry.key} if entry.kind == "delete" else record(caller, entry.key, value)


def change(caller: Caller, conditional: bool) -> AbstractContextManager[Entry]:
    """Begins a write. A conditional put or patch has the value that it expects, or None, in `expect`."""
    if caller.patched:
        # An entry of the registry has no number.
        add = caller.random.randrange(4) * (caller.cluster.scenario.database == "own")
        condition = {"expect": caller.known.values[caller.patched]} if conditional else {}
        return caller.record("patch", caller.patched, field=caller.random.choice(["type", "owner"]), add=add, **condition)
    key = caller.random.choice(KEYS)
    if conditional:
        return caller.record("put", key, expect=caller.known.values.get(key))
    kinds = ["put"] * 4 + ["delete"] + ["increment"] * 4 * (caller.cluster.scenario.database == "own")
    return caller.record(caller.random.choice(kinds), key)


def servers(caller: Caller, entry: Entry, fails_over: bool) -> list[Node]:
    """The caller's own node, and perhaps all others after it."""
    if not fails_over:
        return [caller.node]
    entry.node = ""
    return [caller.node, *(node for node in caller.cluster.nodes if node is not caller.node)]


def call(caller: Caller, entry: Entry, *options: str, fails_over: bool = False) -> str:
    if entry.kind == "put" and "expect" in entry.data:
        expected = entry.data["expect"]
        options += ("--if-unchanged", json.dumps(record(caller, entry.key, expected))) if expected else ("--if-absent",)
    method = "increment" if entry.kind == "increment" else f"{entry.kind}-{caller.collection}"
    nodes = servers(caller, entry, fails_over)
    # Without a majority, a node of the last release refuses by its own records.
    is_sure = all(node.tools is caller.cluster.tools for node in nodes)
    may_repeat = not fails_over and any(option.startswith("--wait") for option in options)
    result = caller.run(entry, {0: "done", 8: "accepted"}, "rpc-call", *caller.access(*nodes), *NO_RETRY * may_repeat,
                        *options, method, json.dumps(request(caller, entry)))
    if result.status == 5 and "CONDITION_FAILED" in result.errors:
        entry.outcome, entry.data["sure"] = "refused", is_sure
    elif entry.outcome == "unknown" and entry.node and "stored at" in result.errors:
        entry.outcome = "accepted"
    if entry.outcome == "done" and entry.kind in ("put", "patch"):
        caller.known.values[entry.key] = f"{entry.id}:0"
    return result.output


def write(caller: Caller, conditional: bool = False, fails_over: bool = False) -> Entry:
    with change(caller, conditional) as entry:
        call(caller, entry, fails_over=fails_over)
    return entry


def put(caller: Caller, key: str, by_http: bool = False) -> Entry:
    with caller.record("put", key) as entry:
        if by_http:
            send(caller, entry)
        else:
            call(caller, entry)
    return entry


def probe(caller: Caller) -> bool:
    """Whether a write at the node is signed, however slowly."""
    with caller.record("put", "probe") as entry:
        call(caller, entry, "--wait-signed")
    return entry.outcome == "done"


def write_and_ask(caller: Caller) -> Entry:
    """If a conditional write is only accepted, takes its ticket to any node."""
    with change(caller, conditional=True) as entry:
        output = call(caller, entry)
        if entry.outcome == "accepted" and "ticket" in output:
            other, ticket = caller.random.choice(caller.cluster.nodes), json.dumps(json.loads(output)["ticket"])
            result = caller.run(entry, {0: "done"}, "rpc-call", *caller.access(other), "outcome", ticket)
            if result.status in (None, 1, 3, 4, 5):
                entry.outcome = "refused" if "CONDITION_FAILED" in result.errors else "accepted"
            entry.data["asked"] = other.name
    return entry


def write_once(caller: Caller) -> Entry:
    with change(caller, conditional=caller.random.random() < 0.3) as entry:
        call(caller, entry, "--once", fails_over=True)
    return entry


def send(caller: Caller, entry: Entry, **headers: str) -> None:
    path, method = f"/{caller.collection}/{entry.key}", entry.kind.upper()
    body: object = None if entry.kind == "delete" else request(caller, entry)
    if entry.kind == "increment":
        path, method = "/calls/increment", "POST"
    elif entry.kind == "put" and "expect" in entry.data:
        expected = entry.data["expect"]
        condition: dict[str, object]
        condition = {"ifUnchanged": record(caller, entry.key, expected)} if expected else {"ifAbsent": True}
        path, method, body = "/write", "POST", {"changes": [{"put": caller.collection, "record": body, **condition}]}
    outcomes: dict[int, Outcome] = {200: "done", 201: "done", 204: "done", 202: "accepted", 404: "refused", 412: "refused"}
    is_old = caller.asks_old_node
    response = caller.http(entry, outcomes, method, path + "?wait=signed" * is_old, body, **headers)
    if b"NOT_SIGNED" in response.body:
        # Unless it is asked to, no node answers a stored write with 5xx.
        entry.outcome = "accepted" if is_old else "broken"


def write_by_http(caller: Caller) -> Entry:
    with change(caller, conditional=caller.random.random() < 0.3) as entry:
        send(caller, entry)
    return entry


def write_twice(caller: Caller) -> Entry:
    """Repeats a request under its key, as a caller does that has lost the answer. An accepted write is not repeated."""
    with change(caller, conditional=caller.random.random() < 0.3) as entry:
        entry.node, key, outcomes = "", str(uuid4()), []
        for node in caller.random.sample(caller.cluster.nodes, 2):
            send(replace(caller, node=node), entry, Idempotency_Key=key)
            outcomes.append(entry.outcome)
            if entry.outcome in ("refused", "accepted", "broken"):
                break
        entry.data["answers"] = outcomes
        if outcomes[0] == "done":
            entry.outcome = "broken" if entry.outcome in ("refused", "broken") else "done"
    return entry


def patch(caller: Caller, ways: list[Callable[[Caller], Entry]]) -> Entry | None:
    """Sets the value and one more field of a record that surely exists, and may add to its `count`."""
    key = caller.random.choice(PATCHED)
    if key in caller.known.values or put(caller, key).outcome == "done":
        return caller.random.choice(ways)(replace(caller, patched=key))
    return None


def batch(caller: Caller) -> Entry:
    """Many puts at once, which leave a node that is away far behind."""
    with ExitStack() as stack:
        keys = caller.random.sample(range(500), caller.random.choice([5, 50, 300]))
        entries = [stack.enter_context(caller.record("put", f"bulk-{key}")) for key in keys]
        result = caller.run(
            entries[0], {8: "unknown"}, "rpc-call", *caller.access(), "--batch", f"put-{caller.collection}",
            text="".join(json.dumps(request(caller, entry)) + "\n" for entry in entries))
        for entry, line in zip(entries, result.lines() if result.status is not None else []):
            if line["ok"]:
                entry.outcome = "done" if line.get("decided", True) else "accepted"
    return entries[0]


def read(caller: Caller, consistency: str = "current", fails_over: bool = False) -> Entry:
    """By a call or over HTTP. Only the default, `current`, may be unconfirmed."""
    with caller.record("read", caller.random.choice(KEYS), consistency=consistency) as entry:
        is_default, by_call = consistency == "current", fails_over or caller.random.random() < 0.5
        if is_default and caller.asks_old_node:
            # Such a node does not wait for its own writes.
            entry.data["consistency"] = "fresh"
        if by_call:
            result = caller.run(entry, {0: "done", 1: "missing", 8: "unconfirmed" if is_default else "broken"}, "rpc-call",
                                *caller.access(*servers(caller, entry, fails_over)),
                                *["--consistency", consistency] * (not is_default), f"get-{caller.collection}",
                                json.dumps({"name": entry.key}))
            note_value(caller, entry, result.output)
        else:
            query = f"?consistency={entry.data['consistency']}" * (entry.data["consistency"] != "current")
            response = caller.http(entry, {200: "done", 203: "unconfirmed", 404: "missing"}, "GET",
                                   f"/{caller.collection}/{entry.key}{query}")
            if b"NOT_FOUND_UNCONFIRMED" in response.body:
                entry.outcome = "unconfirmed"
            if entry.outcome == "unconfirmed" and query:
                entry.outcome = "broken"
            note_value(caller, entry, response.body.decode() if response.status != 404 else "")
    return entry


def read_with_proof(caller: Caller) -> Entry:
    with caller.record("read", caller.random.choice(KEYS), consistency="signed") as entry:
        # Status 4 is a proof that does not hold, or a state that does not follow one that was signed.
        result = caller.run(entry, {0: "done", 1: "missing", 4: "broken"}, "hdb-view", "get", "--json", entry.key,
                            "--collection", caller.collection, "--base",
                            caller.node.keys["baseKey"], "--peer", caller.node.server, "--identity", "caller.key")
        note_value(caller, entry, result.output)
    return entry


def note_value(caller: Caller, entry: Entry, text: str) -> None:
    """An unconfirmed read has no text if it has found no record."""
    if entry.outcome in ("done", "missing", "unconfirmed"):
        is_found = entry.outcome == "done" or entry.outcome == "unconfirmed" and text
        caller.known.values[entry.key] = entry.data["value"] = json.loads(text)["description"] if is_found else None
        if entry.outcome == "missing":
            entry.outcome = "done"


CALLS: list[Callable[[Caller], Entry]] = [
    partial(write, conditional=conditional, fails_over=fails_over) for conditional in (False, True)
    for fails_over in (False, True)]

OPERATIONS = [
    Operation("write", 10, write),
    Operation("failover-write", 8, partial(write, fails_over=True)),
    Operation("condition", 5, partial(write, conditional=True)),
    Operation("failover-condition", 3, partial(write, conditional=True, fails_over=True)),
    Operation("ticket", 3, write_and_ask),
    Operation("http-write", 12, write_by_http),
    Operation("patch", 8, partial(patch, ways=[*CALLS, write_and_ask])),
    Operation("http-patch", 4, partial(patch, ways=[write_by_http])),
    Operation("batch", 0.5, batch),
    Operation("read", 24, read),
    Operation("failover-read", 4, partial(read, fails_over=True)),
    # Each of these is about the promise of an option.
    Operation("once", 2, write_once),
    Operation("idempotency-key", 4, write_twice),
    Operation("patch-once", 3, partial(patch, ways=[write_once, write_twice])),
    Operation("local-read", 4, partial(read, consistency="local")),
    Operation("signed-read", 4, partial(read, consistency="signed")),
    Operation("proven-read", 3, read_with_proof),
]
