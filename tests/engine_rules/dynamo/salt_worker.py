"""The light worker, which also logs the salt of each request as a call."""

import asyncio

import light_worker


class SaltWorker(light_worker.LightWorker):
    async def generate(self, request, _context=None):
        nvext = (request.get("extra_args") or {}).get("nvext") or {}
        light_worker.note_call(f"salt {nvext.get('cache_salt')}")
        async for piece in super().generate(request):
            yield piece


light_worker.LightWorker = SaltWorker
asyncio.run(light_worker.main())
