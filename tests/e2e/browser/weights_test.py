"""A managed base model's pin and its starting workers, from a status that the test writes."""

from playwright.sync_api import expect

from clusters import BASE, model
from dashboard import card, check_appearance

GIB = 1 << 30
REVISION, DIGEST = "b968826d9c46dd6066d109eabc6255188de91218", "sha256:" + "5f" * 32


def test_a_failed_worker_does_not_look_like_a_download(page, bare, start_dashboard):
    cause = "the model needs 16.0 GiB, and the volume has room for 10.0 GiB"
    workers = [
        {
            "podName": "worker-a",
            "reason": "Downloading",
            "doneBytes": 4 * GIB,
            "sourceBytes": GIB,
            "peerBytes": 3 * GIB,
        },
        {"podName": "worker-b", "reason": "NoSpace", "message": cause},
        {"podName": "worker-c", "reason": "WorkerStarting"},
    ]
    weights = {"revision": REVISION, "digest": DIGEST, "files": 14, "sizeBytes": 16 * GIB, "codeFiles": 2}
    weights |= {"reason": "NoSpace", "readyWorkers": 1, "totalWorkers": 4, "workers": workers}
    ready = {"type": "Ready", "status": "False", "reason": "NoSpace", "message": f"worker-b: {cause}"}
    status = {"conditions": [ready | {"lastTransitionTime": "2026-01-01T00:00:00Z"}], "weights": weights}
    status |= {"readyEndpoints": 0, "totalEndpoints": 0}
    bare.install_crd()
    bare.add_model("default", model("qwen3", f"hf://{BASE}", modelType="base", modelName=BASE), status)

    start_dashboard(bare.kubeconfig).open(page)
    expect(card(page, "Needs attention")).to_contain_text(cause)
    expect(card(page, "Managed weights")).to_contain_text("1 of 4 verified, 1 failed")
    check_appearance(page, "weights-overview")

    card(page, "Managed weights").get_by_role("link", name="qwen3").click()
    failed, downloading = (card(page, "Weights").get_by_role("row").nth(index) for index in (1, 2))
    expect(failed).to_contain_text("NoSpace")
    expect(failed.locator(".meter")).to_have_count(0)
    expect(downloading.get_by_role("cell")).to_contain_text(["worker-a", "4 GiB of 16 GiB", "1 GiB", "3 GiB"])
    expect(card(page, "Weights")).to_contain_text(f"qwen3@{DIGEST}")
    expect(card(page, "Details")).to_contain_text(REVISION)
    check_appearance(page, "weights-model")
