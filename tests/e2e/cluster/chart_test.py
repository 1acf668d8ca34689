"""Compares what the chart renders with `dynamod manifests`, and checks its values. No cluster."""

import base64
import gzip
import itertools
import json
import re
import shutil

import pytest

import installation
import network_policy
from commands import CHART, CommandError, dynamod, helm, parse_manifests

NAMESPACE = "ops"
IMAGE = "registry.example/dynamod:1"
HELM_LABELS = ("instance", "version", "managed-by")
# Flags that follow from the release and from values outside `operator`.
DERIVED_FLAGS = {"--namespace", "--operator-namespace", "--scrapers", "--service-account", "--source-policy"}


def template(values):
    return helm("template", "x", CHART, "-n", NAMESPACE, "--values=-", stdin=json.dumps(values))


def render(values, hooks=False):
    objects = parse_manifests(template(values))
    return {
        (item["kind"], item["metadata"]["name"]): item
        for item in objects
        if ("helm.sh/hook" in item["metadata"].get("annotations", {})) == hooks
    }


def operator_deployment(values):
    return render({"crds": {"install": False}, **values})["Deployment", "dynamo-operator-controller-manager"]


def operator_container(values):
    return operator_deployment(values)["spec"]["template"]["spec"]["containers"][0]


def permissions(rules):
    """Returns one tuple for each permission, so that the grouping into rules does not matter."""
    return {
        permission
        for rule in rules
        for permission in itertools.product(
            rule["apiGroups"], rule["resources"], rule.get("resourceNames", [""]), rule["verbs"]
        )
    }


def comparable(item):
    for label in HELM_LABELS:
        item["metadata"].get("labels", {}).pop(f"app.kubernetes.io/{label}", None)
    if "rules" in item:
        item["rules"] = permissions(item["rules"])
    if item["kind"] == "Deployment":
        [container] = item["spec"]["template"]["spec"]["containers"]
        container.setdefault("imagePullPolicy", "IfNotPresent")  # Kubernetes' default.
    return item


@pytest.mark.parametrize(
    ("scope", "controllers"),
    [
        ("cluster", "model,graph"),
        ("cluster", "model"),
        ("namespaced", "model,graph"),
        ("namespaced", "model"),
    ],
)
def test_chart_and_manifests_have_the_same_objects(scope, controllers):
    flags = ["--namespace", NAMESPACE, "--image", IMAGE, "--replicas=2"]
    flags += [f"--controllers={controllers}", *(["--namespaced"] if scope == "namespaced" else [])]
    printed = {
        (item["kind"], item["metadata"]["name"]): item
        for item in parse_manifests(dynamod("manifests", *flags))
        if item["kind"] != "Namespace"  # Helm has --create-namespace.
    }
    repository, tag = IMAGE.split(":")
    rendered = render(
        {
            "image": {"repository": repository, "tag": tag},
            "replicas": 2,
            "namespaced": scope == "namespaced",
            "operator": {"controllers": controllers.split(",")},
        }
    )
    assert rendered.keys() == printed.keys()
    for key, item in printed.items():
        assert comparable(rendered[key]) == comparable(item), key


def test_chart_has_the_version_of_the_program():
    shown = helm("show", "chart", CHART)
    assert re.findall(r"^(?:appV|v)ersion: (.*)", shown, re.M) == [installation.version()] * 2


def test_chart_passes_helm_lint():
    assert "0 chart(s) failed" in helm("lint", "--strict", CHART)


