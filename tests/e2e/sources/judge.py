#!/usr/bin/env python3
"""judge.py PORT: an S3 server with nothing in it that signs each request again with botocore.

GET /verdict is {"requests": N, "wrong": [...]}. Lists answer with one page that is cut, so that clients come back with a
continuation token of odd characters.
"""

import http.server
import json
import random
import re
import sys
import urllib.parse

from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

SECRET = "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY"
VERDICT = {"requests": 0, "wrong": []}
CHANCE = random.Random(1)


def signature(handler) -> tuple[str, str]:
    """What the request carries, and what botocore says."""
    given = handler.headers["Authorization"]
    key, region, names, theirs = re.fullmatch(
        r"AWS4-HMAC-SHA256 Credential=([^/]+)/\d+/([^/]+)/s3/aws4_request, ?SignedHeaders=([^,]+), ?Signature=(\w+)",
        given).groups()
    headers = {name: handler.headers[name] for name in names.split(";") if name != "host"}
    request = AWSRequest(method=handler.command, url=f"http://{handler.headers['Host']}{handler.path}", headers=headers)
    request.context["timestamp"] = headers["x-amz-date"]
    auth = S3SigV4Auth(Credentials(key, SECRET), "s3", region)
    return theirs, auth.signature(auth.string_to_sign(request, auth.canonical_request(request)), request)


class Judge(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        if self.path == "/verdict":
            return self.reply(200, json.dumps(VERDICT).encode())
        VERDICT["requests"] += 1
        ours, theirs = signature(self)
        if ours != theirs:
            VERDICT["wrong"].append(self.path)
        query = urllib.parse.parse_qs(urllib.parse.urlsplit(self.path).query)
        more = b""
        if "continuation-token" not in query:
            token = "".join(CHANCE.choice("aZ09+/=-_.~ *'()!&%") for _ in range(20)) + "x"
            token = token.replace("&", "&amp;")
            more = f"<IsTruncated>true</IsTruncated><NextContinuationToken>{token}</NextContinuationToken>".encode()
        self.reply(200, b"<ListBucketResult>" + more + b"</ListBucketResult>")

    def reply(self, code: int, body: bytes):
        self.send_response(code)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Judge).serve_forever()
