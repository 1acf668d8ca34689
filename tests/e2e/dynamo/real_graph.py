"""A graph on Kubernetes' own controller manager and scheduler, and the edits of its workers."""

import itertools
import time
from contextlib import ExitStack

from dynamo_graph import Graph
from harness import canary, operator
from harness.cluster import Cluster
from harness.machine import Machine
from harness.paths import DYNAMOD

ROLES = {"prefill": 3, "decode": 3}
_numbers = itertools.count()


class RealGraph(Graph):
    """The stand-in decodes other words if a worker of another generation has prefilled the request."""

    engine_port = 9091

    def __init__(self, folder, mode, program=DYNAMOD, roles=ROLES):
        super().__init__(folder, roles, mode)
        self.roles = roles
        self._stack = ExitStack()
        self.program = folder / "dynamod"
        self.program.symlink_to(program)
        self.templates = {one["name"]: one["podTemplate"] for one in self.manifest["spec"]["components"]}
        for role in roles:
            self.main(role)["startupProbe"] = {"periodSeconds": 1, "failureThreshold": 600}
            self.main(role)["env"] = [{"name": "DYN_CANARY_WAIT_TIME", "value": "1"}]
        # The last role starts later, so without pacing the other would lose all its old pods first.
        self.main(list(roles)[-1])["startupProbe"]["initialDelaySeconds"] = 10

    def images(self):
        """The pods share a network here, so an engine is at its pod's address and not on loopback."""
        engine, agent = super().images()
        script = f'DYNAMOD_ENGINE_URL=http://$DYN_SYSTEM_HOST:{self.engine_port} exec "$0" "$@"'
        return [engine, agent | {"entrypoint": ["sh", "-c", script, str(self.program)]}]

    def start(self, *_):
        cluster = self._stack.enter_context(Cluster(self.folder / "cluster"))
        self.kubeconfig = cluster.kubeconfig
        account = operator.install(cluster)
        self.kubectl("delete", "validatingwebhookconfigurations,mutatingwebhookconfigurations", "--all")
        self.operator = self._stack.enter_context(
            operator.Operator(self.folder, account, "--leader-elect=false", program=self.program)
        )
        self._stack.enter_context(Machine(cluster, self.folder, self.folder / "images.yaml"))

    def __exit__(self, *_):
        self._stack.close()

    def upgrade(self):
        """Replaces the operator of an earlier release with this one."""
        self.operator.process.stop()
        self.program.unlink()
        self.program.symlink_to(DYNAMOD)
        self.operator.start()

    def main(self, role):
        return self.templates[role]["spec"]["containers"][0]

    def edit(self, *roles, flag="--kv-cache-dtype"):
        word = f"{flag}={next(_numbers) + 100}"
        for role in roles:
            self.main(role)["args"].append(word)
        self.apply(self.manifest)

    def workers(self):
        """Returns the generation of each pod that is not terminating."""
        pods = [pod["metadata"] for role in self.roles for pod in self.pods(role)]
        return {
            pod["name"]: pod["labels"].get("nvidia.com/dynamo-worker-hash")
            for pod in pods
            if "deletionTimestamp" not in pod
        }

    def wait_until_halfway(self, old):
        canary.wait_for(lambda: len(old.keys() - self.workers().keys()) >= 2, "the end of the first old pods")
        assert old.keys() & self.workers().keys()

    def restarting(self):
        time.sleep(1)
        return self.get("dgd", "fleet")["status"].get("restart", {}).get("inProgress")

    def has_settled(self):
        time.sleep(1)
        stored = self.get("dgd", "fleet")
        return (stored["status"]["observedGeneration"], stored["status"]["state"]) == (
            stored["metadata"]["generation"],
            "successful",
        )
