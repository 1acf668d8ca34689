"""A pin, a signature, an interval, dynamod.dev/reconcile and spec.suspend, as clients of a gateway see them."""

import contextlib
import json
import shutil
import sys

import pytest

from conftest import eventually
from gateway_test import WAIT, Service, graph, model, write_adapter
from harness.paths import DYNAMOD, PLAIN_VLLM
from integrity_test import KEY, RECORDED, sign, tamper


class Adapter:
    """A DynamoModel whose source is a directory. The files change, and the URI does not."""

    def __init__(self, machine, name: str, policy: str):
        self.machine = machine
        self.name = name
        self.directory = machine.folder / name
        self.answer = write_adapter(self.directory, 0)
        self.manifest = model(name, self.directory, policy)

    def publish(self, number: int) -> str:
        """Replaces the weights in one step, and returns the answer that they cause."""
        staged = self.machine.folder / f"{self.name}-{number}"
        answer = write_adapter(staged, number)
        weights = staged / "adapter_model.safetensors"
        weights.replace(self.directory / weights.name)
        return answer

    def digest(self) -> str:
        checked = self.machine.dynamod("check", self.directory.as_uri())
        assert checked.returncode == 0, checked.stdout + checked.stderr
        lines = checked.stdout.splitlines()
        return next(line.split()[1] for line in lines if line.startswith("DIGEST"))

    def edit(self, **spec) -> None:
        patch = json.dumps({"spec": spec})
        self.machine.kubectl("patch", "dynamomodel", self.name, "--type=merge", "-p", patch)

    def status(self) -> dict:
        return self.machine.get("dynamomodel", self.name).get("status", {})

    def reasons(self) -> set[str]:
        return {endpoint["reason"] for endpoint in self.status().get("endpoints", [])}

    def wait(self, condition: str) -> None:
        self.machine.kubectl("wait", f"dynamomodel/{self.name}", f"--for={condition}", WAIT)


@contextlib.contextmanager
def serving(machine, monkeypatch, models: list[dict], *flags: str):
    """Yields the gateway's Service once every model is ready."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(machine.folder / "cache"))
    # With room for every version, no copy is evicted and no load waits for a slot.
    monkeypatch.setattr("gateway_test.HOST_SLOTS", 16)
    (machine.folder / "objects.json").write_text("\n".join(map(json.dumps, [graph(), *models])))
    engine = [sys.executable, str(PLAIN_VLLM)]
    images = [
        {"pattern": "vllm/*", "entrypoint": engine},
        {"pattern": "dynamod*", "entrypoint": [str(DYNAMOD)]},
    ]
    (machine.folder / "images.yaml").write_text(json.dumps({"images": images}))
    machine.start("--image-map=images.yaml", "-f", "objects.json", *flags)
    eventually(lambda: "Ctrl-C stops everything" in machine.printed(), "everything ready")
    service = Service(machine)
    try:
        eventually(lambda: service.addresses, "the gateway's address")
        yield service
    finally:
        service.watch.terminate()
        service.watch.wait()


@pytest.fixture
def served(machine, monkeypatch):
    """Yields the gateway's Service, and the adapters by name."""
    policies = {"pinned": "All", "moving": "Replicas", "demand": "OnDemand"}
    adapters = {name: Adapter(machine, name, policy) for name, policy in policies.items()}
    adapters["pinned"].manifest["spec"]["source"]["digest"] = adapters["pinned"].digest()
    adapters["moving"].manifest["spec"]["source"]["interval"] = "5s"
    with serving(machine, monkeypatch, [adapter.manifest for adapter in adapters.values()]) as service:
        yield service, adapters