def test_every_operator_flag_has_a_value():
    flags = set(re.findall(r"^\s+(--[a-z-]+)", dynamod("operator", "--help"), re.M))
    flags -= DERIVED_FLAGS | {"--help", "--help-all"}
    schema = json.loads((CHART / "values.schema.json").read_text())
    names = schema["properties"]["operator"]["properties"]
    del names["agentAuth"]  # It is accepted, and has no effect.
    by_flag = {"--" + re.sub("[A-Z]", r"-\g<0>", name).lower(): name for name in names}
    assert by_flag.keys() == flags
    defaults = helm("show", "values", CHART).partition("\noperator:\n")[2]
    assert set(re.findall(r"^  (\w+):", defaults, re.M)) == names.keys()

    values = {name: f"{number + 1}s" for number, name in enumerate(names)}
    values |= {name: f":{7000 + len(name)}" for name in names if name.endswith("BindAddress")}
    values |= {"logLevel": "debug", "workerPort": 9191}
    expected = {f"{flag}={values[name]}" for flag, name in by_flag.items()}
    for flag, value, text in (
        ("--leader-elect", False, "false"),
        ("--controllers", ["model"], "model"),
    ):
        expected.remove(f"{flag}={values[by_flag[flag]]}")
        expected.add(f"{flag}={text}")
        values[by_flag[flag]] = value
    container = operator_container({"operator": values, "sourcePolicy": None})
    assert set(container["args"]) == {"operator", "--service-account=dynamo-operator", *expected}
    assert {port["name"]: f":{port['containerPort']}" for port in container["ports"]} == {
        "metrics": values["metricsBindAddress"],
        "health": values["healthProbeBindAddress"],
        "webhook": values["webhookBindAddress"],
    }


def test_pod_values_reach_the_operator_and_the_hook():
    settings = {
        "imagePullSecrets": [{"name": "registry"}],
        "nodeSelector": {"pool": "system"},
        "tolerations": [{"key": "system", "operator": "Exists"}],
        "affinity": {"nodeAffinity": {}},
        "priorityClassName": "important",
    }
    digest = "sha256:" + "ab" * 32
    values = settings | {
        "crds": {"install": False},
        "image": {"repository": "example/dynamod", "digest": digest},
        "resources": {"limits": {"memory": "1Gi"}},
        "podLabels": {"team": "ml"},
        "podAnnotations": {"note": "x"},
    }
    job = render(values, hooks=True)["Job", "dynamo-operator-uninstall"]
    for owner in (operator_deployment(values), job):
        pod = owner["spec"]["template"]
        assert {name: pod["spec"].get(name) for name in settings} == settings
        assert pod["metadata"]["labels"]["team"] == "ml"
        assert pod["metadata"]["annotations"] == {"note": "x"}
        assert pod["spec"]["containers"][0]["image"] == f"example/dynamod@{digest}"
        assert pod["spec"]["containers"][0]["resources"]["limits"] == {"memory": "1Gi"}


def test_operator_takes_volumes_and_environment():
    values = {
        "topologySpreadConstraints": [{"maxSkew": 1, "topologyKey": "zone"}],
        "volumes": [{"name": "config", "secret": {"secretName": "config"}}],
        "volumeMounts": [{"name": "config", "mountPath": "/config"}],
        "env": [{"name": "no_proxy", "value": "*"}],
    }
    pod = operator_deployment(values)["spec"]["template"]["spec"]
    assert pod["topologySpreadConstraints"] == values["topologySpreadConstraints"]
    assert pod["volumes"][:-1] == values["volumes"]
    assert pod["containers"][0]["volumeMounts"][:-1] == values["volumeMounts"]
    assert pod["containers"][0]["env"][-1:] == values["env"]


def test_no_metrics_means_no_metrics_port():
    container = operator_container({"operator": {"metricsBindAddress": 0}})
    assert "--metrics-bind-address=0" in container["args"]
    assert [port["name"] for port in container["ports"]] == ["health", "webhook"]


def gateway_objects(gateway):
    objects = render({"crds": {"install": False}, "gateway": {"enabled": True, **gateway}})
    return {kind: item for (kind, name), item in objects.items() if name == "dynamod-gateway"}


def test_gateway_may_only_list_and_watch_models_and_pods():
    objects = gateway_objects({"namespace": "team"})
    assert objects.keys() == {"ServiceAccount", "Role", "RoleBinding", "Service", "PodDisruptionBudget", "Deployment"}
    assert {item["metadata"]["namespace"] for item in objects.values()} == {"team"}
    assert permissions(objects["Role"]["rules"]) == {
        (group, resource, "", verb)
        for group, resource in (("nvidia.com", "dynamomodels"), ("", "pods"))
        for verb in ("list", "watch")
    }
    labels = objects["Deployment"]["spec"]["template"]["metadata"]["labels"]
    assert objects["Service"]["spec"]["selector"].items() <= labels.items()
    assert objects["PodDisruptionBudget"]["spec"]["selector"]["matchLabels"].items() <= labels.items()
    assert not operator_deployment({})["spec"]["selector"]["matchLabels"].items() <= labels.items()


