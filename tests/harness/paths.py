"""Where things are: this repository, and the user's cache folder, which outlives every clone."""

import os
import shutil
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[2]
HARNESS = REPOSITORY / "tests" / "harness"
STAND_INS = HARNESS / "stand_ins"
PLAIN_VLLM = STAND_INS / "plain_vllm.py"
# The program under test; DYNAMOD_BINARY names another build, such as the one with sanitizers.
DYNAMOD = Path(os.environ.get("DYNAMOD_BINARY") or REPOSITORY / "build" / "release" / "src" / "cli" / "dynamod")

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "dynamod"
# The release that the embedded API server implements, and the only one that build/ pins as Go modules.
GO_MODULES_VERSION = "1.36.3"
CONDA_FORGE_VERSION = "1.34.3"
KUBERNETES_VERSION = (os.environ.get("DYNAMOD_KUBERNETES_VERSION")
                      or (CONDA_FORGE_VERSION if shutil.which("micromamba") else GO_MODULES_VERSION))
PROGRAMS = CACHE / f"kubernetes-{KUBERNETES_VERSION}" / "bin"
