"""A graph of mock workers that stop after 5 s without a request."""

import json

from .canary import wait_for
from .copying_fleet import CopyingFleet
from .paths import DYNAMOD


class IdlingFleet(CopyingFleet):
    # Every start takes longer than the hold limit.
    annotations = CopyingFleet.annotations | {
        "dynamod.dev/idle-after": "5s",
        "dynamod.dev/gateway-args": "--drain-delay=0s --hold-limit=2s",
    }

    def _graph(self):
        graph = super()._graph()
        main = graph["spec"]["components"][0]["podTemplate"]["spec"]["containers"][0]
        main["command"] = ["sh", "-c", 'sleep 3; exec "$0" "$@"', str(DYNAMOD)]
        return graph

    def condition(self, kind, *words):
        conditions = self.get(*(words or ("dgd", "fleet")))["status"]["conditions"]
        return next(((one["status"], one["reason"]) for one in conditions if one["type"] == kind), None)

    def wait_idle(self):
        wait_for(lambda: self.condition("Idle") == ("True", "Idle") and not self.pods("worker"), "the stop")

    def set_worker(self, path, value):
        change = [{"op": "replace", "path": f"/spec/components/0/{path}", "value": value}]
        self.kubectl("patch", "dgd", "fleet", "--type=json", "-p", json.dumps(change))
