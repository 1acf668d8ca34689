"""The CRDs of other projects that graphs are rendered to, from their published Go modules. Nothing is compiled."""

from dataclasses import dataclass
from pathlib import Path

import yaml

from . import programs
from .definitions import wait_for_definitions
from .kube import APPLY_PATCH, Kube

DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"


@dataclass(frozen=True)
class Extension:
    module: str
    checksum: str
    group: str

    def source(self) -> Path:
        """The first call needs the network."""
        return programs.module_source(self.module, self.checksum)

    def install(self, api: Kube, group: str = "") -> None:
        """Applies the module's CRDs of its main API group, or of `group`, and waits until they are served."""
        for path in sorted(self.source().glob(f"config/crd/bases/{group or self.group}_*.yaml")):
            crd = yaml.load(path.read_text(), yaml.CSafeLoader)
            api.patch(f"{DEFINITIONS}/{crd['metadata']['name']}", crd, APPLY_PATCH, fieldManager="harness")
        wait_for_definitions(api)


LEADER_WORKER_SET = Extension(
    "sigs.k8s.io/lws@v0.10.0", "h1:KqNtGMIJAGj4QpZ9P+F3NixyNyRsnWvCIxDT05xjGTA=", "leaderworkerset.x-k8s.io"
)
INFERENCE_POOL = Extension(
    "sigs.k8s.io/gateway-api-inference-extension@v1.6.2",
    "h1:GfTwDiMta9z6vtsZZuYE2xlryUGw+PiCdTJzYePY23M=",
    "inference.networking.k8s.io",
)


def ensure() -> None:
    LEADER_WORKER_SET.source()
    INFERENCE_POOL.source()
