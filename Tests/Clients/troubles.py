"""Runs seeded jobs of the hub's client straight at a troubled upstream, and then through a node that mirrors it.

Usage: troubles.py SEED FOLDER UPSTREAM NODE [JOB]…

FOLDER is the one that soak/upstream.py serves at UPSTREAM. Each job has its own repository, faults, process and cache,
and all run at once. A job that passes at the upstream must pass through the node, with the same result. The client
keeps its default timeouts and retries, since they are what a node has to fit.
"""

import hashlib
import json
import multiprocessing
import os
import random
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from huggingface_hub import HfApi, HfFileSystem, hf_hub_download, snapshot_download

MB = 1 << 20
# The paths at which the mock sends bytes, after its redirect.
CONTENT = "/content/"


def digest(content):
    return hashlib.sha256(content).hexdigest()


class Repository:
    """Files and faults at the upstream. Each has its own random numbers, so that a job is the same when run alone."""

    def __init__(self, seed, root, job):
        self.random = random.Random(f"{seed} {job}")
        self.name, self.kind = f"far/{job}", self.random.choice(["model", "dataset"])
        self.path = f"datasets/{self.name}" if self.kind == "dataset" else self.name
        self.folder = root / self.path
        self.faults = []
        self.add("config.json", 100)

    def add(self, path, size, ref=""):
        """Writes a file of at least this size, and returns its size."""
        file = Path(f"{self.folder}{ref}", path)
        file.parent.mkdir(parents=True, exist_ok=True)
        return file.write_bytes(self.random.randbytes(self.random.randint(size, size + size // 4)))

    def spoil(self, on, **fault):
        self.faults.append({"on": f"/{self.name}{on}", **fault})


class Client:
    """What a script does with a repository. Each method returns something that can be compared."""

    def __init__(self, repository, endpoint, cache):
        self.name, self.kind, self.path = repository.name, repository.kind, repository.path
        self.api, self.files = HfApi(endpoint=endpoint), HfFileSystem(endpoint=endpoint)
        self.options = {"repo_type": self.kind, "endpoint": endpoint, "cache_dir": cache}

    def snapshot(self, pattern="*", revision=None):
        folder = Path(snapshot_download(self.name, allow_patterns=pattern, revision=revision, **self.options))
        files = sorted(file for file in folder.rglob(pattern) if file.is_file())
        return folder.name, [(str(file.relative_to(folder)), digest(file.read_bytes())) for file in files]

    def download(self, path):
        return digest(Path(hf_hub_download(self.name, path, **self.options)).read_bytes())

    def read(self, path, ranges):
        with self.files.open(f"{self.path}/{path}", cache_type="none") as file:
            return [(file.seek(start), digest(file.read(count))) for start, count in ranges]

    def refs(self):
        refs = self.api.list_repo_refs(self.name, repo_type=self.kind)
        return sorted((ref.name, ref.ref, ref.target_commit) for ref in refs.branches + refs.tags)


# A job prepares its repository, and returns the client's script.

def rate_limit(repository):
    for number in range(6):
        repository.add(f"part-{number}", repository.random.choice([1000, MB]))
    repository.spoil(f"/resolve/.*/part-{repository.random.randrange(6)}", status=429, seconds=4,
                     fields={"RateLimit": '"resolvers";r=0;t={left}'})
    return Client.snapshot


def many_workers(repository):
    size = repository.random.choice([MB // 8, MB])
    for number in range(80):
        repository.add(f"worker-{number % 10}-{number}.parquet", size)
    repository.spoil(CONTENT, rate=size // 5)

    def script(client):
        with ThreadPoolExecutor(10) as workers:
            return list(workers.map(client.snapshot, [f"worker-{number}-*" for number in range(10)]))
    return script


def broken_link(repository):
    size = repository.add("weights", repository.random.choice([4, 12]) * MB)
    repository.spoil("/", cut=size * 9 // 10, outage=2)
    return lambda client: client.download("weights")


def footer(repository):
    """The whole file would take four minutes."""
    size = repository.add("train.parquet", 24 * MB)
    repository.spoil(CONTENT, rate=100_000)
    ranges = [(size - 8, 8), (size - 5000, 4992), (0, 8), (repository.random.randrange(size), 20_000)]
    return lambda client: client.read("train.parquet", ranges)


def long_list(repository):
    """The whole list takes nine seconds or more, and that of one folder no time."""
    for number in range(300):
        repository.add(f"all/{number}", 10)
    size = repository.add("sample/rows", 1000)
    repository.spoil("/tree/.*recursive=(true|True|1)", delay=3)
    return lambda client: client.read("sample/rows", [(0, size)])


def shard_after_shard(repository):
    paths = [f"shards/{number}" for number in range(30)]
    for path in paths:
        repository.add(path, 5000)
    repository.random.shuffle(paths)
    return lambda client: [client.download(path) for path in paths]


def branches_and_tags(repository):
    for ref in repository.random.sample(["fp16", "onnx", "step-1000", "v1", "v2.0", "v3"], 4):
        repository.add("config.json", 100, f"@{ref}")
    return lambda client: [(ref, client.snapshot(revision=ref[0])) for ref in client.refs()]


def odd_name(repository):
    repository.add(repository.random.choice(["Icon\r", "logs\\run", "a\tb", "two\nlines"]), 10)
    return lambda client: (client.download("config.json"), client.snapshot("*.json"))


def only_ranges(repository):
    size = repository.add("giant", 10 * MB)
    repository.spoil(CONTENT, span=4 * MB)
    step = repository.random.randint(MB, 4 * MB)
    return lambda client: client.read("giant", [(start, step) for start in range(0, size, step)])


def mixed(repository):
    """Any use under any short trouble. The client fails under some of them even at the upstream."""
    choice = repository.random.choice
    size = repository.add("sub/weights", choice([MB // 2, 3 * MB]))
    repository.add("empty", 0)
    repository.spoil(choice(["/resolve/", CONTENT]), **choice([
        {"status": 429, "seconds": 2, "fields": {"Retry-After": "{left}"}},
        {"status": choice([408, 429, 500, 502, 503, 504]), "seconds": 2},
        {"drop": True, "seconds": 2},
        {"cut": MB // 4, "seconds": 2},
        {"silent": True, "seconds": 4},
        {"delay": 1},
    ]))
    ranges = [(repository.random.randrange(size), choice([8, MB])) for _ in range(3)]
    return choice([Client.snapshot, partial(Client.download, path="sub/weights"),
                   partial(Client.read, path="sub/weights", ranges=ranges)])


JOBS = {job.__name__: job for job in [rate_limit, many_workers, broken_link, footer, long_list, shard_after_shard,
                                      branches_and_tags, odd_name, only_ranges]}
MIXED = {f"mixed_{number}": mixed for number in range(5)}


def attempt(repository, script, endpoint, folder):
    """Runs a script in a child process, and leaves its outcome and the client's messages in a folder."""
    folder.mkdir(parents=True)
    os.dup2(os.open(folder / "messages", os.O_WRONLY | os.O_CREAT), 2)
    try:
        outcome = {"result": script(Client(repository, endpoint, folder / "cache"))}
    except Exception as error:
        outcome = {"error": " ".join(f"{type(error).__name__}: {error.__cause__ or error}".split())}
    (folder / "outcome").write_text(json.dumps(outcome))


def run(jobs, root, endpoint, folder):
    """Starts all faults anew, and returns the outcome of each job."""
    faults = [fault for repository, _ in jobs.values() for fault in repository.faults]
    (root / ".fault").write_text(json.dumps([{"indirect": True}, *faults]))
    context, deadline = multiprocessing.get_context("fork"), time.monotonic() + 120
    processes = {name: context.Process(target=attempt, args=(*job, endpoint.rstrip("/"), folder / name), daemon=True)
                 for name, job in jobs.items()}
    for process in processes.values():
        process.start()
    for process in processes.values():
        process.join(max(0, deadline - time.monotonic()))
    return {name: json.loads((folder / name / "outcome").read_text()) if process.exitcode == 0
            else {"error": "the job did not finish"} for name, process in processes.items()}


def main(seed, folder, upstream, node, *names):
    root, known, jobs = Path(folder), JOBS | MIXED, {}
    for name in names or known:
        repository = Repository(seed, root, name)
        jobs[name] = repository, known[name](repository)
    straight = run(jobs, root, upstream, Path("straight"))
    through = run(jobs, root, node, Path("through"))
    problems = []
    for name, (repository, _) in jobs.items():
        job = f"seed {seed}, {name}, under {json.dumps(repository.faults)}"
        if "error" in straight[name]:
            # Otherwise a broken mock would pass the test.
            if name not in MIXED:
                problems.append(f"{job}: at the upstream: {straight[name]['error']}")
        elif through[name] != straight[name]:
            reason = through[name].get("error", f"the results in */{name}/outcome differ")
            problems.append(f"{job}: through the node: {reason}")
    sys.exit("\n".join(problems) or 0)


if __name__ == "__main__":
    main(*sys.argv[1:])
