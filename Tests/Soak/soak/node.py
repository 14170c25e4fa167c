"""One node: its processes, and the ways to ask it."""

import json
import shlex
import signal
import socket
import sqlite3
from contextlib import closing
from dataclasses import dataclass, field
from http.client import HTTPConnection, HTTPException
from threading import Thread
from typing import Any

from .history import History
from .processes import Process, Processes, Tools

COMMANDS = {
    "whole": ["registry-admin", "run"],
    "init": ["registry-admin", "init"],
    "order": ["ab-linearize", "follow", "--namespace", "registry"],
    "calls": ["rpc-serve", "--calls-only"],
    "peers": ["hc-log", "replicate", "--live", "--base"],
}


@dataclass
class Response:
    status: int  # 0 without a whole answer
    body: bytes = b""
    headers: dict[str, str] = field(default_factory=dict)

    def json(self) -> Any:
        return json.loads(self.body)


class Node:
    def __init__(self, name: str, tools: Tools, staged: bool, processes: Processes, history: History) -> None:
        self.name = name
        self.tools = tools
        self.parts = ["order", "calls", "peers"] if staged else ["whole"]
        self.disk = f"stores/{name}"
        self.store = f"{self.disk}/store"
        # A port could be taken by another program while the node is down.
        self.socket = f"{name}.sock"
        self.options = ["--store", self.store, "--name", name, "--listen", f"unix:{self.socket}",
                        "--http", f"unix:{name}.http", "--rights", "rights"]
        self.is_rotten = False  # whether its database has had damage
        self.keys: dict[str, Any] = {}
        self.running: dict[str, Process] = {}
        self.followers: list[Thread] = []
        self._processes = processes
        self._history = history

    @property
    def server(self) -> str:
        return f"{self.keys['rpcKey']}@unix:{self.socket}"

    def start(self, *parts: str, clock: str = "") -> None:
        for part in parts or self.parts:
            options = self.options
            if part != "whole":
                asking = ["registry-admin", "stage-options", part, "--", *options]
                options = shlex.split(self._processes.run(self.tools, *asking, limit=600).output)
            self.running[part] = self._processes.start(self.tools, *COMMANDS[part], *options, clock=clock)
            self.followers.append(Thread(target=self._follow, args=(part, self.running[part])))
            self.followers[-1].start()

    def stop(self, *parts: str, how: signal.Signals = signal.SIGKILL) -> list[Process]:
        stopped = [self.running.pop(part) for part in parts or list(self.running)]
        for process in stopped:
            process.send_signal(how)
        if how == signal.SIGKILL:
            for process in stopped:
                process.wait()
        return stopped

    def _follow(self, part: str, process: Process) -> None:
        """Logs with the times of the history, and from here, since the node's disk may be full."""
        assert process.stdin and process.stdout
        with process.stdin, process.stdout, open(f"{self.name}.log", "a", buffering=1) as file:
            for line in process.stdout:
                file.write(f"{self._history.now():.3f} {part}: {line}")
        if process.wait() != 0 or part != "init":
            if self.running.get(part) is process:
                self._history.note("exit", self.name, part, "broken", status=process.returncode)

    def query(self, text: str, *values: object) -> list[Any]:
        """Runs SQL on the store, past the tools."""
        with closing(sqlite3.connect(f"{self.store}/store.db", timeout=120, isolation_level=None)) as database:
            return database.execute(text, values).fetchall()

    def connect(self, timeout: float) -> HTTPConnection:
        connection = HTTPConnection("localhost")
        connection.sock = socket.socket(socket.AF_UNIX)
        try:
            connection.sock.settimeout(timeout)
            connection.sock.connect(f"{self.name}.http")
        except OSError:
            connection.close()
            raise
        return connection

    def http(self, method: str, path: str, body: bytes | None, headers: dict[str, str], timeout: float) -> Response:
        try:
            with closing(self.connect(timeout)) as connection:
                connection.request(method, path, body, headers)
                response = connection.getresponse()
                return Response(response.status, response.read(), {k.lower(): v for k, v in response.getheaders()})
        except (OSError, HTTPException) as error:
            return Response(0, repr(error).encode())
