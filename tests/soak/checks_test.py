"""The judge finds each kind of fault, and accepts a healthy record that resembles it."""

from pathlib import Path

import pytest

from calls import read_answer
from excuses import EXCUSES
from growth import Usage, compare_usage
from judge import Rule
from record import Command, End, Period, Record, Reply, Request, Status
from report import Verdict
from table import Asked, Clients, Scenario

DOCS = Path(__file__).resolve().parents[2] / "docs"
ERROR = Reply(End.REFUSED, 500)
UNKNOWN = Reply(End.REFUSED, 404)
CUT = Reply(End.CUT, 200)
OVERLOADED = Reply(End.REFUSED, 429, "overloaded")
INVALID_EVENT = '{"error": {"message": "Invalid request", "code": 400}}'
TOKEN_EVENT = '{"choices": [{"text": " word"}]}'


def answer(version):
    return Reply(End.ANSWERED, 200, text=version)


def request(began, reply, seconds=1, **fields):
    return Request(began, began + seconds, Asked.ALL, "m", reply, **fields)


def status(time, *names):
    return Status(time, time, [{"name": name, "subject": "model"} for name in names], {})


def broken_rules(event="update", fleet="vllm,one-gateway,own-download,no-frontend,aggregated", **seen):
    """The model is updated from second 10 to 20, and the event's fault lasts from 100 to 140."""
    shape, [step] = Scenario.parse(f"{fleet}/{event}")
    record = Record(shape, steps=[Period(step, 0)], faults=[Period(step, 100, 140)], **seen)
    for version, since in (("old", 0), ("new", 10)):
        record.weights.introduce(version, version)
        record.weights.allow("m", version, since)
    record.weights.allow_only("m", ["new"], 20)
    return {finding.rule for finding in Verdict(record).unexpected}


@pytest.mark.parametrize(
    ("event", "seen", "rules"),
    [
        ("update", request(19, answer("old"), 6), []),
        ("update", request(21, answer("old")), [Rule.WEIGHTS]),
        ("update", request(5, answer("new"), 6), []),
        ("update", request(5, answer("new")), [Rule.WEIGHTS]),
        ("update", request(5, answer("other")), [Rule.WEIGHTS]),
        ("update", request(21, answer("new"), 60, extra_seconds=40), []),
        ("update", request(21, answer("new"), 70, extra_seconds=40), [Rule.REQUEST]),
        ("update", request(5, Reply(End.GAVE_UP), clients=Clients.LONG), [Rule.REQUEST]),
        ("update", request(5, ERROR), [Rule.REQUEST]),
        ("update", request(5, ERROR, clients=None), [Rule.PUBLISHING]),
        ("update", request(5, Reply(End.GAVE_UP), clients=Clients.CANCELLING), []),
        ("update", request(5, Reply(End.GAVE_UP)), [Rule.REQUEST]),
        ("update", request(5, OVERLOADED, clients=Clients.OVERLOADING), []),
        ("update", request(5, OVERLOADED), [Rule.REQUEST]),
        ("kill-engine", request(99.5, CUT, is_stream=True), []),
        ("kill-engine", request(99.5, CUT), [Rule.REQUEST]),
        ("kill-engine", request(90, CUT, is_stream=True), [Rule.REQUEST]),
        ("kill-engine", request(105, CUT, is_stream=True), [Rule.REQUEST]),
        ("worker-hangs", request(101, answer("new"), 40), []),
        ("worker-hangs", request(120, answer("new"), 40), [Rule.REQUEST]),
        ("scale-to-zero", request(101, Reply(End.REFUSED, 503), 30), []),
        ("scale-to-zero", request(101, Reply(End.REFUSED, 503)), [Rule.REQUEST]),
    ],
)
def test_a_request_breaks_a_rule_unless_an_excuse_covers_exactly_that_case(event, seen, rules):
    assert broken_rules(event, requests=[seen]) == set(rules)


@pytest.mark.parametrize(
    ("seen", "is_missed"),
    [
        (status(35), True),
        (status(35, "other"), True),
        (status(35, "m"), False),
        (status(25), False),
        (status(43), False),
    ],
)
def test_status_must_name_a_model_that_has_failed_for_30_seconds_and_still_does(seen, is_missed):
    requests = [request(time, ERROR) for time in range(40)]
    assert (Rule.UNNAMED in broken_rules(requests=requests, statuses=[seen])) == is_missed


@pytest.mark.parametrize(("answered", "rules"), [(6, []), (0, [Rule.FLOOD, Rule.UNNAMED])])
def test_a_flood_must_get_answers_and_status_must_see_its_clients_give_up(answered, rules):
    replies = [answer("new") if number % 10 < answered else Reply(End.GAVE_UP) for number in range(500)]
    requests = [request(20 + number / 10, reply, clients=Clients.OVERLOADING) for number, reply in enumerate(replies)]
    assert broken_rules(requests=requests, statuses=[status(60)]) == set(rules)


@pytest.mark.parametrize(("time", "rules"), [(50, [Rule.ALARM]), (120, []), (160, []), (300, [Rule.ALARM])])
def test_status_must_be_calm_unless_something_was_broken_lately(time, rules):
    assert broken_rules(statuses=[status(time, "m")]) == set(rules)


