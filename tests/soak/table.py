"""The values that are combined, and the pairs of them that cannot run."""

import itertools
from enum import StrEnum
from typing import NamedTuple


class Engine(StrEnum):
    VLLM = "vllm"
    SGLANG = "sglang"
    OLDEST_DYNAMO = "dynamo-1.3.1"
    NEWEST_DYNAMO = "dynamo-1.6.1"


class Roles(StrEnum):
    AGGREGATED = "aggregated"
    PREFILL_DECODE = "prefill-decode"


class Router(StrEnum):
    NONE = "no-frontend"
    KV = "kv"
    ROUND_ROBIN = "round-robin"


class Entry(StrEnum):
    NO_GATEWAY = "no-gateway"
    ONE_GATEWAY = "one-gateway"
    TWO_WITH_KEYS = "two-gateways-with-keys"
    OLD_GATEWAY = "previous-gateway"
    OLD_AGENTS = "previous-agents"


class Base(StrEnum):
    OWN_DOWNLOAD = "own-download"
    MANAGED = "managed-weights"
    SERVED_NAME = "served-name"


class Room(StrEnum):
    SPARE_GPUS = "spare-gpus"
    NO_SPARE_GPU = "no-spare-gpu"  # Each role may give up one worker during an update.


class Asked(StrEnum):
    """Clients ask for all of these at once, during every step."""

    BASE = "base"
    ALL = "everywhere"
    REPLICAS = "replicas"
    ON_DEMAND = "on-demand"
    CANARY = "canary"
    PUBLISHED = "published"
    FOLDER = "folder"  # Each step also has first requests for new adapters in the folder.


class Event(StrEnum):
    UPDATE = "update"
    UNDO = "undo"
    PUBLISH = "publish"
    UNLOAD = "unload"
    OVERWRITE_FOLDER = "overwrite-folder"
    DELETE_FOLDER = "delete-folder"
    EDIT_ONE_ROLE = "edit-one-role"
    EDIT_ALL_ROLES = "edit-all-roles"
    EDIT_THAT_CANNOT_SERVE = "edit-that-cannot-serve"
    RESTART = "restart"
    SCALE_UP = "scale-up"
    SCALE_UP_UNDER_BACKLOG = "scale-up-under-backlog"
    MORE_ADAPTERS_THAN_SLOTS = "more-adapters-than-slots"
    SCALE_DOWN = "scale-down"
    SCALE_TO_ZERO = "scale-to-zero"
    KILL_ENGINE = "kill-engine"
    KILL_AGENT = "kill-agent"
    KILL_OPERATOR = "kill-operator"
    RESTART_GATEWAY = "restart-gateway"
    RESTART_FRONTEND = "restart-frontend"
    WORKER_FAILS = "worker-fails"
    WORKER_HANGS = "worker-hangs"
    DISK_FULL = "disk-full"
    DISK_FAILS = "disk-fails"
    STORE_DOWN = "store-down"
    API_DOWN = "api-down"


class SoakEvent(StrEnum):
    """Only the soak has these, so they are in no pair."""

    FAILED_UPDATE = "failed-update"
    OVERWRITE = "overwrite"
    MOVE = "move"
    BROKEN_MODEL = "broken-model"
    DELETE_WORKER = "delete-worker"
    FREEZE_AGENT = "freeze-agent"
    KILL_GATEWAY = "kill-gateway"


class Clients(StrEnum):
    """Patient clients take part in every step. Clients of each kind stream half of their requests."""

    PATIENT = "patient"
    CANCELLING = "cancelling"
    OVERLOADING = "overloading"
    LONG = "long"  # They send documents, and their answers outlast the gateway's hold.
    WAKING = "waking"  # They arrive when the workers are idle, so the event meets workers that wake.


IMPATIENT = Clients.CANCELLING, Clients.OVERLOADING
PLAIN = Engine.VLLM, Engine.SGLANG
DYNAMO = Engine.OLDEST_DYNAMO, Engine.NEWEST_DYNAMO

# The product refuses a model with these values, and every such fleet asserts the condition and one of its reasons.
REFUSED = {
    (Entry.NO_GATEWAY, Asked.ON_DEMAND): ("Ready", "NoGateway"),
    (Entry.NO_GATEWAY, Asked.CANARY): ("CanaryReady", "CanaryUnsupported", "GatewayRequired"),
    (Entry.NO_GATEWAY, Router.NONE, Asked.REPLICAS): ("Ready", "NoGateway"),
}

