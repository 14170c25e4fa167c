"""What a caller without a permission asks. It knows every key and name, and a public database answers it."""

import json
from functools import partial
from tempfile import TemporaryDirectory

from .caller import Caller, Operation
from .history import Entry, Outcome
from .models import MODELS


def by_tool(caller: Caller, way: str) -> Entry:
    server, base = caller.node.server, caller.node.keys["baseKey"]
    with caller.record("stranger", way) as entry, TemporaryDirectory(dir=".") as store:
        command = {
            "call": ["rpc-call", "--server", server, f"get-{caller.collection}", json.dumps({"name": "probe"})],
            "view": ["hdb-view", "get", "probe", "--collection", caller.collection, "--base", base, "--peer", server],
            "drive": ["hc-drive", "cat", f"model:{MODELS[0]}", "config.json", "--store", store, "--server", server],
        }[way]
        outcomes: dict[int, Outcome] = {0: "done", 1: "missing", 5: "refused", 8: "done"}
        entry.data["got"] = caller.run(entry, outcomes, *command).output[:200]
    return entry


def by_http(caller: Caller) -> Entry:
    records = f"/{caller.collection}"
    paths = [records, f"{records}/probe", f"{records}/probe/history", "/status", "/metrics", "/schema", "/graph"]
    if caller.cluster.scenario.database == "registry":
        paths += ["/api/models", f"/{MODELS[0]}/resolve/main/config.json"]
    with caller.record("stranger", caller.random.choice(paths)) as entry:
        response = caller.node.http("GET", entry.key, None, {}, caller.timeout)
        outcomes: dict[int, Outcome] = {200: "done", 203: "done", 401: "refused", 403: "refused", 404: "missing"}
        entry.outcome = outcomes.get(response.status, "unknown")
        entry.data["got"] = response.body[:200].decode(errors="replace") if entry.outcome == "done" else ""
    return entry


OPERATIONS = [
    Operation("stranger-call", 0.5, partial(by_tool, way="call")),
    Operation("stranger-view", 0.5, partial(by_tool, way="view")),
    Operation("stranger-drive", 0.5, partial(by_tool, way="drive"), "registry"),
    Operation("stranger-http", 2, by_http),
]
