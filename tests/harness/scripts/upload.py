#!/usr/bin/env python3
"""upload.py ENDPOINT BUCKET PREFIX FOLDER [CHECKSUM]: puts a folder's files into a test S3 server, replacing what is there.

The account is AWS_ACCESS_KEY_ID's, or "test". CHECKSUM is one that botocore computes: CRC32, SHA1 or SHA256.
"""

import os
import sys
from pathlib import Path

import boto3

endpoint, bucket, prefix, folder, *checksum = sys.argv[1:]
s3 = boto3.client("s3", endpoint_url=endpoint, region_name="us-east-1", aws_access_key_id=os.environ.get("AWS_ACCESS_KEY_ID", "test"),
                  aws_secret_access_key=os.environ.get("AWS_SECRET_ACCESS_KEY", "test"))
if bucket not in [known["Name"] for known in s3.list_buckets()["Buckets"]]:
    s3.create_bucket(Bucket=bucket)
for file in sorted(Path(folder).iterdir()):
    s3.upload_file(str(file), bucket, f"{prefix}/{file.name}", ExtraArgs={"ChecksumAlgorithm": name for name in checksum})
