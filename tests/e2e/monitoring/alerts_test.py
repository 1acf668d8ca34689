"""promtool evaluates the chart's alerts on made-up series, with one sample a minute."""

import json
import subprocess

import pytest

import chart
from prometheus import PROMTOOL

OPERATOR = 'job="dynamod-operator",namespace="team"'
GATEWAY = 'job="dynamod-gateway",namespace="team",gateway="g"'
AGENT = 'job="dynamod-agent",namespace="team",base_model="b"'
SICK = GATEWAY + ',worker="w",reason="errors"'
BEGINS, ENDS, LAST = 10, 60, 90  # the minutes of an incident, and of the last sample


def gauge(usual: int | str, during: int | str, ends: int = ENDS) -> str:
    return " ".join(str(during if BEGINS <= minute < ends else usual) for minute in range(LAST + 1))


def counter(usual: float, during: float, ends: int = ENDS) -> str:
    """The arguments are increases per minute."""
    increases = [float(word) for word in gauge(usual, during, ends).split()]
    return " ".join(str(int(sum(increases[: minute + 1]))) for minute in range(LAST + 1))


def version(name: str, requests: float, errors: float) -> dict[str, str]:
    labels = f'{{{GATEWAY},model="m",version="{name}"}}'
    return {
        f"dynamod_gateway_version_requests_total{labels}": counter(requests, requests),
        f"dynamod_gateway_version_errors_total{labels}": counter(0, errors),
    }


def answers(result: str, during: float) -> dict[str, str]:
    return {
        f'dynamod_gateway_requests_total{{{GATEWAY},result="ok"}}': counter(100, 100),
        f'dynamod_gateway_requests_total{{{GATEWAY},result="{result}"}}': counter(0, during),
    }


def recent(**counts: int) -> dict[str, str]:
    return {
        f'dynamod_gateway_recent_requests{{{GATEWAY},model="m",kind="{kind}"}}': gauge("stale", count)
        for kind, count in counts.items()
    }


def reconciles(errors: str) -> dict[str, str]:
    name = f'dynamo_operator_reconcile_total{{{OPERATOR},resource_type="DynamoModel",result='
    return {name + '"success"}': counter(0, 0), name + '"error"}': errors}


def pods(name: str, labels: str, *values: str) -> dict[str, str]:
    return {f'{name}{{{labels},pod="p{number}"}}': value for number, value in enumerate(values)}


def failing(state: str, **reasons: str) -> dict[str, str]:
    return {
        f'dynamod_failing_model{{{OPERATOR},state="{state}",name="{name}",reason="{reason}"}}': gauge("stale", 1)
        for name, reason in reasons.items()
    }


def idle(state: str, values: str) -> dict[str, str]:
    return {f'dynamod_idle_base_model{{{OPERATOR},graph="g",base_model="b",state="{state}"}}': values}


STAYS, DROPS, VANISHES = gauge(1, 1), gauge(1, 0), gauge(1, "stale")

