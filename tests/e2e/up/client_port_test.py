"""A Deployment after `dynamod inject` without flags, as its clients see it. Only the engine is a stand-in."""

import http.client
import json
import socket
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

from conftest import START_SECONDS, eventually
from gateway_test import BASE, write_adapter
from harness.paths import DYNAMOD, PLAIN_VLLM
from harness.up import lora
from slots_test import deployment, injected

PORT = 8123


def call(host, method, path, body=None, port=PORT, **headers):
    connection = http.client.HTTPConnection(host, port, timeout=START_SECONDS)
    connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json", **headers})
    with connection.getresponse() as answer:
        return answer.status, answer.read().decode()


def chat(host, name, text="Hello", **headers):
    body = {"model": name, "messages": [{"role": "user", "content": text}]}
    status, answer = call(host, "POST", "/v1/chat/completions", body, **headers)
    if status != 200:
        return status
    assert json.loads(answer)["model"] == name
    return json.loads(answer)["choices"][0]["message"]["content"]


def test_the_agent_serves_the_engines_port_without_its_routes_for_loading(machine):
    first, second = (write_adapter(machine.folder / f"v{number}", number) for number in (1, 2))
    engine = {
        "name": "main",
        "image": "vllm/vllm-openai",
        "args": [BASE, f"--port={PORT}"],
        "readinessProbe": {"httpGet": {"path": "/health", "port": PORT}, "periodSeconds": 1},
        "lifecycle": {
            "preStop": {"exec": {"command": ["sh", "-c", f"until [ -e {machine.folder}/go ]; do sleep .1; done"]}}
        },
    }
    workload = deployment(engine)
    workload["spec"]["template"]["spec"]["terminationGracePeriodSeconds"] = START_SECONDS // 2
    model = lora("support", BASE, (machine.folder / "v1").as_uri())
    (machine.folder / "objects.yaml").write_text(f"{injected(machine, workload)}\n---\n{json.dumps(model)}")
    stand_in = {"pattern": "vllm/*", "entrypoint": [sys.executable, str(PLAIN_VLLM)]}
    images = {"images": [stand_in, {"pattern": "dynamod*", "entrypoint": [str(DYNAMOD)]}]}
    (machine.folder / "images.yaml").write_text(json.dumps(images))
    machine.start("--image-map=images.yaml", "-f", "objects.yaml")
    machine.wait_printed("Ctrl-C stops everything", START_SECONDS)
    [(name, pod)] = machine.pods("-l", "app=vllm").items()
    host = pod["status"]["podIP"]

    assert (chat(host, "support"), chat(host, BASE), chat(host, "unknown")) == (first, "I have no adapter.", 404)
    assert [model["id"] for model in json.loads(call(host, "GET", "/v1/models")[1])["data"]] == [BASE, "support"]
    assert json.loads(call(host, "GET", "/version")[1]) == {"version": "0.31.0"}
    listed = machine.dynamod("list")
    assert f"http://{host}:{PORT}/v1" in listed.stdout + listed.stderr
    with socket.create_connection((host, PORT), START_SECONDS) as stream, stream.makefile("rb") as reader:
        stream.sendall(b"GET /v1/realtime HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
        assert b" 101 " in next(lines := iter(reader.readline, b"\r\n")) and b"Upgrade: websocket\r\n" in list(lines)
        stream.sendall(b"a frame\n")
        assert reader.readline() == b"a frame\n"

    other = machine.folder / "v2"
    for path in ("/v1/load_lora_adapter", "/v1/%6coad_lora_adapter", "/v1/unload_lora_adapter"):
        assert call(host, "POST", path, {"lora_name": "support", "lora_path": str(other)})[0] == 403
    load = {"lora_name": "support", "source": {"uri": other.as_uri()}}
    assert call(host, "POST", "/v1/loras", load, port=9090)[0] == 401
    assert call(host, "POST", "/v1/loras", load)[0] == 400, "the stand-in has no such route"
    as_gateway = {"x-dynamod-model": "support", "x-dynamod-uid": "1", "x-dynamod-uri": other.as_uri()}
    assert chat(host, "support", **as_gateway) == first

    def answers_until(done):
        answers = set()
        while not done.is_set():
            answers.add(chat(host, "support"))
        return answers

    with ThreadPoolExecutor() as pool:
        asking = pool.submit(answers_until, done := threading.Event())
        try:
            assert machine.dynamod("set", "support", other).returncode == 0
        finally:
            done.set()
    assert asking.result() <= {first, second}
    assert chat(host, "support") == second

    # The agent gets SIGTERM at once, and the engine only after its hook.
    machine.kubectl("delete", "pod", name, "--wait=false")
    eventually(lambda: "Stopping on a signal" in machine.kubectl("logs", name, "-c", "dynamod-agent"), "the signal")
    assert chat(host, "support", "Take 3 s.") == second
    (machine.folder / "go").touch()
    machine.kubectl("wait", "--for=delete", f"pod/{name}", f"--timeout={START_SECONDS // 3}s")
