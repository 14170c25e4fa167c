"""Asks a node seeded random questions through each door, and compares the answers with those of SQLite.

queries.py table SEED          prints a table as CSV
queries.py ask SEED COUNT URL  asks the node that has loaded it as the collection `t`
queries.py entries SEED COUNT URL  compares the doors to the entries of a registry with `list-entry`

HTTP requests carry the token in $READ_TOKEN.
"""
import csv
import json
import os
import sqlite3
import subprocess
import sys
import urllib.parse
import urllib.request
from datetime import date, timedelta
from random import Random

COLUMNS = ["id", "low", "n", "word", "day", "Cost Total $"]
CHOICES = {
    "low": [-10.5, -2, -0.25, 0, 0.1, 3, 1e21],
    "n": [-300, -1, 0, 1, 2, 70000],
    "word": ["a", "ab", "b", "B", "é", "=1+1", "x, y", "this and that"],
    "day": [str(date(1969, 12, 30) + timedelta(days)) for days in range(5)],
    "Cost Total $": list(range(40)),
}


def rows(seed):
    random = Random(seed)
    return [[number - 20] + [random.choice(CHOICES[name] + [None]) for name in COLUMNS[1:]] for number in range(1300)]


def condition(random):
    """As it is typed, and in SQL."""
    name, sign = random.choice(COLUMNS), random.choice(["=", "=", "!=", "<", "<=", ">", ">="])
    value = random.choice(CHOICES.get(name, [-21, 0, 600.5, 1279]) + [None] * (sign in ("=", "!=")))
    if value is None:
        return name + sign, f'"{name}" IS {"NOT" * (sign == "!=")} NULL'
    text = f"'{value}'" if isinstance(value, str) else str(value)
    return f"{name}{sign}{text}", f'"{name}" {sign} {text}'


def tool(*words):
    result = subprocess.run(words, capture_output=True, text=True)
    assert result.returncode in (0, 1) and not result.stderr, (words, result.stderr)
    return [json.loads(line) for line in result.stdout.splitlines()]


def fetch(url, body=None):
    headers = {"Content-Type": "application/json", "Authorization": f"Bearer {os.environ['READ_TOKEN']}"}
    request = urllib.request.Request(url, body and json.dumps(body).encode(), headers)
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
        return json.load(response)


def pages(url, parameters, path="t"):
    while True:
        page = fetch(f"{url}{path}?{urllib.parse.urlencode(parameters, quote_via=urllib.parse.quote)}")
        yield page
        if "next" not in page:
            return
        parameters = {**parameters, "after": json.dumps(page["next"])}


def ask(seed, count, url):
    random, database, plans = Random(seed), sqlite3.connect(":memory:"), set()
    database.execute("CREATE TABLE t(" + ", ".join(f'"{name}"' for name in COLUMNS) + ")")
    database.executemany("INSERT INTO t VALUES (?, ?, ?, ?, ?, ?)", rows(seed))
    for _ in range(count):
        conditions = [condition(random) for _ in range(random.choice([0, 1, 1, 2, 2, 3]))]
        typed, sort = " and ".join(text for text, _ in conditions), random.choice(COLUMNS + [None])
        reverse, limit = random.random() < 0.5, random.choice([1, 7, 1100, 2000]) if sort else 2000
        order = ", ".join(f'"{name}" {"DESC" * reverse}' for name in [sort or "id", "id"])
        where = " AND ".join(sql for _, sql in conditions) or "1"
        wanted = [number for number, in database.execute(f"SELECT id FROM t WHERE {where} ORDER BY {order}")]
        filters = ["--where", typed] * bool(typed)
        options = filters + ["--sort", sort] * bool(sort) + ["--reverse"] * reverse + ["--limit", str(limit), "--json"]
        parameters = {"only.where": typed, "by.field": sort or "", "reverse": int(reverse), "limit": random.choice([150, 1000])}
        answers = {
            "rpc-call": tool("rpc-call", "list-t", *options),
            "hdb-view": tool("hdb-view", "scan", "t", *options),
            "HTTP": [record for page in pages(url, parameters) for record in page["records"]][:limit],
        }
        for door, records in answers.items():
            found = [record["id"] for record in records]
            assert (found if sort else sorted(found, reverse=reverse)) == wanted[:limit], (door, options)
        counts = tool("rpc-call", "list-t", "--count", *filters) + tool("hdb-view", "count", "t", *filters)
        counts.append(sum(page["count"] for page in pages(url, {"only.where": typed, "only.count": 1})))
        assert counts == [len(wanted)] * 3, (filters, counts, len(wanted))
        plan, = tool("rpc-call", "list-t", "--explain", *options)
        plans.add((plan["index"] is not None, plan["sortsInMemory"]))
    print(f"{count} agree, by {len(plans)} kinds of plans")


def entries(seed, count, url):
    random = Random(seed)
    calls = [lambda request: tool("rpc-call", "list-entries", json.dumps(request))[0],
             lambda request: fetch(url + "calls/list-entries", request)]
    for _ in range(count):
        where = random.choice(["type>audio", "type=text", "name<model-0040", "owner!=ann", "description=none"])
        owner, search = random.choice(["", "bob"]), random.choice(["", "", "model-001"])
        sort, reverse = random.choice([None, "type", "owner", "description"]), random.random() < 0.5
        options = ["--where", f"owner={owner} and " * bool(owner) + where, "--search", search, "--json"]
        options += ["--sort", sort] * bool(sort) + ["--reverse"] * reverse
        wanted, (plan,) = tool("rpc-call", "list-entry", *options), tool("rpc-call", "list-entry", "--explain", *options)
        assert tool("rpc-call", "list-entries", *options) == wanted, options
        assert [entry["name"] for entry in tool("hdb-view", "find", *options)] == [entry["name"] for entry in wanted], options
        shared = {"owner": owner, "search": search, "limit": 17}
        request = {**shared, "where": where, "sort": sort, "reverse": reverse}
        for call in calls:
            found = [call(request)]
            while "next" in found[-1]:
                found.append(call({**request, "after": found[-1]["next"]}))
            assert [entry for page in found for entry in page["entries"]] == wanted, request
            assert (call({"count": request}), call({"explain": request})) == ({"count": len(wanted)}, plan), request
        parameters = {**shared, "only.where": where, "by.field": sort or "", "reverse": int(reverse)}
        assert [entry for page in pages(url, parameters, "entries") for entry in page["entries"]] == wanted, parameters
        for kind, answer in ("only.count", {"count": len(wanted)}), ("only.plan", plan):
            assert list(pages(url, {**parameters, kind: 1}, "entries")) == [answer], (kind, parameters)
    print(count, "agree")


if sys.argv[1] == "table":
    csv.writer(sys.stdout).writerows([COLUMNS] + rows(int(sys.argv[2])))
else:
    {"ask": ask, "entries": entries}[sys.argv[1]](int(sys.argv[2]), int(sys.argv[3]), sys.argv[4])
