"""Has one method for each event of the table. Each returns when its cause is over and all pods are ready again."""

import json
import os
import signal
import subprocess
import time
from contextlib import contextmanager, suppress

import jobs
from calls import ask
from harness.up import lora
from harness.workers import BROKEN_TEMPLATE
from judge import NAMED_WITHIN_SECONDS, WATCH_DELAY_SECONDS
from manifests import BASE, WORKERS, roles_of
from record import Period
from table import Asked, Room
from versions import uri_of

BLIP_SECONDS = 4
SHORT_OUTAGE_SECONDS = 10
PAUSE_SECONDS = 20
LONG_OUTAGE_SECONDS = NAMED_WITHIN_SECONDS + 8
# Replaces a directory with a copy of it on a file system without room. Engines read its files meanwhile, so the copy
# is made first.
_FILL = """
copy=$(mktemp -d)
mount -t tmpfs -o size=8m full "$copy"
cp -a "$1/." "$copy" || true
mount --bind "$copy" "$1"
umount "$copy"
rmdir "$copy"
! cat /dev/zero >"$1/.filler"
"""


class Events:
    def __init__(self, fleet, models, rng):
        self._fleet, self._record, self._models, self._rng = fleet, fleet.record, models, rng
        self._roles = [one for one in fleet.graph["spec"]["components"] if one["name"] in roles_of(fleet.shape)]
        self.spared = []  # These are the names of pods that no fault hits.

    def run(self, event):
        getattr(self, event.name.lower())()

    def update(self):
        self._models.for_each(self._models.update)

    def undo(self):
        self._models.for_each(self._models.update_and_undo)

    def publish(self):
        for _ in range(4):
            self._models.for_each(self._models.update, [Asked.PUBLISHED])

    def unload(self):
        self._models.for_each(self._models.delete)
        self._models.for_each(self._models.create)

    def overwrite_folder(self):
        """Good files must roll out, and files that are cut short must then leave those serving."""
        folders = self._models.folders
        self._models.for_each(lambda model: folders.overwrite_and_wait(model.name), [Asked.FOLDER])
        with self._fault("the files in the folder are cut short"):
            self._models.for_each(lambda model: folders.spoil_for_a_while(model.name), [Asked.FOLDER])

    def delete_folder(self):
        with self._fault("a directory of the folder is deleted"):
            self._models.for_each(self._models.delete_directory, [Asked.FOLDER])

    def failed_update(self):
        with self._fault("the new source is missing"):
            self._models.for_each(self._models.fail_update, [Asked.ALL, Asked.REPLICAS, Asked.ON_DEMAND])

    def overwrite(self):
        self._models.for_each(self._models.overwrite, [Asked.ALL, Asked.REPLICAS, Asked.ON_DEMAND])

    def move(self):
        self._models.for_each(self._models.move, [Asked.ALL, Asked.REPLICAS])

    def broken_model(self):
        """Its weights are cut short, or it is scaled to zero."""
        versions, placement = self._fleet.versions, {"policy": "Replicas", "replicas": 0}
        version = versions.new()
        if self._rng.random() < 0.5:
            versions.store.publish(version, versions.store.latest[version] | {"adapter_model.safetensors": b"cut"})
            placement = {"policy": "OnDemand"}
        with self._fault(f"the model `broken` with {placement} cannot answer"):
            self._fleet.apply(lora("broken", BASE, uri_of(version), placement=placement))
            end = time.monotonic() + LONG_OUTAGE_SECONDS
            while time.monotonic() < end:
                ask(self._fleet, Asked.ON_DEMAND, "broken")
                time.sleep(0.5)
            self._fleet.plugin("delete", "broken")

    def edit_one_role(self):
        role = self._rng.choice(self._roles)
        with self._replacing(role["name"]):
            _main(role)["env"] = [{"name": "EDIT", "value": str(self._rng.random())}]

    def edit_all_roles(self):
        """Prefill and decode workers must agree in this setting."""
        flag = "--kv-cache-dtype=fp8"
        with self._replacing(*roles_of(self._fleet.shape)):
            for arguments in (_main(role)["args"] for role in self._roles):
                (arguments.remove if flag in arguments else arguments.append)(flag)

    def edit_that_cannot_serve(self):
        """The new workers start, but the frontend rejects them, or they refuse every adapter. The user then reverts."""

        def is_paused():
            conditions = self._fleet.stored_graph()["status"]["conditions"]
            return any((one["type"], one["status"]) == ("UpdatePaused", "True") for one in conditions)

        shape, old = self._fleet.shape, {pod.name for pod in self._fleet.workers()}
        flag = BROKEN_TEMPLATE if shape.is_dynamo else "--max-lora-rank=1"
        with self._fault(f"the workers get {flag}"):
            for role in self._roles:
                _main(role)["args"].append(flag)
            self._fleet.apply(self._fleet.graph)
            self._fleet.wait("the update pauses", is_paused)
            time.sleep(PAUSE_SECONDS)
            lost = old - {pod.name for pod in self._fleet.workers() if pod.serves}
            # The default of max-unavailable is 25%, rounded down.
            given_up = sum(1 if shape.room == Room.NO_SPARE_GPU else role["replicas"] // 4 for role in self._roles)
            self._record.expect(is_paused() and len(lost) <= given_up, "the paused update keeps the old workers")
            for role in self._roles:
                _main(role)["args"].remove(flag)
            self._fleet.roll_out()

    def restart(self):
        """Frontends and gateways are replaced too."""

        def has_ended():
            restart = self._fleet.stored_graph()["status"].get("restart", {})
            return (restart.get("observedID"), restart.get("phase")) == (name, "Completed")

        name = str(self._rng.random())
        with self._replacing():
            self._fleet.graph["spec"]["restart"] = {"id": name}
        self._fleet.wait("the restart ends", has_ended)

    def scale_up(self):
        self._scale(self._roles[0]["replicas"] + 1)

    def scale_up_under_backlog(self):
        with self._fault("a job has queued many documents"):
            jobs.scale_up_under_backlog(self._fleet, self._roles[0]["replicas"], self.scale_up)

    def more_adapters_than_slots(self):
        with self._fault("a job asks more adapters than there are host slots"):
            jobs.evaluate_more_adapters_than_slots(self._fleet, self._roles[0]["replicas"])

    def scale_down(self):
        """There are more workers than copies afterwards too."""
        if self._roles[0]["replicas"] == WORKERS:
            self.scale_up()
        self._scale(WORKERS)

    def scale_to_zero(self):
        with self._fault("there is no worker"):
            for role in self._roles:
                role["replicas"] = 0
            self._fleet.apply(self._fleet.graph)
            time.sleep(LONG_OUTAGE_SECONDS)
            self._scale(WORKERS)

    def kill_engine(self):
        pod = self._choose(self._fleet.workers())
        self._kill(pod, pod.engine())

    def kill_agent(self):
        pod = self._choose(self._fleet.workers())
        self._kill(pod, pod.dynamod())

    def kill_gateway(self):
        pod = self._choose(self._fleet.pods("gateway"))
        self._kill(pod, pod.dynamod())

    def kill_operator(self):
        """The API server and the node are in the same process."""
        with self._fault("the operator is killed"):
            self._fleet.process.kill()
            time.sleep(BLIP_SECONDS)
            self._fleet.start()
            self._fleet.wait_printed("Ctrl-C stops everything")

    def restart_gateway(self):
        with self._replacing("gateway"):
            self._fleet.graph["metadata"]["annotations"]["dynamod.dev/gateway-args"] += " --access-log"

    def restart_frontend(self):
        """A gateway's connections may all lead to one of them, so each has its turn."""
        for pod in self._fleet.pods("frontend"):
            self._delete(pod)

    def delete_worker(self):
        self._delete(self._choose(self._fleet.workers()))

    def worker_fails(self):
        self._break_engine("error")

    def worker_hangs(self):
        self._break_engine("hang")

    def freeze_agent(self):
        pod = self._choose(self._fleet.workers())
        self._freeze(f"the agent of {pod.name}", pod.dynamod(), BLIP_SECONDS)

    def api_down(self):
        self._freeze("the API server", self._fleet.process.pid, SHORT_OUTAGE_SECONDS)

    def store_down(self):
        """A stock Dynamo worker would drop the old version for an update that it cannot load."""
        shape = self._fleet.shape
        updated = [Asked.ALL, Asked.ON_DEMAND] if shape.has_gateway or not shape.is_dynamo else []
        with self._adding_a_model() as add, self._fault("the store is down"):
            self._fleet.versions.store.is_down = True
            self._models.for_each(self._models.begin_update, updated)
            add()
            self._fleet.versions.store.is_down = False
        self._models.for_each(self._models.finish_update, updated)

    def disk_full(self):
        self._spoil_disk("is full", _FILL)

    def disk_fails(self):
        self._spoil_disk("is read-only", 'mount --bind -o ro "$1" "$1"')

    def _spoil_disk(self, state, script):
        pod = self._choose(self._fleet.workers())
        pid = pod.dynamod() or pod.engine()
        downloads = "/dynamod/adapters/partial" if pod.dynamod() else os.readlink(f"/proc/{pid}/cwd") + "/adapters"
        inside = ["nsenter", f"--target={pid}", "--mount", "--root"]
        with self._adding_a_model() as add, self._fault(f"the disk of {pod.name} {state}"):
            subprocess.run([*inside, "sh", "-ec", script, "sh", downloads], check=True)
            # The agents share a cache, so this one needs no download if another has been faster.
            add(may_succeed=bool(pod.dynamod()))
            subprocess.run([*inside, "umount", "--lazy", downloads], check=True)

    @contextmanager
    def _adding_a_model(self):
        """A model that the outage keeps from some worker must heal by itself afterwards."""

        def add(may_succeed=False):
            end = time.monotonic() + SHORT_OUTAGE_SECONDS
            words = "add", "late", uri_of(version), f"--base={BASE}"
            if self._fleet.plugin(*words, should_succeed=None if may_succeed else False, seconds=SHORT_OUTAGE_SECONDS):
                status = json.loads(self._fleet.kubectl("get", "dynamomodel/late", "--output=json"))["status"]
                is_everywhere = status["readyEndpoints"] == status["totalEndpoints"] == len(self._fleet.workers())
                self._record.expect(is_everywhere, f"every worker has the model that was added: {status}")
            time.sleep(max(0, end - time.monotonic()))

        version = self._fleet.versions.new()
        self._record.weights.allow("late", version, self._record.now())
        yield add
        self._fleet.kubectl("wait", "--for=condition=Ready", "--timeout=120s", "dynamomodel/late")
        time.sleep(WATCH_DELAY_SECONDS)
        ask(self._fleet, Asked.ALL, "late")
        self._fleet.plugin("delete", "late")

    @contextmanager
    def _fault(self, what):
        period = Period(self._record.steps[-1].step, self._record.now())
        self._record.faults.append(period)
        self._record.note(f"fault: {what}")
        yield
        period.ended = self._record.now()
        self._record.note("the fault is over")
        self._fleet.wait_for_pods()

    @contextmanager
    def _replacing(self, *kinds):
        old = self._fleet.pods(*kinds)
        yield
        self._fleet.apply(self._fleet.graph)
        self._wait_for_replacement(old)

    def _wait_for_replacement(self, old):
        names = {pod.name for pod in old}
        self._fleet.wait("the old pods are gone", lambda: names.isdisjoint(pod.name for pod in self._fleet.pods()))
        self._fleet.wait_for_pods()

    def _scale(self, replicas):
        for role in self._roles:
            role["replicas"] = replicas
        self._fleet.roll_out()

    def _break_engine(self, how):
        switch = self._fleet.folder / self._choose(self._fleet.workers()).name
        with self._fault(f"{how} in the engine of {switch.name}"):
            switch.write_text(how)
            time.sleep(LONG_OUTAGE_SECONDS)
            switch.unlink()

    def _freeze(self, what, pid, seconds):
        with self._fault(f"{what} is frozen"):
            os.kill(pid, signal.SIGSTOP)
            time.sleep(seconds)
            with suppress(ProcessLookupError):  # Its liveness probe may have ended it.
                os.kill(pid, signal.SIGCONT)

    def _kill(self, pod, pid):
        def has_restarted():
            return any(one.name == pod.name and one.restarts > pod.restarts for one in self._fleet.pods())

        with self._fault(f"a process of {pod.name} is killed"):
            os.kill(pid, signal.SIGKILL)
            if pod.restarts > 1:  # Further restarts would back off for minutes.
                self._delete(pod)
            else:
                self._fleet.wait("the container restarts", has_restarted)
                self._fleet.wait_for_pods()

    def _delete(self, pod):
        self._fleet.kubectl("delete", "pod", pod.name, "--wait=false")
        self._wait_for_replacement([pod])

    def _choose(self, pods):
        return self._rng.choice([pod for pod in pods if pod.name not in self.spared])


def _main(component):
    return component["podTemplate"]["spec"]["containers"][0]