def test_clients_get_only_the_content_that_the_model_asks_for(machine, served):
    service, adapters = served
    pinned, moving, demand = adapters.values()

    def expect(adapter: Adapter, answer: str) -> None:
        eventually(lambda: service.chat(adapter.name)[0] == answer, f"{adapter.name}: {answer}")

    for adapter in adapters.values():
        expect(adapter, adapter.answer)
    good = pinned.digest()
    assert good in machine.kubectl("get", "dynamomodel", "pinned", "--output=wide")
    new = {adapter: adapter.publish(1) for adapter in adapters.values()}

    key = "-----BEGIN PRIVATE KEY-----\nMHNlY3JldDEy\n-----END PRIVATE KEY-----"
    with pytest.raises(AssertionError, match="must not contain a private key"):
        pinned.edit(source={"verify": {"publicKey": key}})

    # A wrong pin changes nothing that clients see, and the right one is rolled out.
    pinned.edit(source={"digest": "sha256:" + "0" * 64})
    eventually(lambda: "DigestMismatch" in pinned.reasons(), "the mismatch")
    assert pinned.status()["accepted"]["digest"] == good
    assert service.chat("pinned")[0] == pinned.answer
    pinned.edit(source={"digest": pinned.digest()})
    expect(pinned, new[pinned])

    # Without an interval, new files are served only on request.
    assert service.chat("demand")[0] == demand.answer
    machine.kubectl("annotate", "dynamomodel", "demand", "dynamod.dev/reconcile=first")
    demand.wait("jsonpath={.status.lastHandledReconcileAt}=first")
    expect(demand, new[demand])

    # A suspended model keeps its version and leaves a request pending, until it is resumed.
    expect(moving, new[moving])
    moving.edit(suspend=True)
    moving.wait("jsonpath={.status.observedGeneration}=2")
    newest = moving.publish(2)
    machine.kubectl("annotate", "dynamomodel", "moving", "dynamod.dev/reconcile=second")
    machine.kubectl("annotate", "--overwrite", "dm", "demand", "dynamod.dev/reconcile=second")
    demand.wait("jsonpath={.status.lastHandledReconcileAt}=second")
    assert "lastHandledReconcileAt" not in moving.status()
    assert service.chat("moving")[0] == new[moving]
    moving.edit(suspend=False)
    expect(moving, newest)
    moving.wait("jsonpath={.status.lastHandledReconcileAt}=second")


def test_clients_get_only_what_the_namespaces_signer_has_signed(machine, monkeypatch):
    unsigned = shutil.copytree(RECORDED / "adapter", machine.folder / "unsigned")
    signed = shutil.copytree(unsigned, machine.folder / "signed")
    sign(signed, "p256")
    foreign = shutil.copytree(unsigned, machine.folder / "foreign")
    sign(foreign, "p384")
    policy = {"namespaces": {"dynamo-system": {"signers": KEY.read_text()}}}
    (machine.folder / "policy.json").write_text(json.dumps(policy))
    policies = {"kept": "All", "demand": "OnDemand"}
    models = [model(name, signed, policy) for name, policy in policies.items()]

    def wait_for_refusal(name: str) -> None:
        eventually(lambda: "SignatureInvalid" in json.dumps(machine.get("dynamomodel", name)), f"{name} refused")

    with serving(machine, monkeypatch, models, "--source-policy=policy.json") as service:
        eventually(lambda: all(service.chat(name)[0].startswith("My weights") for name in policies), "answers")
        answer = service.chat("kept")[0]

        # An author's own key does not replace the administrator's.
        refused = [model("unsigned", unsigned, "OnDemand"), model("foreign", foreign, "All")]
        refused[1]["spec"]["source"]["verify"] = {"publicKey": (RECORDED / "p384.pub").read_text()}
        (machine.folder / "refused.json").write_text("\n".join(map(json.dumps, refused)))
        machine.kubectl("apply", "-f", machine.folder / "refused.json")
        for name in ("unsigned", "foreign"):
            wait_for_refusal(name)
            assert service.chat(name)[0].startswith("HTTP ")

        # A canary is no way around the signer.
        def patch_kept(**spec) -> None:
            machine.kubectl("patch", "dynamomodel", "kept", "--type=merge", "-p", json.dumps({"spec": spec}))

        def wait_for_canary(reason: str) -> dict:
            path = '{.status.conditions[?(@.type=="CanaryReady")].reason}'
            machine.kubectl("wait", "dynamomodel/kept", f"--for=jsonpath={path}={reason}", WAIT)
            return machine.get("dynamomodel", "kept")["status"]["canary"]

        patch_kept(canary={"source": {"uri": unsigned.as_uri()}, "weight": 100})
        assert "accepted" not in wait_for_canary("SignatureInvalid")
        patch_kept(canary={"source": {"uri": shutil.copytree(signed, machine.folder / "next").as_uri()}})
        canary = wait_for_canary("Loaded")
        assert canary["weight"] == 100
        assert canary["accepted"]["digest"] == canary["digest"]
        patch_kept(canary=None)

        tamper(signed)
        machine.kubectl("annotate", "dynamomodel", *policies, "dynamod.dev/reconcile=now")
        for name in policies:
            wait_for_refusal(name)
            assert service.chat(name)[0] == answer