def test_gateway_values_become_flags_that_the_program_has():
    objects = gateway_objects(
        {
            "baseModels": ["a/b", "c"],
            "frontendUrl": "http://frontend:8000",
            "tlsSecret": "tls",
            "apiKeysSecret": "keys",
            "drainSeconds": 300,
            "extraArgs": ["--access-log"],
            "replicas": None,
            "service": {"type": "LoadBalancer", "port": 443, "annotations": {"a": "b"}},
            "podDisruptionBudget": {"enabled": False},
        }
    )
    pod = objects["Deployment"]["spec"]["template"]["spec"]
    [container] = pod["containers"]
    assert container["args"] == [
        "gateway",
        f"--namespace={NAMESPACE}",
        "--drain-limit=300s",
        "--agent-token-file=/dynamod/agent-token/token",
        "--base-model=a/b",
        "--base-model=c",
        "--frontend-url=http://frontend:8000",
        "--tls-cert-file=/dynamod/tls/tls.crt",
        "--tls-key-file=/dynamod/tls/tls.key",
        "--api-keys-file=/dynamod/api-keys/keys",
        "--access-log",
    ]
    known = set(re.findall(r"^\s+(--[a-z-]+)", dynamod("gateway", "--help"), re.M))
    assert {word.partition("=")[0] for word in container["args"][1:]} <= known
    secrets = {volume["name"]: volume["secret"]["secretName"] for volume in pod["volumes"][1:]}
    mounted = {mount["mountPath"]: secrets[mount["name"]] for mount in container["volumeMounts"][1:]}
    assert mounted == {"/dynamod/tls": "tls", "/dynamod/api-keys": "keys"}
    assert pod["terminationGracePeriodSeconds"] > 300
    assert "replicas" not in objects["Deployment"]["spec"]
    assert "PodDisruptionBudget" not in objects
    service = objects["Service"]
    assert (service["spec"]["type"], service["metadata"]["annotations"]) == ("LoadBalancer", {"a": "b"})
    assert [(port["name"], port["port"]) for port in service["spec"]["ports"]] == [("https", 443)]


def test_gateway_pod_follows_its_extra_flags():
    flags = ["--port", "8443", "--metrics-port=9000", "--drain-delay=500ms", "--drain-limit=1h30m"]
    flags += ["--tls-cert-file=/dynamod/secrets/a.pem/cert", "--agent-token-file=/t", "--later=a", "--later=b"]
    objects = gateway_objects({"extraArgs": flags, "extraSecrets": ["a.pem"]})
    pod = objects["Deployment"]["spec"]["template"]["spec"]
    [container] = pod["containers"]
    assert container["args"] == ["gateway", f"--namespace={NAMESPACE}", *flags]
    assert {port["name"]: port["containerPort"] for port in container["ports"]} == {"http": 8443, "metrics": 9000}
    assert pod["terminationGracePeriodSeconds"] == 5411
    assert pod["volumes"][-1] == {"name": "secret-0", "secret": {"secretName": "a.pem"}}
    assert container["volumeMounts"][-1]["mountPath"] == "/dynamod/secrets/a.pem"
    assert objects["Service"]["spec"]["ports"][0]["name"] == "https"
    assert "terminationGracePeriodSeconds" not in container["livenessProbe"]


@pytest.mark.parametrize("flags", [["--publish-from=/run"], ["--adapters-from", "acme/=s3://loras/acme/"]])
def test_a_gateway_that_creates_models_may_write_them(flags):
    rules = gateway_objects({"extraArgs": flags})["Role"]["rules"]
    verbs = {verb for _, resource, _, verb in permissions(rules) if resource == "dynamomodels"}
    assert verbs == {"get", "list", "watch", "create", "patch", "delete"}


