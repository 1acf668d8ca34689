"""`dynamod check` and PyPI's model-signing, on signatures that the latter has just made."""

import json
import shutil
import subprocess
from pathlib import Path

import pytest

from clients import HERE, signing_tools
from harness.paths import DYNAMOD


def flip_last_weight(adapter: Path) -> None:
    weights = adapter / "adapter_model.safetensors"
    weights.write_bytes(weights.read_bytes()[:-2] + b"21")


CHANGES = {
    "nothing": lambda adapter: None,
    "tampered": flip_last_weight,
    "added": lambda adapter: (adapter / "merges.txt").write_text("a b\n"),
    "removed": lambda adapter: (adapter / "vocab.json").unlink(),
    "renamed": lambda adapter: (adapter / "vocab.json").rename(adapter / "tokenizer.json"),
    "unsigned": lambda adapter: (adapter / "model.sig").unlink(),
    "other notes": lambda adapter: (adapter / "notes.txt").write_text("other"),
}

# The signature, the trusted file, the change, and whether the adapter is accepted.
AGREED = [
    ("p256", "p256.pub", "nothing", True),
    ("p384", "p384.pub", "nothing", True),
    ("p521", "p521.pub", "nothing", True),
    ("leaf", "root.crt", "nothing", True),
    ("code-signing", "root.crt", "nothing", True),
    ("p256", "p256.pub", "tampered", False),
    ("leaf", "root.crt", "tampered", False),
    ("p256", "p256.pub", "added", False),
    ("p256", "p256.pub", "removed", False),
    ("p256", "p256.pub", "renamed", False),
    ("p256", "p256.pub", "unsigned", False),
    ("p256", "other.pub", "nothing", False),
    ("p256", "root.crt", "nothing", False),
    ("leaf", "other-root.crt", "nothing", False),
    ("below-leaf", "root.crt", "nothing", False),
    ("no-usage", "root.crt", "nothing", False),
    ("wrong-usage", "root.crt", "nothing", False),
]

# The differences that src/adapter/signature/signer.h lists, with dynamod's verdict.
DIFFERENT = [
    ("p256", "p256.pub", "other notes", True),
    ("leaf", "intermediate.crt", "nothing", True),
    ("leaf", "leaf.pub", "nothing", True),
    ("expired", "root.crt", "nothing", False),
    ("without-vocab", "p256.pub", "nothing", False),
    ("shards", "p256.pub", "nothing", False),
    ("blake2", "p256.pub", "nothing", False),
]

# The library verifies these signatures only if it is told how they were hashed.
HASHING = {"shards": "use_shard_serialization()", "blake2": "use_file_serialization(hashing_algorithm='blake2')"}
VERIFY_WITH_LIBRARY = """
import sys, model_signing
config = model_signing.verifying.Config().use_elliptic_key_verifier(public_key=sys.argv[1])
config.set_hashing_config(model_signing.hashing.Config().{}).verify(*sys.argv[2:])
"""


@pytest.fixture(scope="module")
def signed(tmp_path_factory) -> Path:
    directory = tmp_path_factory.mktemp("signed")
    subprocess.run([signing_tools() / "python", HERE / "make_signatures.py", directory], check=True)
    return directory


def dynamod_accepts(adapter: Path, trusted: Path) -> bool:
    flag = "--public-key" if trusted.suffix == ".pub" else "--certificate-authority"
    command = [DYNAMOD, "check", adapter, flag, trusted, "-o", "json", "--cache-dir", adapter.parent / "cache"]
    ran = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
    reasons = [problem["reason"] for problem in json.loads(ran.stdout)["problems"]]
    assert (ran.returncode, reasons) in [(0, []), (1, ["SignatureInvalid"])], ran.stdout
    return ran.returncode == 0


def tool_accepts(adapter: Path, trusted: Path, signature: str) -> bool:
    if signature in HASHING:
        outside = (adapter / "model.sig").rename(adapter.parent / "model.sig")
        script = VERIFY_WITH_LIBRARY.format(HASHING[signature])
        command = [signing_tools() / "python", "-c", script, trusted, adapter, outside]
        return subprocess.run(command, timeout=120, check=False).returncode == 0
    method = ["key", "--public_key"] if trusted.suffix == ".pub" else ["certificate", "--certificate_chain"]
    command = [signing_tools() / "model_signing", "verify", *method, trusted, "--signature", adapter / "model.sig"]
    ran = subprocess.run([*command, adapter], capture_output=True, text=True, timeout=120, check=False)
    assert ("Verification succeeded" if ran.returncode == 0 else "Verification failed") in ran.stdout + ran.stderr
    return ran.returncode == 0


@pytest.mark.parametrize("case", AGREED + DIFFERENT, ids=lambda case: "-".join(case[:3]))
def test_verdicts(signed, tmp_path, case):
    signature, trusted, change, accepted = case
    adapter = shutil.copytree(signed / "adapter", tmp_path / "adapter")
    shutil.copy(signed / f"{signature}.sig", adapter / "model.sig")
    CHANGES[change](adapter)
    assert dynamod_accepts(adapter, signed / trusted) == accepted
    assert tool_accepts(adapter, signed / trusted, signature) == (accepted if case in AGREED else not accepted)
