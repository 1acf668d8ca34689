"""The chart's values for monitoring, and the links from alerts to the docs."""

import json
import re

import pytest
import yaml

import chart
from harness.paths import REPOSITORY


def enabled(**changes) -> dict:
    return {part: value | changes.get(part, {}) for part, value in chart.ALL_ENABLED.items()}


@pytest.mark.parametrize("values", [{}, {"monitoring": None}], ids=["default", "values of an older release"])
def test_nothing_needs_the_prometheus_operator_unless_it_is_enabled(values):
    objects = chart.render(**values)
    assert [item for item in objects if item["apiVersion"].startswith("monitoring.coreos.com")] == []
    assert "dynamod-dashboard" not in chart.of_kind(objects, "ConfigMap")


def test_the_chart_has_the_files_that_can_be_used_alone(rendered):
    assert chart.rule_file(rendered) == yaml.safe_load((chart.CHART / "monitoring/alerts.yaml").read_text())
    assert chart.dashboard(rendered) == json.loads((chart.CHART / "monitoring/dashboard.json").read_text())
    labels = chart.of_kind(rendered, "ConfigMap")["dynamod-dashboard"]["metadata"]["labels"]
    assert labels["grafana_dashboard"] == "1"


def test_every_alert_links_to_its_section(rendered):
    sections = re.findall(r"^#+ (Dynamod\w+)$", (REPOSITORY / "docs/troubleshooting.md").read_text(), re.M)
    links = {name: rule["annotations"]["runbook_url"] for name, rule in chart.alerts(chart.rule_file(rendered)).items()}
    assert links == {name: f"docs/troubleshooting.md#{name.lower()}" for name in sections}
    assert re.findall(r"^\| \[(Dynamod\w+)\]", (REPOSITORY / "docs/monitoring.md").read_text(), re.M) == sections


def test_values_reach_the_objects():
    url = "https://docs.example/troubleshooting.md"
    alerts = {"runbookUrl": url, "labels": {"team": "ml"}, "disabled": ["DynamodModelDegraded"]}
    dashboard = {"namespace": "grafana", "labels": {"dashboards": "yes"}, "annotations": {"grafana_folder": "ML"}}
    values = enabled(alerts=alerts, dashboard=dashboard, podMonitors={"interval": "15s"})
    objects = chart.render(monitoring=values | {"labels": {"release": "stack"}})

    rules = chart.alerts(chart.rule_file(objects))
    assert "DynamodModelDegraded" not in rules
    assert rules["DynamodOperatorDown"]["annotations"]["runbook_url"] == f"{url}#dynamodoperatordown"
    assert rules["DynamodOperatorDown"]["labels"] == {"severity": "critical", "team": "ml"}
    selected = [item for item in objects if item["metadata"].get("labels", {}).get("release") == "stack"]
    assert sorted(item["kind"] for item in selected) == ["PodMonitor"] * 3 + ["PrometheusRule"]
    monitors = chart.of_kind(objects, "PodMonitor").values()
    assert {one["spec"]["podMetricsEndpoints"][0]["interval"] for one in monitors} == {"15s"}
    metadata = chart.of_kind(objects, "ConfigMap")["dynamod-dashboard"]["metadata"]
    assert (metadata["namespace"], metadata["annotations"]) == ("grafana", {"grafana_folder": "ML"})
    assert metadata["labels"]["dashboards"] == "yes"
    assert "grafana_dashboard" not in metadata["labels"]


def test_a_namespaced_release_watches_only_its_namespace():
    objects = chart.render(namespaced=True, monitoring=chart.ALL_ENABLED)
    selectors = [one["spec"]["namespaceSelector"] for one in chart.of_kind(objects, "PodMonitor").values()]
    assert selectors == [{"matchNames": [chart.NAMESPACE]}] * 3
    expressions = " ".join(rule["expr"] for rule in chart.alerts(chart.rule_file(objects)).values())
    assert set(re.findall(r"\b(?:up|dynamo\w+_\w+)\b(.{16})", expressions)) == {f'{{namespace="{chart.NAMESPACE}"'}


def test_the_operators_monitor_follows_its_port():
    objects = chart.render(operator={"metricsBindAddress": ":8081"}, monitoring=chart.ALL_ENABLED)
    [endpoint] = chart.of_kind(objects, "PodMonitor")["dynamod-operator"]["spec"]["podMetricsEndpoints"]
    pod = chart.of_kind(objects, "Deployment")["dynamo-operator-controller-manager"]["spec"]["template"]["spec"]
    assert {port["name"]: port["containerPort"] for port in pod["containers"][0]["ports"]}[endpoint["port"]] == 8081


def test_network_policies_admit_scrapers_to_the_agents_and_the_notes_ask_for_them():
    def notes(**policy) -> str:
        values = {"monitoring": chart.ALL_ENABLED, "networkPolicy": {"namespaces": ["team"], **policy}}
        return chart.helm("install", "--dry-run=client", values=values)

    scraper = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "monitoring"}}}
    assert "add it to networkPolicy.scrapers" in notes()
    assert "add it to networkPolicy.scrapers" not in notes(scrapers=[scraper])

    objects = chart.render(monitoring=chart.ALL_ENABLED, networkPolicy={"namespaces": ["team"], "scrapers": [scraper]})
    policies = chart.of_kind(objects, "NetworkPolicy")
    assert set(policies) == {"dynamod-workers", "dynamod-leaders", "dynamod-followers"}
    scraped = chart.of_kind(objects, "PodMonitor")["dynamod-agent"]["spec"]["selector"]
    assert policies["dynamod-workers"]["spec"]["podSelector"] == scraped
    for policy in policies.values():
        [[ports]] = [rule["ports"] for rule in policy["spec"]["ingress"] if scraper in rule["from"]]
        assert ports["port"] <= 9090 <= ports["endPort"]


@pytest.mark.parametrize(
    ("values", "message"),
    [
        ({"monitoring": enabled(alerts={"disabled": ["ModelDegraded"]})}, "there is no alert ModelDegraded"),
        ({"monitoring": enabled(alerts={"runbookUrl": "docs.example/page"})}, "runbookUrl"),
        ({"monitoring": enabled(alerts={"labels": {"my-team": "ml"}})}, "my-team"),
        ({"monitoring": enabled(podMonitors={"interval": "often"})}, "interval"),
        ({"monitoring": enabled(), "operator": {"metricsBindAddress": "0"}}, "set operator.metricsBindAddress"),
    ],
)
def test_bad_values_are_refused(values, message):
    with pytest.raises(chart.HelmError, match=message):
        chart.render(**values)
