"""An application with event streams: a GET subscribes, and a POST sends an event to all."""
import asyncio
import os

SUBSCRIBERS: set[asyncio.StreamWriter] = set()


async def _answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    head = await reader.read(1 << 16)
    if head.startswith(b"GET /events"):
        writer.write(b"HTTP/1.1 %s\r\n\r\n:open\n\n" % (
            b"101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket" if b"websocket" in head
            else b"200 OK\r\nContent-Type: text/event-stream"))
        SUBSCRIBERS.add(writer)
        await reader.read()
        SUBSCRIBERS.remove(writer)
    elif head:
        writer.write(b"HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n")
        for subscriber in SUBSCRIBERS if head.startswith(b"POST") else ():
            subscriber.write(b"data: news\n\n")
    writer.close()


async def _serve() -> None:
    await (await asyncio.start_server(_answer, "127.0.0.1", int(os.environ["PORT"]), backlog=1024)).serve_forever()


if __name__ == "__main__":
    asyncio.run(_serve())
