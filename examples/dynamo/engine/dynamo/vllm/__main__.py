"""Starts light_worker.py on Dynamo's runtime, with the tiny model $DYNAMOD_TINY_MODEL under the name of --model."""

import argparse
import os
import runpy
import shutil
import sys
from pathlib import Path

WORKER = Path(__file__).resolve().parents[2] / "light_worker.py"

parser = argparse.ArgumentParser(prog="dynamo.vllm", allow_abbrev=False)
parser.add_argument("--model", required=True)
name = parser.parse_known_args()[0].model  # the others are for vLLM

# Each pod has its own adapters, and a container starts without any, as if its image held the folder.
adapters = Path(os.environ["DYN_LORA_PATH"], os.environ["POD_NAME"])
shutil.rmtree(adapters, ignore_errors=True)
os.environ["DYN_LORA_PATH"] = str(adapters)

sys.argv = [str(WORKER), os.environ["DYNAMOD_TINY_MODEL"], "--name", name,
            "--load-seconds", os.environ.get("DYNAMOD_LOAD_SECONDS", "0")]
runpy.run_path(str(WORKER), run_name="__main__")