def test_a_gateway_may_miss_one_reading_but_not_two():
    first, second = status(50), status(55)
    first.attention.append({"subject": "gateway"})
    assert broken_rules(statuses=[first, second]) == set()
    second.attention.append({"subject": "gateway"})
    assert broken_rules(statuses=[first, second, status(60)]) == {Rule.ALARM}


@pytest.mark.parametrize(
    ("exit_code", "should_succeed", "is_right"),
    [
        *[(0, True, True), (1, False, True), (0, None, True), (1, None, True)],
        *[(1, True, False), (0, False, False), (None, False, False), (-11, False, False), (-11, None, False)],
    ],
)
def test_a_command_must_end_with_a_true_exit_code(exit_code, should_succeed, is_right):
    assert (not broken_rules(commands=[Command(1, 2, "set", exit_code, "", should_succeed)])) == is_right


@pytest.mark.parametrize("excuse", EXCUSES, ids=lambda excuse: excuse.sentence[:40])
def test_the_manual_states_each_excuse(excuse):
    assert excuse.sentence in " ".join((DOCS / excuse.page).read_text().split())


@pytest.mark.parametrize(
    ("samples", "verdicts"),
    [
        ([Usage(9000, 20)] * 99 + [Usage(90000, 200)], [True, True]),
        ([Usage(9000 + 20 * step, 20) for step in range(100)], [False, True]),
        ([Usage(9000, 20 + step // 10) for step in range(100)], [True, False]),
    ],
)
def test_steady_growth_fails_and_a_peak_does_not(samples, verdicts):
    assert [passed for passed, _ in compare_usage("agent", samples)] == verdicts


@pytest.mark.parametrize(
    ("entry", "began", "rules"),
    [("no-gateway", 101, set()), ("no-gateway", 105, {Rule.REQUEST}), ("one-gateway", 101, {Rule.REQUEST})],
)
def test_only_the_moment_of_a_move_without_a_gateway_is_excused(entry, began, rules):
    refused = Request(began, began + 0.1, Asked.REPLICAS, "m", Reply(End.REFUSED, 400))
    fleet = f"dynamo-1.6.1,{entry},own-download,kv,aggregated"
    assert broken_rules("scale-up", fleet, requests=[refused], starts={"worker": 100}) == rules


@pytest.mark.parametrize(
    ("event", "reply", "rules"),
    [("restart", CUT, []), ("restart", UNKNOWN, [Rule.REQUEST]), ("edit-one-role", UNKNOWN, [Rule.REQUEST])],
)
def test_a_stopping_pod_does_not_excuse_a_name_that_an_update_has_lost(event, reply, rules):
    fleet = "dynamo-1.6.1,no-gateway,own-download,kv,aggregated"
    assert broken_rules(event, fleet, requests=[request(50, reply)], deletions={"worker": 50}) == set(rules)


@pytest.mark.parametrize(
    ("version", "is_stream", "deleted", "is_excused"),
    [("1.3.1", False, 30, True), ("1.6.1", False, 30, False), ("1.3.1", True, 30, False), ("1.3.1", False, 5, False)],
)
def test_only_the_oldest_dynamo_may_repeat_a_long_answer_of_a_stopping_worker(version, is_stream, deleted, is_excused):
    fleet = f"dynamo-{version},one-gateway,own-download,kv,aggregated"
    seen = request(21, answer("new"), 70, clients=Clients.LONG, is_stream=is_stream, extra_seconds=40)
    assert (not broken_rules("restart", fleet, requests=[seen], deletions={"worker": deleted})) == is_excused


@pytest.mark.parametrize(
    ("event", "model", "status", "rules"),
    [
        ("store-down", "team/new-1", 503, []),
        ("store-down", "team/new-1", 404, [Rule.REQUEST]),
        ("store-down", "team/folder", 503, [Rule.REQUEST]),
        ("api-down", "team/new-1", 503, []),
        ("api-down", "team/folder", 503, [Rule.REQUEST]),
        ("kill-agent", "team/new-1", 503, [Rule.REQUEST]),
    ],
)
def test_an_outage_excuses_only_the_first_request_for_an_adapter_in_a_folder(event, model, status, rules):
    refused = Request(101, 102, Asked.FOLDER, model, Reply(End.REFUSED, status))
    assert broken_rules(event, requests=[refused]) == set(rules)


@pytest.mark.parametrize(
    ("events", "end", "status"),
    [
        ([INVALID_EVENT], End.REFUSED, 400),
        ([INVALID_EVENT.replace("400", "500")], End.CUT, 200),
        ([TOKEN_EVENT, INVALID_EVENT], End.CUT, 200),
        ([TOKEN_EVENT, TOKEN_EVENT], End.ANSWERED, 200),
    ],
)
def test_a_stream_is_refused_only_by_a_400_in_its_first_event(events, end, status):
    reply = read_answer("".join(f"data: {event}\n\n" for event in [*events, "[DONE]"]), 2, stream=True)
    assert (reply.end, reply.status) == (end, status)
