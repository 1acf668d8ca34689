"""What the scripts for both engines do in the same way."""

import importlib
import inspect
import os
import re
from collections import Counter
from pathlib import Path
from unittest import mock

import fastapi
from fastapi.testclient import TestClient
from starlette.requests import Request

VALIDATED = 299
ADMIN_KEY = "test-admin-key"


def use_multiprocess_metrics():
    """The Prometheus client otherwise chooses its mode when it is imported."""
    from prometheus_client import values

    os.environ["PROMETHEUS_MULTIPROC_DIR"] = os.getcwd()
    values.ValueClass = values.MultiProcessValue()


def client_of(app):
    headers = {"Authorization": f"Bearer {ADMIN_KEY}"}
    return TestClient(app, raise_server_exceptions=False, follow_redirects=False, headers=headers)


def pages(app, targets):
    with client_of(app) as client:  # one event loop, to which SGLang's renderer is bound
        answers = {target: client.get(target) for target in targets}
    return {target: answer.text for target, answer in answers.items() if answer.status_code == 200}


def series_counts(page):
    return Counter(re.split("[{ ]", line)[0] for line in page.splitlines() if not line.startswith("#"))


def validation_statuses(app, requests):
    """VALIDATED for each request that the route's model accepts. No handler runs."""

    async def accept(**_):
        return fastapi.Response(status_code=VALIDATED)

    with mock.patch("fastapi.routing.run_endpoint_function", accept):
        return {
            request["path"]: client_of(app)
            .post(request["path"], content=bytes.fromhex(request["body"]), headers={"Content-Type": request["type"]})
            .status_code
            for request in requests
        }


def request_with(header, value):
    return Request({"type": "http", "headers": [(header.lower().encode(), value.encode())]})


def find(package, directory, name, files="*.py"):
    """The function or method `name`, wherever this version defines it below `directory`."""
    root = Path(package.__file__).parent
    for path in sorted((root / directory).rglob(files), reverse=True):
        if f"def {name}(" not in path.read_text():
            continue
        module = importlib.import_module(".".join(path.relative_to(root.parent).with_suffix("").parts))
        for owner in module, *filter(inspect.isclass, vars(module).values()):
            if hasattr(owner, name):
                return getattr(owner, name)
    raise LookupError(name)


def call(function, **known):
    """Passes the `known` arguments that this version takes, and a mock for each other required one."""
    arguments = {}
    for name, parameter in inspect.signature(function).parameters.items():
        if name in known:
            arguments[name] = known[name]
        elif parameter.default is parameter.empty and parameter.kind < parameter.VAR_KEYWORD:
            arguments[name] = mock.MagicMock()
    return function(**arguments)
