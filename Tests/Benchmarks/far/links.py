"""Relays on the loopback that behave like a long line of limited rate, which loses nothing."""

import asyncio
import time
from asyncio import StreamReader, StreamWriter
from contextlib import suppress
from threading import Thread


class Links:
    def __init__(self) -> None:
        self.trip = 0.0  # seconds there and back
        self.rate = 1e12  # bytes a second, for each connection and direction
        self.byte_count = 0
        self._targets: dict[int, int] = {}
        self._kept: list[object] = []  # The loop keeps neither servers nor waiting tasks alive.
        self._loop = asyncio.new_event_loop()
        Thread(target=self._loop.run_forever, daemon=True).start()

    def open(self) -> int:
        """Returns the port of a new relay. A node must know it before it has a port of its own."""
        opening = asyncio.start_server(self._relay, "127.0.0.1", 0)
        server = asyncio.run_coroutine_threadsafe(opening, self._loop).result()
        self._kept.append(server)
        return int(server.sockets[0].getsockname()[1])

    def lead(self, relay: int, target: int) -> None:
        self._targets[relay] = target

    async def _relay(self, reader: StreamReader, writer: StreamWriter) -> None:
        self._kept.append(asyncio.current_task())
        with suppress(OSError, KeyError):
            target = self._targets[writer.get_extra_info("sockname")[1]]
            # The handshake of TCP.
            await asyncio.sleep(self.trip)
            far_reader, far_writer = await asyncio.open_connection("127.0.0.1", target)
            await asyncio.gather(self._carry(reader, far_writer), self._carry(far_reader, writer))
        writer.close()

    async def _carry(self, reader: StreamReader, writer: StreamWriter) -> None:
        under_way: asyncio.Queue[tuple[float, bytes]] = asyncio.Queue()

        async def send() -> None:
            free = 0.0
            with suppress(OSError):
                while data := await reader.read(1 << 15):
                    self.byte_count += len(data)
                    free = max(free, time.monotonic()) + len(data) / self.rate
                    under_way.put_nowait((free + self.trip / 2, data))
            under_way.put_nowait((0, b""))

        sending = asyncio.create_task(send())
        with suppress(OSError):
            while (part := await under_way.get())[1]:
                await asyncio.sleep(part[0] - time.monotonic())
                writer.write(part[1])
                await writer.drain()
        sending.cancel()
        writer.close()
