"""Starts the tools, and ends all that it has started."""

import json
import os
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path
from threading import Lock
from typing import Any

Process = subprocess.Popen[str]
TOOLS = "ab-linearize hc-drive hc-log hdb-view registry-admin rpc-call rpc-serve".split()


def faketime_library() -> str:
    """faketime fails if a killed process with the same id has left its semaphore. The next try has another id."""
    for _ in range(50):
        result = subprocess.run(["faketime", "-m", "-f", "+0", "printenv", "LD_PRELOAD"], capture_output=True, text=True)
        if result.returncode == 0:
            return result.stdout.strip()
    raise RuntimeError(f"faketime does not run: {result.stderr}")


class Ended(Exception):
    """The run is over, so nothing is started any more."""


@dataclass
class Result:
    status: int | None  # None if the tool outlived its time, and was killed
    output: str
    errors: str

    def lines(self) -> list[Any]:
        return [json.loads(line) for line in self.output.splitlines()]


class Tools:
    """The tools of one version. They are linked or copied into the run, so that a new build does not change it."""

    def __init__(self, source: Path, folder: Path) -> None:
        self.folder = folder.absolute()
        folder.mkdir()
        for name in TOOLS:
            try:
                os.link((source / name).resolve(), folder / name)
            except OSError:
                shutil.copy(source / name, folder / name)
        # As the cards of a node with these tools name them.
        version = subprocess.run([self.folder / "rpc-serve", "--version"], capture_output=True, text=True).stdout
        self.software = f"hypertools {version.split()[-1]}"


class Processes:
    def __init__(self) -> None:
        self._started: list[Process] = []
        self._lock = Lock()
        self._ended = False
        # Even a soak that is killed leaves no server behind. The tie is to the thread that starts the process.
        self._tie = ["setpriv", "--pdeathsig", "KILL"] if shutil.which("setpriv") else []
        # The user's settings could name a DHT or another store. A small cache lets the memory level off soon.
        self._environment = {"PATH": os.environ["PATH"], "HYPERTOOLS_CACHE": "8M"}

    def start(self, tools: Tools, tool: str, *arguments: str, errors: int = subprocess.STDOUT, user: str = "operator",
              clock: str = "", **settings: str) -> Process:
        """Each user has a home, since the tools remember there what they have seen. `clock` is how far it is off, as +8d."""
        environment = {**self._environment, **settings, "HOME": os.path.abspath(f"homes/{user}")}
        if clock:
            library = faketime_library()
            environment.update(LD_PRELOAD=library, FAKETIME=clock, FAKETIME_DONT_FAKE_MONOTONIC="1", NO_FAKE_STAT="1")
        os.makedirs(environment["HOME"], exist_ok=True)
        with self._lock:
            if self._ended:
                raise Ended
            # SIGXFSZ stays ignored, as Python has it, so that a write beyond the limit of a file's size only fails.
            process = subprocess.Popen(
                [*self._tie, str(tools.folder / tool), *arguments], env=environment, text=True, errors="replace",
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, start_new_session=True,
                restore_signals=False)
            self._started = [other for other in self._started if other.returncode is None] + [process]
        return process

    def run(self, tools: Tools, tool: str, *arguments: str, limit: float, text: str = "", user: str = "operator",
            **settings: str) -> Result:
        process = self.start(tools, tool, *arguments, errors=subprocess.PIPE, user=user, **settings)
        try:
            output, errors = process.communicate(text, limit)
        except subprocess.TimeoutExpired:
            process.kill()
            return Result(None, *process.communicate())
        return Result(None if self._ended else process.returncode, output, errors)

    def end(self) -> None:
        with self._lock:
            self._ended = True
        for process in self._started:
            process.kill()
        for process in self._started:
            process.wait()
