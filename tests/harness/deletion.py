"""A graph and its adapter deleted in every order that people and their tools use, on any server that kubectl reaches."""

import time

from .paths import REPOSITORY

PAGE = REPOSITORY / "examples" / "quickstart"
GRAPH, MODEL = "dynamographdeployments/my-deployment", "dynamomodels/my-lora"
ORDERS = {
    "graph-first": [["delete", GRAPH], ["delete", MODEL]],
    "model-first": [["delete", MODEL], ["delete", GRAPH]],
    "both-at-once": [["delete", "-f", PAGE]],
    "foreground": [["delete", "--cascade=foreground", GRAPH, MODEL]],  # as GitOps tools do it
}
DEFINITIONS = [f"{kind}.nvidia.com" for kind in (
    "dynamographdeployments", "dynamocomponentdeployments", "dynamographdeploymentscalingadapters", "dynamomodels")]
_OURS = "dynamographdeployments,dynamocomponentdeployments,dynamographdeploymentscalingadapters,dynamomodels"
_OTHERS = "deployments,replicasets,pods,services,serviceaccounts,roles,rolebindings"
_MADE = 15  # of the page: 2 objects, and for each of its 2 components 4 with a pod at least, and an account with its rights


class Deletions:
    """`kubectl` runs a command and returns what it prints."""

    def __init__(self, kubectl, limit_seconds: float = 120):
        self._kubectl = kubectl
        self._limit_seconds = limit_seconds

    def run(self, order: str) -> None:
        """Everything the graph becomes is there, then its parts are deleted, then nothing is left."""
        self.make(order)
        for command in ORDERS[order]:
            self._kubectl(*command, "--namespace", order, f"--timeout={self._limit_seconds:g}s")
        self.wait_for_nothing(order)

    def make(self, space: str) -> None:
        self._kubectl("create", "namespace", space)
        self._kubectl("apply", "--namespace", space, "-f", PAGE)
        self._wait(lambda: len(self.left(space)) >= _MADE, f"{space}: all objects exist")

    def left(self, space: str, kinds: str = f"{_OURS},{_OTHERS}") -> list[str]:
        """What is there beyond what every namespace has."""
        names = self._kubectl("get", kinds, "--namespace", space, "-o", "name").split()
        return [name for name in names if name != "serviceaccount/default"]

    def wait_for_nothing(self, space: str, kinds: str = f"{_OURS},{_OTHERS}") -> None:
        self._wait(lambda: not self.left(space, kinds), f"{space}: nothing is left", lambda: self.left(space, kinds))

    def delete_namespace(self) -> None:
        self.make("whole")
        self._kubectl("delete", "namespace", "whole", f"--timeout={self._limit_seconds:g}s")

    def delete_definitions(self) -> None:
        """As `helm uninstall` of a chart that has them."""
        self.make("definitions")
        self._kubectl("delete", "customresourcedefinitions", *DEFINITIONS, f"--timeout={self._limit_seconds:g}s")
        self.wait_for_nothing("definitions", _OTHERS)

    def _wait(self, condition, what: str, found=lambda: "") -> None:
        deadline = time.monotonic() + self._limit_seconds
        while not condition():
            assert time.monotonic() < deadline, f"{what}: not within {self._limit_seconds:g} s {found()}"
            time.sleep(0.2)