# The alert, the series of its incident, and the description that it has then.
INCIDENTS = {
    "no leader": ("DynamodOperatorDown", pods("dynamod_leader", OPERATOR, DROPS, gauge(0, 0)), None),
    "no operator": ("DynamodOperatorDown", pods("dynamod_leader", OPERATOR, VANISHES), None),
    "refused writes": (
        "DynamodReconcileErrors",
        reconciles(counter(0, 1)),
        "100% of the reconciles of DynamoModel in team fail.",
    ),
    "unavailable": (
        "DynamodModelUnavailable",
        pods("dynamod_models", OPERATOR + ',state="unavailable"', gauge(0, 3), gauge(0, 0))
        | failing("unavailable", b="NoGateway", a="LoadsFailing")
        | failing("degraded", c="UpdateFailed"),
        "3 DynamoModel(s) in team cannot answer requests. a: LoadsFailing. b: NoGateway.",
    ),
    "degraded": (
        "DynamodModelDegraded",
        pods("dynamod_models", OPERATOR + ',state="degraded"', gauge(0, 1)) | failing("degraded", c="UpdateFailed"),
        "1 DynamoModel(s) in team are not served as their spec says. c: UpdateFailed.",
    ),
    "canary does not load": (
        "DynamodCanaryNotReady",
        pods("dynamod_canaries", OPERATOR + ',state="not_ready"', gauge(0, 1)) | failing("canary", c="NoEffect"),
        "1 canary version(s) in team get no traffic. c: NoEffect.",
    ),
    "canary fails": (
        "DynamodCanaryFailing",
        version("canary", 10, 2) | version("stable", 100, 1),
        "20% of the requests for the canary of m in team fail.",
    ),
    "canary with all traffic fails": (
        "DynamodCanaryFailing",
        version("canary", 100, 10) | version("stable", 0, 0),
        "10% of the requests for the canary of m in team fail.",
    ),
    "clients give up or wait": (
        "DynamodModelRequestsFail",
        recent(all=100, abandoned=20, waited=20, failed=0),
        "40% of the requests for m in team fail, are abandoned or wait too long.",
    ),
    "one model fails": (
        "DynamodModelRequestsFail",
        recent(all=100, failed=10),
        "10% of the requests for m in team fail, are abandoned or wait too long.",
    ),
    "workers fail": (
        "DynamodGatewayErrors",
        answers("worker_error", 25),
        "20% of the requests to g in team fail for lack of a worker, a slot or an adapter.",
    ),
    "gateways unreachable": (
        "DynamodGatewayDown",
        pods("up", GATEWAY, DROPS, DROPS),
        "Every replica of g in team is unreachable, or has lost the API server.",
    ),
    "gateways disconnected": (
        "DynamodGatewayDown",
        pods("up", GATEWAY, STAYS) | pods("dynamod_gateway_api_server_connected", GATEWAY, DROPS),
        "Every replica of g in team is unreachable, or has lost the API server.",
    ),
    "a paused log reader": (
        "DynamodGatewayLogLost",
        pods("dynamod_gateway_log_lines_lost_total", GATEWAY, counter(0, 0), counter(0, 50)),
        "The log of g in team was not read, so its access log lacks requests.",
    ),
    "invalid keys": (
        "DynamodGatewayFileInvalid",
        pods("dynamod_gateway_file_valid", GATEWAY + ',file="keys"', STAYS, DROPS),
        "g in team cannot use keys, and would not start again.",
    ),
    "engines and agents down": (
        "DynamodWorkersDown",
        pods("up", AGENT, STAYS, STAYS, STAYS, DROPS)
        | pods("dynamod_agent_ready", AGENT, STAYS, DROPS, DROPS, VANISHES),
        "25% of the workers of b in team are ready.",
    ),
    "workers cannot wake": (
        "DynamodWakeFailed",
        idle("WakeFailed", gauge(0, 1)) | idle("Idle", DROPS),
        "The workers of b in the graph g in team cannot wake, so their requests fail.",
    ),
    "awake workers of a graph that may idle are down": (
        "DynamodWorkersDown",
        pods("dynamod_agent_ready", AGENT, DROPS) | idle("Idle", gauge(0, 0)) | idle("Waking", gauge(0, 0)),
        "0% of the workers of b in team are ready.",
    ),
    "sick worker": (
        "DynamodWorkerSick",
        pods("dynamod_gateway_sick_worker", SICK, gauge("stale", 1)),
        "The worker w in team is sick, with the reason errors.",
    ),
}

