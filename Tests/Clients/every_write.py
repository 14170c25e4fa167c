"""Takes each method, route and command that writes through each door of the nodes a, b and c.

It asks the node what writes, and fails for a write that it has no case for. With `relay`, it carries the links of c, which
stand still while the file `held` exists.
"""

import asyncio
import base64
import http.client
import json
import os
import re
import socket
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from itertools import count
from pathlib import Path
from typing import Callable


async def relay():
    async def carry(source, sink):
        while data := await source.read(1 << 16):
            while os.path.exists("held"):
                await asyncio.sleep(0.02)
            sink.write(data)
        sink.close()

    for node in "ab":
        async def join(source, sink, node=node):
            back, on = await asyncio.open_unix_connection(f"{node}.sock")
            await asyncio.gather(carry(source, on), carry(back, sink), return_exceptions=True)
        await asyncio.start_unix_server(join, f"{node}.sock.far")
    print("ready", flush=True)
    await asyncio.sleep(600)


# The doors. Each gives an Answer.

@dataclass
class Answer:
    status: int
    text: str
    is_replay: bool = False
    allowed: str = ""


def web(node, method, path, body=None, key=None, token="admin"):
    headers = {"Authorization": "Bearer " + Path(f"{token}.token").read_text().strip()}
    if key:
        headers["Idempotency-Key"] = key
    connection = http.client.HTTPConnection("localhost")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect(f"{node}.web")
    connection.request(method, path, body if body is None or isinstance(body, str) else json.dumps(body), headers)
    reply = connection.getresponse()
    answer = Answer(reply.status, reply.read().decode(), reply.getheader("Idempotent-Replayed") == "true",
                    reply.getheader("Allow", ""))
    connection.close()
    return answer


def tool(*words, text=""):
    result = subprocess.run(words, input=text, capture_output=True, text=True)
    return Answer(result.returncode, result.stdout + result.stderr, "replayed" in result.stdout + result.stderr)


def call(node, method, request, key=None, form=None):
    return tool("rpc-call", "--server", Path(f"{node}.address").read_text().strip(), "--identity", "admin.key", "--wait-signed",
                *["--idempotency-key", key] * bool(key), method, form or json.dumps(request), text=json.dumps(request))


def admin(node, *words, text=""):
    answer = tool("registry-admin", *words, "--store", node, text=text)
    if "may be stale" in answer.text:
        return Answer(3, answer.text)
    patiently(lambda: web(node, "POST", "/calls/wait-signed"))
    return answer


def patiently(ask):
    """No answer is not a wrong one, and a slow machine may need longer than a node waits for a majority."""
    for _ in range(20):
        if (answer := ask()).status not in (3, 503):
            break
    return answer


def must(method, path, body=None):
    answer = patiently(lambda: web("a", method, path, body))
    assert answer.status < 300, (method, path, answer)
    return answer


@dataclass
class Case:
    """Its functions take a name that no other case has."""

    before: Callable  # what all nodes have seen
    newer: Callable  # what c has missed
    send: Callable  # also takes the node and the key
    holds: Callable  # also takes the answer
    state: Callable = None  # for a write that takes a key


def nothing(name):
    pass


