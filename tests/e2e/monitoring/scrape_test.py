"""A real Prometheus scrapes the demo by the chart's PodMonitors, and answers the dashboard's and the alerts' queries."""

import itertools
import json
import re
import subprocess
import threading
import time
import urllib.request

import pytest

import chart
import demo
from harness.paths import DYNAMOD, REPOSITORY
from prometheus import Prometheus

OPERATOR_IP = "10.200.0.2"
DEMO = "dynamo-system"
IDLE = "idle"  # the namespace of pods that are discovered but do not run
VARIABLES = {"$namespace": DEMO, "$model": "shop", "$__rate_interval": "5m"}
GRAPHS = REPOSITORY / "src/controllers/graph/testdata"  # what the operator renders, according to its unit tests


def injected(name: str, *flags: str) -> dict:
    labels = {"app": name}
    pod = {"containers": [{"name": "vllm", "image": "vllm/vllm-openai", "args": [demo.BASE]}]}
    spec = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}
    deployment = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec}
    command = [DYNAMOD, "inject", "-f", "-", "--base-model", demo.BASE, *flags]
    printed = subprocess.run(command, input=json.dumps(deployment), text=True, capture_output=True, check=True)
    return chart.of_kind(chart.parse(printed.stdout), "Deployment")[name]


def add_idle_pods(machine: demo.Api, rendered: list[dict]) -> None:
    """Gives each kind of Deployment a pod that has an address and is never scheduled.

    The demo's operator is not a pod, so the pod of the chart's operator gets the address of its metrics.
    """
    deployments = chart.of_kind(rendered, "Deployment")
    pods = [(chart.NAMESPACE, "operator", deployments["dynamo-operator-controller-manager"])]
    pods += [(IDLE, "chart", deployments["dynamod-gateway"]), (IDLE, "injected", injected("a"))]
    pods += [(IDLE, "injected-for-gateway", injected("b", "--gateway"))]
    for graph in ("agent", "gateway", "gateway_dynamo", "lora"):
        found = chart.of_kind(chart.parse((GRAPHS / f"{graph}.objects.yaml").read_text()), "Deployment")
        pods += [(IDLE, f"{graph.replace('_', '-')}.{name}", deployment) for name, deployment in found.items()]

    items = [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}} for name in (chart.NAMESPACE, IDLE)]
    for namespace, name, deployment in pods:
        template = deployment["spec"]["template"]
        metadata = template["metadata"] | {"name": name, "namespace": namespace}
        spec = template["spec"] | {"nodeSelector": {"no": "node"}, "serviceAccountName": "default"}
        items.append({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})
    machine.kubectl("create", "--validate=false", "-f", "-", stdin={"apiVersion": "v1", "kind": "List", "items": items})
    for number, (namespace, name, _) in enumerate(pods):
        address = f"10.200.1.{number}" if number else OPERATOR_IP
        status = {"podIP": address, "podIPs": [{"ip": address}]}
        machine.patch(f"pod/{name}", {"status": status}, "--subresource=status", "--namespace", namespace)


def graph_that_may_idle() -> dict:
    """Returns a graph without pods, whose base model has the series of the idle states."""
    pod = {"containers": [{"name": "main", "image": "none"}]}
    worker = {"name": "Worker", "type": "worker", "replicas": 0, "modelRef": {"name": "night"}}
    return {
        "apiVersion": "nvidia.com/v1beta1",
        "kind": "DynamoGraphDeployment",
        "metadata": {"name": "night", "annotations": {"dynamod.dev/idle-after": "15m"}},
        "spec": {"components": [worker | {"podTemplate": {"spec": pod}}]},
    }


def send_requests(url: str, stop: threading.Event) -> None:
    """Asks for both versions of one adapter, and for another adapter that has to be loaded."""
    for number in itertools.cycle(range(1, 1001)):
        for model, version in (("shop", "stable"), ("shop", "canary"), (f"customer-{number:04}", "stable")):
            body = json.dumps({"model": model, "prompt": "Hello"}).encode()
            request = urllib.request.Request(url, body, {"x-dynamod-version": version})
            urllib.request.urlopen(request, timeout=demo.LIMIT_SECONDS).read()
        if stop.wait(0.1):
            return


