"""The playground, through a real gateway."""

import re

import pytest
from playwright.sync_api import expect

from clusters import BASE
from dashboard import card, check_appearance, save_screenshot


def test_base_adapter_and_canary_answer_side_by_side(page, dashboard, fleet):
    digests = "--output=jsonpath={.status.endpoints[0].digest} {.status.canary.digest}"
    stable, canary = fleet.kubectl("get", "dynamomodel/support", digests).split()
    assert stable != canary
    dashboard.open(page, "playground")
    expect(page.get_by_role("combobox")).to_have_value("dynamo-system/support")
    save_screenshot(page, "playground-empty")
    page.get_by_label("Prompt").fill("What is the capital of France?")
    page.keyboard.press("Control+Enter")
    tops = set()
    for title, author in (("Base model", BASE), ("Adapter", stable[:19]), ("Canary", canary[:19])):
        expect(card(page, title).locator(".text")).to_contain_text(author)
        expect(card(page, title)).to_contain_text(re.compile("Done.*Answered by fleet-worker-"))
        tops.add(card(page, title).bounding_box()["y"])
    assert len(tops) == 1
    check_appearance(page, "playground")


def test_an_answer_streams_and_can_be_stopped(page, dashboard):
    dashboard.open(page, "playground")
    page.get_by_role("combobox").select_option(label="slow")
    page.get_by_label("Prompt").fill("Take your time.")
    page.get_by_role("button", name="Send").click()
    expect(card(page, "Adapter")).to_contain_text(re.compile("This.*Streaming"))
    expect(card(page, "Canary")).to_have_count(0)
    with page.expect_event("requestfailed", lambda request: request.url.endswith("/api/ask")):
        page.get_by_role("button", name="Stop").click()
    expect(card(page, "Adapter")).to_contain_text(re.compile("This.*Stopped"))
    expect(card(page, "Base model")).to_contain_text("Stopped")


def test_a_prompt_sent_in_the_frame_of_choosing_a_model_is_answered(page, dashboard):
    dashboard.open(page, "playground?model=dynamo-system/slow")
    page.get_by_label("Prompt").fill("Hello")
    page.get_by_role("combobox").evaluate(
        """async (select) => {
            select.value = "dynamo-system/support";
            select.dispatchEvent(new Event("input", { bubbles: true }));
            // Preact renders in a microtask, so no frame is painted before the submit.
            await Promise.resolve();
            select.form.requestSubmit();
        }"""
    )
    expect(card(page, "Canary")).to_contain_text(re.compile("Done.*Answered by fleet-worker-"))


@pytest.mark.failing_requests
def test_one_failure_leaves_the_other_answer(page, dashboard):
    dashboard.open(page, "playground?model=dynamo-system/broken")
    page.get_by_label("Prompt").fill("Hello")
    page.get_by_label("Max tokens").fill("2")
    page.get_by_role("button", name="Send").click()
    expect(card(page, "Adapter")).to_contain_text("Failed")
    expect(card(page, "Adapter").locator(".failure")).to_contain_text("broken")
    expect(card(page, "Base model")).to_contain_text(re.compile("Done.*reached the token limit"))
    save_screenshot(page, "playground-failed")
