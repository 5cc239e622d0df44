#!/usr/bin/env python3
"""Requests with asyncio. Run `prices.py` in one terminal, and `prices.py ACME INITECH` in another.

The server runs until Ctrl-C or `bowline ctl --name prices stop`.
"""

import argparse
import asyncio
import contextlib
import logging

import bowline

PRICES = {b"ACME": b"101.25", b"INITECH": b"7.50"}


async def serve(device: str) -> None:
    async with bowline.Engine(name="prices", device=device) as engine:
        async for item in engine:
            match item:
                case bowline.Request(data=symbol):
                    with contextlib.suppress(bowline.Excluded, bowline.BackPressured):  # it has left, or reads nothing
                        item.reply(PRICES.get(symbol, b"unknown"))
                case bowline.Event(peer, kind):
                    logging.info("%s: %s", peer.name, kind.name)


async def ask(server: bowline.Peer, symbol: str) -> str:
    try:
        return (await server.request(symbol.encode(), timeout=60)).decode()
    except bowline.RequestFailed as failure:
        return str(failure)


async def ask_for_all(device: str, symbols: list[str]) -> None:
    async with bowline.Engine(name="desk", device=device) as engine:
        answers = await asyncio.gather(*(ask(engine.peer("prices"), symbol) for symbol in symbols))
    for symbol, answer in zip(symbols, answers):
        print(symbol, answer)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("symbols", nargs="*")
    parser.add_argument("--device", default="host:prices")
    arguments = parser.parse_args()
    logging.basicConfig(level=logging.INFO)
    with contextlib.suppress(KeyboardInterrupt):
        asyncio.run(ask_for_all(arguments.device, arguments.symbols) if arguments.symbols else serve(arguments.device))
