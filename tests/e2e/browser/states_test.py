"""What the page shows without data, with old data, and with text that looks like markup."""

import signal

import pytest
from playwright.sync_api import expect

from clusters import model, status_of
from dashboard import NARROW, WIDE, card, check_appearance, overflows_sideways, row, save_screenshot

MARKUP = "<img src=x onerror=alert(1)></p><script>alert(1)</script>"


@pytest.mark.failing_requests
def test_from_loading_to_empty_to_disconnected_and_back(page, bare, start_dashboard):
    heading, status, alert = page.get_by_role("heading", level=1), page.get_by_role("status"), page.get_by_role("alert")
    bare.process.signal(signal.SIGSTOP)
    dashboard = start_dashboard(bare.kubeconfig)
    dashboard.open(page)
    expect(heading).to_have_text("Loading models and workers")
    save_screenshot(page, "loading")
    bare.process.signal(signal.SIGCONT)
    expect(heading).to_have_text("dynamod is not installed in this cluster")
    save_screenshot(page, "not-installed")

    bare.install_crd()
    for screen in ("Playground", "Adapters", "Overview"):
        page.get_by_role("link", name=screen).click()
        expect(page.get_by_role("heading", name="No adapters yet")).to_be_visible()
    check_appearance(page, "empty")

    bare.add_model("default", model("first", "s3://loras/first"), status_of({}))
    expect(card(page, "Needs attention")).to_contain_text("is an operator running?")
    bare.add_worker("default", "worker", phase="Pending")
    expect(page.get_by_role("heading", name="Nothing needs attention")).to_be_visible()
    bare.stop()
    expect(alert).to_contain_text("The cluster does not answer. This is the state at")
    expect(status).to_have_text("Disconnected")
    expect(page.get_by_role("heading", name="Nothing needed attention at that time")).to_be_visible()
    check_appearance(page, "disconnected")
    bare.start()
    expect(status).to_have_text("Live")

    dashboard.process.stop()
    expect(alert).to_contain_text("dynamod ui does not answer")
    restarted = start_dashboard(bare.kubeconfig, f"--port={dashboard.port}")
    expect(heading).to_have_text("This token is not valid")
    page.goto(restarted.address)
    expect(status).to_have_text("Live")


def test_a_missing_permission_is_named(page, bare, start_dashboard):
    bare.install_crd()
    start_dashboard(bare.account("closed"), "--namespace=closed").open(page)
    expect(page.get_by_role("status")).to_have_text("Forbidden")
    expect(page.get_by_role("main")).to_contain_text("list and watch dynamomodels.nvidia.com in namespace closed")
    check_appearance(page, "forbidden")


def test_a_warning_appears_wherever_ready_does(page, bare, start_dashboard):
    bare.install_crd()
    cause = f"the engine ignores alpha_pattern {MARKUP}"
    ready = status_of({"worker": "Loaded"})
    adapter = {"rank": 8, "warnings": [{"reason": "IgnoredSetting", "message": cause}]}
    bare.add_worker("default", "worker", phase="Pending")
    bare.add_model("default", model("healthy", "s3://loras/healthy"), ready | {"adapter": {"rank": 8}})
    bare.add_model("default", model("warned", "s3://loras/warned"), ready | {"adapter": adapter})
    dashboard = start_dashboard(bare.kubeconfig)
    dashboard.open(page)
    expect(card(page, "Needs attention")).to_contain_text(cause)
    expect(card(page, "Base models")).to_contain_text("2 of 2, 1 with a warning")
    expect(page.locator(".totals")).to_contain_text("1 with a warning")
    for view in ("workers", "list"):
        page.goto(f"{dashboard.origin}/#/adapters?view={view}")
        expect(row(page, "warned")).to_contain_text("Ready, with a warning")
        expect(row(page, "healthy")).not_to_contain_text("warning")
    expect(row(page, "warned")).to_contain_text(cause)
    page.get_by_role("radio", name="Heat map").check()
    page.get_by_role("listbox").press("Home")
    expect(page.locator(".tip")).to_contain_text(cause)
    for route in ("playground?model=default/warned", "models/default/warned"):
        page.goto(f"{dashboard.origin}/#/{route}")
        expect(page.get_by_role("note").filter(has_text=cause)).to_be_visible()
    expect(page.locator(".title")).to_contain_text("Ready, with a warning")
    expect(page.locator("main img, main script")).to_have_count(0)
    check_appearance(page, "model-warned")
    page.goto(f"{dashboard.origin}/#/models/default/healthy")
    expect(card(page, "Details")).to_contain_text("s3://loras/healthy")
    expect(page.locator(".title")).not_to_contain_text("warning")
    expect(page.locator("main .banner.warn")).to_have_count(0)


def test_idle_workers_are_calm(page, bare, start_dashboard):
    bare.install_crd()
    idle = status_of({})
    idle["conditions"][0]["reason"] = "Idle"
    dashboard = start_dashboard(bare.account("idle", "dynamomodels", "pods"), "--namespace=idle")
    bare.add_model("idle", model("night", "s3://loras/night"), idle)
    dashboard.open(page)
    expect(page.get_by_role("note").filter(has_text="The next request starts them")).to_be_visible()
    expect(page.get_by_role("heading", name="Nothing needs attention")).to_be_visible()
    expect(card(page, "Base models")).to_contain_text("Idle")
    expect(card(page, "Base models")).to_contain_text("1 of 1")
    check_appearance(page, "idle")
    page.goto(f"{dashboard.origin}/#/adapters?view=list&state=idle")
    expect(row(page, "night")).to_contain_text("When called")
    page.goto(f"{dashboard.origin}/#/playground?model=idle/night")
    expect(page.get_by_role("main")).to_contain_text("An answer begins once they have started")


def test_names_and_messages_stay_text(page, bare, start_dashboard):
    bare.install_crd()
    kubeconfig = bare.account("odd", "dynamomodels", "events")
    name, text = "long-" * 49 + "name", f"{MARKUP}\u202e{'x' * 120}"
    body = model(name, f"s3://loras/{text}", modelName=text, baseModelName=f"base {text}")
    bare.add_model("odd", body, status_of({text: "LoadFailed", "worker": "Loaded"}, text))
    dashboard = start_dashboard(kubeconfig, "--namespace=odd")
    dashboard.open(page)
    for screen, route, holder in (
        ("overview", "", card(page, "Needs attention")),
        ("list", "adapters", page.get_by_role("table")),
        ("map", "adapters?view=map", page.get_by_label("Base model")),
        ("matrix", "adapters?view=workers", page.get_by_label("Base model")),
        ("model", f"models/odd/{name}", card(page, "Conditions")),
        ("playground", "playground", card(page, "Adapter")),
    ):
        page.goto(f"{dashboard.origin}/#/{route}")
        expect(holder).to_contain_text(MARKUP)
        expect(page.locator("main img, main script")).to_have_count(0)
        save_screenshot(page, f"markup-{screen}")
        page.set_viewport_size(NARROW)
        assert not overflows_sideways(page), screen
        page.set_viewport_size(WIDE)
