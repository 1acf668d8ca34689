"""The suites by name, in the order they run. A suite is a module with

prepare():    fetches and builds, with network, before any server runs
CONTROLLERS:  whether Kubernetes' controllers run beside the server
run(server):  a Result
"""

from . import controller_runtime, helm, kubectl, open_api, python_client

SUITES = {
    "controller-runtime/client": controller_runtime.CLIENT,
    "controller-runtime/cache": controller_runtime.CACHE_SUITE,
    "controller-runtime/envtest": controller_runtime.ENVTEST,
    "python/dynamic": python_client.DYNAMIC,
    "python/client": python_client.CLIENT,
    "helm": helm,
    "kubectl": kubectl,
}

# These run when they are named: they look for our mistakes, not for what clients need.
SEARCHES = {"openapi/core": open_api.CORE, "openapi/groups": open_api.GROUPS}
