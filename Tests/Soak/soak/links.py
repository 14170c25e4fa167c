"""The network between the nodes: relays on the loopback that delay bytes, and hold or reset what crosses a cut.

Each node advertises its relay, and the nodes learn these addresses from each other as they do anywhere. So a relay knows
who is called, and asks the system who calls.
"""

import asyncio
import os
import time
from asyncio import StreamReader, StreamWriter
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path
from threading import Thread

Link = frozenset[str]


class Links:
    def __init__(self, delay: float, owners: Callable[[], dict[int, str]]) -> None:
        """`owners` gives the node of each process id."""
        self.cut: set[Link] = set()
        self.resets = False
        self.behind: set[str] = set()  # the nodes whose links take two seconds longer
        self._delay = delay
        self._owners = owners
        self._loop = asyncio.new_event_loop()
        self._servers: list[asyncio.base_events.Server] = []
        self._tasks: set[object] = set()  # The loop does not keep a waiting task alive.
        self._thread = Thread(target=self._loop.run_forever, daemon=True)
        self._thread.start()

    def add(self, node: str, socket: str) -> str:
        """Opens the relay to a node's Unix socket, and returns its address."""
        opening = asyncio.start_server(partial(self._relay, node, socket), "127.0.0.1", 0)
        self._servers.append(asyncio.run_coroutine_threadsafe(opening, self._loop).result())
        return f"127.0.0.1:{self._servers[-1].sockets[0].getsockname()[1]}"

    def close(self) -> None:
        async def finish() -> None:
            for server in self._servers:
                server.close()
            while tasks := asyncio.all_tasks() - {asyncio.current_task()}:
                for task in tasks:
                    task.cancel()
                await asyncio.wait(tasks)

        asyncio.run_coroutine_threadsafe(finish(), self._loop).result()
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()

    def _caller(self, writer: StreamWriter) -> str | None:
        ports = [f"{writer.get_extra_info(end)[1]:04X}" for end in ("peername", "sockname")]
        rows = (line.split() for line in Path("/proc/net/tcp").read_text().splitlines() if ports[0] in line)
        sockets = {f"socket:[{row[9]}]" for row in rows if [row[1][-4:], row[2][-4:]] == ports}
        for pid, node in self._owners().items():
            with suppress(OSError):
                for descriptor in os.listdir(f"/proc/{pid}/fd"):
                    with suppress(OSError):
                        if os.readlink(f"/proc/{pid}/fd/{descriptor}") in sockets:
                            return node
        return None

    async def _relay(self, node: str, socket: str, reader: StreamReader, writer: StreamWriter) -> None:
        self._tasks.add(asyncio.current_task())
        writers = [writer]
        directions = []
        try:
            # A connection of nobody known would outlast every cut.
            if caller := self._caller(writer):
                link = Link((caller, node))
                await self._passable(link)
                far_reader, far_writer = await asyncio.open_unix_connection(socket)
                writers.append(far_writer)
                directions = [asyncio.create_task(self._carry(link, *ends))
                              for ends in ((reader, far_writer), (far_reader, writer))]
                await asyncio.wait(directions, return_when=asyncio.FIRST_COMPLETED)
        except (OSError, asyncio.CancelledError):
            pass
        finally:
            for direction in directions:
                direction.cancel()
            for end in writers:
                end.close()
            self._tasks.discard(asyncio.current_task())

    async def _carry(self, link: Link, reader: StreamReader, writer: StreamWriter) -> None:
        under_way: asyncio.Queue[tuple[float, bytes]] = asyncio.Queue(256)

        async def receive() -> None:
            with suppress(OSError):
                while data := await reader.read(1 << 16):
                    await under_way.put((time.monotonic() + self._delay + 2 * bool(link & self.behind), data))
            await under_way.put((time.monotonic() + self._delay, b""))

        receiving = asyncio.create_task(receive())
        try:
            while True:
                due, data = await under_way.get()
                await asyncio.sleep(due - time.monotonic())
                await self._passable(link)
                if not data:
                    return
                writer.write(data)
                await writer.drain()
        except OSError:
            pass
        finally:
            receiving.cancel()

    async def _passable(self, link: Link) -> None:
        while link in self.cut:
            if self.resets:
                raise ConnectionResetError
            await asyncio.sleep(0.05)
