import asyncio
import os

import bowline


async def main() -> None:
    async with bowline.Engine("exchange.toml") as engine:
        async for item in engine:
            if isinstance(item, bowline.Message):
                if item.data == b"CRASH":
                    os._exit(0)
                print(item.data.decode(), flush=True)

asyncio.run(main())
