"""Applies the four rules to a record. It is the same for every fleet and event; excuses.py has the exceptions."""

import itertools
from dataclasses import dataclass
from enum import StrEnum

from manifests import BASE
from record import Command, End, Period, Reply, Request, Status
from table import IMPATIENT, Asked, Clients, Shape, includes

NAMED_WITHIN_SECONDS = 30
# A usual answer takes 2 s, so a request that takes this long has waited for something broken.
LATE_SECONDS = 25
# A gateway learns of a change from its own watch, so it may be behind the command or the other gateway that made it.
WATCH_DELAY_SECONDS = 3
# The copies that a new worker takes over are unloaded elsewhere within this time.
HANDOVER_SECONDS = 4
# The queue needs two of a flood's timeouts to see it. About half of the flood can be answered then, on an idle machine.
FLOOD_ONSET_SECONDS = 8
FLOOD_ANSWERS_MIN = 0.1
# `status` reports the requests of the last 35 s, and a gateway forgets a worker's failure after 2 minutes.
REQUEST_MEMORY_SECONDS = 40
FAULT_MEMORY_SECONDS = 130
NO_FILES_OF_CUT_LOADS = "no cache holds the files of a load that was cut off"
NEW_WORKER_TAKES_BACKLOG = "a new worker takes its part of the backlog"


class Rule(StrEnum):
    WEIGHTS = "wrong weights"
    REQUEST = "failed request"
    PUBLISHING = "failed publishing call"
    FLOOD = "an overload leaves nearly no answer"
    UNNAMED = "status misses a failing model"
    ALARM = "status is not calm"
    COMMAND = "wrong exit code"
    UNMET = "not true"


@dataclass(frozen=True)
class Finding:
    rule: Rule
    what: str  # Findings that agree in this are reported together.
    began: float
    ended: float
    shape: Shape
    step: Period | None  # This is the last one that began before it.
    fault: Period | None  # Likewise.
    seen: Request | Command | Status | None = None
    meets_deletion: bool = False  # A pod was deleted while it lasted, or just before.
    meets_command: bool = False  # Likewise, a command changed a model.
    follows_crowd: bool = False  # This step or an earlier one had clients that give up.
    meets_handover: bool = False  # A pod had just become ready.
    has_new_gateway: bool = False  # A gateway was replaced within the time that status has to name a model.
    follows_long_stop: bool = False  # A pod was deleted during a recent long answer of an adapter, not streamed.

    @property
    def reply(self):
        return self.seen.reply if isinstance(self.seen, Request) else Reply(End.ANSWERED)

    def has(self, *values):
        """Whether each value, or one of each tuple, is in the combination, the rule, `what` or the way that a request ended."""
        own = {self.rule, self.what, *self.shape, *(self.step.step if self.step else ())}
        if isinstance(self.seen, Request):
            own |= {self.seen.asked, self.reply.end, self.reply.status, self.reply.code}
        return includes(own, values)

    def is_during(self, *events, first=None, after=0):
        """Whether it overlaps such a fault and the seconds `after` it, or only the fault's `first` seconds."""
        fault = self.fault
        if not fault or fault.step.event not in events:
            return False
        return self.began <= (fault.ended + after if first is None else fault.began + first)


def judge(record):
    found = [*_judge_requests(record), *_judge_statuses(record), *_judge_commands(record)]
    findings = [_finding(record, rule, what, seen.began, seen.ended, seen) for rule, what, seen in found]
    findings += [_finding(record, Rule.UNMET, what, time, time) for time, what in record.unmet]
    findings += [_finding(record, Rule.FLOOD, what, step.began, step.ended) for what, step in _judge_floods(record)]
    return sorted(findings, key=lambda finding: finding.began)


def is_calm_awaited(record):
    """Whether `status` reports something, although requests have stopped failing."""
    status = record.statuses[-1]
    quiet_since = record.steps[-1].ended + 5 if record.steps else 0
    return bool(status.attention) and not any(one.began > quiet_since and has_failed(one) for one in record.requests)


def has_failed(request):
    """Only a patient client's timeout is a failure."""
    if request.clients in IMPATIENT and request.reply.end == End.GAVE_UP:
        return False
    return request.reply.end != End.ANSWERED or request.seconds > LATE_SECONDS + request.extra_seconds


