"""Asks a node seeded random questions through each door, and compares the answers with those of SQLite.

queries.py table SEED          prints a table as CSV
queries.py ask SEED COUNT URL  asks the node that has loaded it as the collection `t`
"""
import csv
import json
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


def pages(url, parameters):
    while True:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                f"{url}t?{urllib.parse.urlencode(parameters, quote_via=urllib.parse.quote)}") as response:
            page = json.load(response)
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


if sys.argv[1] == "table":
    csv.writer(sys.stdout).writerows([COLUMNS] + rows(int(sys.argv[2])))
else:
    ask(int(sys.argv[2]), int(sys.argv[3]), sys.argv[4])
