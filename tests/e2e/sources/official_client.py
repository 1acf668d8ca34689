"""Runs botocore or huggingface_hub once for each line of JSON on standard input, and prints one line for each.

A line has "call", "arguments" and the whole "environment". Each call runs in a fork, since both libraries read the
environment once; what is slow to load is loaded before.
"""

import hashlib
import json
import os
import re
import sys
from pathlib import Path

import botocore.configprovider
import botocore.loaders
import botocore.session
import httpx2  # noqa: F401

LOADER = botocore.loaders.Loader()


def s3_client(service: str = "s3", **arguments):
    session = botocore.session.Session()
    session.register_component("data_loader", LOADER)
    return session.create_client(service, **arguments)


def list_bucket(bucket: str, arguments: dict) -> int:
    return len(s3_client().list_objects_v2(Bucket=bucket, Prefix="a/", **arguments)["Contents"])


def upload_parts(bucket: str, key: str, file: str, sizes: list[int], checksum: str) -> None:
    """The last part has what `sizes` leave."""
    client, parts = s3_client(), []
    place, algorithm = {"Bucket": bucket, "Key": key}, {"ChecksumAlgorithm": checksum} if checksum else {}
    upload = client.create_multipart_upload(**place, **algorithm)["UploadId"]
    with open(file, "rb") as data:
        for number, size in enumerate([*sizes, -1], start=1):
            part = client.upload_part(**place, **algorithm, UploadId=upload, PartNumber=number, Body=data.read(size))
            names = ["ETag", f"Checksum{checksum}"] if checksum else ["ETag"]
            parts.append({"PartNumber": number} | {name: part[name] for name in names})
    client.complete_multipart_upload(**place, UploadId=upload, MultipartUpload={"Parts": parts})


def download_snapshot(revision: str, directory: str) -> dict:
    """The commit, and the digest of the files in `directory` as dynamod computes it."""
    import huggingface_hub

    snapshot = Path(huggingface_hub.snapshot_download("org/model", revision=revision, max_workers=1))
    files = sorted(file for file in (snapshot / directory).iterdir() if file.is_file())
    lines = "".join(f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.name}\n" for file in files)
    return {"revision": snapshot.name, "digest": "sha256:" + hashlib.sha256(lines.encode()).hexdigest()}


def parse_hub_uris(uris: list[str]) -> list[list]:
    from huggingface_hub.utils._hf_uris import parse_hf_uri

    return [[uri.id, uri.path_in_repo, uri.revision] for uri in map(parse_hf_uri, uris)]


def setting_names(library: str) -> list[str]:
    """The environment variables that the library's sources name, and botocore's config keys."""
    sources = Path(botocore.__file__).parent.with_name(library).rglob("*.py")
    pattern = r"""["']((?:AWS|BOTO|BOTOCORE|HF|HUGGING_?FACE|TRANSFORMERS)_[A-Z0-9_]*[A-Z0-9])["']"""
    names = {name for source in sources for name in re.findall(pattern, source.read_text())}
    if library == "botocore":
        for table, rows in vars(botocore.configprovider).items():
            if table.endswith(("_VARIABLES", "_VARS")):
                for keys, *_ in rows.values():
                    names |= {
                        key[-1] if isinstance(key, tuple) else key
                        for key in (keys if isinstance(keys, list) else [keys])
                        if key
                    }
    return sorted(names)


def run(line: str) -> dict:
    request = json.loads(line)
    os.environ.clear()
    os.environ.update(request["environment"])
    try:
        return {"result": globals()[request["call"]](*request["arguments"])}
    except Exception as error:
        return {"error": f"{type(error).__name__}: {error}"}


def main() -> None:
    for service in ("s3", "sts"):
        s3_client(service, region_name="eu-west-1", aws_access_key_id="unused", aws_secret_access_key="unused")
    for line in sys.stdin:
        if os.fork() == 0:
            print(json.dumps(run(line)), flush=True)
            os._exit(0)
        if os.wait()[1] != 0:
            sys.exit("the client crashed")


if __name__ == "__main__":
    main()