def record_cases(collection):
    def record(name, value):
        if collection == "counter":
            return {"name": name, "value": value}
        return {"name": name, "driveKey": "7" * 64, "type": "text", "description": str(value)}

    def put(value, end=""):
        return lambda name: must("PUT", f"/{collection}/{name}{end}?wait=signed", record(name + end, value))

    def value(name):
        found = json.loads(patiently(lambda: web("a", "GET", f"/{collection}/{name}?consistency=fresh")).text)
        return found.get("value") or int(found.get("description", 0))

    def leaves(wanted):
        return lambda name, answer: answer.status in (0, 200, 201, 204) and value(name) == wanted

    def state(name):
        return value(name), value(name + "-to")

    def delete(name):
        must("DELETE", f"/{collection}/{name}?wait=signed")

    step = {"value": {"add": 1}} if collection == "counter" else {"description": {"eq": "2", "set": "3"}}
    requests = {
        f"put-{collection}": (put(1), put(2), lambda name: record(name, 1), leaves(1)),
        f"patch-{collection}": (nothing, put(2), lambda name: {"name": name, **step}, leaves(3)),
        f"delete-{collection}": (nothing, put(2), lambda name: {"name": name}, leaves(0)),
        "write": (put(1), delete, lambda name: {"changes": [{"put": collection, "record": record(name, 3), "ifAbsent": True}]},
                  leaves(3)),
    }
    if collection == "counter":
        requests["increment"] = (nothing, put(10), lambda name: {"name": name, "by": -4}, leaves(6))
    else:
        requests["ensure-entry"] = requests["put-entry"]
        requests["rename-entry"] = (put(1), put(2, "-to"), lambda name: {"name": name, "newName": name + "-to"},
                                    lambda name, answer: "NAME_TAKEN" in answer.text and state(name) == (1, 2))
    cases = {}

    def add(title, method, send):
        before, newer, request, holds = requests[method]
        cases[title] = Case(before, newer, lambda name, node, key: send(name, node, request(name), key), holds, state)

    def by_web(verb, path):
        return lambda name, node, body, key: web(
            node, verb, path.replace("NAME", name) + "?wait=signed", None if verb == "DELETE" else body, key)

    for method in requests:
        for form in [None, "--batch"] + ["--raw"] * (collection == "counter"):
            add(f"rpc-call {method} {form or ''}".strip(), method,
                lambda name, node, body, key, method=method, form=form: call(node, method, body, key, form))
        add(f"POST /calls/{method}", method, by_web("POST", f"/calls/{method}"))
    add("POST /write", "write", by_web("POST", "/write"))
    add(f"rpc-call patch-{collection} --return", f"patch-{collection}",
        lambda name, node, body, key: call(node, f"patch-{collection}", body, key, "--return"))
    for path in [f"/{collection}/NAME"] + ["/entries/NAME"] * (collection == "entry"):
        for verb in ("PUT", "PATCH", "DELETE"):
            add(f"{verb} {path}", f"{verb.lower()}-{collection}", by_web(verb, path))
    return cases


def member_cases():
    def request(name):
        return {"key": name.encode().hex().rjust(64, "1")}

    def change(method):
        return lambda name: must("POST", f"/calls/{method}?wait=signed", request(name))

    def leaves(is_member):
        # A member that never runs would be in the way of other cases, so this also removes it.
        return lambda name, answer: answer.status in (0, 204) and is_member == (
            patiently(lambda: web("a", "POST", "/calls/remove-writer?wait=signed", request(name))).status == 204)

    steps = {method: (change(method), change("remove-writer"), leaves(True)) for method in ("add-writer", "add-plain-writer")}
    steps["remove-writer"] = (nothing, change("add-plain-writer"), leaves(False))
    cases = {}
    for method, (before, newer, holds) in steps.items():
        cases[f"rpc-call {method}"] = Case(
            before, newer, lambda name, node, key, method=method: call(node, method, request(name), key), holds)
        cases[f"POST /calls/{method}"] = Case(before, newer, lambda name, node, key, method=method: web(
            node, "POST", f"/calls/{method}?wait=signed", request(name), key), holds)
        words = method.replace("plain-writer", "writer --no-vote").split()
        cases[" ".join(["registry-admin", *words])] = Case(
            before, newer, lambda name, node, key, words=words: admin(node, *words, request(name)["key"]), holds)
    cases["registry-admin rotate"] = Case(
        nothing, lambda name: change("add-plain-writer")(name + "-old"),
        lambda name, node, key: admin(node, "rotate", request(name + "-old")["key"], request(name)["key"]), leaves(True))
    return cases


def schema_cases():
    def add(name, node="a"):
        return admin(node, "schema", "add", "--name", name, "--key", "id", "-", text='{"id":1}')

    def set_newest(name, node, key):
        return admin(node, "schema", "set", "--json", "-", text=admin("a", "schema", "show").text)

    return {
        "registry-admin schema add": Case(nothing, add, lambda name, node, key: add(name + "b", node),
                                          lambda name, answer: answer.status == 0),
        "registry-admin schema set": Case(nothing, add, set_newest, lambda name, answer: '"appended":false' in answer.text),
    }


