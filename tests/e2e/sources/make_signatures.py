"""make_signatures.py DIRECTORY: a tiny adapter, and signatures of it that PyPI's model-signing makes.

Run it with the packages of signing-requirements.txt. signing_test.py runs it afresh each time, and
src/adapter/signature/testdata is one recorded run. Private keys are deleted at the end.
"""

import json
import sys
import tempfile
from datetime import UTC, datetime
from importlib.metadata import entry_points
from pathlib import Path

import model_signing
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519

PEM = serialization.Encoding.PEM
START, NEVER = datetime(2000, 1, 1, tzinfo=UTC), datetime(9999, 12, 31, 23, 59, 59, tzinfo=UTC)
CA = x509.BasicConstraints(ca=True, path_length=None)
CODE_SIGNING = x509.ExtendedKeyUsage([x509.ExtendedKeyUsageOID.CODE_SIGNING])
SERVER_AUTH = x509.ExtendedKeyUsage([x509.ExtendedKeyUsageOID.SERVER_AUTH])
DIGITAL_SIGNATURE = x509.KeyUsage(True, *[False] * 8)
KEY_AGREEMENT = x509.KeyUsage(*[False] * 4, True, *[False] * 4)


def write_adapter(directory: Path) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    config = {"peft_type": "LORA", "r": 2, "lora_alpha": 4, "target_modules": ["q_proj"]}
    name = "base_model.model.model.layers.0.self_attn.q_proj.lora_"
    tensors = {
        f"{name}A.weight": {"dtype": "F32", "shape": [2, 8], "data_offsets": [0, 64]},
        f"{name}B.weight": {"dtype": "F32", "shape": [8, 2], "data_offsets": [64, 128]},
    }
    header = json.dumps(tensors).encode()
    (directory / "adapter_config.json").write_text(json.dumps(config))
    (directory / "adapter_model.safetensors").write_bytes(len(header).to_bytes(8, "little") + header + b"1" * 128)
    (directory / "vocab.json").write_text("{}")
    (directory / "notes.txt").write_text("Signed, and never fetched.\n")


class Signers:
    """Keys and certificates by name, as files in a private directory."""

    def __init__(self, private: Path, output: Path):
        self.private, self.output = private, output
        self.keys = {}
        self.issuers: dict[str, str] = {}

    def key(self, name: str, key) -> Path:
        self.keys[name] = key
        path = self.private / f"{name}.key"
        path.write_bytes(key.private_bytes(PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()))
        public = key.public_key().public_bytes(PEM, serialization.PublicFormat.SubjectPublicKeyInfo)
        (self.private / f"{name}.pub").write_bytes(public)
        return path

    def certificate(self, name: str, issuer: str, extensions: list, end: datetime = NEVER) -> None:
        self.key(name, ec.generate_private_key(ec.SECP384R1()))
        self.issuers[name] = issuer
        # "other-root" has the name of "root", so that only its key tells them apart.
        names = [x509.Name.from_rfc4514_string("CN=" + one.removeprefix("other-")) for one in (issuer, name)]
        builder = x509.CertificateBuilder(*names, self.keys[name].public_key(), x509.random_serial_number(), START, end)
        for extension in extensions:
            builder = builder.add_extension(extension, critical=False)
        certificate = builder.sign(self.keys[issuer], hashes.SHA384())
        (self.private / f"{name}.crt").write_bytes(certificate.public_bytes(PEM))

    def sign(self, signature: str, method: str, signer: str, *flags: str | Path) -> None:
        (command,) = entry_points(group="console_scripts", name="model_signing")
        words = ["sign", method, self.output / "adapter", "--signature", self.output / f"{signature}.sig"]
        words += ["--private_key", self.private / f"{signer}.key", *flags]
        command.load()([str(word) for word in words], standalone_mode=False)

    def sign_with_chain(self, name: str) -> None:
        flags, link = ["--signing_certificate", self.private / f"{name}.crt"], name
        while self.issuers[link] != link:
            link = self.issuers[link]
            flags += ["--certificate_chain", self.private / f"{link}.crt"]
        self.sign(name, "certificate", name, *flags)


def sign_with_keys(signers: Signers) -> None:
    adapter = signers.output / "adapter"
    for name, curve in {"p256": ec.SECP256R1(), "p384": ec.SECP384R1(), "p521": ec.SECP521R1()}.items():
        signers.key(name, ec.generate_private_key(curve))
        signers.sign(name, "key", name)
    signers.key("other", ec.generate_private_key(ec.SECP256R1()))
    signers.key("ed25519", ed25519.Ed25519PrivateKey.generate())
    signers.sign("without-vocab", "key", "p256", "--ignore-paths", adapter / "vocab.json")
    # The command line has no flags for these.
    for name, hashing in {
        "shards": model_signing.hashing.Config().use_shard_serialization(),
        "blake2": model_signing.hashing.Config().use_file_serialization(hashing_algorithm="blake2"),
    }.items():
        config = model_signing.signing.Config().use_elliptic_key_signer(private_key=signers.private / "p256.key")
        config.set_hashing_config(hashing).sign(adapter, signers.output / f"{name}.sig")


def sign_with_certificates(signers: Signers) -> None:
    signers.certificate("root", "root", [CA])
    signers.certificate("other-root", "other-root", [CA])
    signers.certificate("intermediate", "root", [CA])
    for name, *rest in [
        ("leaf", "intermediate", [DIGITAL_SIGNATURE]),
        ("code-signing", "root", [KEY_AGREEMENT, CODE_SIGNING]),
        ("no-usage", "root", []),
        ("wrong-usage", "root", [KEY_AGREEMENT, SERVER_AUTH]),
        ("below-leaf", "leaf", [DIGITAL_SIGNATURE]),
        ("expired", "root", [DIGITAL_SIGNATURE], datetime(2001, 1, 1, tzinfo=UTC)),
    ]:
        signers.certificate(name, *rest)
        signers.sign_with_chain(name)


def main(output: Path) -> None:
    write_adapter(output / "adapter")
    with tempfile.TemporaryDirectory() as private:
        signers = Signers(Path(private), output)
        sign_with_keys(signers)
        sign_with_certificates(signers)
        public = [f"{name}.pub" for name in ("p256", "p384", "p521", "other", "ed25519", "leaf")]
        for name in (*public, "root.crt", "other-root.crt", "intermediate.crt"):
            (output / name).write_bytes((signers.private / name).read_bytes())


if __name__ == "__main__":
    main(Path(sys.argv[1]).resolve())
