"""cloud_client.py FUNCTION: calls Google's or Microsoft's client. Arguments and result are JSON on stdin and stdout.

It runs in the environment of cloud-requirements.txt. Imports are local because each takes up to a second.
"""

import datetime
import gzip
import hashlib
import json
import os
import sys
from pathlib import Path


def content(path: str) -> bytes:
    return Path(path).read_bytes() if path else b"filler"


def upload_gs(objects: dict[str, str]) -> None:
    """Files by key. Keys under gzip/ are stored as `gcloud storage cp --gzip-local-all` stores them."""
    from google.cloud import storage

    bucket = storage.Client(project="test").bucket("loras")
    if not bucket.exists():
        bucket.create()
    for key, path in objects.items():
        blob, data = bucket.blob(key), content(path)
        if key.startswith("gzip/"):
            blob.content_encoding, data = "gzip", gzip.compress(data, 1)
        blob.upload_from_string(data, content_type="application/octet-stream")


def upload_az(objects: dict[str, str], container: str = "models") -> None:
    """Files by name. A name that ends with / is a directory's entry; blobs under damaged/ get another Content-MD5."""
    from azure.storage.blob import ContainerClient, ContentSettings

    client = ContainerClient.from_connection_string(
        os.environ["AZURE_STORAGE_CONNECTION_STRING"], container, api_version="2025-11-05"
    )
    if not client.exists():
        client.create_container(public_access="container" if container == "public" else None)
    for name, path in objects.items():
        if name.endswith("/"):
            client.upload_blob(name[:-1], b"", metadata={"hdi_isfolder": "true"})
            continue
        blob = client.upload_blob(name, content(path), overwrite=True)
        if name.startswith("damaged/"):
            blob.set_http_headers(ContentSettings(content_md5=bytearray(hashlib.md5(b"other").digest())))


def container_sas(account: str, key: str, permission: str) -> str:
    from azure.storage.blob import generate_container_sas

    expiry = datetime.datetime.now(datetime.UTC) + datetime.timedelta(hours=1)
    return generate_container_sas(account, "models", key, permission=permission, expiry=expiry)


def google_token() -> str:
    import google.auth
    from google.auth.transport.requests import Request

    credentials, _ = google.auth.default(["https://www.googleapis.com/auth/cloud-platform"])
    credentials.refresh(Request())
    return credentials.token


def azure_token() -> str:
    from azure.identity import DefaultAzureCredential

    return DefaultAzureCredential(disable_instance_discovery=True).get_token("https://storage.azure.com/.default").token


if __name__ == "__main__":
    json.dump(globals()[sys.argv[1]](*json.load(sys.stdin)), sys.stdout)