def model_cases():
    def repo(name):
        return {"organization": "me", "name": name}

    def lines(text):
        file = {"path": "w", "encoding": "base64", "content": base64.b64encode(text.encode()).decode()}
        return json.dumps({"key": "header", "value": {"summary": "s"}}) + "\n" + json.dumps({"key": "file", "value": file})

    def commit(text):
        return lambda name: must("POST", f"/api/models/me/{name}/commit/main", lines(text))

    def create(name):
        must("POST", "/api/repos/create", repo(name))
        commit("old")(name)

    def delete(name):
        must("DELETE", "/api/repos/delete", repo(name))

    def tag(name):
        must("POST", f"/api/models/me/{name}/tag/main", {"tag": "t"})

    def content(name, revision):
        must("POST", "/calls/status?consistency=fresh")
        answer = patiently(lambda: web("a", "GET", f"/me/{name}/resolve/{revision}/w"))
        return answer.text if answer.status == 200 else None

    def shows(text, revision="main", end=""):
        return lambda name, answer: answer.status in (0, 200) and content(name + end, revision) == text

    def has_one_commit(name, answer):
        return shows("new")(name, answer) and len(json.loads(must("GET", f"/api/models/me/{name}/commits/main").text)) == 1

    def hub(method, path, body=lambda name: {}):
        return lambda name, node, key: web(node, method, "/api/" + path.replace("NAME", f"models/me/{name}"), body(name), key)

    def drive(*words):
        return lambda name, node, key: tool("hc-drive", *(word.replace("NAME", f"me/{name}") for word in words), "--store", node)

    Path("old").mkdir()
    Path("old/w").write_text("old")
    offer = hub("POST", "NAME/preupload/main", lambda name: {"files": [{"path": "w", "size": 3, "sample": ""}]})
    new = commit("new")
    return {
        "hub commit": Case(create, new, hub("POST", "NAME/commit/main", lambda name: lines("old")), shows("old")),
        "hub preupload": Case(create, new, offer, lambda name, answer: answer == offer(name, "a", None)),
        "hub create": Case(create, delete, hub("POST", "repos/create", repo), shows(None)),
        "hub delete": Case(create, new, hub("DELETE", "repos/delete", repo), shows(None)),
        "hub move": Case(create, new, hub("POST", "repos/move", lambda name: {
            "fromRepo": f"me/{name}", "toRepo": f"me/{name}-to"}), shows("new", end="-to")),
        "hub duplicate": Case(create, new, hub("POST", "NAME/duplicate", lambda name: {"repository": f"me/{name}-to"}),
                              shows("new", end="-to")),
        "hub makeTag": Case(create, new, hub("POST", "NAME/tag/main", lambda name: {"tag": "t"}), shows("new", "t")),
        "hub makeBranch": Case(create, new, hub("POST", "NAME/branch/t"), shows("new", "t")),
        "hub rollBack": Case(create, new, hub("POST", "NAME/rollback/main"), shows("old")),
        "hub undelete": Case(create, delete, hub("POST", "repos/undelete", repo), shows("old")),
        "hub deleteRef": Case(create, tag, hub("DELETE", "NAME/tag/t"), shows(None, "t")),
        "hub squash": Case(create, new, hub("POST", "NAME/super-squash/main"), has_one_commit),
        "hc-drive publish": Case(create, new, drive("publish", "old", "NAME"), shows("old")),
        "hc-drive pin": Case(nothing, create, drive("pin", "NAME"), shows("old")),
        "hc-drive tag": Case(create, new, drive("tag", "NAME", "main", "t"), shows("new", "t")),
        "hc-drive delete": Case(create, new, drive("delete", "--yes", "NAME"), shows(None)),
        "hc-drive prune": Case(create, new, drive("prune", "--yes", "--keep-last", "0", "NAME"), has_one_commit),
        "hc-drive undelete": Case(create, delete, drive("undelete", "NAME"), shows("old")),
        "hc-drive trash": Case(create, delete, drive("trash", "--empty", "--yes", "NAME"), shows(None)),
        "hc-drive mirror": Case(nothing, create, drive("mirror", "--upstream", os.environ["upstream"], "NAME"),
                                lambda name, answer: answer.status == 5),
    }