@pytest.fixture(scope="module")
def machine(tmp_path_factory, rendered):
    arguments = ["demo", "--engine=mock", "--on-demand", f"--metrics-bind-address={OPERATOR_IP}:8080"]
    with demo.start(tmp_path_factory.mktemp("demo"), arguments, "Ctrl-C stops everything") as machine:
        machine.create(demo.model("shop", demo.PIRATE, canary=demo.canary(demo.ROBOT)))
        machine.create(graph_that_may_idle())
        add_idle_pods(machine, rendered)
        for condition in ("Ready", "CanaryReady"):
            machine.kubectl(
                "wait", "dynamomodel/shop", f"--for=condition={condition}", f"--timeout={demo.LIMIT_SECONDS}s"
            )
        yield machine


@pytest.fixture(scope="module")
def prometheus(tmp_path_factory, machine, rendered):
    """After it has scraped each running pod several times under traffic."""
    monitors = list(chart.of_kind(rendered, "PodMonitor").values())
    server = Prometheus(tmp_path_factory.mktemp("prometheus"), machine, monitors, chart.rule_file(rendered))
    gateways = machine.get("pods", "-l", "nvidia.com/dynamo-component-type=gateway")["items"]
    stop = threading.Event()
    traffic = threading.Thread(
        target=send_requests, args=(f"http://{gateways[0]['status']['podIP']}:8000/v1/completions", stop)
    )
    traffic.start()

    def has_scraped() -> bool:
        assert traffic.is_alive(), "a request failed"
        return server.is_ready() and all(
            server.query(f"sum(rate({counter}[5m])) > 0")
            for counter in (
                'dynamod_gateway_version_first_token_seconds_count{model="shop",version="stable"}',
                'dynamod_gateway_version_first_token_seconds_count{model="shop",version="canary"}',
                "dynamod_agent_demand_load_seconds_count",
            )
        )

    try:
        demo.wait_until(server.process, has_scraped, "traffic in the metrics")
        scraped = f'min(sum_over_time(up{{namespace!="{IDLE}"}}[1h])) >= 2 and on() dynamod_leader'
        demo.wait_until(server.process, lambda: server.query(scraped), "two scrapes of each pod")
        stop.set()
        yield server
    finally:
        stop.set()
        traffic.join()
        server.process.stop()


@pytest.fixture(scope="module")
def moment(prometheus) -> str:
    """A time at which the last scrape of each running pod had succeeded.

    A scrape that outlasts the short interval fails, and hides the pod's series until the next one.
    """
    up = f'up{{namespace!="{IDLE}"}}'
    candidate = f"{time.time():.3f}"

    def is_found() -> bool:
        nonlocal candidate
        if not prometheus.query(f"min(timestamp({up})) > {candidate}"):  # an earlier scrape may still be running
            return False
        if prometheus.query(f"min({up}) == 1", candidate):
            return True
        candidate = f"{time.time():.3f}"
        return False

    demo.wait_until(prometheus.process, is_found, "a successful scrape of each pod")
    return candidate


def targets(prometheus: Prometheus, namespace: str) -> list[dict]:
    found = prometheus.get("targets", state="active")["activeTargets"]
    return [target["labels"] for target in found if target["labels"]["namespace"] == namespace]


def expand(query: str, variables: dict[str, str]) -> str:
    return re.sub(r"\$\w+", lambda name: variables[name.group()], query)


def test_the_demos_gateways_and_agents_are_targets(machine, prometheus):
    jobs = {"gateway": "dynamod-gateway", "worker": "dynamod-agent"}
    label = "nvidia.com/dynamo-component-type"
    pods = [pod["metadata"] for pod in machine.get("pods", "-l", label)["items"]]
    expected = [(pod["name"], jobs[pod["labels"][label]]) for pod in pods]
    assert sorted((one["pod"], one["job"]) for one in targets(prometheus, DEMO)) == sorted(expected)
    assert [one["job"] for one in targets(prometheus, chart.NAMESPACE)] == ["dynamod-operator"]


def test_every_kind_of_agent_and_gateway_is_one_target_and_dynamos_own_pods_are_none(prometheus):
    found = [
        (one["pod"], one["container"], one["instance"].partition(":")[2], one.get("gateway") or one["base_model"])
        for one in targets(prometheus, IDLE)
    ]
    agent = ("dynamod-agent", "9090", demo.BASE)
    assert sorted(found) == [
        ("agent.agent-sglang", *agent),
        ("agent.agent-vllm", *agent),
        ("chart", "gateway", "8080", "dynamod-gateway"),
        ("gateway-dynamo.fleet-gateway", "gateway", "8080", "fleet-gateway"),
        ("gateway-dynamo.fleet-worker", *agent),
        ("gateway.fleet-gateway", "gateway", "8080", "fleet-gateway"),
        ("gateway.fleet-worker", *agent),
        ("injected", *agent),
        ("injected-for-gateway", *agent),
    ]


