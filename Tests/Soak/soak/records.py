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

# Few, so that writes meet.
KEYS = [f"record-{number}" for number in range(6)]
# Patches have records of their own, since a conditional put must know all fields.
PATCHED = [f"patched-{number}" for number in range(3)]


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


def call(caller: Caller, entry: Entry, *options: str) -> str:
    if entry.kind == "put" and "expect" in entry.data:
        expected = entry.data["expect"]
        options += ("--if-unchanged", json.dumps(record(caller, entry.key, expected))) if expected else ("--if-absent",)
    method = "increment" if entry.kind == "increment" else f"{entry.kind}-{caller.collection}"
    signed = "--wait-signed" in options
    result = caller.run(entry, {0: "done" if signed else "stored"}, "rpc-call", *options, method,
                        json.dumps(request(caller, entry)))
    if result.status == 5 and "CONDITION_FAILED" in result.errors:
        entry.outcome = "refused"
        entry.data["sure"] &= signed
    elif entry.outcome == "unknown" and entry.node and "stored at" in result.errors:
        entry.outcome = "stored"
    if entry.outcome == "done" and entry.kind in ("put", "patch"):
        caller.known.values[entry.key] = f"{entry.id}:0"
    return result.output


def write(caller: Caller, signed: bool, conditional: bool = False) -> Entry:
    with change(caller, conditional) as entry:
        # Without --once, a repeated write may count twice.
        call(caller, entry, *caller.access(), "--retries", "0", *["--wait-signed"] * signed)
    return entry


def probe(caller: Caller, key: str = "probe") -> bool:
    """Whether a write at the node is signed."""
    with caller.record("put", key) as entry:
        call(caller, entry, *caller.access(), "--retries", "0", "--wait-signed")
    return entry.outcome == "done"


def write_and_ask(caller: Caller) -> Entry:
    """Takes the ticket of a conditional write to any node."""
    with change(caller, conditional=True) as entry:
        ticket = call(caller, entry, *caller.access(), "--retries", "0")
        if entry.outcome == "stored" and ticket:
            other = caller.random.choice(caller.cluster.nodes)
            result = caller.run(entry, {0: "done"}, "rpc-call", *caller.access(other), "outcome", ticket.strip())
            if result.status in (None, 1, 3, 4, 5):
                entry.outcome = "refused" if "CONDITION_FAILED" in result.errors else "stored"
            entry.data.update(asked=other.name, sure=True)
    return entry


def write_once(caller: Caller) -> Entry:
    nodes = caller.cluster.nodes
    with change(caller, conditional=caller.random.random() < 0.3) as entry:
        entry.node = ""
        call(caller, entry, *caller.access(*nodes), "--once", "--wait-signed")
    return entry


def send(caller: Caller, entry: Entry, signed: bool, **headers: str) -> None:
    path, method = f"/{caller.collection}/{entry.key}", entry.kind.upper()
    body: object = None if entry.kind == "delete" else request(caller, entry)
    if entry.kind == "increment":
        path, method = "/calls/increment", "POST"
    elif entry.kind == "put" and "expect" in entry.data:
        expected = entry.data["expect"]
        condition: dict[str, object]
        condition = {"ifUnchanged": record(caller, entry.key, expected)} if expected else {"ifAbsent": True}
        path, method, body = "/write", "POST", {"changes": [{"put": caller.collection, "record": body, **condition}]}
    outcomes: dict[int, Outcome] = {status: "done" if signed else "stored" for status in (200, 201, 204)}
    outcomes.update({202: "stored", 404: "refused", 412: "refused"})
    response = caller.http(entry, outcomes, method, path + "?wait=signed" * signed, body, **headers)
    if entry.node and b"NOT_SIGNED" in response.body:
        entry.outcome = "stored"
    entry.data["sure"] &= signed


def write_by_http(caller: Caller) -> Entry:
    with change(caller, conditional=caller.random.random() < 0.3) as entry:
        send(caller, entry, signed=caller.random.random() < 0.6)
    return entry


