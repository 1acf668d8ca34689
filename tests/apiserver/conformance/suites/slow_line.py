"""A way to a server on which each answer takes longer, for clients that must have time to change their mind."""

import asyncio
import threading
from contextlib import contextmanager

from harness.servers import Server

_DELAY_SECONDS = 0.1
_PORT = 7443  # the network namespace is ours alone


@contextmanager
def slow_line(server: Server):
    """A kubeconfig that leads to the server on this way."""
    host, _, port = server.url.removeprefix("https://").rpartition(":")
    kubeconfig = server.folder / "slow.kubeconfig"
    kubeconfig.touch(mode=0o600)
    kubeconfig.write_text(server.kubeconfig.read_text().replace(server.url, f"https://{host}:{_PORT}"))

    async def forward(reader, writer, delay: float) -> None:
        try:
            while data := await reader.read(1 << 16):
                await asyncio.sleep(delay)
                writer.write(data)
                await writer.drain()
        except OSError:
            pass  # either side may go at any time
        finally:
            writer.close()

    async def accept(reader, writer) -> None:
        back, out = await asyncio.open_connection(host, int(port))
        await asyncio.gather(forward(reader, out, 0), forward(back, writer, _DELAY_SECONDS))

    loop = asyncio.new_event_loop()
    listener = loop.run_until_complete(asyncio.start_server(accept, host, _PORT))
    thread = threading.Thread(target=loop.run_forever, daemon=True)
    thread.start()
    try:
        yield kubeconfig
    finally:
        loop.call_soon_threadsafe(listener.close)
        loop.call_soon_threadsafe(loop.stop)
        thread.join()
