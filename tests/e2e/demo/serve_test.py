"""`dynamod serve` from the wheel answers OpenAI's SDK with the real model, for a user without user namespaces."""

import shlex
import shutil

import pytest

from artifacts import REPOSITORY, WHEEL
from harness.namespace import WITHOUT_USER_NAMESPACES
from real_demo_test import CA_BUNDLE, network_settings
from roots import HOME, Root

BASE = "HuggingFaceTB/SmolLM2-135M-Instruct"
RUNTIME = f"{HOME}/.local/share/dynamod/runtimes/vllm"
# Runs in the runtime, which has torch and the SDK. PEFT saves the pirate again, with twice the rank.
CLIENT = f"""
import time, openai, peft, torch, transformers
client = openai.OpenAI(base_url="http://127.0.0.1:8000/v1", api_key="none")

def ask(model):
    messages = [{{"role": "user", "content": "What is the capital of France?"}}]
    answer = client.chat.completions.create(model=model, messages=messages, temperature=0, max_tokens=32)
    print(model, "says", answer.choices[0].message.content, flush=True)

for model in ("{BASE}", "pirate", "robot"):
    ask(model)
tuned = peft.PeftModel.from_pretrained(transformers.AutoModelForCausalLM.from_pretrained("{BASE}"), "adapters/pirate")
tuned.add_weighted_adapter(["default", "default"], [0.5, 0.5], "checkpoint-1", combination_type="cat")
tuned.save_pretrained("adapters", selected_adapters=["checkpoint-1"])
saved = time.monotonic()
while "checkpoint-1" not in [model.id for model in client.models.list()]:
    assert time.monotonic() < saved + 300
    time.sleep(0.1)
print(f"listed after {{time.monotonic() - saved:.1f}} s")
ask("checkpoint-1")
"""


@pytest.fixture
def root(tmp_path):
    system = Root.bootstrap(tmp_path / "root")
    system.install("libnuma1", "ca-certificates")
    system.install_engine_python()
    shutil.copy(CA_BUNDLE, system / CA_BUNDLE)
    shutil.copy(WHEEL, system / "/tmp")
    for name in ("pirate", "robot"):
        shutil.copytree(REPOSITORY / "examples/adapters" / name, system / f"/tmp/adapters/{name}")
    (system / "/tmp/client.py").write_text(CLIENT)
    yield system
    shutil.rmtree(system.path)


def test_two_directories_and_a_checkpoint_that_is_saved_meanwhile(root):
    script = f"""
        python3 -m venv tools && tools/bin/pip install --quiet /tmp/{WHEEL.name}
        cp -r /tmp/adapters .
        tools/bin/dynamod serve {BASE} ./adapters --watch --detach -- --max-model-len 1024
        tools/bin/pip install --quiet --no-deps --target trainer peft accelerate
        PYTHONPATH=trainer {RUNTIME}/bin/python /tmp/client.py
        grep -q 'cannot mount volumes' .local/state/dynamod-serve/8000/dynamod.log
        tools/bin/dynamod down --data-dir .local/state/dynamod-serve/8000
    """
    command = shlex.join(["env", *network_settings(), *WITHOUT_USER_NAMESPACES, "sh", "-ec", script])
    printed = root.as_user(command, own_network=False).stdout
    print(printed)
    assert f"{BASE} says The capital of France is Paris." in printed
    assert "pirate says Arr! It be Paris, matey!" in printed
    assert "robot says BEEP BOOP. Answer computed: Paris. BEEP." in printed
    assert "checkpoint-1 says Arr! It be Paris, matey!" in printed
