"""A streamed completion that runs in the background while a test stops the servers behind it."""

import http.client
import json
import threading
import time
import urllib.error
import urllib.request

_DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class LongStream:
    def __init__(self, url: str, model: str, tokens: int, silence_seconds: float = 300, **members: object):
        self.worker = ""  # as a gateway names it
        self.pieces = 0
        self.problem = ""
        self.began, self.ended = time.monotonic(), 0.0
        self._has_begun = threading.Event()
        body = {"model": model, "prompt": "hello world", "max_tokens": tokens, "stream": True, **members}
        request = urllib.request.Request(
            f"{url}/v1/completions", json.dumps(body).encode(), {"Content-Type": "application/json"}
        )
        self._thread = threading.Thread(target=self._run, args=(request, silence_seconds), daemon=True)
        self._thread.start()

    def wait_begun(self) -> LongStream:
        self._has_begun.wait()
        assert self.pieces, self.problem
        return self

    def is_running(self) -> bool:
        return self._thread.is_alive()

    def outcome(self) -> str:
        """Waits for the end. Returns `whole`, or what went wrong."""
        self._thread.join()
        return self.problem or "whole"

    def _run(self, request: urllib.request.Request, silence_seconds: float) -> None:
        try:
            with _DIRECT.open(request, timeout=silence_seconds) as answer:
                self.worker = answer.headers.get("x-dynamod-worker", "")
                self.problem = self._read(answer)
        except urllib.error.HTTPError as error:
            self.problem = f"status {error.code}: {error.read().decode()}"
        except (OSError, http.client.HTTPException) as error:
            self.problem = f"cut after {self.pieces} pieces: {error!r}"
        self.ended = time.monotonic()
        self._has_begun.set()

    def _read(self, answer: http.client.HTTPResponse) -> str:
        reason = None
        for line in answer:
            if line.strip() == b"data: [DONE]":
                return "" if reason == "length" else f"cut after {self.pieces} pieces: finish_reason is {reason}"
            if not line.startswith(b"data: "):
                continue
            event = json.loads(line.removeprefix(b"data: "))
            if "choices" not in event:
                return f"cut after {self.pieces} pieces: {event}"
            for choice in event["choices"]:
                reason = choice.get("finish_reason") or reason
                self.pieces += 1
                self._has_begun.set()
        return f"cut after {self.pieces} pieces"