@pytest.mark.parametrize("selection", ["one", "all"])
def test_every_query_of_the_dashboard_returns_data(prometheus, moment, rendered, selection):
    dashboard = chart.dashboard(rendered)
    everything = {f"${one['name']}": one["allValue"] for one in dashboard["templating"]["list"] if "allValue" in one}
    variables = VARIABLES | (everything if selection == "all" else {})
    queries = [target for panel in dashboard["panels"] for target in panel.get("targets", [])]
    assert len(queries) > 20
    for target in queries:
        series = prometheus.query(expand(target["expr"], variables), moment)
        assert series, target["expr"]
        assert set(re.findall(r"{{(\w+)}}", target.get("legendFormat", ""))) == series[0].keys(), target
        if selection == "one" and "version" in series[0]:
            assert {one["version"] for one in series} == {"stable", "canary"}, target["expr"]


def test_the_dashboards_variables_offer_the_demos_values(prometheus, rendered):
    _, *variables = chart.dashboard(rendered)["templating"]["list"]
    assert [one["name"] for one in variables] == ["namespace", "model"]
    for variable in variables:
        selector, label = re.fullmatch(r"label_values\((.*), (\w+)\)", variable["query"]).groups()
        values = prometheus.get(f"label/{label}/values", **{"match[]": expand(selector, VARIABLES)})
        assert VARIABLES[f"${variable['name']}"] in values


def test_every_series_of_an_alert_exists_before_anything_fails(prometheus, moment, rendered):
    for rule in chart.alerts(chart.rule_file(rendered)).values():
        labels = set(re.findall(r"\$labels\.(\w+)", rule["annotations"]["description"]))
        selectors = re.findall(r"\w+{[^}]*}", rule["expr"])
        assert selectors
        for selector in selectors:
            series = prometheus.query(selector, moment)
            assert series, selector
            assert labels <= series[0].keys(), selector


def test_an_operator_without_leader_election_counts_as_the_leader(machine):
    with machine.operator(chart.NAMESPACE) as operator:
        demo.wait_until(operator, lambda: "Listening" in operator.log.read_text(), "metrics")
        with urllib.request.urlopen(f"http://{demo.OWN_OPERATOR}/metrics") as answer:
            assert "dynamod_leader 1" in answer.read().decode().splitlines()


@pytest.mark.parametrize(
    ("address", "cause"), [("nonsense", "needs a port"), (f"{OPERATOR_IP}:8080", "already in use")]
)
@pytest.mark.usefixtures("machine")
def test_up_refuses_an_unusable_metrics_address(tmp_path, address, cause):
    command = [DYNAMOD, "up", f"--data-dir={tmp_path}/data", f"--metrics-bind-address={address}"]
    done = subprocess.run(command, text=True, capture_output=True, timeout=demo.LIMIT_SECONDS)
    assert done.returncode == 1
    assert f"--metrics-bind-address {address}: " in done.stderr
    assert cause in done.stderr


def test_real_failures_start_their_alerts(machine, prometheus):
    def pending(namespace: str) -> set[str]:
        return {one["alertname"] for one in prometheus.query(f'ALERTS{{namespace=~"{namespace}|"}}')}

    # A single write conflict can make the alert on reconciles pending; it would clear before it fires.
    machine.wait_until(lambda: pending(DEMO) <= {"DynamodReconcileErrors"}, "a quiet demo")
    machine.patch("dynamomodel/shop", {"spec": {"canary": demo.canary(demo.MISSING)}})
    machine.create(demo.model("typo", demo.MISSING))
    machine.patch("dynamomodel/customer-0001", {"spec": {"source": {"uri": demo.MISSING}}})
    expected = {"DynamodCanaryNotReady", "DynamodModelUnavailable", "DynamodModelDegraded"}
    machine.wait_until(lambda: expected <= pending(DEMO), "the alerts of models")
    failing = f'dynamod_failing_model{{namespace="{DEMO}",reason="SourceNotFound"}}'
    named = {"shop": "canary", "typo": "unavailable", "customer-0001": "degraded"}
    machine.wait_until(lambda: {one["name"]: one["state"] for one in prometheus.query(failing)} == named, "their names")
    machine.wait_until(lambda: pending(IDLE) == {"DynamodGatewayDown", "DynamodWorkersDown"}, "the alerts of idle pods")
