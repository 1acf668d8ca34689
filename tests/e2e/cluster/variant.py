"""The kind of cluster that the suite runs on, from DYNAMOD_CLUSTER_VARIANT.

ipv6     Pods and Services have only IPv6 addresses.
users    As on OpenShift, restricted namespaces assign user and group IDs, and owner references need permissions.
lws      Pods have DNS, and the LeaderWorkerSet controller runs. multinode_test.py and weights_test.py use it.
upgrade  The previous release's chart and image are prepared. Only upgrade_test.py uses it.
"""

import ipaddress
import os
import sys

from harness.cluster import ClusterOptions
from harness.namespace import GATEWAY

_NAME = os.environ.get("DYNAMOD_CLUSTER_VARIANT", "")
if _NAME not in {"", "ipv6", "users", "lws", "upgrade"}:
    sys.exit(f"DYNAMOD_CLUSTER_VARIANT is {_NAME!r}: set it to ipv6, users, lws or upgrade, or leave it unset.")
IS_IPV6 = _NAME == "ipv6"
ASSIGNS_USERS = _NAME == "users"
HAS_LWS = _NAME == "lws"
HAS_PREVIOUS_RELEASE = _NAME == "upgrade"

POD_NETWORK = "fd00:202::/64" if IS_IPV6 else "10.202.0.0/24"
ANY_ADDRESS = "::" if IS_IPV6 else "0.0.0.0"
_USERS_FLAGS = (
    "--enable-admission-plugins=OwnerReferencesPermissionEnforcement",
    "--feature-gates=MutatingAdmissionPolicy=true",
    "--runtime-config=admissionregistration.k8s.io/v1beta1=true",
)
CONTROL_PLANE = ClusterOptions(
    services="fd00:96::/112" if IS_IPV6 else "10.96.0.0/16",
    address="fd00:200::1" if IS_IPV6 else GATEWAY,
    api_server_flags=_USERS_FLAGS if ASSIGNS_USERS else (),
)
API_SERVICE_ADDRESS = str(ipaddress.ip_network(CONTROL_PLANE.services)[1])


def url(address: str, port: int) -> str:
    return f"http://[{address}]:{port}" if ":" in address else f"http://{address}:{port}"
