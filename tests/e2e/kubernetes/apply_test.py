"""`dynamod apply` beside `kubectl apply` on kube-apiserver. tests/e2e/up/apply_test.py does the same on ours."""

import pytest

from harness import apply_orders

pytestmark = pytest.mark.usefixtures("without_webhooks")


@pytest.mark.costly
def test_apply_means_what_kubectl_means_in_any_order(cluster):
    apply_orders.ApplyOrders(cluster.kubeconfig).check()


def test_apply_goes_on_after_a_refusal_and_can_run_dry(cluster):
    apply_orders.check_refusals(cluster.kubeconfig)