def test_a_new_gateway_that_publishes_requires_a_lasting_cache():
    def variables(values):
        [container] = gateway_objects(values)["Deployment"]["spec"]["template"]["spec"]["containers"]
        return container.get("env", [])

    required = {"name": "DYNAMOD_REQUIRE_LASTING_CACHE", "value": "true"}
    waived = required | {"value": "false"}
    assert variables({}) == []
    assert variables({"extraArgs": ["--publish-from", "/run"]}) == [required]
    assert variables({"extraArgs": ["--publish-from=/run"], "env": [waived]}) == [waived]


def test_gateway_waits_for_long_answers_but_not_after_a_failed_probe():
    pod = gateway_objects({})["Deployment"]["spec"]["template"]
    [container] = pod["spec"]["containers"]
    assert "--drain-limit=1800s" in container["args"]
    assert pod["spec"]["terminationGracePeriodSeconds"] == 1815
    assert container["livenessProbe"]["terminationGracePeriodSeconds"] == 75
    assert pod["metadata"]["annotations"] == {"dynamod.dev/shutdown-seconds": "75"}


@pytest.mark.parametrize(
    ("flag", "error"),
    [
        ("--port=65536", "write a number from 1 to 65535"),
        ("--port=8080", "are both 8080"),
        ("--port 1", "write --name=value"),
        ("--drain-limit=5", "write a duration"),
        ("--namespace=a", "set gateway.namespace"),
        ("--tls-key-file=k", "is also set by gateway.tlsSecret"),
    ],
)
def test_gateway_flags_that_cannot_work_are_refused(flag, error):
    with pytest.raises(CommandError, match=error):
        gateway_objects({"extraArgs": [flag], "tlsSecret": "tls"})


def test_network_policy_admits_the_chosen_scrapers_and_clients():
    def policy(**values):
        objects = render({"crds": {"install": False}, "networkPolicy": {"namespaces": ["team"], **values}})
        return objects["NetworkPolicy", "dynamod-workers"]

    def ports_open_to(policy, namespace):
        return [port for port in (8000, 9090, 9091, 9092) if network_policy.admits(policy, namespace, {}, port)]

    monitoring = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "monitoring"}}}
    assert ports_open_to(policy(scrapers=[monitoring]), "monitoring") == [9090, 9091]
    flags = operator_container({"networkPolicy": {"scrapers": [monitoring]}})["args"]
    assert f"--scrapers={json.dumps([monitoring], separators=(',', ':'))}" in flags
    assert ports_open_to(policy(clients=[{"namespaceSelector": {}}]), "other") == [8000, 9092]
    assert ports_open_to(policy(clients=[]), "team") == []


def test_network_policies_connect_the_pods_of_a_group_without_clients():
    objects = render({"crds": {"install": False}, "networkPolicy": {"namespaces": ["team"], "clients": []}})

    def open_ports(source, target):
        policies = [item for (kind, _), item in objects.items() if kind == "NetworkPolicy"]
        applied = [item for item in policies if network_policy.selects(item["spec"]["podSelector"], target)]
        assert applied
        return [port for port in (9090, 29500) if any(network_policy.admits(p, "team", source, port) for p in applied)]

    rank = {"leaderworkerset.sigs.k8s.io/name": "g-w-0"}
    worker = {"nvidia.com/dynamo-base-model-hash": "1234abcd"}
    leader, follower = rank | worker, rank | {"dynamod.dev/follower": "true"}
    assert open_ports(leader, follower) == open_ports(follower, leader) == [9090, 29500]
    assert open_ports(follower, follower) == open_ports(rank, leader) == [29500]
    assert open_ports({}, follower) == open_ports({}, leader) == open_ports(follower, worker) == []

    weights = {"dynamod.dev/managed-weights": "true"}
    for source in (weights, follower | weights):
        assert 9090 in open_ports(source, follower | weights)
        assert open_ports(source, worker | weights) == [9090]
    operator = objects["Deployment", "dynamo-operator-controller-manager"]["spec"]["template"]["metadata"]["labels"]
    assert network_policy.admits(objects["NetworkPolicy", "dynamod-followers"], NAMESPACE, operator, 9090)
    # A pod that no policy selects stays open to all.
    policies = [item for (kind, _), item in objects.items() if kind == "NetworkPolicy"]
    assert not any(network_policy.selects(item["spec"]["podSelector"], weights) for item in policies)


