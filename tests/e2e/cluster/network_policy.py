"""Evaluates a NetworkPolicy's ingress rules, because the test node's network plugin enforces none."""

from commands import Object


def selects(selector: Object, labels: dict[str, str]) -> bool:
    """Supports matchLabels and the operators Exists and In."""
    for expression in selector.get("matchExpressions", []):
        value = labels.get(expression["key"])
        if value is None or (expression["operator"] != "Exists" and value not in expression["values"]):
            return False
    return selector.get("matchLabels", {}).items() <= labels.items()


def admits(policy: Object, namespace: str, labels: dict[str, str], port: int) -> bool:
    """Returns whether a pod of that namespace with those labels may connect to the TCP port."""

    def is_peer(peer: Object) -> bool:
        own = {"matchLabels": {"kubernetes.io/metadata.name": policy["metadata"]["namespace"]}}
        in_namespace = selects(peer.get("namespaceSelector", own), {"kubernetes.io/metadata.name": namespace})
        return in_namespace and selects(peer.get("podSelector", {}), labels)

    def has_port(entry: Object) -> bool:
        return entry["protocol"] == "TCP" and entry["port"] <= port <= entry.get("endPort", entry["port"])

    return any(
        any(map(has_port, rule["ports"])) and (not rule.get("from") or any(map(is_peer, rule["from"])))
        for rule in policy["spec"]["ingress"]
    )