# A user has no way to ask for these.
IMPOSSIBLE = {
    "Dynamo's workers have a frontend, and plain engines have none.": [
        *itertools.product(DYNAMO, [Router.NONE]),
        *itertools.product(PLAIN, [Router.KV, Router.ROUND_ROBIN]),
        (Router.NONE, Event.RESTART_FRONTEND),
    ],
    "Only a frontend pairs prefill and decode workers.": [(Router.NONE, Roles.PREFILL_DECODE)],
    "There is no gateway to call or to restart.": [
        *itertools.product([Entry.NO_GATEWAY], [Asked.PUBLISHED, Event.PUBLISH, Event.RESTART_GATEWAY])
    ],
    "Folders and idling need a gateway.": [
        *itertools.product(
            [Entry.NO_GATEWAY],
            [Asked.FOLDER, Event.OVERWRITE_FOLDER, Event.DELETE_FOLDER, Clients.WAKING],
        )
    ],
    "A further worker needs a GPU.": [
        *itertools.product([Room.NO_SPARE_GPU], [Event.SCALE_UP, Event.SCALE_UP_UNDER_BACKLOG, Event.SCALE_DOWN])
    ],
    "A stock Dynamo worker has no agent.": [
        *itertools.product(DYNAMO, [Entry.NO_GATEWAY], [Base.OWN_DOWNLOAD, Base.SERVED_NAME], [Event.KILL_AGENT])
    ],
}

# No plan has these, but a scenario that is written by hand may.
LEFT_OUT = {
    "Without a gateway, nothing holds, queues or moves a request.": [
        *itertools.product(
            [Entry.NO_GATEWAY], [Clients.LONG, Event.SCALE_UP_UNDER_BACKLOG, Event.MORE_ADAPTERS_THAN_SLOTS]
        )
    ],
    "A frontend builds a router for each adapter, and so many would starve the other fleets.": [
        *itertools.product(DYNAMO, [Event.MORE_ADAPTERS_THAN_SLOTS])
    ],
}

_INVALID = [frozenset(values) for values in itertools.chain(REFUSED, *IMPOSSIBLE.values(), *LEFT_OUT.values())]


def is_valid(values):
    return not any(map(frozenset(values).issuperset, _INVALID))


def includes(own, values):
    """Whether each of the values, or one of each tuple among them, is in the set `own`."""
    return all(own.intersection(value if isinstance(value, tuple) else [value]) for value in values)


class Shape(NamedTuple):
    """What stays the same throughout a fleet's life."""

    engine: Engine
    entry: Entry
    base: Base
    router: Router
    roles: Roles
    room: Room = Room.SPARE_GPUS

    def __str__(self):
        return ",".join(self)

    @property
    def is_dynamo(self):
        return self.engine in DYNAMO

    @property
    def has_gateway(self):
        return self.entry != Entry.NO_GATEWAY

    @property
    def asked(self):
        return [asked for asked in Asked if is_valid([*self, asked])]


class Step(NamedTuple):
    event: Event | SoakEvent
    clients: Clients = Clients.PATIENT

    def __str__(self):
        return ",".join(self)


class Scenario(NamedTuple):
    """One fleet and its steps. Its text, as in `vllm,...,aggregated/update,patient/undo`, is an argument of `run`."""

    shape: Shape
    steps: tuple[Step, ...]

    def __str__(self):
        return "/".join(map(str, (self.shape, *self.steps)))

    @classmethod
    def parse(cls, text):
        values, *steps = (part.split(",") for part in text.split("/"))
        kinds = Shape.__annotations__.values()
        if len(values) not in (len(kinds) - 1, len(kinds)) or any(len(step) > len(Step._fields) for step in steps):
            raise ValueError(f"write {','.join(Shape._fields[:-1]).upper()}[,ROOM]/EVENT[,CLIENTS]/...")
        shape = Shape(*map(_value_of, values, kinds, strict=False))
        steps = tuple(Step(*map(_value_of, step, ([*Event, *SoakEvent], Clients), strict=False)) for step in steps)
        for reason, rows in IMPOSSIBLE.items():
            for row, step in itertools.product(rows, (*steps, ())):
                if set(row) <= {*shape, *step}:
                    raise ValueError(f"{' with '.join(row)} is impossible. {reason}")
        return cls(shape, steps)


def _value_of(word, choices):
    for choice in choices:
        if choice == word:
            return choice
    raise ValueError(f"'{word}' is none of {', '.join(choices)}")


# CI runs these. They need no build of the previous release.
SLICE = [
    Scenario.parse(
        "dynamo-1.6.1,one-gateway,own-download,kv,prefill-decode"
        "/update,cancelling/publish/undo,waking/store-down/unload"
    ),
    Scenario.parse(
        "vllm,two-gateways-with-keys,managed-weights,no-frontend,aggregated"
        "/edit-all-roles,long/publish,overloading/kill-operator,cancelling/restart-gateway"
    ),
]
