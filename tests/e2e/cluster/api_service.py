"""Forwards the Service `kubernetes` to the API server, which is all that pods need of kube-proxy.

Usage: api_service.py SERVICE_ADDRESS API_SERVER_PORT
"""

import asyncio
import contextlib
import sys


async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.suppress(ConnectionError), contextlib.closing(writer):
        while data := await reader.read(1 << 16):
            writer.write(data)
            await writer.drain()


async def forward(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    api_reader, api_writer = await asyncio.open_connection("127.0.0.1", int(sys.argv[2]))
    await asyncio.gather(copy(reader, api_writer), copy(api_reader, writer))


async def main() -> None:
    server = await asyncio.start_server(forward, sys.argv[1], 443)
    await server.serve_forever()


if __name__ == "__main__":
    asyncio.run(main())
