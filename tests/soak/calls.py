"""Sends one request to a fleet's entry point, and records how it ended. Nothing is sent twice."""

import http.client
import json
import random
import re
import time
from contextlib import closing, suppress
from dataclasses import replace

import manifests
from record import End, Reply, Request
from table import Asked, Base, Clients, Engine
from weights import WORDS

PATIENCE_SECONDS = 90
PROMPTS = 500  # They are few, so that a soak's prefix index is full after the warm-up.
DOCUMENT_BYTES = 200_000


def ask(fleet, asked, model, *, tokens=WORDS, stream=False, clients=Clients.PATIENT, timeout=None, padding=0):
    began, backlog = fleet.record.now(), fleet.backlog_seconds
    # A long answer may be repeated once.
    own_length = 2 * tokens * fleet.token_seconds if tokens >= tokens_beyond_the_hold(fleet) else 0
    timeout = timeout or PATIENCE_SECONDS + own_length + backlog
    reply = complete(fleet, model, tokens, stream, {"User-Agent": clients}, timeout, padding)
    extra = own_length + max(backlog, fleet.backlog_seconds) + fleet.seconds_without_workers(began)
    request = Request(began, fleet.record.now(), asked, model, reply, clients, stream, extra)
    fleet.record.requests.append(request)
    return request


def tokens_beyond_the_hold(fleet):
    return round((manifests.hold_seconds(fleet.shape) + 5) / fleet.token_seconds)


def complete(fleet, model, tokens=WORDS, stream=False, headers=None, timeout=PATIENCE_SECONDS, padding=0):
    """Does not record the request. Its body is `padding` bytes larger than usual."""
    prompt = f"{random.randrange(PROMPTS)} " * 40
    # Dynamo's frontend would refuse a prompt beyond the tiny model's context, so it gets the bytes in another member.
    unread = {"user": "x" * padding} if padding and fleet.shape.is_dynamo else {}
    prompt += "" if unread else "x" * padding
    path, body = random.choice(
        [
            ("/v1/completions", {"prompt": prompt}),
            ("/v1/chat/completions", {"messages": [{"role": "user", "content": prompt}]}),
        ]
    )
    body |= unread | {"model": _name_at_entry(fleet.shape, model), "max_tokens": tokens, "stream": stream}
    reply = _post(fleet, path, body, headers or {}, timeout)
    if reply.end != End.ANSWERED:
        return reply
    return replace(read_answer(reply.text, tokens, stream), worker=reply.worker, queued_seconds=reply.queued_seconds)


def publishing_call(fleet, verb, model, **members):
    began = fleet.record.now()
    reply = _post(fleet, f"/v1/{verb}_lora_adapter", {"lora_name": model, **members}, {}, PATIENCE_SECONDS)
    waited = {"clients": None, "extra_seconds": fleet.seconds_without_workers(began)}
    fleet.record.requests.append(Request(began, fleet.record.now(), Asked.PUBLISHED, model, reply, **waited))
    return reply.end == End.ANSWERED


def get(fleet, path):
    """Returns the status, or 0 if no endpoint accepts the connection. It does not record the call."""
    if not (connection := _connect(fleet, PATIENCE_SECONDS)):
        return 0
    with closing(connection):
        connection.request("GET", path, headers={"Authorization": f"Bearer {manifests.KEY}"})
        return connection.getresponse().status


def base_name(shape):
    return manifests.SERVED_NAME if shape.base == Base.SERVED_NAME else manifests.BASE


def _name_at_entry(shape, model):
    is_bare_sglang = shape.engine == Engine.SGLANG and not shape.has_gateway
    return f"{base_name(shape)}:{model}" if is_bare_sglang and model != base_name(shape) else model


def _connect(fleet, timeout):
    """Like a load balancer, it tries another endpoint if one refuses the connection."""
    endpoints = fleet.endpoints()
    for endpoint in random.sample(endpoints, len(endpoints)):
        connection = http.client.HTTPConnection(*endpoint, timeout=timeout)
        with suppress(OSError):
            connection.connect()
            return connection
    return None


def _post(fleet, path, body, headers, timeout):
    deadline = time.monotonic() + timeout
    if not (connection := _connect(fleet, timeout)):
        return Reply(End.UNREACHABLE)
    headers = {"Content-Type": "application/json", "Authorization": f"Bearer {manifests.KEY}", **headers}
    status, data = 0, b""
    try:
        with closing(connection):
            connection.request("POST", path, json.dumps(body), headers)
            with connection.getresponse() as response:
                status = response.status
                while piece := response.read1():
                    data += piece
                    if time.monotonic() > deadline:
                        raise TimeoutError
    except TimeoutError:
        return Reply(End.GAVE_UP)
    except (OSError, http.client.HTTPException) as error:
        return Reply(End.CUT, status, text=f"{error!r} after {data[-300:].decode(errors='replace')!r}")
    if status != 200:
        return _read_refusal(status, data.decode())
    queued = re.search(r"\bqueue;dur=([\d.]+)", response.getheader("Server-Timing", ""))
    worker = response.getheader("x-dynamod-worker", "")
    return Reply(End.ANSWERED, status, "", data.decode(), worker, float(queued[1]) / 1000 if queued else 0)


def _read_refusal(status, text):
    with suppress(ValueError, KeyError, TypeError):
        error = json.loads(text)["error"]
        return Reply(End.REFUSED, status, str(error["code"]), error["message"])
    return Reply(End.REFUSED, status, text=text)


def _text_of(choice):
    return choice.get("text") or (choice.get("message") or choice.get("delta") or {}).get("content") or ""


def read_answer(text, tokens, stream):
    documents = [line.removeprefix("data: ") for line in text.splitlines() if line.startswith("data: {")]
    # Dynamo's frontend has sent the status 200 when a worker refuses a stream, so the 400 is in the first event.
    if documents and (refusal := _read_refusal(400, documents[0])).code == "400":
        return refusal
    with suppress(ValueError, KeyError):
        parts = map(json.loads, documents if stream else [text])
        words = "".join(_text_of(choice) for part in parts for choice in part["choices"]).split()
        if len(words) == tokens and (not stream or "data: [DONE]" in text):
            return Reply(End.ANSWERED, 200, text=" ".join(words[:WORDS]))
    return Reply(End.CUT, 200, text=text[-300:])