# What must not wake anybody.
NOISE = {
    "another replica leads": ("DynamodOperatorDown", pods("dynamod_leader", OPERATOR, DROPS, gauge(0, 1))),
    "one conflict": ("DynamodReconcileErrors", reconciles(counter(0, 1, ends=BEGINS + 1))),
    "a slow first load": (
        "DynamodModelUnavailable",
        pods("dynamod_models", OPERATOR + ',state="unavailable"', gauge(0, 1, ends=BEGINS + 10)),
    ),
    "both versions fail": ("DynamodCanaryFailing", version("canary", 10, 2) | version("stable", 100, 15)),
    "too few errors to judge": ("DynamodCanaryFailing", version("canary", 1, 0.5) | version("stable", 100, 0)),
    "clients' mistakes": ("DynamodGatewayErrors", answers("not_found", 100)),
    "some users press stop": ("DynamodModelRequestsFail", recent(all=100, abandoned=15, failed=1)),
    "one gateway of two": ("DynamodGatewayDown", pods("up", GATEWAY, STAYS, DROPS)),
    "a short ejection": ("DynamodWorkerSick", pods("dynamod_gateway_sick_worker", SICK, gauge("stale", 1, BEGINS + 3))),
    "a slow wake": ("DynamodWorkersDown", pods("dynamod_agent_ready", AGENT, DROPS) | idle("Waking", gauge(0, 1))),
    "an idle night": ("DynamodWakeFailed", idle("Idle", gauge(0, 1)) | idle("WakeFailed", gauge(0, 0))),
    "a wake that fails once": ("DynamodWakeFailed", idle("WakeFailed", gauge(0, 1, ends=BEGINS + 1))),
    "one worker of two": ("DynamodWorkersDown", pods("dynamod_agent_ready", AGENT, STAYS, DROPS)),
}


def promtool(directory, rules: dict, series: dict[str, str], checks: dict) -> None:
    inputs = [{"series": name, "values": values} for name, values in series.items()]
    test = {"rule_files": ["rules.json"], "tests": [{"interval": "1m", "input_series": inputs, **checks}]}
    (directory / "rules.json").write_text(json.dumps(rules))
    (directory / "test.json").write_text(json.dumps(test))
    done = subprocess.run([PROMTOOL, "test", "rules", "test.json"], cwd=directory, text=True, capture_output=True)
    assert done.returncode == 0, done.stdout + done.stderr


def test_every_alert_has_an_incident(rendered):
    assert {name for name, _, _ in INCIDENTS.values()} == chart.alerts(chart.rule_file(rendered)).keys()


@pytest.mark.parametrize("incident", INCIDENTS)
def test_an_alert_fires_and_clears(tmp_path, rendered, incident):
    name, series, description = INCIDENTS[incident]
    rules = chart.rule_file(rendered)
    rule = chart.alerts(rules)[name]
    values = {"namespace": "team", "resource_type": "DynamoModel", "model": "m", "gateway": "g", "base_model": "b"}
    values |= {"worker": "w", "reason": "errors", "file": "keys", "graph": "g"}
    named = {
        label: value for label, value in values.items() if f"$labels.{label} " in rule["annotations"]["description"]
    }
    annotations = rule["annotations"] | ({"description": description} if description else {})
    firing = [{"exp_labels": rule["labels"] | named, "exp_annotations": annotations}]
    expected = {BEGINS - 1: [], BEGINS + 2: [], ENDS - 1: firing, LAST: []}
    checks = [
        {"alertname": name, "eval_time": f"{minute}m", "exp_alerts": alerts} for minute, alerts in expected.items()
    ]
    promtool(tmp_path, rules, series, {"alert_rule_test": checks})


@pytest.mark.parametrize("noise", NOISE)
def test_an_alert_stays_silent(tmp_path, rendered, noise):
    name, series = NOISE[noise]
    checks = [{"alertname": name, "eval_time": f"{minute}m", "exp_alerts": []} for minute in range(LAST + 1)]
    promtool(tmp_path, chart.rule_file(rendered), series, {"alert_rule_test": checks})


def test_another_releases_operator_does_not_hide_a_namespaced_one(tmp_path):
    rules = chart.rule_file(chart.render(namespaced=True, monitoring=chart.ALL_ENABLED))
    series = pods("dynamod_leader", OPERATOR, STAYS)
    series |= pods("dynamod_leader", f'job="dynamod-operator",namespace="{chart.NAMESPACE}"', DROPS)
    rule = chart.alerts(rules)["DynamodOperatorDown"]
    firing = [{"exp_labels": rule["labels"], "exp_annotations": rule["annotations"]}]
    expected = {ENDS - 1: firing, LAST: []}
    checks = [
        {"alertname": rule["alert"], "eval_time": f"{minute}m", "exp_alerts": one} for minute, one in expected.items()
    ]
    promtool(tmp_path, rules, series, {"alert_rule_test": checks})