def write_twice(caller: Caller) -> Entry:
    """Repeats a request under its key, as a caller does that has lost the answer."""
    with change(caller, conditional=caller.random.random() < 0.3) as entry:
        entry.node, key, outcomes = "", str(uuid4()), []
        for node in caller.random.sample(caller.cluster.nodes, 2):
            send(replace(caller, node=node), entry, signed=True, Idempotency_Key=key)
            outcomes.append(entry.outcome)
            if entry.outcome == "refused":
                break
        entry.data["answers"] = outcomes
        if outcomes[0] == "done":
            entry.outcome = "broken" if entry.outcome == "refused" else "done"
    return entry


def patch(caller: Caller, ways: list[Callable[[Caller], Entry]]) -> Entry | None:
    """Sets the value and one more field of a record that surely exists, and may add to its `count`."""
    key = caller.random.choice(PATCHED)
    if key in caller.known.values or probe(caller, key):
        return caller.random.choice(ways)(replace(caller, patched=key))
    return None


def batch(caller: Caller) -> Entry:
    """Many puts at once, which leave a node that is away far behind."""
    with ExitStack() as stack:
        keys = caller.random.sample(range(500), caller.random.choice([5, 50, 300]))
        entries = [stack.enter_context(caller.record("put", f"bulk-{key}")) for key in keys]
        signed = caller.random.random() < 0.5
        result = caller.run(
            entries[0], {}, "rpc-call", *caller.access(), "--retries", "0", *["--wait-signed"] * signed, "--batch",
            f"put-{caller.collection}", text="".join(json.dumps(request(caller, entry)) + "\n" for entry in entries))
        for entry, line in zip(entries, result.lines() if result.status is not None else []):
            if line["ok"] or line["code"] == "NOT_SIGNED":
                entry.outcome = "done" if line["ok"] and signed else "stored"
    return entries[0]


def read(caller: Caller, consistency: str) -> Entry:
    """By a call or over HTTP."""
    with caller.record("read", caller.random.choice(KEYS), consistency=consistency) as entry:
        named = consistency != "local"
        if caller.random.random() < 0.5:
            text = caller.run(entry, {0: "done", 1: "missing"}, "rpc-call", *caller.access(),
                              *["--consistency", consistency] * named, f"get-{caller.collection}",
                              json.dumps({"name": entry.key})).output
        else:
            path = f"/{caller.collection}/{entry.key}" + f"?consistency={consistency}" * named
            text = caller.http(entry, {200: "done", 404: "missing"}, "GET", path).body.decode()
        note_value(caller, entry, text)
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
    if entry.outcome in ("done", "missing"):
        value = json.loads(text)["description"] if entry.outcome == "done" else None
        entry.outcome, entry.data["value"] = "done", value
        caller.known.values[entry.key] = value


OPERATIONS = [
    Operation("write", 8, partial(write, signed=False)),
    Operation("signed-write", 8, partial(write, signed=True)),
    Operation("condition", 2, partial(write, signed=False, conditional=True)),
    Operation("signed-condition", 5, partial(write, signed=True, conditional=True)),
    Operation("ticket", 3, write_and_ask),
    Operation("http-write", 10, write_by_http),
    Operation("once", 5, write_once),
    Operation("idempotency-key", 5, write_twice),
    Operation("patch", 6, partial(patch, ways=[partial(write, signed=False), partial(write, signed=True),
                                               partial(write, signed=True, conditional=True), write_and_ask])),
    Operation("patch-once", 4, partial(patch, ways=[write_once])),
    Operation("http-patch", 4, partial(patch, ways=[write_by_http, write_twice])),
    Operation("batch", 0.5, batch),
    Operation("local-read", 8, partial(read, consistency="local")),
    Operation("signed-read", 8, partial(read, consistency="signed")),
    Operation("fresh-read", 20, partial(read, consistency="fresh")),
    Operation("proven-read", 3, read_with_proof),
]