@pytest.mark.parametrize(
    ("values", "message"),
    [
        ({"replica": 2}, "replica"),
        ({"operator": {"loadTimeout": "5 minutes"}}, "loadTimeout"),
        ({"operator": {"controllers": ["graph"]}}, "controllers"),
        ({"operator": {"webhookBindAddress": "0"}}, "webhookBindAddress"),
        ({"replicas": 2, "operator": {"leaderElect": False}}, "leaderElect=true"),
        ({"gateway": {"frontendUrl": "frontend:8000"}}, "frontendUrl"),
        ({"gateway": {"baseModels": "one"}}, "baseModels"),
        ({"sourcePolicy": {"allowed": ["s3://"]}}, "allowed"),
        ({"sourcePolicy": {"namespaces": {"team": {"allow": ["my-bucket"]}}}}, "allow"),
        # A rule without resourceNames would cover every Secret.
        ({"secretAccess": [{"namespace": "team", "secrets": [], "graphs": ["g"]}]}, "secrets"),
        ({"secretAccess": [{"namespace": "team", "secrets": ["s"]}]}, "graphs"),
        ({"networkPolicy": {"namespaces": ["team"], "systemPorts": {"last": 80}}}, "systemPorts.first"),
        ({"namespaced": True, "networkPolicy": {"namespaces": ["team"]}}, "remove team"),
        ({"namespaced": True, "tokenReview": {"namespaces": [NAMESPACE]}}, "ClusterRole"),
        ({"gateway": {"enabled": True, "apiKeysSecret": "k", "httpRoute": {"enabled": True}}}, "parentRefs is empty"),
        ({"gateway": {"enabled": True, "httpRoute": {"enabled": True}}}, "allowAnonymous"),
        ({"gateway": {"enabled": True, "service": {"type": "LoadBalancer"}}}, "allowAnonymous"),
        ({"gateway": {"enabled": True, "service": {"type": "NodePort"}}}, "allowAnonymous"),
        ({"gateway": {"httpRoute": {"enabled": True}}}, "gateway.enabled=true"),
        ({"namespaced": True, "gateway": {"enabled": True, "namespace": "team"}}, "gateway.namespace"),
    ],
)
def test_wrong_values_are_refused(values, message):
    with pytest.raises(CommandError, match=message):
        template(values)


def test_the_chart_has_no_links_and_fails_without_its_definitions(tmp_path):
    assert not [path for path in CHART.rglob("*") if path.is_symlink()]
    copy = shutil.copytree(CHART, tmp_path / "chart", ignore=shutil.ignore_patterns("definitions"))
    with pytest.raises(CommandError, match="no CRDs"):
        helm("template", "x", copy)


def test_an_http_route_leads_to_the_gateway():
    route = {"enabled": True, "parentRefs": [{"name": "edge"}], "hostnames": ["llm.example"]}
    gateway = {
        "enabled": True,
        "namespace": "team",
        "service": {"port": 80},
        "httpRoute": route,
        "allowAnonymous": True,
    }
    objects = render({"crds": {"install": False}, "gateway": gateway})
    rendered = objects["HTTPRoute", "dynamod-gateway"]
    assert rendered["metadata"]["namespace"] == "team"
    [rule] = rendered["spec"].pop("rules")
    assert rendered["spec"] == {"parentRefs": route["parentRefs"], "hostnames": route["hostnames"]}
    assert rule["backendRefs"] == [{"name": "dynamod-gateway", "port": 80}]
    assert rule["timeouts"] == {"request": "0s"}
    assert objects["Service", "dynamod-gateway"]["spec"]["ipFamilyPolicy"] == "PreferDualStack"


def test_release_fits_into_half_a_secret():
    """Helm stores the chart's files in base64 and the manifest in one Secret of at most 1 MiB."""
    files = [path for path in [*CHART.glob("*"), *CHART.glob("*/*")] if path.is_file()]
    assert any(path.parent.name == "definitions" for path in files)
    release = b"".join(base64.b64encode(path.read_bytes()) for path in files)
    release += json.dumps(template({})).encode()
    assert len(base64.b64encode(gzip.compress(release))) < 512 * 1024