def _finding(record, rule, what, began, ended, seen=None):
    step, fault = (
        next((one for one in reversed(periods) if one.began <= ended), None)
        for periods in (record.steps, record.faults)
    )
    meets_deletion = any(began - 1 <= time <= ended + 1 for time in record.deletions.values())
    meets_command = any(one.began <= ended and began <= one.ended + WATCH_DELAY_SECONDS for one in record.commands)
    follows_crowd = any(one.began <= ended and one.step.clients in IMPATIENT for one in record.steps)
    meets_handover = any(time <= ended and began <= time + HANDOVER_SECONDS for time in record.starts.values())
    has_new_gateway = any(
        "-gateway-" in pod and began - NAMED_WITHIN_SECONDS <= time <= ended + 1
        for pod, time in record.deletions.items()
    )
    recent = (one for one in record.requests if began - REQUEST_MEMORY_SECONDS <= one.ended <= ended)
    follows_long_stop = any(
        (one.clients, one.is_stream) == (Clients.LONG, False)
        and one.asked != Asked.BASE
        and any(one.began <= time <= one.ended for time in record.deletions.values())
        for one in ([seen] if isinstance(seen, Request) else recent)
    )
    circumstances = meets_deletion, meets_command, follows_crowd, meets_handover, has_new_gateway, follows_long_stop
    return Finding(rule, what, began, ended, record.shape, step, fault, seen, *circumstances)


def _judge_requests(record):
    for request in record.requests:
        reply = request.reply
        if has_failed(request):
            how = {End.ANSWERED: "answered late", End.REFUSED: f"{reply.status} {reply.code}"}.get(reply.end, reply.end)
            yield Rule.REQUEST if request.clients else Rule.PUBLISHING, how.strip(), request
        if request.clients and reply.end == End.ANSWERED:
            version = record.weights.version_in(reply.text)
            if not record.weights.is_right(request.model, version, request.began, request.ended):
                yield Rule.WEIGHTS, version, request


def _judge_floods(record):
    for step in record.steps:
        answered = [
            one.reply.end == End.ANSWERED
            for one in record.requests
            if one.clients == Clients.OVERLOADING
            and step.began + FLOOD_ONSET_SECONDS <= one.began <= step.ended
            and not any(fault.overlaps(one.began - FLOOD_ONSET_SECONDS, one.ended) for fault in record.faults)
        ]
        if len(answered) >= 100 and sum(answered) < FLOOD_ANSWERS_MIN * len(answered):
            yield f"{sum(answered)} of {len(answered)}", step


def _judge_commands(record):
    for command in record.commands:
        if command.exit_code not in {True: [0], False: [1], None: [0, 1]}[command.should_succeed]:
            yield Rule.COMMAND, f"`{command.words}` ended with {command.exit_code}", command


def _judge_statuses(record):
    calm_at = 0
    for status, following in itertools.zip_longest(record.statuses, record.statuses[1:]):
        since = status.began - REQUEST_MEMORY_SECONDS
        recent = [one for one in record.requests if one.ended >= since and one.began <= status.ended]
        for asked, model in _failing_models(recent, status.began):
            if not _is_named(model, status) and _still_fails(model, record, status.ended):
                yield Rule.UNNAMED, asked, status
        if not status.attention:
            calm_at = status.began
            continue
        faults_since = max(min(calm_at, since), status.began - FAULT_MEMORY_SECONDS)
        had_fault = any(fault.overlaps(faults_since, status.ended) for fault in record.faults)
        # Clients that give up are a reason to name their models, but not a pod.
        subjects = {item["subject"] for item in status.attention}
        if any(one.reply.end == End.GAVE_UP for one in recent):
            subjects &= {"worker", "gateway"}
        # While many workers start on few cores, a healthy gateway can miss one reading's time limit.
        if following and all(item["subject"] != "gateway" for item in following.attention):
            subjects.discard("gateway")
        if subjects and not had_fault and not any(map(has_failed, recent)):
            yield Rule.ALARM, min(subjects), status


def _harm(request):
    """An impatient client that gives up counts as half a failure."""
    return 1 if has_failed(request) else 0.5 if request.reply.end == End.GAVE_UP else 0


def _failing_models(requests, now):
    """A model fails if it did so 30 s ago, and a quarter of its requests have in each third of the time since."""
    start, third = now - NAMED_WITHIN_SECONDS, NAMED_WITHIN_SECONDS / 3
    requests = [one for one in requests if one.clients]
    for asked, model in sorted({(one.asked, one.model) for one in requests if one.began <= start and _harm(one)}):
        own = [one for one in requests if one.model == model]
        thirds = [[_harm(one) for one in own if (one.began - start) // third == part] for part in range(3)]
        if all(4 * sum(failures) > len(failures) for failures in thirds):
            yield asked, model


def _still_fails(model, record, now):
    """What the next step does to a model is no sign that its present failure goes on."""
    end = min([now + 10, *(step.began for step in record.steps if step.began > now)])
    return any(one.model == model and now <= one.began < end and _harm(one) for one in record.requests)


def _is_named(model, status):
    """An error of the gateway covers all models, and an item about the base model those that are not called ready."""
    names = {model, status.objects.get(model)} | (set() if model in status.ready else {BASE})
    is_gateway_silent = any(
        (item["subject"], item.get("severity")) == ("gateway", "error") for item in status.attention
    )
    return is_gateway_silent or any(item["name"] in names for item in status.attention)
