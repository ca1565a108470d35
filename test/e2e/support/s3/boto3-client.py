"""Copies a folder to or from a prefix with boto3: upload|download BUCKET PREFIX FOLDER."""
import sys
from pathlib import Path

import boto3
from botocore.config import Config

verb, bucket, prefix, folder = sys.argv[1:]
s3 = boto3.client("s3", config=Config(connect_timeout=3, read_timeout=30))
if verb == "upload":
    for file in Path(folder).iterdir():
        s3.upload_file(str(file), bucket, f"{prefix}/{file.name}")
else:
    for page in s3.get_paginator("list_objects_v2").paginate(Bucket=bucket, Prefix=f"{prefix}/"):
        for item in page.get("Contents", []):
            s3.download_file(bucket, item["Key"], str(Path(folder, Path(item["Key"]).name)))