# These take files for a later commit, and decide nothing about the registry.
UPLOADS = {f"hub {name}" for name in ("largeFile", "xorb", "shard", "checkRight", "offerFiles", "xetToken", "offerCopies")}


def known_writes(is_registry):
    def listed(method, path):
        return json.loads(web("a", method, path).text)["error"].split(": ")[-1].split(", ")

    found = set()
    for method in listed("POST", "/calls/none"):
        if web("a", "POST", f"/calls/{method}", {}, token="read").status == 403:
            found |= {f"rpc-call {method}", f"POST /calls/{method}"}
    for path in listed("GET", "/none") + ["/entry/NAME"] * is_registry:
        # A repair needs a conflict, and is refused at a node that is behind: see registry-admin/repair.txt.
        if path not in ("/calls/METHOD", "/status/conflicts/repair"):
            found |= {f"{verb} {path}" for verb in web("a", "OPTIONS", path).allowed.split(", ")
                      if verb in ("PUT", "POST", "DELETE", "PATCH")}
    if is_registry:
        sources = Path(os.environ["CHECKOUT"], "Sources")
        table = re.search(r"var writes: Bool \{(.*?)default:", next(sources.rglob("HubRoute.swift")).read_text(), re.S)[1]
        found |= {f"hub {name}" for name in re.findall(r"\.(\w+)", table) if name != "model"} - UPLOADS
        for file in (sources / "Tools/hc-drive/Commands").glob("*.swift"):
            if re.search(r"access\.(carryOut|prune|empty|deleteModel)|\.publisher\(|Publisher\(", text := file.read_text()):
                found |= {f"hc-drive {name}" for name in re.findall(r'commandName: "([\w-]+)"', text)}
    return found


numbers = count()


def each(cases, step):
    with ThreadPoolExecutor(len(cases)) as pool:
        return list(pool.map(lambda item: step(*item), cases))


def named(cases):
    return [(title, case, f"n{next(numbers)}") for title, case in cases.items()]


def try_behind(cases):
    cases = named(cases)
    each(cases, lambda title, case, name: case.before(name))
    assert patiently(lambda: web("c", "POST", "/calls/status?wait=signed")).status == 200
    Path("held").touch()
    each(cases, lambda title, case, name: case.newer(name))
    with ThreadPoolExecutor(1) as pool:
        sent = pool.submit(each, cases, lambda title, case, name: patiently(lambda: case.send(name, "c", None)))
        time.sleep(0.3 + 0.05 * len(cases))
        Path("held").unlink()
    for (title, case, name), answer in zip(cases, sent.result()):
        if not case.holds(name, answer):
            print(f"at a node that is behind: {title}: {answer}")


def try_repeat(title, case, name):
    if not case.state:
        answer = case.send(name, "a", "k")
        if not re.search("cannot have an idempotency key|does not support Idempotency-Key", answer.text):
            print(f"does not refuse a key: {title}: {answer}")
        return
    case.before(name)
    first = patiently(lambda: case.send(name, "a", "k"))
    case.newer(name)
    state = case.state(name)
    second = patiently(lambda: case.send(name, "b", "k"))
    if first.is_replay or not second.is_replay or first.status != second.status or case.state(name) != state:
        print(f"repeated: {title}: {first}, then {second}")


def main(collection):
    records, members = record_cases(collection), {**schema_cases(), **member_cases()}
    models = model_cases() if collection == "entry" else {}
    cases = {**records, **members, **models}
    for title in sorted(known_writes(collection == "entry") ^ {title.split(" --")[0] for title in cases if "admin" not in title}):
        print(f"{'no such write' if title in cases else 'no case'}: {title}")
    try_behind(records)
    if models:
        try_behind(models)
    keyless = ("hc-drive", "registry-admin")
    each(named({title: case for title, case in cases.items() if not title.startswith(keyless)}), try_repeat)
    for title, case in members.items():
        try_behind({title: case})
    print(len(cases), "writes")


if sys.argv[1] == "relay":
    asyncio.run(relay())
else:
    main(sys.argv[1])
